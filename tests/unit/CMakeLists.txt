# Unit tests, with one directory per module.  drover_unit_test(NAME SOURCES ...
# LIBS ...) builds a CUnit program and registers it with ctest.
function(drover_unit_test name)
	cmake_parse_arguments(TEST "" "" "SOURCES;LIBS" ${ARGN})
	add_executable(test-${name} ${TEST_SOURCES})
	target_link_libraries(test-${name} PRIVATE ${TEST_LIBS}
		PkgConfig::CUNIT)
	set_target_properties(test-${name} PROPERTIES
		RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
	add_test(NAME ${name} COMMAND test-${name})
	# The timeout only catches hangs.  With sanitizers, a 40 s test takes
	# two minutes.
	set_tests_properties(${name} PROPERTIES
		TIMEOUT 400 LABELS unit SKIP_RETURN_CODE 77)
endfunction()

# Optimizing the tests' own code takes longer than it saves.
add_compile_options(-O0 -U_FORTIFY_SOURCE)

# Support for killing a process at its Nth system call.
add_library(killing STATIC killing.c)

foreach(room lib shm config rules detect schedule store capacity net tls jwt
	http api collect cluster process join core effector exporter plan gpu
	errors router replica parent text verb ctl stat ui secret serverlog
	capture)
	add_subdirectory(${room})
endforeach()
