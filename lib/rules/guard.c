#include <string.h>

#include "lib/util.h"
#include "rules/absence.h"
#include "rules/apply.h"
#include "rules/batch.h"
#include "rules/drains.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/plan_rate.h"
#include "rules/plan_work.h"
#include "rules/rollback.h"
#include "rules/strategy.h"
#include "rules/target.h"

static const struct guard_result passed = { GUARD_NONE, 0, 0 };

static struct guard_result
denied(enum guard_number guard, int64_t have, int64_t need)
{
	return (struct guard_result){ guard, have, need };
}

static bool
has_clusters(const struct guard_case *input)
{
	return state_meta(input->state)->feature_level >=
	    FEATURE_CLUSTERS;
}

static bool
has_operation(const struct guard_case *input, enum operation_number number)
{
	size_t i;

	for (i = 0; i < input->count; i++)
		if (input->steps[i].operation == (int64_t)number &&
		    input->steps[i].undo_of == 0)
			return true;
	return false;
}

static bool
is_disruptive(const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);

	return step->undo_of == 0 && operation != NULL && operation->disruptive;
}

static bool
disrupts(const struct guard_case *input)
{
	size_t i;

	for (i = 0; i < input->count; i++)
		if (is_disruptive(&input->steps[i]))
			return true;
	return false;
}

/*
 * Return whether the plan takes serving capacity away.  Repairing a node's Raft
 * log is disruptive, but leaves its backends in service.
 */
static bool
removes_slots(const struct guard_case *input)
{
	return disrupts(input) && !has_operation(input,
	    OPERATION_REPLICA_REPAIR);
}

/* Return whether a step stops a node or its Raft member. */
static bool
stops_a_node(const struct guard_case *input)
{
	return has_operation(input, OPERATION_NODE_REBOOT) ||
	    has_operation(input, OPERATION_NODE_FENCE) ||
	    has_operation(input, OPERATION_NODE_SUSPEND) ||
	    has_operation(input, OPERATION_REPLICA_REPAIR);
}

/*
 * Return whether a plan counts as disruptive.  A dispensable plan on a node
 * that is down does not, so that it cannot block repairs.  Neither does the
 * restart of a dead server, until a rollback may stop that server again.
 */
static bool
plan_disrupts(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_node *node = state_node(state, plan->node);
	const struct row_step *step;
	int64_t n;

	if (strategy_has(plan->strategy, TRAIT_DISPENSABLE) &&
	    node != NULL && node->state == NODE_DOWN)
		return false;
	if (batch_includes(plan) && plan->state != PLAN_STATE_ROLLING_BACK)
		return false;
	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (is_disruptive(step))
			return true;
	return rollback_is_disrupting(state, plan);
}

const char *
guard_last_copy(const struct entry *entry)
{
	const struct entry_fact *fact, *target;
	size_t i;

	for (i = 0; i < entry->fact_count; i++) {
		fact = &entry->facts[i];
		target = fact->number != FACT_READY_AFTER ||
		    fact->value > 0 ? NULL : entry_fact(entry,
		    FACT_TARGET_SLOTS, fact->subject);
		if (target != NULL && target->value > 0)
			return fact->subject;
	}
	return NULL;
}

/*
 * Return whether another plan is unloading a replica of one of the target's
 * models.  The remaining capacity is unknown until it finishes.
 */
static bool
is_unloaded_elsewhere(const struct guard_case *input)
{
	const struct row_plan *plan;

	STATE_EACH(plan, input->state, PLAN)
		if (plan->id != input->plan->id && plan_is_asked(plan) &&
		    strategy_has(plan->strategy, TRAIT_UNLOADS) &&
		    plan_is_acting(plan->state) && entry_fact(input->entry,
		    FACT_READY_AFTER, plan->device) != NULL)
			return true;
	return false;
}

bool
guard_risks_last_replica(const struct guard_case *input)
{
	return guard_last_copy(input->entry) != NULL ||
	    is_unloaded_elsewhere(input);
}

/*
 * A plan that an operator requested must leave one ready replica of each model,
 * unless the operator confirmed it by typing the target's name.
 */
static struct guard_result
check_last_replica(const struct guard_case *input)
{
	if (!removes_slots(input) ||
	    strcmp(input->plan->policy, PLAN_FORCED) == 0)
		return passed;
	return guard_risks_last_replica(input) ?
	    denied(GUARD_MIN_READY, 0, 1) : passed;
}

/*
 * A target with no ready slots may be repaired even if the model is below its
 * minimum, because the repair removes no capacity (kubernetes#72320).
 */
