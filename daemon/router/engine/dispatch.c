#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "router/engine/dispatch.h"
#include "router/engine/worker.h"

_Static_assert((int)SCHEDULE_LATENCY == (int)CONFIG_BALANCE_LATENCY,
    "the policies must match those of the configuration");

int64_t
dispatch_now_ms(void)
{
	return clock_ms(CLOCK_MONOTONIC);
}

int64_t
dispatch_release(struct dispatch *dispatch, int64_t result)
{
	uv_mutex_unlock(&dispatch->mutex);
	return result;
}

static int64_t
duration_or(uint64_t ms, int64_t none_ms)
{
	return ms == CONFIG_NONE ? none_ms : (int64_t)ms;
}

int64_t
dispatch_queue_ms(const struct config *config, int64_t none_ms)
{
	return duration_or(config->router.queue_time_ms, none_ms);
}

static void
make_rule(struct schedule_rule *rule, const struct config_route_entry *entry)
{
	str_set(rule->model, sizeof(rule->model), entry->model);
	rule->policy = (enum schedule_policy)entry->policy;
	rule->zone = entry->zone;
	rule->ttft_ms = duration_or(entry->ttft_ms, 0);
	rule->tpot_ms = duration_or(entry->tpot_ms, 0);
	rule->active_tokens = (uint32_t)entry->active_tokens;
}

int
dispatch_configure(struct dispatch *dispatch, const char *node,
    const struct config *config)
{
	struct schedule_rule *rules = calloc(config->route_count + 1,
	    sizeof(*rules));
	const struct schedule_options options = {
		.rules = rules,
		.rule_count = config->route_count,
		.node = node,
		.zone = config->node.zone,
		.queue_ms = dispatch_queue_ms(config, SCHEDULE_PATIENT),
		.silence_ms = (int64_t)config->router.silence_time_ms,
		.wake_ms = (int64_t)config->router.wake_time_ms,
		.outage_ms = (int64_t)config->router.outage_time_ms,
		.breaker_failures =
		    config->fault_tolerance.circuit_breaker_enabled ?
		    (unsigned int)config->circuit_breaker.failure_threshold :
		    0,
		.breaker_reset_ms = (int64_t)
		    config->circuit_breaker.reset_timeout_ms,
		.breaker_trials = (unsigned int)
		    config->circuit_breaker.half_open_max_calls,
		.hedges = config->router.hedging,
		.once = config->fault_tolerance.retry_attempts == 1,
	};
	size_t i;
	int error;

	if (rules == NULL)
		return -ENOMEM;
	for (i = 0; i < config->route_count; i++)
		make_rule(&rules[i], &config->routes[i]);
	uv_mutex_lock(&dispatch->mutex);
	error = dispatch->schedule == NULL ?
	    schedule_make(&dispatch->schedule, &options,
	    (uint64_t)clock_ns(CLOCK_REALTIME)) :
	    schedule_change(dispatch->schedule, &options);
	uv_mutex_unlock(&dispatch->mutex);
	free(rules);
	return error;
}

int
dispatch_make(struct dispatch *dispatch, const char *node,
    const struct config *config)
{
	memset(dispatch, 0, sizeof(*dispatch));
	uv_mutex_init(&dispatch->mutex);
	return dispatch_configure(dispatch, node, config);
}

void
dispatch_wake_waiters(struct dispatch *dispatch, int64_t now_ms)
{
	struct dispatch_waiter *waiter;
	struct ticket *ticket;

	while ((ticket = schedule_next(dispatch->schedule, now_ms)) != NULL) {
		waiter = ticket->context;
		waiter->woken = true;
		waiter->next = waiter->worker->woken;
		waiter->worker->woken = waiter;
		worker_wake(waiter->worker);
	}
}

void
dispatch_cancel_wakeup(struct dispatch_waiter *waiter)
{
	struct dispatch_waiter **link;

	if (!waiter->woken)
		return;
	link = &waiter->worker->woken;
	while (*link != waiter)
		link = &(*link)->next;
	*link = waiter->next;
	waiter->woken = false;
}

static void
on_due(uv_timer_t *timer)
{
	struct worker *worker = timer->data;
	struct dispatch *dispatch = &worker->router->dispatch;
	int64_t now_ms;

	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	dispatch_wake_waiters(dispatch, now_ms);
	dispatch_unlock(dispatch, worker, now_ms);
}

