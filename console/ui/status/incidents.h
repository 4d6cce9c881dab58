/* Queries about the incidents that need attention, and their plans. */
#ifndef DROVER_UI_INCIDENTS_H
#define DROVER_UI_INCIDENTS_H

#include "data/ui_data.h"
#include "text/fault_incident.h"

/* Return true if a fault is confirmed, current, and more severe than "info". */
bool	incidents_include(const struct ui_data *data,
	    const struct drover_fault_row *fault);
/* Return true if the fault is such a member of the incident with this ID. */
bool	incidents_has_member(const struct ui_data *data, int64_t id,
	    const struct drover_fault_row *fault);
/* Return the incident of a fault that incidents_include() accepts. */
struct fault_incident incidents_find(const struct ui_data *data,
	    const struct drover_fault_row *fault);
/* Count the incidents of such faults.  Returns 0 if memory runs out. */
int	incidents_count(const struct ui_data *data);
/* Return the ID of the incident that explains a model's failures, or 0. */
int64_t	incidents_find_for_model(const struct ui_data *data,
	    const struct model_summary *served);
/* Return the highest severity of an incident's faults and failing models. */
unsigned int incidents_get_severity(const struct ui_data *data, int64_t id);
/*
 * Return the plan of a fault, or that of another member of its incident if that
 * one needs the operator more.  Returns NULL if there is neither.
 */
const struct drover_plan_row *incidents_find_plan(const struct ui_data *data,
	    const struct drover_fault_row *fault);

#endif