static struct guard_result
check_min_ready(const struct guard_case *input)
{
	const struct entry *entry = input->entry;
	const struct entry_fact *fact, *after, *target;
	size_t i;

	if (plan_is_asked(input->plan))
		return check_last_replica(input);
	for (i = 0; removes_slots(input) && i < entry->fact_count; i++) {
		fact = &entry->facts[i];
		if (fact->number != FACT_SLOTS_NEEDED)
			continue;
		after = entry_fact(entry, FACT_READY_AFTER, fact->subject);
		target = entry_fact(entry, FACT_TARGET_SLOTS, fact->subject);
		if (after == NULL || target == NULL)
			return denied(GUARD_MIN_READY, 0, fact->value);
		if (after->value < fact->value && target->value > 0)
			return denied(GUARD_MIN_READY, after->value,
			    fact->value);
	}
	return passed;
}

static const char *
zone_of(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_node *node = state_node(state, plan->node);

	return node == NULL ? "" : node->zone;
}

/*
 * G1 leaves an operator's plan no margin, so it must not judge one on replicas
 * that a rollback has removed.  A rollback has no verification to wait for.
 */
static bool
awaits_measurements(const struct guard_case *input)
{
	return plan_is_asked(input->plan) &&
	    strcmp(input->plan->policy, PLAN_FORCED) != 0 &&
	    entry_fact(input->entry, FACT_READY_AFTER, NULL) != NULL &&
	    rollback_is_recent(input);
}

static struct guard_result
check_budget(const struct guard_case *input)
{
	const struct cluster_state *state = input->state;
	int64_t limit = MAX((int64_t)state_count(state, ROW_TABLE_NODE) / 10,
	    1);
	const char *zone = zone_of(state, input->plan);
	int64_t count = 0, holder;
	const struct row_plan *plan;
	bool zone_busy = false, in_batch = batch_admits(input);

	if (input->running)
		return passed;
	holder = plan_lock_held(state, input->plan, in_batch);
	if (holder != 0)
		return denied(GUARD_BUDGET, holder, 0);
	if (in_batch ||
	    (!disrupts(input) && !rollback_is_guarded(state, input->plan)))
		return passed;
	if (awaits_measurements(input))
		return denied(GUARD_BUDGET, 1, 1);
	STATE_EACH(plan, state, PLAN)
		if (plan->id != input->plan->id &&
		    plan_is_acting(plan->state) && plan_disrupts(state, plan)) {
			count++;
			zone_busy |= strcmp(zone_of(state, plan), zone) == 0;
		}
	if (count >= limit)
		return denied(GUARD_BUDGET, count, limit);
	return zone_busy && zone[0] != '\0' && has_clusters(input) ?
	    denied(GUARD_BUDGET, 1, 1) : passed;
}

static struct guard_result
check_pace(const struct guard_case *input)
{
	int64_t have, need;

	if (input->running || !disrupts(input) || plan_rate_allows(
	    input->state, input->plan, input->now_ms, &have, &need))
		return passed;
	return denied(GUARD_PACE, have, need);
}

static struct guard_result
check_attempts(const struct guard_case *input)
{
	const struct row_plan *plan;
	int64_t count = 0;

	if (input->running || !plan_is_attempt(input->plan))
		return passed;
	STATE_EACH(plan, input->state, PLAN)
		if (plan->id != input->plan->id &&
		    input->now_ms - plan->start_ms < GUARD_ATTEMPTS_MS &&
		    plan_is_attempt_for(input->state, plan, input->plan->class,
		    input->plan->target, input->plan->device))
			count++;
	return count >= GUARD_ATTEMPTS_MAX ?
	    denied(GUARD_ATTEMPTS, count, GUARD_ATTEMPTS_MAX) : passed;
}

static struct guard_result
check_quorum(const struct guard_case *input)
{
	const struct entry_fact *after = entry_fact(input->entry,
	    FACT_VOTERS_AFTER, NULL);
	const struct entry_fact *majority = entry_fact(input->entry,
	    FACT_MAJORITY, NULL);

	if (!stops_a_node(input))
		return passed;
	if (after == NULL || majority == NULL)
		return denied(GUARD_QUORUM, 0, 1);
	return after->value < majority->value ?
	    denied(GUARD_QUORUM, after->value, majority->value) : passed;
}

/*
 * Do not stop the leader.  A plan that first transfers the leadership may
 * start, because the guard is checked again before each disruptive step.
 */
static struct guard_result
check_leader(const struct guard_case *input)
{
	const struct entry_fact *is_leader = entry_fact(input->entry,
	    FACT_LEADS, NULL);

	if (!input->running && has_operation(input, OPERATION_LEADER_TRANSFER))
		return passed;
	return stops_a_node(input) &&
	    (is_leader == NULL || is_leader->value != 0) ?
	    denied(GUARD_LEADER, 1, 0) : passed;
}

