# droverd: the parent process, which supervises all others.
add_library(drover-parent STATIC monitor.c notify.c options.c
	orphans.c ports.c process.c replace.c supervise.c)
target_link_libraries(drover-parent PUBLIC drover-address drover-process
	PRIVATE drover-text)
add_executable(droverd broker.c lend.c log_repair.c main.c run.c runtime.c
	settings.c)
target_link_libraries(droverd PRIVATE drover-parent drover-config
	drover-certified-name)
install(TARGETS droverd DESTINATION ${CMAKE_INSTALL_SBINDIR})
