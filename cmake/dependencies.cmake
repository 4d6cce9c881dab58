# Required libraries.  tools/packages lists their Debian packages, and
# tools/install-packages installs them.
set(DROVER_INSTALL_HINT "run tools/install-packages build")

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)

# drover_pkg_config(PREFIX MODULE): import a required library as the target
# PkgConfig::PREFIX, or fail with a hint on how to install it.
macro(drover_pkg_config prefix module)
	pkg_check_modules(${prefix} IMPORTED_TARGET "${module}")
	if(NOT ${prefix}_FOUND)
		message(FATAL_ERROR
			"${module} is missing: ${DROVER_INSTALL_HINT}")
	endif()
endmacro()

drover_pkg_config(NCURSESW ncursesw)
drover_pkg_config(LIBUV libuv)
drover_pkg_config(YAML yaml-0.1)
drover_pkg_config(JANSSON jansson)
drover_pkg_config(CURL "libcurl >= 7.74")
drover_pkg_config(URCU liburcu)
drover_pkg_config(CRYPTO "libcrypto >= 3.0")
drover_pkg_config(SSL libssl)
drover_pkg_config(NGHTTP2 libnghttp2)
# The schema uses STRICT tables.
drover_pkg_config(SQLITE "sqlite3 >= 3.37")
drover_pkg_config(ZLIB zlib)
drover_pkg_config(RRD librrd)
# Debian's wslay has no pkg-config file.
find_library(WSLAY_LIBRARY wslay)
find_path(WSLAY_INCLUDE_DIR wslay/wslay.h)
if(NOT WSLAY_LIBRARY OR NOT WSLAY_INCLUDE_DIR)
	message(FATAL_ERROR "libwslay is missing: ${DROVER_INSTALL_HINT}")
endif()
# raft_step() and RAFT_VERSION_NUMBER were added in 0.22, which Debian 12 has
# only in backports.
drover_pkg_config(RAFT "raft >= 0.22.1")
include(CheckCSourceCompiles)
set(CMAKE_REQUIRED_INCLUDES ${RAFT_INCLUDE_DIRS})
check_c_source_compiles("#include <raft.h>
#if !defined(RAFT_VERSION_NUMBER) || RAFT_VERSION_NUMBER < 2201
#error too old
#endif
int main(void) { return 0; }" RAFT_HEADER_IS_NEW_ENOUGH)
unset(CMAKE_REQUIRED_INCLUDES)
if(NOT RAFT_HEADER_IS_NEW_ENOUGH)
	message(FATAL_ERROR "raft.h is older than 0.22.1, though pkg-config "
		"says otherwise: ${DROVER_INSTALL_HINT}")
endif()
# drover's packages must be installable on Debian without backports.
if(DROVER_PACKAGE OR DROVER_SYSROOT)
	drover_pkg_config(LZ4 liblz4)
	find_library(RAFT_ARCHIVE libraft.a REQUIRED)
	set_target_properties(PkgConfig::RAFT PROPERTIES
		INTERFACE_LINK_LIBRARIES
		"${RAFT_ARCHIVE};PkgConfig::LZ4;PkgConfig::LIBUV")
endif()

# Debian 12 ships llhttp as C source with node, and later releases ship it as
# a library.  Warnings in that source are ignored.
pkg_check_modules(LLHTTP IMPORTED_TARGET libllhttp)
if(LLHTTP_FOUND)
	add_library(llhttp ALIAS PkgConfig::LLHTTP)
else()
	set(LLHTTP_SOURCE_DIR ${CMAKE_SYSROOT}/usr/share/llhttp CACHE PATH
		"directory of api.c, http.c and llhttp.c")
	set(LLHTTP_INCLUDE_DIR ${CMAKE_SYSROOT}/usr/share/include/llhttp
		CACHE PATH "directory of llhttp.h")
	if(NOT EXISTS ${LLHTTP_SOURCE_DIR}/llhttp.c)
		message(FATAL_ERROR "llhttp.c is not in ${LLHTTP_SOURCE_DIR} "
			"(node-llhttp): ${DROVER_INSTALL_HINT}")
	endif()
	add_library(llhttp STATIC ${LLHTTP_SOURCE_DIR}/api.c
		${LLHTTP_SOURCE_DIR}/http.c ${LLHTTP_SOURCE_DIR}/llhttp.c)
	target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE_DIR})
	target_compile_options(llhttp PRIVATE -w)
endif()
