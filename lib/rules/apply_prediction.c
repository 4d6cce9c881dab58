/*
 * Rules for making, settling and scoring predictions; see
 * detect/predict/accuracy.h.
 */

#include "lib/str.h"
#include "rules/applying.h"
#include "rules/eviction.h"
#include "rules/fault.h"
#include "rules/strategy.h"
#include "rules/typed.h"

/* Maximum number of settled predictions removed to make space for a new one. */
#define SETTLED_MAX	16

static void
audit_prediction(struct applying *applying,
    const struct row_prediction *prediction, const char *old)
{
	const struct fault_kind *kind =
	    fault_kind_find((unsigned int)prediction->class);
	char new[1025];

	str_setf(new, sizeof(new), "%s: %s of %s%s%s, %lld %%%s%s",
	    outcome_word(prediction->outcome),
	    kind == NULL ? "?" : kind->name, prediction->target,
	    prediction->device[0] != '\0' ? " " : "", prediction->device,
	    (long long)prediction->probability_ppm / 10000,
	    prediction->text[0] != '\0' ? ": " : "", prediction->text);
	applying_auditf(applying, old, new, "prediction/%lld",
	    (long long)prediction->id);
}

struct accuracy
prediction_accuracy(const struct row_accuracy *row)
{
	return (struct accuracy){ .hits = row->hits,
		.misses = row->misses, .averted = row->averted,
		.voids = row->voids, .unforeseen = row->unforeseen,
		.lead_ms = row->lead_ms, .hits_milli = row->hits_milli,
		.misses_milli = row->misses_milli,
		.unforeseen_milli = row->unforeseen_milli,
		.brier_milli_ppm = row->brier_milli_ppm,
		.silent_milli = row->silent_milli };
}

static void
put_accuracy(struct applying *applying, int64_t class,
    const struct accuracy *accuracy)
{
	const struct row_accuracy row = { .class = class,
		.hits = accuracy->hits, .misses = accuracy->misses,
		.averted = accuracy->averted, .voids = accuracy->voids,
		.unforeseen = accuracy->unforeseen,
		.lead_ms = accuracy->lead_ms,
		.hits_milli = accuracy->hits_milli,
		.misses_milli = accuracy->misses_milli,
		.unforeseen_milli = accuracy->unforeseen_milli,
		.brier_milli_ppm = accuracy->brier_milli_ppm,
		.silent_milli = accuracy->silent_milli };

	applying_put(applying, ROW_TABLE_ACCURACY, &row);
}

/* Return the class's current statistics, or zeros if it has none. */
static struct accuracy
accuracy_before(const struct applying *applying, int64_t class)
{
	const struct row_accuracy *row = state_accuracy(applying->state, class);

	return row == NULL ? (struct accuracy){ 0 } : prediction_accuracy(row);
}

/* Return whether the prediction's fault could reach a default receiver. */
static bool
has_warned(const struct cluster_state *state,
    const struct row_prediction *prediction, int64_t at_ms)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if (fault->class == prediction->class && fault->open_ms != 0 &&
		    fault->open_ms <= at_ms &&
		    (fault->end_ms == 0 || fault->end_ms >= at_ms) &&
		    fault->state != FAULT_STATE_SILENCED &&
		    fault->severity >= DROVER_SEVERITY_MAJOR &&
		    strcmp(fault->target, prediction->target) == 0 &&
		    strcmp(fault->device, prediction->device) == 0)
			return true;
	return false;
}

static void
settle_prediction(struct applying *applying,
    const struct row_prediction *before, enum outcome outcome, int64_t at_ms)
{
	struct accuracy accuracy = accuracy_before(applying, before->class);
	struct row_prediction prediction = *before;

	prediction.outcome = outcome;
	prediction.settled_ms = applying->now_ms;
	prediction.settled_wall_ms = applying->entry->wall_ms;
	accuracy_settle(&accuracy, outcome,
	    (int32_t)prediction.probability_ppm, at_ms - before->made_ms);
	if (outcome == OUTCOME_HIT &&
	    state_meta(applying->state)->feature_level >= FEATURE_EMBEDDINGS &&
	    !has_warned(applying->state, before, at_ms))
		accuracy_silent(&accuracy);
	put_accuracy(applying, before->class, &accuracy);
	applying_put(applying, ROW_TABLE_PREDICTION, &prediction);
	audit_prediction(applying, &prediction, outcome_word(before->outcome));
}

