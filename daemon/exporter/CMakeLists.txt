# drover-exporter: sends requests and events to an OpenTelemetry collector.
add_library(drover-exporter-room STATIC encode.c post.c
	queue.c tail.c)
target_link_libraries(drover-exporter-room PUBLIC drover-child-configuration
	drover-child-loop drover-config drover-http-curl drover-json
	drover-static drover-text PkgConfig::CURL PkgConfig::JANSSON
	PkgConfig::LIBUV)
add_executable(drover-exporter exporter.c)
target_link_libraries(drover-exporter PRIVATE drover-exporter-room)
install(TARGETS drover-exporter DESTINATION ${DROVER_LIBEXEC_DIR})
