/* Test the verdicts of plans and their interaction, in virtual time. */
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/impact.h"
#include "core/plan/planner.h"
#include "core/plan/simulate.h"
#include "core/publish/wording.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/plan_work.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static const struct row_arm *
arm_of(const struct row_plan *plan)
{
	const struct row_arm *arm = state_arm(door.state, plan->class,
	    plan->strategy);

	CU_ASSERT_PTR_NOT_NULL_FATAL(arm);
	return arm;
}

/* The model "big" is loaded on n2 and n3. */
static void
approve_drain(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
}

static void
rollback_revokes_success_credit(void)
{
	approve_drain();
	run(20000);
	CU_ASSERT_EQUAL(arm_of(plan_at(0))->helped, 1);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_EQUAL(arm_of(plan_at(0))->tried, 1);
	CU_ASSERT_EQUAL(arm_of(plan_at(0))->helped, 0);
	CU_ASSERT_TRUE(arm_of(plan_at(0))->a_milli <
	    arm_of(plan_at(0))->b_milli);
	end();
}

static void
a_rollback_before_the_verdict_counts_too(void)
{
	approve_drain();
	drain_end = DRAIN_RUNNING;
	run(3000);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(3000);
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_EQUAL(arm_of(plan_at(0))->tried, 1);
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_NONE);
	end();
}

static void
drain_ended_after_repair_counts_as_success(void)
{
	approve_drain();
	run(20000);
	findings[1].standing_count = 0;
	run(10000);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_HELPED);
	end();
	/* In an old log, it also counts while the fault is open. */
	approve_drain();
	run(20000);
	set_level(door.state, FEATURE_ATTEMPTS);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_HELPED);
	end();
}

/* Send one request for a model in each step of time; every nth one fails. */
static void
send_requests(const char *model, int nth, bool refused, int64_t span_ms)
{
	struct drover_queue_row row = { .node = "n3", .requests = 900,
		.failures = 500 };
	struct table_image queues;
	int i;

	snprintf(row.model, sizeof(row.model), "%s", model);
	begin_image(&queues, DROVER_TABLE_QUEUE);
	healer.queues = &queues;
	for (i = 1; i <= span_ms / STEP_MS; i++) {
		row.requests++;
		if (nth > 0 && i % nth == 0)
			*(refused ? &row.refused : &row.failures) += 1;
		table_image_begin(&queues);
		CU_ASSERT_EQUAL(table_image_name(&queues, "q", &row), 0);
		table_image_end(&queues, NULL, NULL);
		run(STEP_MS);
	}
	healer.queues = NULL;
	table_image_free(&queues);
}

static void
drain_judged_by_client_requests(void)
{
	static const struct {
		const char		*model;
		int			 nth;
		bool			 refused;
		enum plan_verdict	 verdict;
	} cases[] = {
		{ "big", 0, false, PLAN_VERDICT_HELPED },
		{ "other", 1, false, PLAN_VERDICT_HELPED },
		{ "big:latest", 2, false, PLAN_VERDICT_WORSE },
		{ "big", 5, true, PLAN_VERDICT_WORSE },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		approve_drain();
		send_requests(cases[i].model, cases[i].nth, cases[i].refused,
		    30000);
		CU_ASSERT_EQUAL(plan_at(0)->verdict, cases[i].verdict);
		CU_ASSERT_EQUAL(arm_of(plan_at(0))->worse,
		    cases[i].verdict == PLAN_VERDICT_WORSE);
		CU_ASSERT_EQUAL(strstr(plan_at(0)->end_reason,
		    "client requests failed") != NULL,
		    cases[i].verdict == PLAN_VERDICT_WORSE);
		end();
	}
}

/* The fault of n2/a clears as soon as the plan has lowered its limit. */
static void
lower_limit(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	config->fault_tolerance.self_healing.resource_reallocation = false;
	find(FAULT_CAP_KVPRESSURE, "n2/a", "");
	run(5000);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(1000);
	findings[1].standing_count = 0;
}

static void
a_repair_has_not_helped_while_requests_fail(void)
{
	lower_limit();
	send_requests("big", 1, false, 4000);
	run(120000);
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_EQUAL(arm_of(plan_at(0))->helped, 0);
	end();
	lower_limit();
	send_requests("big", 1, false, 4000);
	send_requests("big", 0, false, 15000);
	CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_HELPED);
	end();
}

