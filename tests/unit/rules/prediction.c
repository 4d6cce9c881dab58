/* Tests that each prediction is settled once, with the right outcome. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rules/fault.h"
#include "rules/strategy.h"
#include "tests/unit/detect/predictor.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define HORIZON_MS	3600000
#define CLASS		FAULT_PREDICTED_DISK_FULL

static struct cluster_state *state;
static struct changes changes;
static int64_t now_ms, wall_ms;
static char request[32];
static size_t acts;

static void
begin(void)
{
	state_drop(state);
	state = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	now_ms = 1000;
	wall_ms = 5000000;
}

static void
pass(int64_t ms)
{
	now_ms += ms;
	wall_ms += ms;
}

static void
new_entry(struct entry *entry, enum entry_kind kind)
{
	snprintf(request, sizeof(request), "q%lld",
	    (long long)state_meta(state)->applied_index);
	begin_entry(entry, kind, request);
	entry->cluster_ms = now_ms;
	entry->wall_ms = wall_ms;
}

static int
apply(const struct entry *entry)
{
	static struct made made;
	size_t i;
	int reply;

	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(state,
	    state_meta(state)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	acts = 0;
	for (i = 0; i < changes.count; i++)
		acts += changes.list[i].table == ROW_TABLE_AUDIT;
	reply = changes.result.reply;
	CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
	return reply;
}

static int
claim(int64_t class, int64_t probability_ppm, int64_t horizon_ms)
{
	struct entry entry;

	new_entry(&entry, ENTRY_PREDICTION_MADE);
	as_system(&entry);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_CLASS, class);
	entry_add_text(&entry, ARGUMENT_DEVICE, "filesystem/state");
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_PROBABILITY_PPM, probability_ppm);
	entry_add_number(&entry, ARGUMENT_HORIZON_MS, horizon_ms);
	entry_add_text(&entry, ARGUMENT_TEXT, "full in 40 min");
	return apply(&entry);
}

static int
reach(int64_t age_ms)
{
	struct entry entry;

	new_entry(&entry, ENTRY_PREDICTION_REACHED);
	as_system(&entry);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_CLASS, CLASS);
	entry_add_text(&entry, ARGUMENT_DEVICE, "filesystem/state");
	entry_add_number(&entry, ARGUMENT_AGE_MS, age_ms);
	return apply(&entry);
}

static int
due(int64_t id, int64_t looked)
{
	struct entry entry;

	new_entry(&entry, ENTRY_PREDICTION_DUE);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_LOOKED, looked);
	return apply(&entry);
}

/* Raise the fault that accompanies the prediction, and acknowledge it. */
static void
acknowledge_at(int64_t severity)
{
	struct entry entry;
	const struct row_fault *fault;

	new_entry(&entry, ENTRY_FAULT_SEEN);
	as_system(&entry);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_CLASS, CLASS);
	entry_add_text(&entry, ARGUMENT_DEVICE, "filesystem/state");
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, severity);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 900000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	fault = state_fault_of(state, CLASS, "n1", "filesystem/state");
	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	new_entry(&entry, ENTRY_FAULT_ACKNOWLEDGE);
	entry_add_number(&entry, ARGUMENT_ID, fault->id);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
acknowledge(void)
{
	acknowledge_at(DROVER_SEVERITY_MINOR);
}

static const struct row_prediction *
last(void)
{
	size_t count = state_count(state, ROW_TABLE_PREDICTION);

	CU_ASSERT_NOT_EQUAL_FATAL(count, 0);
	return state_at(state, ROW_TABLE_PREDICTION, count - 1);
}

static const struct row_accuracy *
accuracy(void)
{
	const struct row_accuracy *row = state_accuracy(state, CLASS);

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	return row;
}

static void
only_first_prediction_counts(void)
{
	begin();
	CU_ASSERT_EQUAL(claim(CLASS, 700000, HORIZON_MS), REPLY_OK);
	CU_ASSERT_EQUAL(acts, 1);
	pass(60000);
	CU_ASSERT_EQUAL(claim(CLASS, 950000, HORIZON_MS), REPLY_OK);
	CU_ASSERT_EQUAL(acts, 0);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_PREDICTION), 1);
	CU_ASSERT_EQUAL(last()->probability_ppm, 700000);
	CU_ASSERT_EQUAL(last()->latest_ppm, 950000);
	CU_ASSERT_EQUAL(last()->made_ms, 1000);
	CU_ASSERT_EQUAL(claim(CLASS, 950000, HORIZON_MS), REPLY_UNCHANGED);
}

