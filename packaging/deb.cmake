# The Debian packages drover, libdrover1 and libdrover-dev.  Build them with
# "tools/package deb", or with "cpack -G DEB" in a build directory of the
# "package" preset.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME drover)
set(CPACK_PACKAGE_VENDOR drover)
# Each package has its own description.
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)

set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_COMPONENTS_ALL drover libdrover1 libdrover-dev)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER ${DROVER_MAINTAINER})
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(scripts ${CMAKE_CURRENT_SOURCE_DIR}/debian)

# Metadata included in every package.
set(DROVER_MAINTAINER "" CACHE STRING "who builds the packages: NAME <MAIL>")
string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/changelog
"drover (${PROJECT_VERSION}) stable; urgency=medium

  * What drover does today is in its manual: man drover

 -- ${DROVER_MAINTAINER}  ${now}
")
execute_process(COMMAND gzip -9nf ${CMAKE_CURRENT_BINARY_DIR}/changelog)
file(READ ${CMAKE_CURRENT_SOURCE_DIR}/licence licence)
file(READ ${scripts}/copyright others)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/copyright "${licence}${others}")
foreach(package ${CPACK_COMPONENTS_ALL})
	install(FILES ${CMAKE_CURRENT_BINARY_DIR}/changelog.gz
		${CMAKE_CURRENT_BINARY_DIR}/copyright
		DESTINATION share/doc/${package} COMPONENT ${package})
endforeach()
set(CPACK_DEBIAN_DROVER_PACKAGE_NAME drover)
set(CPACK_DEBIAN_DROVER_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_DROVER_PACKAGE_SHLIBDEPS ON)
# Creating the users and directories needs systemd or its standalone tools.
set(CPACK_DEBIAN_DROVER_PACKAGE_DEPENDS
	"systemd | systemd-standalone-sysusers, systemd | systemd-standalone-tmpfiles")
# An older library cannot read segments of ABI 2.
set(CPACK_DEBIAN_DROVER_PACKAGE_BREAKS "libdrover1 (<< 0.19.0)")
# Messages refer to man(1), which the package mandoc does not provide.
set(CPACK_DEBIAN_DROVER_PACKAGE_RECOMMENDS "man-db, mandoc, nftables")
set(CPACK_DEBIAN_DROVER_PACKAGE_CONTROL_EXTRA
	${scripts}/preinst ${scripts}/postinst ${scripts}/prerm ${scripts}/postrm)
set(CPACK_COMPONENT_DROVER_DESCRIPTION
"${PROJECT_DESCRIPTION}
droverd watches a machine, its GPUs and its model servers (Ollama, llama.cpp,
vLLM, SGLang), forms a cluster with others, routes requests around trouble, and
proposes what to do about faults.  drover shows all of it in a terminal.")

set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_NAME libdrover1)
set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_CONTROL_EXTRA
	${scripts}/triggers ${scripts}/shlibs)
set(CPACK_COMPONENT_LIBDROVER1_DESCRIPTION
"library that reads what droverd shows
Programs read the state of a node and its cluster out of shared memory with
it, see drover_segment(3).")

set(CPACK_DEBIAN_LIBDROVER-DEV_PACKAGE_NAME libdrover-dev)
set(CPACK_DEBIAN_LIBDROVER-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_LIBDROVER-DEV_PACKAGE_DEPENDS
	"libdrover1 (= ${PROJECT_VERSION})")
set(CPACK_COMPONENT_LIBDROVER-DEV_DESCRIPTION
"headers of the library that reads what droverd shows
What a program is compiled with that reads the state of a node.")

# dpkg-shlibdeps sees only symbols.  It misses the SQL syntax and the libcurl
# options that drover uses, and the loader's support for packed relocations.
if(DROVER_SYSROOT)
	set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${DROVER_ARCHITECTURE})
	set(CPACK_DEBIAN_DROVER_PACKAGE_SHLIBDEPS OFF)
	set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_SHLIBDEPS OFF)
	set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_DEPENDS "libc6 (>= 2.31)")
	string(APPEND CPACK_DEBIAN_DROVER_PACKAGE_DEPENDS ", libc6 (>= 2.31)")
	string(APPEND CPACK_DEBIAN_DROVER_PACKAGE_RECOMMENDS
		", ca-certificates")
else()
	string(APPEND CPACK_DEBIAN_DROVER_PACKAGE_DEPENDS
		", libsqlite3-0 (>= 3.37)")
	if(CURL_VERSION VERSION_GREATER_EQUAL 7.85)
		string(APPEND CPACK_DEBIAN_DROVER_PACKAGE_DEPENDS
			", libcurl4 (>= 7.85)")
	endif()
	if(DROVER_PACKS_RELOCATIONS)
		set(CPACK_DEBIAN_LIBDROVER1_PACKAGE_DEPENDS "libc6 (>= 2.36)")
		string(APPEND CPACK_DEBIAN_DROVER_PACKAGE_DEPENDS
			", libc6 (>= 2.36)")
	endif()
endif()
include(CPack)
