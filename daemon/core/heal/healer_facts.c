/* The healer's measurements for the planner and the guards. */
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "core/heal/healer.h"
#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/impact.h"
#include "core/heal/policies.h"
#include "core/faults/predictions.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "replica/model_name.h"
#include "rules/absence.h"
#include "rules/batch.h"
#include "rules/drains.h"
#include "rules/plan_work.h"
#include "rules/priority.h"
#include "shm/finding_table.h"

/* The state may be a simulated one rather than the current one. */
const struct service *
healer_get_service(const struct healer *healer,
    const struct cluster_state *state)
{
	static const struct service nothing;
	struct serving rows = healer->rows;

	if (healer->service == NULL || state == NULL)
		return &nothing;
	rows.shared = state;
	service_update(healer->service, &rows);
	return healer->service;
}

static struct healer_quorum
get_quorum(const struct healer *healer, const char *node)
{
	struct healer_quorum quorum = { 1, 1, true, true };

	if (healer->calls.quorum != NULL)
		healer->calls.quorum(healer->calls.context, node, &quorum);
	return quorum;
}

bool
healer_stops_service(int64_t class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK ||
	    class == FAULT_BACKEND_BADOUTPUT;
}

/* Return true if the model is loaded, or may have been before a failure. */
static bool
serves(const struct service_backend *backend,
    const struct drover_model_row *copy)
{
	return copy->state == DROVER_MODEL_STATE_LOADED ||
	    (copy->state == DROVER_MODEL_STATE_UNKNOWN &&
	    (backend->row->state != DROVER_BACKEND_STATE_UP ||
	    backend_traits(backend->row->kind)->hides_states));
}

static void
weigh_model(const struct service *service,
    const struct service_backend *backend, const char *model, bool out,
    struct healer_weight *weight)
{
	struct service_slots slots = service_slots(service, backend, model);
	int64_t left = slots.ready - (out ? slots.target : 0);
	/* Earlier failures must not lower the need. */
	int64_t had = slots.desired +
	    service_lost_slots(service, backend, model);
	int64_t room_milli = 1000 * left / impact_slots_needed(had);

	if (weight->room_milli < 0 || room_milli < weight->room_milli)
		weight->room_milli = room_milli;
	if (had > left && (out || slots.target == 0))
		weight->impact_ppm += 1000000 * backend->slots / had;
}

/* Add the weight of each model on the backend, and return their count. */
static int64_t
weigh_backend(const struct service *service,
    const struct service_backend *backend, bool out,
    struct healer_weight *weight)
{
	const struct drover_model_row *copy;
	int64_t count = 0;
	size_t i;

	for (i = 0; (copy = service_copy(service, backend, i)) != NULL;
	    i++) {
		if (!serves(backend, copy))
			continue;
		weigh_model(service, backend, copy->name, out, weight);
		count++;
	}
	return count;
}

void
healer_weigh(const struct healer *healer, const struct cluster_state *state,
    int64_t class, const char *target, struct healer_weight *weight)
{
	const struct service *service = healer_get_service(healer, state);
	const struct service_node *node = absence_is_class(class) ?
	    service_node(service, target) : NULL;
	const struct service_backend *backend = node != NULL ?
	    node->backends : service_backend(service, target);
	bool out = healer_stops_service(class);
	int64_t count = 0;

	*weight = (struct healer_weight){ .room_milli = -1 };
	/* A drained backend was already out of service, so it has no impact. */
	if (backend == NULL ||
	    (backend->node != NULL && backend->node->drained))
		return;
	if (node == NULL) {
		count = weigh_backend(service, backend, out, weight);
		if (count == 0)
			weigh_model(service, backend, "", out, weight);
	}
	for (; node != NULL && backend != NULL; backend = backend->next)
		count += weigh_backend(service, backend, true, weight);
	if (count > 1)
		weight->impact_ppm /= count;
}

int64_t
healer_room_milli(const struct healer *healer, int64_t class,
    const char *target)
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct service_backend *backend = service_backend(
	    healer_get_service(healer, state), target);
	const struct row_node *node = state == NULL ||
	    !absence_is_class(class) ? NULL : state_node(state, target);
	struct healer_weight weight;

	/* Servers and machines are expected to stop during maintenance. */
	if (node != NULL ? drain_takes(node) : class == FAULT_BACKEND_CRASH &&
	    backend != NULL && backend->node != NULL && backend->node->drained)
		return PRIORITY_AMPLE_MILLI;
	healer_weigh(healer, state, class, target, &weight);
	if (!absence_is_class(class) || weight.room_milli == 0)
		return weight.room_milli;
	if (node != NULL && node->absence == ABSENCE_STOPPED)
		return PRIORITY_AMPLE_MILLI;
	/* No spare capacity makes up for the unexpected loss of a machine. */
	return MIN(weight.room_milli, PRIORITY_AMPLE_MILLI - 1);
}

