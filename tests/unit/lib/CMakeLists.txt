drover_unit_test(lib-clock_step SOURCES clock_step.c LIBS drover-lib)
drover_unit_test(lib-time_scale SOURCES time_scale_test.c LIBS drover-lib)

# The same tests must see a scale in a build with tests, and none in a release.
add_test(NAME lib-time_scale-scaled COMMAND test-lib-time_scale)
set_tests_properties(lib-time_scale-scaled PROPERTIES LABELS unit
	ENVIRONMENT "DROVER_TEST_TIME_SCALE=4;EXPECTED_SCALE=4")
drover_unit_test(lib-time_scale-release SOURCES time_scale_test.c
	${CMAKE_SOURCE_DIR}/lib/time_scale.c)
set_tests_properties(lib-time_scale-release PROPERTIES
	ENVIRONMENT DROVER_TEST_TIME_SCALE=4)

add_test(NAME lib-time_scale-invalid COMMAND test-lib-time_scale)
set_tests_properties(lib-time_scale-invalid PROPERTIES LABELS unit
	ENVIRONMENT DROVER_TEST_TIME_SCALE=0
	PASS_REGULAR_EXPRESSION "invalid DROVER_TEST_TIME_SCALE \"0\"")
drover_unit_test(lib-file SOURCES file_test.c LIBS drover-lib)
drover_unit_test(lib-json_scan SOURCES json_scan_test.c LIBS drover-lib)
drover_unit_test(lib-json_writer SOURCES json_writer_test.c LIBS drover-json)
drover_unit_test(lib-output SOURCES output_test.c LIBS drover-lib)
target_link_options(test-lib-output PRIVATE
	-Wl,--wrap=link -Wl,--wrap=renameat2 -Wl,--wrap=fsync)
drover_unit_test(lib-spawn SOURCES spawn_test.c LIBS drover-lib)
drover_unit_test(lib-str SOURCES str_test.c LIBS drover-json)
drover_unit_test(lib-vec SOURCES vec_test.c LIBS drover-lib)
