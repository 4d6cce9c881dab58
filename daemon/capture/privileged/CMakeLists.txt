# drover-capture.  All but main() is a library, so that tests can use it.
add_library(drover-capture-parts STATIC filter.c sandbox.c scope.c target.c
	worker.c)
target_link_libraries(drover-capture-parts PUBLIC drover-capture-reader
	drover-capture-wire drover-collect drover-backend-kind drover-process
	drover-lib)

add_executable(drover-capture main.c)
target_link_libraries(drover-capture PRIVATE drover-capture-parts)
if(DROVER_TESTS)
	target_compile_definitions(drover-capture PRIVATE DROVER_TESTS)
endif()
install(TARGETS drover-capture DESTINATION ${DROVER_LIBEXEC_DIR})
