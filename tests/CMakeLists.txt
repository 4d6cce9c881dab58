# tests/run selects tests by the labels that docs/dev/testing.md lists.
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

# add_bare_test(NAME SCRIPT LABEL [WRAPPER...]) adds a test that installs drover
# in a fresh Debian.
function(add_bare_test name script label)
	add_test(NAME ${name} COMMAND ${ARGN} tests/${script}.sh
		WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
	set_tests_properties(${name} PROPERTIES
		TIMEOUT 3600 LABELS "${label};cpu" SKIP_RETURN_CODE 77)
	# The tests of portable packages share build/tarball-amd64 and
	# build/packages; see docs/packaging.md.
	if(NOT script MATCHES "^bare-(root|package)$")
		set_tests_properties(${name} PROPERTIES RESOURCE_LOCK portable
			ENVIRONMENT DROVER_BUILD=${CMAKE_BINARY_DIR})
	endif()
endfunction()

# CI runs these tests only if the build or one of their own inputs has changed.
set(build_inputs cmake CMakePresets.json tools/build tools/install-packages
	tools/managers tools/packages tests/bare-library.sh)
set(bare-root_inputs quickstart tests/run)
set(bare-package_inputs packaging tools/package tests/bare-service.sh
	man/CMakeLists.txt shm/CMakeLists.txt tests/process/helpers/held-server)
set(bare-tarball_inputs packaging tools/package tests/bare-platform-library.sh
	CMakeLists.txt console daemon examples include lib man shm store text
	CHANGELOG.md README.md SECURITY.md docs/benchmarks.md)
foreach(name bare-root bare-package bare-tarball)
	set(inputs ${build_inputs} ${${name}_inputs} tests/${name}.sh)
	list(TRANSFORM inputs PREPEND -c)
	add_bare_test(${name} ${name} root tests/once ${inputs} ${name})
	add_bare_test(${name}-nightly ${name} "nightly;heavy")
endforeach()
foreach(name bare-cluster bare-arm64 bare-image)
	add_bare_test(${name} ${name} "nightly;heavy")
endforeach()

# Other releases of Debian.  Debian 11 has libraries that are too old.
foreach(release bullseye trixie testing)
	add_test(NAME bare-root-${release}
		COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bare-root.sh)
	set_tests_properties(bare-root-${release} PROPERTIES
		TIMEOUT 7200 LABELS "nightly;heavy;cpu" SKIP_RETURN_CODE 77
		ENVIRONMENT DROVER_BARE_RELEASE=${release})
endforeach()
