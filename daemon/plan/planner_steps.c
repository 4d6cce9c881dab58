/*
 * The steps of each strategy.  Steps that add capacity come before those that
 * remove it.  Steps that restore service come last, after verification.
 */
#include <stdio.h>
#include <string.h>

#include "config/backend_kind.h"
#include "config/knob.h"
#include "detect/fault.h"
#include "plan/planner_parts.h"
#include "plan/precondition.h"
#include "rules/plan_work.h"

#define SETTING_MS	INT64_C(86400000)
#define TRIES		2

/*
 * Return the cluster-wide setting changed most recently within a day, or NULL.
 */
static const struct row_setting *
newest_setting(const struct planner_case *asked)
{
	const struct row_setting *newest = NULL, *setting;
	size_t i;

	for (i = 0; i < model_count(asked->model, ROW_TABLE_SETTING); i++) {
		setting = model_at(asked->model, ROW_TABLE_SETTING, i);
		if (asked->now_ms - setting->at_ms < SETTING_MS &&
		    (newest == NULL || setting->revision > newest->revision))
			newest = setting;
	}
	return newest;
}

/*
 * Return the backend with the most free slots that could load the model.
 * Returns NULL if there is none, or if another node already has it ready.
 */
static const struct planner_offer *
offer_for(const struct planner_case *asked, const char *model)
{
	const struct planner_offer *best = NULL, *offer;
	size_t i;

	for (i = 0; i < asked->offer_count; i++) {
		offer = &asked->offers[i];
		if (strcmp(offer->model, model) != 0)
			continue;
		if (offer->ready)
			return NULL;
		if (best == NULL || offer->free_slots > best->free_slots)
			best = offer;
	}
	return best;
}

static const char *
lacks_offer(const struct planner_case *asked)
{
	size_t i;

	for (i = 0; i < asked->model_count; i++)
		if (offer_for(asked, asked->models[i]) != NULL)
			return NULL;
	return asked->model_count == 0 ? "the target served no models" :
	    "no model can or needs to be loaded elsewhere";
}

const char *
planner_lacks_setting(const struct planner_case *asked,
    enum strategy_number strategy)
{
	const struct strategy_effect *effect = strategy_effect(strategy);
	enum drover_repair repair = asked->backend.repair;

	if (effect == NULL || effect->needs == STRATEGY_NEEDS_NOTHING)
		return NULL;
	if (effect->needs == STRATEGY_NEEDS_RESTART &&
	    !(strategy == STRATEGY_TUNE &&
	    knob_sets_router(asked->fault->device)) &&
	    (repair == DROVER_REPAIR_NONE ||
	    repair == DROVER_REPAIR_UNLISTED))
		return "it needs a command or a unit for the backend in "
		    "drover.conf(5)";
	return repair == DROVER_REPAIR_UNLISTED ?
	    "it needs the backend in drover.conf(5)" : NULL;
}

/*
 * Return whether the backend's models are fixed at startup.  Placement faults
 * are exempt, because the placement code has already checked this.
 */
static bool
has_fixed_models(const struct planner_case *asked)
{
	return asked->backend.kind != DROVER_BACKEND_KIND_UNKNOWN &&
	    !fault_kind_is_placement(asked->fault->class) &&
	    !backend_traits(asked->backend.kind)->manages_models;
}

/* Killing a hung runner needs an effector that reports its repair support. */
static const char *
lacks_unload(const struct planner_case *asked, bool stuck)
{
	enum drover_backend_state state = asked->backend.state;

	if (has_fixed_models(asked))
		return "the backend cannot unload models";
	if (asked->model_count == 0)
		return "no model is loaded";
	if (state != DROVER_BACKEND_STATE_UP &&
	    (stuck || state != DROVER_BACKEND_STATE_UNKNOWN))
		return "the backend is not responding";
	return stuck && asked->backend.repair == DROVER_REPAIR_UNKNOWN ?
	    "its droverd cannot kill a hung runner" : NULL;
}

/* A server with one engine for each model still responds if an engine hangs. */
static bool
is_engine_hung(const struct planner_case *asked)
{
	return asked->fault->class == FAULT_BACKEND_STUCK &&
	    asked->backend.kind != DROVER_BACKEND_KIND_UNKNOWN &&
	    lacks_unload(asked, true) == NULL;
}

