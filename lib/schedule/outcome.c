/* Count the outcome of an attempt for or against its route. */
#include <stdlib.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "schedule/internal.h"

#define BUSY_MS		50	/* pause after a busy response, plus jitter */
#define BUSY_MORE_MS	200
/*
 * A wait of this multiple of the target time to first token counts as a
 * timeout.
 */
#define SILENT_FACTOR	4
/* The earlier responses keep this share of their weight in the speed. */
#define SPEED_DECAY	0.5f

/* Count a failure that was attributed after the request left the route. */
static void
count_failure(struct schedule *schedule, struct sched_route *route,
    int64_t now_ms)
{
	route->stats.failures++;
	route->backend->failures++;
	route->stats.bad++;
	retry_record(&route->model->retry, false, now_ms);
	breaker_record(&route->breaker, &schedule->breaker, BREAKER_BAD, false,
	    route->limit, now_ms, random_draw(&schedule->seed));
	route_refresh(route, now_ms);
}

/* A pinned request comes from another router, which does its own retries. */
static void
record_retries(struct sched_model *model, const struct ticket *ticket,
    bool good, int64_t now_ms)
{
	if (!ticket_is_pinned(ticket))
		retry_record(&model->retry, good, now_ms);
}

static void
learn_failure(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	int64_t patience_ms = SILENT_FACTOR * route->model->rule->ttft_ms;

	route->stats.failures++;
	route->backend->failures++;
	route->stats.bad++;
	record_retries(route->model, ticket, false, now_ms);
	if (patience_ms > 0 && !ticket->attempt.began &&
	    !ticket->attempt.cold &&
	    now_ms - ticket->attempt.dispatched_ms > patience_ms)
		limit_timed_out(&route->limits, now_ms);
}

static struct blame *
blame_of(struct sched_route *route)
{
	if (route->blame == NULL)
		route->blame = calloc(1, sizeof(*route->blame));
	return route->blame;
}

/* Blame the route that failed this request, now that another has served it. */
static void
blame_previous_route(struct schedule *schedule, struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_route *other = ticket->route;
	const struct sched_model *model = other->model;
	struct sched_route *route = NULL;
	uint32_t i;

	for (i = 0; i < model->count && route == NULL; i++)
		if (model->routes[i]->id == ticket->retry.refused_by)
			route = model->routes[i];
	ticket->retry.refused_by = 0;
	if (route == NULL || blame_of(route) == NULL ||
	    !blame_is_able(route->blame, ticket->report.shape,
	    ticket->prompt_tokens))
		return;
	route->blame->proven = true;
	count_failure(schedule, route, now_ms);
}

static void
learn_answer(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	route->replica.plain = ticket->report.default_context;
	if (ticket->retry.refused_by != 0)
		blame_previous_route(schedule, ticket, now_ms);
	if (route->model->faulty == ticket->report.shape)
		route->model->faulty = 0;
	if (blame_of(route) != NULL)
		blame_answered(route->blame, ticket->report.shape,
		    ticket->prompt_tokens);
}

void
ticket_blame(struct schedule *schedule, struct ticket *ticket,
    struct sched_route *route, int64_t now_ms)
{
	/*
	 * If two backends failed the request, mark its shape as invalid.  If
	 * the shape has succeeded before, all backends may be unhealthy
	 * instead.
	 */
	if (ticket->retry.refused_by != 0 &&
	    (route->blame == NULL || !blame_knows(route->blame,
	    ticket->report.shape, ticket->prompt_tokens)))
		route->model->faulty = ticket->report.shape;
	else if (route->blame != NULL && blame_error(route->blame,
	    ticket->report.shape, ticket->prompt_tokens, ticket->caller) &&
	    !excuse_failure(route, ticket, now_ms))
		count_failure(schedule, route, now_ms);
	ticket->retry.refused_by = 0;
}

/*
 * Slow down dispatch to a failing backend until a request succeeds. Otherwise a
 * backend that fails instantly would consume the whole queue.
 */
static void
throttle_route(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	int64_t until_ms;

	if (route->model->queue.count == 0 || route->blame == NULL)
		return;
	until_ms = now_ms + blame_pause_ms(route->blame, ticket->report.shape,
	    ticket->prompt_tokens);
	route->busy_ms = MAX(until_ms, route->busy_ms);
}

/* Return whether a trial failed on a request that the route should support. */
static bool
fails_trial(const struct sched_route *route, const struct ticket *ticket)
{
	return ticket->attempt.trial && route->blame != NULL &&
	    blame_is_able(route->blame, ticket->report.shape,
	    ticket->prompt_tokens);
}

enum breaker_event
outcome_record(struct schedule *schedule, struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	switch (outcome) {
	case TICKET_DONE:
		learn_answer(schedule, ticket, now_ms);
		route->stats.good++;
		record_retries(route->model, ticket, true, now_ms);
		/* The request may have passed the open breaker. */
		if (route->breaker.open)
			breaker_proved(&route->breaker,
			    ticket->attempt.dispatched_ms, now_ms);
		return BREAKER_GOOD;
	case TICKET_UNREACHED:
		excuse_forget(route);
		learn_failure(route, ticket, now_ms);
		return BREAKER_UNREACHED;
	case TICKET_FAILED:
		if (excuse_failure(route, ticket, now_ms))
			return BREAKER_NEUTRAL;
		learn_failure(route, ticket, now_ms);
		return BREAKER_BAD;
	case TICKET_ERROR:
		throttle_route(route, ticket, now_ms);
		if (!fails_trial(route, ticket))
			return BREAKER_NEUTRAL;
		(void)excuse_failure(route, ticket, now_ms);
		return BREAKER_BAD;
	case TICKET_BUSY:
		route->stats.refusals++;
		route->busy_ms = now_ms + BUSY_MS + (int64_t)
		    (random_draw(&schedule->seed) % BUSY_MORE_MS);
		return BREAKER_NEUTRAL;
	default:
		return BREAKER_NEUTRAL;
	}
}

/* Return whether an attempt failed, unless its request may be the cause. */
static bool
is_route_error(const struct ticket *ticket, enum ticket_outcome outcome)
{
	const struct ticket_report *report = &ticket->report;
	const struct sched_route *route = ticket->route;
	const struct blame *blame = route->blame;

	if (outcome == TICKET_UNREACHED || outcome == TICKET_FAILED)
		return true;
	if (report->error == NULL || outcome == TICKET_CROWDED)
		return false;
	return report->error->kind == TICKET_ERROR_LOAD || (blame != NULL &&
	    blame_knows(blame, report->shape, ticket->prompt_tokens));
}

void
outcome_measure(const struct ticket *ticket, enum ticket_outcome outcome,
    unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct evidence *evidence = &route->evidence;
	const struct ticket_report *report = &ticket->report;
	float ms = report->generation_ms;

	evidence->errors += is_route_error(ticket, outcome);
	if ((outcome != TICKET_DONE && outcome != TICKET_LEFT) ||
	    tokens < SPEED_TOKENS_MIN || report->client_paused)
		return;
	/* Without the server's own timing, only a stream shows the speed. */
	if (!(ms > 0) && ticket->attempt.began && !ticket->non_streaming) {
		ms = (float)(now_ms - ticket->attempt.token_ms);
		tokens--;
	}
	if (!(ms > 0))
		return;
	evidence->timed_ms = SPEED_DECAY * evidence->timed_ms + ms;
	evidence->timed_tokens = SPEED_DECAY * evidence->timed_tokens +
	    (float)tokens;
}
