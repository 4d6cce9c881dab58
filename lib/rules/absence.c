#include "rules/absence.h"

#include "rules/strategy.h"

bool
absence_is_asleep(const struct row_node *node)
{
	return node != NULL && node->state == NODE_DOWN &&
	    node->absence == ABSENCE_ASLEEP;
}

const struct row_plan *
absence_suspension(const struct cluster_state *state, const char *node)
{
	const struct row_plan *plan = state_plan_on(state, node);

	return plan != NULL && plan->strategy == STRATEGY_NODE_SUSPEND ? plan :
	    NULL;
}

/* Returns FAULT_NONE unless the node is known to be down or isolated. */
static enum fault_class
classify_node(const struct row_node *node)
{
	if ((node->state != NODE_SUSPECT && node->state != NODE_DOWN) ||
	    absence_is_asleep(node))
		return FAULT_NONE;
	if (node->absence == ABSENCE_CUT_OFF)
		return FAULT_NODE_ISOLATED;
	return node->state == NODE_DOWN ? FAULT_NODE_DOWN : FAULT_NONE;
}

bool
absence_was_planned(const struct row_fault *fault)
{
	return fault->class == FAULT_NODE_DOWN &&
	    fault->measured_milli == ABSENCE_PLANNED_MILLI;
}

bool
absence_is_class(int64_t class)
{
	return class == FAULT_NODE_DOWN || class == FAULT_NODE_ISOLATED;
}

enum fault_class
absence_class(const struct row_node *node, int64_t now_ms)
{
	if (node->state == NODE_SUSPECT &&
	    now_ms - node->state_ms < ABSENCE_PATH_MS)
		return FAULT_NONE;
	return classify_node(node);
}

bool
absence_stands(const struct row_node *node, int64_t class)
{
	return node != NULL && node->state != NODE_UP &&
	    (classify_node(node) == FAULT_NONE ||
	    (int64_t)classify_node(node) == class);
}

bool
absence_is_news(const struct cluster_state *shared,
    const struct row_node *node, int64_t state, enum absence_kind kind)
{
	if (absence_is_asleep(node) && kind != ABSENCE_ASLEEP)
		return true;
	return state != node->state || (state == NODE_SUSPECT &&
	    state_meta(shared)->feature_level >= FEATURE_LEARNING &&
	    kind == ABSENCE_CUT_OFF &&
	    node->absence != ABSENCE_CUT_OFF);
}