static void
a_response_without_tokens_is_progress(void)
{
	struct drover_backend_row row = { .node = "n2", .name = "a",
		.state = DROVER_BACKEND_STATE_UP,
		.canary = DROVER_CANARY_FAILED, .requests = 2 };
	struct row_plan plan = { .target = "n2/a", .node = "n2",
		.strategy = STRATEGY_WATCH };
	struct verify_facts facts;
	int percent;

	begin(FEATURE_NEWEST);
	for (percent = 0; percent <= 100; percent += 100) {
		row.failing = percent;
		healer_forget_rows(&healer);
		table_image_begin(&backends);
		(void)table_image_name(&backends, "n2/a", &row);
		table_image_end(&backends, NULL, NULL);
		/* The rate may still include work from before the action. */
		plan.acted_ms = door.now_ms - 9000;
		healer_get_verify_facts(&healer, door.state, &plan, &facts);
		CU_ASSERT_FALSE(facts.reported);
		plan.acted_ms = door.now_ms - 15000;
		healer_get_verify_facts(&healer, door.state, &plan, &facts);
		CU_ASSERT_EQUAL(facts.reported, percent == 0);
	}
	end();
}

static void
an_informational_fault_is_never_escalated(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_BACKEND_PREFILL, "n2/a", "");
	config->fault_tolerance.self_healing.resource_reallocation = false;
	find(FAULT_PLACEMENT_IDLE, "n3/a", "big");
	run(120000);
	CU_ASSERT_EQUAL(count_plans(), 0);
	CU_ASSERT_EQUAL(state_recent_fault_of(door.state, FAULT_BACKEND_PREFILL,
	    "n2/a", "")->state, FAULT_STATE_OPEN);
	end();
}

static void
a_plan_that_watches_does_not_block_a_rollback(void)
{
	approve_drain();
	run(20000);
	find(FAULT_NET_FLAP, "n2", "net/eth0");
	run(3000);
	CU_ASSERT_EQUAL(plan_at(1)->strategy, STRATEGY_WATCH);
	if (plan_at(1)->state == PLAN_STATE_PROPOSED)
		decide(ENTRY_PLAN_APPROVE, plan_at(1));
	run(2000);
	CU_ASSERT_TRUE(plan_is_acting(plan_at(1)->state));
	CU_ASSERT_FALSE(plan_bars_settings(door.state, plan_at(1)));
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(2000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_ROLLED_BACK);
	end();
}

static void
a_crash_is_repaired_while_its_cause_awaits_approval(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_GPU_ECC, "n2", "gpu/0");
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	run(20000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(plan_at(1)->class, FAULT_BACKEND_CRASH);
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_RUNNING);
	end();
}

static void
a_drain_plan_may_halve_the_slots_of_a_model(void)
{
	struct drover_backend_row row = { .node = "n2", .name = "a",
		.state = DROVER_BACKEND_STATE_UP, .slots_total = 8 };

	approve_drain();
	healer_forget_rows(&healer);
	table_image_begin(&backends);
	(void)table_image_name(&backends, "n2/a", &row);
	strcpy(row.node, "n3");
	(void)table_image_name(&backends, "n3/a", &row);
	table_image_end(&backends, NULL, NULL);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
expect_ok(void *context, const struct rules_result *result)
{
	(void)context;
	CU_ASSERT_EQUAL(result->reply, REPLY_OK);
}

/* Both entries are measured before either is applied. */
static void
a_drain_step_yields_to_a_concurrent_drain(void)
{
	struct entry entry;

	approve_drain();
	run(STEP_MS);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_RUNNING);
	begin_entry(&entry, ENTRY_NODE_DRAIN, "drain");
	entry.measured_index = state_meta(door.state)->applied_index;
	entry.measured_ms = door.now_ms;
	(void)entry_add_target(&entry, "n3");
	(void)entry_add_text(&entry, ARGUMENT_REASON, "a test");
	(void)entry_add_fact(&entry, FACT_COPIES_ELSEWHERE, "big", 1);
	shared_propose(&door.members[0], &entry, expect_ok, NULL);
	healer_run(&healer, door.now_ms);
	door_commit();
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_NONE);
	run(3000);
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_NONE);
	CU_ASSERT_STRING_EQUAL(plan_at(0)->end_reason, "withdrawn: G1 "
	    "min-ready: a model would become unavailable");
	end();
}

