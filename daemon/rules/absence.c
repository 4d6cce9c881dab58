#include "rules/absence.h"

#include <string.h>

static bool
says_cut_off(const char *reason)
{
	return strncmp(reason, ABSENCE_CUT_OFF, strlen(ABSENCE_CUT_OFF)) == 0;
}

/* Returns FAULT_NONE unless the node is known to be down or isolated. */
static enum fault_class
classify_node(const struct row_node *node)
{
	if (node->state != NODE_SUSPECT && node->state != NODE_DOWN)
		return FAULT_NONE;
	if (says_cut_off(node->state_reason))
		return FAULT_NODE_ISOLATED;
	return node->state == NODE_DOWN ? FAULT_NODE_DOWN : FAULT_NONE;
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
absence_is_news(const struct cluster_state *model,
    const struct row_node *node, int64_t state, const char *reason)
{
	return state != node->state || (state == NODE_SUSPECT &&
	    model_meta(model)->feature_level >= MODEL_FEATURE_LEARNING &&
	    says_cut_off(reason) && !says_cut_off(node->state_reason));
}