/* Set this worker's timer for the scheduler's next deadline. */
static void
arm_timer(struct worker *worker, int64_t wake_ms, int64_t now_ms)
{
	uint64_t delay_ms = wake_ms > now_ms ? (uint64_t)(wake_ms - now_ms) : 0;

	if (wake_ms == INT64_MAX || (uv_is_active((uv_handle_t *)&worker->due)
	    && uv_timer_get_due_in(&worker->due) <= delay_ms))
		return;
	/* The loop's cached time may be stale. */
	uv_update_time(&worker->loop);
	uv_timer_start(&worker->due, on_due, delay_ms, 0);
}

void
dispatch_unlock(struct dispatch *dispatch, struct worker *worker,
    int64_t now_ms)
{
	int64_t wake_ms = schedule_wake_ms(dispatch->schedule);

	uv_mutex_unlock(&dispatch->mutex);
	arm_timer(worker, wake_ms, now_ms);
}

static int
compare_upstreams(const void *a, const void *b)
{
	const struct upstream *one = a, *other = b;
	int order = strcmp(one->backend, other->backend);

	return order != 0 ? order : strcmp(one->node, other->node);
}

int
dispatch_table(struct dispatch *dispatch, const struct dispatch_table *table)
{
	struct upstream *upstreams = table->upstreams;
	struct router_node *nodes = table->nodes;
	unsigned int kinds = 0;
	bool has_stopped = false, has_peers = false;
	int64_t now_ms;
	int error;

	for (size_t i = 0; i < table->backend_count; i++) {
		kinds |= table->backends[i].kind;
		has_stopped |= upstreams[i].revival.until_ms != 0;
		has_peers |= !upstreams[i].is_local;
	}
	for (size_t i = 0; i < table->model_count; i++)
		if (table->models[i].context_shared > 0)
			atomic_fetch_or(&dispatch->scrutiny, DISPATCH_SIZES);
	/* Sort for the binary search that every request makes. */
	qsort(upstreams, table->backend_count, sizeof(upstreams[0]),
	    compare_upstreams);
	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	error = schedule_table(dispatch->schedule, table->backends,
	    table->backend_count, table->models, table->model_count, now_ms);
	if (error == 0) {
		upstreams = dispatch->upstreams;
		nodes = dispatch->nodes;
		dispatch->upstreams = table->upstreams;
		dispatch->upstream_count = table->backend_count;
		dispatch->has_stopped = has_stopped;
		dispatch->nodes = table->nodes;
		dispatch->node_count = table->node_count;
		atomic_store(&dispatch->kinds, kinds);
		atomic_store(&dispatch->has_peers, has_peers);
		dispatch_wake_waiters(dispatch, now_ms);
	}
	uv_mutex_unlock(&dispatch->mutex);
	free(upstreams);
	free(nodes);
	return error;
}

void
dispatch_tick(struct dispatch *dispatch)
{
	uv_mutex_lock(&dispatch->mutex);
	dispatch_wake_waiters(dispatch, dispatch_now_ms());
	schedule_rank(dispatch->schedule);
	uv_mutex_unlock(&dispatch->mutex);
}

static bool
matches_identity(const struct router_node *node,
    const struct identity *identity)
{
	return strcmp(node->name, identity->node) == 0 &&
	    (node->number == 0 ||
	    (uint64_t)node->number == identity->number) &&
	    (node->key[0] == '\0' || strcmp(node->key, identity->key) == 0);
}

static bool
has_node(struct dispatch *dispatch, const struct identity *identity,
    bool by_key)
{
	bool found = false;

	uv_mutex_lock(&dispatch->mutex);
	for (size_t i = 0; i < dispatch->node_count && !found; i++)
		found = matches_identity(&dispatch->nodes[i], identity) &&
		    (!by_key || dispatch->nodes[i].key[0] != '\0');
	uv_mutex_unlock(&dispatch->mutex);
	return found;
}

bool
dispatch_has_node(struct dispatch *dispatch, const struct identity *identity)
{
	return has_node(dispatch, identity, false);
}

bool
dispatch_is_known(void *dispatch, const struct identity *identity)
{
	return has_node(dispatch, identity, true);
}

