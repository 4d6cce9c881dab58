/*
 * Predicts one failure class of one object with a learned model (features.h,
 * learner.h).  Does no I/O and does not allocate.
 *
 * While there are symptoms, a few samples per horizon are kept until the
 * failure occurs or the horizon passes, and are then used to train the class's
 * model.  They are discarded after a gap.
 */
#ifndef DROVER_DETECT_PREDICTOR_H
#define DROVER_DETECT_PREDICTOR_H

#include "detect/finding.h"
#include "detect/predict/learned/foresight.h"

#define PREDICTOR_KEPT		10	/* samples per horizon */
/* A prediction clears at this share of the threshold, like a trend. */
#define PREDICTOR_CLEAR_SHARE	0.35
/* Size limit of a prediction's text, which must fit in a prediction row. */
#define PREDICTOR_TEXT_BYTES	128

struct predictor_moment {
	int64_t			at_ms;
	struct learner_claim	claim;
};

struct learned_predictor {
	struct features		features;
	struct dwell		dwell;		/* active while predicting */
	/* The most recent sample that showed symptoms. */
	struct learner_claim	claim;
	double			probability;
	double			offset;	/* see features_heat_offset() */
	/* When probability was computed. */
	int64_t			at_ms;
	int64_t			reported_ms;
	struct predictor_moment	retained[PREDICTOR_KEPT]; /* oldest first */
	size_t			kept_count;
};

void	predictor_init(struct learned_predictor *predictor,
	    enum predictor_number number, int64_t gap_ms);
bool	predictor_is_on(const struct learned_predictor *predictor,
	    const struct foresight *foresight);
/*
 * Process a row.  The caller must fill in the object, device and standing
 * fields of each finding.  FINDING_REACHED is not reported for FAILURE_LIMIT,
 * which the trend detector reports.
 */
void	predictor_step(struct learned_predictor *predictor,
	    struct foresight *foresight, const double *value, int64_t at_ms,
	    const struct finding_sink *sink);
/*
 * Return true if the predictor covers horizon_ms, and either a model load
 * explains the symptoms, or it is enabled, has enough history, and gives a
 * probability below both 50 % and the threshold.
 */
bool	predictor_doubts(const struct learned_predictor *predictor,
	    const struct foresight *foresight, int64_t horizon_ms);
/* Report FINDING_STANDS if the prediction is active. */
void	predictor_standing(const struct learned_predictor *predictor,
	    const struct foresight *foresight, const struct finding_sink *sink);
/* Clear the prediction, and report FINDING_CLEAR if it was active. */
void	predictor_clear(struct learned_predictor *predictor,
	    struct foresight *foresight, int64_t at_ms,
	    const struct finding_sink *sink);

#endif
