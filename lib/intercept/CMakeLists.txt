# The parts of drover-intercept that droverctl and the core also use.
add_library(drover-intercept-parts STATIC firewall.c record.c server.c tool.c)
target_link_libraries(drover-intercept-parts PUBLIC drover-backend-kind
	drover-collect drover-lib PkgConfig::JANSSON)
