# The incident file, which droverctl writes and the console replays.
add_library(drover-incident STATIC incident.c scrub.c)
target_include_directories(drover-incident PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}
	PRIVATE ${CMAKE_BINARY_DIR}/shm)
target_link_libraries(drover-incident PUBLIC drover-flight drover-text
	drover-privacy PkgConfig::JANSSON)
