#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"

#define COMPARE_MS 5000	/* interval of outlier checks */
/* Without a target, a backend with this time per token is never too slow. */
#define FAST_TOKEN_MS 60

int
schedule_make(struct schedule **schedule,
    const struct schedule_options *options, uint64_t seed)
{
	struct schedule *made = calloc(1, sizeof(*made));

	if (made == NULL)
		return -ENOMEM;
	made->seed = seed;
	if (schedule_change(made, options) != 0) {
		free(made);
		return -ENOMEM;
	}
	*schedule = made;
	return 0;
}

void
schedule_free(struct schedule *schedule)
{
	if (schedule == NULL)
		return;
	routes_free(&schedule->routes);
	free(schedule->rules);
	free(schedule);
}

int
schedule_change(struct schedule *schedule,
    const struct schedule_options *options)
{
	size_t bytes = options->rule_count * sizeof(*schedule->rules);
	struct schedule_rule *rules = malloc(bytes + 1);

	if (rules == NULL)
		return -ENOMEM;
	if (bytes > 0)
		memcpy(rules, options->rules, bytes);
	str_set(schedule->node, sizeof(schedule->node), options->node);
	str_set(schedule->zone, sizeof(schedule->zone), options->zone);
	schedule->options = *options;
	schedule->options.rules = rules;
	schedule->options.node = schedule->node;
	schedule->options.zone = schedule->zone;
	schedule->breaker = (struct breaker_rules){
		.failures = options->breaker_failures,
		.reset_ms = options->breaker_reset_ms,
		.trials = options->breaker_trials
	};
	routes_rules(&schedule->routes, &schedule->options);
	free(schedule->rules);
	schedule->rules = rules;
	return 0;
}

static size_t
list_peers(const struct sched_model *model, struct outlier_peer *peers,
    int64_t now_ms)
{
	size_t i, count = 0;
	struct sched_route *route;

	for (i = 0; i < model->count && count < OUTLIER_PEERS_MAX; i++) {
		route = model->routes[i];
		if (!route->loaded)
			break;
		peers[count++] = (struct outlier_peer){
			.outlier = &route->outlier,
			.tpot_ms = route->speed.token_ms > 0 ?
			    (double)route->speed.token_ms : NAN,
			.failures = route->stats.bad == 0 ? 0 :
			    (double)route->stats.bad /
			    (route->stats.good + route->stats.bad),
			.samples = route->stats.good + route->stats.bad,
			.ready = route->in_service && !route->draining &&
			    (route_avoidance(route, now_ms) & ~AVOID_OUTLIER) ==
			    0
		};
	}
	return count;
}

/* Update the ejections, and decay the outcome counts by one eighth. */
static void
check_outliers(const struct sched_model *model, int64_t now_ms)
{
	struct outlier_peer peers[OUTLIER_PEERS_MAX];
	size_t i, count = list_peers(model, peers, now_ms);
	struct sched_route *route;
	bool panic;

	panic = outlier_judge(peers, count, model->rule->tpot_ms > 0 ?
	    (double)model->rule->tpot_ms : FAST_TOKEN_MS, now_ms);
	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		route->ejected = !panic &&
		    outlier_is_ejected(&route->outlier, now_ms);
		avoid_refresh(route);
		route->stats.good -= route->stats.good / 8;
		/* Rounding down would keep the last seven failures forever. */
		if (route->stats.bad > 0)
			route->stats.bad -= MAX(route->stats.bad / 8, 1);
	}
}

/*
 * Return whether the route is limited by slots that it shares with other
 * models, rather than by the server's slots for this model.
 */
static bool
waits_for_shared(const struct sched_route *route)
{
	return route->in_service && route->server_limit < UINT16_MAX &&
	    (route->limit == route->server_limit ||
	    route_limit(route) < route->limit);
}

/*
 * Models that share a server's limit wait for the same slots.  If one of their
 * queues is overloaded, switch them all to LIFO order.
 */
static void
share_overload(struct schedule *schedule, int64_t now_ms)
{
	struct sched_model *model;
	uint32_t i;

	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting)
		for (i = 0; i < model->loaded && model->queue.overload; i++)
			if (waits_for_shared(model->routes[i]))
				model->routes[i]->backend->overload_ms = now_ms;
	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting) {
		model->queue.beside = false;
		for (i = 0; i < model->loaded && model->queue.count > 0; i++)
			model->queue.beside |=
			    waits_for_shared(model->routes[i]) &&
			    model->routes[i]->backend->overload_ms == now_ms;
	}
}

