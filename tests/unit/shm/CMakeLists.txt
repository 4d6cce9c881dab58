# Tests of the shared-memory segment.  Most use the small schema in toy.c.
add_library(shm-toy STATIC toy.c checked.c)
target_link_libraries(shm-toy PUBLIC drover-static)
drover_segment_library(shm-toy)

drover_unit_test(segment SOURCES segment.c LIBS shm-toy)
drover_unit_test(segment-crash SOURCES crash.c LIBS shm-toy)
drover_unit_test(segment-lifecycle SOURCES lifecycle.c LIBS shm-toy)
drover_unit_test(segment-threads SOURCES threads.c LIBS shm-toy Threads::Threads)
drover_segment_library(test-segment-threads)
drover_unit_test(segment-views SOURCES views.c LIBS shm-toy m)
drover_unit_test(segment-released SOURCES released.c LIBS shm-toy drover-flight)
drover_unit_test(segment-hostile SOURCES hostile.c walk.c LIBS shm-toy)

# The example from drover_segment(3), linked with the shared library.
add_executable(example-nodes ${CMAKE_SOURCE_DIR}/examples/nodes.c)
target_link_libraries(example-nodes PRIVATE drover)
set_target_properties(example-nodes PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
drover_unit_test(segment-example SOURCES example.c LIBS shm-toy)
target_compile_definitions(test-segment-example PRIVATE
	EXAMPLE="$<TARGET_FILE:example-nodes>")
add_dependencies(test-segment-example example-nodes)

# Stress test with the writer and the readers in separate processes.
function(segment_stress name)
	add_executable(${name} stress.c ${ARGN})
	drover_segment_library(${name})
	target_link_libraries(${name} PRIVATE shm-toy)
	set_target_properties(${name} PROPERTIES
		RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

segment_stress(segment-stress)
add_test(NAME segment-stress COMMAND segment-stress -r 2 -s 2)
set_tests_properties(segment-stress PROPERTIES TIMEOUT 300 LABELS unit)
add_test(NAME segment-stress-long COMMAND segment-stress -r 3 -s 20)
set_tests_properties(segment-stress-long PROPERTIES TIMEOUT 400
	LABELS "nightly;cpu")

# Repeat the stress test with each deliberate bug in shm/mutant.h; the test
# must detect it.  The three mutated files take precedence over the library's.
# Missing fences have no visible effect on some processors, so the model in
# tests/model covers those.
foreach(mutant RANGE 1 5)
	segment_stress(segment-mutant-${mutant}
		${CMAKE_SOURCE_DIR}/shm/pool.c
		${CMAKE_SOURCE_DIR}/shm/snapshot.c
		${CMAKE_SOURCE_DIR}/shm/transaction.c)
	target_compile_definitions(segment-mutant-${mutant} PRIVATE
		SEGMENT_MUTANT=${mutant})
	add_test(NAME segment-mutant-${mutant}
		COMMAND segment-mutant-${mutant} -m -r 2 -s 60)
	set_tests_properties(segment-mutant-${mutant} PROPERTIES
		TIMEOUT 400 LABELS unit)
endforeach()

# Verify the ordering of loads and stores with the Spin model checker.
add_test(NAME segment-model COMMAND ${CMAKE_SOURCE_DIR}/tests/model/run)
set_tests_properties(segment-model PROPERTIES TIMEOUT 300 LABELS long
	SKIP_RETURN_CODE 77)

# Run ThreadSanitizer on the DROVER_TSAN variant, which must be clean, and on
# the variant with fences, where it must report a race.  That report proves
# that it sees the writer and the readers access the same memory.
include(CheckCSourceCompiles)
set(CMAKE_REQUIRED_FLAGS -fsanitize=thread)
check_c_source_compiles("int main(void) { return 0; }" SEGMENT_HAS_TSAN)
unset(CMAKE_REQUIRED_FLAGS)
if(SEGMENT_HAS_TSAN AND NOT DROVER_SANITIZE AND NOT DROVER_FUZZ)
	foreach(variant words fences)
		set(name segment-tsan-${variant})
		add_executable(${name} threads.c toy.c checked.c
			${SHM_SOURCES})
		drover_segment_library(${name})
		target_compile_options(${name} PRIVATE -fsanitize=thread)
		target_link_options(${name} PRIVATE -fsanitize=thread)
		target_link_libraries(${name} PRIVATE PkgConfig::CUNIT
			Threads::Threads)
		set_target_properties(${name} PROPERTIES
			RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
		add_test(NAME ${name} COMMAND ${name})
		set_tests_properties(${name} PROPERTIES TIMEOUT 120
			LABELS long)
	endforeach()
	target_compile_definitions(segment-tsan-words PRIVATE DROVER_TSAN)
	set_tests_properties(segment-tsan-fences PROPERTIES
		PASS_REGULAR_EXPRESSION "WARNING: ThreadSanitizer: data race")
endif()
