#include "core/state/dismissal.h"

#include <string.h>

#include <drover/rows.h>

#include "detect/fault.h"
#include "rules/plan.h"
#include "rules/target.h"

/* A rejected suggestion is withdrawn within a few samples. */
#define WITHDRAWAL_MS	15000

/* A rejection retires a discovered server; see drover-owners(7). */
static bool
is_forgotten(const struct table_image *backends, const char *target)
{
	const struct drover_backend_row *row;
	char listed[TARGET_BYTES];

	if (backends == NULL || strchr(target, '/') == NULL)
		return false;
	TABLE_IMAGE_EACH(row, backends) {
		target_of_backend(listed, row->node, row->name);
		if (strcmp(listed, target) == 0)
			return false;
	}
	return true;
}

const struct row_plan *
dismissal_find(const struct cluster_state *state,
    const struct table_image *backends, const struct row_fault *fault)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN) {
		if (plan->state != PLAN_STATE_REJECTED ||
		    plan->end_ms < fault->since_ms ||
		    plan->end_ms > fault->end_ms ||
		    strcmp(plan->target, fault->target) != 0)
			continue;
		if ((plan->fault == fault->id &&
		    fault_kind_is_routine(fault->class) &&
		    fault->end_ms - plan->end_ms <= WITHDRAWAL_MS) ||
		    is_forgotten(backends, fault->target))
			return plan;
	}
	return NULL;
}
