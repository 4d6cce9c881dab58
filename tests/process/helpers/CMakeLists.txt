# Programs that stand in for others while a script watches.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/programs)
add_executable(stand-in stand-in.c)
target_link_libraries(stand-in PRIVATE drover-process)
add_executable(notify-listener notify-listener.c)
add_library(hung-file MODULE hung-file.c)
set_target_properties(hung-file PROPERTIES
	LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/programs)