/* Return true if a server responds, and no canary can show more than that. */
static bool
is_up_but_untestable(const struct drover_backend_row *row)
{
	if (row->state != DROVER_BACKEND_STATE_UP &&
	    row->state != DROVER_BACKEND_STATE_LOADING)
		return false;
	return row->canary == DROVER_CANARY_OFF ||
	    (row->canary == DROVER_CANARY_NONE && !(row->models_loaded >= 1));
}

bool
healer_disproves(const struct healer *healer, const struct row_fault *fault)
{
	const struct service_backend *backend;
	const struct drover_backend_row *row;

	if ((fault->class != FAULT_BACKEND_CRASH &&
	    fault->class != FAULT_BACKEND_STUCK) || fault->device[0] != '\0')
		return false;
	backend = service_backend(healer_get_service(healer,
	    shared_current(healer->shared)), fault->target);
	if (backend == NULL)
		return false;
	row = backend->row;
	/* A hung or broken server may still respond to health checks. */
	if (row->state == DROVER_BACKEND_STATE_UP &&
	    (row->canary == DROVER_CANARY_GOOD || row->tokens > 0))
		return true;
	return fault->class == FAULT_BACKEND_CRASH && is_up_but_untestable(row);
}

/*
 * Add the models of the node, and the slots of the worst affected one.  With
 * "only_lost", add only those that no other backend has ready.
 */
static void
add_node_models(const struct service *service, const struct service_node *node,
    bool only_lost, struct planner_input *input)
{
	const struct service_backend *backend;
	const struct drover_model_row *copy;
	struct service_slots slots;
	size_t i;

	for (backend = node->backends; backend != NULL;
	    backend = backend->next)
		for (i = 0; (copy = service_copy(service, backend, i)) !=
		    NULL && input->model_count < PLANNER_MODELS_MAX; i++) {
			if (!serves(backend, copy) ||
			    words_find(input->models, input->model_count,
			    copy->name, model_name_compare) >= 0)
				continue;
			slots = service_slots(service, backend, copy->name);
			if (only_lost && slots.ready > slots.target)
				continue;
			input->models[input->model_count++] = copy->name;
			if (input->needed_slots != 0 && slots.ready *
			    input->needed_slots >= input->ready_slots *
			    impact_slots_needed(slots.desired))
				continue;
			input->target_slots = slots.target;
			input->ready_slots = slots.ready;
			input->needed_slots =
			    impact_slots_needed(slots.desired);
		}
}

/* Not all models may fit, so start with those that need a failover. */
static void
fill_node_case(const struct service *service, const struct service_node *node,
    struct planner_input *input)
{
	add_node_models(service, node, true, input);
	add_node_models(service, node, false, input);
}

/* Return the node's model store directory, or "" if it has none. */
static const char *
get_store(const struct healer *healer, const struct service_node *node)
{
	if (node == NULL || (healer->store[0] != '\0' &&
	    strcmp(node->row->name, healer->node) == 0))
		return healer->store;
	return node->row->model_store;
}

/* Return the replica's size in memory if known, and otherwise on disk. */
static int64_t
bytes_of(const struct drover_model_row *copy)
{
	double bytes = copy->memory > 0 ? copy->memory : copy->size;

	return bytes > 0 ? (int64_t)bytes : 0;
}

/* A request, a placement or a failing model concerns the model it names. */
static const char *
model_in_question(const struct planner_input *input)
{
	if ((input->fault->class == 0 ||
	    input->fault->class == FAULT_MODEL_FAILING ||
	    input->fault->class == FAULT_REQUESTS_FAILING ||
	    fault_kind_is_placement(input->fault->class)) &&
	    input->fault->device[0] != '\0' &&
	    finding_get_backend(input->fault->device) == NULL)
		return input->fault->device;
	return input->model_count == 0 ? "" : input->models[0];
}

void
healer_fill_owner(const struct service_backend *backend,
    struct planner_input *input)
{
	input->backend.repair = backend->row->repair;
	if (backend->node != NULL &&
	    (backend->row->repair == DROVER_REPAIR_UNIT ||
	    backend->row->repair == DROVER_REPAIR_CONTAINER))
		repair_find_launcher(backend->node->row->launchers,
		    backend->row->name, input->backend.owner,
		    sizeof(input->backend.owner));
}

