#include "core/sample/backends.h"
#include "config/backend_kind.h"
#include "detect/health/judge.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/avoid_mask.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "text/request_time.h"
#include "text/token_speed.h"

#include <math.h>
#include <string.h>

#include <drover/rows.h>

/* The failure rate assumed while a breaker is half open. */
#define IN_DOUBT_PERCENT	50.0
#define SPEED_RUNNING_MIN_MS	1000
/* Above this ratio, the prompt dominates the time of a whole response. */
#define SPEED_PROMPT_RATIO	4
/* A response was also slowed by requests that have just finished. */
#define LOAD_DECAY		0.9

/* Totals over all models of one backend. */
struct backend_traffic {
	const char		*node; /* "" if the backend has no route */
	struct traffic_sum	sum;
	double			tokens;
	double			ended;		/* finished requests */
	/* Latencies of the slowest model. */
	double			ttft_ms, tpot_ms;
	double			waiting;
	int64_t			open_ns;	/* when a breaker opened, or
						   0 */
	/* Time of the last garbled output, or 0. */
	int64_t			nonsense_ns;
	const char		*nonsense_model;
	bool			half_open;
};

static double
count_queued(const struct table_image *queues, const char *model)
{
	const struct drover_queue_row *queue;
	double count = 0;

	if (queues == NULL)
		return 0;
	TABLE_IMAGE_EACH(queue, queues)
		if (queue->waiting > 0 && model_name_same(queue->model, model))
			count += queue->waiting;
	return count;
}

static void
add_route(struct backend_traffic *sums, const struct drover_route_row *route,
    const struct table_image *queues)
{
	sums->sum.requests += route->requests;
	sums->tokens += route->tokens;
	sums->ended += route->requests - route->in_flight;
	if (route->nonsense > sums->nonsense_ns) {
		sums->nonsense_ns = route->nonsense;
		sums->nonsense_model = route->model;
	}
	if (route->in_flight > 0) {
		sums->ttft_ms = fmax(sums->ttft_ms, route->ttft_p50);
		sums->tpot_ms = fmax(sums->tpot_ms, route->tpot_p50);
	}
	if (route->breaker != DROVER_BREAKER_CLOSED) {
		sums->half_open = sums->half_open ||
		    route->breaker == DROVER_BREAKER_HALF_OPEN;
		if (route->since > sums->open_ns)
			sums->open_ns = route->since;
	} else if (route->limit >= 1 && route->in_flight >= route->limit) {
		/* The route is at its limit, so queued requests wait for it. */
		sums->waiting = fmax(sums->waiting,
		    count_queued(queues, route->model));
	}
}

/* Count the tokens of running requests, which the route rows omit. */
static double
count_running_tokens(const struct router_reader *router, const char *node,
    const char *backend)
{
	const struct drover_request_row *request;
	double tokens = 0;

	ROUTER_READER_EACH(request, router, REQUEST)
		if (request->state == DROVER_REQUEST_STATE_RUNNING &&
		    request->tokens > 0 &&
		    strcmp(request->backend, backend) == 0 &&
		    strcmp(request->backend_node, node) == 0)
			tokens += request->tokens;
	return tokens;
}

static void
sum_routes(struct backend_traffic *sums, const struct router_reader *router,
    const struct table_image *queues, const char *backend)
{
	const struct drover_route_row *route;

	memset(sums, 0, sizeof(*sums));
	sums->node = sums->nonsense_model = "";
	sums->ttft_ms = sums->tpot_ms = NAN;
	ROUTER_READER_EACH(route, router, ROUTE)
		if (strcmp(route->backend, backend) == 0) {
			add_route(sums, route, queues);
			sums->sum.failures += router_progress_blamed(router,
			    route);
			sums->node = route->node;
		}
	sums->tokens += count_running_tokens(router, sums->node, backend);
}

/* Check whether a model other than the given one has recently worked. */
static bool
has_working_neighbour(const struct backend_status *status, const char *model)
{
	const unsigned int traits = OF_CLIENTS | OF_TRUSTED;
	int64_t since_ms = record_get_history(status, model, traits).failed_ms -
	    TRAFFIC_WINDOW_MS;
	const struct replica_record *record;
	struct request_history other;

	RECORD_EACH(record, status) {
		other = record_get_history(status, record->model, traits);
		if (!model_name_same(record->model, model) &&
		    other.failures == 0 && other.served_ms > MAX(since_ms, 0))
			return true;
	}
	return false;
}