static void
a_fault_shows_the_plan_of_another_class(void)
{
	size_t i;

	begin(FEATURE_NEWEST);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_NODE_OVERHEAT, "n2", "");
	find(FAULT_DISK_FULL, "n2", "/");
	run(5000);
	for (i = 0; i < 2; i++)
		CU_ASSERT_PTR_EQUAL(cover_find_shown(door.state,
		    state_recent_fault_of(door.state, standing[1][i].class,
		    "n2", standing[1][i].place.device)), plan_at(0));
	CU_ASSERT_PTR_NULL(cover_find_shown(door.state,
	    state_recent_fault_of(door.state, FAULT_DISK_FULL, "n2", "/")));
	end();
}

static void
a_guard_explains_itself_with_units(void)
{
	static const struct {
		struct guard_result	 answer;
		const char		*text;
	} cases[] = {
		{ { GUARD_BUDGET, 64, 0 },
		    "G2 budget: plan 64 has locked the node or backend" },
		{ { GUARD_BUDGET, 1, 1 }, "G2 budget: 1 disruptive plan "
		    "running or just finished (limit 1)" },
		{ { GUARD_PACE, 0, 24339 },
		    "G3 pace: waiting 25 s after a failed repair" },
		{ { GUARD_FRESH, INT64_MAX, 30000 },
		    "G11 fresh: the node has sent no measurements" },
	};
	const struct guard_kind *guard;
	char text[OBSTACLE_BYTES];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		obstacle_format(&cases[i].answer, text);
		CU_ASSERT_STRING_EQUAL(text, cases[i].text);
	}
	for (i = 0; (guard = guard_at(i)) != NULL; i++) {
		obstacle_format(&(struct guard_result){ guard->number, 2, 3 },
		    text);
		CU_ASSERT_PTR_NULL(strstr(text, "the guard measured"));
	}
}

/* Judge a plan with one step on n2 after a fault has been recorded. */
static bool
is_blamed(enum strategy_number strategy, enum operation_number operation,
    const char *touched, enum fault_class class, const char *target,
    int64_t since_ms)
{
	struct row_plan plan = { .id = 6, .fault = 4, .strategy = strategy,
		.start_ms = 10000, .acted_ms = 12000, .node = "n2" };
	struct row_step step = { .plan = 6, .operation = operation,
		.state = STEP_STATE_DONE, .node = "n2", .begin_ms = 10500 };
	struct row_fault fault = { .id = 9, .class = class, .severity = 3,
		.state = FAULT_STATE_OPEN, .first_ms = 13000, .open_ms = 13000,
		.since_ms = since_ms };
	struct verify_facts facts = { .gap_ms = 5000, .cluster_ms = 14000,
		.replicas = &models };
	struct verify verify = { .plan = 0 };
	enum plan_verdict verdict;
	char why[257];

	begin(FEATURE_NEWEST);
	add_replica("n1", "small", DROVER_MODEL_STATE_LOADED);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	snprintf(plan.target, sizeof(plan.target), "%s", touched);
	snprintf(step.target, sizeof(step.target), "%s", touched);
	snprintf(fault.target, sizeof(fault.target), "%s", target);
	snprintf(fault.node, sizeof(fault.node), "%.2s", target);
	put(ROW_TABLE_STEP, &step);
	put(ROW_TABLE_FAULT, &fault);
	verdict = verify_judge_plan(&verify, door.state, &plan, &facts, why);
	end();
	return verdict == PLAN_VERDICT_WORSE;
}

