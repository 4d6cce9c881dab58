drover_unit_test(ctl SOURCES ctl.c LIBS drover-ctl)
drover_unit_test(ctl-show SOURCES show.c LIBS drover-ctl)
drover_unit_test(ctl-summary SOURCES summary.c LIBS drover-ctl)
drover_unit_test(ctl-terminal SOURCES terminal.c LIBS drover-ctl util)
drover_unit_test(ctl-report SOURCES report.c LIBS drover-ctl PkgConfig::ZLIB)
drover_unit_test(ctl-served SOURCES served.c LIBS drover-ctl)
drover_unit_test(ctl-copy SOURCES copy.c LIBS drover-ctl)
drover_unit_test(ctl-doctor SOURCES doctor.c LIBS drover-ctl)
drover_unit_test(ctl-episode SOURCES episode.c LIBS drover-ctl)
drover_unit_test(ctl-incident SOURCES incident.c LIBS drover-incident)
drover_unit_test(ctl-pages SOURCES pages.c LIBS drover-ctl)
target_compile_definitions(test-ctl-pages PRIVATE
	PAGES_DIRECTORY="${CMAKE_SOURCE_DIR}/man")
drover_unit_test(graph-period
	SOURCES period.c ${CMAKE_SOURCE_DIR}/console/graph/period.c
	LIBS drover-text PkgConfig::RRD)
drover_unit_test(ctl-packet-filter SOURCES packet_filter.c LIBS drover-ctl)
target_compile_definitions(test-ctl-packet-filter PRIVATE
	RULES_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}/firewalls")
