# router_tests(MODULE NAME...): one test for each NAME_test.c, linked with the
# module that it tests.
function(router_tests module)
	string(REGEX REPLACE "router-(protocol|translate)" "\\1" library
		drover-router-${module})
	foreach(name ${ARGN})
		drover_unit_test(router-${name} SOURCES ${name}_test.c
			LIBS ${library})
	endforeach()
endfunction()

router_tests(protocol activity decline token_repeat response_parser num_ctx
	request_fields multipart load_error outcome resume traceparent usage_filter)
target_link_libraries(test-router-response_parser PRIVATE drover-http-client)
router_tests(translate reasoning ollama anthropic ollama_request
	responses ollama_show profile)
router_tests(catalog catalog model_list)
router_tests(protocol redact token_charge token_estimate truncation)
router_tests(protocol context_growth heartbeat)
router_tests(protocol prompt_size)
router_tests(auth lease quota)
router_tests(engine shared_state phase idle body_budget overload
	request_log request_result)
router_tests(proxy forward forward_error load_keeper)
target_sources(test-router-forward PRIVATE worker_fixture.c)
target_sources(test-router-load_keeper PRIVATE worker_fixture.c)
router_tests(cache cache)
router_tests(batch split)
router_tests(transfer pieces store transfers)
router_tests(handlers endpoint)
router_tests(main tally hang outages rejections reloads explain spelling
	streaks)
# A router with a sanitizer is not confined.
if(NOT DROVER_SANITIZE)
	router_tests(main confinement seccomp)
	target_link_libraries(test-router-seccomp PRIVATE drover-parent)
endif()
drover_unit_test(router-caller SOURCES caller_test.c ../jwt/sign.c
	LIBS drover-router-auth)

target_link_libraries(test-router-ollama_show PRIVATE drover-router-catalog)
target_link_options(test-router-endpoint PRIVATE
	-Wl,--wrap=core_get,--wrap=view_each,--wrap=view_refresh)
target_link_options(test-router-forward PRIVATE -Wl,--wrap=response_fail)
target_link_options(test-router-forward_error PRIVATE
	-Wl,--wrap=upstream_watch,--wrap=response_end)
target_link_options(test-router-hang PRIVATE
	-Wl,--wrap=clock_gettime,--wrap=getaddrinfo)
set_property(TEST router-caller router-idle APPEND PROPERTY LABELS tsan)
