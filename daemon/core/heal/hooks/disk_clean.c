/* The leader's hooks for the disk.clean strategy. */
#include <stdio.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/refill.h"
#include "lib/str.h"
#include "rules/fault.h"

/* Describe the files that the plan would remove, as its node reported them. */
static bool
describe_cleanup(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, char *text, size_t size)
{
	const struct service_node *node = service_node(
	    healer_get_service(healer, state), plan->node);

	if (node != NULL && node->row->cleanup[0] != '\0')
		str_clip(text, size, node->row->cleanup);
	else if (node != NULL && node->row->garbage > 0)
		str_fmt(text, size, "removes %.0f bytes: this node's version "
		    "does not list the files", node->row->garbage);
	else if (node != NULL && node->row->garbage == 0)
		str_fmt(text, size, "removes no files");
	else
		str_fmt(text, size, "removes unused files: they cannot be "
		    "listed now");
	return node == NULL || node->row->garbage != 0;
}

/* A prediction needs no such check, because it persists while a disk fills. */
static enum plan_verdict
verify_cleanup(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	enum plan_verdict verdict = healer_verify_repair(healer, state, plan);
	const struct service_node *node = service_node(
	    healer_get_service(healer, state), plan->node);
	enum refill_result result = REFILL_NONE;

	if (plan->class != FAULT_DISK_FULL || node == NULL ||
	    verdict == PLAN_VERDICT_WORSE)
		return verdict;
	for (size_t i = 0; i < HEALER_VERIFY_MAX; i++)
		if (healer->verify[i].plan == plan->id)
			result = refill_check(&healer->verify[i].refill,
			    node->row->store_free, healer->now_ms,
			    healer->text);
	if (result == REFILL_FULL)
		return PLAN_VERDICT_NO_EFFECT;
	return result == REFILL_PENDING && verdict == PLAN_VERDICT_HELPED ?
	    PLAN_VERDICT_NONE : verdict;
}

const struct leader_hooks hooks_disk_clean = {
	.verify = verify_cleanup,
	.describe = describe_cleanup,
};
