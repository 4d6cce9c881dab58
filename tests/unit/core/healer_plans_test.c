/*
 * Test which plans the leader proposes and starts, from findings to the real
 * rules, in virtual time.  The cluster has three nodes, and n1 is the leader.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer.h"
#include "core/heal/impact.h"
#include "core/plan/restarting.h"
#include "plan/trial.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

static void
predicted_heat_gets_a_drain_plan(void)
{
	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	find(FAULT_PREDICTED_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->strategy, STRATEGY_DRAIN);
	CU_ASSERT_EQUAL(plan_at(0)->mode, PLAN_MODE_TWO);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	decide_as("bob", ENTRY_PLAN_APPROVE, plan_at(0));
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	/* The idle GPU cools down, but its cooling has not been repaired. */
	findings[1].standing_count = 0;
	findings[1].revision++;
	run(120000);
	CU_ASSERT_EQUAL(state_node(door.state, "n2")->drain, DRAIN_DONE);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

/* Record that three plans have acted on a target within the last minute. */
static void
use_budget(enum fault_class class, enum strategy_number strategy,
    const char *target, const char *device)
{
	struct row_plan plan = { .class = class, .strategy = strategy,
		.state = PLAN_STATE_SUCCEEDED, .start_ms = door.now_ms - 60000,
		.end_ms = door.now_ms - 60000 };

	snprintf(plan.target, sizeof(plan.target), "%s", target);
	snprintf(plan.device, sizeof(plan.device), "%s", device);
	for (plan.id = -GUARD_ATTEMPTS_MAX; plan.id < 0; plan.id++) {
		plan.fault = plan.id;
		put(ROW_TABLE_PLAN, &plan);
	}
}

static void
lose_node_after_heat(void)
{
	begin(FEATURE_NEWEST);
	use_budget(FAULT_GPU_THERMAL, STRATEGY_DRAIN, "n2", "gpu/0");
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_STORED);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
	    .member = MEMBER_VOTER, .state = NODE_DOWN,
	    .state_ms = door.now_ms });
	run(60000);
}

static void
plans_for_heat_do_not_use_the_budget_of_a_failover(void)
{
	lose_node_after_heat();
	CU_ASSERT_EQUAL(plan_at(3)->strategy, STRATEGY_FAILOVER);
	CU_ASSERT_EQUAL(plan_at(3)->state, PLAN_STATE_RUNNING);
	end();
}

static void
only_related_plans_use_the_budget(void)
{
	static const struct {
		enum fault_class	 earlier;
		enum strategy_number	 strategy;
		enum fault_class	 class;
		const char		*target, *device;
		bool			 planned;
	} cases[] = {
		{ FAULT_BACKEND_STUCK, STRATEGY_BACKEND_RESTART,
		    FAULT_BACKEND_CRASH, "n2/a", "", false },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_BACKEND_CRASH, "n2/a", "", true },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_MODEL_MISSING, "n2/a", "one", false },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_MODEL_MISSING, "n2/a", "two", true },
		{ FAULT_GPU_THERMAL, STRATEGY_DRAIN,
		    FAULT_GPU_THERMAL, "n2", "two", false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin(FEATURE_NEWEST);
		use_budget(cases[i].earlier, cases[i].strategy,
		    cases[i].target, "one");
		find(cases[i].class, cases[i].target, cases[i].device);
		run(5000);
		CU_ASSERT_EQUAL(count_plans(), cases[i].planned ? 4 : 3);
		end();
	}
}

static void
heat_gpus(const char *node)
{
	find(FAULT_GPU_THERMAL, node, "gpu/0");
	find(FAULT_GPU_THERMAL, node, "gpu/1");
	find(FAULT_GPU_THERMAL, node, "gpu/2");
}

static void
six_hot_gpus_on_two_nodes_give_two_plans(void)
{
	begin(FEATURE_NEWEST);
	heat_gpus("n2");
	heat_gpus("n3");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_STRING_NOT_EQUAL(plan_at(0)->target, plan_at(1)->target);
	end();
}