int64_t
guard_count_drains(const struct cluster_state *state, int64_t now_ms)
{
	const struct row_step *step;
	int64_t count = 0;

	STATE_EACH(step, state, STEP)
		if (step->operation == OPERATION_DRAIN &&
		    step->begin_ms > 0 &&
		    now_ms - step->begin_ms < GUARD_DRAINS_MS)
			count++;
	return count;
}

static struct guard_result
check_drains(const struct guard_case *input)
{
	int64_t count;

	if (!has_operation(input, OPERATION_DRAIN))
		return passed;
	count = guard_count_drains(input->state, input->now_ms);
	return count >= GUARD_DRAINS_MAX ?
	    denied(GUARD_DRAINS, count, GUARD_DRAINS_MAX) : passed;
}

static struct guard_result
check_flap(const struct guard_case *input)
{
	const struct row_plan *plan = input->plan;
	int64_t have, need;

	if (strategy_has(plan->strategy, TRAIT_DESPITE_FLAPS) ||
	    plan_flap_allows(input->state, plan, input->now_ms, &have, &need))
		return passed;
	return denied(GUARD_FLAP, have, need);
}

static bool
is_in_storm(const struct guard_case *input, const struct row_fault *fault)
{
	return fault->class == input->plan->class &&
	    fault->state != FAULT_STATE_SUSPECTED &&
	    fault_is_live(fault->state) && fault->end_ms == 0 &&
	    input->now_ms - fault->open_ms < GUARD_STORM_MS;
}

/* Count the distinct nodes that have recently opened a fault of this class. */
static int64_t
storm_nodes(const struct guard_case *input)
{
	const struct cluster_state *state = input->state;
	const struct row_fault *fault, *other;
	int64_t nodes = 0;
	size_t i, j;

	for (i = 0; i < state_count(state, ROW_TABLE_FAULT); i++) {
		fault = state_at(state, ROW_TABLE_FAULT, i);
		if (!is_in_storm(input, fault))
			continue;
		for (j = 0; j < i; j++) {
			other = state_at(state, ROW_TABLE_FAULT, j);
			if (is_in_storm(input, other) &&
			    strcmp(other->node, fault->node) == 0)
				break;
		}
		if (j == i)
			nodes++;
	}
	return nodes;
}

static struct guard_result
check_storm(const struct guard_case *input)
{
	int64_t nodes = storm_nodes(input);
	const struct operation *operation;
	size_t i;

	if (nodes < GUARD_STORM_NODES || input->plan->mode == PLAN_MODE_TWO)
		return passed;
	for (i = 0; i < input->count; i++) {
		operation = operation_find(input->steps[i].operation);
		if (operation != NULL && operation->idempotence >= 2)
			return denied(GUARD_STORM, nodes, GUARD_STORM_NODES);
	}
	return passed;
}

/* Ignore silences here, because a silenced fault gets no plan anyway. */
static struct guard_result
check_hold(const struct guard_case *input)
{
	const struct row_plan *plan = input->plan;
	const struct row_hold *found;

	STATE_EACH(found, input->state, HOLD)
		if (found->kind != HOLD_SILENCE &&
		    found->until_ms > input->now_ms &&
		    target_is_held(found->scope, plan->node, plan->target))
			return denied(GUARD_HOLD, found->id, 0);
	return passed;
}

static struct guard_result
check_fresh(const struct guard_case *input)
{
	const struct entry_fact *age = entry_fact(input->entry,
	    FACT_EVIDENCE_AGE, NULL);

	/* Once the plan runs, its own actions change the evidence. */
	if (input->running)
		return passed;
	if (age == NULL)
		return denied(GUARD_FRESH, INT64_MAX, RULES_FACT_AGE_MS);
	return age->value > RULES_FACT_AGE_MS ?
	    denied(GUARD_FRESH, age->value, RULES_FACT_AGE_MS) : passed;
}

static struct guard_result
check_extent(const struct guard_case *input)
{
	int64_t others = 0;
	size_t i;

	for (i = 1; i < input->count; i++)
		if (is_disruptive(&input->steps[i]) &&
		    strcmp(input->steps[i].node, input->steps[0].node) != 0)
			others++;
	return others > 0 && input->plan->mode != PLAN_MODE_TWO ?
	    denied(GUARD_EXTENT, others + 1, 1) : passed;
}

static struct guard_result
check_one_change(const struct guard_case *input)
{
	const struct row_plan *plan;

	if (input->running || !has_operation(input, OPERATION_CONF_ROLLBACK))
		return passed;
	STATE_EACH(plan, input->state, PLAN)
		if (plan->id != input->plan->id &&
		    plan_bars_settings(input->state, plan))
			return denied(GUARD_ONE_CHANGE, plan->id, 0);
	return passed;
}

/*
 * A plan needs disk space to record its progress.  Plans that only watch or
 * that free space are exempt.
 */
