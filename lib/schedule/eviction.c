#include "schedule/eviction.h"

#include "schedule/route_scan.h"

/*
 * Ollama reads a model's metadata for each request before it attaches the
 * request to a runner.  These are the times allowed for that.
 */
#define ATTACH_MS	500
#define ATTACH_EACH_MS	100
#define ATTACH_MAX_MS	5000
/* A deferred load that is not checked for this long was cancelled. */
#define DEFERRED_MS	1000

/*
 * Visit the routes that may not fit in memory beside the given one.  These are
 * the other cold routes, and the loaded ones if the route itself is cold.
 */
#define EACH_RIVAL(rival, route)					\
	for (struct sched_route *rival,					\
	    *cold = (route)->backend->first_cold,			\
	    *loaded = (route)->loaded ? NULL :				\
	    (route)->backend->first_loaded;				\
	    ((rival) = next_rival(route, &cold, &loaded)) != NULL;)

/*
 * Ollama lists a shared runner under only one name.  Its models may still need
 * different options, so they count as rivals unless that would waste slots.
 */
static bool
shares_runner(const struct sched_route *one, const struct sched_route *other)
{
	uint32_t weights = one->replica.identity.weights;

	return one == other || (weights != 0 &&
	    weights == other->replica.identity.weights &&
	    one->replica.identity.size == other->replica.identity.size &&
	    MAX(one->slots.known, other->slots.known) > 1);
}

static struct sched_route *
next_rival(const struct sched_route *route, struct sched_route **cold,
    struct sched_route **loaded)
{
	struct sched_route *next;

	do {
		if ((next = *cold) != NULL)
			*cold = next->memory.next_cold;
		else if ((next = *loaded) != NULL)
			*loaded = next->memory.next_loaded;
	} while (next != NULL && shares_runner(next, route));
	return next;
}

/* Before Ollama 0.11.5, a request that needed a load blocked all later ones. */
static bool
applies_to(const struct sched_route *route)
{
	return route->kind == SCHEDULE_OLLAMA && route->is_local &&
	    !route->replica.cloud && !route->backend->loader.in_order;
}

static unsigned int
count_requests(const struct sched_route *route)
{
	return route->in_flight + route->others +
	    route->memory.eviction.kept_loads;
}

/* Return the context size that Ollama will use, or 0 for an unknown default. */
static uint32_t
effective_context(const struct sched_route *route,
    const struct ticket_runner *runner)
{
	uint32_t context = runner->context > 0 ? runner->context :
	    route->replica.plain_context;

	if (context == 0 || !runner->may_be_raised || route->replica.is_off_gpu)
		return context;
	return MAX(context, route->replica.context);
}

static bool
is_all_loaded_in(const struct backend *backend, uint64_t group)
{
	for (const struct sched_route *route = backend->first_loaded;
	    route != NULL; route = route->memory.next_loaded)
		if (route->memory.eviction.group != group ||
		    route->replica.context >
		    route->memory.eviction.group_context)
			return false;
	return group != 0;
}

void
eviction_review(const struct backend *backend)
{
	struct sched_route *route = backend->first_loaded;
	uint64_t group = 0;

	if (route == NULL ||
	    is_all_loaded_in(backend, route->memory.eviction.group))
		return;
	for (; route != NULL; route = route->memory.next_loaded)
		group += route->model->id;
	for (route = backend->first_loaded; route != NULL;
	    route = route->memory.next_loaded) {
		route->memory.eviction.group = group;
		route->memory.eviction.group_context = route->replica.context;
	}
}

void
eviction_unloaded(struct sched_route *route, int64_t now_ms)
{
	/* Unless another model was being loaded, this one has only expired. */
	if (route->backend->first_cold != NULL ||
	    now_ms < route->backend->swaps_ms)
		route->memory.eviction.group = 0;
}

bool
eviction_has_busy_rival(const struct sched_route *route)
{
	unsigned int safe_requests = 0;

	for (const struct sched_route *other = route->backend->first_loaded;
	    other != NULL; other = other->memory.next_loaded) {
		if (other->memory.eviction.group ==
		    route->memory.eviction.group)
			safe_requests += other->in_flight;
		else if (other->others > 0)
			return true;
	}
	return route->backend->server.in_flight > safe_requests;
}