/* Check whether the failures of a route say nothing about its server. */
static bool
is_fault_of_model(const struct drover_route_row *route,
    const struct backend_status *status)
{
	const struct backend_traits *traits = backend_traits(status->kind);

	if ((route->avoided & AVOID_DAMAGED) != 0)
		return true;
	return (traits->has_engines || traits->swaps_models) &&
	    status->model_count > 1 &&
	    (!backend_status_serves(status, route->model) ||
	    has_working_neighbour(status, route->model));
}

/* Check whether the server works, and only some of its models fail. */
static bool
only_models_fail(const struct router_reader *router,
    const struct backend_status *status)
{
	const struct drover_route_row *route;
	bool any = false;

	ROUTER_READER_EACH(route, router, ROUTE) {
		if (strcmp(route->backend, status->name) != 0 ||
		    (route->breaker == DROVER_BREAKER_CLOSED &&
		    (route->avoided & AVOID_FAILING) == 0))
			continue;
		if (!is_fault_of_model(route, status))
			return false;
		any = true;
	}
	return any && status->state == DROVER_BACKEND_STATE_UP;
}

/*
 * Return the failure rate in percent.  An open circuit breaker passes no
 * requests, so it counts as failing.  If a canary has succeeded since it
 * opened, the fault lies with a model rather than the backend, and the rate is
 * 0.  It is also 0 if neither requests nor canaries test the breaker any more.
 */
static double
failing_percent(struct traffic *traffic, const struct backend_traffic *sums,
    const struct backend_status *status, int64_t now_ms)
{
	double requests = sums->sum.requests - traffic->before.requests;
	double failures = sums->sum.failures - traffic->before.failures;

	if (sums->open_ns == 0 || requests > 0)
		traffic->tried_ms = now_ms;
	if (now_ms - traffic->tried_ms >= JUDGE_EVIDENCE_MS &&
	    (status->canary != CANARY_OUTCOME_FAILED ||
	    status->value[BACKEND_METRIC_models_loaded] < 1))
		return 0;
	if (sums->open_ns != 0 && status->canary == CANARY_OUTCOME_GOOD &&
	    status->canary_wall_ns > sums->open_ns)
		return 0;
	if (sums->open_ns != 0 && status->canary == CANARY_OUTCOME_FAILED)
		return 100;
	if (requests >= TRAFFIC_REQUESTS_MIN)
		return fmin(100, 100 * failures / requests);
	return sums->open_ns == 0 ? 0 : sums->half_open ? IN_DOUBT_PERCENT :
	    100;
}

/* Check whether the router has restarted, or has dropped a model's route. */
static bool
has_lost_counts(const struct traffic *traffic,
    const struct backend_traffic *sums)
{
	return sums->node[0] != '\0' && sums->sum.requests < traffic->given;
}

/*
 * Track garbled output.  The router's timestamp is used only to detect a new
 * occurrence.  A restarted router has no timestamp, which does not count as a
 * recovery.
 */
static void
track_garbled_output(struct traffic *traffic,
    const struct backend_traffic *sums, int64_t now_ms)
{
	bool anew = has_lost_counts(traffic, sums);

	if (sums->node[0] == '\0')
		return;
	traffic->given = sums->sum.requests;
	if (sums->nonsense_ns == traffic->nonsense_ns)
		return;
	if (sums->nonsense_ns != 0)
		traffic->nonsense_ms = now_ms;
	else if (!anew)
		traffic->sense_ms = now_ms;
	traffic->nonsense_ns = sums->nonsense_ns;
	model_name_shorten(traffic->nonsense_model, sums->nonsense_model);
}

/* Measure a response.  Returns false if it does not show the server's speed. */
static bool
measure_response(const struct drover_request_row *request,
    struct speed_sample *sample)
{
	double streamed_ms = request->duration - request->ttft;

