/*
 * Find the resources available for a repair: other backends that could serve
 * the affected models, and files that could be removed.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/policies.h"
#include "replica/model_name.h"
#include "rules/fault.h"

/* Prefer a backend that has the model loaded, then one with more free slots. */
static bool
is_better(const struct planner_offer *offer, const struct planner_offer *best)
{
	return best->node == NULL || (offer->ready != best->ready ?
	    offer->ready : offer->free_slots > best->free_slots);
}

/* The effector must know the backend, and the model's full name. */
static bool
can_load(const struct service_backend *backend, const char *model)
{
	return backend->row->repair != DROVER_REPAIR_AGENTLESS &&
	    backend->row->repair != DROVER_REPAIR_UNLISTED &&
	    !model_name_is_shortened(model);
}

struct planner_offer
healer_find_offer(const struct service *service, const char *avoided,
    const char *model, bool is_standby)
{
	struct planner_offer best = { .node = NULL }, offer;
	const struct service_backend *backend;
	const struct drover_model_row *copy;

	REPLICA_EACH_OF_MODEL(replica, &service->replicas, model) {
		copy = replica->row;
		backend = service_backend_of(service, replica);
		if (backend == NULL || strcmp(copy->node, avoided) == 0 ||
		    strcmp(backend->target, avoided) == 0)
			continue;
		if (service_ready_slots(backend) == 0 ||
		    !verdict_allows(verdict_of(replica), FOR_PLACEMENT) ||
		    (is_standby &&
		    !verdict_allows(verdict_of(replica), FOR_SURVIVOR)) ||
		    (copy->state != DROVER_MODEL_STATE_LOADED &&
		    !can_load(backend, copy->name)))
			continue;
		offer = (struct planner_offer){ .node = backend->row->node,
			.target = backend->target, .model = copy->name,
			.ready = copy->state == DROVER_MODEL_STATE_LOADED,
			.free_slots = backend->slots };
		if (backend->row->slots_busy > 0)
			offer.free_slots -= (int64_t)backend->row->slots_busy;
		if (is_better(&offer, &best))
			best = offer;
	}
	return best;
}

static void
bar_unhelpful(const struct healer *healer, struct planner_input *input)
{
	const struct leader_hooks *hooks;
	const struct strategy *strategy;

	for (size_t i = 0; i < PLANNER_ARMS_MAX && (strategy = strategy_for(
	    (unsigned int)input->fault->class, i)) != NULL; i++) {
		hooks = hooks_get(strategy->number);
		if (input->bars[i] == NULL && hooks->check_offers != NULL)
			input->bars[i] = hooks->check_offers(healer, input);
	}
}

void
healer_add_offers(const struct healer *healer, struct planner_input *input)
{
	const struct service *service = healer_get_service(healer,
	    input->state);
	struct planner_offer offer;
	size_t i;

	for (i = 0; i < input->model_count &&
	    input->offer_count < PLANNER_OFFERS_MAX; i++) {
		offer = healer_find_offer(service, input->fault->node,
		    input->models[i], false);
		if (offer.node != NULL)
			input->offers[input->offer_count++] = offer;
	}
	policies_bar_strategies(healer->config, input);
	bar_unhelpful(healer, input);
}

bool
healer_needs_failover(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan,
    const char *node)
{
	const struct service *service = healer_get_service(healer, state);
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (step->operation == OPERATION_MODEL_LOAD &&
		    !healer_find_offer(service, node, step->operand,
		    false).ready)
			return true;
	return false;
}

bool
healer_can_clean(const struct service_node *node, const struct row_fault *fault)
{
	if (node == NULL || node->row->cleanup[0] == '\0')
		return false;
	if (fault->class != FAULT_DISK_FULL &&
	    fault->class != FAULT_PREDICTED_DISK_FULL)
		return true;
	return strcmp(fault->device, "filesystem/models") == 0 ||
	    (strcmp(fault->device, "filesystem/state") == 0 &&
	    node->row->store_shared);
}
