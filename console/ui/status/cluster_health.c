#include "status/cluster_health.h"

#include "status/node_health.h"
#include "status/plans.h"

/*
 * Count confirmed faults, including those under repair, but not silenced ones.
 */
static bool
is_confirmed(const struct drover_fault_row *fault)
{
	return fault->state == DROVER_FAULT_STATE_ESCALATED ||
	    (fault->state >= DROVER_FAULT_STATE_OPEN &&
	    fault->state <= DROVER_FAULT_STATE_VERIFYING);
}

bool
process_is_ill(const struct model *model,
    const struct drover_process_row *process)
{
	const struct drover_node_row *node;

	/* Check the state first, because the node lookup is a linear search. */
	if (process->state != DROVER_PROCESS_STATE_HUNG &&
	    process->state != DROVER_PROCESS_STATE_BACKOFF)
		return false;
	node = model_node(model, process->node);
	return node != NULL && node_health_is_up(node);
}

const char *
process_trouble(const struct drover_process_row *process)
{
	return process->state == DROVER_PROCESS_STATE_HUNG ? "hangs" :
	    "keeps exiting";
}

static void
raise_severity(unsigned int *worst, unsigned int severity)
{
	if (severity > *worst)
		*worst = severity;
}

struct cluster_health
cluster_health_of(const struct model *model)
{
	struct cluster_health health = {.severity = DROVER_SEVERITY_INFO,
	    .plans = plans_waiting(model)};
	const struct drover_process_row *process = NULL;
	const struct drover_fault_row *fault = NULL;
	const struct drover_node_row *node = NULL;

	while ((node = model_next(model, DROVER_TABLE_NODE, node)) != NULL)
		raise_severity(&health.severity, node_health_severity(node));
	while ((fault = model_next(model, DROVER_TABLE_FAULT, fault)) != NULL)
		if (is_confirmed(fault))
			raise_severity(&health.severity, fault->severity);
	while ((process = model_next(model, DROVER_TABLE_PROCESS,
	    process)) != NULL)
		if (process_is_ill(model, process) && (health.process == NULL ||
		    process->state == DROVER_PROCESS_STATE_HUNG))
			health.process = process;
	health.hidden = health.process != NULL &&
	    health.severity == DROVER_SEVERITY_INFO;
	if (health.process != NULL)
		raise_severity(&health.severity, DROVER_SEVERITY_MINOR);
	return health;
}
