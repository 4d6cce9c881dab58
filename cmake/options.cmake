# Compiler and linker options for all targets.
set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
	set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# Keep assertions enabled in releases.  They catch bugs at no measurable cost,
# and droverd restarts a process that aborts.  Backtraces need only line
# numbers; the build type Debug describes variables too.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g1")

# Add a module that handles neither inference requests nor bulk data.  -O1
# compiles it a fifth faster.
function(add_cold_subdirectory directory)
	set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O1 -g1")
	add_subdirectory(${directory})
endfunction()

option(DROVER_TESTS "build the tests and benchmarks" OFF)
option(DROVER_WERROR "treat warnings as errors" OFF)
option(DROVER_CCACHE "share objects between builds through ccache" OFF)
option(DROVER_FUZZ "build the fuzzers (clang only)" OFF)
option(DROVER_PACKAGE "build for the Debian packages" OFF)
set(DROVER_SANITIZE "" CACHE STRING "sanitizers, e.g. address,undefined")

include(GNUInstallDirs)
set(DROVER_LIBEXEC_DIR ${CMAKE_INSTALL_LIBEXECDIR}/drover)

add_compile_definitions(_GNU_SOURCE DROVER_OWN_SOURCE)
add_compile_options(-Wall -Wextra -Wshadow -Wstrict-prototypes
	-Wmissing-prototypes -Wpointer-arith -Wformat=2 -Wundef
	-fno-strict-aliasing -fstack-protector-strong)
# Each processor has its own option for control-flow protection.
include(CheckCCompilerFlag)
foreach(option -fstack-clash-protection -fcf-protection=full
	-mbranch-protection=standard)
	string(MAKE_C_IDENTIFIER "DROVER_HAS${option}" supported)
	check_c_compiler_flag("-Werror ${option}" ${supported})
	if(${supported})
		add_compile_options(${option})
	endif()
endforeach()
add_link_options(-Wl,-z,relro,-z,now)
# char is unsigned on Arm.  Give it the same range on every node of a cluster.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
	add_compile_options(-fsigned-char)
endif()
# Warnings differ between compilers, so they are errors only for developers,
# and only with the compilers of Debian 12, which check every change.
if(DROVER_WERROR AND "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}"
	MATCHES "^(GNU 12|Clang 14)\\.")
	add_compile_options(-Werror)
endif()
if(DROVER_SANITIZE)
	# Reports need only line numbers, and full debug information is slow.
	add_compile_options(-O1 -g1 -fsanitize=${DROVER_SANITIZE}
		-fno-omit-frame-pointer -fno-sanitize-recover=undefined)
	add_link_options(-fsanitize=${DROVER_SANITIZE})
	# These two warnings depend on the optimised code, which a sanitizer
	# changes.  They stay enabled in the plain build.
	if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
		add_compile_options(-Wno-format-truncation
			-Wno-maybe-uninitialized)
	endif()
elseif(CMAKE_BUILD_TYPE MATCHES "Rel")
	add_compile_definitions(_FORTIFY_SOURCE=2)
endif()
if(DROVER_FUZZ)
	add_compile_options(-fsanitize=fuzzer-no-link)
endif()
# Relocations are read at every start and stay in memory.  Packing makes them
# thirty times smaller, but needs support from the C library.
include(CheckCSourceRuns)
set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,--fatal-warnings,-z,pack-relative-relocs)
if(NOT CMAKE_CROSSCOMPILING)
	check_c_source_runs("static int a; int *volatile b = &a;
int main(void) { return *b; }" DROVER_PACKS_RELOCATIONS)
endif()
unset(CMAKE_REQUIRED_LINK_OPTIONS)
if(DROVER_PACKS_RELOCATIONS)
	add_link_options(-Wl,-z,pack-relative-relocs)
endif()
add_link_options(-Wl,--as-needed,--gc-sections)
if(DROVER_SYSROOT)
	# These are separate libraries before glibc 2.34.  libpthread must be
	# present from the start in a program that loads NVML or libcurl later.
	set(CMAKE_C_STANDARD_LIBRARIES
		"-lm -ldl -lrt -Wl,--no-as-needed -lpthread -Wl,--as-needed")
	# Keep the linker away from this machine's libgcc_s and ncurses, which
	# need a newer glibc.
	add_link_options(-static-libgcc
		-L${DROVER_SYSROOT}/lib/${CMAKE_LIBRARY_ARCHITECTURE})
endif()
if(DROVER_CCACHE AND NOT CMAKE_C_COMPILER_LAUNCHER)
	set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/compile
		${CMAKE_SOURCE_DIR} ${CMAKE_C_COMPILER_ID})
endif()
# Keep the location of the source and build trees out of assertions, debug
# information and search paths, so that builds are reproducible and can share
# objects.  ccache passes relative paths to the compiler.
file(RELATIVE_PATH source_from_build ${CMAKE_BINARY_DIR} ${CMAKE_SOURCE_DIR})
string(REGEX REPLACE "/$" "" source_from_build "${source_from_build}")
if(source_from_build)
	add_compile_options(-ffile-prefix-map=${source_from_build}/=)
endif()
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=
	-ffile-prefix-map=${CMAKE_BINARY_DIR}=build
	-ffile-prefix-map=${CMAKE_BINARY_DIR}/=)
set(CMAKE_BUILD_RPATH_USE_ORIGIN ON)
# Use a relative RPATH so that an installed tree can be moved.  /usr needs
# none.
if(DROVER_SYSROOT)
	set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
	set(CMAKE_INSTALL_RPATH "$ORIGIN/../lib/drover"
		"$ORIGIN/../../lib/drover")
elseif(NOT CMAKE_INSTALL_PREFIX STREQUAL "/usr")
	set(CMAKE_INSTALL_RPATH "$ORIGIN/../${CMAKE_INSTALL_LIBDIR}"
		"$ORIGIN/../../${CMAKE_INSTALL_LIBDIR}")
endif()

configure_file(lib/version.h.in generated/lib/version.h @ONLY)
include_directories(${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}
	${CMAKE_SOURCE_DIR}/daemon ${CMAKE_BINARY_DIR}/generated)
# Only quoted names are searched in lib, so that its spawn.h hides no <spawn.h>.
add_compile_options(-iquote${CMAKE_SOURCE_DIR}/lib)
# Put all executables in bin, so that they run from the build tree as they do
# when installed.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