/* A restart or a cleanup has the same effect whichever fault it was for. */
static bool
can_avert(const struct cluster_state *state, const struct row_plan *plan,
    const struct row_prediction *prediction)
{
	const struct strategy_effect *effect = strategy_effect(plan->strategy);
	bool same = strcmp(plan->target, prediction->target) == 0;

	if (same && plan->class == prediction->class &&
	    strcmp(plan->device, prediction->device) == 0)
		return true;
	if (state_meta(state)->feature_level < FEATURE_EMBEDDINGS ||
	    effect == NULL || strcmp(plan->node, prediction->node) != 0)
		return false;
	if (prediction->class == FAULT_PREDICTED_DISK_FULL)
		return plan->strategy == STRATEGY_DISK_CLEAN ||
		    plan->strategy == STRATEGY_MODEL_REMOVE;
	if (effect->takes == STRATEGY_TAKES_BACKEND)
		return same || prediction->class == FAULT_PREDICTED_NODE_MEM ||
		    prediction->class == FAULT_PREDICTED_GPU_MEM;
	return effect->takes == STRATEGY_TAKES_NODE;
}

static bool
was_repaired(const struct cluster_state *state,
    const struct row_prediction *prediction)
{
	/* The drain before a restart already stops a leak. */
	bool from_start = state_meta(state)->feature_level >=
	    FEATURE_EMBEDDINGS;
	const struct row_plan *plan;

	if (state_meta(state)->feature_level < FEATURE_TYPED)
		return false;
	STATE_EACH(plan, state, PLAN)
		if ((plan->acted_ms >= prediction->made_ms ||
		    (from_start && plan->start_ms >= prediction->made_ms)) &&
		    !strategy_has(plan->strategy, TRAIT_WAITS) &&
		    can_avert(state, plan, prediction))
			return true;
	return false;
}

/*
 * Return whether the node was drained, or the predicted fault was acknowledged
 * or treated by a plan.
 */
static bool
is_acted_on(const struct cluster_state *state,
    const struct row_prediction *prediction)
{
	const struct row_node *node = state_node(state, prediction->node);
	const struct row_fault *fault;

	if (node != NULL && node->drain_index > prediction->id)
		return true;
	STATE_EACH(fault, state, FAULT)
		if (fault->class == prediction->class &&
		    fault->last_ms >= prediction->made_ms &&
		    fault->acknowledged_by[0] != '\0' &&
		    strcmp(fault->target, prediction->target) == 0 &&
		    strcmp(fault->device, prediction->device) == 0)
			return true;
	return was_repaired(state, prediction);
}

bool
prediction_is_averted(const struct cluster_state *state,
    const struct row_prediction *prediction, int64_t exit_ms)
{
	return state_meta(state)->feature_level >= FEATURE_EMBEDDINGS &&
	    prediction_outcome(prediction) == OUTCOME_WITHDRAWN &&
	    (exit_ms >= prediction->made_ms || is_acted_on(state, prediction));
}

static bool
is_orphaned(const struct applying *applying, const struct row_prediction *one)
{
	return one->outcome == OUTCOME_OPEN &&
	    is_forgotten(applying, one->node);
}

/*
 * Add the voided predictions of one class to its accuracy row.  An entry may
 * change a row only once, so the call for the class's first prediction counts
 * them all, and later calls do nothing.
 */
static void
count_voids(struct applying *applying, size_t first)
{
	const struct cluster_state *state = applying->state;
	const struct row_prediction *one = state_at(state,
	    ROW_TABLE_PREDICTION, first);
	struct accuracy accuracy = accuracy_before(applying, one->class);
	int64_t class = one->class;
	size_t i;

	for (i = 0; i < state_count(state, ROW_TABLE_PREDICTION); i++) {
		one = state_at(state, ROW_TABLE_PREDICTION, i);
		if (one->class != class || !is_orphaned(applying, one))
			continue;
		if (i < first)
			return;
		accuracy_settle(&accuracy, OUTCOME_VOID,
		    (int32_t)one->probability_ppm, 0);
	}
	put_accuracy(applying, class, &accuracy);
}

