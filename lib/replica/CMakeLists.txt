# The names of models, the index that joins replicas to their backends and
# nodes, the verdict on a replica, and the kinds of request that it has served.
# It does no I/O.
add_library(drover-replica STATIC alias_list.c blame.c fit.c index.c
	model_name.c name.c verdict.c weights.c)
target_link_libraries(drover-replica PUBLIC drover-lib
	PRIVATE drover-backend-kind drover-text m)
