# Turns a model server's log into typed records.  It does no I/O.
add_library(drover-serverlog STATIC
	log_event.c log_queue.c log_runners.c log_splitter.c log_tasks.c
	log_tracker.c log_wire.c)
target_link_libraries(drover-serverlog PUBLIC drover-backend drover-errors
	PkgConfig::JANSSON m)
