drover_unit_test(server-log-replay SOURCES replay.c LIBS drover-core-parts)
target_compile_definitions(test-server-log-replay PRIVATE
	RECORDINGS="${CMAKE_CURRENT_SOURCE_DIR}")
drover_unit_test(server-log-rules SOURCES rules.c LIBS drover-core-parts)
drover_unit_test(server-log-running SOURCES running.c LIBS drover-core-parts)
drover_unit_test(server-log-positions SOURCES positions.c
	LIBS drover-core-parts)
drover_unit_test(server-log-ledger SOURCES ledger.c LIBS drover-core-parts)
