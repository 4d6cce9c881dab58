/*
 * The fault state machine, generated from fault_states.def and fault_edges.def
 * in include/drover/tables; see docs/dev/healing.md 3.1.  The functions read
 * only constants and are thread-safe.
 */
#ifndef DROVER_RULES_FAULT_H
#define DROVER_RULES_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/fault.h"
#include "detect/predict/accuracy.h"
#include "rules/row.h"

/* A fault closes after being clear this long.  A recurrence is a new fault. */
#define FAULT_QUIET_MS		600000

enum fault_state {
	FAULT_STATE_NONE = 0,
#define FAULT_STATE(NAME, number, word, live, help)	\
	FAULT_STATE_##NAME = (number),
#include <drover/tables/fault_states.def>
#undef FAULT_STATE
};

enum fault_event {
	FAULT_EVENT_SEEN,
	FAULT_EVENT_CONFIRM,
	FAULT_EVENT_CLEAR,
	FAULT_EVENT_QUIET,
	FAULT_EVENT_SILENCE,
	FAULT_EVENT_SPEAK,
	FAULT_EVENT_PLAN,
	FAULT_EVENT_UNPLAN,
	FAULT_EVENT_START,
	FAULT_EVENT_ACTED,
	FAULT_EVENT_HELPED,
	FAULT_EVENT_ESCALATE,
	FAULT_EVENT_REOPEN,
	FAULT_EVENTS
};

/* Return the next state, or FAULT_STATE_NONE if there is no such transition. */
enum fault_state fault_next(enum fault_state state, enum fault_event event);
/* Return whether a fault in this state is still tracked. */
bool	fault_is_live(int64_t state);
/* Return the final state for a live fault whose target has been removed. */
enum fault_state fault_void(enum fault_state state);
/* Return the state's name, such as "open", or "none" if it is invalid. */
const char *fault_state_word(int64_t state);
/*
 * Return the UNIX time at which the fault started.  Its row can be older, if it
 * was created for a suspicion that cleared without being confirmed.
 */
int64_t	fault_start_wall_ms(const struct row_fault *fault);
/* Return the same moment in cluster time. */
int64_t	fault_start_ms(const struct row_fault *fault);

/* Return why the fault is not repaired, or "" once it needs no repair. */
static inline const char *
fault_repair_note(const struct row_fault *fault)
{
	return fault->end_ms == 0 ? fault->repair_note : "";
}

struct cluster_state;

/* Read prediction accuracy from the shared state.  Thread-safe. */

struct accuracy prediction_accuracy(const struct row_accuracy *row);
/*
 * Return whether the prediction was withdrawn after an intervention, so that
 * prediction.due can settle it early.  exit_ms is the cluster time at which its
 * server last exited, or -1.
 */
bool	prediction_is_averted(const struct cluster_state *state,
	    const struct row_prediction *prediction, int64_t exit_ms);

/* Return the outcome to display.  OUTCOME_WITHDRAWN is never stored. */
static inline enum outcome
prediction_outcome(const struct row_prediction *row)
{
	return row->outcome == OUTCOME_OPEN && row->latest_ppm == 0 ?
	    OUTCOME_WITHDRAWN : (enum outcome)row->outcome;
}

#endif
