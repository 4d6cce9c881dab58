#include "status/incidents.h"

#include <string.h>

#include "lib/util.h"
#include "rules/target.h"
#include "status/status.h"
#include "traits.h"

struct incident_query {
	const struct ui_data	*data;
	int64_t			 id;
};

bool
incidents_include(const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	/* The other faults of a node that is down are out of date. */
	return fault_is_problem(fault) && fault_is_confirmed(fault) &&
	    (!serving_is_away(&data->serving, fault->node) ||
	    traits_class_has(fault->class, CLASS_NODE_LOST) ||
	    traits_class_has(fault->class, CLASS_OUTAGE));
}

bool
incidents_has_member(const struct ui_data *data, int64_t id,
    const struct drover_fault_row *fault)
{
	return fault_incident_id(fault) == id && incidents_include(data, fault);
}

static const struct drover_fault_row *
next_member(const void *context, const struct drover_fault_row *row)
{
	const struct incident_query *query = context;

	while ((row = data_next(query->data, DROVER_TABLE_FAULT, row)) != NULL)
		if (incidents_has_member(query->data, query->id, row))
			break;
	return row;
}

struct fault_incident
incidents_find(const struct ui_data *data, const struct drover_fault_row *fault)
{
	struct fault_incident incident;

	fault_incident_collect(&incident, next_member,
	    &(struct incident_query){data, fault_incident_id(fault)});
	ROW_EACH(other, data, fault)
		if (fault_incident_divides_group(&incident, other) &&
		    incidents_include(data, other))
			incident.is_partial = true;
	return incident;
}

int
incidents_count(const struct ui_data *data)
{
	struct lookup seen = {0};
	int count = 0;

	if (lookup_begin(&seen, data->table[DROVER_TABLE_FAULT].slots) != 0)
		return 0;
	ROW_EACH(fault, data, fault) {
		uint64_t id = (uint64_t)fault_incident_id(fault);

		if (incidents_include(data, fault) &&
		    lookup_find(&seen, id) == LOOKUP_NONE) {
			lookup_put(&seen, id, 0);
			count++;
		}
	}
	lookup_release(&seen);
	return count;
}

/* Check whether a fault keeps a replica from serving. */
static bool
breaks_replica(const struct ui_data *data, const struct drover_fault_row *fault,
    const struct drover_model_row *replica)
{
	char backend[TARGET_BYTES];

	if (replica == NULL || strcmp(fault->node, replica->node) != 0 ||
	    serving_replica(data, replica) == REPLICA_DRAINED)
		return false;
	if (traits_class_is_absence(fault->class))
		return true;
	target_in_segment(backend, replica->node, replica->backend);
	if (strcmp(fault->target, backend) != 0)
		return false;
	if (traits_class_has(fault->class, CLASS_OUTAGE))
		return fault->explanation[0] != '\0';
	return traits_class_has(fault->class, CLASS_FAILS_REQUESTS) &&
	    (fault->device[0] == '\0' ||
	    model_name_denotes(fault->device, replica->name));
}

static bool
lists_models(const struct ui_data *data, const char *target)
{
	char backend[TARGET_BYTES];

	ROW_EACH_WITH_DOWN(replica, data, model) {
		target_in_segment(backend, replica->node, replica->backend);
		if (strcmp(backend, target) == 0)
			return true;
	}
	return false;
}

/* A server can fail requests while its replicas still count as usable. */
static bool
fails_requests(const struct ui_data *data, const struct drover_fault_row *fault,
    const struct model_summary *served)
{
	if (!traits_class_has(fault->class, CLASS_FAILS_REQUESTS))
		return false;
	/* One client's rejected requests explain no stall or lost replica. */
	if (fault->severity < DROVER_SEVERITY_MAJOR &&
	    strcmp(fault->target, fault->node) == 0 &&
	    (served_is_stalled(served) ||
	    (served->expected > 0 && served_is_unavailable(served))))
		return false;
	if (fault->device[0] != '\0')
		return model_name_denotes(fault->device, served->name);
	/* A server that cannot list its models may be the one that has it. */
	if (served->expected == 0)
		return !lists_models(data, fault->target);
	return served->expected == 1 &&
	    breaks_replica(data, fault, served_copy(served, data));
}

int64_t
incidents_find_for_model(const struct ui_data *data,
    const struct model_summary *served)
{
	const struct drover_model_row *replica = served_broken(served, data);

	if (served_severity(served) == DROVER_SEVERITY_INFO &&
	    !served_is_unavailable(served))
		return 0;
	ROW_EACH(fault, data, fault)
		if (breaks_replica(data, fault, replica) &&
		    incidents_include(data, fault))
			return fault_incident_id(fault);
	/* The model's own entry names the drain, and offers to end it. */
	if (served_is_unavailable(served) &&
	    served->replicas[REPLICA_DRAINED] > 0)
		return 0;
	ROW_EACH(fault, data, fault)
		if (incidents_include(data, fault) &&
		    fails_requests(data, fault, served))
			return fault_incident_id(fault);
	return 0;
}

unsigned int
incidents_get_severity(const struct ui_data *data, int64_t id)
{
	unsigned int severity = DROVER_SEVERITY_INFO;
	const struct model_summary *served;

	ROW_EACH(fault, data, fault)
		if (incidents_has_member(data, id, fault))
			severity = MAX(severity, fault->severity);
	for (uint32_t i = 0; i < data->serving.count; i++) {
		served = &data->serving.models[i];
		if (served_severity(served) > severity &&
		    incidents_find_for_model(data, served) == id)
			severity = served_severity(served);
	}
	return severity;
}

static int
rank_plan(const struct drover_plan_row *plan)
{
	if (plan == NULL)
		return 0;
	return plan_takes(plan, "APPROVE") ? 2 : plan_goes_on(plan);
}

const struct drover_plan_row *
incidents_find_plan(const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	const struct drover_plan_row *best = plan_of_fault(data, fault->id);
	const struct drover_plan_row *plan;

	/* The incident's text describes this plan, so no other may hide it. */
	if (best != NULL && plan_goes_on(best))
		return best;
	ROW_EACH(other, data, fault) {
		if (other == fault || !incidents_has_member(data,
		    fault_incident_id(fault), other))
			continue;
		plan = plan_of_fault(data, other->id);
		if (rank_plan(plan) > rank_plan(best))
			best = plan;
	}
	return best;
}
