# Checks that droverd and "droverctl doctor" share.
add_library(drover-checkup STATIC certificates.c machine.c networks.c
	path_probe.c)
target_link_libraries(drover-checkup PUBLIC drover-address drover-process
	drover-tls)
