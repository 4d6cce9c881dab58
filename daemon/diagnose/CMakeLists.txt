# Checks that droverd and "droverctl doctor" share.
add_library(drover-diagnose STATIC certificates.c machine.c path_probe.c)
target_link_libraries(drover-diagnose PUBLIC drover-address drover-process
	drover-tls)
