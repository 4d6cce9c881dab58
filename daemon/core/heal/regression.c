#include "core/heal/regression.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/sample/router_reader.h"
#include "core/sample/run_time.h"
#include "detect/fault.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/fault_group.h"
#include "rules/plan_series.h"
#include "text/request_routine.h"

/* Requests of this period before a plan show how its backend normally does. */
#define BASELINE_MS	policy_time(300000)
/* Clients are expected back if they were seen this long before the plan. */
#define TRAFFIC_MS	(2 * REGRESSION_WATCH_MS)

/* One backend of a rollout. */
struct change {
	const struct healer		*healer;
	const struct cluster_state	*state;
	const struct row_plan		*plan;
	/* NULL if the leader has no rows for it. */
	const struct service_backend	*backend;
	struct measurements		 baseline;
};

struct scores {
	int64_t	served, failed;
};

/* The router's counters for a backend. */
struct counters {
	int64_t	sent, failed, in_flight;
};

static struct change
get_change(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	return (struct change){ healer, state, plan,
		service_backend(healer_get_service(healer, state),
		plan->target), measurements_decode(plan->measurements) };
}

static const struct row_step *
find_step(const struct change *change, enum operation_number operation)
{
	const struct row_step *step;

	for (int64_t n = 0; (step = state_step(change->state, change->plan->id,
	    n)) != NULL; n++)
		if (step->operation == operation && step->undo_of == 0)
			return step;
	return NULL;
}

/* Faults */

/*
 * Return whether the fault harms the backend's clients, and can be the fault of
 * the server.  Overload is not, because the rollout itself shifts the load.
 */
static bool
concerns_backend(const struct healer *healer, const struct cluster_state *state,
    const struct row_fault *fault, const struct service_backend *backend)
{
	if (fault->class == FAULT_REQUESTS_FAILING)
		return request_view_blame(healer, healer_get_service(healer,
		    state), fault) == backend;
	if (strcmp(fault->target, backend->target) != 0)
		return false;
	return fault_group_family(fault->class) == FAULT_FAMILY_SERVER ||
	    fault->class == FAULT_BACKEND_OOM ||
	    fault->class == FAULT_CLIENTS_REFUSED ||
	    (fault->class == FAULT_MODEL_OFFGPU &&
	    fault->severity >= DROVER_SEVERITY_MAJOR);
}

/*
 * A restart interrupts a fault, which then recurs in its old row.  So does the
 * fault of an earlier attempt at the same upgrade, but that one had ended.
 */
static bool
is_older(const struct change *change, const struct row_fault *fault)
{
	int64_t proposed_ms = change->plan->proposed_ms;

	return change->baseline.value[MEASUREMENT_FAULTS_BEFORE] > 0 &&
	    fault->first_ms <= proposed_ms &&
	    (fault->end_ms == 0 || fault->end_ms >= proposed_ms);
}

/* The rules confirm no fault while a plan acts on its target. */
static bool
has_lasted(const struct row_fault *fault, int64_t now_ms)
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	return fault->open_ms >= fault->since_ms || (fault->end_ms == 0 &&
	    now_ms - fault->since_ms >= policy_time(kind->confirm_ms));
}

static const struct row_fault *
find_new_fault(const struct change *change)
{
	const struct row_step *restart = find_step(change,
	    OPERATION_BACKEND_RESTART);
	int64_t now_ms = shared_time_ms(change->healer->shared);
	const struct row_fault *fault;

	STATE_EACH(fault, change->state, FAULT)
		if (restart != NULL && fault->since_ms >= restart->end_ms &&
		    !is_older(change, fault) && concerns_backend(change->healer,
		    change->state, fault, change->backend) &&
		    has_lasted(fault, now_ms))
			return fault;
	return NULL;
}

/* A crash gets no fault while the plan that restarted the server is active. */
static bool
has_crashed(const struct change *change)
{
	const struct healer *healer = change->healer;
	const struct row_plan *plan = change->plan;
	struct row_fault key = { .class = FAULT_BACKEND_CRASH };
	const struct finding_standing *crash;

	if (healer->watch == NULL || plan->state != PLAN_STATE_VERIFYING)
		return false;
	memcpy(key.node, plan->node, sizeof(key.node));
	memcpy(key.target, plan->target, sizeof(key.target));
	crash = reconcile_get_finding(healer->watch, &key);
	return crash != NULL && healer->now_ms - crash->since_ms <
	    shared_time_ms(healer->shared) - plan->acted_ms;
}

/* Results */

/* The requests for a model that was already failing show nothing new. */
static bool
was_failing(const struct change *change, const char *model)
{
	const struct row_fault *fault;

	if (change->baseline.value[MEASUREMENT_FAULTS_BEFORE] == 0)
		return false;
	STATE_EACH(fault, change->state, FAULT)
		if (is_older(change, fault) &&
		    (fault->device[0] == '\0' ||
		    model_name_denotes(fault->device, model)) &&
		    concerns_backend(change->healer, change->state, fault,
		    change->backend))
			return true;
	return false;
}

