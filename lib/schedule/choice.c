/* Describe a routing decision for people. */
#include <stdio.h>
#include <string.h>

#include "lib/buf.h"
#include "lib/str.h"
#include "schedule/internal.h"
#include "schedule/programs.h"

/*
 * If the backend is not responding, it is unknown whether the model is loaded.
 */
static const char *
describe_residency(const struct sched_route *route, unsigned int load,
    int64_t now_ms)
{
	if (route->in_remote_cluster)
		return "another cluster, ";
	if (route->loaded)
		return "loaded, ";
	if (route->backend->silent)
		return "not responding, ";
	/* The table has yet to show whether the model has stayed loaded. */
	if (route->answered_ms != 0 &&
	    now_ms - route->answered_ms < SWAP_REPORT_MS)
		return "just used, ";
	return load > 0 ? "loading, " : "not loaded yet, ";
}

static const char *const hold_texts[] = {
#define HOLD(NAME, text)	[HOLD_##NAME] = (text),
#include "schedule/holds.def"
#undef HOLD
};

const char *
ticket_hold_text(const struct schedule *schedule, const struct ticket *ticket)
{
	const struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);

	if (ticket->outage.held_ms != 0)
		return hold_texts[outage_hold(ticket)];
	return hold_texts[model != NULL ? model->hold : HOLD_BACKEND];
}

/* This runs under the lock for every request, so it avoids printf. */
void
choice_describe(const struct schedule *schedule, struct ticket *ticket,
    const struct route_search *search, int64_t now_ms)
{
	static const char *const reasons[] = {
		[BALANCE_ONLY] = ", no other backend could take it",
		[BALANCE_RANK] = "",
		[BALANCE_AFFINITY] = ", chosen by affinity",
		[BALANCE_LOAD] = ", chosen by load",
		[BALANCE_TURN] = ", chosen by round robin",
		[BALANCE_WEIGHT] = ", chosen by weight",
		[BALANCE_LATENCY] = ", chosen by latency",
		[BALANCE_TRIAL] = ", trial request after a failure"
	};
	const struct sched_route *route = search->route;
	const char *reason = route->in_remote_cluster ?
	    ", no local backend available" : reasons[search->reason];
	unsigned int load = route->in_flight + route->others;
	unsigned int limit = route_limit(route);
	struct buf why = { .text = ticket->result.why,
	    .capacity = SCHEDULE_WHY_BYTES - 1 };
	enum hold hold = ticket->outage.until_ms != 0 ? outage_hold(ticket) :
	    route->model->hold;
	bool waited = ticket->retry.tries == 0 && ticket->wait.held_ms == 0 &&
	    now_ms > ticket->wait.queued_ms;

	if (route->in_remote_cluster)
		;
	else if (ticket->wait.held_ms != 0)
		reason = ticket->cache.affinity_backend == route->id ||
		    prompt_cached(schedule, ticket,
		    route) > ticket->prompt_tokens / 2 ?
		    ", waited for its prompt cache" :
		    ", gave up waiting for its prompt cache";
	else if (route_has_prefix(schedule, ticket, route) &&
	    search->reason != BALANCE_TRIAL)
		reason = ", same prompt as before";
	else if (ticket_is_pinned(ticket))
		reason = ", requested by name";
	else if (route->model->count == 1)
		reason = ", the only replica";
	else if (search->reason == BALANCE_AFFINITY &&
	    ticket->cache.affinity_backend != route->id &&
	    route->model->rule->policy == SCHEDULE_AUTO)
		reason = ", chosen by predicted delay";
	buf_text(&why, describe_residency(route, load, now_ms));
	if (waited && hold != HOLD_BACKEND && hold != HOLD_SWAP) {
		/* Free slots would contradict the wait, so omit them. */
		why.length -= strlen(", ");
	} else if (route->limited_by != DROVER_LIMIT_SLOTS) {
		/* The number of slots is only an estimate. */
		buf_number(&why, load);
		buf_text(&why, " running");
	} else {
		buf_number(&why, limit > load ? limit - load : 0);
		buf_text(&why, " of ");
		buf_number(&why, limit);
		buf_text(&why, " slots free");
	}
	buf_text(&why, reason);
	if (ticket->retry.tries > 0) {
		buf_text(&why, ticket->report.resumes ? ", resumed" : ",");
		buf_text(&why, " after another backend failed");
	} else if (ticket->report.resumes) {
		buf_text(&why, ", resumed");
	}
	why.text[why.length] = '\0';
	if (waited)
		str_add(ticket->result.why, SCHEDULE_WHY_BYTES,
		    "; waited for %s",
		    hold_texts[programs_explain(ticket, hold)]);
	/* The client sees no error, so only this text shows the failure. */
	if (ticket->retry.tries == 0 && ticket->failures.count > 0)
		str_add(ticket->result.why, SCHEDULE_WHY_BYTES, " after a %s",
		    hold == HOLD_EVICTION ? "failure" : "crash or hang");
}
