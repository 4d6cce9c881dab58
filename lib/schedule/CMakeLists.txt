# Request scheduling.  It does no I/O, reads no clock, and derives random
# numbers from a seed.
add_library(drover-schedule STATIC active.c affinity.c avoid.c balance.c
	backlog.c programs.c chat_move.c
	breaker.c chat_home.c choice.c delay.c failure.c hang.c hedge.c
	histogram.c learn.c limit.c order.c outcome.c outlier.c pace.c prompt.c
	queue.c replica.c retry.c route_limit.c route_scan.c route_search.c
	routes.c routes_take.c schedule.c sense.c show.c silence.c slots.c
	speed.c swap.c ticket.c ticket_end.c waiting.c
	eviction.c excuse.c outage.c pool.c replay.c)
target_link_libraries(drover-schedule PUBLIC drover-lib drover-replica
	drover-schedule-rules m)

# The switches of rules.def.  Only this object differs in a build with tests.
add_library(drover-schedule-rules STATIC rules.c)
if(DROVER_TESTS)
	target_compile_definitions(drover-schedule-rules
		PRIVATE DROVER_RULE_SWITCH)
endif()