static void
event_within_horizon_hit(void)
{
	begin();
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS + 20000);
	CU_ASSERT_EQUAL(reach(20000), REPLY_OK);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_HIT);
	CU_ASSERT_EQUAL(last()->settled_ms, now_ms);
	CU_ASSERT_EQUAL(accuracy()->hits, 1);
	CU_ASSERT_EQUAL(accuracy()->lead_ms, HORIZON_MS);
	/* (1 - 0.8)^2 */
	CU_ASSERT_EQUAL(accuracy()->brier_milli_ppm, 40000000);
	CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_SETTLED);
}

static void
event_that_never_occurs_miss(void)
{
	begin();
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS);
	CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_NOT_DUE);
	pass(1);
	CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_OK);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_MISS);
	CU_ASSERT_EQUAL(accuracy()->misses, 1);
	CU_ASSERT_EQUAL(due(last()->id + 1000, 1), REPLY_NO_PREDICTION);
}

static void
event_after_horizon_miss(void)
{
	begin();
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS + 20000);
	reach(10000);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_MISS);
}

static void
earlier_event_voids_prediction(void)
{
	begin();
	pass(60000);
	claim(CLASS, 800000, HORIZON_MS);
	reach(1);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_VOID);
	CU_ASSERT_EQUAL(accuracy()->voids, 1);
}

static void
intervention_marks_prediction_averted(void)
{
	begin();
	claim(CLASS, 800000, HORIZON_MS);
	pass(1000);
	acknowledge();
	pass(HORIZON_MS);
	CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_OK);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_AVERTED);
	CU_ASSERT_EQUAL(accuracy()->averted, 1);
	CU_ASSERT_EQUAL(accuracy()->misses_milli, 0);
}

static void
earlier_intervention_averts_nothing(void)
{
	begin();
	acknowledge();
	pass(1000);
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS + 1);
	due(last()->id, 1);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_MISS);
}

static void
unobserved_prediction_void(void)
{
	begin();
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS + 1);
	due(last()->id, 0);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_VOID);
	/* Without a leader, wall time advanced while cluster time did not. */
	claim(CLASS, 800000, HORIZON_MS);
	pass(HORIZON_MS + 1);
	wall_ms += PREDICTION_GAP_MS + 1;
	due(last()->id, 1);
	CU_ASSERT_EQUAL(last()->outcome, OUTCOME_VOID);
	CU_ASSERT_EQUAL(accuracy()->voids, 2);
}

static void
unpredicted_event_counts_against_class(void)
{
	struct accuracy counted;

	begin();
	CU_ASSERT_EQUAL(reach(0), REPLY_OK);
	CU_ASSERT_EQUAL(acts, 1);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_PREDICTION), 0);
	CU_ASSERT_EQUAL(accuracy()->unforeseen, 1);
	claim(CLASS, 800000, HORIZON_MS);
	pass(1000);
	reach(0);
	memset(&counted, 0, sizeof(counted));
	counted.hits_milli = accuracy()->hits_milli;
	counted.unforeseen_milli = accuracy()->unforeseen_milli;
	/* 1 / (1 + 0.98) */
	CU_ASSERT_EQUAL(accuracy_recall_ppm(&counted), 505050);
}

static void
invalid_prediction_rejected(void)
{
	begin();
	CU_ASSERT_EQUAL(claim(FAULT_DISK_FULL, 800000, HORIZON_MS),
	    REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(claim(CLASS, PREDICTION_LEAST_PPM - 1, HORIZON_MS),
	    REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(claim(CLASS, 800000, 0), REPLY_BAD_TIME);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_PREDICTION), 0);
}

static void
oldest_resolved_predictions_evicted(void)
{
	int i;

	begin();
	for (i = 0; i < RULES_PREDICTIONS_MAX + 40; i++) {
		CU_ASSERT_EQUAL_FATAL(claim(CLASS, 800000, HORIZON_MS),
		    REPLY_OK);
		pass(1000);
		reach(0);
	}
	CU_ASSERT_TRUE(state_count(state, ROW_TABLE_PREDICTION) <=
	    RULES_PREDICTIONS_MAX);
	CU_ASSERT_EQUAL(accuracy()->hits, RULES_PREDICTIONS_MAX + 40);
	CU_ASSERT_TRUE(accuracy()->hits_milli <= 50000);
}

static int64_t
outcome_after_plan(int64_t level, enum strategy_number strategy, int64_t class)
{
	struct row_plan *plan = calloc(1, sizeof(*plan));

	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	begin();
	set_level(state, level);
	claim(CLASS, 800000, HORIZON_MS);
	*plan = (struct row_plan){ .id = 1, .class = class, .target = "n1",
		.node = "n1", .device = "filesystem/state",
		.strategy = strategy, .start_ms = now_ms + 1 };
	/* From this level on, the plan need not have finished its steps. */
	if (level < FEATURE_EMBEDDINGS)
		plan->acted_ms = plan->end_ms = now_ms + 2;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_PLAN, plan), 0);
	pass(HORIZON_MS + 1);
	due(last()->id, 1);
	return last()->outcome;
}

