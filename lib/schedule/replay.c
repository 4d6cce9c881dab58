/*
 * Limit the harm that one request can do.  It may itself be the reason why its
 * server has crashed or hung, so it is replayed only once, whether as a retry,
 * as a resumed response or on a fallback.  A hang takes a repair to end, so the
 * server that hung never gets the request again.
 */
#include "schedule/internal.h"

/* The number of servers that may fail while they run one request. */
#define FAILURES_MAX	2

static bool
is_since(int64_t since_ms, int64_t time_ms)
{
	return since_ms != 0 && since_ms <= time_ms;
}

/* Return when the route was found to hang, or 0 if it does not. */
static int64_t
find_hang_ms(const struct sched_route *route)
{
	const struct backend *backend = route->backend;

	if (backend->hang != SCHEDULE_HANGS_NOT &&
	    route->answered_ms <= backend->found_ms)
		return backend->found_ms;
	return route_is_hung(route) ? route->hung_ms : 0;
}

/* An estimate of the slots could excuse the request that did the harm. */
void
replay_begin(struct ticket *ticket, const struct sched_route *route)
{
	unsigned int slots = route->is_local ? route->slots.known : 0;

	ticket->attempt.runs_at = slots > 0 && route->in_flight > slots ?
	    route->stats.finished + route->in_flight - slots : 0;
}

/*
 * Return whether the attempt was still queued in the server, or the server was
 * in its present trouble before the attempt.
 */
static bool
has_only_waited(const struct ticket *ticket, enum ticket_outcome outcome)
{
	const struct sched_route *route = ticket->route;
	const struct backend *backend = route->backend;
	int64_t sent_ms = ticket->attempt.dispatched_ms;

	/* A request leaves an outage only for a server that has recovered. */
	if (ticket->attempt.began || ticket->outage.until_ms != 0)
		return false;
	if (route->stats.finished < ticket->attempt.runs_at)
		return true;
	if (outcome == TICKET_ERROR)
		return false;
	if (is_since(find_hang_ms(route), sent_ms))
		return true;
	return is_since(backend->ailing_ms, sent_ms) &&
	    (outcome == TICKET_MOVED || (backend->silent &&
	    route->answered_ms <= backend->ailing_ms));
}

enum replay_harm
replay_judge(const struct ticket *ticket, enum ticket_outcome outcome)
{
	const struct ticket_report *report = &ticket->report;
	bool is_withdrawn = outcome == TICKET_MOVED || outcome == TICKET_HUNG;

	if (outcome == TICKET_UNREACHED)
		return REPLAY_UNSEEN;
	if (!is_withdrawn && outcome != TICKET_FAILED &&
	    (report->error == NULL || !report->error->is_crash))
		return REPLAY_HARMLESS;
	/* A provider's failure must not keep an alias from its next model. */
	if (report->is_hosted)
		return REPLAY_HARMLESS;
	if (has_only_waited(ticket, outcome))
		return REPLAY_UNSEEN;
	/* The repair of a hang cuts the connection, just as a crash does. */
	return is_withdrawn || report->has_stalled ||
	    find_hang_ms(ticket->route) != 0 ? REPLAY_HANG : REPLAY_CRASH;
}

void
replay_charge(struct ticket *ticket, enum replay_harm harm)
{
	struct sched_route *route = ticket->route;

	route->stats.finished += harm == REPLAY_HARMLESS;
	ticket->failures.count += harm >= REPLAY_CRASH;
	if (harm == REPLAY_CRASH)
		ticket->failures.crashed_on = route->id;
	if (harm == REPLAY_HANG)
		ticket->failures.hung_on = route->id;
}

void
replay_review_crash(const struct sched_model *model, struct ticket *ticket)
{
	for (uint32_t i = 0; i < model->count; i++)
		if (model->routes[i]->id == ticket->failures.crashed_on &&
		    find_hang_ms(model->routes[i]) != 0)
			ticket->failures.hung_on = ticket->failures.crashed_on;
}

void
replay_avoid_crashed(struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	struct route_search search;

	ticket->retry.tried[0] = ticket->failures.crashed_on;
	ticket->retry.tries = 1;
	search = route_search_run(schedule, model, ticket, now_ms);
	if (search.route == NULL && !search.may_accept_soon)
		ticket->retry.tries = 0;
}

bool
replay_may_move(const struct ticket *ticket)
{
	return ticket->failures.count + 1 < FAILURES_MAX ||
	    has_only_waited(ticket, TICKET_MOVED);
}

bool
ticket_is_spent(const struct ticket *ticket)
{
	return ticket->failures.count >= FAILURES_MAX;
}

bool
ticket_is_harmful(const struct ticket *ticket)
{
	return ticket_is_spent(ticket) || ticket->failures.hung_on != 0;
}
