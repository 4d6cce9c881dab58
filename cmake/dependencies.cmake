# Required libraries.  tools/packages lists their versions and packages, and
# tools/install-packages installs them.
set(DROVER_INSTALL_HINT "run tools/install-packages build")
set(DROVER_PACKAGE_TABLE ${CMAKE_SOURCE_DIR}/tools/packages)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
	${DROVER_PACKAGE_TABLE})

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)

# drover_pkg_config(PREFIX MODULE): import a required library as the target
# PkgConfig::PREFIX, or fail with a hint on how to install it.  The option
# DROVER_UNTESTED_PREFIX, if there is one, lifts the upper limit of the version.
macro(drover_pkg_config prefix module)
	pkg_check_modules(${prefix} IMPORTED_TARGET "${module}")
	if(NOT ${prefix}_FOUND)
		message(FATAL_ERROR
			"${module} is missing: ${DROVER_INSTALL_HINT}")
	endif()
	drover_check_version(${prefix} ${module} "${${prefix}_VERSION}")
endmacro()

function(drover_check_version prefix module version)
	file(STRINGS ${DROVER_PACKAGE_TABLE} row REGEX "\tpc:${module} ")
	if(row MATCHES " >=([0-9.]+)")
		if(version VERSION_LESS CMAKE_MATCH_1)
			message(FATAL_ERROR "${module} ${version} is older "
				"than ${CMAKE_MATCH_1}; \"tools/package "
				"tarball\" builds drover without it")
		endif()
	endif()
	if(row MATCHES " <=([0-9.]+)" AND NOT DROVER_UNTESTED_${prefix})
		if(version VERSION_GREATER CMAKE_MATCH_1)
			message(FATAL_ERROR "${module} ${version} is newer "
				"than ${CMAKE_MATCH_1}, the last version that "
				"was tested; -DDROVER_UNTESTED_${prefix}=ON "
				"accepts it")
		endif()
	endif()
endfunction()

drover_pkg_config(NCURSESW ncursesw)
drover_pkg_config(LIBUV libuv)
drover_pkg_config(YAML yaml-0.1)
drover_pkg_config(JANSSON jansson)
drover_pkg_config(CURL libcurl)
drover_pkg_config(URCU liburcu)
drover_pkg_config(CRYPTO libcrypto)
drover_pkg_config(SSL libssl)
drover_pkg_config(NGHTTP2 libnghttp2)
drover_pkg_config(SQLITE sqlite3)
drover_pkg_config(ZLIB zlib)
drover_pkg_config(RRD librrd)
drover_pkg_config(PNG libpng)
drover_pkg_config(SECCOMP libseccomp)
# Debian's wslay has no pkg-config file.
find_library(WSLAY_LIBRARY wslay)
find_path(WSLAY_INCLUDE_DIR wslay/wslay.h)
if(NOT WSLAY_LIBRARY OR NOT WSLAY_INCLUDE_DIR)
	message(FATAL_ERROR "libwslay is missing: ${DROVER_INSTALL_HINT}")
endif()

# drover depends on the internals of C-Raft; see docs/dev/raft.md.  Prefer the
# static library, which an upgrade of the system cannot replace.
option(DROVER_UNTESTED_RAFT "accept a newer C-Raft than was tested" OFF)
drover_pkg_config(RAFT raft)
find_library(RAFT_ARCHIVE libraft.a PATHS ${RAFT_LIBRARY_DIRS} ${RAFT_LIBDIR}
	NO_DEFAULT_PATH)
# The shared C-Raft has installed LZ4, but not its development package.
find_library(LZ4_LIBRARY NAMES lz4 liblz4.so.1)
if(RAFT_ARCHIVE AND LZ4_LIBRARY)
	set(RAFT_LIBRARY_FILE ${RAFT_ARCHIVE})
	set_target_properties(PkgConfig::RAFT PROPERTIES
		INTERFACE_LINK_LIBRARIES
		"${RAFT_ARCHIVE};${LZ4_LIBRARY};PkgConfig::LIBUV")
elseif(DROVER_PACKAGE OR DROVER_SYSROOT)
	# drover's packages must be installable on Debian without backports.
	message(FATAL_ERROR "libraft.a is missing: ${DROVER_INSTALL_HINT}")
else()
	list(GET RAFT_LINK_LIBRARIES 0 RAFT_LIBRARY_FILE)
endif()

# Debian 12 and Ubuntu 24.04 ship llhttp as C source in node-llhttp, and later
# releases ship it as a library.  Warnings in that source are ignored.
pkg_check_modules(LLHTTP IMPORTED_TARGET libllhttp)
if(LLHTTP_FOUND)
	add_library(llhttp ALIAS PkgConfig::LLHTTP)
else()
	find_path(LLHTTP_SOURCE_DIR llhttp.c PATHS /usr/share/llhttp
		DOC "directory of api.c, http.c and llhttp.c")
	# The header must belong to that source, so it has precedence.
	find_path(LLHTTP_INCLUDE_DIR llhttp.h
		HINTS /usr/share/include/llhttp /usr/share/include
		${LLHTTP_SOURCE_DIR} PATH_SUFFIXES llhttp
		DOC "directory of llhttp.h")
	if(NOT LLHTTP_SOURCE_DIR OR NOT LLHTTP_INCLUDE_DIR)
		message(FATAL_ERROR "llhttp is missing: ${DROVER_INSTALL_HINT}")
	endif()
	add_library(llhttp STATIC ${LLHTTP_SOURCE_DIR}/api.c
		${LLHTTP_SOURCE_DIR}/http.c ${LLHTTP_SOURCE_DIR}/llhttp.c)
	target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE_DIR})
	target_compile_options(llhttp PRIVATE -w)
endif()
