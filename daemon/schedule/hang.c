/*
 * Refuse requests for a model whose backends are all hung.  A request is
 * refused only if the hang is certain.  In a doubtful case it keeps waiting,
 * because it may still get a response.
 */
#include <stdio.h>

#include "schedule/internal.h"

/* Grace period, because the process may have been stopped only briefly. */
#define HUNG_MS		5000
/* Retry-After time, which allows for a repair by an operator or a plan. */
#define HUNG_AFTER_MS	10000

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
		return route_is_silent(route, now_ms) &&
		    silence_is_sure(silence, now_ms);
	if (ticket->non_streaming || ticket->attempt.behind)
		return false;
	/*
	 * Add the load time, since Ollama reloads a model whose options change.
	 */
	since_ms += ticket->attempt.cold ? route_load_ms(route) :
	    (int64_t)silence->load_ms;
	return silence_exceeds(silence, ticket->attempt.owed_tokens,
	    now_ms - since_ms);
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

static bool
hangs_for(const struct sched_route *route, const struct ticket *ticket,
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

bool
ticket_is_in_vain(const struct sched_model *model,
    const struct ticket *ticket, int64_t now_ms)
{
	return model->hangs && now_ms - ticket->requested_ms >= HUNG_MS &&
	    ticket_meets_only(model, ticket, hangs_for, now_ms);
}

/*
 * A pinned request is normally ended by the router that sent it.  On a hung
 * model it is ended here too, because Ollama cannot unload a model while a
 * request for it is open.
 */
bool
ticket_hangs(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS || ticket->attempt.began)
		return false;
	now_ms = schedule_now(schedule, now_ms);
	if (model_hangs(route, ticket, now_ms))
		return now_ms - ticket->requested_ms >= HUNG_MS;
	return !ticket_is_pinned(ticket) &&
	    ticket_is_in_vain(route->model, ticket, now_ms);
}

bool
ticket_is_stalled(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS)
		return false;
	now_ms = schedule_now(schedule, now_ms);
	return model_hangs(route, ticket, now_ms) ||
	    backend_is_hung(route->backend, now_ms);
}

enum ticket_state
ticket_refuse_hung(struct sched_model *model, struct ticket *ticket,
    int64_t now_ms)
{
	char why[SCHEDULE_WHY_BYTES];

	snprintf(why, sizeof(why), "no backend that has the model is "
	    "responding; waited %.1f s",
	    (double)(now_ms - ticket->requested_ms) / 1000);
	return ticket_refuse(model, ticket, TICKET_NO_BACKEND, why,
	    HUNG_AFTER_MS);
}