/* Return whether all loaded and requested models have fitted together. */
static bool
is_known_to_fit(const struct sched_route *route, const struct ticket *ticket)
{
	uint64_t group = route->memory.eviction.group;

	EACH_RIVAL(rival, route)
		if (rival->memory.eviction.group != group)
			return false;
	return is_all_loaded_in(route->backend, group) &&
	    effective_context(route, &ticket->runner) <=
	    route->memory.eviction.group_context;
}

/* Ollama goes on waiting for an eviction after the load's client has left. */
static bool
follows_abandoned_load(const struct sched_route *route)
{
	uint64_t model = route->memory.eviction.batch.abandoned;

	if (model == 0 || !route->loaded)
		return model != 0;
	for (const struct sched_route *other = route->backend->first_loaded;
	    other != NULL; other = other->memory.next_loaded)
		if (other->model->id == model)
			return false;
	return true;
}

/* Other requests must wait with a renewal, or the route would never be idle. */
static bool
involves_renewal(const struct sched_route *route, const struct ticket *ticket)
{
	return ticket->runner.keep_alive == KEEP_ALIVE_RENEWS ||
	    route->model->queue.renewals > 0;
}

static bool
has_no_alternative(const struct sched_route *route, const struct ticket *ticket)
{
	return route->model->count == 1 || ticket_is_pinned(ticket);
}

bool
eviction_has_load(const struct sched_route *route)
{
	const struct eviction *state = &route->memory.eviction;

	return state->kept_loads > 0 ||
	    (state->deferred_ms != 0 && route->model->queue.count > 0);
}

static bool
is_deferred(const struct sched_route *route, int64_t now_ms)
{
	const struct eviction *state = &route->memory.eviction;

	return state->deferred_ms != 0 && route->model->queue.count > 0 &&
	    now_ms - state->checked_ms < DEFERRED_MS;
}

static bool
has_deferred_rival(const struct sched_route *route, int64_t now_ms)
{
	EACH_RIVAL(rival, route)
		if (is_deferred(rival, now_ms))
			return true;
	return false;
}

/* Only its response proves that a request has a runner. */
static bool
may_await_runner(const struct sched_route *route)
{
	return route->silence.owed > 0 ||
	    count_requests(route) > route->in_flight;
}

static bool
has_pending_rival(const struct sched_route *route)
{
	EACH_RIVAL(rival, route)
		if (may_await_runner(rival))
			return true;
	return false;
}

static bool
needs_other_runner(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct eviction *state = &route->memory.eviction;
	const struct ticket_runner *has = &state->batch.runner;
	const struct ticket_runner *needs = &ticket->runner;

	if (needs->gpu_layers != 0 && needs->gpu_layers != has->gpu_layers)
		return true;
	if (needs->context != has->context && now_ms < state->reloads_ms)
		return true;
	return effective_context(route, needs) != effective_context(route, has);
}

static bool
is_in_closed_batch(const struct sched_route *route, const struct ticket *ticket)
{
	int64_t closed_ms = route->memory.eviction.batch.closed_ms;

	return closed_ms != 0 && ticket->requested_ms <= closed_ms &&
	    has_no_alternative(route, ticket);
}

static void
await_release(struct eviction_batch *batch, int64_t now_ms)
{
	batch->releases_ms = now_ms + 2 * (int64_t)SWAP_CHECK_MS;
}

bool
eviction_holds(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	struct eviction_batch *batch = &route->memory.eviction.batch;
	bool renews = involves_renewal(route, ticket), is_contested;

	if ((!renews && batch->renewed_ms == 0 && batch->closed_ms == 0) ||
	    count_requests(route) == 0 || !applies_to(route))
		return false;
	if (renews && (batch->may_be_evicted || follows_abandoned_load(route)))
		return true;
	if ((renews || batch->renewed_ms != 0) && route->others == 0 &&
	    needs_other_runner(route, ticket, now_ms)) {
		batch->is_draining |= has_no_alternative(route, ticket);
		if (batch->is_draining && batch->closed_ms == 0)
			batch->closed_ms = now_ms;
		return true;
	}
	/* This request could pass a renewal, and make the runner busy first. */
	renews |= batch->renewed_ms != 0 &&
	    now_ms < batch->renewed_ms + ATTACH_MS;
	is_contested = has_pending_rival(route);
	if (renews && is_contested) {
		if (is_in_closed_batch(route, ticket))
			await_release(batch, now_ms);
		return true;
	}
	batch->is_draining &= route->model->queue.count > 0;
	if (!is_contested && !batch->is_draining &&
	    !has_deferred_rival(route, now_ms))
		batch->closed_ms = 0;
	return batch->closed_ms != 0 && !is_in_closed_batch(route, ticket);
}