#define BLAMED(action, touched, class, target, since_ms)		\
	is_blamed(STRATEGY_##action, OPERATION_##action, touched,	\
	    FAULT_##class, target, since_ms)

static void
a_plan_is_blamed_only_for_what_it_can_cause(void)
{
	CU_ASSERT_FALSE(BLAMED(BACKEND_RESTART, "n2/a", BACKEND_STUCK, "n2/b",
	    11000));
	CU_ASSERT_TRUE(BLAMED(BACKEND_RESTART, "n2/a", BACKEND_STUCK, "n2/a",
	    11000));
	CU_ASSERT_TRUE(BLAMED(BACKEND_RESTART, "n2/a", NODE_MEM, "n2", 11000));
	CU_ASSERT_FALSE(BLAMED(BACKEND_RESTART, "n2/a", NODE_MEM, "n2", 9000));
	CU_ASSERT_FALSE(BLAMED(DISK_CLEAN, "n2", BACKEND_STUCK, "n2/a", 11000));
	CU_ASSERT_TRUE(BLAMED(DISK_CLEAN, "n2", MODEL_DAMAGED, "n2/a", 11000));
	CU_ASSERT_TRUE(BLAMED(MODEL_PULL, "n2/a", DISK_FULL, "n2", 11000));
	CU_ASSERT_TRUE(BLAMED(GPU_RESET, "n2", BACKEND_CRASH, "n2/a", 11000));
	CU_ASSERT_FALSE(BLAMED(WATCH, "n2", BACKEND_CRASH, "n2/a", 11000));
	CU_ASSERT_TRUE(BLAMED(DRAIN, "n2", CAP_SATURATED, "n3/a", 11000));
	CU_ASSERT_FALSE(BLAMED(DRAIN, "n2", CAP_SATURATED, "n1/a", 11000));
}

/* After a reboot, the detectors need time to find a fault again. */
static void
new_detectors_prove_no_repair(void)
{
	for (int recurs = 0; recurs < 2; recurs++) {
		lower_limit();
		findings[1].run++;
		findings[1].begun_ms = door.now_ms;
		run(RECONCILE_GRACE_MS - 5000);
		CU_ASSERT_EQUAL(plan_at(0)->verdict, PLAN_VERDICT_NONE);
		findings[1].standing_count = (size_t)recurs;
		run(120000);
		CU_ASSERT_EQUAL(plan_at(0)->verdict, recurs ?
		    PLAN_VERDICT_NO_EFFECT : PLAN_VERDICT_HELPED);
		end();
	}
}

/* Drain n2, while a fault of its backend opens and is escalated. */
static enum plan_verdict
judge_slow_drain(enum fault_class class, const char *device, int64_t age_ms)
{
	enum plan_verdict verdict;

	approve_drain();
	drain_end = DRAIN_RUNNING;
	run(5000);
	find(class, "n2/a", device);
	standing[1][1].since_ms = door.now_ms - age_ms;
	run(40000);
	CU_ASSERT_TRUE(state_recent_fault_of(door.state, class, "n2/a",
	    device)->state > FAULT_STATE_OPEN);
	drain_end = DRAIN_DONE;
	run(20000);
	verdict = plan_at(0)->verdict;
	end();
	return verdict;
}

static void
a_fault_that_was_handled_meanwhile_counts(void)
{
	CU_ASSERT_EQUAL(judge_slow_drain(FAULT_MODEL_FAILING, "big", 0),
	    PLAN_VERDICT_WORSE);
	CU_ASSERT_EQUAL(judge_slow_drain(FAULT_MODEL_FAILING, "big", 60000),
	    PLAN_VERDICT_HELPED);
	/* A node that is out of service need not keep its models loaded. */
	CU_ASSERT_EQUAL(judge_slow_drain(FAULT_MODEL_MISSING, "big", 0),
	    PLAN_VERDICT_HELPED);
	CU_ASSERT_FALSE(BLAMED(DRILL_OBSERVE, "n2/a", BACKEND_STUCK, "n2/a",
	    11000));
	/* The plan had started, but the step had not. */
	CU_ASSERT_FALSE(BLAMED(BACKEND_RESTART, "n2/a", NODE_MEM, "n2", 10200));
}

/* Return the first verdict on a pull to n2 that has just acted. */
static enum plan_verdict
judge_pull(const char *holder, int64_t class)
{
	struct row_plan plan = { .id = 6, .strategy = STRATEGY_MODEL_PULL,
		.class = class, .fault = class == 0 ? 6 : 4, .node = "n2",
		.target = "n2/a", .device = "big" };
	struct verify verify = { .plan = 0 };
	struct verify_facts facts;
	enum plan_verdict verdict;
	char why[257];

	begin(FEATURE_NEWEST);
	add_replica(holder, "big:latest", DROVER_MODEL_STATE_STORED);
	run(1000);
	plan.acted_ms = shared_time_ms(healer.shared);
	healer_get_verify_facts(&healer, door.state, &plan, &facts);
	facts.stands = false;
	facts.canaries = true;
	verdict = verify_judge_plan(&verify, door.state, &plan, &facts, why);
	/* The result of an operator's plan does not mention a fault. */
	if (verdict == PLAN_VERDICT_HELPED)
		CU_ASSERT_STRING_EQUAL(why, "the target is healthy");
	end();
	return verdict;
}

static void
an_operators_pull_succeeds_once_listed(void)
{
	CU_ASSERT_EQUAL(judge_pull("n2", 0), PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(judge_pull("n3", 0), PLAN_VERDICT_NONE);
	CU_ASSERT_EQUAL(judge_pull("n2", FAULT_MODEL_COPIES),
	    PLAN_VERDICT_NONE);
}

static void
a_fault_text_follows_the_finding(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_BACKEND_STUCK, "n2/a", "");
	strcpy(standing[1][0].text, "kill -CONT 6264");
	run(5000);
	strcpy(standing[1][0].text, "kill -CONT 6944");
	findings[1].revision++;
	run(1000);
	CU_ASSERT_STRING_EQUAL(state_recent_fault_of(door.state,
	    FAULT_BACKEND_STUCK, "n2/a", "")->text, "kill -CONT 6944");
	end();
}

static void
an_ended_fault_is_not_called_unrepaired(void)
{
	struct row_fault fault = { .id = 7, .state = FAULT_STATE_ESCALATED,
		.text = "the port is closed", .repair_note = "no hook" };
	char text[FAULT_TEXT_BYTES];

	CU_ASSERT_STRING_EQUAL(wording_of_fault(text, NULL, &fault),
	    "the port is closed; not repaired: no hook");
	fault.state = FAULT_STATE_RESOLVED;
	fault.end_ms = 1000;
	CU_ASSERT_STRING_EQUAL(wording_of_fault(text, NULL, &fault),
	    "the port is closed");
}

static void
a_rollback_preview_warns_of_its_limits(void)
{
	struct row_plan plan = { .id = 6, .class = FAULT_BACKEND_CRASH,
		.strategy = STRATEGY_BACKEND_RESTART };
	struct row_step step = { .plan = 6, .phase = STEP_PHASE_ACT,
		.operation = OPERATION_BACKEND_RESTART, .begin_ms = 1000,
		.state = STEP_STATE_DONE, .target = "n2/a" };
	struct row_arm arm = { .class = FAULT_BACKEND_CRASH,
		.strategy = STRATEGY_BACKEND_RESTART, .tried = 1, .helped = 1 };
	struct row_change change = { .table = ROW_TABLE_ARM, .put = true,
		.row = &arm };
	struct changes changes = { .result.reply = REPLY_OK, .list = &change,
		.count = 1 };
	json_t *warnings;

	begin(FEATURE_NEWEST);
	put(ROW_TABLE_PLAN, &plan);
	put(ROW_TABLE_STEP, &step);
	put(ROW_TABLE_ARM, &arm);
	arm.helped = 0;
	warnings = plan_preview_rollback(door.state, 6, &changes);
	CU_ASSERT_EQUAL_FATAL(json_array_size(warnings), 2);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_array_get(warnings, 0)),
	    "backend.restart of n2/a cannot be undone");
	CU_ASSERT_PTR_NOT_NULL(strstr(json_string_value(json_array_get(warnings,
	    1)), "backend.restart loses its credit"));
	json_decref(warnings);
	end();
}

