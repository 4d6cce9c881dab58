/*
 * Choose the row that makes way for a new fault, plan or prediction when its
 * table is full; see "Full tables" in docs/dev/apply.md.  The leader uses the
 * same functions to avoid proposing what the rules would refuse.
 *
 * Below FEATURE_GROUPS, no live row is chosen.  The results point into the
 * state.
 */
#ifndef DROVER_RULES_EVICTION_H
#define DROVER_RULES_EVICTION_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/cluster_state.h"
#include "rules/entry.h"

#define EVICTION_CLASSES	256

/* A summary of the fault table, which is valid until the state changes. */
struct fault_space {
	/* The table is not full, or has a closed fault. */
	bool			 ample;
	/* The fault that was cleared or resolved first, or NULL. */
	const struct row_fault	*ended;
	/* The least important fault that has no plan, or NULL. */
	const struct row_fault	*weakest;
	uint16_t		 counts[EVICTION_CLASSES];	/* by class */
};

/* Return whether the feature level lets live rows make way. */
bool	eviction_is_enabled(const struct cluster_state *state);

void	eviction_survey_faults(struct fault_space *space,
	    const struct cluster_state *state);
/* Unless space is ample, return the fault that a new one replaces, or NULL. */
const struct row_fault *eviction_choose_fault(const struct fault_space *space,
	    int64_t class, int64_t severity);

/*
 * Return the plan that makes way for a plan for this fault, or NULL.  "fault"
 * is NULL for an operator's plan.  No plan is chosen that has started, or that
 * an operator has requested or approved.
 */
const struct row_plan *eviction_choose_plan(const struct cluster_state *state,
	    const struct row_fault *fault);

/* Return the open prediction that makes way for a likelier one, or NULL. */
const struct row_prediction *eviction_choose_prediction(
	    const struct cluster_state *state, int64_t probability_ppm);
/* Return whether there is a row for the prediction that the entry makes. */
bool	eviction_admits_prediction(const struct cluster_state *state,
	    const struct entry *entry);

#endif
