#include "schedule/failure.h"

#include <stdlib.h>

#include "lib/util.h"
#include "schedule/internal.h"

static void
clear_failure(struct sched_route *route)
{
	free(route->failure);
	route->failure = NULL;
}

static bool
has_key(const struct failure *failure, uint64_t key)
{
	unsigned int i;

	for (i = 0; i < failure->key_count && i < FAILURE_KEYS; i++)
		if (failure->keys[i] == key)
			return true;
	return false;
}

static void
back_off(struct failure *failure, const struct breaker_rules *rules,
    int64_t now_ms)
{
	if (rules->failures == 0)
		return;
	failure->delay_ms = failure->delay_ms == 0 ? FAILURE_BACKOFF_MS :
	    2 * failure->delay_ms;
	failure->delay_ms = MIN(rules->reset_ms, failure->delay_ms);
	failure->until_ms = now_ms + failure->delay_ms;
}

static void
count_error(struct failure *failure, const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;

	if (route->blame != NULL && !blame_is_able(route->blame,
	    ticket->report.shape, ticket->prompt_tokens))
		return;
	if (failure->errors++ == 0)
		failure->caller = ticket->caller;
	failure->several |= failure->caller != ticket->caller;
}

/*
 * A server that breaks off the responses of one model without ever having it in
 * memory cannot load that model, whatever its message says.
 */
static bool
is_failed_load(const struct ticket *ticket, enum ticket_outcome outcome)
{
	const struct sched_route *route = ticket->route;

	return ticket->report.error->kind == TICKET_ERROR_LOAD ||
	    (outcome == TICKET_FAILED && ticket->attempt.cold &&
	    route->backend->used > 1);
}

static void
record_error(const struct schedule *schedule, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	const struct ticket_error *error = ticket->report.error;
	struct sched_route *route = ticket->route;
	struct failure *failure = route->failure;
	/* Requests that waited for the same load count as one attempt. */
	bool attempt = ticket->attempt.dispatched_ms >= failure->last_ms;

	if (error->kind != TICKET_ERROR_OTHER || failure->key_count == 0)
		failure->error = *error;
	if (error->kind == TICKET_ERROR_OTHER) {
		failure->breaker |= outcome == TICKET_FAILED ||
		    (route->blame != NULL &&
		    route->blame->answered[0].shape != 0);
	} else if (!has_key(failure, ticket->load_key)) {
		failure->keys[failure->key_count++ % FAILURE_KEYS] =
		    ticket->load_key;
	}
	if (is_failed_load(ticket, outcome))
		failure->loads += attempt;
	else
		count_error(failure, ticket);
	failure->confirmed = failure->loads >= FAILURE_LOADS ||
	    (failure->errors >= FAILURE_ERRORS && failure->several);
	failure->cold |= ticket->attempt.cold;
	failure->loaded_ms = failure->cured_ms = 0;
	failure->last_ms = now_ms;
	if (failure->confirmed && attempt && error->kind != TICKET_ERROR_OTHER)
		back_off(failure, &schedule->breaker, now_ms);
}

void
failure_record(const struct schedule *schedule, struct ticket *ticket,
    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	if (outcome == TICKET_DONE || (outcome == TICKET_LEFT && tokens > 0)) {
		clear_failure(route);
		return;
	}
	if (ticket->report.error == NULL)
		return;
	/* The server did no work, so a retry adds no load to the cluster. */
	if (ticket->report.error->kind == TICKET_ERROR_LOAD &&
	    !schedule->options.once)
		ticket->retry.is_free = true;
	if (route->failure == NULL) {
		route->failure = malloc(sizeof(*route->failure));
		if (route->failure == NULL)
			return;
		*route->failure = (struct failure){ .first_ms = now_ms,
			.digest = route->replica.identity.digest };
	}
	record_error(schedule, ticket, outcome, now_ms);
}

void
failure_retest(struct sched_route *route, int64_t now_ms)
{
	if (route->failure == NULL)
		return;
	route->failure->until_ms = route->failure->delay_ms = 0;
	route->failure->cured_ms = now_ms;
}

/* A canary shows nothing new if canaries have succeeded all along. */
static bool
passes_canary_again(const struct sched_route *route)
{
	const struct failure *failure = route->failure;

	return failure->cured_ms == 0 && failure->loaded_ms != 0 &&
	    route->backend->canary_ms > failure->last_ms &&
	    (failure->canary_failed || failure->key_count > 0);
}

void
failure_review(struct sched_route *route, int64_t now_ms)
{
	struct failure *failure = route->failure;

	if (failure == NULL)
		return;
	/* Ollama already lists a model while it is trying to load it. */
	if (!route->loaded || route->in_flight + route->others > 0)
		failure->loaded_ms = 0;
	else if (failure->loaded_ms == 0)
		failure->loaded_ms = now_ms;
	failure->canary_failed |= route->backend->doubtful;
	if ((route->replica.identity.digest != 0 && failure->digest != 0 &&
	    route->replica.identity.digest != failure->digest) ||
	    (failure->cold && failure->key_count > 0 &&
	    failure->loaded_ms != 0 &&
	    now_ms - failure->loaded_ms >= FAILURE_LOADED_MS))
		clear_failure(route);
	else if (passes_canary_again(route))
		failure_retest(route, now_ms);
}

bool
failure_is_confirmed(const struct sched_route *route)
{
	const struct failure *failure = route->failure;

	/*
	 * Errors that the breaker counts are reported as a crash of the
	 * backend, unless a canary has shown since that the server works, or
	 * they concern one of several models that is not even loaded.
	 */
	return failure != NULL && failure->confirmed &&
	    (!failure->breaker || failure->loads >= FAILURE_LOADS ||
	    failure->cured_ms != 0 ||
	    (failure->cold && !route->loaded && route->backend->used > 1) ||
	    route->backend->canary_ms > failure->first_ms);
}

bool
failure_backs_off(const struct sched_route *route, int64_t now_ms)
{
	return route->failure != NULL && now_ms < route->failure->until_ms;
}

/*
 * Many repairs are invisible to the router, such as freed memory or a restart
 * between two polls.  A request without an alternative would get the old error,
 * so the back-off does not grow for it.
 */
int64_t
failure_hold_end_ms(const struct sched_route *route,
    const struct ticket *ticket, int64_t now_ms)
{
	const struct failure *failure = route->failure;

	if (!ticket_is_pinned(ticket) &&
	    avoid_has_healthy_replica(route->model, now_ms))
		return failure->until_ms;
	return MIN(failure->until_ms, failure->last_ms + FAILURE_BACKOFF_MS);
}

/* During back-off, block only requests whose load options have failed. */
bool
failure_holds(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return failure_backs_off(route, now_ms) &&
	    has_key(route->failure, ticket->load_key) &&
	    now_ms < failure_hold_end_ms(route, ticket, now_ms);
}

bool
schedule_load_error(struct schedule *schedule, const struct ticket *ticket,
    struct ticket_error *error, int64_t now_ms)
{
	const struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);
	struct route_search search;

	if (model == NULL)
		return false;
	search = route_search_run(schedule, model, ticket,
	    schedule_now(schedule, now_ms));
	if (search.failing == NULL)
		return false;
	*error = search.failing->failure->error;
	return true;
}
