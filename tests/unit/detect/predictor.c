#include "tests/unit/detect/predictor.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

static struct accuracy *
accuracy_of(struct predictor *predictor, enum fault_class number)
{
	size_t i;

	for (i = 0; i < FAULT_CLASSES; i++)
		if (fault_kind_at(i)->number == number)
			return &predictor->accuracy[i];
	assert(!"a class of the table");
	return NULL;
}

const struct accuracy *
predict_accuracy(const struct predictor *predictor, enum fault_class number)
{
	size_t i;

	for (i = 0; i < FAULT_CLASSES; i++)
		if (fault_kind_at(i)->number == number)
			return &predictor->accuracy[i];
	return NULL;
}

static void
settle(struct predictor *predictor, struct prediction *prediction,
    enum outcome outcome, int64_t at_ms)
{
	prediction->outcome = outcome;
	prediction->settled_ms = at_ms;
	accuracy_settle(accuracy_of(predictor, prediction->class), outcome,
	    prediction->probability_ppm, at_ms - prediction->made_ms);
}

static struct prediction *
find_open(struct predictor *predictor, const struct finding *finding)
{
	struct prediction *one;

	for (one = predictor->list; one < predictor->list + PREDICTIONS_MAX;
	    one++)
		if (one->outcome == OUTCOME_OPEN &&
		    one->class == finding->number &&
		    strncmp(one->object, finding->object,
		    sizeof(one->object) - 1) == 0 &&
		    strncmp(one->device, finding->device,
		    sizeof(one->device) - 1) == 0)
			return one;
	return NULL;
}

/* Return a free slot, or else that of the earliest resolved prediction. */
static struct prediction *
find_place(struct predictor *predictor)
{
	struct prediction *one, *oldest = NULL;

	for (one = predictor->list; one < predictor->list + PREDICTIONS_MAX;
	    one++) {
		if (one->outcome == OUTCOME_NONE)
			return one;
		if (one->outcome != OUTCOME_OPEN && (oldest == NULL ||
		    one->settled_ms < oldest->settled_ms))
			oldest = one;
	}
	return oldest;
}

static int
put(struct predictor *predictor, const struct finding *finding)
{
	struct prediction *one = find_open(predictor, finding);

	if (one != NULL) {
		one->latest_ppm = finding->probability_ppm;
		return 0;
	}
	if (finding->probability_ppm < PREDICTION_LEAST_PPM)
		return 0;
	one = find_place(predictor);
	if (one == NULL)
		return -ENOSPC;
	memset(one, 0, sizeof(*one));
	one->number = ++predictor->made;
	one->outcome = OUTCOME_OPEN;
	one->class = finding->number;
	one->probability_ppm = finding->probability_ppm;
	one->latest_ppm = finding->probability_ppm;
	one->made_ms = finding->at_ms;
	one->horizon_ms = finding->horizon_ms;
	one->acted_ms = -1;
	snprintf(one->object, sizeof(one->object), "%s", finding->object);
	snprintf(one->device, sizeof(one->device), "%s", finding->device);
	return 0;
}

static void
reached(struct predictor *predictor, const struct finding *finding)
{
	struct prediction *one = find_open(predictor, finding);
	enum outcome outcome;

	if (one == NULL) {
		accuracy_unforeseen(accuracy_of(predictor, finding->number));
		return;
	}
	outcome = outcome_when_reached(one->made_ms, one->horizon_ms,
	    one->acted_ms >= 0, finding->since_ms);
	settle(predictor, one, outcome, outcome == OUTCOME_HIT ?
	    finding->since_ms : finding->at_ms);
}

int
predict_finding(struct predictor *predictor, const struct finding *finding)
{
	if (finding->horizon_ms <= 0)
		return 0;
	switch (finding->edge) {
	case FINDING_RAISED:
	case FINDING_STANDS:
		return put(predictor, finding);
	case FINDING_REACHED:
		reached(predictor, finding);
		return 0;
	default:
		return 0;
	}
}

static bool
is_about(const struct prediction *one, const char *object,
    const char *device)
{
	return one->outcome == OUTCOME_OPEN &&
	    strncmp(one->object, object, sizeof(one->object) - 1) == 0 &&
	    (device[0] == '\0' || strncmp(one->device, device,
	    sizeof(one->device) - 1) == 0);
}

void
predict_acted(struct predictor *predictor, const char *object,
    const char *device, int64_t at_ms)
{
	struct prediction *one;

	for (one = predictor->list; one < predictor->list + PREDICTIONS_MAX;
	    one++)
		if (is_about(one, object, device) && one->acted_ms < 0)
			one->acted_ms = at_ms;
}

void
predict_void(struct predictor *predictor, const char *object,
    const char *device, int64_t at_ms)
{
	struct prediction *one;

	for (one = predictor->list; one < predictor->list + PREDICTIONS_MAX;
	    one++)
		if (is_about(one, object, device))
			settle(predictor, one, OUTCOME_VOID, at_ms);
}

void
predict_step(struct predictor *predictor, int64_t at_ms)
{
	bool looked = predictor->at_ms == 0 ||
	    at_ms - predictor->at_ms <= PREDICTION_GAP_MS;
	struct prediction *one;

	if (at_ms < predictor->at_ms)
		return;
	predictor->at_ms = at_ms;
	for (one = predictor->list; one < predictor->list + PREDICTIONS_MAX;
	    one++) {
		/*
		 * A limit reached at the horizon is reported a dwell time
		 * later.
		 */
		if (one->outcome != OUTCOME_OPEN || at_ms - one->made_ms <=
		    one->horizon_ms + PREDICTION_GRACE_MS)
			continue;
		settle(predictor, one, outcome_when_due(one->acted_ms >= 0,
		    looked), at_ms);
	}
}
