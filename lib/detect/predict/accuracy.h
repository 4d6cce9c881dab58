/*
 * Prediction accuracy.  A prediction states that a limit will be reached
 * within a horizon, with a given probability.  It is settled exactly once, even
 * if it was withdrawn, so that a false alarm always counts:
 *	hit      the limit was reached within the horizon
 *	miss     the limit was not reached
 *	averted  the limit was not reached after an intervention
 *	void     the object was not monitored at the end of the horizon, was
 *	         removed, or had already reached the limit
 *
 * Reaching a limit without an open prediction counts as unforeseen.  So does a
 * hit that had raised no fault, which counts for the precision but against the
 * recall.  Averted and void predictions do not affect accuracy.
 * Repeating an open prediction only updates its latest probability; the
 * original one is scored.
 *
 * Does no I/O and uses only integers.
 */
#ifndef DROVER_DETECT_ACCURACY_H
#define DROVER_DETECT_ACCURACY_H

#include <stdbool.h>
#include <stdint.h>

/* Maximum gap between samples for an object to count as monitored. */
#define PREDICTION_GAP_MS	300000
/* Delay between the end of the horizon and settling a prediction. */
#define PREDICTION_GRACE_MS	60000
/* An active finding below this probability does not open a new prediction. */
#define PREDICTION_LEAST_PPM	500000
#define ACCURACY_UNKNOWN	(-1)
#define ACCURACY_CREDIT		8

enum outcome {
	OUTCOME_NONE = 0,	/* unused slot */
#define OUTCOME(NAME, number, word, help)	OUTCOME_##NAME = (number),
#include <drover/tables/outcomes.def>
#undef OUTCOME
};

/*
 * Accuracy statistics of one fault class.  The weighted sums are multiplied by
 * 0.98 each time a prediction is settled.
 */
struct accuracy {
	int64_t	hits;
	int64_t	misses;
	int64_t	averted;
	int64_t	voids;
	int64_t	unforeseen;
	int64_t	lead_ms;		/* total warning time of all hits */
	/* The remaining sums are weighted to favour recent outcomes. */
	int64_t	hits_milli;
	int64_t	misses_milli;
	int64_t	unforeseen_milli;
	int64_t	brier_milli_ppm;
	int64_t	silent_milli;		/* the hits without a warning */
};

/* Return the outcome of reaching the limit.  "acted" means an intervention. */
enum outcome outcome_when_reached(int64_t made_ms, int64_t horizon_ms,
	    bool acted, int64_t reached_ms);
/*
 * Return the outcome of a prediction whose horizon has ended.  "looked" is
 * true if the object was still monitored at that time.
 */
enum outcome outcome_when_due(bool acted, bool looked);
/* Return the name of an outcome, such as "hit", or "none" if it is invalid. */
const char *outcome_word(int64_t outcome);

/* Record a settled prediction.  lead_ms is used only for a hit. */
void	accuracy_settle(struct accuracy *accuracy, enum outcome outcome,
	    int32_t probability_ppm, int64_t lead_ms);
/* Record a fault that was not predicted. */
void	accuracy_unforeseen(struct accuracy *accuracy);
/* Record that the hit which was just settled had warned nobody. */
void	accuracy_silent(struct accuracy *accuracy);
/* These return ACCURACY_UNKNOWN until there is a relevant outcome. */
int32_t	accuracy_precision_ppm(const struct accuracy *accuracy);
int32_t	accuracy_recall_ppm(const struct accuracy *accuracy);
/* Return the mean of (probability - outcome)^2, where 0 is perfect. */
int32_t	accuracy_brier_ppm(const struct accuracy *accuracy);
/* Return the Brier score of always predicting the hit rate, as a baseline. */
int32_t	accuracy_reference_ppm(const struct accuracy *accuracy);
/*
 * Return true if the precision is at least least_ppm, after crediting
 * ACCURACY_CREDIT extra hits.
 */
bool	accuracy_is_trusted(const struct accuracy *accuracy, int32_t least_ppm);

#endif