bool
eviction_releases(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return is_in_closed_batch(route, ticket) &&
	    backlog_is_possible(route) && count_requests(route) < LIMIT_MAX &&
	    has_deferred_rival(route, now_ms) && rule_is_on(RULE_WHOLE_BATCH);
}

/* Return whether a renewal may yet reach the route's busy runner. */
static bool
is_unsettled(const struct sched_route *route, int64_t now_ms)
{
	const struct eviction_batch *batch = &route->memory.eviction.batch;
	int64_t requests = count_requests(route);

	if (route->model->queue.count > 0 && now_ms < batch->releases_ms)
		return true;
	return batch->overlaps && batch->renewed_ms != 0 &&
	    now_ms < batch->renewed_ms +
	    MIN(ATTACH_MS + ATTACH_EACH_MS * requests, ATTACH_MAX_MS) +
	    (batch->is_ready ? 0 : route_load_ms(route));
}

/* Close a busy rival's batch if necessary.  Returns true to wait for it. */
static bool
close_batch(struct sched_route *rival, bool renews, int64_t now_ms)
{
	struct eviction_batch *batch = &rival->memory.eviction.batch;

	if (batch->closed_ms == 0 && (renews || batch->renewed_ms != 0 ||
	    rival->model->queue.renewals > 0)) {
		batch->closed_ms = now_ms;
		await_release(batch, now_ms);
		rival->model->wake_ms = INT64_MIN;
	}
	return is_unsettled(rival, now_ms);
}

/* Routes that take turns do so in order, so that none of them starves. */
static bool
goes_first(const struct sched_route *rival, const struct sched_route *route,
    int64_t now_ms)
{
	const struct eviction *state = &route->memory.eviction;

	if (!is_deferred(rival, now_ms))
		return false;
	if (!is_deferred(route, now_ms))
		return state->batch.closed_ms != 0;
	return rival->memory.eviction.deferred_ms < state->deferred_ms;
}

bool
eviction_defers(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	struct eviction *state = &route->memory.eviction;
	bool waits = false;

	if (count_requests(route) > 0 || !applies_to(route) ||
	    is_known_to_fit(route, ticket))
		return false;
	EACH_RIVAL(rival, route)
		if (count_requests(rival) > 0)
			waits |= close_batch(rival,
			    involves_renewal(route, ticket), now_ms);
		else
			waits |= goes_first(rival, route, now_ms);
	if (!waits)
		return false;
	if (!is_deferred(route, now_ms))
		state->deferred_ms = now_ms;
	state->checked_ms = now_ms;
	backlog_add_cold(route);
	return true;
}

/*
 * The server stops the model whose last request is the oldest.  Direct clients
 * affect that order, so all models must be idle.
 */
bool
eviction_spares_busy(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	struct eviction *state = &route->memory.eviction;
	struct sched_route *cold = route->backend->first_cold, *other;
	struct sched_route *loaded = route->backend->first_loaded;
	bool was_deferred = is_deferred(route, now_ms);
	int64_t since_ms = was_deferred ?
	    MIN(state->deferred_ms, ticket->requested_ms) :
	    ticket->requested_ms;
	/* The table may not show the latest load yet. */
	unsigned int resident = !route->loaded &&
	    now_ms < route->backend->swaps_ms;
	bool has_busy = false, yields = false;

	if (route->loaded && cold == NULL)
		return false;
	while ((other = cold != NULL ? cold : loaded) != NULL) {
		if (other == cold)
			cold = other->memory.next_cold;
		else
			loaded = other->memory.next_loaded;
		if (other == route)
			continue;
		has_busy |= count_requests(other) > 0;
		resident += other->loaded || count_requests(other) > 0;
		yields |= is_deferred(other, now_ms) &&
		    other->memory.eviction.deferred_ms < since_ms;
	}
	if (!yields && (!has_busy || count_requests(route) > 0 ||
	    resident < route->memory.models_max))
		return false;
	/* A model that is loaded elsewhere is no reason to pause the others. */
	if (route->model->loaded > route->loaded && !ticket_is_pinned(ticket))
		return true;
	if (!was_deferred)
		state->deferred_ms = now_ms;
	state->checked_ms = now_ms;
	backlog_add_cold(route);
	return true;
}

