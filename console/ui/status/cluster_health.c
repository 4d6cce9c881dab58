#include "status/status.h"

bool
fault_is_confirmed(const struct drover_fault_row *fault)
{
	return fault->state == DROVER_FAULT_STATE_ESCALATED ||
	    (fault->state >= DROVER_FAULT_STATE_OPEN &&
	    fault->state <= DROVER_FAULT_STATE_VERIFYING);
}

bool
cluster_is_stale(const struct model *model)
{
	return model->lost || model->liveness == DROVER_WRITER_DEAD ||
	    model->liveness == DROVER_WRITER_HUNG;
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

	ROW_EACH(node, model, node)
		raise_severity(&health.severity, node_health_severity(node));
	ROW_EACH(fault, model, fault)
		if (fault_is_confirmed(fault))
			raise_severity(&health.severity, fault->severity);
	ROW_EACH(process, model, process)
		if (process_is_ill(model, process) && (health.process == NULL ||
		    process->state == DROVER_PROCESS_STATE_HUNG))
			health.process = process;
	ROW_EACH(plan, model, plan)
		health.proposed += plan->state == DROVER_PLAN_STATE_PROPOSED &&
		    plan->veto_until == 0;
	if (model->serving.worst != NULL)
		raise_severity(&health.severity,
		    served_severity(model->serving.worst));
	health.hidden = health.process != NULL &&
	    health.severity == DROVER_SEVERITY_INFO;
	if (health.process != NULL)
		raise_severity(&health.severity, DROVER_SEVERITY_MINOR);
	return health;
}
