# Code that every layer may use.  It depends on the C library only.
add_library(drover-lib STATIC time_scale.c)
if(DROVER_TESTS)
	target_compile_definitions(drover-lib PRIVATE DROVER_TIME_SCALE)
endif()
