/*
 * False-alarm thresholds ("bars").  After an operator marks a fault as wrong,
 * its detector needs stronger evidence to raise that fault again.  Detectors
 * are unaware of this; the leader filters their findings against the
 * thresholds in the shared state.
 *
 * The same table holds the marks of faults that are intended.
 */
#ifndef DROVER_RULES_BAR_H
#define DROVER_RULES_BAR_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/fault.h"
#include "rules/cluster_state.h"

/* The meaning of row_bar.least.  The numbers are stored; never change them. */
enum bar_kind {
	/* The minimum value, in ppm of the detector's threshold. */
	BAR_ABOVE = 1,
	/* The maximum value, in ppm of the detector's threshold. */
	BAR_BELOW = 2,
	BAR_LIKELY = 3,	/* minimum probability of a prediction, in ppm */
	BAR_LASTING = 4, /* minimum duration of the finding, in ms */
	BAR_INTENDED = 5 /* the highest severity that the operator accepts */
};

/* A detector's current finding. */
struct bar_finding {
	int64_t		 class;
	const char	*target, *device;
	/* The measured value and its threshold; negative if absent. */
	int64_t		 value_milli, threshold_milli;
	int64_t		 confidence_ppm;
	int64_t		 age_ms;
	bool		 is_major;	/* see struct finding_standing */
};

/*
 * Compute the threshold for a false alarm.  The caller fills in the "who",
 * "reason" and "wall_ms" fields.  Returns false if the fault's class does not
 * support thresholds.
 */
bool	bar_make(struct row_bar *bar, const struct row_fault *fault,
	    int64_t now_ms);
/*
 * Return the false-alarm threshold recorded for this class, target, device and
 * detector threshold, or NULL.
 */
const struct row_bar *bar_find(const struct cluster_state *state, int64_t class,
	    const char *target, const char *device, int64_t threshold_milli);
/*
 * Return whether a false-alarm threshold suppresses the finding.  Once a fault
 * has exceeded that threshold, it stays open until its detector clears it, so
 * that it does not flap.
 */
bool	bar_stops(const struct cluster_state *state,
	    const struct bar_finding *finding);

/* Return whether a fault of the class can be marked as intended. */
static inline bool
bar_can_mark(int64_t class)
{
	return class == FAULT_MODEL_OFFGPU || class == FAULT_CLIENTS_REFUSED ||
	    class == FAULT_BACKEND_EXPOSED;
}

/* Like bar_make(), for a mark that accepts the fault up to a severity. */
void	bar_make_mark(struct row_bar *bar, const struct row_fault *fault,
	    int64_t severity, int64_t now_ms);
/* Return the mark that accepts a model on the CPU at this severity, or NULL. */
const struct row_bar *bar_find_mark(const struct cluster_state *state,
	    const char *target, const char *device, int64_t severity);
/* Likewise for any class that can be marked. */
const struct row_bar *bar_find_class_mark(const struct cluster_state *state,
	    int64_t class, const char *target, const char *device,
	    int64_t severity);
/* Return the mark that accepts the fault, or NULL. */
const struct row_bar *bar_find_fault_mark(const struct cluster_state *state,
	    const struct row_fault *fault);

#endif
