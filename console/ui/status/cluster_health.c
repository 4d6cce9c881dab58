#include "status/status.h"

bool
cluster_is_stale(const struct ui_data *data)
{
	return data->lost || data->liveness == DROVER_WRITER_DEAD ||
	    data->liveness == DROVER_WRITER_HUNG;
}

bool
cluster_lacks_server(const struct ui_data *data)
{
	bool has_node = false;

	ROW_EACH_WITH_DOWN(backend, data, backend)
		return false;
	ROW_EACH(node, data, node) {
		if (!node_health_is_up(node))
			return false;
		has_node = true;
	}
	return has_node;
}

bool
process_is_ill(const struct ui_data *data,
    const struct drover_process_row *process)
{
	const struct drover_node_row *node;

	/* Check the state first, because the node lookup is a linear search. */
	if (process->state != DROVER_PROCESS_STATE_HUNG &&
	    process->state != DROVER_PROCESS_STATE_BACKOFF)
		return false;
	node = data_node(data, process->node);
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
cluster_health_of(const struct ui_data *data)
{
	struct cluster_health health = {.severity = DROVER_SEVERITY_INFO,
	    .plans = plans_waiting(data)};

	ROW_EACH(node, data, node)
		raise_severity(&health.severity, node_health_severity(node));
	ROW_EACH(fault, data, fault)
		if (fault_is_confirmed(fault))
			raise_severity(&health.severity, fault->severity);
	ROW_EACH(process, data, process)
		if (process_is_ill(data, process) && (health.process == NULL ||
		    process->state == DROVER_PROCESS_STATE_HUNG))
			health.process = process;
	ROW_EACH(plan, data, plan)
		health.proposed += plan->state == DROVER_PLAN_STATE_PROPOSED &&
		    plan->veto_until == 0;
	raise_severity(&health.severity, data->serving.severity);
	health.hidden = health.process != NULL &&
	    health.severity == DROVER_SEVERITY_INFO;
	if (health.process != NULL)
		raise_severity(&health.severity, DROVER_SEVERITY_MINOR);
	return health;
}