void
predictions_forget(struct applying *applying)
{
	const struct row_prediction *before;
	struct row_prediction one;
	size_t i;

	for (i = 0; i < state_count(applying->state, ROW_TABLE_PREDICTION);
	    i++) {
		before = state_at(applying->state, ROW_TABLE_PREDICTION, i);
		if (!is_orphaned(applying, before))
			continue;
		count_voids(applying, i);
		one = *before;
		one.outcome = OUTCOME_VOID;
		one.settled_ms = applying->now_ms;
		one.settled_wall_ms = applying->entry->wall_ms;
		applying_put(applying, ROW_TABLE_PREDICTION, &one);
		audit_prediction(applying, &one, outcome_word(before->outcome));
	}
}

/* A prediction that makes way cannot be scored, so it counts as void. */
static bool
evict_prediction(struct applying *applying, int64_t probability_ppm)
{
	const struct row_prediction *one = eviction_choose_prediction(
	    applying->state, probability_ppm);
	struct accuracy accuracy;

	if (one == NULL)
		return false;
	accuracy = accuracy_before(applying, one->class);
	accuracy_settle(&accuracy, OUTCOME_VOID, (int32_t)one->probability_ppm,
	    0);
	put_accuracy(applying, one->class, &accuracy);
	applying_delete(applying, ROW_TABLE_PREDICTION, one);
	applying_auditf(applying, outcome_word(one->outcome),
	    "removed to make space for a likelier prediction",
	    "prediction/%lld", (long long)one->id);
	return true;
}

/* If the table is full, remove the oldest settled predictions first. */
static bool
reserve_prediction(struct applying *applying, int64_t probability_ppm)
{
	const struct row_prediction *one;
	size_t i, removed = 0;

	if (state_count(applying->state, ROW_TABLE_PREDICTION) <
	    RULES_PREDICTIONS_MAX)
		return true;
	for (i = 0; i < RULES_PREDICTIONS_MAX && removed < SETTLED_MAX; i++) {
		one = state_at(applying->state, ROW_TABLE_PREDICTION, i);
		if (one->outcome == OUTCOME_OPEN)
			continue;
		applying_delete(applying, ROW_TABLE_PREDICTION, one);
		removed++;
	}
	return removed > 0 || evict_prediction(applying, probability_ppm);
}

static int
create_prediction(struct applying *applying, int64_t class,
    int64_t probability_ppm)
{
	const struct entry *entry = applying->entry;
	struct row_prediction one = { .id = applying->index, .class = class,
		.outcome = OUTCOME_OPEN, .probability_ppm = probability_ppm,
		.latest_ppm = probability_ppm, .made_ms = applying->now_ms,
		.made_wall_ms = entry->wall_ms };

	one.horizon_ms = entry_number(entry, ARGUMENT_HORIZON_MS, 0);
	if (one.horizon_ms == 0 || one.horizon_ms > RULES_SPAN_MS)
		return refuse(applying, REPLY_BAD_TIME, "horizon",
		    one.horizon_ms, RULES_SPAN_MS);
	if (probability_ppm < PREDICTION_LEAST_PPM)
		return refuse(applying, REPLY_BAD_FIELD, "probability",
		    probability_ppm, PREDICTION_LEAST_PPM);
	if (!reserve_prediction(applying, probability_ppm))
		return refuse(applying, REPLY_LIMIT, "prediction",
		    RULES_PREDICTIONS_MAX, RULES_PREDICTIONS_MAX);
	put_text(one.target, entry->targets[0]);
	put_text(one.device, entry_text(entry, ARGUMENT_DEVICE));
	put_text(one.node, entry_text(entry, ARGUMENT_NODE));
	typed_set_prediction(&one, entry);
	applying_put(applying, ROW_TABLE_PREDICTION, &one);
	audit_prediction(applying, &one, "");
	return REPLY_OK;
}

