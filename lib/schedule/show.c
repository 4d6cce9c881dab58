/* Report the scheduler's statistics for the route, queue and latency tables. */
#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "schedule/internal.h"

static double
quantile(const struct histogram *histogram, double share, int64_t now_ms)
{
	return histogram == NULL ? NAN :
	    histogram_quantile(histogram, share, now_ms);
}

bool
schedule_route(const struct schedule *schedule, size_t index,
    struct schedule_route *row, int64_t now_ms)
{
	const struct sched_route *route;

	if (index >= schedule->routes.here_count)
		return false;
	route = schedule->routes.routes.at[index];
	memcpy(row->model, route->model->name, sizeof(row->model));
	memcpy(row->node, route->backend->node, sizeof(row->node));
	memcpy(row->backend, route->backend->name, sizeof(row->backend));
	avoid_describe(route, row, now_ms);
	row->in_remote_cluster = route->in_remote_cluster;
	row->limit = route_limit(route);
	row->limited_by = (enum drover_limit)route->limited_by;
	row->cache_tokens = active_cache_tokens(route, now_ms);
	row->in_flight = route->in_flight;
	row->previous = route->others;
	row->requests = route->stats.requests;
	row->failures = route->stats.failures;
	row->tokens = route->stats.tokens;
	row->ttft_p50 = quantile(route->stats.ttft, 0.5, now_ms);
	row->ttft_p90 = quantile(route->stats.ttft, 0.9, now_ms);
	row->tpot_p50 = quantile(route->stats.tpot, 0.5, now_ms);
	row->tpot_p90 = quantile(route->stats.tpot, 0.9, now_ms);
	row->prompt_speed = speed_slowest_prompt_rate(&route->speed);
	if (row->prompt_speed == 0)
		row->prompt_speed = NAN;
	row->progress_ms = route->answered_ms;
	row->nonsense_ms = route->sense.several_ms;
	row->evidence = route->evidence;
	return true;
}

bool
schedule_route_standing(const struct schedule *schedule, size_t index,
    enum schedule_standing *standing, int64_t now_ms)
{
	const struct sched_route *route;

	if (index >= schedule->routes.here_count)
		return false;
	route = schedule->routes.routes.at[index];
	if (avoid_is_troubled(route, now_ms))
		*standing = SCHEDULE_TROUBLED;
	else if (route->in_flight > 0)
		*standing = SCHEDULE_BUSY;
	else
		*standing = route->stats.requests > 0 ? SCHEDULE_USED :
		    SCHEDULE_UNUSED;
	return true;
}

bool
schedule_abroad(const struct schedule *schedule, const char *node,
    const char *name, struct schedule_abroad *remote)
{
	const struct backend *backend = routes_backend(&schedule->routes, node,
	    name);

	if (backend == NULL)
		return false;
	remote->in_flight =
	    backend->server.in_flight + backend->previous;
	remote->requests = backend->requests;
	remote->failures = backend->failures;
	return true;
}

bool
schedule_queue(const struct schedule *schedule, size_t index,
    struct schedule_queue *queue, int64_t now_ms)
{
	const struct sched_model *model;
	const struct backend *sleeper;
	int class;

	if (index >= schedule->routes.asked_count)
		return false;
	model = schedule->routes.models.at[index];
	memcpy(queue->model, model->name, sizeof(queue->model));
	queue->waiting = model->queue.count;
	queue->in_flight = 0;
	for (class = 0; class < SCHEDULE_CLASSES; class++)
		queue->in_flight += model->in_flight[class];
	queue->longest_ms = queue_longest_ms(&model->queue, now_ms);
	queue->requests = model->clients.requests;
	queue->refused = model->clients.refused;
	queue->failures = model->clients.failures;
	queue->retries = model->retries;
	queue->tokens = model->clients.tokens;
	queue->wait_p90 = quantile(model->waits, 0.9, now_ms);
	sleeper = queue->waiting > 0 ? model->sleeper : NULL;
	str_set(queue->wake_node, sizeof(queue->wake_node),
	    sleeper != NULL ? sleeper->node : "");
	str_set(queue->wake_backend, sizeof(queue->wake_backend),
	    sleeper != NULL ? sleeper->name : "");
	return true;
}

/* Each local route has two rows.  They are followed by one row per model. */
bool
schedule_latency(const struct schedule *schedule, size_t index,
    struct schedule_latency *latency)
{
	const struct routes *routes = &schedule->routes;
	const struct histogram *histogram;
	const struct sched_model *model;
	const struct sched_route *route;

	latency->backend[0] = '\0';
	latency->measure = "wait";
	if (index < 2 * routes->here_count) {
		route = routes->routes.at[index / 2];
		model = route->model;
		histogram = index % 2 == 0 ? route->stats.ttft :
		    route->stats.tpot;
		latency->measure = index % 2 == 0 ? "ttft" : "tpot";
		memcpy(latency->backend, route->backend->name,
		    sizeof(latency->backend));
	} else {
		index -= 2 * routes->here_count;
		if (index >= routes->asked_count)
			return false;
		model = routes->models.at[index];
		histogram = model->waits;
	}
	memcpy(latency->model, model->name, sizeof(latency->model));
	if (histogram != NULL)
		latency->histogram = *histogram;
	else
		latency->histogram.all = 0;
	return true;
}
