# The messages between drover-capture and the core.
add_library(drover-capture-wire STATIC wire.c)
target_link_libraries(drover-capture-wire PUBLIC drover-serverlog drover-rules
	drover-json)

# Turns packets into those messages.  It does no I/O.
add_library(drover-capture-reader STATIC dialogue.c exchange.c reader.c
	result.c tcp_flow.c tcp_segment.c)
target_link_libraries(drover-capture-reader PUBLIC drover-capture-wire
	drover-http-client drover-protocol)

add_subdirectory(privileged)
