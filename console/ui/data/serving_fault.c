/* Match the faults that report outages with the models that they affect. */
#include <string.h>

#include "data/serving.h"
#include "data/ui_data.h"
#include "lib/util.h"
#include "rules/target.h"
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
	if (served == NULL || served_severity(served) == DROVER_SEVERITY_INFO)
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

void
serving_note_faults(struct ui_serving *serving, const struct ui_data *data)
{
	(void)lookup_begin(&serving->covered,
	    data->table[DROVER_TABLE_FAULT].slots);
	ROW_EACH(fault, data, fault) {
		if (!fault_is_confirmed(fault) ||
		    !traits_class_has(fault->class, CLASS_OUTAGE))
			continue;
		if (fault->device[0] != '\0')
			assign_fault(serving, fault,
			    serving_find(serving, fault->device));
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