static void
a_drain_covers_every_gpu_until_it_is_rolled_back(void)
{
	begin(FEATURE_NEWEST);
	heat_gpus("n2");
	run(10000);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(30000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	find(FAULT_GPU_THERMAL, "n2", "gpu/3");
	find(FAULT_NODE_OVERHEAT, "n2", "");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	findings[1].standing_count--;
	run(5000);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(30000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

static void
a_rejection_applies_to_every_gpu(void)
{
	begin(FEATURE_NEWEST);
	heat_gpus("n2");
	run(10000);
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(state_recent_fault_of(door.state, FAULT_GPU_THERMAL,
	    "n2", "gpu/2")->state, FAULT_STATE_ESCALATED);
	end();
}

static void
a_node_that_an_operator_drained_gets_no_drain_plan(void)
{
	begin(FEATURE_NEWEST);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
	    .state = NODE_UP, .drain = DRAIN_DONE, .drain_who = "alice" });
	heat_gpus("n2");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 0);
	end();
}

static void
faults_of_two_classes_share_one_drain(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_NODE_OVERHEAT, "n2", "");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	end();
}

static void
each_missing_model_has_its_own_plan(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_MODEL_MISSING, "n2/a", "one");
	find(FAULT_MODEL_MISSING, "n2/a", "two");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	end();
}

static void
an_automatic_restart_replaces_one_that_awaits_approval(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	run(5000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_RUNNING);
	end();
}

static void
no_restart_while_the_gpu_driver_is_mismatched(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_GPU_DRIVER, "n2", "gpu/0");
	find(FAULT_BACKEND_STUCK, "n2/a", "");
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	run(600000);
	CU_ASSERT_EQUAL(plan_at(0)->strategy, STRATEGY_NODE_REBOOT);
	for (size_t i = 0; i < count_plans(); i++)
		CU_ASSERT(strategy_effect(plan_at(i)->strategy)->needs !=
		    STRATEGY_NEEDS_RESTART);
	/* Other nodes are not affected. */
	find(FAULT_BACKEND_CRASH, "n3/a", "");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(count_plans() - 1)->strategy,
	    STRATEGY_BACKEND_RESTART);
	end();
}

static void
a_symptom_gets_no_plan_while_its_cause_lasts(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(300000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	/* The GPU has cooled down, and the backend is still slow. */
	standing[1][0] = standing[1][1];
	findings[1].standing_count = 1;
	run(5000);
	CU_ASSERT_EQUAL(plan_at(1)->class, FAULT_BACKEND_SLOW);
	end();
}

static void
a_plan_can_be_approved_after_the_severity_has_changed(void)
{
	struct row_fault fault;
	int64_t severity;

	begin(FEATURE_NEWEST);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	find(FAULT_BACKEND_STUCK, "n2/a", "");
	run(15000);
	CU_ASSERT_EQUAL_FATAL(count_plans(), 1);
	fault = *state_fault(door.state, plan_at(0)->fault);

	/* The next report restores the severity, with a new revision. */
	severity = fault.severity;
	fault.severity = DROVER_SEVERITY_MINOR;
	put(ROW_TABLE_FAULT, &fault);
	run(60000);
	CU_ASSERT_EQUAL(state_fault(door.state, fault.id)->severity, severity);
	CU_ASSERT_EQUAL_FATAL(count_plans(), 2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	decide(ENTRY_PLAN_APPROVE, plan_at(1));
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_APPROVED);
	end();
}

static void
a_failover_is_withdrawn_once_the_model_is_loaded(void)
{
	static const char text[] = "policies:\n"
	    "  - name: nodes\n    class: node.down\n    allow: failover\n";
	struct config_errors errors = { 0 };

	begin(FEATURE_NEWEST);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	healer.config = config;
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_STORED);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
	    .member = MEMBER_VOTER, .state = NODE_DOWN,
	    .state_ms = door.now_ms });
	run(60000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	add_replica("n1", "big", DROVER_MODEL_STATE_LOADED);
	run(10000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

static void
a_plan_is_withdrawn_when_the_cause_is_found(void)
{
	begin(FEATURE_NEWEST);
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(5000);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(plan_at(1)->class, FAULT_GPU_THERMAL);
	end();
}

static void
a_cause_that_is_only_observed_does_not_block_for_ever(void)
{
	begin(FEATURE_NEWEST);
	config->policies[0].stage = CONFIG_STAGE_OBSERVE;
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 0);
	run(120000);
	CU_ASSERT_EQUAL(plan_at(0)->class, FAULT_BACKEND_SLOW);
	end();
}

/* Open a fault of n2/a, then restart n2 with a backend in the given state. */
static void
restart_with(enum fault_class class, enum drover_backend_state state,
    enum drover_canary canary)
{
	struct drover_backend_row row = { .node = "n2", .name = "a",
		.state = (uint8_t)state, .canary = (uint8_t)canary,
		.models_loaded = state == DROVER_BACKEND_STATE_UP };

	begin(FEATURE_NEWEST);
	config->policies[1].stage = CONFIG_STAGE_PROPOSE;
	find(class, "n2/a", "");
	run(10000);
	healer_forget_rows(&healer);
	table_image_begin(&backends);
	CU_ASSERT_EQUAL(table_image_name(&backends, "n2/a", &row), 0);
	table_image_end(&backends, NULL, NULL);
	findings[1].run++;
	findings[1].begun_ms = door.now_ms;
	findings[1].standing_count = 0;
}

static void
a_working_backend_is_cleared_soon_after_a_restart(void)
{
	static const struct {
		enum fault_class		class;
		enum drover_backend_state	state;
		enum drover_canary		canary;
		bool				cleared;
	} cases[] = {
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_OFF, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_LOADING,
		    DROVER_CANARY_OFF, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_GOOD, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_NONE, false },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_FAILED, false },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_LOADING,
		    DROVER_CANARY_NONE, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UNKNOWN,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_DOWN,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_STUCK, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_GOOD, true },
		{ FAULT_BACKEND_STUCK, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_SLOW, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_GOOD, false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		restart_with(cases[i].class, cases[i].state, cases[i].canary);
		/*
		 * Just after the restart, the detectors have not yet found the
		 * fault again.
		 */
		run(2000);
		CU_ASSERT_EQUAL(state_recent_fault_of(door.state,
		    cases[i].class, "n2/a", "")->end_ms, 0);
		run(8000);
		CU_ASSERT_EQUAL(state_recent_fault_of(door.state,
		    cases[i].class, "n2/a", "")->state == FAULT_STATE_CLEARED,
		    cases[i].cleared);
		end();
	}
}

