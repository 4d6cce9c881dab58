# router_tests(MODULE NAME...): one test for each NAME.c, linked with the
# module that it tests.
function(router_tests module)
	foreach(name ${ARGN})
		drover_unit_test(router-${name} SOURCES ${name}.c
			LIBS drover-router-${module})
	endforeach()
endfunction()

router_tests(protocol activity alike answer context fields form json_scan
	load_error outcome resume traceparent usage)
router_tests(translate thought translate translate_messages translate_request
	translate_responses translate_show)
router_tests(catalog catalog merge)
router_tests(auth grants)
router_tests(engine handlers phase rest)
router_tests(proxy forward)
router_tests(cache cache)
router_tests(batch split)
router_tests(transfer pieces store transfers)
router_tests(handlers endpoint)
router_tests(main hang)
# A router with a sanitizer installs no seccomp filter.
if(NOT DROVER_SANITIZE)
	router_tests(main confine)
endif()
drover_unit_test(router-caller SOURCES caller.c ../jwt/sign.c
	LIBS drover-router-auth)

target_link_libraries(test-router-translate_show PRIVATE drover-router-catalog)
target_link_options(test-router-forward PRIVATE -Wl,--wrap=response_error)
set_property(TEST router-caller router-rest APPEND PROPERTY LABELS tsan)
