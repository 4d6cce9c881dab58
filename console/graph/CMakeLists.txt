# drovergraph(1).
add_executable(drovergraph catalogue.c main.c names.c options.c page.c period.c
	picture.c picture_heat.c picture_stack.c picture_text.c place.c
	rrd_arguments.c values.c)
target_link_libraries(drovergraph PRIVATE drover-ui drover-series
	PkgConfig::JANSSON PkgConfig::RRD PkgConfig::PNG)
install(TARGETS drovergraph DESTINATION ${CMAKE_INSTALL_BINDIR})
