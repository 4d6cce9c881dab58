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

#define BLAMES_MAX	64

enum proof {
	PROOF_NONE,
	/* It may come from direct requests or a log alone. */
	PROOF_LOGGED,
	/* It comes from polls, routed requests or canaries. */
	PROOF_CONFIRMED
};

/* A cached result of request_view_blame(), which scans all requests. */
struct culprit {
	const struct row_fault		*fault;
	const struct service_backend	*backend;
};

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

/* The results since a backend returned to service. */
struct all_scores {
	struct scores	routed, all;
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
 * Return whether the fault harms the backend's clients, and a new version can
 * have caused it.  Overload is excluded, because the rollout shifts the load.
 */
static bool
concerns_backend(const struct row_fault *fault,
    const struct service_backend *backend)
{
	if (strcmp(fault->target, backend->target) != 0)
		return false;
	return fault_group_family(fault->class) == FAULT_FAMILY_SERVER ||
	    fault->class == FAULT_BACKEND_OOM ||
	    fault->class == FAULT_BACKEND_UNSTABLE ||
	    fault->class == FAULT_CLIENTS_REFUSED ||
	    (fault->class == FAULT_MODEL_OFFGPU &&
	    fault->severity >= DROVER_SEVERITY_MAJOR);
}

/* Return whether a requests.failing fault is attributed to the backend. */
static bool
is_blamed(const struct change *change, const struct row_fault *fault,
    struct culprit blames[BLAMES_MAX])
{
	struct culprit *blame = &blames[fault->id % BLAMES_MAX];

	if (fault->class != FAULT_REQUESTS_FAILING)
		return false;
	if (blame->fault != fault)
		*blame = (struct culprit){ fault,
			request_view_blame(change->healer,
			healer_get_service(change->healer, change->state),
			fault) };
	return blame->backend == change->backend;
}

/*
 * Return whether the fault was active when the plan was proposed.  A fault that
 * recurs reuses its row, so its first occurrence alone does not show that.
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

/*
 * Return the time from which a fault counts.  The restart itself interrupts the
 * service, but it also loads the models, which can reveal other faults.
 */
static int64_t
get_onset_ms(const struct row_step *restart, const struct row_fault *fault)
{
	switch (fault->class) {
	case FAULT_BACKEND_CRASH:
	case FAULT_BACKEND_EMPTY:
	case FAULT_BACKEND_STUCK:
	case FAULT_MODEL_FAILING:
	case FAULT_MODEL_MISSING:
	case FAULT_REQUESTS_FAILING:
		return restart->end_ms;
	default:
		return restart->begin_ms;
	}
}

/*
 * The blame for failing requests falls on the only replica that is up, even if
 * another one has caused them, so the backend must have failures of its own.
 */
static enum proof
weigh_fault(const struct change *change, const struct row_fault *fault,
    const struct all_scores *outcome, struct culprit blames[BLAMES_MAX])
{
	if (outcome->all.failed > 0 && is_blamed(change, fault, blames))
		return outcome->routed.failed > 0 ? PROOF_CONFIRMED :
		    PROOF_LOGGED;
	if (!concerns_backend(fault, change->backend))
		return PROOF_NONE;
	return fault_group_family(fault->class) == FAULT_FAMILY_SERVER ?
	    PROOF_CONFIRMED : PROOF_LOGGED;
}

/* Return the strongest evidence of a new fault, and store its class. */
static enum proof
find_new_fault(const struct change *change, const struct all_scores *outcome,
    struct culprit blames[BLAMES_MAX], int64_t *class)
{
	const struct row_step *restart = find_step(change,
	    OPERATION_BACKEND_RESTART);
	int64_t now_ms = shared_time_ms(change->healer->shared);
	enum proof strongest = PROOF_NONE, evidence;
	const struct row_fault *fault;

	STATE_EACH(fault, change->state, FAULT) {
		if (restart == NULL || is_older(change, fault) ||
		    fault->since_ms < get_onset_ms(restart, fault))
			continue;
		evidence = weigh_fault(change, fault, outcome, blames);
		if (evidence > strongest && has_lasted(fault, now_ms)) {
			strongest = evidence;
			*class = fault->class;
		}
	}
	return strongest;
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
		    concerns_backend(fault, change->backend))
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

/* Return the results between two readings of the counters. */
static struct scores
subtract_counters(struct counters now, struct counters then)
{
	int64_t failed = now.failed - then.failed;

	return (struct scores){ .failed = failed,
		.served = MAX(now.sent - then.sent - failed - now.in_flight,
		0) };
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
			oldest_ns = MIN(oldest_ns, request_end_ns(request));
			count++;
		}
	return count < ROUTER_REQUESTS_MAX ? 0 : oldest_ns;
}

/*
 * Add the listed requests, direct or routed, that began in the period and are
 * not in the sum yet.  An unknown result is neither a success nor a failure.
 */
