/*
 * Move requests away from a backend that hangs, or refuse them if all do.  A
 * request is refused only if the hang is certain.  In a doubtful case it keeps
 * waiting, because it may still get a response.  A diagnosed hang can also end
 * by itself, so a running response gets a grace period before it is ended.
 */
#include <stdio.h>

#include "lib/str.h"
#include "schedule/internal.h"

#define AILING_MS	2000	/* wait before leaving an unhealthy backend */
/* Grace period, because the process may have been stopped only briefly. */
#define HUNG_MS		5000
/* Retry-After time, which allows for a repair by an operator or a plan. */
#define HUNG_AFTER_MS	10000
/* This many later responses show that a request is ignored, on any server. */
#define OVERTAKERS_MAX	32u

/*
 * Return whether the whole backend is hung.  A later response overrides the
 * fault, which cannot be cleared while the cluster has no leader.
 */
static bool
backend_is_hung(const struct backend *backend, int64_t now_ms)
{
	return backend->hang == SCHEDULE_HANGS &&
	    now_ms - backend->hangs_ms >= HUNG_MS &&
	    backend->answered_ms <= backend->found_ms;
}

/*
 * Return whether the request has waited too long on the route.  If it is not
 * running there, use the waiting time of the route's other requests.
 */
static bool
is_kept_waiting(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct silence *silence = &route->silence;
	int64_t since_ms =
	    ticket->attempt.dispatched_ms > silence->received_ms ?
	    ticket->attempt.dispatched_ms : silence->received_ms;

	if (ticket->route != route)
		return route_is_surely_silent(route, now_ms);
	if (ticket->non_streaming || ticket->attempt.behind)
		return false;
	/* The wait allows for a reload, but a first load may take longer. */
	if (ticket->attempt.cold)
		since_ms += route_load_ms(route) -
		    (int64_t)route->speed.load_ms;
	return now_ms - since_ms > speed_wait_ms(&route->speed, SPEED_REFUSE,
	    false, ticket->attempt.owed_tokens);
}

static bool
engine_hangs(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct backend *backend = route->backend;

	return backend->hang != SCHEDULE_HANGS_NOT &&
	    now_ms - backend->found_ms >= HUNG_MS &&
	    route->answered_ms <= backend->found_ms &&
	    is_kept_waiting(route, ticket, now_ms);
}

/*
 * Return whether the model is hung for this request.  A request that arrived
 * after the hang was detected may be waiting for a new engine to load.
 */
static bool
model_hangs(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return route_is_hung(route) && (ticket->route != route ||
	    !ticket->attempt.cold || ticket->attempt.dispatched_ms <
	    route->hung_ms || route->backend->silent ||
	    now_ms - ticket->attempt.dispatched_ms > route_load_ms(route));
}

bool
route_hangs_for(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return model_hangs(route, ticket, now_ms) ||
	    backend_is_hung(route->backend, now_ms) ||
	    engine_hangs(route, ticket, now_ms);
}

bool
schedule_hangs(struct schedule *schedule, const char *node,
    const char *backend_name, int64_t now_ms)
{
	const struct backend *backend = routes_backend(&schedule->routes, node,
	    backend_name);

	return backend != NULL &&
	    backend_is_hung(backend, schedule_now(schedule, now_ms));
}

/* Return how long an unresponsive route has sent no output, or else 0. */
static int64_t
measure_stall(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	/* The request may be waiting for a new engine to load. */
	bool reloads = ticket->result.attempts > 0 && ticket->attempt.cold &&
	    ticket->attempt.dispatched_ms >= route->hung_ms;

	if (route->backend->silent)
		return now_ms - route->backend->answered_ms;
	return route_is_hung(route) && !reloads ?
	    now_ms - route->answered_ms : 0;
}

int64_t
ticket_stall_ms(const struct schedule *schedule, const struct ticket *ticket,
    const char *model, int64_t now_ms)
{
	const struct sched_model *all = routes_model(&schedule->routes, model);
	const struct sched_route *route;
	int64_t stall_ms = INT64_MAX;

	if (ticket->state != TICKET_WAITS &&
	    ticket->result.backend[0] != '\0') {
		route = routes_named(&schedule->routes, ticket->result.node,
		    ticket->result.backend, model);
		return route != NULL ? measure_stall(route, ticket, now_ms) : 0;
	}
	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		route = all->routes[i];
		if (replica_check(route, ticket, &ticket->needs) ==
		    REPLICA_SUITS)
			stall_ms = MIN(stall_ms,
			    measure_stall(route, ticket, now_ms));
	}
	return stall_ms < INT64_MAX ? stall_ms : 0;
}

bool
ticket_is_in_vain(const struct sched_model *model,
    const struct ticket *ticket, int64_t now_ms)
{
	return model->hangs && now_ms - ticket->requested_ms >= HUNG_MS &&
	    ticket_meets_only(model, ticket, route_hangs_for, now_ms);
}

/* Return whether the route serves later requests while ignoring this one. */
static bool
is_overtaken(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return route->silence.started - ticket->attempt.started >
	    MIN(2u * route->limit, OVERTAKERS_MAX) &&
	    speed_has_bound(&route->speed, false) &&
	    now_ms - ticket->attempt.dispatched_ms >
	    speed_wait_ms(&route->speed, SPEED_MOVE_OVERTAKEN,
	    ticket->non_streaming, ticket->prompt_tokens);
}

