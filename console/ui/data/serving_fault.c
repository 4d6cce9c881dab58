/* Match the faults that report outages and failures with their models. */
#include <string.h>

#include "data/serving.h"
#include "data/ui_data.h"
#include "lib/util.h"
#include "rules/target.h"
#include "shm/finding_table.h"
#include "traits.h"

bool
fault_is_confirmed(const struct drover_fault_row *fault)
{
	return fault->state == DROVER_FAULT_STATE_ESCALATED ||
	    (fault->state >= DROVER_FAULT_STATE_OPEN &&
	    fault->state <= DROVER_FAULT_STATE_VERIFYING);
}

static void
assign_fault(struct ui_serving *serving, const struct drover_fault_row *fault,
    const struct model_summary *served)
{
	if (served == NULL || !served_is_unavailable(served) ||
	    served_severity(served) == DROVER_SEVERITY_INFO)
		return;
	serving->models[served - serving->models].fault_severity =
	    MAX(served->fault_severity, fault->severity);
	lookup_put(&serving->covered, (uint64_t)fault->id, 0);
}

/* Assign a fault to the unavailable models of its backend or node. */
static void
assign_by_target(struct ui_serving *serving, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	const struct model_summary *served;
	char backend[TARGET_BYTES];

	ROW_EACH_WITH_DOWN(row, data, model) {
		if (strcmp(row->node, fault->node) != 0)
			continue;
		target_in_segment(backend, row->node, row->backend);
		served = serving_find(serving, row->name);
		if (served != NULL && served_is_unavailable(served) &&
		    (strcmp(fault->target, backend) == 0 ||
		    strcmp(fault->target, row->node) == 0))
			assign_fault(serving, fault, served);
	}
}

/* The model gets the fault's severity only while it shows the symptom. */
static void
mark_model(struct ui_serving *serving, const char *name,
    const struct drover_fault_row *fault, bool breaks_replica)
{
	const struct model_summary *found = serving_find(serving, name);
	struct model_summary *served;

	if (found == NULL)
		return;
	served = &serving->models[found - serving->models];
	served->has_failure_fault = true;
	if (served->errors > 0 ||
	    (breaks_replica && served_is_unavailable(served)))
		served->fault_severity = MAX(served->fault_severity,
		    fault->severity);
}

static void
note_failure(struct ui_serving *serving, const struct ui_data *data,
    const struct drover_fault_row *fault)
{
	const char *named = fault->severity < DROVER_SEVERITY_MAJOR ? NULL :
	    finding_get_backend(fault->device);
	const char *target = named != NULL ? named : fault->target;
	uint32_t reasons = verdict_of_class(fault->class) &
	    (VERDICT_FAILING | VERDICT_EMPTY | VERDICT_GARBLED);
	char backend[TARGET_BYTES];

	serving->total.has_failure_fault = true;
	mark_model(serving, fault->device, fault, false);
	lookup_put(&serving->faulted, serving_key("", target, ""), 0);
	ROW_EACH(row, data, model) {
		if (fault->node[0] != '\0' &&
		    strcmp(row->node, fault->node) != 0)
			continue;
		target_in_segment(backend, row->node, row->backend);
		if (strcmp(backend, target) == 0)
			mark_model(serving, row->name, fault,
			    (serving_verdict(data, row) & reasons) != 0);
	}
}

bool
serving_backend_fails(const struct ui_serving *serving,
    const struct drover_backend_row *backend)
{
	char target[TARGET_BYTES];

	if (!serving->total.has_failure_fault)
		return false;
	target_in_segment(target, backend->node, backend->name);
	return lookup_find(&serving->faulted, serving_key("", target, "")) !=
	    LOOKUP_NONE;
}

void
serving_note_faults(struct ui_serving *serving, const struct ui_data *data)
{
	(void)lookup_begin(&serving->covered,
	    data->table[DROVER_TABLE_FAULT].slots);
	(void)lookup_begin(&serving->faulted,
	    data->table[DROVER_TABLE_FAULT].slots);
	/* While a repair is being verified, requests may already succeed. */
	ROW_EACH(fault, data, fault)
		if (fault_is_confirmed(fault) &&
		    fault->state != DROVER_FAULT_STATE_VERIFYING &&
		    traits_class_has(fault->class, CLASS_FAILS_REQUESTS))
			note_failure(serving, data, fault);
	ROW_EACH(fault, data, fault) {
		const struct model_summary *named;

		if (!fault_is_confirmed(fault))
			continue;
		named = serving_find(serving, fault->device);
		if (named != NULL && fault->severity > DROVER_SEVERITY_INFO)
			serving->models[named - serving->models].has_fault =
			    true;
		if (!traits_class_has(fault->class, CLASS_OUTAGE))
			continue;
		if (fault->device[0] != '\0')
			assign_fault(serving, fault, named);
		else
			assign_by_target(serving, data, fault);
	}
}

bool
serving_covers_fault(const struct ui_serving *serving,
    const struct drover_fault_row *fault)
{
	return lookup_find(&serving->covered, (uint64_t)fault->id) !=
	    LOOKUP_NONE;
}