/* Check whether a repair of this fault has failed or was not wanted. */
static bool
has_failed_repair(const struct planner_case *asked)
{
	const struct row_plan *plan;
	size_t i;

	for (i = 0; i < model_count(asked->model, ROW_TABLE_PLAN); i++) {
		plan = model_at(asked->model, ROW_TABLE_PLAN, i);
		if (plan->fault == asked->fault->id && plan->end_ms != 0 &&
		    strategy_effect(plan->strategy)->takes !=
		    STRATEGY_TAKES_NOTHING &&
		    plan->state != PLAN_STATE_SUCCEEDED &&
		    plan->state != PLAN_STATE_SUPERSEDED &&
		    !plan_is_withdrawn(plan))
			return true;
	}
	return false;
}

/* Ending the hung engine spares the other models, so it is tried first. */
static bool
prefers_unload(const struct planner_case *asked)
{
	const struct strategy *strategy;
	size_t i;

	if (!is_engine_hung(asked) || has_failed_repair(asked))
		return false;
	for (i = 0; i < PLANNER_ARMS_MAX &&
	    (strategy = strategy_for(FAULT_BACKEND_STUCK, i)) != NULL; i++)
		if (strategy->number == STRATEGY_MODEL_UNLOAD)
			return asked->bars[i] == NULL &&
			    policy_allows(&asked->policy, strategy->name);
	return false;
}

static const char *
lacks_restart(const struct planner_case *asked)
{
	if (prefers_unload(asked))
		return "unloading the hung model is tried first";
	return asked->backend.state == DROVER_BACKEND_STATE_LOADING ?
	    "the backend is loading its model" : NULL;
}

/* Only an operator can end a quarantine, so another backend must serve. */
static const char *
lacks_others(const struct planner_case *asked)
{
	return asked->ready_slots <= asked->target_slots ?
	    "no other backend serves its models" : NULL;
}

const char *
planner_lacks(const struct planner_case *asked, enum strategy_number strategy)
{
	const char *why = planner_lacks_setting(asked, strategy);
	bool stuck = asked->fault->class == FAULT_BACKEND_STUCK;

	if (why != NULL)
		return why;
	switch (strategy) {
	case STRATEGY_BACKEND_RESTART:
		return lacks_restart(asked);
	case STRATEGY_MODEL_UNLOAD:
		return lacks_unload(asked, stuck);
	case STRATEGY_UNLOAD_RESTART:
		why = lacks_unload(asked, false);
		return why == NULL ? lacks_restart(asked) : why;
	case STRATEGY_QUARANTINE:
		return is_engine_hung(asked) ? "the routers already isolate "
		    "the hung model" : lacks_others(asked);
	case STRATEGY_TUNE:
		return lacks_others(asked);
	case STRATEGY_FAILOVER:
		return lacks_offer(asked);
	case STRATEGY_MODEL_LOAD:
	case STRATEGY_MODEL_PULL:
	case STRATEGY_MODEL_PLACE:
	case STRATEGY_MODEL_REPAIR:
		if (has_fixed_models(asked))
			return "the backend's models are fixed at startup";
		return asked->fault->device[0] == '\0' ?
		    "no model is specified" : NULL;
	case STRATEGY_DISK_CLEAN:
		if (asked->store[0] == '\0')
			return "the model directory is unknown";
		return asked->store_clean ?
		    "that file system has no unused model files" : NULL;
	case STRATEGY_CONF_ROLLBACK:
		return newest_setting(asked) == NULL ?
		    "no setting has changed in the last 24 hours" : NULL;
	default:
		return NULL;
	}
}

/* Append a step and return its number. */
static size_t
add_step(struct planner_plan *plan, enum step_phase phase,
    enum operation_number operation, const char *node, const char *target)
{
	struct row_step *step = &plan->steps[plan->step_count];

	memset(step, 0, sizeof(*step));
	step->n = (int64_t)plan->step_count;
	step->phase = phase;
	step->operation = operation;
	step->timeout_ms = operation_find(operation)->timeout_ms;
	step->tries = operation_find(operation)->idempotence < 3 ? TRIES : 1;
	step->state = STEP_STATE_WAITING;
	snprintf(step->node, sizeof(step->node), "%s", node);
	snprintf(step->target, sizeof(step->target), "%s", target);
	/* Depend on all earlier steps.  Undo steps are always added last. */
	step->after = (INT64_C(1) << plan->step_count) - 1;
	return plan->step_count++;
}

static void
add_undo(struct planner_plan *plan, enum operation_number operation,
    size_t of)
{
	const struct row_step done = plan->steps[of];
	size_t n = add_step(plan, STEP_PHASE_RESTORE, operation, done.node,
	    done.target);

	memcpy(plan->steps[n].argument, done.argument,
	    sizeof(done.argument));
	plan->steps[n].undo_of = (int64_t)of + 1;
	plan->steps[n].after = 0;
}