bool
dispatch_is_nonmember(struct dispatch *dispatch, const char *name)
{
	const struct router_node *node;
	bool plain = false, keyed = false;
	size_t i;

	uv_mutex_lock(&dispatch->mutex);
	for (i = 0; i < dispatch->node_count; i++) {
		node = &dispatch->nodes[i];
		keyed = keyed || node->key[0] != '\0';
		plain = plain || (node->plain && strcmp(node->name, name) == 0);
	}
	uv_mutex_unlock(&dispatch->mutex);
	return plain && keyed;
}

bool
dispatch_is_down(struct dispatch *dispatch, const char *name)
{
	bool down = false;
	size_t i;

	uv_mutex_lock(&dispatch->mutex);
	for (i = 0; i < dispatch->node_count && !down; i++)
		down = dispatch->nodes[i].down &&
		    strcmp(dispatch->nodes[i].name, name) == 0;
	uv_mutex_unlock(&dispatch->mutex);
	return down;
}

bool
dispatch_member(struct dispatch *dispatch, struct upstream *upstream)
{
	const struct router_node *node;
	struct upstream member = { 0 };
	size_t i, count, first;

	uv_mutex_lock(&dispatch->mutex);
	count = dispatch->node_count;
	/*
	 * Start at a varying node, because some may be unreachable from here.
	 */
	first = (size_t)dispatch_now_ms();
	for (i = 0; i < count && member.address_count == 0; i++) {
		node = &dispatch->nodes[(first + i) % count];
		if (node->plain || !node->up || node->key[0] == '\0' ||
		    listener_address(node->router, &member.addresses[0]) != 0)
			continue;
		member.address_count = 1;
		memcpy(member.node, node->name, sizeof(member.node));
		memcpy(member.url.authority, node->router,
		    sizeof(member.url.authority));
	}
	uv_mutex_unlock(&dispatch->mutex);
	if (member.address_count > 0)
		*upstream = member;
	return member.address_count > 0;
}

bool
dispatch_upstream(struct dispatch *dispatch, const char *node,
    const char *backend, struct upstream *upstream)
{
	const struct upstream *found = NULL;
	struct upstream key;

	if (str_copy(key.node, sizeof(key.node), node) != 0 ||
	    str_copy(key.backend, sizeof(key.backend), backend) != 0)
		return false;
	uv_mutex_lock(&dispatch->mutex);
	if (dispatch->upstream_count > 0)
		found = bsearch(&key, dispatch->upstreams,
		    dispatch->upstream_count, sizeof(key), compare_upstreams);
	if (found != NULL)
		*upstream = *found;
	uv_mutex_unlock(&dispatch->mutex);
	return found != NULL;
}

int
dispatch_admit(struct dispatch *dispatch, const char *node,
    const char *backend, const char *model)
{
	return (int)DISPATCH_LOCKED(dispatch, schedule_admit(dispatch->schedule,
	    node, backend, model, dispatch_now_ms()));
}

unsigned int
dispatch_kinds(struct dispatch *dispatch, const char *model)
{
	return (unsigned int)DISPATCH_LOCKED(dispatch,
	    schedule_kinds(dispatch->schedule, model));
}

unsigned int
dispatch_usable_kinds(struct dispatch *dispatch, const char *model,
    const struct replica_needs *needs)
{
	return (unsigned int)DISPATCH_LOCKED(dispatch, schedule_usable_kinds(
	    dispatch->schedule, model, needs, dispatch_now_ms()));
}

bool
dispatch_replica(struct dispatch *dispatch, const char *node,
    const char *backend, const char *model, struct schedule_replica *replica)
{
	return DISPATCH_LOCKED(dispatch, schedule_replica(dispatch->schedule,
	    node, backend, model, replica));
}

struct dispatch_waiter *
dispatch_woken(struct worker *worker)
{
	struct dispatch *dispatch = &worker->router->dispatch;
	struct dispatch_waiter *waiter;

	uv_mutex_lock(&dispatch->mutex);
	waiter = worker->woken;
	if (waiter != NULL) {
		worker->woken = waiter->next;
		waiter->woken = false;
	}
	uv_mutex_unlock(&dispatch->mutex);
	return waiter;
}