	if (!(request->tokens >= SPEED_TOKENS_MIN) || request->attempts > 1 ||
	    request->cause == DROVER_DELAY_CLIENT)
		return false;
	sample->model = name_hash_model(request->model);
	sample->tpot_ms = streamed_ms / (request->tokens - 1);
	if (request->state == DROVER_REQUEST_STATE_RUNNING) {
		sample->kind = SPEED_RUNNING;
		return request->early && streamed_ms >= SPEED_RUNNING_MIN_MS;
	}
	if (request->state != DROVER_REQUEST_STATE_DONE)
		return false;
	if (request->early) {
		sample->kind = SPEED_FINISHED;
		return streamed_ms > 0;
	}
	sample->kind = SPEED_NON_STREAMING;
	sample->tpot_ms = (request->duration - request->wait) / request->tokens;
	return sample->tpot_ms > 0 && request->cause != DROVER_DELAY_LOAD &&
	    request->prompt_tokens <= SPEED_PROMPT_RATIO * request->tokens;
}

/* Keep the fastest response of each kind, since a slow server delays all. */
static void
add_speed_sample(struct speed_row *row, const struct speed_sample *sample)
{
	struct speed_sample *same;

	for (same = row->samples; same < row->samples + row->count; same++)
		if (same->model == sample->model &&
		    same->kind == sample->kind) {
			same->tpot_ms = fmin(same->tpot_ms, sample->tpot_ms);
			return;
		}
	if (row->count < SPEED_SAMPLES)
		row->samples[row->count++] = *sample;
}

/* Measure the responses that have advanced or ended since the last step. */
static void
measure_speed(struct traffic *traffic, const struct router_reader *router,
    const struct backend_traffic *sums, const struct backend_status *status)
{
	/* Rows from before the clock was set back must not hide new ones. */
	int64_t future_ns = clock_ns(CLOCK_REALTIME) + 1000 * NS_PER_MS;
	int64_t after_ns = MIN(traffic->measured_ns, future_ns), end_ns;
	bool advanced = sums->tokens > traffic->routed_tokens;
	const struct drover_request_row *request;
	struct speed_row *row = &traffic->speed;
	struct speed_sample sample;

	traffic->routed_tokens = sums->tokens;
	traffic->measured_ns = after_ns;
	row->count = 0;
	row->load = fmax(LOAD_DECAY * row->load,
	    fmax(sums->sum.requests - sums->ended,
	    status->value[BACKEND_METRIC_slots_busy]));
	ROUTER_READER_EACH(request, router, REQUEST) {
		if (strcmp(request->backend, status->name) != 0 ||
		    strcmp(request->backend_node, sums->node) != 0 ||
		    !measure_response(request, &sample))
			continue;
		end_ns = request_end_ns(request);
		if (sample.kind == SPEED_RUNNING ? !advanced :
		    end_ns <= after_ns || end_ns > future_ns)
			continue;
		if (sample.kind != SPEED_RUNNING)
			traffic->measured_ns = MAX(traffic->measured_ns,
			    end_ns);
		add_speed_sample(row, &sample);
	}
}

static void
set_if_unknown(double *value, double known)
{
	if (isnan(*value))
		*value = known;
}

void
traffic_step(struct traffic *traffic, const struct router_reader *router,
    const struct table_image *waiting, int64_t now_ms,
    struct backend_status *status)
{
	double *value = status->value;
	struct backend_traffic sums;
	bool excused;