static void
add_listed(struct direct_results *sum, const struct change *change, bool direct,
    int64_t period_ms)
{
	const struct direct_results old = *sum;
	const struct healer *healer = change->healer;
	int64_t start_ns = get_start_ns(change->backend, period_ms), since_ns;
	const struct drover_request_row *request;
	int64_t end_ns;

	if (healer->requests == NULL)
		return;
	since_ns = direct ? get_complete_since_ns(healer,
	    change->backend->row->node) : 0;
	TABLE_IMAGE_EACH(request, healer->requests) {
		if (!request_is_on(request, change->backend) ||
		    request_is_direct(request) != direct ||
		    request->started < start_ns ||
		    request_end_ns(request) < since_ns ||
		    request_is_routine(request) ||
		    was_failing(change, request->model))
			continue;
		end_ns = request_end_ns(request);
		if (request->state == DROVER_REQUEST_STATE_FAILED ||
		    (request->state == DROVER_REQUEST_STATE_DONE &&
		    request->status >= 500)) {
			sum->failed += end_ns > old.failed_ns;
			sum->failed_ns = MAX(sum->failed_ns, end_ns);
		} else if (request->state == DROVER_REQUEST_STATE_DONE &&
		    request->status < 400) {
			sum->served += end_ns > old.served_ns;
			sum->served_ns = MAX(sum->served_ns, end_ns);
		}
	}
}

static struct scores
get_scores(const struct direct_results *results)
{
	return (struct scores){ results->served, results->failed };
}

static struct scores
count_listed(const struct change *change, bool direct, int64_t period_ms)
{
	struct direct_results sum = { .plan = 0 };

	add_listed(&sum, change, direct, period_ms);
	return get_scores(&sum);
}

static int64_t
get_age_ms(const struct change *change, const struct row_step *step)
{
	return shared_time_ms(change->healer->shared) - step->end_ms;
}

/*
 * The sums fall if the router restarts or a model's route disappears.  They
 * then show nothing about the period, so only the listed requests remain.
 */
static struct scores
count_routed(const struct change *change, const struct row_step *check)
{
	struct measurements stored = measurements_decode(check->measurements);
	struct counters now, then = { .sent = stored.value[MEASUREMENT_ROUTED],
		.failed = stored.value[MEASUREMENT_ROUTED_FAILED] };

	if (!stored.has[MEASUREMENT_ROUTED] || !sum_routes(change, &now))
		return (struct scores){ .served = 0 };
	if (now.sent < then.sent || now.failed < then.failed)
		return count_listed(change, false, get_age_ms(change, check));
	return subtract_counters(now, then);
}

static struct all_scores
count_outcome(struct healer *healer, const struct change *change)
{
	struct direct_results *direct = &healer->direct[change->plan->id %
	    HEALER_ROLLOUTS_MAX];
	const struct row_step *check = find_step(change,
	    OPERATION_ROLLOUT_CHECK);
	struct scores routed;

	if (check == NULL)
		return (struct all_scores){ .all.served = 0 };
	routed = count_routed(change, check);
	if (direct->plan != change->plan->id)
		*direct = (struct direct_results){ .plan = change->plan->id };
	add_listed(direct, change, true, get_age_ms(change, check));
	return (struct all_scores){ routed, { routed.served + direct->served,
		routed.failed + direct->failed } };
}

/* Allow for the former share of failures, and two standard deviations. */
static bool
exceeds_share(struct scores results, double share)
{
	double count = (double)(results.served + results.failed);

	return results.failed >= VERIFY_FAILED_WORSE &&
	    (double)results.failed > count * (share +
	    VERIFY_FAILED_PERCENT / 100.0) +
	    2 * sqrt(count * share * (1 - share));
}

static bool
fails_more(const struct change *change, struct scores results)
{
	return exceeds_share(results, (double)MIN(change->baseline.value[
	    MEASUREMENT_FAILED_BEFORE], 1000000) / 1e6);
}

static void
describe_results(struct healer *healer, const struct row_plan *plan,
    struct scores results)
{
	str_fmt(healer->text, sizeof(healer->text), "%" PRId64 " of %" PRId64
	    " client requests to %s failed after the change", results.failed,
	    results.served + results.failed, plan->target);
}

/* The extra request keeps a small sample from giving a share of 100%. */
static double
get_failed_share(struct scores results)
{
	return (double)results.failed /
	    (double)(results.served + results.failed + 1);
}

void
regression_count_direct(struct direct_results *results,
    const struct healer *healer, const struct service_backend *backend,
    int64_t period_ms)
{
	add_listed(results, &(struct change){ .healer = healer,
	    .backend = backend }, true, period_ms);
}

bool
regression_compare_direct(const struct direct_results *before,
    const struct direct_results *after)
{
	return exceeds_share(get_scores(after),
	    get_failed_share(get_scores(before)));
}

/* Only the router's counters include the failures that a retry has hidden. */
static double
get_baseline_share(const struct change *change)
{
	double share = fmax(
	    get_failed_share(count_listed(change, true, BASELINE_MS)),
	    get_failed_share(count_listed(change, false, BASELINE_MS)));
	struct counters sum;

	(void)sum_routes(change, &sum);
	return fmax(share, get_failed_share(subtract_counters(sum,
	    (struct counters){ .sent = 0 })));
}

