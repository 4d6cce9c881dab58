/*
 * How predictions came out.  A prediction is a claim with a date:
 * this limit is reached within the horizon, with that probability.  It
 * cannot be taken back; it is settled once:
 *
 *	hit	the limit was reached within the horizon
 *	miss	it was not
 *	averted	it was not, and somebody had acted on the object meanwhile;
 *		whether it would have come is not known
 *	void	nobody looked when the horizon ended, the object is gone, or
 *		the limit had been reached already when it was made
 *
 * A limit that is reached with no prediction open was unforeseen.  What
 * averted and void predictions were worth is not known: accuracy leaves
 * them out.  While one is open, the same claim made again only brings its
 * probability up to date; it is the first one that is settled.
 *
 * Does no I/O; integers only.
 */
#ifndef DROVER_DETECT_ACCURACY_H
#define DROVER_DETECT_ACCURACY_H

#include <stdbool.h>
#include <stdint.h>

/* A step so long after the last one means that nobody looked. */
#define PREDICTION_GAP_MS	300000
/* So long after its horizon a prediction is settled. */
#define PREDICTION_GRACE_MS	60000
/* A finding that still stands, and is less likely, is no new claim. */
#define PREDICTION_LEAST_PPM	500000
#define PREDICTION_TENTHS	10
#define ACCURACY_UNKNOWN	(-1)
#define ACCURACY_CREDIT		8

enum outcome {
	OUTCOME_NONE = 0,	/* the place is free */
#define OUTCOME(NAME, number, word, help)	OUTCOME_##NAME = (number),
#include <drover/tables/outcomes.def>
#undef OUTCOME
};

/* Of one class.  What is weighed fades: each that is settled leaves 98 %
   of those before it. */
struct accuracy {
	int64_t	hits;
	int64_t	misses;
	int64_t	averted;
	int64_t	voids;
	int64_t	unforeseen;
	int64_t	lead_ms;		/* of all hits together */
	int64_t	hits_milli;		/* weighed */
	int64_t	misses_milli;
	int64_t	unforeseen_milli;
	int64_t	brier_milli_ppm;
	/* By tenths of the probability: made, and of those came. */
	int32_t	tenth_made[PREDICTION_TENTHS];
	int32_t	tenth_came[PREDICTION_TENTHS];
};

/* The limit was reached at reached_ms; acted: somebody had done something about
   it. */
enum outcome outcome_when_reached(int64_t made_ms, int64_t horizon_ms,
	    bool acted, int64_t reached_ms);
/* The horizon has ended; looked: somebody would have seen it. */
enum outcome outcome_when_due(bool acted, bool looked);
/* "hit"; "none" for what is none. */
const char *outcome_word(int64_t outcome);

/* One more is settled; lead_ms counts for a hit. */
void	accuracy_settle(struct accuracy *accuracy, enum outcome outcome,
	    int32_t probability_ppm, int64_t lead_ms);
/* What was not foreseen came. */
void	accuracy_unforeseen(struct accuracy *accuracy);
/* ACCURACY_UNKNOWN while nothing of the kind is settled. */
int32_t	accuracy_precision_ppm(const struct accuracy *accuracy);
int32_t	accuracy_recall_ppm(const struct accuracy *accuracy);
/* The mean of (probability - outcome)^2: 0 is perfect. */
int32_t	accuracy_brier_ppm(const struct accuracy *accuracy);
/* The same for one who always names the share of hits: worse is worthless. */
int32_t	accuracy_reference_ppm(const struct accuracy *accuracy);
/*
 * Is its precision least_ppm or more, given the benefit of the doubt:
 * ACCURACY_CREDIT hits that it never had?
 */
bool	accuracy_is_trusted(const struct accuracy *accuracy, int32_t least_ppm);

#endif