static size_t
add_with(struct planner_plan *plan, enum operation_number operation,
    const struct row_fault *fault, const char *argument)
{
	size_t n = add_step(plan, STEP_PHASE_ACT, operation, fault->node,
	    fault->target);

	snprintf(plan->steps[n].argument, sizeof(plan->steps[n].argument),
	    "%s", argument);
	return n;
}

/*
 * List the models that the effector should reload after the restart, in order
 * of priority.  Omit them for an older effector, which would pass them to a
 * hook that expects no argument.
 */
static void
name_models(const struct planner_case *asked, struct row_step *step)
{
	size_t length = 0, i;

	if (has_fixed_models(asked) ||
	    asked->backend.repair == DROVER_REPAIR_UNKNOWN)
		return;
	for (i = 0; i < asked->model_count; i++)
		if (length + strlen(asked->models[i]) + 1 <
		    sizeof(step->argument))
			length += (size_t)snprintf(step->argument + length,
			    sizeof(step->argument) - length, "%s%s",
			    length == 0 ? "" : " ", asked->models[i]);
}

/*
 * The runner of a hung backend may have to be killed.  An older effector would
 * treat the suffix that requests this as part of the model name.
 */
static void
steps_unload(const struct planner_case *asked, struct planner_plan *plan)
{
	bool by_force = asked->fault->class == FAULT_BACKEND_STUCK &&
	    asked->backend.repair != DROVER_REPAIR_UNKNOWN;
	char argument[257];
	size_t i;

	for (i = 0; i < asked->model_count; i++) {
		snprintf(argument, sizeof(argument), "%.240s%s",
		    asked->models[i], by_force ? PLAN_BY_FORCE : "");
		(void)add_with(plan, OPERATION_MODEL_UNLOAD, asked->fault,
		    argument);
	}
}

/*
 * A backend that still makes progress finishes its requests before a restart.
 * An operator who requests a restart has seen how many it would cut.
 */
static bool
must_settle(const struct planner_case *asked)
{
	return asked->fault->class != 0 &&
	    !precondition_needs_proof(asked->fault->class) &&
	    strchr(asked->fault->target, '/') != NULL &&
	    model_meta(asked->model)->feature_level >= MODEL_FEATURE_LEARNING;
}

/*
 * Quarantine the backend during the restart.  Release it as soon as the
 * effector has seen it generate, because the verdict needs real traffic.
 */
static void
steps_restart(const struct planner_case *asked, struct planner_plan *plan,
    bool unload)
{
	const struct row_fault *fault = asked->fault;
	size_t held = add_step(plan, STEP_PHASE_ISOLATE, OPERATION_QUARANTINE,
	    fault->node, fault->target), n;

	if (must_settle(asked))
		(void)add_step(plan, STEP_PHASE_ISOLATE,
		    OPERATION_BACKEND_SETTLE, fault->node, fault->target);
	if (unload)
		steps_unload(asked, plan);
	n = add_step(plan, STEP_PHASE_ACT, OPERATION_BACKEND_RESTART,
	    fault->node, fault->target);
	name_models(asked, &plan->steps[n]);
	(void)add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE, fault->node,
	    fault->target);
	add_undo(plan, OPERATION_RELEASE, held);
}

/*
 * The backend is not quarantined, so that its other models stay in service.
 * The routers isolate a hung model until its engine is gone.
 */
static void
steps_reload(const struct planner_case *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t i;

	steps_unload(asked, plan);
	for (i = 0; i < asked->model_count; i++)
		(void)add_with(plan, OPERATION_MODEL_LOAD, fault,
		    asked->models[i]);
}

/* If the target node is the leader, transfer the leadership first. */
static void
add_leader_transfer(const struct planner_case *asked, struct planner_plan *plan)
{
	if (asked->leads)
		(void)add_step(plan, STEP_PHASE_ROLES,
		    OPERATION_LEADER_TRANSFER,
		    asked->fault->node, asked->fault->node);
}

