/*
 * Preconditions of steps that kill running work.  The leader names the
 * precondition when it dispatches a step, and the backend's own node evaluates
 * it before the effector sees the step.  These functions do no I/O.
 */
#ifndef DROVER_PLAN_PRECONDITION_H
#define DROVER_PLAN_PRECONDITION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "rules/cluster_state.h"

/*
 * The code of the result with which a node declines a step.  It is never
 * written to the log: the leader withdraws the plan instead.
 */
#define PRECONDITION_FAILED	40

/* How long an operator's restart waits for running requests. */
#define PRECONDITION_WAIT_MS	120000

/*
 * PRECONDITION_HUNG and PRECONDITION_IDLE both require that the step aborts no
 * request that could still finish.  The enum values are sent between nodes and
 * must not change.
 */
enum precondition {
	PRECONDITION_NONE = 0,
	PRECONDITION_HUNG = 1,	/* proven to be dead or hung */
	PRECONDITION_IDLE = 2,	/* no proof is needed */
	/*
	 * Like HUNG, but the server may have been stopped on purpose, because
	 * an operator approved the plan.
	 */
	PRECONDITION_DOWN = 3,
	/*
	 * The next two are for a plan that an operator approved although it may
	 * cut requests.
	 */
	PRECONDITION_STALLED = 4,	/* seems hung, even without proof */
	PRECONDITION_OWNER = 5,		/* no conflict with the owner */
	/*
	 * Like HUNG and DOWN, for a plan in a batch: the effector must also
	 * find no process.
	 */
	PRECONDITION_DEAD = 6,
	PRECONDITION_DEAD_APPROVED = 7
};

/* What the backend's node observes just before the step. */
struct precondition_evidence {
	bool	proven;		/* the backend or the model is dead or hung */
	bool	stalled;	/* it seems hung, with or without proof */
	char	doubt[192];	/* why "proven" is false */
	double	in_flight;	/* requests that could finish; NaN if unknown */
	enum drover_owner_state owner_state;
	bool	owner_is_stale;	/* see struct backend_status */
	const char *backend;	/* its full name; NULL if it is unknown */
	const char *url;	/* of the backend; NULL if it is unknown */
};

/* Return whether a fault of this class claims that the backend is stalled. */
bool	precondition_needs_proof(int64_t class);
/* Return whether the effector must confirm that the server has no process. */
bool	precondition_needs_dead(enum precondition precondition);
enum precondition precondition_of(const struct cluster_state *state,
	    const struct row_plan *plan, const struct row_step *step);
/* Return why a restart would interfere with the server's owner, or NULL. */
const char *precondition_check_owner(enum drover_owner_state state);
/* Return whether the operation may run; otherwise write the reason. */
bool	precondition_holds(enum precondition precondition,
	    const char *operation, const struct precondition_evidence *evidence,
	    char *reason, size_t size);

#endif
