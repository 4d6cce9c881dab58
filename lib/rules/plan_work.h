/*
 * A working copy of a plan, its steps and its fault, used while one entry is
 * applied.  A rule loads the copy, applies events to it and stores it.  This
 * module derives the consequences: which steps become ready, when the plan
 * ends, which locks it holds, and the state of its fault.
 *
 * A rollback undoes the completed steps in reverse order; see
 * docs/dev/healing.md 3.4.
 */
#ifndef DROVER_RULES_PLAN_WORK_H
#define DROVER_RULES_PLAN_WORK_H

#include <stdbool.h>
#include <stddef.h>

#include "rules/applying.h"
#include "rules/fault.h"
#include "rules/plan.h"

struct plan_work {
	struct applying		*applying;
	const struct row_plan	*before;	/* NULL for a new plan */
	struct row_plan		 plan;
	struct row_step		 steps[PLAN_STEPS_MAX];
	struct row_step		 steps_before[PLAN_STEPS_MAX];
	size_t			 count;
	const struct row_fault	*fault_before;	/* NULL if there is no fault */
	struct row_fault	 fault;
	/* Acquire the plan's locks when the plan is stored. */
	bool			 locks;
	/* Release the plan's locks when the plan is stored. */
	bool			 unlocks;
};

/*
 * Return whether an operator requested the plan.  Such a plan has no fault,
 * and uses its own ID as the fault ID, which must be unique among live plans.
 */
bool	plan_is_asked(const struct row_plan *plan);
/* Return whether the rules of feature level 16 are in force. */
bool	plan_has_availability(const struct cluster_state *state);
/* Return whether the plan only observes, and so blocks no other plan. */
bool	plan_is_passive(const struct cluster_state *state,
	    const struct row_plan *plan);
/*
 * Return whether the leader stopped the plan because a precondition no longer
 * held.  Such a plan does not count as a failure of its strategy.
 */
bool	plan_is_withdrawn(const struct row_plan *plan);
/* Return whether the plan ended without success, and was not withdrawn. */
bool	plan_has_failed(const struct row_plan *plan);
/*
 * Return whether an operator approves the plan in order to override the limits
 * on unattended repairs.  See TRAIT_ATTENDED; a retry also counts.
 */
bool	plan_is_attended(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return whether approving this plan, which has ended, would retry it. */
bool	plan_can_retry(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return whether an effector has begun a disruptive step of the plan. */
bool	plan_has_disrupted(const struct cluster_state *state,
	    const struct row_plan *plan);
/*
 * Return whether the plan counts as a repair attempt (G4).  Placing a model
 * does not, because demand can change many times in an hour.
 */
bool	plan_is_attempt(const struct row_plan *plan);
/*
 * Return whether an earlier plan counts against the attempts (G4) for a fault
 * of the given class, target and device, regardless of when it started.
 */
bool	plan_is_attempt_for(const struct cluster_state *state,
	    const struct row_plan *plan, int64_t class, const char *target,
	    const char *device);
/*
 * Return whether the plan blocks changes to settings (G13).  A plan that only
 * moves a model does not: it can take hours, and its verdict does not depend
 * on any setting.
 */
bool	plan_bars_settings(const struct cluster_state *state,
	    const struct row_plan *plan);

/*
 * Return whether this is an operator's plan whose node is down.  Such a plan
 * is abandoned, so that it does not run later when nobody expects it.
 */
bool	plan_is_lost(const struct cluster_state *state,
	    const struct row_plan *plan);

/*
 * Return whether the next plan of a series or drill is due.  A benchmark
 * continues after a failure, but nothing continues once an operator stops it.
 * The time limit keeps a restored backup from resuming an old series.
 */
bool	plan_awaits_successor(const struct row_plan *plan, int64_t now_ms);

/*
 * Return the effector's reason for refusing a step of the latest failed or
 * rolled-back plan for the current occurrence of the fault, or "".
 */
const char *plan_refusal(const struct cluster_state *state,
	    const struct row_fault *fault);

/* Load a working copy.  Returns REPLY_OK or REPLY_NO_PLAN. */
int	plan_work_load(struct plan_work *work, struct applying *applying,
	    int64_t id);
/* Return step n, or NULL. */
struct row_step *plan_work_step(struct plan_work *work, int64_t n);

/* Apply an event.  Returns false if there is no such transition. */
bool	plan_work_go(struct plan_work *work, enum plan_event event);
bool	plan_step_go(struct plan_work *work, struct row_step *step,
	    enum step_event event);
/* Set the plan's end reason, unless it already has one. */
void	plan_work_reason(struct plan_work *work, const char *why);

/* Return whether any completed step has an undo step. */
bool	plan_work_can_undo(const struct plan_work *work);
/* Return whether any step has begun. */
bool	plan_work_has_begun(const struct plan_work *work);
/* Return whether a step was skipped because the fault cleared by itself. */
bool	plan_work_has_skipped(const struct plan_work *work);
/* Advance the plan and enable steps according to the current step states. */
void	plan_work_settle(struct plan_work *work);
/* Record the changed rows, the locks and the audit records. */
void	plan_work_store(struct plan_work *work);

/*
 * Handle a fault that cleared before its plan started: supersede the plan and
 * store the fault.  Unless an operator has marked it as intended, that counts
 * as a success of waiting.  Returns false if the fault has no such plan.
 */
bool	plan_work_fault_gone(struct applying *applying,
	    const struct row_fault *before, const struct row_fault *fault,
	    bool is_intended);

/*
 * Return the ID of another plan that holds a lock that this one needs, or 0.
 * "in_batch" tells whether this plan would act as part of a batch.
 */
int64_t	plan_lock_held(const struct cluster_state *state,
	    const struct row_plan *plan, bool in_batch);

/* Set the verdict, and update the statistics and rate limit (apply_learn.c). */
void	plan_learn(struct plan_work *work, enum plan_verdict verdict);
/* Record that an operator has rolled the plan back. */
void	plan_learn_rollback(struct plan_work *work);
/* Credit the watch strategy for a fault that cleared without a repair. */
void	plan_learn_watched(struct applying *applying,
	    const struct row_plan *plan);

/*
 * plan_stage.c: a plan can consist of stages, each of which ends with a
 * repair.check step, except for the last.  If a step fails, the plan continues
 * with the next stage.  If a check succeeds, the remaining stages are skipped.
 */

/* Return whether another stage follows that of the step. */
bool	stage_is_optional(const struct plan_work *work,
	    const struct row_step *step);
/* Return whether a check has succeeded. */
bool	stage_has_helped(const struct plan_work *work);
/* Skip the steps that a failure or a successful check makes unnecessary. */
void	stage_skip_steps(struct plan_work *work);

/* drill.c */
bool	plan_is_drill(const struct row_plan *plan);
/* Return whether a drill is running anywhere in the cluster. */
bool	drill_is_running(const struct cluster_state *state, int64_t now_ms);
/* Return the plan that observed a drill of the target at that time, or NULL. */
const struct row_plan *drill_at(const struct cluster_state *state,
	    const char *target, int64_t at_ms);
/* Return the drill that the plan responds to, or NULL. */
const struct row_plan *drill_of_plan(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return whether a drill caused the fault.  One that outlasts it is real. */
bool	drill_explains(const struct cluster_state *state,
	    const struct row_fault *fault);

/* plan_audit.c */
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
