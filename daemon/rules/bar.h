/*
 * False alarms teach: where an operator has called a fault wrong, its detector
 * has to find more before there is a fault again.  Detectors know nothing of
 * it; the leader compares their findings with the bars of the shared state.
 */
#ifndef DROVER_RULES_BAR_H
#define DROVER_RULES_BAR_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/model.h"

/* Stored: never renumber one.  What least is of: */
enum bar_kind {
	BAR_ABOVE = 1,	/* the value, in millionths of the threshold */
	BAR_BELOW = 2,	/* likewise; it is the most */
	BAR_LIKELY = 3,	/* the probability of a prediction, in millionths */
	BAR_LASTING = 4	/* ms that the finding has stood */
};

/* What a detector finds now. */
struct bar_finding {
	int64_t		 class;
	const char	*target, *device;
	int64_t		 value_milli, threshold_milli;	/* below 0: none */
	int64_t		 confidence_ppm;
	int64_t		 age_ms;
};

/* All but who and why.  False: no detector with a bar finds such faults. */
bool	bar_make(struct row_bar *bar, const struct row_fault *fault,
	    int64_t now_ms);
/* Of the detector that has that threshold; NULL: it has none. */
const struct row_bar *bar_find(const struct cluster_state *model, int64_t class,
	    const char *target, const char *device, int64_t threshold_milli);
/*
 * Is it as if nothing was found?  A fault that has passed the bar stays until
 * its detector clears it, so that it does not come and go at the bar.
 */
bool	bar_stops(const struct cluster_state *model,
	    const struct bar_finding *finding);

#endif
