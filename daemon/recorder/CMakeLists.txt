# drover-recorder: writes the core's state to disk.
add_library(drover-recorder-room STATIC exporter_process.c
	retention.c rrd_process.c)
target_link_libraries(drover-recorder-room PUBLIC
	drover-child-configuration drover-config drover-flight
	drover-child-loop drover-process drover-series-files
	drover-static drover-text PkgConfig::LIBUV)
add_executable(drover-recorder recorder.c)
target_link_libraries(drover-recorder PRIVATE drover-recorder-room)

# drover-rrd: calls librrd on behalf of the recorder.
add_executable(drover-rrd rrd_main.c)
target_link_libraries(drover-rrd PRIVATE drover-series-rrd)
add_dependencies(drover-recorder drover-rrd)

# drover-learn: computes baselines from the recorded history.
add_executable(drover-learn learn_main.c)
target_link_libraries(drover-learn PRIVATE drover-baselines drover-series
	drover-usual-file)
install(TARGETS drover-recorder drover-rrd drover-learn
	DESTINATION ${DROVER_LIBEXEC_DIR})
