# drover-webhook: sends one notification to one receiver and exits.
add_executable(drover-webhook main.c)
target_link_libraries(drover-webhook PRIVATE drover-http-curl PkgConfig::CURL
	PkgConfig::JANSSON)
install(TARGETS drover-webhook DESTINATION ${DROVER_LIBEXEC_DIR})
