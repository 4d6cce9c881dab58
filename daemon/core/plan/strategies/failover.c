/* The failover strategy: load the target's models on other nodes. */
#include "core/plan/strategies/common.h"
#include "replica/model_name.h"

/*
 * Return the backend with the most free slots that could load the model.
 * Returns NULL if there is none, or if another node already has it ready.
 */
static const struct planner_offer *
find_offer(const struct planner_input *asked, const char *model)
{
	const struct planner_offer *best = NULL, *offer;
	size_t i;

	for (i = 0; i < asked->offer_count; i++) {
		offer = &asked->offers[i];
		if (!model_name_same(offer->model, model))
			continue;
		if (offer->ready)
			return NULL;
		if (best == NULL || offer->free_slots > best->free_slots)
			best = offer;
	}
	return best;
}

static const char *
check_failover(const struct planner_input *asked)
{
	size_t i;

	for (i = 0; i < asked->model_count; i++)
		if (find_offer(asked, asked->models[i]) != NULL)
			return NULL;
	return "no model can or needs to be loaded elsewhere";
}

/* Load the models on other nodes.  The routers then redirect the traffic. */
static void
build_failover(const struct planner_input *asked, struct planner_plan *plan)
{
	size_t loads[PLANNER_MODELS_MAX], count = 0, i;
	const struct planner_offer *offer;

	for (i = 0; i < asked->model_count; i++) {
		offer = find_offer(asked, asked->models[i]);
		if (offer == NULL)
			continue;
		loads[count] = strategy_add_step(plan, STEP_PHASE_CAPACITY,
		    OPERATION_MODEL_LOAD, offer->node, offer->target);
		step_set_input(&plan->steps[loads[count]], offer->model, 0, 0);
		count++;
	}
	for (i = 0; i < count; i++)
		strategy_add_undo(plan, OPERATION_MODEL_UNLOAD, loads[i]);
}

const struct strategy_ops strategy_ops_FAILOVER = {
	.check = check_failover,
	.build_steps = build_failover,
};
