# tests/run selects tests by the labels that docs/testing.md lists.
file(STRINGS releases DROVER_RELEASES)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS releases)
list(GET DROVER_RELEASES -1 DROVER_LAST_RELEASE)

pkg_check_modules(CUNIT IMPORTED_TARGET cunit)
if(NOT CUNIT_FOUND)
	message(FATAL_ERROR
		"cunit is missing: run tools/install-packages unit")
endif()

add_subdirectory(unit)
add_subdirectory(sim)
add_subdirectory(real)
add_subdirectory(load)
add_subdirectory(process)
add_subdirectory(lint)
add_subdirectory(bench)
add_subdirectory(fuzz)

add_executable(measure measure.c)
set_target_properties(measure PROPERTIES
	RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

if(NOT DROVER_SANITIZE)
	add_test(NAME runner COMMAND python3 -B
		${CMAKE_CURRENT_SOURCE_DIR}/runner/runner_test.py)
	set_tests_properties(runner PROPERTIES LABELS runner)
endif()

# Each of these installs drover in a fresh Debian.
foreach(name bare-root bare-package)
	set(script ${CMAKE_CURRENT_SOURCE_DIR}/${name}.sh)
	add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/once
		-i "'${script}' inputs" ${name} ${script})
	set_tests_properties(${name} PROPERTIES
		TIMEOUT 3600 LABELS "root;cpu" SKIP_RETURN_CODE 77)
endforeach()

# The same on other releases.  Debian 11 has libraries that are too old.
foreach(release bullseye trixie testing)
	add_test(NAME bare-root-${release}
		COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bare-root.sh)
	set_tests_properties(bare-root-${release} PROPERTIES
		TIMEOUT 7200 LABELS "nightly;cpu" SKIP_RETURN_CODE 77
		ENVIRONMENT DROVER_BARE_RELEASE=${release})
endforeach()

# Each of these installs a portable package; see docs/packaging.md.
foreach(name bare-tarball bare-cluster bare-arm64 bare-image)
	set(script ${CMAKE_CURRENT_SOURCE_DIR}/${name}.sh)
	if(name STREQUAL "bare-tarball")
		add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/once
			-i "'${script}' inputs" ${name} ${script})
		set(labels root cpu)
	else()
		add_test(NAME ${name} COMMAND ${script})
		set(labels nightly cpu)
	endif()
	# They share build/tarball-amd64 and build/packages.
	set_tests_properties(${name} PROPERTIES
		TIMEOUT 3600 LABELS "${labels}" SKIP_RETURN_CODE 77
		ENVIRONMENT DROVER_BUILD=${CMAKE_BINARY_DIR}
		RESOURCE_LOCK portable)
endforeach()
