# The JSON view of the segment.
add_library(drover-view STATIC view.c)
target_link_libraries(drover-view PUBLIC drover-json drover-segment-json
	drover-static)
