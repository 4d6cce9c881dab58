# Request scheduling.  It does no I/O, reads no clock, and derives random
# numbers from a seed.
add_library(drover-schedule STATIC affinity.c alias_list.c balance.c blame.c
	breaker.c delay.c
	hedge.c failure.c replica.c hang.c histogram.c learn.c limit.c
	map.c model_name.c name.c route_search.c order.c outlier.c pace.c
	routes.c routes_take.c
	prompt.c queue.c retry.c schedule.c sense.c show.c silence.c swap.c ticket.c waiting.c)
target_link_libraries(drover-schedule PUBLIC drover-lib m)
