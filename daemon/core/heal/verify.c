#include "core/heal/verify.h"
#include "lib/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/table_image.h"
#include "detect/fault.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/fault.h"
#include "rules/strategy.h"
#include "rules/target.h"

#define MAJOR	3

/* Check whether a step touched the fault's target, or a resource it needs. */
static bool
step_can_cause(const struct row_step *step, const struct row_fault *fault)
{
	bool same_node = strcmp(fault->node, step->node) == 0;

	if (step->state == STEP_STATE_WAITING ||
	    step->state == STEP_STATE_CANCELLED)
		return false;
	/* A retried step has only the start of its latest attempt. */
	if (step->attempt <= 1 && fault->since_ms < step->begin_ms)
		return false;
	switch (step->operation) {
	case OPERATION_WATCH:
	case OPERATION_DRILL_OBSERVE:
	case OPERATION_MODEL_BENCH:
	case OPERATION_LEADER_TRANSFER:
		return false;
	case OPERATION_DISK_CLEAN:
		return same_node && (fault->class == FAULT_MODEL_MISSING ||
		    fault->class == FAULT_MODEL_DAMAGED ||
		    fault->class == FAULT_MODEL_FAILING);
	case OPERATION_MODEL_PULL:
	case OPERATION_MODEL_REPAIR:
		if (same_node && fault->class == FAULT_DISK_FULL)
			return true;
		break;
	case OPERATION_BACKEND_RESTART:
	case OPERATION_SETTINGS_RESTORE:
	case OPERATION_MODEL_LOAD:
	case OPERATION_MODEL_KEEP:
	case OPERATION_TUNE_TRY:
		if (same_node && fault->class == FAULT_NODE_MEM)
			return true;
		break;
	default:
		break;
	}
	/* A reboot or a GPU reset is expected to unload the models. */
	if (strcmp(step->target, fault->node) == 0)
		return fault->class != FAULT_MODEL_MISSING;
	return strcmp(step->target, fault->target) == 0;
}

/* Return the replica in a slot if it is on the node or backend, or NULL. */
static const struct drover_model_row *
replica_on(const struct table_image *replicas, size_t slot, const char *target)
{
	const struct drover_model_row *replica =
	    (const void *)replicas->rows[slot].row;
	char backend[TARGET_BYTES];

	if (replica == NULL)
		return NULL;
	target_of_backend(backend, replica->node, replica->backend);
	return strcmp(backend, target) == 0 ||
	    strcmp(replica->node, target) == 0 ? replica : NULL;
}

/* Check whether the fault is an overload by requests that the plan diverted. */
static bool
is_shifted_load(const struct table_image *replicas, const struct row_plan *plan,
    const struct row_fault *fault)
{
	const struct strategy_effect *effect = strategy_effect(plan->strategy);
	const struct drover_model_row *from, *to;
	size_t i, j;

	if (replicas == NULL || effect == NULL ||
	    effect->takes == STRATEGY_TAKES_NOTHING ||
	    (fault->class != FAULT_CAP_SATURATED &&
	    fault->class != FAULT_CAP_KVPRESSURE &&
	    fault->class != FAULT_BACKEND_SLOW))
		return false;
	for (i = 0; i < replicas->slots; i++) {
		to = replica_on(replicas, i, fault->target);
		if (to == NULL || to->state == DROVER_MODEL_STATE_STORED)
			continue;
		for (j = 0; j < replicas->slots; j++) {
			from = replica_on(replicas, j,
			    effect->takes == STRATEGY_TAKES_NODE ? plan->node :
			    plan->target);
			if (from != NULL &&
			    model_name_compare(from->name, to->name) == 0)
				return true;
		}
	}
	return false;
}

static bool
plan_can_cause(const struct cluster_state *state, const struct row_plan *plan,
    const struct verify_facts *facts, const struct row_fault *fault)
{
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (step_can_cause(step, fault))
			return true;
	return is_shifted_load(facts->replicas, plan, fault);
}

/* A fault can get a plan or be escalated while the steps that caused it run. */
static bool
is_confirmed(const struct row_fault *fault)
{
	return fault_is_live(fault->state) && fault->end_ms == 0 &&
	    fault->state != FAULT_STATE_SUSPECTED &&
	    fault->state != FAULT_STATE_SILENCED;
}

/*
 * Find a new major fault that the plan may have caused.  Detection takes time,
 * so a fault that was recorded after the start may have begun before it.
 */
static const struct row_fault *
find_new_fault(const struct cluster_state *state, const struct row_plan *plan,
    const struct verify_facts *facts)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if (fault->id != plan->fault && fault->severity >= MAJOR &&
		    is_confirmed(fault) && fault->first_ms > plan->start_ms &&
		    fault->since_ms > plan->start_ms &&
		    plan_can_cause(state, plan, facts, fault))
			return fault;
	return NULL;
}

