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

static void (*selected_build)(void);
static double (*selected_measure)(void);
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

void
scene_select(void (*build)(void), double (*measure)(void))
{
	selected_build = build;
	selected_measure = measure;
}

void
scene_build(void)
{
	selected_build();
}

double
scene_measure(void)
{
	return selected_measure();
}

/* Allow for the rounding of floats, but never for a whole millisecond. */
void
scene_check(const char *file, int line, double expected, double actual)
{
	double tolerance = fmin(0.4, 0.001 * fmax(1, fabs(expected)));
	bool equal = isnan(expected) ? isnan(actual) :
	    fabs(actual - expected) <= tolerance;

	if (!equal)
		printf("\n%s:%d: got %.9g, expected %.9g\n", file, line, actual,
		    expected);
	CU_ASSERT(equal);
}

void
scene_check_text(const char *file, int line, const char *expected,
    const char *actual)
{
	bool equal = strcmp(actual, expected) == 0;

	if (!equal)
		printf("\n%s:%d: got \"%s\", expected \"%s\"\n", file, line,
		    actual, expected);
	CU_ASSERT(equal);
}

int
main(int argc, char **argv)
{
	const struct suite_test *const lists[] = { cache_tests, estimate_tests,
		health_tests, learn_tests, limit_tests, load_tests,
		search_tests, table_tests, wait_tests };
	struct suite_test tests[256];
	size_t count = 0;
	int status;

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		for (size_t j = 0; lists[i][j].run != NULL; j++) {
			if (count == ARRAY_SIZE(tests))
				abort();
			tests[count++] = lists[i][j];
		}
	status = suite_run("schedule conditions", tests, count, argc, argv);
	bed_free(&bed);
	return status;
}