static void
a_rollback_preview_names_only_lasting_steps(void)
{
	static const enum operation_number operations[] = {
		OPERATION_REPAIR_CHECK, OPERATION_QUARANTINE,
		OPERATION_BACKEND_RESTART };
	struct changes changes = { .result.reply = REPLY_OK };
	json_t *warnings;

	begin(FEATURE_NEWEST);
	put(ROW_TABLE_PLAN, &(struct row_plan){ .id = 6,
	    .strategy = STRATEGY_BACKEND_RECOVER });
	for (int n = 0; n < 3; n++)
		put(ROW_TABLE_STEP, &(struct row_step){ .plan = 6, .n = n,
		    .phase = STEP_PHASE_ACT, .operation = operations[n],
		    .begin_ms = 1000, .target = "n2/a" });
	put(ROW_TABLE_STEP, &(struct row_step){ .plan = 6, .n = 3, .undo_of = 2,
	    .phase = STEP_PHASE_RESTORE, .operation = OPERATION_RELEASE });
	warnings = plan_preview_rollback(door.state, 6, &changes);
	CU_ASSERT_EQUAL(json_array_size(warnings), 1);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_array_get(warnings, 0)),
	    "backend.restart of n2/a cannot be undone");
	json_decref(warnings);
	end();
}

