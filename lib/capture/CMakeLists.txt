# The messages between drover-capture and the core.
add_library(drover-capture-wire STATIC wire.c)
target_link_libraries(drover-capture-wire PUBLIC drover-serverlog drover-rules
	drover-json)