/* Look for a route other than the one that the request is running on. */
static struct route_search
search_elsewhere(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_route *route = ticket->route;
	struct ticket other = *ticket;

	other.failures = ticket_predict_move(ticket, now_ms);
	if (ticket->attempt.began) {
		ticket_require_weights(&other, route);
		other.kinds = route->kind;
		other.retry.tries = 0;
	}
	other.retry.tried[other.retry.tries++] = route->id;
	return route_search_run(schedule, route->model, &other, now_ms);
}

static bool
may_move(const struct ticket *ticket, int64_t now_ms)
{
	return !ticket_is_pinned(ticket) && replay_may_move(ticket, now_ms) &&
	    ticket->retry.tries < ARRAY_SIZE(ticket->retry.tried);
}

static bool
should_move(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_route *route = ticket->route;
	const struct backend *backend;
	struct route_search search;
	int64_t since_ms;

	if (!may_move(ticket, now_ms))
		return false;
	if (route_is_hung(route))
		return search_elsewhere(schedule, ticket,
		    now_ms).may_accept_soon;
	if (is_overtaken(route, ticket, now_ms)) {
		search = search_elsewhere(schedule, ticket, now_ms);
		if (search.has_healthy && search.route != NULL)
			return true;
	}
	backend = route->backend;
	since_ms = backend->ailing_ms > ticket->attempt.dispatched_ms ?
	    backend->ailing_ms : ticket->attempt.dispatched_ms;
	if ((backend->ailing_ms == 0 || now_ms - since_ms < AILING_MS) &&
	    ((!route->loaded && !ticket->retry.is_free) ||
	    !silence_lasts(&route->silence, &route->speed, SPEED_MOVE, now_ms)))
		return false;
	search = search_elsewhere(schedule, ticket, now_ms);
	/*
	 * A silent route may recover by itself, so move the request only if
	 * another route has a free slot.
	 */
	return search.has_healthy && (search.route != NULL ||
	    (backend->ailing_ms != 0 && route->model->queue.count <
	    model_queue_max(schedule, route->model)));
}

/*
 * Return whether a response on a hung route may go on waiting for it.  Ollama
 * can neither unload the model nor load another while the request is open.
 */
static bool
has_grace(const struct schedule *schedule, const struct sched_route *route,
    int64_t now_ms)
{
	const struct backend *backend = route->backend;

	return route->in_service && !route->asleep &&
	    !route->in_remote_cluster && !backend->replay.is_repairing &&
	    backend->server.in_flight <= route->in_flight &&
	    now_ms - route_find_hang_ms(route) < schedule->options.outage_ms;
}

static enum ticket_action
check_stalled(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	if (!has_grace(schedule, ticket->route, now_ms))
		return TICKET_INTERRUPT;
	return may_move(ticket, now_ms) && !schedule->options.once &&
	    search_elsewhere(schedule, ticket, now_ms).has_healthy ?
	    TICKET_MOVE : TICKET_KEEP;
}

/*
 * A pinned request is normally ended by the router that sent it.  On a hung
 * model it is ended here too, because Ollama cannot unload a model while a
 * request for it is open.
 */
static bool
should_refuse(const struct ticket *ticket, int64_t now_ms)
{
	const struct sched_route *route = ticket->route;

	if (model_hangs(route, ticket, now_ms))
		return now_ms - ticket->requested_ms >= HUNG_MS;
	/* A draining route suits no request, but still finishes its own. */
	if (route->in_service && !route_hangs_for(route, ticket, now_ms))
		return false;
	if (ticket_is_pinned(ticket))
		return false;
	if (!replay_may_move(ticket, now_ms))
		return route_hangs_for(route, ticket, now_ms);
	/* A suspect may be forbidden to use the replicas that work. */
	return ticket_is_in_vain(route->model, ticket, now_ms) ||
	    (now_ms - ticket->requested_ms >= HUNG_MS &&
	    route_hangs_for(route, ticket, now_ms) &&
	    replay_judge(ticket, TICKET_MOVED, now_ms) == REPLAY_HANG);
}

enum ticket_action
ticket_check(struct schedule *schedule, const struct ticket *ticket,
    bool responded, int64_t now_ms)
{
	const struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS)
		return TICKET_KEEP;
	now_ms = schedule_now(schedule, now_ms);
	if (responded && (model_hangs(route, ticket, now_ms) ||
	    backend_is_hung(route->backend, now_ms)))
		return check_stalled(schedule, ticket, now_ms);
	if (responded || ticket->attempt.began)
		return TICKET_KEEP;
	if (should_move(schedule, ticket, now_ms))
		return TICKET_MOVE;
	if (!should_refuse(ticket, now_ms))
		return TICKET_KEEP;
	/* Any request but a suspect can wait in the router instead. */
	return replay_judge(ticket, TICKET_HUNG, now_ms) == REPLAY_HANG &&
	    has_grace(schedule, route, now_ms) ? TICKET_KEEP : TICKET_REFUSE;
}

enum ticket_state
ticket_refuse_hung(struct sched_model *model, struct ticket *ticket,
    int64_t now_ms)
{
	char why[SCHEDULE_WHY_BYTES];

	str_fmt(why, sizeof(why), "%s; waited %.1f s", ticket_is_spent(ticket) ?
	    "a second backend has failed during this request" :
	    "no backend that has the model is responding",
	    (double)(now_ms - ticket->requested_ms) / 1000);
	return ticket_refuse(model, ticket, TICKET_NO_BACKEND, why,
	    HUNG_AFTER_MS);
}
