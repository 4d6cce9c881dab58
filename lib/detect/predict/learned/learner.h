/*
 * Online logistic regression for one failure class.  The learned weights start
 * as the shipped ones, are updated by AdaGrad (Duchi, Hazan and Singer 2011),
 * and are regularized towards the shipped ones.  Both sets are scored on every
 * outcome, and the shipped weights are used while the learned ones have the
 * worse Brier score.  Does no I/O.
 */
#ifndef DROVER_DETECT_LEARNER_H
#define DROVER_DETECT_LEARNER_H

#include <stdbool.h>

#include "detect/predict/learned/features.h"

/* Maximum distance of a learned weight from the shipped one. */
#define LEARNER_DRIFT_MAX	2.0f

/* Weights of all predictors, indexed by feature. */
struct learner_weights {
	float	odds[FEATURES];		/* log odds */
	/*
	 * Weights that predict the log of the time to failure, measured in
	 * horizons.  "sooner" and "later" are the offsets of the 90 % interval
	 * when a failure is first predicted.
	 */
	float	lead[FEATURES];
	float	sooner[PREDICTORS];
	float	later[PREDICTORS];
};

extern const struct learner_weights learner_shipped;

/* Must be zeroed before first use. */
struct learner {
	float	drift[FEATURES_MAX];	/* learned minus shipped */
	float	squares[FEATURES_MAX];	/* sum of squared gradients */
	/* Sums of Brier scores, which decay by 1 % with each outcome. */
	float	shipped_loss;
	float	learned_loss;
};

/* A feature vector and the probability from each set of weights. */
struct learner_claim {
	float	x[FEATURES_MAX];
	float	shipped;
	float	learned;
};

/* Compute both probabilities for claim->x, and return the one in use. */
double	learner_predict(const struct learner *learner,
	    const struct learner_weights *weights,
	    enum predictor_number predictor, struct learner_claim *claim);
void	learner_update(struct learner *learner,
	    const struct learner_weights *weights,
	    enum predictor_number predictor, const struct learner_claim *claim,
	    bool failed);
bool	learner_fell_back(const struct learner *learner);

#endif