int
schedule_table(struct schedule *schedule,
    const struct schedule_backend *backends, size_t backend_count,
    const struct schedule_model *models, size_t model_count, int64_t now_ms)
{
	struct routes *routes = &schedule->routes;
	struct sched_model *model;
	size_t i;
	int error;

	now_ms = schedule_now(schedule, now_ms);
	error = routes_apply(routes, &schedule->options, backends,
	    backend_count, models, model_count, now_ms);
	if (error != 0)
		return error;
	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting)
		model->wake_ms = INT64_MIN;
	share_overload(schedule, now_ms);
	if (now_ms - schedule->compared_ms < COMPARE_MS)
		return 0;
	schedule->compared_ms = now_ms;
	for (i = 0; i < routes->models.count; i++)
		check_outliers(routes->models.at[i], now_ms);
	return 0;
}

int
schedule_admit(struct schedule *schedule, const char *node,
    const char *backend, const char *model, int64_t now_ms)
{
	return routes_admit(&schedule->routes, &schedule->options, node,
	    backend, model, schedule_now(schedule, now_ms));
}

bool
schedule_is_needed(const struct schedule *schedule, const char *node,
    const char *backend, const char *model, int64_t now_ms)
{
	const struct sched_route *route = routes_named(&schedule->routes, node,
	    backend, model);

	return route != NULL && route->listed &&
	    !avoid_has_healthy_replica(route->model, now_ms);
}

void
schedule_revive(struct schedule *schedule, const char *node,
    const char *backend, const char *model, int64_t now_ms)
{
	struct sched_route *route = routes_named(&schedule->routes, node,
	    backend, model);

	if (route == NULL || !route->listed)
		return;
	now_ms = schedule_now(schedule, now_ms);
	route->in_service = true;
	route_forgive(route, now_ms);
	route_refresh(route, now_ms);
	routes_rearrange(&schedule->routes);
}

unsigned int
schedule_kinds(const struct schedule *schedule, const char *name)
{
	const struct sched_model *model = routes_model(&schedule->routes, name);

	if (model == NULL)
		return 0;
	return model->kinds_in_service != 0 ? model->kinds_in_service :
	    model->kinds_abroad != 0 ? model->kinds_abroad : model->kinds;
}

unsigned int
schedule_usable_kinds(const struct schedule *schedule, const char *name,
    const struct replica_needs *needs, int64_t now_ms)
{
	const struct sched_model *model = routes_model(&schedule->routes, name);
	const struct sched_route *route;
	struct ticket ticket;
	unsigned int kinds = 0;
	uint32_t i;

	if (model == NULL || model->kinds_in_service != SCHEDULE_ANY)
		return schedule_kinds(schedule, name);
	ticket = (struct ticket){ .kinds = SCHEDULE_ANY, .local_only = true,
		.needs = *needs };
	ticket.needs = replica_relax(model, &ticket, now_ms);
	for (i = 0; i < model->count && kinds != SCHEDULE_ANY; i++) {
		route = model->routes[i];
		if (replica_check(route, &ticket, &ticket.needs) ==
		    REPLICA_SUITS &&
		    !avoid_prefers_other_kind(route, now_ms))
			kinds |= route->kind;
	}
	return kinds != 0 ? kinds : SCHEDULE_ANY;
}

bool
schedule_replica(const struct schedule *schedule, const char *node,
    const char *backend_name, const char *name,
    struct schedule_replica *replica)
{
	const struct sched_route *route = routes_named(&schedule->routes, node,
	    backend_name, name);

	if (route == NULL)
		return false;
	str_set(replica->id, sizeof(replica->id), route_model_id(route));
	replica->backend = route->id;
	replica->supports = route->replica.supports;
	replica->unsupported = route->replica.unsupported;
	replica->token_ms = route->speed.token_ms > 0 ? route->speed.token_ms :
	    route->speed.alone_token_ms;
	replica->context = route->replica.context_limit;
	replica->identity = route->replica.identity;
	replica->is_hung = route_is_hung(route) || route->backend->silent;
	replica->is_preferred = route->in_service && !route->draining &&
	    !route->asleep && !replica->is_hung;
	return true;
}

size_t
schedule_takers(const struct schedule *schedule, const char *name,
    unsigned int kinds, struct replica_needs *needs, int64_t now_ms)
{
	const struct sched_model *model = routes_model(&schedule->routes, name);
	struct ticket ticket = { .kinds = kinds, .local_only = true,
		.needs = *needs };
	const struct sched_route *route;
	size_t i, count = 0;

	if (model == NULL)
		return 0;
	ticket.needs = replica_relax(model, &ticket, now_ms);
	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (replica_check(route, &ticket, &ticket.needs) !=
		    REPLICA_SUITS || route_avoidance(route, now_ms) != 0 ||
		    !(route->loaded || route->fits))
			continue;
		if (needs->embeds && !weights_are_set(&ticket.needs.like))
			needs->like = ticket.needs.like =
			    route->replica.identity;
		count++;
	}
	return count;
}
