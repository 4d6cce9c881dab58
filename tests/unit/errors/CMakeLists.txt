drover_unit_test(known-errors SOURCES known_errors.c
	LIBS drover-errors drover-protocol)
target_compile_definitions(test-known-errors PRIVATE
	CORPUS_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}")
drover_unit_test(pull-errors SOURCES pull_errors.c LIBS drover-errors)
