/*
 * The state machines of plans and steps; see docs/dev/healing.md 3.4.  They are
 * generated from plan_states.def, plan_edges.def, step_states.def,
 * step_edges.def, operations.def and guards.def in include/drover/tables.  The
 * functions read only constants and are thread-safe.
 */
#ifndef DROVER_RULES_PLAN_H
#define DROVER_RULES_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/digest.h"
#include "rules/row.h"
#include "text/stored/typed_values.h"

#define PLAN_STEPS_MAX		32
/*
 * The leader may let a plan expire after it has waited this long for approval,
 * or has been blocked by guards for this long once approved.
 */
#define PLAN_DECIDE_MS		900000
/* Time within which an effector must claim a dispatched step. */
#define STEP_CLAIM_MS		10000

/*
 * Stored as the policy of an operator's plan if the target's name was typed as
 * confirmation.  The plan may then remove a model's last ready replica.
 */
#define PLAN_FORCED	"forced"

/* Reason for refusing or ending an operator's plan.  Stored in the state. */
#define PLAN_LOST	"its node is down"

/* What a plan's state and verdict do not say about its end. */
enum plan_end_code {
	PLAN_END_NONE,
	/* The leader stopped it, because a precondition no longer held. */
	PLAN_END_WITHDRAWN,
	/* It has succeeded, and an operator's rollback waits for a guard. */
	PLAN_END_ROLLBACK_WAITS,
	/* The same, but the operator accepts the loss of a last replica. */
	PLAN_END_ROLLBACK_FORCED,
	/* It keeps its change, but its rollout does not continue. */
	PLAN_END_HALTED
};

/* Exit codes of a step; see drover-hooks(5). */
enum step_code {
	STEP_CODE_DONE = 0,
	STEP_CODE_SKIPPED = 1,		/* cancelled as unnecessary */
	STEP_CODE_NOT_NOW = 10,		/* no effect; may be retried */
	STEP_CODE_REFUSED = 20,		/* no effect; do not retry */
	STEP_CODE_UNKNOWN = 30
};

enum plan_state {
	PLAN_STATE_NONE = 0,
#define PLAN_STATE(NAME, number, word, live, help)	\
	PLAN_STATE_##NAME = (number),
#include <drover/tables/plan_states.def>
#undef PLAN_STATE
};

enum plan_event {
	PLAN_EVENT_PROPOSE,
	PLAN_EVENT_APPROVE,
	PLAN_EVENT_REJECT,
	PLAN_EVENT_EXPIRE,
	PLAN_EVENT_SUPERSEDE,
	PLAN_EVENT_START,
	PLAN_EVENT_ACTED,
	PLAN_EVENT_HELPED,
	PLAN_EVENT_FAIL,
	PLAN_EVENT_BACK,
	PLAN_EVENT_UNDONE,
	PLAN_EVENT_STUCK,
	PLAN_EVENTS
};

/* The approval that a plan requires. */
enum plan_mode {
	PLAN_MODE_AUTO,		/* no approval is needed */
	/* The plan starts unless an operator rejects it in time. */
	PLAN_MODE_VETO,
	PLAN_MODE_MANUAL,	/* one operator */
	PLAN_MODE_TWO		/* two operators other than the proposer */
};

enum plan_verdict {
	PLAN_VERDICT_NONE,
	PLAN_VERDICT_HELPED,
	PLAN_VERDICT_NO_EFFECT,
	PLAN_VERDICT_WORSE,
	PLAN_VERDICT_UNKNOWN
};

enum step_state {
	STEP_STATE_NONE = 0,
#define STEP_STATE(NAME, number, word, open, help)	\
	STEP_STATE_##NAME = (number),
#include <drover/tables/step_states.def>
#undef STEP_STATE
};

enum step_event {
	STEP_EVENT_ENABLE,
	STEP_EVENT_DISPATCH,
	STEP_EVENT_BEGIN,
	STEP_EVENT_LAPSE,
	STEP_EVENT_GIVE_UP,
	STEP_EVENT_SUCCEED,
	STEP_EVENT_FAIL,
	STEP_EVENT_RETRY,
	STEP_EVENT_LOSE,
	STEP_EVENT_CANCEL,
	STEP_EVENTS
};

