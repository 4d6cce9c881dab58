# droverstat(1).
add_library(drover-stat STATIC follow.c json.c options.c save.c scrape.c
	selection.c source.c table.c)
target_include_directories(drover-stat PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(drover-stat PUBLIC drover-flight drover-openmetrics
	drover-process drover-segment-json drover-text PkgConfig::JANSSON m
	PRIVATE drover-event-records)

add_executable(droverstat main.c)
target_link_libraries(droverstat PRIVATE drover-stat)
install(TARGETS droverstat DESTINATION ${CMAKE_INSTALL_BINDIR})