static void
a_class_may_have_a_short_grace_period(void)
{
	restart_with(FAULT_BACKEND_KEY, DROVER_BACKEND_STATE_UP,
	    DROVER_CANARY_OFF);
	run(19000);
	CU_ASSERT_PTR_NOT_NULL(state_fault_of(door.state, FAULT_BACKEND_KEY,
	    "n2/a", ""));
	run(2000);
	CU_ASSERT_PTR_NULL(state_fault_of(door.state, FAULT_BACKEND_KEY,
	    "n2/a", ""));
	CU_ASSERT_PTR_NOT_NULL(state_recent_fault_of(door.state,
	    FAULT_BACKEND_KEY, "n2/a", ""));
	end();
}

static bool
has_baseline(void *context, const char *target)
{
	(void)context;
	(void)target;
	return true;
}

/* Offer a trial to a model's only replica, under the most permissive policy. */
static void
begin_offer(void)
{
	static const char text[] = "policies: [{name: all, class: \"*\", "
	    "stage: auto, auto_below: 98, veto_below: 99, two_from: 100}]\n";
	struct config_errors errors = { 0 };

	begin(FEATURE_NEWEST);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	healer.config = config;
	healer.calls.trial_is_ready = has_baseline;
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	find(FAULT_TUNE_TRIAL, "n2/a", "slots=6");
	standing[1][0].confidence_ppm = TUNING_OFFER_PPM;
	run(5000);
}