	status->speed = &traffic->speed;
	if (!router->lives) {
		memset(traffic, 0, sizeof(*traffic));
		return;
	}
	sum_routes(&sums, router, waiting, status->name);
	excused = only_models_fail(router, status);
	/* A new router counts from zero. */
	if (!traffic->seen || sums.sum.requests < traffic->begin.requests)
		*traffic = (struct traffic){ .tokens = { .high = NAN },
			.requests = { .high = NAN }, .before = sums.sum,
			.begin = sums.sum, .begin_ms = now_ms,
			.tried_ms = now_ms, .seen = true };
	if (has_lost_counts(traffic, &sums)) {
		traffic->tokens.high = traffic->requests.high = NAN;
		traffic->before = traffic->begin = sums.sum;
	}
	/* Forget the failures from before the breaker closed or a restart. */
	if ((traffic->open && sums.open_ns == 0) || excused ||
	    status->state == DROVER_BACKEND_STATE_DOWN ||
	    status->state == DROVER_BACKEND_STATE_LOADING)
		traffic->before = traffic->begin = sums.sum;
	if (now_ms - traffic->begin_ms >= TRAFFIC_WINDOW_MS) {
		traffic->before = traffic->begin;
		traffic->begin = sums.sum;
		traffic->begin_ms = now_ms;
	}
	traffic->open = sums.open_ns != 0;
	track_garbled_output(traffic, &sums, now_ms);
	measure_speed(traffic, router, &sums, status);
	status->nonsense_ms = traffic->nonsense_ms;
	status->nonsense_model = traffic->nonsense_model;
	status->sense_ms = traffic->sense_ms;
	set_if_unknown(&value[BACKEND_METRIC_tokens], progress_rate(
	    &traffic->tokens, sums.tokens, (uint64_t)now_ms * 1000000));
	traffic->ended = fmax(sums.ended - traffic->requests.high, 0);
	set_if_unknown(&value[BACKEND_METRIC_requests], progress_rate(
	    &traffic->requests, sums.ended,
	    (uint64_t)now_ms * 1000000));
	set_if_unknown(&value[BACKEND_METRIC_ttft], sums.ttft_ms);
	value[BACKEND_METRIC_tpot] = sums.tpot_ms;
	value[BACKEND_METRIC_queued] = sums.waiting;
	value[BACKEND_METRIC_failing] = excused ? 0 :
	    failing_percent(traffic, &sums, status, now_ms);
	/* These would show the router's delays, not those of the backend. */
	if (sums.sum.requests > 0 && router_is_overloaded(router)) {
		value[BACKEND_METRIC_tpot] = value[BACKEND_METRIC_queued] = NAN;
		traffic->speed.count = 0;
	}
}

void
traffic_hide_unmeasured(struct backend_status *status, double routed)
{
	double *value = status->value;

	if (!isnan(value[BACKEND_METRIC_tokens_total]) ||
	    !(value[BACKEND_METRIC_in_flight] > routed))
		return;
	if (value[BACKEND_METRIC_tokens] == 0)
		value[BACKEND_METRIC_tokens] = NAN;
	if (value[BACKEND_METRIC_requests] == 0)
		value[BACKEND_METRIC_requests] = NAN;
}

void
traffic_measure_rates(struct backend_entry *entry, int64_t now_ms,
    struct backend_status *status)
{
	struct direct_traffic *direct = &entry->direct_traffic;
	double *requests = &status->rate[BACKEND_COUNT_REQUESTS];
	double *tokens = &status->rate[BACKEND_COUNT_TOKENS];

	for (size_t i = 0; i < BACKEND_COUNTS; i++) {
		entry->throughput.counts[i].logged = direct->logged[i];
		direct->logged[i] = 0;
	}
	throughput_step(&entry->throughput, (double[BACKEND_COUNTS]){
	    entry->traffic.requests.grown, entry->traffic.tokens.grown },
	    now_ms, status);
	if (entry->direct.period.since_ns == 0 ||
	    !isnan(status->value[BACKEND_METRIC_tokens_total]) ||
	    !isnan(status->value[BACKEND_METRIC_slots_busy]))
		return;
	/* A short direct request is never seen in flight. */
	if (*requests == 0 && direct->coverage < DROVER_COVERAGE_REQUESTS)
		*requests = NAN;
	if (*tokens == 0 && direct->coverage <= DROVER_COVERAGE_REQUESTS)
		*tokens = NAN;
}

void
traffic_average_demand(struct traffic_demand *demand, int64_t now_ms,
    struct backend_status *status)
{
	double *value = status->value;
	double percent = 100 * (value[BACKEND_METRIC_in_flight] -
	    status->presumed + fmax(value[BACKEND_METRIC_queued], 0)) /
	    value[BACKEND_METRIC_slots_total];

	value[BACKEND_METRIC_slot_demand] = NAN;
	if (!isfinite(percent))
		return;
	demand->percent += (percent - demand->percent) *
	    -expm1((double)(demand->at_ms - now_ms) / TRAFFIC_DEMAND_MS);
	demand->at_ms = now_ms;
	value[BACKEND_METRIC_slot_demand] = demand->percent;
}