enum step_phase {
	STEP_PHASE_CHECK,
	STEP_PHASE_EVIDENCE,
	STEP_PHASE_CAPACITY,
	STEP_PHASE_ROLES,
	STEP_PHASE_ISOLATE,
	STEP_PHASE_ACT,
	STEP_PHASE_VERIFY,
	STEP_PHASE_RESTORE,
	STEP_PHASES
};

enum operation_number {
	OPERATION_NONE = 0,
#define OPERATION(NAME, number, name, BY, idempotence, disruptive, \
    timeout_ms, help)	\
	OPERATION_##NAME = (number),
#include <drover/tables/operations.def>
#undef OPERATION
};

/* Time after a drill's limit at which the node removes the fault itself. */
#define PLAN_DRILL_GRACE_MS	60000

/*
 * The component that executes an operation: the state machine, the node's
 * effector, or the leader's core process.
 */
enum operation_by { BY_STATE, BY_EFFECTOR, BY_CORE };

struct operation {
	enum operation_number	 number;
	const char		*name;		/* such as "backend.restart" */
	enum operation_by	 by;
	/* Idempotence class from 0 to 3; see operations.def. */
	int			 idempotence;
	bool			 disruptive;
	int64_t			 timeout_ms;
	const char		*help;
};

enum guard_number {
	GUARD_NONE = 0,
#define GUARD(NAME, number, id, name, help)	GUARD_##NAME = (number),
#include <drover/tables/guards.def>
#undef GUARD
};

struct guard_kind {
	enum guard_number	 number;
	const char		*id;		/* such as "G1" */
	const char		*name;		/* such as "min-ready" */
	const char		*help;
};

/* Return the next state, or the NONE state if there is no such transition. */
enum plan_state plan_next(enum plan_state state, enum plan_event event);
enum step_state step_next(enum step_state state, enum step_event event);
/* Return whether a plan in this state has not yet ended. */
bool	plan_is_live(int64_t state);
/* Return whether a plan in this state holds locks and uses the budget. */
bool	plan_is_acting(int64_t state);
/* Return whether a step in this state may have an unreported effect. */
bool	step_is_open(int64_t state);
/* Return the state's name, such as "proposed", or "none" if it is invalid. */
const char *plan_state_word(int64_t state);
const char *step_state_word(int64_t state);
/* Return the name of a mode, such as "auto", or of a verdict. */
const char *plan_mode_word(int64_t mode);
const char *plan_verdict_word(int64_t verdict);
/* Look up an operation or a guard.  Returns NULL if it is unknown. */
const struct operation *operation_find(int64_t number);
const struct operation *operation_by_name(const char *name);
const struct guard_kind *guard_find(int64_t number);
/* Return row i of the guard table, or NULL past the last row. */
const struct guard_kind *guard_at(size_t i);

/*
 * Set the operand, flags and number of a step that has its operation.  Also
 * format them as its argument, for people and hooks (typed.c).
 */
void	step_set_input(struct row_step *step, const char *operand,
	    int64_t flags, int64_t number);
/* Return the input with which the step is executed. */
struct step_input step_get_input(const struct row_step *step);

/* plan_text.c */

#define PLAN_TEXT_MAX	8192
#define PLAN_TRIES_MAX	9	/* per step */

/*
 * Parse a line into steps in the waiting state, with other fields zeroed.
 * Returns 0, or -EPROTO if the line is invalid at this feature level or not in
 * canonical form.
 */
int	plan_text_read(const char *text, int64_t level,
	    struct row_step steps[PLAN_STEPS_MAX], size_t *count);
/* Format steps as a line.  Returns 0, or -ENOSPC if text is too small. */
int	plan_text_write(const struct row_step *steps, size_t count,
	    int64_t level, char *text, size_t size);
/* Compute the SHA-256 of the strategy, fault, target, device and line. */
int	plan_hash(const struct row_plan *plan, const char *text,
	    char hash[DIGEST_TEXT]);

#endif