static void
fill_backend_case(const struct service *service,
    const struct service_backend *backend, struct planner_input *input)
{
	const struct replica_entry *named = replica_find(backend->indexed,
	    input->fault->device);
	const struct drover_model_row *copy;
	struct service_slots slots;
	size_t i;

	for (i = 0; (copy = service_copy(service, backend, i)) != NULL &&
	    input->model_count < PLANNER_MODELS_MAX; i++)
		if (serves(backend, copy)) {
			input->models[input->model_count++] = copy->name;
			input->backend.bytes += bytes_of(copy);
		}
	/* Include the model that the plan would load. */
	if (named != NULL && !serves(backend, named->row))
		input->backend.bytes += bytes_of(named->row);
	input->backend.kind = backend->row->kind;
	input->backend.state = backend->row->state;
	input->backend.owner_state = backend->row->owner_state;
	healer_fill_owner(backend, input);
	slots = service_slots(service, backend, model_in_question(input));
	input->target_slots = slots.target;
	input->ready_slots = slots.ready;
	input->needed_slots = impact_slots_needed(slots.desired);
}

static void
fill_placement_case(const struct service *service,
    const struct service_backend *backend, struct planner_input *input)
{
	const char *model = input->fault->device;

	input->backend.lacks_model =
	    replica_find(backend->indexed, model) == NULL;
	input->backend.bytes = 0;
	REPLICA_EACH_OF_MODEL(replica, &service->replicas, model)
		if (bytes_of(replica->row) > input->backend.bytes)
			input->backend.bytes = bytes_of(replica->row);
}

/* After a mismatch, gpu/0 stands for all of NVIDIA's GPUs. */
static bool
has_driver_mismatch(const struct planner_input *input)
{
	return state_fault_of(input->state, FAULT_GPU_DRIVER,
	    input->fault->node, "gpu/0") != NULL;
}

static void
add_bars(const struct healer *healer, struct planner_input *input)
{
	unsigned int class = (unsigned int)input->fault->class;
	const char *doubt = predictions_check_accuracy(healer->config,
	    input->state, class);
	const struct leader_hooks *hooks;
	const struct strategy *strategy;
	size_t i;

	for (i = 0; i < PLANNER_ARMS_MAX && (strategy = strategy_for(class,
	    i)) != NULL; i++) {
		input->bars[i] = doubt != NULL ? doubt :
		    policies_check_strategy(healer->config, class,
		    strategy->number);
		hooks = hooks_get(strategy->number);
		if (input->bars[i] == NULL && hooks->check != NULL)
			input->bars[i] = hooks->check(input);
		if (strategy_effect(strategy->number)->needs ==
		    STRATEGY_NEEDS_RESTART && has_driver_mismatch(input))
			input->bars[i] = "the GPU driver needs a reboot first";
	}
}

static bool
has_other_crash(const struct cluster_state *state, const struct row_fault *own)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if (fault->class == FAULT_BACKEND_CRASH && fault->end_ms == 0 &&
		    fault->id != own->id)
			return true;
	return false;
}

/* Direct the fault at its backend, and add what is known about the cause. */
static void
add_cause(const struct healer *healer, const struct service_backend *backend,
    struct planner_input *input)
{
	const struct row_fault *fault = input->fault;
	struct row_fault *located = &input->located;

	replan_fill_diagnosis(healer, fault, backend, input);
	input->is_mass_crash = fault->class == FAULT_BACKEND_CRASH &&
	    input->diagnosis.is_dead && has_other_crash(input->state, fault);
	if (strcmp(fault->target, backend->target) != 0) {
		*located = *fault;
		str_set(located->node, sizeof(located->node),
		    backend->row->node);
		str_set(located->target, sizeof(located->target),
		    backend->target);
		input->fault = located;
	}
	request_view_fill(healer, backend, input);
}

void
healer_build_case(const struct healer *healer,
    const struct cluster_state *state,
    const struct row_fault *fault, struct planner_input *input)
{
	const struct service *service = healer_get_service(healer, state);
	const struct service_backend *backend =
	    fault->class == FAULT_REQUESTS_FAILING ?
	    request_view_blame(healer, service, fault) :
	    service_backend(service, fault->target);
	const struct service_node *node = service_node(service, fault->node);
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);
	struct healer_quorum quorum = get_quorum(healer, fault->node);

	*input = (struct planner_input){
		.state = state, .fault = fault,
		.now_ms = shared_time_ms(healer->shared),
		.seed = healer->node,
		.store = get_store(healer, node),
		.store_clean = !healer_can_clean(node, fault),
		.cleanup = node != NULL ? node->row->cleanup_digest : 0,
		.policy = policies_find(healer->config, kind == NULL ? "" :
		    kind->name), .voter = quorum.votes,
		.is_leader = quorum.is_leader && quorum.majority > 1,
		.tries = (int64_t)healer->config->recovery.max_retries + 1,
		.arms = healer->learned, .arm_count = healer->learned_count,
		.steady = !healer->config->fault_tolerance.self_healing.
		    enable_learning };
	input->fixed = input->steady || healer->learned != NULL;
	input->keeps_models =
	    !healer->config->fault_tolerance.self_healing.resource_reallocation;
	input->retry = replan_find_retry(healer, state, fault);
	if (backend != NULL)
		add_cause(healer, backend, input);
	add_bars(healer, input);
	if (backend != NULL)
		fill_backend_case(service, backend, input);
	else if (node != NULL && absence_is_class(fault->class))
		fill_node_case(service, node, input);
	else if (node != NULL && node->backends != NULL &&
	    node->backends->row->repair == DROVER_REPAIR_HOOK)
		input->backend.repair = DROVER_REPAIR_HOOK;
	if (backend != NULL && fault->class == FAULT_PLACEMENT_SHORT)
		fill_placement_case(service, backend, input);
}