static void
a_plan_averts_its_prediction(void)
{
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_TYPED,
	    STRATEGY_DISK_CLEAN, CLASS), OUTCOME_AVERTED);
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_TYPED,
	    STRATEGY_WATCH, CLASS), OUTCOME_MISS);
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_TYPED - 1,
	    STRATEGY_DISK_CLEAN, CLASS), OUTCOME_MISS);
	/* A plan for another fault counts if it frees the same resource. */
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_EMBEDDINGS,
	    STRATEGY_MODEL_REMOVE, 0), OUTCOME_AVERTED);
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_EMBEDDINGS,
	    STRATEGY_BACKEND_RESTART, 0), OUTCOME_MISS);
	CU_ASSERT_EQUAL(outcome_after_plan(FEATURE_PREVIOUS,
	    STRATEGY_MODEL_REMOVE, 0), OUTCOME_MISS);
}

static void
averted_prediction_is_settled_when_withdrawn(void)
{
	for (int64_t level = FEATURE_PREVIOUS; level <= FEATURE_EMBEDDINGS;
	    level++) {
		begin();
		set_level(state, level);
		claim(CLASS, 800000, HORIZON_MS);
		claim(CLASS, 0, HORIZON_MS);
		CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_NOT_DUE);
		claim(CLASS, 800000, HORIZON_MS);
		acknowledge();
		CU_ASSERT_EQUAL(due(last()->id, 1), REPLY_NOT_DUE);
		claim(CLASS, 0, HORIZON_MS);
		(void)due(last()->id, 1);
		CU_ASSERT_EQUAL(last()->outcome, level < FEATURE_EMBEDDINGS ?
		    OUTCOME_OPEN : OUTCOME_AVERTED);
	}
}

/* Return the recall after a hit whose fault opened lead_ms before the limit. */
static int32_t
recall_after_hit(int64_t level, int64_t lead_ms, int64_t severity)
{
	struct accuracy counted;

	begin();
	set_level(state, level);
	claim(CLASS, 800000, HORIZON_MS);
	pass(60000);
	acknowledge_at(severity);
	pass(30000);
	reach(30000 - lead_ms);
	counted = prediction_accuracy(accuracy());
	CU_ASSERT_EQUAL(accuracy_precision_ppm(&counted), 1000000);
	return accuracy_recall_ppm(&counted);
}

static void
recall_needs_a_fault_before_the_limit(void)
{
	CU_ASSERT_EQUAL(recall_after_hit(FEATURE_EMBEDDINGS, 20000,
	    DROVER_SEVERITY_MAJOR), 1000000);
	CU_ASSERT_EQUAL(recall_after_hit(FEATURE_EMBEDDINGS, 20000,
	    DROVER_SEVERITY_MINOR), 0);
	CU_ASSERT_EQUAL(recall_after_hit(FEATURE_EMBEDDINGS, -10000,
	    DROVER_SEVERITY_MAJOR), 0);
	CU_ASSERT_EQUAL(accuracy()->unforeseen, 1);
	CU_ASSERT_EQUAL(recall_after_hit(FEATURE_PREVIOUS, -10000,
	    DROVER_SEVERITY_MINOR), 1000000);
}

static const struct suite_test tests[] = {
	{ "a plan averts its prediction",
	    a_plan_averts_its_prediction },
	{ "an averted prediction is settled when it is withdrawn",
	    averted_prediction_is_settled_when_withdrawn },
	{ "recall needs a fault before the limit",
	    recall_needs_a_fault_before_the_limit },
	{ "only the first prediction counts", only_first_prediction_counts },
	{ "an event within the horizon is a hit", event_within_horizon_hit },
	{ "an event that never occurs is a miss",
	    event_that_never_occurs_miss },
	{ "an event after the horizon is a miss", event_after_horizon_miss },
	{ "an earlier event voids the prediction",
	    earlier_event_voids_prediction },
	{ "an intervention marks a prediction averted",
	    intervention_marks_prediction_averted },
	{ "an earlier intervention averts nothing",
	    earlier_intervention_averts_nothing },
	{ "an unobserved prediction is void", unobserved_prediction_void },
	{ "an unpredicted event counts against the class",
	    unpredicted_event_counts_against_class },
	{ "an invalid prediction is rejected", invalid_prediction_rejected },
	{ "the oldest resolved predictions are evicted",
	    oldest_resolved_predictions_evicted },
};

SUITE_MAIN("rules-prediction", tests)
