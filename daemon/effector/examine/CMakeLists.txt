# The checks that diagnose a fault.
target_sources(drover-effector-room PRIVATE analysis.c check_failure.c
	check_files.c check_limits.c check_network.c check_requests.c
	check_threads.c clue.c evidence.c examine.c history.c message.c
	monitor.c path.c query.c quote.c)
# The collection of untrusted input, and its parsers.
target_sources(drover-effector-room PRIVATE ../container_parse.c
	../log_config.c ../log_read.c ../log_source.c ../parser.c
	../server_files.c ../server_owner.c ../server_secrets.c
	../unit_parse.c)