static void
add_impact_facts(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan,
    struct entry *entry)
{
	static struct impact_model worst = { .name = "?", .needed = 1,
		.unavailable = true };
	struct impact impact;

	/* A plan whose impact is unknown must not pass the guard. */
	if (impact_measure(&impact, healer, state, plan) != 0)
		impact_add_facts(&(struct impact){ &worst, 1 }, entry);
	else
		impact_add_facts(&impact, entry);
	impact_free(&impact);
}

/* A sole voter has no node to transfer the leadership to. */
static void
add_quorum_facts(const struct healer *healer, const struct row_plan *plan,
    struct entry *entry)
{
	struct healer_quorum quorum = get_quorum(healer, plan->node);

	(void)entry_add_fact(entry, FACT_VOTERS_AFTER, plan->node,
	    quorum.reachable - quorum.votes);
	(void)entry_add_fact(entry, FACT_MAJORITY, "", quorum.majority);
	(void)entry_add_fact(entry, FACT_LEADS, plan->node,
	    quorum.is_leader && quorum.majority > 1);
}

/* Report the lower of the free space on this node and on the plan's node. */
static void
add_room_fact(const struct healer *healer, const struct service_node *node,
    struct entry *entry)
{
	int64_t room_mib = healer->state_room_mib, there_mib;

	if (node != NULL && !isnan(node->row->state_free) &&
	    strcmp(node->row->name, healer->node) != 0) {
		there_mib = (int64_t)(node->row->state_free / 1048576);
		if (room_mib < 0 || there_mib < room_mib)
			room_mib = there_mib;
	}
	if (room_mib >= 0)
		(void)entry_add_fact(entry, FACT_STATE_ROOM, "", room_mib);
}

/*
 * Return true if the fault of a running plan has been cured.  Trials are
 * exempt, because their finding ends when they start.
 */
static bool
is_gone(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	return plan->state == PLAN_STATE_RUNNING &&
	    plan->class != FAULT_TUNE_TRIAL &&
	    healer_is_cured(healer, state, plan);
}

/*
 * Return true if the plan may start in a batch.  Once the node has declined
 * such a plan, its report is not trusted again, and the ordinary guards apply.
 */
static bool
is_server_dead(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct service_backend *backend;
	const struct row_plan *other;

	if (plan->class != FAULT_BACKEND_CRASH || plan->start_ms != 0 ||
	    fault == NULL || !replan_get_diagnosis(healer, fault)->is_dead)
		return false;
	/* A batch could only get this plan withdrawn, if it is the only one. */
	if (strategy_has(plan->strategy, TRAIT_ATTENDED) &&
	    !has_other_crash(state, fault))
		return false;
	STATE_EACH(other, state, PLAN)
		if (other->fault == fault->id && batch_includes(other) &&
		    other->start_ms >= fault->since_ms &&
		    plan_is_withdrawn(other))
			return false;
	backend = service_backend(healer_get_service(healer, state),
	    plan->target);
	return backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_DOWN;
}

/* Return true if the plan may leave a model without a ready replica. */
static bool
needs_none(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_placement *wanted = plan->class ==
	    FAULT_PLACEMENT_IDLE ? wanted_find(state, plan->device) : NULL;

	return plan->class == FAULT_NODE_IDLE ||
	    (wanted != NULL && wanted->least == 0);
}

void
healer_add_facts(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, struct entry *entry)
{
	const struct service *service = healer_get_service(healer, state);
	int64_t checked_ms = healer->watch == NULL ? -1 :
	    reconcile_last_check_ms(healer->watch, plan->class, plan->node,
	    healer->now_ms);

	add_quorum_facts(healer, plan, entry);
	add_room_fact(healer, service_node(service, plan->node), entry);
	if (is_gone(healer, state, plan))
		(void)entry_add_fact(entry, FACT_FAULT_GONE, "", 1);
	if (is_server_dead(healer, state, plan))
		(void)entry_add_fact(entry, FACT_SERVER_DEAD, "", 1);
	if (checked_ms >= 0)
		(void)entry_add_fact(entry, FACT_EVIDENCE_AGE, "",
		    healer->now_ms - checked_ms);
	if (!needs_none(state, plan))
		add_impact_facts(healer, state, plan, entry);
}
