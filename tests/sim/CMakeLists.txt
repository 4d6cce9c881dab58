# Simulate a cluster and its replicated state.  A few seeds run with every test
# run, and many more run nightly.
add_library(sim-world STATIC client.c copy.c healing.c host.c link.c server.c
	world.c)
target_link_libraries(sim-world PUBLIC drover-cluster drover-detect
	rules-generate)
add_executable(test-sim sim.c)
add_executable(test-sim-failover failover.c)
target_link_libraries(test-sim PRIVATE sim-world)
target_link_libraries(test-sim-failover PRIVATE sim-world)
set_target_properties(test-sim test-sim-failover PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

add_test(NAME sim-failover COMMAND test-sim-failover)
set_tests_properties(sim-failover PROPERTIES LABELS unit)

# drover_sim(NAME LABEL MUTANT FIRST LAST)
function(drover_sim name label)
	add_test(NAME sim${name} COMMAND test-sim ${ARGN})
	set_tests_properties(sim${name} PROPERTIES
		TIMEOUT 3600 LABELS "${label}")
endfunction()

drover_sim("" unit 0 1 1000)
drover_sim(-hasty-answer unit 1 1 1000)
drover_sim(-hasty-step unit 2 1 3000)
drover_sim(-new-request unit 3 1 1000)
drover_sim(-nightly-1 "nightly;cpu;slow" 0 1001 250000)
drover_sim(-nightly-2 "nightly;cpu;slow" 0 250001 500000)

# Simulate up to 256 nodes around the real leader, with door.c for its log.
function(drover_fleet_test name)
	drover_unit_test(sim-${name} SOURCES ${name}.c fleet.c
		../unit/core/door.c ../unit/core/rows.c
		LIBS drover-core-parts rules-generate)
	target_link_options(test-sim-${name} PRIVATE
		-Wl,--wrap=healer_capture_input)
endfunction()

drover_fleet_test(batches)
drover_fleet_test(incidents)
add_test(NAME sim-incidents-large COMMAND test-sim-incidents)
set_tests_properties(sim-incidents-large PROPERTIES TIMEOUT 1200
	LABELS "nightly;cpu" ENVIRONMENT DROVER_SIM_LARGE=1)
drover_unit_test(sim-batch-rules SOURCES batch_rules.c LIBS rules-generate)
