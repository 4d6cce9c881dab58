/*
 * Limit the harm that one request can do, and lose no other request for it.
 *
 * A request is a suspect once a server has crashed or hung while running it,
 * unless it cannot be the cause.  A suspect is replayed only once, whether as a
 * retry, as a resumed response or on a fallback.  A hang lasts until it is
 * repaired, so its suspects are replayed only if a second hang would not leave
 * the model without a replica for long.
 */
#include "schedule/internal.h"

/* The number of servers that may fail while they run one request. */
#define FAILURES_MAX	2
/* The scheduler can learn of a response's last output this late. */
#define OUTPUT_LAG_MS	1000

int64_t
route_find_hang_ms(const struct sched_route *route)
{
	const struct backend *backend = route->backend;

	if (backend->hang != SCHEDULE_HANGS_NOT &&
	    route->answered_ms <= backend->found_ms)
		return backend->found_ms;
	return route_is_hung(route) ? route->hung_ms : 0;
}

/* Return whether the running requests have been silent for too long. */
static bool
is_evidently_hung(const struct sched_route *route, int64_t now_ms)
{
	bool non_streaming = route->replay.non_streaming > 0;

	return route->in_flight > 0 && route->loaded &&
	    speed_has_bound(&route->speed, non_streaming) &&
	    now_ms - MAX(route->answered_ms, route->replay.busy_ms) >
	    speed_wait_ms(&route->speed, SPEED_AVOID, non_streaming,
	    route->silence.tokens);
}

void
replay_begin(struct ticket *ticket, struct sched_route *route, int64_t now_ms)
{
	/* An estimate of the slots could excuse the request that did harm. */
	unsigned int slots = route->is_local ? route->slots.known : 0;
	struct ticket_attempt *attempt = &ticket->attempt;

	attempt->runs_at = slots > 0 && route->in_flight >= slots ?
	    route->replay.finished + route->in_flight + 1 - slots : 0;
	/* A request leaves an outage only for a server that has recovered. */
	attempt->is_late = is_evidently_hung(route, now_ms) ||
	    (ticket->outage.until_ms == 0 &&
	    (route_find_hang_ms(route) != 0 || route->silence.gone));
	attempt->is_replay = ticket->failures.count > 0;
	if (route->in_flight == 0)
		route->replay.busy_ms = now_ms;
	route->replay.late += attempt->is_late;
	route->replay.non_streaming += ticket->non_streaming;
	route->backend->replay.running += attempt->is_replay;
}

/* Return whether the route was hung at dispatch, and has stayed silent. */
static bool
was_sent_to_hung(const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;

	return ticket->attempt.is_late && !ticket->attempt.began &&
	    route->answered_ms <= ticket->attempt.dispatched_ms;
}

/* Return whether the backend was unhealthy before the attempt. */
static bool
was_sent_to_unhealthy(const struct ticket *ticket, enum ticket_outcome outcome)
{
	const struct sched_route *route = ticket->route;
	const struct backend *backend = route->backend;

	return !ticket->attempt.began && ticket->outage.until_ms == 0 &&
	    outcome != TICKET_ERROR && backend->ailing_ms != 0 &&
	    backend->ailing_ms <= ticket->attempt.dispatched_ms &&
	    (outcome == TICKET_MOVED || (backend->silent &&
	    route->answered_ms <= backend->ailing_ms));
}

/* No request can make the kernel suspend a process. */
static bool
is_suspended(const struct sched_route *route)
{
	int64_t since_ms = route->backend->replay.suspended_ms;

	return since_ms != 0 && route->answered_ms < since_ms + OUTPUT_LAG_MS;
}

/* Return whether the server has stopped working, rather than died. */
static bool
has_hung(const struct ticket *ticket, enum ticket_outcome outcome,
    int64_t now_ms)
{
	const struct sched_route *route = ticket->route;
	const struct backend *backend = route->backend;

	/* The repair of a hang cuts the connection, just as a crash does. */
	if (outcome == TICKET_HUNG || ticket->report.has_stalled ||
	    route_find_hang_ms(route) != 0)
		return true;
	/*
	 * Not every move implies a hang: the node may be down, the output may
	 * be invalid, or the server may be serving only other requests.
	 */
	return outcome == TICKET_MOVED && backend->in_service &&
	    (backend->silent || !backend->unhealthy) &&
	    now_ms - route->answered_ms > OUTPUT_LAG_MS;
}

enum replay_harm
replay_judge(const struct ticket *ticket, enum ticket_outcome outcome,
    int64_t now_ms)
{
	const struct ticket_report *report = &ticket->report;
	const struct sched_route *route = ticket->route;
	bool is_hang;

	if (outcome == TICKET_UNREACHED)
		return REPLAY_UNSEEN;
	if (outcome != TICKET_MOVED && outcome != TICKET_HUNG &&
	    outcome != TICKET_FAILED &&
	    (report->error == NULL || !report->error->is_crash))
		return REPLAY_HARMLESS;
	/* A provider's failure must not keep an alias from its next model. */
	if (route->backend->replay.is_hosted)
		return REPLAY_HARMLESS;
	is_hang = has_hung(ticket, outcome, now_ms);
	if (((is_hang || route->backend->silent) && is_suspended(route)) ||
	    (!ticket->attempt.began &&
	    route->replay.finished < ticket->attempt.runs_at) ||
	    was_sent_to_unhealthy(ticket, outcome))
		return REPLAY_UNSEEN;
	/* The request may have crashed a runner that replaced the hung one. */
	if (was_sent_to_hung(ticket))
		return is_hang && outcome != TICKET_ERROR ? REPLAY_UNSEEN :
		    REPLAY_CRASH;
	return is_hang ? REPLAY_HANG : REPLAY_CRASH;
}

