# drover-intercept, and the parts of it that droverctl and the core use.
add_library(drover-intercept-parts STATIC firewall.c record.c server.c tool.c)
target_link_libraries(drover-intercept-parts PUBLIC drover-backend-kind
	drover-collect drover-lib PkgConfig::JANSSON)

add_executable(drover-intercept bridged.c main.c router_link.c)
target_link_libraries(drover-intercept PRIVATE drover-intercept-parts
	drover-process)
install(TARGETS drover-intercept DESTINATION ${DROVER_LIBEXEC_DIR})
