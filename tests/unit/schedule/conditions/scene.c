#include "tests/unit/schedule/conditions/scene.h"

#include <stdlib.h>

struct bed bed;
struct schedule *schedule;
struct schedule_rule *rule;
struct sched_model *model;
struct sched_route *route, *other, *third;
struct backend *backend;
struct ticket ticket, queued[QUEUED_MAX];
struct chat *chat;
struct route_search search;

static int queued_count;

static struct sched_route *
route_at(size_t i)
{
	return i < schedule->routes.routes.count ?
	    schedule->routes.routes.at[i] : NULL;
}

void
scene_make(size_t backends)
{
	bed_free(&bed);
	bed_make(&bed, backends);
	bed.rule.ttft_ms = bed.rule.tpot_ms = 0;
	bed_take(&bed);
	schedule = bed.schedule;
	rule = schedule->rules;
	route = route_at(0);
	other = route_at(1);
	third = route_at(2);
	model = route->model;
	backend = route->backend;
	ticket = bed_ticket();
	ticket.requested_ms = ticket.wait.queued_ms = NOW;
	ticket.wait.due_ms = ticket.wait.expires_ms = NOW + 30000;
	ticket.attempt.dispatched_ms = NOW;
	ticket.result.refusal = TICKET_LATE;
	chat = &schedule->chats[SCHEDULE_CHAT_INDEX(2)];
	search = (struct route_search){ .route = route, .reason = BALANCE_LOAD,
		.later_ms = INT64_MAX };
	queued_count = 0;
}

struct ticket *
enqueue(int count)
{
	struct ticket *first = &queued[queued_count], *copy;

	if (queued_count + count > QUEUED_MAX)
		abort();
	while (count-- > 0) {
		copy = &queued[queued_count];
		*copy = ticket;
		copy->state = TICKET_WAITS;
		copy->wait.turn = (uint64_t)queued_count++;
		queue_put(&model->queue, copy);
	}
	model->is_waiting = true;
	schedule->waiting = model;
	return first;
}

void
continue_chat(const struct sched_route *home)
{
	ticket.chat = 2;
	ticket.continues_chat = true;
	ticket.replies = 1;
	*chat = (struct chat){ .chat = 2, .route = home->id, .ended_ms = NOW };
}

void
set_prompt_cost(struct sched_route *measured, bool cached, float ms)
{
	measured->speed.costs[cached] = (struct speed_cost){ 100 * ms, 100 };
	measured->speed.cost_at_ms = NOW;
}

void
make_unhealthy(struct sched_route *changed)
{
	changed->unhealthy = true;
	avoid_refresh(changed);
}

int
number_of(const struct sched_route *found)
{
	return found == NULL ? 0 : found == route ? 1 : found == other ? 2 : 3;
}

int
main(int argc, char **argv)
{
	const struct suite_test *const lists[] = { cache_tests, estimate_tests,
		health_tests, learn_tests, limit_tests, load_tests,
		policy_tests, search_tests, table_tests, wait_tests, NULL };
	int status = vary_run("schedule conditions", lists, argc, argv);

	bed_free(&bed);
	return status;
}