/* Only load the models, because the routers then redirect the traffic. */
static void
steps_failover(const struct planner_case *asked, struct planner_plan *plan)
{
	size_t loads[PLANNER_MODELS_MAX], count = 0, i;
	const struct planner_offer *offer;

	for (i = 0; i < asked->model_count; i++) {
		offer = offer_for(asked, asked->models[i]);
		if (offer == NULL)
			continue;
		loads[count] = add_step(plan, STEP_PHASE_CAPACITY,
		    OPERATION_MODEL_LOAD, offer->node, offer->target);
		snprintf(plan->steps[loads[count]].argument,
		    sizeof(plan->steps[0].argument), "%s", offer->model);
		count++;
	}
	for (i = 0; i < count; i++)
		add_undo(plan, OPERATION_MODEL_UNLOAD, loads[i]);
}

/* Drain the node first, and return it to service once it works again. */
static void
steps_drained(const struct planner_case *asked, struct planner_plan *plan,
    enum operation_number operation)
{
	const struct row_fault *fault = asked->fault;
	size_t drained = add_step(plan, STEP_PHASE_ISOLATE, OPERATION_DRAIN,
	    fault->node, fault->node);

	if (operation != OPERATION_NONE) {
		(void)add_with(plan, operation, fault, fault->device);
		(void)add_step(plan, STEP_PHASE_RESTORE, OPERATION_UNDRAIN,
		    fault->node, fault->node);
	}
	add_undo(plan, OPERATION_UNDRAIN, drained);
}

static void
steps_undoable(const struct planner_case *asked, struct planner_plan *plan,
    enum operation_number operation, enum operation_number undo,
    const char *argument)
{
	add_undo(plan, undo, add_with(plan, operation, asked->fault,
	    argument));
}

/* Undo with a plain load, because the replica may not have been pinned. */
static void
steps_retire(const struct planner_case *asked, struct planner_plan *plan)
{
	struct row_step *unload = &plan->steps[plan->step_count];

	steps_undoable(asked, plan, OPERATION_MODEL_UNLOAD,
	    OPERATION_MODEL_LOAD, asked->fault->device);
	snprintf(unload->argument, sizeof(unload->argument),
	    "%s" PLAN_UNHURRIED, asked->fault->device);
}

/*
 * Attach tune.undo to the step before tune.try, so that it also runs if the
 * outcome of tune.try is unknown.
 */
static void
add_tune_undo(struct planner_plan *plan, const struct row_fault *fault,
    size_t before_try)
{
	add_undo(plan, OPERATION_TUNE_UNDO, before_try);
	snprintf(plan->steps[plan->step_count - 1].argument,
	    sizeof(plan->steps[0].argument), "%s", fault->device);
}

/* A router knob needs no restart, so the backend stays in service. */
static void
steps_tune_router(const struct planner_case *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t watched = add_step(plan, STEP_PHASE_ISOLATE, OPERATION_WATCH,
	    fault->node, fault->target), kept;

	(void)add_with(plan, OPERATION_TUNE_TRY, fault, fault->device);
	kept = add_with(plan, OPERATION_TUNE_KEEP, fault, fault->device);
	plan->steps[kept].phase = STEP_PHASE_RESTORE;
	add_tune_undo(plan, fault, watched);
}

/* Wait until the backend is idle before each restart, including the undo. */
static void
steps_tune(const struct planner_case *asked, struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;
	size_t held = add_step(plan, STEP_PHASE_ISOLATE, OPERATION_QUARANTINE,
	    fault->node, fault->target), settled, released, kept;

	settled = add_step(plan, STEP_PHASE_ISOLATE, OPERATION_BACKEND_SETTLE,
	    fault->node, fault->target);
	(void)add_with(plan, OPERATION_TUNE_TRY, fault, fault->device);
	released = add_step(plan, STEP_PHASE_VERIFY, OPERATION_RELEASE,
	    fault->node, fault->target);
	kept = add_with(plan, OPERATION_TUNE_KEEP, fault, fault->device);
	plan->steps[kept].phase = STEP_PHASE_RESTORE;
	add_undo(plan, OPERATION_QUARANTINE, released);
	add_undo(plan, OPERATION_BACKEND_SETTLE, released);
	add_tune_undo(plan, fault, settled);
	add_undo(plan, OPERATION_RELEASE, held);
}

/*
 * Extend the timeouts, since a load that keeps timing out would never finish.
 */
static void
extend_timeouts(const struct planner_case *asked, struct planner_plan *plan)
{
	int64_t bytes = asked->backend.bytes;
	struct row_step *step = plan->steps;

	for (; step < plan->steps + plan->step_count; step++)
		if (step->operation == OPERATION_BACKEND_RESTART ||
		    step->operation == OPERATION_TUNE_TRY ||
		    step->operation == OPERATION_TUNE_UNDO ||
		    step->operation == OPERATION_MODEL_LOAD ||
		    step->operation == OPERATION_MODEL_KEEP)
			step->timeout_ms += bytes > 0 ?
			    1000 * (bytes / PLANNER_LOAD_BYTES) :
			    PLANNER_LOAD_MS;
}

