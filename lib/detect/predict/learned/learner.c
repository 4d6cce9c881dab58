#include "detect/predict/learned/learner.h"

#include <math.h>

#define RATE		0.1
/* Initial sum of squares, which limits the effect of the first outcomes. */
#define SQUARES_LEAST	1.0
/* Cap on the sum of squares, which keeps the learning rate above zero. */
#define SQUARES_MOST	400.0
#define PULL		0.002
#define LOSS_KEPT	0.99f
/* Upper limit of any predicted probability. */
#define PROBABILITY_MAX	0.99

const struct learner_weights learner_shipped = {
#define WEIGHT(CLASS, name, of_odds, of_lead)				\
	.odds[FEATURE_##CLASS##_##name] = (float)(of_odds),		\
	.lead[FEATURE_##CLASS##_##name] = (float)(of_lead),
#define BAND(CLASS, below, above)					\
	.sooner[PREDICTOR_##CLASS] = (float)(below),			\
	.later[PREDICTOR_##CLASS] = (float)(above),
#include "detect/predict/learned/weights.def"
#undef WEIGHT
#undef BAND
};

static float
probability(double log_odds)
{
	return (float)fmin(1 / (1 + exp(-log_odds)), PROBABILITY_MAX);
}

bool
learner_fell_back(const struct learner *learner)
{
	return learner->learned_loss > learner->shipped_loss;
}

double
learner_predict(const struct learner *learner,
    const struct learner_weights *weights, enum predictor_number predictor,
    struct learner_claim *claim)
{
	size_t first, count = features_of(predictor, &first), i;
	double shipped = 0, drift = 0;

	for (i = 0; i < count; i++) {
		shipped += (double)weights->odds[first + i] * claim->x[i];
		drift += (double)learner->drift[i] * claim->x[i];
	}
	claim->shipped = probability(shipped);
	claim->learned = probability(shipped + drift);
	return learner_fell_back(learner) ? claim->shipped : claim->learned;
}

static void
score(float *loss, float said, bool failed)
{
	float off = said - (float)failed;

	*loss = LOSS_KEPT * *loss + off * off;
}

void
learner_update(struct learner *learner, const struct learner_weights *weights,
    enum predictor_number predictor, const struct learner_claim *claim,
    bool failed)
{
	size_t first, count = features_of(predictor, &first), i;
	struct learner_claim now = *claim;
	double gradient, drift, shipped;

	score(&learner->shipped_loss, claim->shipped, failed);
	score(&learner->learned_loss, claim->learned, failed);
	(void)learner_predict(learner, weights, predictor, &now);
	for (i = 0; i < count; i++) {
		shipped = weights->odds[first + i];
		gradient = ((double)now.learned - failed) * claim->x[i] +
		    PULL * learner->drift[i];
		learner->squares[i] = (float)fmin(learner->squares[i] +
		    gradient * gradient, SQUARES_MOST);
		drift = learner->drift[i] - RATE * gradient /
		    sqrt(SQUARES_LEAST + learner->squares[i]);
		if ((shipped + drift) * feature_rule(first + i)->direction < 0)
			drift = -shipped;
		learner->drift[i] = (float)fmax(-LEARNER_DRIFT_MAX,
		    fmin(drift, LEARNER_DRIFT_MAX));
	}
}