int
apply_prediction_made(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	int64_t class = entry_number(entry, ARGUMENT_CLASS, 0);
	int64_t ppm = entry_number(entry, ARGUMENT_PROBABILITY_PPM, 0);
	const char *text = entry_text(entry, ARGUMENT_TEXT);
	const struct row_prediction *before = state_prediction_of(
	    applying->state, class, entry->targets[0],
	    entry_text(entry, ARGUMENT_DEVICE));
	struct row_prediction one;

	if (!fault_kind_is_predicted((unsigned int)class))
		return refuse(applying, REPLY_BAD_FIELD, "class", class, 0);
	if (strlen(text) >= sizeof(one.text))
		return refuse(applying, REPLY_BAD_FIELD, "text",
		    (int64_t)strlen(text), (int64_t)sizeof(one.text) - 1);
	if (before == NULL)
		return create_prediction(applying, class, ppm);
	if (before->latest_ppm == ppm)
		return REPLY_UNCHANGED;
	/* Keep the original probability, which is the one that is scored. */
	one = *before;
	one.latest_ppm = ppm;
	applying_put(applying, ROW_TABLE_PREDICTION, &one);
	return REPLY_OK;
}

static int
count_unforeseen(struct applying *applying, int64_t class)
{
	struct accuracy accuracy = accuracy_before(applying, class);
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	accuracy_unforeseen(&accuracy);
	put_accuracy(applying, class, &accuracy);
	applying_auditf(applying, "", applying->entry->targets[0],
	    "accuracy/%s", kind->name);
	return REPLY_OK;
}

int
apply_prediction_reached(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	int64_t class = entry_number(entry, ARGUMENT_CLASS, 0);
	int64_t at_ms = applying->now_ms -
	    entry_number(entry, ARGUMENT_AGE_MS, 0);
	const struct row_prediction *one = state_prediction_of(
	    applying->state, class, entry->targets[0],
	    entry_text(entry, ARGUMENT_DEVICE));

	if (!fault_kind_is_predicted((unsigned int)class))
		return refuse(applying, REPLY_BAD_FIELD, "class", class, 0);
	if (one == NULL)
		return count_unforeseen(applying, class);
	settle_prediction(applying, one, outcome_when_reached(one->made_ms,
	    one->horizon_ms, is_acted_on(applying->state, one), at_ms), at_ms);
	return REPLY_OK;
}

/*
 * Return whether the target was monitored for the whole horizon.  Cluster time
 * stops while no droverd runs, so an outage shows as a difference between
 * elapsed wall time and elapsed cluster time.
 */
static bool
was_monitored(const struct applying *applying, const struct row_prediction *one)
{
	int64_t wall_ms = applying->entry->wall_ms - one->made_wall_ms;
	int64_t stood_ms = wall_ms - (applying->now_ms - one->made_ms);

	return entry_number(applying->entry, ARGUMENT_LOOKED, 0) != 0 &&
	    stood_ms <= PREDICTION_GAP_MS && stood_ms >= -PREDICTION_GAP_MS;
}

int
apply_prediction_due(struct applying *applying)
{
	int64_t id = entry_number(applying->entry, ARGUMENT_ID, 0);
	/* This is the time since the target's server exited. */
	int64_t age_ms = entry_number(applying->entry, ARGUMENT_AGE_MS, -1);
	const struct row_prediction *one = state_prediction(applying->state,
	    id);

	if (one == NULL)
		return refuse(applying, REPLY_NO_PREDICTION, "", id, 0);
	if (one->outcome != OUTCOME_OPEN)
		return refuse(applying, REPLY_SETTLED,
		    outcome_word(one->outcome), id, 0);
	/* If it stayed open, it would take the credit for the next leak. */
	if (prediction_is_averted(applying->state, one,
	    age_ms < 0 ? -1 : applying->now_ms - age_ms)) {
		settle_prediction(applying, one, OUTCOME_AVERTED,
		    applying->now_ms);
		return REPLY_OK;
	}
	if (applying->now_ms - one->made_ms <= one->horizon_ms)
		return refuse(applying, REPLY_NOT_DUE, "",
		    applying->now_ms - one->made_ms, one->horizon_ms);
	settle_prediction(applying, one,
	    outcome_when_due(is_acted_on(applying->state, one),
	    was_monitored(applying, one)), applying->now_ms);
	return REPLY_OK;
}
