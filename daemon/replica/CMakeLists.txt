# The index that joins replicas to their backends and nodes.  It does no I/O.
add_library(drover-replica STATIC index.c)
target_link_libraries(drover-replica PUBLIC drover-schedule)