/* Count the running attempts that could be the cause of a hang. */
static unsigned int
count_suspects(const struct sched_route *route)
{
	unsigned int count = route->in_flight - route->replay.late +
	    (route->is_local ? 0 : route->others);

	return route->slots.known > 0 ? MIN(count, route->slots.known) : count;
}

/* Other suspects of the same hang may already have left the route. */
static bool
is_only_suspect(const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;
	int64_t shared_ms = route->replay.shared_ms;

	return count_suspects(route) <= 1 && (shared_ms == 0 ||
	    shared_ms < MAX(route->answered_ms, ticket->attempt.dispatched_ms));
}

static void
blame_hang(struct ticket_failures *failures, const struct sched_route *route)
{
	failures->crashed_on = 0;
	failures->hung_on = route->id;
	failures->output_ms = route->answered_ms;
}

static struct ticket_failures
add_harm(const struct ticket *ticket, enum replay_harm harm)
{
	const struct sched_route *route = ticket->route;
	struct ticket_failures failures = ticket->failures;

	if (harm < REPLAY_CRASH)
		return failures;
	failures.count++;
	failures.crashed_on = route->id;
	failures.was_alone = is_only_suspect(ticket) ||
	    route->in_remote_cluster;
	if (harm == REPLAY_HANG)
		blame_hang(&failures, route);
	return failures;
}

void
replay_end(struct ticket *ticket, enum ticket_outcome outcome,
    enum replay_harm harm, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	ticket->failures = add_harm(ticket, harm);
	ticket->failures.has_met_failure |= harm != REPLAY_HARMLESS &&
	    outcome != TICKET_UNREACHED;
	/* A request whose client has disconnected may also be the cause. */
	if ((harm >= REPLAY_CRASH || outcome == TICKET_LEFT) &&
	    !ticket->attempt.is_late && count_suspects(route) > 1)
		route->replay.shared_ms = now_ms;
	route->replay.finished += harm == REPLAY_HARMLESS;
	route->replay.late -= ticket->attempt.is_late;
	route->replay.non_streaming -= ticket->non_streaming;
	route->backend->replay.running -= ticket->attempt.is_replay;
}

void
replay_review_crash(const struct sched_model *model, struct ticket *ticket)
{
	const struct sched_route *route;

	for (uint32_t i = 0; i < model->count; i++) {
		route = model->routes[i];
		/* If the route has been idle since, this is a new hang. */
		if (route->id == ticket->failures.crashed_on &&
		    route_find_hang_ms(route) != 0 && !is_suspended(route) &&
		    !ticket->attempt.is_late &&
		    route->replay.busy_ms <= ticket->attempt.dispatched_ms)
			blame_hang(&ticket->failures, route);
	}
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

/* Providers and other clusters protect their own servers. */
static bool
is_exempt(const struct sched_route *route)
{
	return route->backend->replay.is_hosted || route->in_remote_cluster;
}

static bool
is_working(const struct sched_route *route)
{
	return route->in_service && !route->draining && !route->unhealthy &&
	    !route->in_remote_cluster && !route->replica.damaged &&
	    route->backend->outage.outlook == SCHEDULE_PRESENT &&
	    !route->breaker.open && !route->open;
}

bool
replay_is_forbidden(const struct ticket *ticket,
    const struct sched_route *route)
{
	const struct ticket_failures *failures = &ticket->failures;
	const struct sched_model *model = route->model;
	const struct sched_route *other;

	if (failures->hung_on == route->id && failures->was_alone)
		return true;
	if (route->backend->replay.is_repairable || is_exempt(route))
		return false;
	/* The previous replica counts as hung until it sends more output. */
	for (uint32_t i = 0; i < model->count; i++) {
		other = model->routes[i];
		if (other != route && is_working(other) &&
		    (other->id != failures->hung_on ||
		    other->answered_ms > failures->output_ms))
			return false;
	}
	return true;
}

/*
 * The wait is limited, because a server with many slots has many suspects, and
 * the usual crash is caused by none of them.
 */
bool
replay_awaits_turn(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *route, int64_t now_ms)
{
	int64_t since_ms = ticket->outage.held_ms != 0 ? now_ms :
	    MAX(ticket->wait.queued_ms, ticket->outage.returned_ms);

	return route->backend->replay.running > 0 && !is_exempt(route) &&
	    now_ms - since_ms < MIN(schedule->options.outage_ms,
	    (ticket->wait.expires_ms - since_ms) / 2);
}

bool
replay_may_move(const struct ticket *ticket, int64_t now_ms)
{
	return ticket->failures.count + 1 < FAILURES_MAX ||
	    replay_judge(ticket, TICKET_MOVED, now_ms) < REPLAY_CRASH;
}

struct ticket_failures
ticket_predict_move(const struct ticket *ticket, int64_t now_ms)
{
	return ticket->state != TICKET_RUNS ? ticket->failures :
	    add_harm(ticket, replay_judge(ticket, TICKET_MOVED, now_ms));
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
