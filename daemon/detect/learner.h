/*
 * The logistic model of one class of failure: weights that are shipped, and
 * others that begin as those and are moved by each outcome (AdaGrad, Duchi,
 * Hazan and Singer 2011), with a pull back to where they began.  Both are
 * scored on each outcome by what they had said beforehand; while the learned
 * ones have the worse Brier score the shipped ones speak.  Does no I/O.
 */
#ifndef DROVER_DETECT_LEARNER_H
#define DROVER_DETECT_LEARNER_H

#include <stdbool.h>

#include "detect/features.h"

/* No weight moves further from the shipped one. */
#define LEARNER_DRIFT_MAX	2.0f

/* Of all predictors, by feature. */
struct learner_weights {
	float	odds[FEATURES];		/* their logarithm */
	/* The logarithm of the time to the failure, in horizons, and how far
	   below and above that nine of ten come, when they are first told. */
	float	lead[FEATURES];
	float	sooner[PREDICTORS];
	float	later[PREDICTORS];
};

extern const struct learner_weights learner_shipped;

/* Zero it before its first use. */
struct learner {
	float	drift[FEATURES_MAX];	/* learned less shipped */
	float	squares[FEATURES_MAX];	/* of the gradients so far */
	/* Brier scores, summed; each outcome leaves 99 % of them. */
	float	shipped_loss;
	float	learned_loss;
};

/* What was seen at one moment, and what either weights made of it. */
struct learner_claim {
	float	x[FEATURES_MAX];
	float	shipped;
	float	learned;
};

/* Fills in the probabilities of claim->x; returns the one that counts. */
double	learner_predict(const struct learner *learner,
	    const struct learner_weights *weights,
	    enum predictor_number predictor, struct learner_claim *claim);
void	learner_update(struct learner *learner,
	    const struct learner_weights *weights,
	    enum predictor_number predictor, const struct learner_claim *claim,
	    bool failed);
bool	learner_fell_back(const struct learner *learner);

#endif
