drover_unit_test(server-log-replay SOURCES replay.c LIBS drover-serverlog)
target_compile_definitions(test-server-log-replay PRIVATE
	RECORDINGS="${CMAKE_CURRENT_SOURCE_DIR}")
drover_unit_test(server-log-rules SOURCES rules.c LIBS drover-serverlog)
drover_unit_test(server-log-positions SOURCES positions.c
	LIBS drover-serverlog)