static void
begin_batch(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	struct eviction *state = &route->memory.eviction;
	const struct backend *backend = route->backend;
	bool is_ready = route->loaded && !state->batch.unloads &&
	    now_ms >= MAX(state->reloads_ms, backend->swaps_ms) &&
	    backend->first_cold == NULL;

	state->batch = (struct eviction_batch){ .runner = ticket->runner,
		.is_ready = is_ready };
	/* A request without num_gpu leaves a loaded model where it is. */
	if (route->loaded && ticket->runner.gpu_layers == 0)
		state->batch.runner.gpu_layers = route->evidence.gpu_layers;
	state->deferred_ms = 0;
}

void
eviction_given(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	struct eviction *state = &route->memory.eviction;
	enum keep_alive keep_alive = ticket->runner.keep_alive;

	if (!applies_to(route)) {
		state->deferred_ms = 0;
		return;
	}
	if (effective_context(route, &ticket->runner) !=
	    effective_context(route, &state->batch.runner))
		state->reloads_ms = now_ms + SWAP_REPORT_MS;
	if (route->in_flight + state->kept_loads == 0)
		begin_batch(route, ticket, now_ms);
	else if (needs_other_runner(route, ticket, now_ms))
		state->batch.may_be_evicted = true;
	state->batch.overlaps |= count_requests(route) > 0;
	state->batch.unloads |= keep_alive == KEEP_ALIVE_UNLOADS;
	if (keep_alive == KEEP_ALIVE_RENEWS)
		state->batch.renewed_ms = now_ms;
}

void
eviction_began(struct sched_route *route, int64_t now_ms)
{
	struct eviction_batch *batch = &route->memory.eviction.batch;

	if (!batch->is_ready && !batch->unloads && batch->renewed_ms != 0)
		batch->renewed_ms = now_ms;
	/* With a keep_alive of zero, the runner exits in any short pause. */
	batch->is_ready = !batch->unloads;
	/* A rival may have lost its runner without ever being idle. */
	EACH_RIVAL(rival, route)
		if (may_await_runner(rival))
			rival->memory.eviction.batch.is_ready = false;
}

static void
record_abandoned_load(const struct sched_route *route)
{
	EACH_RIVAL(rival, route) {
		struct eviction_batch *batch = &rival->memory.eviction.batch;

		batch->may_be_evicted |= batch->abandoned != route->model->id &&
		    follows_abandoned_load(rival);
		batch->abandoned = route->model->id;
	}
}

void
eviction_ended(struct sched_route *route, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	if (ticket->attempt.cold)
		route->backend->swaps_ms = now_ms + SWAP_REPORT_MS;
	if (outcome == TICKET_DONE)
		eviction_began(route, now_ms);
	else if (!ticket->attempt.began && outcome != TICKET_NEUTRAL &&
	    route->in_flight == 1 && applies_to(route) &&
	    !is_known_to_fit(route, ticket))
		record_abandoned_load(route);
}

int64_t
ticket_keep_load(const struct ticket *ticket)
{
	struct sched_route *route = ticket->route;
	int64_t load_ms = ticket_load_ms(ticket);

	/* Only the request that has started a load can abort it. */
	if (ticket->result.concurrent_requests > 0 && route->in_flight > 1)
		return 0;
	/* The load could evict a model that still has clients. */
	if (load_ms == 0 || (applies_to(route) &&
	    route->backend->server.models > 1 &&
	    !is_known_to_fit(route, ticket)))
		return 0;
	route->memory.eviction.kept_loads++;
	return load_ms;
}

void
schedule_release_load(struct schedule *schedule, const char *node,
    const char *backend, const char *model)
{
	struct sched_route *route = routes_named(&schedule->routes, node,
	    backend, model);

	if (route != NULL && route->memory.eviction.kept_loads > 0)
		route->memory.eviction.kept_loads--;
}
