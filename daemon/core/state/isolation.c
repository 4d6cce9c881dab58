#include "core/state/isolation.h"

#include <inttypes.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "rules/bar.h"
#include "rules/drains.h"
#include "rules/fault.h"
#include "rules/plan_work.h"

const struct row_plan *
isolation_find_quarantine(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_curb *curb;
	const struct row_plan *plan;

	STATE_EACH(curb, state, CURB) {
		plan = state_plan(state, curb->quarantined);
		if (plan != NULL && plan->fault == fault->id &&
		    plan->end_ms != 0 && fault->end_ms == 0 &&
		    drill_of_plan(state, plan) == NULL &&
		    bar_find_fault_mark(state, fault) == NULL)
			return plan;
	}
	return NULL;
}

/* If the plan cannot be rolled back, any restart ends its quarantine. */
static void
add_commands(char note[ISOLATION_NOTE_BYTES], const struct row_plan *plan)
{
	if (plan_next((enum plan_state)plan->state, PLAN_EVENT_BACK) !=
	    PLAN_STATE_NONE) {
		str_add(note, ISOLATION_NOTE_BYTES,
		    "\"droverctl rollback %" PRId64 "\"", plan->id);
		return;
	}
	if (plan->kept != 0)
		str_add(note, ISOLATION_NOTE_BYTES,
		    "\"droverctl plan release %" PRId64 "\" and ", plan->id);
	str_add(note, ISOLATION_NOTE_BYTES, "\"droverctl restart %s\"",
	    plan->target);
}

const char *
isolation_get_note(char note[ISOLATION_NOTE_BYTES],
    const struct cluster_state *state, const struct row_fault *fault,
    bool is_cleared)
{
	const struct row_plan *plan = state == NULL ? NULL :
	    isolation_find_quarantine(state, fault);

	if (plan == NULL)
		return fault_repair_note(fault);
	str_fmt(note, ISOLATION_NOTE_BYTES, "%s ", is_cleared ?
	    "the symptom has gone, but the backend is quarantined until you "
	    "run" : "the backend is quarantined; once it works again, run");
	add_commands(note, plan);
	return note;
}

bool
isolation_is_drained(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_node *node = state_node(state, fault->target);

	return fault->class == FAULT_MODEL_UNAVAILABLE && fault->end_ms == 0 &&
	    node != NULL && node->state != NODE_DOWN && drain_takes(node);
}
