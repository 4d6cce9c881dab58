# drover-router forwards inference requests to backends.  Each folder is a
# library; they are listed from the lowest to the highest.
add_subdirectory(jwt)
add_subdirectory(catalog)
add_subdirectory(auth)
add_subdirectory(engine)
add_subdirectory(upstream)
add_subdirectory(proxy)
add_subdirectory(cache)
add_subdirectory(batch)
add_subdirectory(transfer)
add_subdirectory(handlers)
add_subdirectory(report)

# The main thread, except for main(), is a library so that tests can use it.
add_library(drover-router-main STATIC cancel.c config_files.c explain.c
	confinement.c memory_watch.c old_process.c peer_watch.c
	chat_changes.c routing_build.c routing_outlook.c routing_table.c
	seccomp.c)
target_link_libraries(drover-router-main PUBLIC drover-router-report)

add_executable(drover-router main.c)
target_link_libraries(drover-router PRIVATE drover-router-main
	drover-child-configuration drover-child-loop)
install(TARGETS drover-router DESTINATION ${DROVER_LIBEXEC_DIR})