static int64_t
get_time_limit(const struct row_plan *plan)
{
	const struct strategy *strategy = strategy_find(
	    (unsigned int)plan->strategy);

	if (strategy_has(plan->strategy, TRAIT_WAITS))
		return VERIFY_WATCH_MS;
	return VERIFY_LIMIT_MS + (strategy == NULL ? 0 : strategy->duration_ms);
}

/* The time limit starts when models are loaded and detectors are ready. */
static bool
is_overdue(struct verify *verify, const struct row_plan *plan,
    const struct verify_facts *facts)
{
	if ((facts->loads || facts->unchecked) &&
	    facts->cluster_ms - plan->acted_ms < VERIFY_LOAD_MS)
		verify->deferred_ms = facts->cluster_ms;
	return facts->cluster_ms - MAX(verify->deferred_ms, plan->acted_ms) >
	    get_time_limit(plan);
}

static enum plan_verdict
blame_failures(const struct verify *verify, enum plan_verdict verdict,
    char why[257])
{
	const struct verify_clients *total = &verify->total;

	/* Some failed requests may have arrived before the plan acted. */
	str_fmt(why, 257, "%" PRId64 " of %" PRId64 " client requests failed "
	    "after the plan acted", total->failed,
	    total->requests > total->failed ? total->requests : total->failed);
	return verdict;
}

static enum plan_verdict
no_effect(const struct row_plan *plan, const struct verify_facts *facts,
    char why[257])
{
	const char *persists = plan->class == FAULT_MODEL_OFFGPU ?
	    "the model is not back in GPU memory" : "the fault persists";

	if (facts->stands)
		str_clip(why, 257, persists);
	else if (facts->unchecked)
		str_clip(why, 257, "the node's detectors keep restarting");
	else if (!facts->answers)
		str_clip(why, 257, "the backend does not respond");
	else
		str_clip(why, 257,
		    "the backend responds but produces no output");
	return PLAN_VERDICT_NO_EFFECT;
}

static const char *
describe_success(const struct row_plan *plan, const struct verify_facts *facts)
{
	if (strategy_relieves(plan->strategy))
		return "another node now serves the models";
	if (strategy_isolates(plan->strategy))
		return "the target is out of service until an operator "
		    "repairs it";
	if (facts->unverified)
		return "not verified: the symptom has gone, but drover has "
		    "seen no valid response yet";
	if (facts->untestable)
		return "not verified: the backend responds, but no request has "
		    "tested it";
	return plan->class ? "the fault has cleared" : "the target is healthy";
}

/* Add the requests since the previous check. */
static void
count_clients(struct verify *verify, const struct verify_clients *now)
{
	int64_t requests = now->requests - verify->counters.requests;
	int64_t failed = now->failed - verify->counters.failed;

	/* Ignore jumps caused by a router restart or a new model. */
	if (now->sources == verify->counters.sources && requests >= 0 &&
	    failed >= 0) {
		verify->window.requests += requests;
		verify->window.failed += failed;
		verify->total.requests += requests;
		verify->total.failed += failed;
	}
	verify->counters = *now;
}

/*
 * Close a window in which the target looked healthy, and return true if client
 * requests succeeded too.  After failures, a window without requests does not
 * prove a recovery.
 */
static bool
clients_are_served(struct verify *verify)
{
	const struct verify_clients *window = &verify->window;

	if (100 * window->failed > VERIFY_FAILED_PERCENT * window->requests)
		verify->failing = true;
	else if (window->requests > 0)
		verify->failing = false;
	return !verify->failing;
}

/*
 * Return true if the backend responded and has since been down for long enough
 * to rule out stale samples and a restart by its service unit.
 */
static bool
has_ended(struct verify *verify, const struct row_plan *plan,
    const struct verify_facts *facts)
{
	if (facts->answers || facts->proven)
		verify->answered = true;
	if (!facts->gone || !verify->answered ||
	    strategy_isolates(plan->strategy) ||
	    strategy_relieves(plan->strategy))
		verify->gone_ms = -1;
	else if (verify->gone_ms < 0)
		verify->gone_ms = facts->now_ms;
	return verify->gone_ms >= 0 &&
	    facts->now_ms - verify->gone_ms >= facts->gap_ms;
}

/*
 * Return true if the backend worked after the plan acted, and has crashed or
 * hung since.  If it fails again at once, its finding never ends, so only time
 * can tell that finding from a stale one.
 */
