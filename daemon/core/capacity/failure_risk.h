/*
 * The failure risk of nodes and GPUs, derived from the hardware faults in the
 * shared state; see detect/predict/hazard.h.  Times are cluster times.  Does no
 * I/O.
 */
#ifndef DROVER_CAPACITY_FAILURE_RISK_H
#define DROVER_CAPACITY_FAILURE_RISK_H

#include <jansson.h>

#include "detect/predict/hazard.h"
#include "rules/cluster_state.h"

struct failure_risk {
	const char		*node;
	const char		*device;	/* "" for the whole node */
	const struct row_fault	*last;
	struct hazard		 hazard;
	bool			 failing;	/* a fault has not ended */
	double			 probability;
};

/* The nodes and GPUs that have failed recently, riskiest first. */
struct failure_risks {
	struct failure_risk	*list;
	size_t			 count;
	size_t			 capacity;
};

/*
 * Compute the risks, which point into the state.  Returns 0, or -ENOMEM with an
 * empty list.  The caller frees risks->list.
 */
int	failure_risks_compute(struct failure_risks *risks,
	    const struct cluster_state *state, int64_t now_ms);
/*
 * Return a node's probability in steps of 5 %, so that small differences do
 * not decide a choice.  It is 0 for a node without recent failures.
 */
int	failure_risks_grade(const struct failure_risks *risks,
	    const char *node);
/* Return a new array for the management API, or NULL if out of memory. */
json_t	*failure_risks_to_json(const struct cluster_state *state,
	    int64_t now_ms);

#endif