/*
 * Sum the router's counters, which include failures that a retry has hidden.
 * Returns false if the router has published none.
 */
static bool
sum_routes(const struct change *change, struct counters *sum)
{
	const struct drover_backend_row *row = change->backend->row;
	const struct drover_route_row *route;
	bool found = false;

	*sum = (struct counters){ .sent = 0 };
	if (change->healer->rows.routes == NULL)
		return false;
	TABLE_IMAGE_EACH(route, change->healer->rows.routes) {
		if (strcmp(route->node, row->node) != 0 ||
		    strcmp(route->backend, row->name) != 0)
			continue;
		found = true;
		if (was_failing(change, route->model))
			continue;
		sum->failed += (int64_t)fmax(route->failures, 0);
		sum->sent += (int64_t)fmax(route->requests, 0);
		sum->in_flight += (int64_t)fmax(route->in_flight, 0);
	}
	return found;
}

static struct scores
count_routed(const struct change *change, const struct row_step *check)
{
	struct measurements then = measurements_decode(check->measurements);
	int64_t sent = then.value[MEASUREMENT_ROUTED];
	int64_t failed = then.value[MEASUREMENT_ROUTED_FAILED];
	struct counters now;

	if (!then.has[MEASUREMENT_ROUTED] || !sum_routes(change, &now))
		return (struct scores){ .served = 0 };
	/* A restart of the router resets its counters. */
	if (now.sent >= sent && now.failed >= failed) {
		now.sent -= sent;
		now.failed -= failed;
	}
	return (struct scores){ .failed = now.failed,
		.served = MAX(now.sent - now.failed - now.in_flight, 0) };
}

static bool
is_sent_to(const struct drover_request_row *request,
    const struct service_backend *backend)
{
	return strcmp(request->backend_node, backend->row->node) == 0 &&
	    strcmp(request->backend, backend->row->name) == 0;
}

/* Return the start of a period that ends now, by the backend's own clock. */
static int64_t
get_start_ns(const struct service_backend *backend, int64_t period_ms)
{
	return backend->node == NULL ? INT64_MAX :
	    backend->node->row->sampled - period_ms * NS_PER_MS;
}

/*
 * A node keeps its latest direct failures apart from its other direct requests.
 * Return the time since which the latter are complete, so that a few failures
 * are not compared with a fraction of the successes.
 */
static int64_t
get_complete_since_ns(const struct healer *healer, const char *node)
{
	const struct drover_request_row *request;
	int64_t oldest_ns = INT64_MAX;
	size_t count = 0;

	TABLE_IMAGE_EACH(request, healer->requests)
		if (request_is_direct(request) &&
		    request->state != DROVER_REQUEST_STATE_FAILED &&
		    strcmp(request->backend_node, node) == 0) {
			oldest_ns = MIN(oldest_ns, run_time_end_ns(request));
			count++;
		}
	return count < ROUTER_REQUESTS_MAX ? 0 : oldest_ns;
}

/* Count the listed requests, direct or routed, that began in the period. */
static struct scores
count_listed(const struct change *change, bool direct, int64_t period_ms)
{
	const struct healer *healer = change->healer;
	int64_t start_ns = get_start_ns(change->backend, period_ms), since_ns;
	const struct drover_request_row *request;
	struct scores results = { .served = 0 };

	if (healer->requests == NULL)
		return results;
	since_ns = direct ? get_complete_since_ns(healer,
	    change->backend->row->node) : 0;
	TABLE_IMAGE_EACH(request, healer->requests) {
		if (!is_sent_to(request, change->backend) ||
		    request_is_direct(request) != direct ||
		    request->started < start_ns ||
		    run_time_end_ns(request) < since_ns ||
		    request_is_routine(request) ||
		    was_failing(change, request->model))
			continue;
		if (request->state == DROVER_REQUEST_STATE_FAILED)
			results.failed++;
		if (request->state == DROVER_REQUEST_STATE_DONE) {
			results.served += request->status < 400;
			results.failed += request->status >= 500;
		}
	}
	return results;
}

/* Count the results since the backend returned to service. */
static struct scores
count_results(const struct change *change)
{
	const struct row_step *check = find_step(change,
	    OPERATION_ROLLOUT_CHECK);
	struct scores routed, direct;

	if (check == NULL)
		return (struct scores){ .served = 0 };
	routed = count_routed(change, check);
	direct = count_listed(change, true,
	    shared_time_ms(change->healer->shared) - check->end_ms);
	return (struct scores){ routed.served + direct.served,
		routed.failed + direct.failed };
}

/* Allow for the former share of failures, and two standard deviations. */
static bool
fails_more(const struct change *change, struct scores results)
{
	double share = (double)MIN(change->baseline.value[
	    MEASUREMENT_FAILED_BEFORE], 1000000) / 1e6;
	double count = (double)(results.served + results.failed);

	return results.failed >= VERIFY_FAILED_WORSE &&
	    (double)results.failed > count * (share +
	    VERIFY_FAILED_PERCENT / 100.0) +
	    2 * sqrt(count * share * (1 - share));
}

