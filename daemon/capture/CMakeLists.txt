# Turns packets into the messages of capture/wire.h.  It does no I/O.
add_library(drover-capture-reader STATIC dialogue.c exchange.c reader.c
	result.c tcp_flow.c tcp_segment.c)
target_link_libraries(drover-capture-reader PUBLIC drover-capture-wire
	drover-http-client drover-protocol)

add_subdirectory(privileged)
