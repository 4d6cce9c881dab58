add_library(capture-tap STATIC tap.c)
target_link_libraries(capture-tap PUBLIC drover-capture-reader)

foreach(name reader exchange disorder)
	drover_unit_test(capture-${name} SOURCES ${name}_test.c LIBS capture-tap)
endforeach()
drover_unit_test(capture-filter SOURCES filter_test.c LIBS drover-capture-parts)
