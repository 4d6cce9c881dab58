/*
 * Audit records and fixed messages for plans and their steps.  Both are part
 * of the replicated state, so a change of wording needs a new feature level.
 */
#ifndef DROVER_RULES_PLAN_AUDIT_H
#define DROVER_RULES_PLAN_AUDIT_H

#include "rules/plan_work.h"

enum plan_message {
	PLAN_MESSAGE_UNDECIDED,
	PLAN_MESSAGE_BLOCKED,
	PLAN_MESSAGE_FAULT_GONE,
	PLAN_MESSAGE_NOT_RESTORED,
	PLAN_MESSAGE_NOT_UNDONE,
	PLAN_MESSAGE_NOTHING_TO_UNDO,
	PLAN_MESSAGE_SKIPPED,
	PLAN_MESSAGE_NO_EFFECTOR,
	PLAN_MESSAGE_TIMED_OUT,
	PLAN_MESSAGE_TOO_LONG
};

/* Return the static text of a message at the cluster's feature level. */
const char *plan_message(const struct applying *applying,
	    enum plan_message message);

/* Record the new state of the plan, of one of its steps, or of its fault. */
void	plan_audit(struct plan_work *work);
void	plan_audit_step(struct plan_work *work, const struct row_step *step,
	    const struct row_step *before);
void	plan_audit_fault(struct plan_work *work);

#endif