static struct guard_result
check_disk(const struct guard_case *input)
{
	const struct entry_fact *space = entry_fact(input->entry,
	    FACT_STATE_ROOM, NULL);

	if (space == NULL || space->value >= GUARD_DISK_MIB ||
	    strategy_has(input->plan->strategy, TRAIT_WAITS) ||
	    has_operation(input, OPERATION_DISK_CLEAN))
		return passed;
	return denied(GUARD_DISK, space->value, GUARD_DISK_MIB);
}

/* Return whether the node went down without being drained or suspended. */
static bool
has_vanished(const struct row_node *node)
{
	return node->state == NODE_DOWN && !drain_takes(node) &&
	    !absence_is_asleep(node);
}

/*
 * Block plans after many nodes have gone down.  Count backwards from the most
 * recent loss, so that the guard stays in force for the full delay after it.
 */
static struct guard_result
check_vanished(const struct guard_case *input)
{
	const struct cluster_state *state = input->state;
	int64_t nodes = (int64_t)state_count(state, ROW_TABLE_NODE);
	int64_t limit = nodes / 5 > 1 ? nodes / 5 : 1;
	int64_t last_ms = 0, count = 0;
	const struct row_node *node;

	if (!has_clusters(input) || !disrupts(input))
		return passed;
	STATE_EACH(node, state, NODE)
		if (has_vanished(node) && node->state_ms > last_ms)
			last_ms = node->state_ms;
	if (last_ms == 0 || input->now_ms - last_ms >= GUARD_VANISHED_MS)
		return passed;
	STATE_EACH(node, state, NODE)
		count += has_vanished(node) &&
		    last_ms - node->state_ms < GUARD_VANISHED_MS;
	return count > limit ? denied(GUARD_VANISHED, count, limit) : passed;
}

static struct guard_result (*const functions[])(const struct guard_case *) = {
	[GUARD_MIN_READY] = check_min_ready,
	[GUARD_BUDGET] = check_budget,
	[GUARD_PACE] = check_pace,
	[GUARD_ATTEMPTS] = check_attempts,
	[GUARD_QUORUM] = check_quorum,
	[GUARD_LEADER] = check_leader,
	[GUARD_DRAINS] = check_drains,
	[GUARD_FLAP] = check_flap,
	[GUARD_STORM] = check_storm,
	[GUARD_HOLD] = check_hold,
	[GUARD_FRESH] = check_fresh,
	[GUARD_EXTENT] = check_extent,
	[GUARD_ONE_CHANGE] = check_one_change,
	[GUARD_DISK] = check_disk,
	[GUARD_VANISHED] = check_vanished,
	[GUARD_BATCH_WAIT] = batch_check_wait,
	[GUARD_BATCH_STOP] = batch_check_stop,
};

/* Report guards that need an operator before those that clear by themselves. */
static const enum guard_number order[] = {
	GUARD_HOLD, GUARD_EXTENT, GUARD_VANISHED, GUARD_STORM,
	GUARD_ATTEMPTS, GUARD_QUORUM, GUARD_LEADER, GUARD_MIN_READY,
	GUARD_ONE_CHANGE, GUARD_DRAINS, GUARD_FLAP, GUARD_BUDGET,
	GUARD_PACE, GUARD_BATCH_STOP, GUARD_BATCH_WAIT, GUARD_FRESH, GUARD_DISK
};

/*
 * Some guards limit the harm of unattended, repeated actions, so they do not
 * apply to a plan that an operator has reviewed and requested.  A drill is
 * never urgent, so it does wait for a cluster that is in trouble.
 */
struct guard_result
guard_ask_one(const struct guard_case *input, enum guard_number guard)
{
	bool automatic_only = guard == GUARD_PACE || guard == GUARD_ATTEMPTS ||
	    guard == GUARD_FLAP || guard == GUARD_STORM ||
	    guard == GUARD_FRESH ||
	    (guard == GUARD_VANISHED && !plan_is_drill(input->plan));

	/* For a dead server, G17 and G18 take the place of these two. */
	if ((guard == GUARD_PACE || guard == GUARD_STORM) &&
	    batch_admits(input))
		return passed;
	if ((guard == GUARD_PACE || guard == GUARD_ATTEMPTS ||
	    guard == GUARD_FLAP) && plan_is_attended(input->state, input->plan))
		return passed;
	return plan_is_asked(input->plan) && automatic_only ? passed :
	    functions[guard](input);
}

struct guard_result
guard_ask(const struct guard_case *input)
{
	struct guard_result response = passed;
	size_t i;

	for (i = 0; response.guard == GUARD_NONE && i < ARRAY_SIZE(order); i++)
		response = guard_ask_one(input, order[i]);
	return response;
}
