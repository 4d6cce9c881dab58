# Replays of request traces.  scene.h describes the servers and the scoring.
add_library(replay-scene STATIC engine.c scene.c trace.c)
target_link_libraries(replay-scene PUBLIC drover-lib PkgConfig::JANSSON m)

# The replay in real time, through real proxies.  run.sh starts it.
add_executable(bench-replay alarm.c client.c main.c mock.c mock_api.c)
target_link_libraries(bench-replay PRIVATE replay-scene llhttp PkgConfig::LIBUV)
set_target_properties(bench-replay PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
drover_bench_smoke(replay ${CMAKE_CURRENT_SOURCE_DIR}/run.sh)
add_test(NAME replay-trace COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/trace_test.sh
	$<TARGET_FILE:bench-replay>)
set_tests_properties(replay-trace PROPERTIES TIMEOUT 60 LABELS process)

# The replay in virtual time, through the scheduler alone.
drover_bench(replay-virtual SOURCES virtual.c virtual_main.c
	LIBS replay-scene drover-protocol)
drover_bench(replay-chats SOURCES chats.c LIBS replay-scene drover-schedule)
drover_bench(replay-cpu SOURCES cpu.c virtual.c
	LIBS replay-scene drover-protocol)

# Random servers and clients in virtual time, against least connections.
add_library(replay-crowd STATIC crowd.c)
target_link_libraries(replay-crowd PUBLIC replay-scene drover-schedule)
drover_bench(replay-floor SOURCES floor.c LIBS replay-crowd)

# Each rule of lib/schedule/rules.def is needed by a test or a workload.
foreach(kind tests workloads)
	add_test(NAME schedule-rule-${kind} COMMAND python3 -B
		${CMAKE_CURRENT_SOURCE_DIR}/rules.py ${kind})
	set_tests_properties(schedule-rule-${kind} PROPERTIES TIMEOUT 1800
		ENVIRONMENT DROVER_BUILD=${CMAKE_BINARY_DIR})
endforeach()
set_tests_properties(schedule-rule-tests PROPERTIES LABELS unit)
set_tests_properties(schedule-rule-workloads PROPERTIES
	LABELS "nightly;cpu;slow")