static bool
has_relapsed(struct verify *verify, const struct verify_facts *facts)
{
	const struct verify_outage *outage = &facts->outage;

	verify->worked |= outage->worked;
	verify->was_clear |= outage->is_clear;
	if (!outage->is_mute || !verify->worked)
		verify->mute_ms = -1;
	else if (verify->mute_ms < 0)
		verify->mute_ms = facts->now_ms;
	if (!verify->worked)
		return false;
	return outage->is_new || (outage->hangs && verify->was_clear) ||
	    (verify->mute_ms >= 0 &&
	    facts->now_ms - verify->mute_ms >= facts->gap_ms);
}

static enum plan_verdict
blame_relapse(struct verify *verify, char why[257])
{
	verify->relapsed = true;
	str_clip(why, 257, "the backend worked, and then failed again");
	return PLAN_VERDICT_NO_EFFECT;
}

/* Record a check.  Start afresh for another plan, or after missed checks. */
static void
record_check(struct verify *verify, const struct row_plan *plan,
    const struct verify_facts *facts)
{
	bool missed_checks = facts->now_ms - verify->checked_ms > facts->gap_ms;

	if (verify->plan != plan->id || missed_checks)
		*verify = (struct verify){ .plan = plan->id, .good_ms = -1,
			.gone_ms = -1, .mute_ms = -1,
			.counters = facts->clients };
	verify->relapsed = false;
	verify->checked_ms = facts->now_ms;
	if (verify->good_ms < 0)
		verify->window = (struct verify_clients){ .requests = 0 };
	count_clients(verify, &facts->clients);
}

static enum plan_verdict
blame_new_fault(const struct row_fault *fault, char why[257])
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	str_fmt(why, 257, "%s developed %s after the plan started",
	    fault->target, kind == NULL ? "another fault" : kind->name);
	return PLAN_VERDICT_WORSE;
}

/* A plan that only routes around its target is not expected to repair it. */
static bool
target_is_as_planned(const struct row_plan *plan,
    const struct verify_facts *facts)
{
	if (strategy_isolates(plan->strategy) ||
	    strategy_relieves(plan->strategy))
		return true;
	return !facts->stands && !facts->unchecked && facts->answers &&
	    facts->canaries;
}

static bool
window_is_complete(const struct verify *verify,
    const struct verify_facts *facts)
{
	if (verify->good_ms < 0)
		return false;
	return facts->delivered ||
	    facts->now_ms - verify->good_ms >= VERIFY_DWELL_MS;
}

/* Judge a complete window by its requests, or else start another window. */
static enum plan_verdict
judge_window(struct verify *verify, const struct row_plan *plan,
    const struct verify_facts *facts, char why[257])
{
	if (clients_are_served(verify)) {
		str_clip(why, 257, describe_success(plan, facts));
		return PLAN_VERDICT_HELPED;
	}
	if (strategy_isolates(plan->strategy) &&
	    verify->total.failed >= VERIFY_FAILED_WORSE)
		return blame_failures(verify, PLAN_VERDICT_WORSE, why);
	if (is_overdue(verify, plan, facts))
		return blame_failures(verify, PLAN_VERDICT_NO_EFFECT, why);
	verify->good_ms = facts->now_ms;
	verify->window = (struct verify_clients){ .requests = 0 };
	return PLAN_VERDICT_NONE;
}

enum plan_verdict
verify_judge_plan(struct verify *verify, const struct cluster_state *state,
    const struct row_plan *plan, const struct verify_facts *facts,
    char why[257])
{
	const struct row_fault *new_fault = find_new_fault(state, plan, facts);
	bool must_watch_longer = facts->watch_ms > 0 &&
	    facts->cluster_ms - plan->acted_ms < facts->watch_ms;
	enum plan_verdict verdict;

	record_check(verify, plan, facts);
	if (new_fault != NULL)
		return blame_new_fault(new_fault, why);
	if (has_relapsed(verify, facts))
		return blame_relapse(verify, why);

	if (!target_is_as_planned(plan, facts))
		verify->good_ms = -1;
	else if (verify->good_ms < 0)
		verify->good_ms = facts->now_ms;
	if (must_watch_longer)
		return PLAN_VERDICT_NONE;

	if (window_is_complete(verify, facts)) {
		verdict = judge_window(verify, plan, facts, why);
		if (verdict != PLAN_VERDICT_NONE)
			return verdict;
	}
	if (has_ended(verify, plan, facts)) {
		if (verify->worked)
			return blame_relapse(verify, why);
		str_fmt(why, 257, "the backend responded and then exited");
		return PLAN_VERDICT_NO_EFFECT;
	}
	if (is_overdue(verify, plan, facts) && verify->good_ms < 0)
		return no_effect(plan, facts, why);
	return PLAN_VERDICT_NONE;
}
