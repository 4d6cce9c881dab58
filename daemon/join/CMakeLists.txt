# drover-join: the program that droverd executes to join or leave a cluster.
add_library(drover-join-parts STATIC ask.c stage.c)
target_link_libraries(drover-join-parts PUBLIC drover-tls drover-flight
	drover-frames drover-join-settle drover-resolve PkgConfig::JANSSON)
add_executable(drover-join main.c)
target_link_libraries(drover-join PRIVATE drover-join-parts)
install(TARGETS drover-join DESTINATION ${DROVER_LIBEXEC_DIR})