static void
a_superseded_plan_has_a_replacement(void)
{
	begin(FEATURE_NEWEST);
	put(ROW_TABLE_PLAN, &(struct row_plan){ .id = -1, .end_ms = 1,
	    .class = FAULT_PREDICTED_GPU_THERMAL, .target = "n2",
	    .device = "gpu/0", .strategy = STRATEGY_WATCH,
	    .state = PLAN_STATE_SUPERSEDED });
	find(FAULT_GPU_THERMAL, "n3", "gpu/0");
	run(5000);
	CU_ASSERT_PTR_NULL(correlate_replacement(door.state, plan_at(0)));
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	CU_ASSERT_PTR_EQUAL(correlate_replacement(door.state, plan_at(0)),
	    plan_at(2));
	CU_ASSERT_PTR_NULL(correlate_replacement(door.state, plan_at(2)));
	end();
}

static void
a_plan_says_that_its_prediction_came_true(void)
{
	const enum fault_class class = FAULT_PREDICTED_BACKEND_FILES;
	const struct row_fault *fault;

	begin(FEATURE_NEWEST);
	find(class, "n2/a", "");
	run(5000);
	put(ROW_TABLE_PREDICTION, &(struct row_prediction){ .id = 1,
	    .class = class, .target = "n2/a", .outcome = OUTCOME_HIT,
	    .settled_ms = plan_at(0)->proposed_ms });
	/* The restart is still useful while the finding lasts. */
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	findings[1].standing_count = 0;
	run(5000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(plan_at(0)->end_reason, "came true"));
	fault = state_fault(door.state, plan_at(0)->fault);
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_CLEARED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fault->text, "came true"));
	end();
}

