/*
 * A plan with its steps and its fault while one entry changes them: loaded
 * from the model, moved along the edges, and put back whole.  What follows
 * from a change (steps that become ready, the end of the plan, its locks,
 * what its fault comes to) is worked out here, in one place.
 *
 * The order of undoing is that of healing.md 3.4: the undo steps of what
 * was done, the last first.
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
	const struct row_plan	*before;	/* NULL: it is new */
	struct row_plan		 plan;
	struct row_step		 steps[PLAN_STEPS_MAX];
	struct row_step		 steps_before[PLAN_STEPS_MAX];
	size_t			 count;
	const struct row_fault	*fault_before;	/* NULL: it is forgotten */
	struct row_fault	 fault;
	bool			 locks;		/* are to be taken */
	bool			 unlocks;	/* are to be given back */
};

/* Did a person ask for it, and no fault?  Then its own number stands for one,
   since no two plans that are live may have the same. */
bool	plan_is_asked(const struct row_plan *plan);
/* Return whether the rules of feature level 16 are in force. */
bool	plan_has_availability(const struct cluster_state *model);
/* Return whether the plan only watches, and so must hold up nothing else. */
bool	plan_is_passive(const struct cluster_state *model,
	    const struct row_plan *plan);
/*
 * Return whether the leader stopped the plan because a precondition no longer
 * held.  Such a plan says nothing about its strategy.
 */
bool	plan_is_withdrawn(const struct row_plan *plan);
/* Return whether an effector has begun a disruptive step of the plan. */
bool	plan_has_disrupted(const struct cluster_state *model,
	    const struct row_plan *plan);
/* Is it one of the few tries that drover has to mend its target (G4)?  To
   place a model is none: demand may change many times in an hour. */
bool	plan_is_attempt(const struct row_plan *plan);
/*
 * Return whether an earlier plan counts against the attempts (G4) for a fault
 * of the given class, target and device, regardless of when it started.
 */
bool	plan_is_attempt_for(const struct cluster_state *model,
	    const struct row_plan *plan, int64_t class, const char *target,
	    const char *device);
/* Does it keep settings from being changed (G13)?  What only moves a model may
   take hours, and is not judged by anything that a setting changes. */
bool	plan_bars_settings(const struct cluster_state *model,
	    const struct row_plan *plan);

/* The node of a plan that a person asked for is down: it is not done later,
   when nobody expects it any more. */
bool	plan_is_lost(const struct cluster_state *model,
	    const struct row_plan *plan);

/* Why the effector refused what the last plan for the fault was to do, since
   that is there; "": it did not. */
const char *plan_refusal(const struct cluster_state *model,
	    const struct row_fault *fault);

/* A reply; NO_PLAN is refused. */
int	plan_work_load(struct plan_work *work, struct applying *applying,
	    int64_t id);
/* The step with that number, or NULL. */
struct row_step *plan_work_step(struct plan_work *work, int64_t n);

/* False, and nothing is changed: no edge leads there. */
bool	plan_work_go(struct plan_work *work, enum plan_event event);
bool	plan_step_go(struct plan_work *work, struct row_step *step,
	    enum step_event event);
/* why is shown with the plan; the first one stays. */
void	plan_work_reason(struct plan_work *work, const char *why);

/* Has a step of it begun that has an undo? */
bool	plan_work_can_undo(const struct plan_work *work);
/* Has any of its steps begun? */
bool	plan_work_has_begun(const struct plan_work *work);
/* Was one left out, since the fault went by itself: as good as done? */
bool	plan_work_has_skipped(const struct plan_work *work);
/* What follows from the states of its steps. */
void	plan_work_settle(struct plan_work *work);
/* Rows, locks and the audit. */
void	plan_work_store(struct plan_work *work);

/*
 * The fault of a plan that has not started is gone by itself: that plan is
 * superseded, and the fault put as it is.  False: it has none.
 */
bool	plan_work_fault_gone(struct applying *applying,
	    const struct row_fault *before, const struct row_fault *fault);

/* Another plan that holds a lock this one needs; 0: none. */
int64_t	plan_lock_held(const struct cluster_state *model,
	    const struct row_plan *plan);

/* apply_learn.c: what an ended plan teaches. */
void	plan_learn(struct plan_work *work, enum plan_verdict verdict);
/* Record that an operator has rolled the plan back. */
void	plan_learn_rollback(struct plan_work *work);
/* A fault that was gone before its plan began healed by itself. */
void	plan_learn_watched(struct applying *applying,
	    const struct row_plan *plan);

#endif
