/*
 * A scene is a scheduler whose private state is set directly, so that each
 * condition of a decision can be tested on its own; see vary.h.
 */
#ifndef DROVER_TESTS_SCHEDULE_SCENE_H
#define DROVER_TESTS_SCHEDULE_SCENE_H

#include "schedule/route_scan.h"
#include "tests/unit/schedule/bed.h"
#include "tests/unit/vary.h"

#define NOW		INT64_C(1000000)
#define QUEUED_MAX	100

extern struct bed		 bed;
extern struct schedule		*schedule;
extern struct schedule_rule	*rule;
extern struct sched_model	*model;
/* The routes of the first three backends, and the first route's backend. */
extern struct sched_route	*route, *other, *third;
extern struct backend		*backend;
/* A request that arrives now and may wait for 30 s, and its chat's entry. */
extern struct ticket		 ticket;
extern struct chat		*chat;
extern struct ticket		 queued[QUEUED_MAX];
/* A search that has chosen the first route. */
extern struct route_search	 search;

/* Start a scene with idle backends, and a model without latency targets. */
void	scene_make(size_t backends);
/* Queue copies of the ticket, and return the first. */
struct ticket *enqueue(int count);
/* Make the ticket the second turn of a chat whose first has just ended. */
void	continue_chat(const struct sched_route *home);
/* Set the time per uncached or cached prompt token, as measured just now. */
void	set_prompt_cost(struct sched_route *measured, bool cached, float ms);
void	make_unhealthy(struct sched_route *changed);
/* Return 1, 2 or 3 for one of the routes above, and 0 for NULL. */
int	number_of(const struct sched_route *found);

/* The tests of each file.  Each list ends with an empty entry. */
extern const struct suite_test cache_tests[], estimate_tests[], health_tests[],
    learn_tests[], limit_tests[], load_tests[], policy_tests[], search_tests[],
    table_tests[], wait_tests[];

#endif
