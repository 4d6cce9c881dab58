# libdrover: the shared-memory segment, with its reader and writer.
set(SHM_SOURCES attach.c binding.c build.c cache.c core_schema.c describe.c events.c
	file.c image.c liveness.c pool.c schema.c sigbus.c snapshot.c table_rows.c
	transaction.c value.c writer.c)
list(TRANSFORM SHM_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set(SHM_SOURCES ${SHM_SOURCES} PARENT_SCOPE)

# The preprocessor cannot include a file for each entry of tables.def, so
# generate all_columns.inc.  It includes the columns of each table between
# COLUMNS_BEGIN(name) and COLUMNS_END, with ROW defined as the row's struct tag.
set(tables_def ${CMAKE_SOURCE_DIR}/include/drover/tables/tables.def)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${tables_def})
file(STRINGS ${tables_def} tables REGEX "^TABLE\\(")
string(REGEX MATCHALL "TABLE\\([a-z_]+" tables "${tables}")
list(TRANSFORM tables REPLACE "TABLE\\(" "")
set(arrays "")
foreach(table ${tables})
	string(APPEND arrays
		"#define ROW drover_${table}_row\n"
		"COLUMNS_BEGIN(${table})\n"
		"#include <drover/tables/${table}.def>\n"
		"COLUMNS_END\n"
		"#undef ROW\n")
endforeach()
file(CONFIGURE OUTPUT all_columns.inc CONTENT "@arrays@" @ONLY)

# Only liburcu's barriers and shared-access macros are used.  They are defined
# in headers, so the library is not linked.
function(drover_segment_library target)
	target_include_directories(${target} PRIVATE ${CMAKE_BINARY_DIR}/shm)
	target_include_directories(${target} SYSTEM PRIVATE
		${URCU_INCLUDE_DIRS})
	if(DROVER_SANITIZE MATCHES "thread")
		target_compile_definitions(${target} PRIVATE DROVER_TSAN)
	endif()
endfunction()

add_library(drover SHARED ${SHM_SOURCES})
add_library(drover-static STATIC ${SHM_SOURCES})
foreach(target drover drover-static)
	drover_segment_library(${target})
	set_target_properties(${target} PROPERTIES OUTPUT_NAME drover
		POSITION_INDEPENDENT_CODE ON)
endforeach()
# With equal options, the compiler cache gives both the same objects.
set_target_properties(drover PROPERTIES DEFINE_SYMBOL "")
set_target_properties(drover PROPERTIES VERSION 1.0.0 SOVERSION 1
	LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/drover.map)
target_link_options(drover PRIVATE
	-Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/drover.map)
# GNU ld does not escape a space in that path when it lists its inputs, so the
# library would be linked again by every build.
set(CMAKE_LINK_DEPENDS_USE_LINKER OFF)

# Make the prefix relative to the .pc file, so that the installed tree can be
# relocated.
file(RELATIVE_PATH LIBDROVER_PREFIX
	/prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig /prefix)
configure_file(libdrover.pc.in libdrover.pc @ONLY)
install(TARGETS drover drover-static
	LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
	COMPONENT libdrover1 NAMELINK_COMPONENT libdrover-dev
	ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libdrover-dev)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/libdrover.pc
	DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT libdrover-dev)
install(FILES ${CMAKE_SOURCE_DIR}/include/drover/segment.h
	${CMAKE_SOURCE_DIR}/include/drover/enums.h
	${CMAKE_SOURCE_DIR}/include/drover/rows.h
	DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/drover
	COMPONENT libdrover-dev)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/include/drover/tables
	DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/drover
	COMPONENT libdrover-dev FILES_MATCHING PATTERN "*.def")