static void
a_long_veto_period_ends_in_a_start(void)
{
	struct row_plan plan;

	begin(FEATURE_NEWEST);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	plan = *plan_at(0);
	plan.mode = PLAN_MODE_VETO;
	plan.veto_until_ms = plan.decide_by_ms + 60000;
	put(ROW_TABLE_PLAN, &plan);
	run(PLAN_DECIDE_MS + 30000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	run(40000);
	CU_ASSERT_TRUE(plan_at(0)->start_ms >= plan.veto_until_ms);
	end();
}

static void
an_undo_step_uses_no_attempts_while_its_node_is_down(void)
{
	struct row_plan plan = { .id = 900, .fault = 900, .node = "n2",
		.target = "n2/a", .strategy = STRATEGY_ROLLOUT,
		.state = PLAN_STATE_ROLLING_BACK };
	struct row_step step = { .plan = 900, .node = "n2", .target = "n2/a",
		.operation = OPERATION_BACKEND_UPGRADE, .timeout_ms = 60000,
		.tries = 1, .state = STEP_STATE_DONE };
	struct row_node node;

	begin(FEATURE_NEWEST);
	put(ROW_TABLE_PLAN, &plan);
	put(ROW_TABLE_STEP, &step);
	step.n = step.undo_of = 1;
	step.operation = OPERATION_BACKEND_DOWNGRADE;
	step.state = STEP_STATE_READY;
	put(ROW_TABLE_STEP, &step);
	node = *state_node(door.state, "n2");
	node.state = NODE_DOWN;
	put(ROW_TABLE_NODE, &node);
	run(60000);
	CU_ASSERT_EQUAL(state_step(door.state, 900, 1)->attempt, 0);
	node.state = NODE_UP;
	put(ROW_TABLE_NODE, &node);
	run(3000);
	CU_ASSERT_EQUAL(state_step(door.state, 900, 1)->state,
	    STEP_STATE_DISPATCHED);
	end();
}

/* Return whether a plan starts after this many drains in the last hour. */
static bool
starts_after_drains(int64_t count, bool resets)
{
	struct row_step step;
	bool started;

	approve_drain();
	step = *state_step(door.state, plan_at(0)->id, 0);
	if (resets) {
		while (state_step(door.state, step.plan, step.n) != NULL)
			step.n++;
		step.operation = OPERATION_GPU_RESET;
		put(ROW_TABLE_STEP, &step);
	}
	step.plan += 1000;
	step.operation = OPERATION_DRAIN;
	step.begin_ms = plan_at(0)->proposed_ms;
	for (step.n = 0; step.n < count; step.n++)
		put(ROW_TABLE_STEP, &step);
	run(5000);
	started = plan_at(0)->start_ms != 0;
	CU_ASSERT_EQUAL(plan_at(0)->blocked_by == GUARD_DRAINS,
	    count == GUARD_DRAINS_MAX);
	end();
	return started;
}

static void
no_plan_starts_that_g7_would_block(void)
{
	CU_ASSERT_TRUE(starts_after_drains(GUARD_DRAINS_MAX - 2, true));
	CU_ASSERT_FALSE(starts_after_drains(GUARD_DRAINS_MAX - 1, true));
	CU_ASSERT_FALSE(starts_after_drains(GUARD_DRAINS_MAX, true));
	CU_ASSERT_TRUE(starts_after_drains(GUARD_DRAINS_MAX - 1, false));
}

static void
a_rollback_lists_its_values(void)
{
	begin(FEATURE_NEWEST);
	put(ROW_TABLE_PLAN, &(struct row_plan){ .id = 6,
	    .strategy = STRATEGY_SETTINGS_RESTORE, .reason = "A=1 (now 9)" });
	put(ROW_TABLE_STEP, &(struct row_step){ .plan = 6, .begin_ms = 1000,
	    .operation = OPERATION_SETTINGS_RESTORE });
	for (int i = 0; i < 2; i++) {
		json_t *warnings = plan_preview_rollback(door.state, 6, &(struct
		    changes){.result.reply = i ? REPLY_LAST_COPY : REPLY_OK});

		CU_ASSERT_EQUAL_FATAL(json_array_size(warnings), 1);
		CU_ASSERT_PTR_NOT_NULL(strstr(json_string_value(
		    json_array_get(warnings, 0)), "A=1 (now 9)"));
		json_decref(warnings);
	}
	end();
}

static const struct suite_test tests[] = {
	{ "a rollback lists its values", a_rollback_lists_its_values },
	{ "no plan starts that G7 would block halfway",
	    no_plan_starts_that_g7_would_block },
	{ "a long veto period ends in a start",
	    a_long_veto_period_ends_in_a_start },
	{ "an undo step uses no attempts while its node is down",
	    an_undo_step_uses_no_attempts_while_its_node_is_down },
	{ "a plan says that its prediction came true",
	    a_plan_says_that_its_prediction_came_true },
	{ "a superseded plan has a replacement",
	    a_superseded_plan_has_a_replacement },
	{ "an operator's pull succeeds once the replica is listed",
	    an_operators_pull_succeeds_once_listed },
	{ "a rollback preview warns of its limits",
	    a_rollback_preview_warns_of_its_limits },
	{ "a rollback preview names only the steps that last",
	    a_rollback_preview_names_only_lasting_steps },
	{ "a fault's text follows the finding",
	    a_fault_text_follows_the_finding },
	{ "a plan is blamed only for what it can cause",
	    a_plan_is_blamed_only_for_what_it_can_cause },
	{ "new detectors prove no repair",
	    new_detectors_prove_no_repair },
	{ "a fault that was handled meanwhile counts",
	    a_fault_that_was_handled_meanwhile_counts },
	{ "a rollback revokes the success credit",
	    rollback_revokes_success_credit },
	{ "a rollback before the verdict counts too",
	    a_rollback_before_the_verdict_counts_too },
	{ "a drain ended after the repair counts as success",
	    drain_ended_after_repair_counts_as_success },
	{ "a drain is judged by client requests",
	    drain_judged_by_client_requests },
	{ "a repair has not helped while requests fail",
	    a_repair_has_not_helped_while_requests_fail },
	{ "a response without tokens is progress",
	    a_response_without_tokens_is_progress },
	{ "an informational fault is never escalated",
	    an_informational_fault_is_never_escalated },
	{ "a plan that watches does not block a rollback",
	    a_plan_that_watches_does_not_block_a_rollback },
	{ "a crash is repaired while its cause awaits approval",
	    a_crash_is_repaired_while_its_cause_awaits_approval },
	{ "a drain plan may halve the slots of a model",
	    a_drain_plan_may_halve_the_slots_of_a_model },
	{ "a drain step yields to a concurrent drain",
	    a_drain_step_yields_to_a_concurrent_drain },
	{ "a fault shows the plan of another class",
	    a_fault_shows_the_plan_of_another_class },
	{ "a guard explains itself with units",
	    a_guard_explains_itself_with_units },
	{ "an ended fault is not called unrepaired",
	    an_ended_fault_is_not_called_unrepaired },
};

SUITE_MAIN("core-healer_outcome", tests)
