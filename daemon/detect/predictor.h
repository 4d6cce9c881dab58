/*
 * One class of failure of one object, foreseen by its learned model
 * (features.h, learner.h).  Does no I/O and takes no memory.
 *
 * While there are signs of a failure, some moments of each horizon are kept
 * until their outcome is known: the failure came, or the horizon has passed.
 * Each then teaches the model of the class.  After a gap they are given up.
 */
#ifndef DROVER_DETECT_PREDICTOR_H
#define DROVER_DETECT_PREDICTOR_H

#include "detect/finding.h"
#include "detect/foresight.h"

#define PREDICTOR_KEPT		10	/* moments of one horizon */
/* It is refuted at this share of the threshold, as a trend is. */
#define PREDICTOR_CLEAR_SHARE	0.35
/* A text fits the row of a prediction. */
#define PREDICTOR_TEXT_BYTES	128

struct predictor_moment {
	int64_t			at_ms;
	struct learner_claim	claim;
};

struct learned_predictor {
	struct features		features;
	struct dwell		dwell;		/* active: it is predicted */
	struct learner_claim	claim;		/* the last with signs */
	double			probability;
	int64_t			at_ms;		/* of that */
	int64_t			told_ms;
	struct predictor_moment	kept[PREDICTOR_KEPT];	/* oldest first */
	size_t			kept_count;
};

void	predictor_init(struct learned_predictor *predictor,
	    enum predictor_number number, int64_t gap_ms);
bool	predictor_is_on(const struct learned_predictor *predictor,
	    const struct foresight *foresight);
/*
 * A row of the object.  Findings lack object, device and standing.  That the
 * failure came is not told of a limit that a trend follows as well, nor of a
 * node that stopped, which only others can see.
 */
void	predictor_step(struct learned_predictor *predictor,
	    struct foresight *foresight, const double *value, int64_t at_ms,
	    const struct finding_sink *sink);
/*
 * It is on, has history enough, and holds a failure within that time for
 * less likely than not, and than the threshold.  Of a time beyond its horizon
 * it has no opinion.
 */
bool	predictor_doubts(const struct learned_predictor *predictor,
	    const struct foresight *foresight, int64_t horizon_ms);
/* FINDING_STANDS, if it does. */
void	predictor_standing(const struct learned_predictor *predictor,
	    const struct foresight *foresight, const struct finding_sink *sink);
/* FINDING_CLEAR, if it stands. */
void	predictor_clear(struct learned_predictor *predictor,
	    struct foresight *foresight, int64_t at_ms,
	    const struct finding_sink *sink);

#endif
