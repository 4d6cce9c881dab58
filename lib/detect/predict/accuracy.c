#include <stdbool.h>

#include "detect/predict/accuracy.h"

#define PPM		1000000
/* Decay factor of the weighted sums per outcome, in thousandths. */
#define KEPT_MILLI	980

static void
fade(struct accuracy *accuracy)
{
	accuracy->hits_milli = accuracy->hits_milli * KEPT_MILLI / 1000;
	accuracy->misses_milli = accuracy->misses_milli * KEPT_MILLI / 1000;
	accuracy->unforeseen_milli =
	    accuracy->unforeseen_milli * KEPT_MILLI / 1000;
	accuracy->brier_milli_ppm =
	    accuracy->brier_milli_ppm * KEPT_MILLI / 1000;
	accuracy->silent_milli = accuracy->silent_milli * KEPT_MILLI / 1000;
}

static void
score(struct accuracy *accuracy, int32_t probability_ppm, bool came)
{
	int64_t error_ppm = came ? PPM - probability_ppm : probability_ppm;

	accuracy->brier_milli_ppm += 1000 * (error_ppm * error_ppm / PPM);
}

void
accuracy_settle(struct accuracy *accuracy, enum outcome outcome,
    int32_t probability_ppm, int64_t lead_ms)
{
	switch (outcome) {
	case OUTCOME_HIT:
		fade(accuracy);
		accuracy->hits++;
		accuracy->hits_milli += 1000;
		accuracy->lead_ms += lead_ms;
		score(accuracy, probability_ppm, true);
		break;
	case OUTCOME_MISS:
		fade(accuracy);
		accuracy->misses++;
		accuracy->misses_milli += 1000;
		score(accuracy, probability_ppm, false);
		break;
	case OUTCOME_AVERTED:
		accuracy->averted++;
		break;
	default:
		accuracy->voids++;
		break;
	}
}

void
accuracy_unforeseen(struct accuracy *accuracy)
{
	fade(accuracy);
	accuracy->unforeseen++;
	accuracy->unforeseen_milli += 1000;
}

void
accuracy_silent(struct accuracy *accuracy)
{
	accuracy->unforeseen++;
	accuracy->silent_milli += 1000;
}

enum outcome
outcome_when_reached(int64_t made_ms, int64_t horizon_ms, bool acted,
    int64_t reached_ms)
{
	if (reached_ms < made_ms)
		return OUTCOME_VOID;
	if (reached_ms - made_ms <= horizon_ms)
		return OUTCOME_HIT;
	return acted ? OUTCOME_AVERTED : OUTCOME_MISS;
}

enum outcome
outcome_when_due(bool acted, bool looked)
{
	if (!looked)
		return OUTCOME_VOID;
	return acted ? OUTCOME_AVERTED : OUTCOME_MISS;
}

const char *
outcome_word(int64_t outcome)
{
	switch (outcome) {
#define OUTCOME(NAME, number, word, help)	case number: return word;
#include <drover/tables/outcomes.def>
#undef OUTCOME
	default:
		return "none";
	}
}

static int32_t
share_ppm(int64_t part, int64_t rest)
{
	if (part + rest <= 0)
		return ACCURACY_UNKNOWN;
	return (int32_t)(part * PPM / (part + rest));
}

int32_t
accuracy_precision_ppm(const struct accuracy *accuracy)
{
	return share_ppm(accuracy->hits_milli, accuracy->misses_milli);
}

int32_t
accuracy_recall_ppm(const struct accuracy *accuracy)
{
	return share_ppm(accuracy->hits_milli - accuracy->silent_milli,
	    accuracy->unforeseen_milli + accuracy->silent_milli);
}

int32_t
accuracy_brier_ppm(const struct accuracy *accuracy)
{
	int64_t weight = accuracy->hits_milli + accuracy->misses_milli;

	if (weight <= 0)
		return ACCURACY_UNKNOWN;
	return (int32_t)(accuracy->brier_milli_ppm / weight);
}

int32_t
accuracy_reference_ppm(const struct accuracy *accuracy)
{
	int64_t hits_ppm = accuracy_precision_ppm(accuracy);

	if (hits_ppm == ACCURACY_UNKNOWN)
		return ACCURACY_UNKNOWN;
	return (int32_t)(hits_ppm * (PPM - hits_ppm) / PPM);
}

bool
accuracy_is_trusted(const struct accuracy *accuracy, int32_t least_ppm)
{
	int64_t hits_milli = accuracy->hits_milli +
	    INT64_C(1000) * ACCURACY_CREDIT;

	return hits_milli * 1000000 >=
	    least_ppm * (hits_milli + accuracy->misses_milli);
}