void
regression_add_baseline(const struct healer *healer,
    const struct cluster_state *state, const struct service_backend *backend,
    struct measurements *set)
{
	const struct row_plan plan = {
		.proposed_ms = shared_time_ms(healer->shared) };
	struct change change = { .healer = healer, .state = state,
		.plan = &plan, .backend = backend };
	struct culprit blames[BLAMES_MAX] = { { .fault = NULL } };
	const struct row_fault *fault;
	int64_t faults = 0;

	STATE_EACH(fault, state, FAULT)
		faults += fault->end_ms == 0 &&
		    (concerns_backend(fault, backend) ||
		    is_blamed(&change, fault, blames));
	measurements_set(set, MEASUREMENT_FAULTS_BEFORE, faults);
	/* Omit the models that the later results omit; see was_failing(). */
	change.baseline = *set;
	measurements_set(set, MEASUREMENT_FAILED_BEFORE,
	    (int64_t)(1e6 * get_baseline_share(&change)));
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
has_failed_canary(const struct change *change)
{
	const struct drover_backend_row *row = change->backend->row;

	return (row->canary == DROVER_CANARY_FAILED ||
	    row->canary == DROVER_CANARY_WRONG) && row->canary_ended >=
	    get_start_ns(change->backend,
	    shared_time_ms(change->healer->shared) - change->plan->acted_ms);
}

/* Look for a regression.  If there is one, describe it in healer->text. */
static enum proof
weigh_change(struct healer *healer, const struct change *change,
    const struct all_scores *outcome, struct culprit blames[BLAMES_MAX])
{
	int64_t class = FAULT_BACKEND_CRASH;
	enum proof evidence = has_crashed(change) ? PROOF_CONFIRMED :
	    find_new_fault(change, outcome, blames, &class);

	if (evidence != PROOF_CONFIRMED &&
	    fails_more(change, outcome->routed)) {
		describe_results(healer, change->plan, outcome->routed);
		return PROOF_CONFIRMED;
	}
	if (evidence != PROOF_NONE) {
		str_fmt(healer->text, sizeof(healer->text),
		    "%s developed %s after the change", change->plan->target,
		    fault_kind_find((unsigned int)class)->name);
		return evidence;
	}
	if (!fails_more(change, outcome->all))
		return PROOF_NONE;
	describe_results(healer, change->plan, outcome->all);
	return PROOF_LOGGED;
}

bool
regression_find(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct culprit blames[BLAMES_MAX] = { { .fault = NULL } };
	const struct row_plan *other;
	struct all_scores outcome;
	struct change change;

	STATE_EACH(other, state, PLAN) {
		if (!plan_shares_rollout(other, plan) ||
		    other->state != PLAN_STATE_SUCCEEDED)
			continue;
		change = get_change(healer, state, other);
		if (change.backend == NULL)
			continue;
		outcome = count_outcome(healer, &change);
		if (weigh_change(healer, &change, &outcome, blames) !=
		    PROOF_NONE)
			return true;
	}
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
		if (request_end_ns(request) < start_ns ||
		    request_is_routine(request))
			continue;
		if (request_is_on(request, change->backend) ||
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

/* Conclude a watch that has shown no clear regression. */
static enum proof
weigh_watch(struct healer *healer, const struct change *change,
    const struct all_scores *outcome)
{
	if (outcome->all.served + outcome->all.failed == 0) {
		str_add(healer->text, sizeof(healer->text),
		    ", but no client request has confirmed that");
		return PROOF_NONE;
	}
	describe_results(healer, change->plan, outcome->all);
	/* With little traffic, it suffices that every request has failed. */
	if (outcome->all.served > 0 ||
	    change->baseline.value[MEASUREMENT_FAILED_BEFORE] >=
	    (int64_t)VERIFY_FAILED_PERCENT * 10000)
		return PROOF_NONE;
	return outcome->routed.failed > 0 ? PROOF_CONFIRMED :
	    PROOF_LOGGED;
}

enum regression_result
regression_watch(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, bool is_healthy)
{
	const struct change change = get_change(healer, state, plan);
	struct culprit blames[BLAMES_MAX] = { { .fault = NULL } };
	struct all_scores outcome;
	enum proof evidence;
	bool is_over;

	if (change.backend == NULL)
		return REGRESSION_PENDING;
	outcome = count_outcome(healer, &change);
	evidence = weigh_change(healer, &change, &outcome, blames);
	is_over = is_healthy && !needs_more_requests(&change, outcome.all);
	if (is_over && evidence == PROOF_NONE)
		evidence = weigh_watch(healer, &change, &outcome);
	if (evidence == PROOF_CONFIRMED ||
	    (evidence == PROOF_LOGGED && has_failed_canary(&change)))
		return REGRESSION_CONFIRMED;
	if (!is_over)
		return REGRESSION_PENDING;
	return evidence == PROOF_NONE ? REGRESSION_NONE : REGRESSION_LOGGED;
}