static void
describe_results(struct healer *healer, const struct row_plan *plan,
    struct scores results)
{
	str_fmt(healer->text, sizeof(healer->text), "%" PRId64 " of %" PRId64
	    " client requests to %s failed after the change", results.failed,
	    results.served + results.failed, plan->target);
}

/* A few requests cannot show that every request fails. */
static double
get_failed_share(struct scores results)
{
	return (double)results.failed /
	    (double)(results.served + results.failed + 1);
}

void
regression_add_baseline(const struct healer *healer,
    const struct cluster_state *state, const struct service_backend *backend,
    struct measurements *set)
{
	const struct change change = { .healer = healer, .state = state,
		.backend = backend };
	double share = fmax(backend->row->failing / 100,
	    fmax(get_failed_share(count_listed(&change, true, BASELINE_MS)),
	    get_failed_share(count_listed(&change, false, BASELINE_MS))));
	const struct row_fault *fault;
	int64_t faults = 0;

	STATE_EACH(fault, state, FAULT)
		faults += fault->end_ms == 0 &&
		    concerns_backend(healer, state, fault, backend);
	measurements_set(set, MEASUREMENT_FAULTS_BEFORE, faults);
	measurements_set(set, MEASUREMENT_FAILED_BEFORE,
	    (int64_t)(1e6 * share));
}

void
regression_add_counters(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan,
    struct measurements *set)
{
	const struct change change = get_change(healer, state, plan);
	struct counters sum;

	if (change.backend == NULL || !sum_routes(&change, &sum))
		return;
	measurements_set(set, MEASUREMENT_ROUTED, sum.sent);
	measurements_set(set, MEASUREMENT_ROUTED_FAILED, sum.failed);
}

static bool
is_worse(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct change change = get_change(healer, state, plan);
	const struct row_fault *fault;
	struct scores results;

	if (change.backend == NULL)
		return false;
	fault = find_new_fault(&change);
	if (fault != NULL || has_crashed(&change)) {
		str_fmt(healer->text, sizeof(healer->text),
		    "%s developed %s after the change", plan->target,
		    fault_kind_find(fault != NULL ? (unsigned int)fault->class :
		    FAULT_BACKEND_CRASH)->name);
		return true;
	}
	results = count_results(&change);
	if (!fails_more(&change, results))
		return false;
	describe_results(healer, plan, results);
	return true;
}

bool
regression_find(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_plan *other;

	STATE_EACH(other, state, PLAN)
		if (plan_shares_rollout(other, plan) &&
		    (other->state == PLAN_STATE_SUCCEEDED ||
		    other->state == PLAN_STATE_VERIFYING) &&
		    is_worse(healer, state, other))
			return true;
	return false;
}

/* Return whether clients have lately sent requests that the backend can get. */
static bool
expects_clients(const struct change *change)
{
	const struct healer *healer = change->healer;
	int64_t start_ns = get_start_ns(change->backend, TRAFFIC_MS +
	    shared_time_ms(healer->shared) - change->plan->proposed_ms);
	const struct drover_request_row *request;

	if (healer->requests == NULL)
		return false;
	TABLE_IMAGE_EACH(request, healer->requests) {
		if (run_time_end_ns(request) < start_ns ||
		    request_is_routine(request))
			continue;
		if (is_sent_to(request, change->backend) ||
		    (!request_is_direct(request) && request->model[0] != '\0' &&
		    replica_find(change->backend->indexed, request->model) !=
		    NULL))
			return true;
	}
	return false;
}

/*
 * The first backend is watched for the whole time, because some versions fail
 * only after a while.  It stays under watch while the others are changed.
 */
static bool
needs_more_requests(const struct change *change, struct scores results)
{
	const struct row_plan *plan = change->plan;

	if (shared_time_ms(change->healer->shared) - plan->acted_ms >=
	    REGRESSION_WATCH_MS)
		return false;
	if (results.served + results.failed == 0)
		return expects_clients(change);
	return plan->series_id == 0 || results.failed > 0 ||
	    results.served < REGRESSION_SERVED_MIN;
}

enum plan_verdict
regression_watch(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct change change = get_change(healer, state, plan);
	struct scores results;

	if (change.backend == NULL)
		return PLAN_VERDICT_NONE;
	results = count_results(&change);
	if (needs_more_requests(&change, results))
		return PLAN_VERDICT_NONE;
	if (results.served + results.failed == 0) {
		str_add(healer->text, sizeof(healer->text),
		    ", but drover has seen no client request");
		return PLAN_VERDICT_HELPED;
	}
	describe_results(healer, plan, results);
	/* Rare clients must not lose their backends one after another. */
	return results.served == 0 &&
	    change.baseline.value[MEASUREMENT_FAILED_BEFORE] == 0 ?
	    PLAN_VERDICT_WORSE : PLAN_VERDICT_HELPED;
}