/*
 * Apply the configured tries, except to operations that must not be repeated.
 */
static void
set_tries(const struct planner_case *asked, struct planner_plan *plan)
{
	struct row_step *step = plan->steps;

	for (; asked->tries > 0 && step < plan->steps + plan->step_count;
	    step++)
		if (operation_find(step->operation)->idempotence < 3)
			step->tries = asked->tries;
}

static void
steps_of(const struct planner_case *asked, enum strategy_number strategy,
    struct planner_plan *plan)
{
	const struct row_fault *fault = asked->fault;

	switch (strategy) {
	case STRATEGY_NONE:
	case STRATEGY_WATCH:
		(void)add_with(plan, OPERATION_WATCH, fault, "");
		break;
	case STRATEGY_LIMIT_LOWER:
		steps_undoable(asked, plan, OPERATION_LIMIT_LOWER,
		    OPERATION_LIMIT_RESTORE, "");
		break;
	case STRATEGY_BACKEND_RESTART:
	case STRATEGY_UNLOAD_RESTART:
		steps_restart(asked, plan,
		    strategy == STRATEGY_UNLOAD_RESTART);
		break;
	case STRATEGY_MODEL_UNLOAD:
		if (fault->class == FAULT_BACKEND_STUCK)
			steps_reload(asked, plan);
		else if (fault->class == FAULT_PLACEMENT_IDLE)
			steps_retire(asked, plan);
		else
			steps_undoable(asked, plan, OPERATION_MODEL_UNLOAD,
			    OPERATION_MODEL_LOAD, asked->models[0]);
		break;
	case STRATEGY_MODEL_PLACE:
		if (asked->backend.lacks_model)
			(void)add_with(plan, OPERATION_MODEL_PULL, fault,
			    fault->device);
		steps_undoable(asked, plan, OPERATION_MODEL_KEEP,
		    OPERATION_MODEL_UNLOAD, fault->device);
		break;
	case STRATEGY_MODEL_LOAD:
		steps_undoable(asked, plan, OPERATION_MODEL_LOAD,
		    OPERATION_MODEL_UNLOAD, fault->device);
		break;
	case STRATEGY_MODEL_PULL:
		(void)add_with(plan, OPERATION_MODEL_PULL, fault,
		    fault->device);
		break;
	case STRATEGY_MODEL_REPAIR:
		(void)add_with(plan, OPERATION_MODEL_REPAIR, fault,
		    fault->device);
		break;
	case STRATEGY_QUARANTINE:
		steps_undoable(asked, plan, OPERATION_QUARANTINE,
		    OPERATION_RELEASE, "");
		break;
	case STRATEGY_DRAIN:
		steps_drained(asked, plan, OPERATION_NONE);
		break;
	case STRATEGY_CONF_ROLLBACK:
		(void)add_with(plan, OPERATION_CONF_ROLLBACK, fault,
		    newest_setting(asked)->name);
		break;
	case STRATEGY_DISK_CLEAN:
		(void)add_with(plan, OPERATION_DISK_CLEAN, fault,
		    asked->store);
		break;
	case STRATEGY_GPU_RESET:
		steps_drained(asked, plan, OPERATION_GPU_RESET);
		break;
	case STRATEGY_NODE_REBOOT:
		add_leader_transfer(asked, plan);
		steps_drained(asked, plan, OPERATION_NODE_REBOOT);
		break;
	case STRATEGY_FAILOVER:
		steps_failover(asked, plan);
		break;
	case STRATEGY_REPLICA_REPAIR:
		add_leader_transfer(asked, plan);
		(void)add_with(plan, OPERATION_REPLICA_REPAIR, fault, "");
		break;
	case STRATEGY_TUNE:
		if (knob_sets_router(fault->device))
			steps_tune_router(asked, plan);
		else
			steps_tune(asked, plan);
		break;
	case STRATEGY_NODE_FENCE:
		add_leader_transfer(asked, plan);
		(void)add_with(plan, OPERATION_NODE_FENCE, fault, "");
		break;
	}
}

void
planner_steps(const struct planner_case *asked, enum strategy_number strategy,
    struct planner_plan *plan)
{
	plan->step_count = 0;
	steps_of(asked, strategy, plan);
	extend_timeouts(asked, plan);
	set_tries(asked, plan);
}