static void
a_tuning_offer_waits_silently_and_is_not_repeated(void)
{
	struct pager pager = { .loop = NULL };

	begin_offer();
	run(PLAN_DECIDE_MS + 5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(plan_at(0)->mode, PLAN_MODE_MANUAL);
	pager_notify(&pager, "/bin/true", door.state);
	CU_ASSERT_EQUAL(pager.at, 0);
	door.now_ms += TUNING_OFFER_MS;
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_EXPIRED);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();

	begin_offer();
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	run(PLANNER_RETRY_MS + 5000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

static bool
requests_wait(enum drover_backend_state state, int64_t later_ms)
{
	return restarting_holds_requests(door.state, "n2", "n2/a",
	    state == DROVER_BACKEND_STATE_UP, door.now_ms + later_ms);
}

static int
keep_settling(void *context, const struct row_step *step, char text[257])
{
	(void)context;
	(void)step;
	text[0] = '\0';
	return -1;
}

static void
requests_wait_for_a_restart_until_the_steps_deadline(void)
{
	int64_t timeout_ms =
	    operation_find(OPERATION_BACKEND_SETTLE)->timeout_ms;
	struct row_step restart;

	begin_offer();
	healer.calls.carry_out = keep_settling;
	CU_ASSERT_FALSE(requests_wait(DROVER_BACKEND_STATE_DOWN, 0));
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_RUNNING);
	CU_ASSERT_TRUE(requests_wait(DROVER_BACKEND_STATE_UP, 0));
	CU_ASSERT_TRUE(requests_wait(DROVER_BACKEND_STATE_UP, timeout_ms));
	CU_ASSERT_FALSE(requests_wait(DROVER_BACKEND_STATE_UP,
	    timeout_ms + STEP_CLAIM_MS));

	/* After the release, requests wait only briefly for the next poll. */
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_FALSE(requests_wait(DROVER_BACKEND_STATE_DOWN, 0));
	restart = *state_step(door.state, plan_at(0)->id, 2);
	restart.state = STEP_STATE_DONE;
	restart.end_ms = door.now_ms;
	put(ROW_TABLE_STEP, &restart);
	CU_ASSERT_TRUE(requests_wait(DROVER_BACKEND_STATE_DOWN, 0));
	CU_ASSERT_FALSE(requests_wait(DROVER_BACKEND_STATE_UP, 0));
	CU_ASSERT_FALSE(requests_wait(DROVER_BACKEND_STATE_DOWN, 60000));
	end();
}

static const struct suite_test tests[] = {
	{ "a tuning offer waits silently and is not repeated",
	    a_tuning_offer_waits_silently_and_is_not_repeated },
	{ "requests wait for a restart until the step's deadline",
	    requests_wait_for_a_restart_until_the_steps_deadline },
	{ "no restart while the GPU driver is mismatched",
	    no_restart_while_the_gpu_driver_is_mismatched },
	{ "plans for heat do not use the budget of a failover",
	    plans_for_heat_do_not_use_the_budget_of_a_failover },
	{ "only related plans use the budget",
	    only_related_plans_use_the_budget },
	{ "six hot gpus on two nodes give two plans",
	    six_hot_gpus_on_two_nodes_give_two_plans },
	{ "a drain covers every gpu until it is rolled back",
	    a_drain_covers_every_gpu_until_it_is_rolled_back },
	{ "a rejection applies to every gpu",
	    a_rejection_applies_to_every_gpu },
	{ "a node that an operator drained gets no drain plan",
	    a_node_that_an_operator_drained_gets_no_drain_plan },
	{ "faults of two classes share one drain",
	    faults_of_two_classes_share_one_drain },
	{ "predicted heat gets a drain plan",
	    predicted_heat_gets_a_drain_plan },
	{ "each missing model has its own plan",
	    each_missing_model_has_its_own_plan },
	{ "an automatic restart replaces one that awaits approval",
	    an_automatic_restart_replaces_one_that_awaits_approval },
	{ "a symptom gets no plan while its cause lasts",
	    a_symptom_gets_no_plan_while_its_cause_lasts },
	{ "a plan can be approved after the severity has changed",
	    a_plan_can_be_approved_after_the_severity_has_changed },
	{ "a failover is withdrawn once the model is loaded",
	    a_failover_is_withdrawn_once_the_model_is_loaded },
	{ "a plan is withdrawn when the cause is found",
	    a_plan_is_withdrawn_when_the_cause_is_found },
	{ "a cause that is only observed does not block for ever",
	    a_cause_that_is_only_observed_does_not_block_for_ever },
	{ "a working backend is cleared soon after a restart",
	    a_working_backend_is_cleared_soon_after_a_restart },
	{ "a class may have a short grace period",
	    a_class_may_have_a_short_grace_period },
};

SUITE_MAIN("core-healer_plans", tests)
