#include "core/faults/predictions.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/publish/wording.h"
#include "detect/predict/accuracy.h"
#include "rules/absence.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/kind.h"

/* A record that ends shadow mode has this many hits, and two for each miss. */
#define PROVEN_HITS	3

bool
predictions_is_unproven(const struct cluster_state *state,
    const struct finding_standing *standing)
{
	const struct row_accuracy *row = state_accuracy(state, standing->class);

	return standing->shadow && (row == NULL || row->hits < PROVEN_HITS ||
	    row->hits_milli < 2 * row->misses_milli);
}

bool
predictions_is_overtaken(const struct cluster_state *state,
    const struct finding_standing *standing)
{
	const struct finding_place *place = &standing->place;
	int64_t class = correlate_actual_class(standing->class);
	const struct row_fault *actual, *predicted;

	if (class == standing->class)
		return false;
	actual = state_recent_fault_of(state, class, place->object,
	    place->device);
	if (actual == NULL || actual->state == FAULT_STATE_SUSPECTED ||
	    actual->open_ms == 0)
		return false;
	predicted = state_recent_fault_of(state, standing->class, place->object,
	    place->device);
	/*
	 * When the limit is reached, the forecast's probability drops to zero
	 * at once, but its finding takes longer to clear.
	 */
	if (predicted == NULL || predicted->end_ms != 0)
		return actual->end_ms == 0 || (standing->horizon_ms > 0 &&
		    standing->probability_ppm == 0);
	/*
	 * Keep the predicted fault until the prediction is recorded as a hit,
	 * and while it is being repaired.  Ending it sooner would count as a
	 * successful repair.
	 */
	return actual->end_ms == 0 && correlate_hit(state, predicted) != NULL &&
	    predicted->state != FAULT_STATE_HEALING &&
	    predicted->state != FAULT_STATE_VERIFYING;
}

static void
begin_entry(struct entry *entry, enum entry_kind kind, const char *object,
    const char *device, enum fault_class class)
{
	*entry = (struct entry){ .kind = (uint16_t)kind };
	(void)entry_add_target(entry, object);
	(void)entry_add_number(entry, ARGUMENT_CLASS, class);
	if (device[0] != '\0')
		(void)entry_add_text(entry, ARGUMENT_DEVICE, device);
}

bool
predictions_build_update(const struct cluster_state *state, const char *node,
    const struct finding_standing *standing, struct prediction_texts *texts,
    struct entry *entry)
{
	const struct row_prediction *one;
	bool unproven;

	if (standing->horizon_ms <= 0)
		return false;
	one = state_prediction_of(state, standing->class,
	    standing->place.object, standing->place.device);
	if (one == NULL && standing->probability_ppm < PREDICTION_LEAST_PPM)
		return false;
	if (one != NULL && (one->latest_ppm > 0) ==
	    (standing->probability_ppm > 0) && llabs(one->latest_ppm -
	    standing->probability_ppm) < PREDICTIONS_MOVED_PPM)
		return false;
	begin_entry(entry, ENTRY_PREDICTION_MADE, standing->place.object,
	    standing->place.device, standing->class);
	(void)entry_add_text(entry, ARGUMENT_NODE, node);
	(void)entry_add_number(entry, ARGUMENT_PROBABILITY_PPM,
	    standing->probability_ppm);
	(void)entry_add_number(entry, ARGUMENT_HORIZON_MS,
	    standing->horizon_ms);
	unproven = predictions_is_unproven(state, standing);
	(void)fault_text_join(texts->text, sizeof(texts->text),
	    unproven ? "unproven" : "", ": ", standing->text);
	(void)entry_add_text(entry, ARGUMENT_TEXT, texts->text);
	(void)entry_add_number(entry, ARGUMENT_UNPROVEN, unproven);
	(void)entry_add_text(entry, ARGUMENT_MEASUREMENTS,
	    measurements_encode(&standing->forecast, texts->forecast));
	return true;
}

bool
predictions_should_count(const struct cluster_state *state,
    const struct finding_reached *reached, bool fresh, int64_t found_ms)
{
	const struct row_prediction *one;

	if (!fresh)
		return true;
	one = state_prediction_of(state, reached->class,
	    reached->place.object, reached->place.device);
	return one != NULL && one->made_ms <= found_ms;
}

void
predictions_build_reached(const struct finding_reached *reached, int64_t now_ms,
    struct entry *entry)
{
	begin_entry(entry, ENTRY_PREDICTION_REACHED, reached->place.object,
	    reached->place.device, reached->class);
	(void)entry_add_number(entry, ARGUMENT_AGE_MS,
	    now_ms > reached->at_ms ? now_ms - reached->at_ms : 0);
}

bool
predictions_build_outage(const struct cluster_state *state,
    const struct row_node *node, int64_t cluster_ms, struct entry *entry)
{
	int64_t age_ms = cluster_ms - node->state_ms;

	if (node->state != NODE_DOWN || age_ms > FINDINGS_KEEP_MS ||
	    absence_is_asleep(node) ||
	    (node->drain != DRAIN_NONE && state_prediction_of(state,
	    FAULT_PREDICTED_NODE_DOWN, node->name, "") == NULL))
		return false;
	begin_entry(entry, ENTRY_PREDICTION_REACHED, node->name, "",
	    FAULT_PREDICTED_NODE_DOWN);
	(void)entry_add_number(entry, ARGUMENT_AGE_MS, age_ms > 0 ? age_ms : 0);
	return true;
}

const char *
predictions_check_accuracy(const struct config *config,
    const struct cluster_state *state, int64_t class)
{
	const struct row_accuracy *row = state_accuracy(state, class);
	int32_t least_ppm = finding_ppm(
	    config->fault_tolerance.predictive_detection.confidence_threshold);
	struct accuracy accuracy;

	if (row == NULL)
		return NULL;
	accuracy = prediction_accuracy(row);
	return accuracy_is_trusted(&accuracy, least_ppm) ? NULL :
	    "predictions of this class were wrong too often; see droverctl "
	    "accuracy";
}
