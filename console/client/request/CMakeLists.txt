# The verbs shared by droverctl(8) and the ":" line of drover(1), and the API
# client that sends their requests to droverd.
add_library(drover-verb STATIC call.c id.c option.c query_period.c
	request.c verb.c)
target_include_directories(drover-verb PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(drover-verb PUBLIC drover-text PkgConfig::JANSSON)

add_library(drover-client STATIC async_client.c client.c place.c)
target_link_libraries(drover-client PUBLIC drover-verb drover-static
	drover-http-curl PkgConfig::CURL PRIVATE PkgConfig::CRYPTO
	Threads::Threads)
