# Code that every layer may use.  It depends on the C library only, never logs,
# and reports errors as negative errno values.
add_library(drover-lib STATIC error_name.c file.c json_scan.c map.c output.c
	protected.c secret.c secret_name.c secret_set.c spawn.c spelling.c str.c
	clock_step.c descriptor.c error_words.c pace.c text_file.c time_scale.c
	vec.c)
if(DROVER_TESTS)
	target_compile_definitions(drover-lib PRIVATE DROVER_TESTS)
endif()

# JSON output, which also needs jansson.
add_library(drover-json STATIC json_writer.c)
target_link_libraries(drover-json PUBLIC drover-lib PkgConfig::JANSSON m)
