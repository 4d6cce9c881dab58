# Compile with this machine's GCC against the libraries in DROVER_SYSROOT, which
# the script "sysroot" creates for the Debian architecture DROVER_ARCHITECTURE.
list(APPEND CMAKE_TRY_COMPILE_PLATFORM_VARIABLES DROVER_SYSROOT
	DROVER_ARCHITECTURE)
set(CMAKE_SYSTEM_NAME Linux)
if(DROVER_ARCHITECTURE STREQUAL "arm64")
	set(CMAKE_SYSTEM_PROCESSOR aarch64)
else()
	set(CMAKE_SYSTEM_PROCESSOR x86_64)
endif()
set(triplet ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
set(CMAKE_LIBRARY_ARCHITECTURE ${triplet})
set(CMAKE_C_COMPILER ${triplet}-gcc)
set(CMAKE_SYSROOT ${DROVER_SYSROOT})
set(CMAKE_CROSSCOMPILING_EMULATOR ${DROVER_SYSROOT}/execute)

# Debian's cross compilers search their own, newer C library before the
# sysroot, so name every directory explicitly.
set(libraries ${DROVER_SYSROOT}/usr/lib/${triplet})
execute_process(COMMAND ${CMAKE_C_COMPILER} -print-file-name=include
	OUTPUT_VARIABLE builtin_headers OUTPUT_STRIP_TRAILING_WHITESPACE)
string(JOIN " " CMAKE_C_FLAGS_INIT -nostdinc -isystem ${builtin_headers}
	-isystem ${DROVER_SYSROOT}/usr/include/${triplet}
	-isystem ${DROVER_SYSROOT}/usr/include
	-Werror=implicit-function-declaration)
string(JOIN " " CMAKE_EXE_LINKER_FLAGS_INIT -B${libraries} -L${libraries}
	-Wl,-rpath-link,${libraries}:${DROVER_SYSROOT}/lib/${triplet}
	-Wl,-z,relro,-z,now)
set(CMAKE_SHARED_LINKER_FLAGS_INIT ${CMAKE_EXE_LINKER_FLAGS_INIT})

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${DROVER_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${libraries}/pkgconfig)
set(ENV{PKG_CONFIG_PATH} "")
