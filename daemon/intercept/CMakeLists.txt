# drover-intercept: passes the connections to a server's port to the router.
add_executable(drover-intercept bridged.c main.c router_link.c)
target_link_libraries(drover-intercept PRIVATE drover-intercept-parts
	drover-process)
install(TARGETS drover-intercept DESTINATION ${DROVER_LIBEXEC_DIR})
