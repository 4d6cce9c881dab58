/*
 * Tests of strategy statistics, rate limits, flap damping, risk and approval.
 */
#include <stdlib.h>

#include "detect/fault.h"
#include "rules/plan.h"
#include "rules/plan_rate.h"
#include "rules/plan_work.h"
#include "rules/risk.h"
#include "rules/strategy.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

static void
strategy_statistics_learn_and_decay(void)
{
	const struct strategy *strategy = strategy_find(
	    STRATEGY_BACKEND_RESTART);
	struct row_arm arm = strategy_stats_new(FAULT_BACKEND_CRASH, strategy);
	int64_t before = strategy_stats_mean_ppm(&arm), after;
	int i;

	for (i = 0; i < 40; i++) {
		strategy_stats_decay(&arm);
		strategy_stats_learn(&arm, PLAN_VERDICT_NO_EFFECT, 0, 0, 1);
	}
	CU_ASSERT_TRUE(strategy_stats_mean_ppm(&arm) < before / 3);
	CU_ASSERT_EQUAL(arm.tried, 40);
	after = strategy_stats_mean_ppm(&arm);
	/* Without new trials, the estimate decays to its prior. */
	for (i = 0; i < 400; i++)
		strategy_stats_decay(&arm);
	CU_ASSERT_TRUE(strategy_stats_mean_ppm(&arm) > after);
	CU_ASSERT_TRUE(llabs(strategy_stats_mean_ppm(&arm) - before) < 20000);
}

static void
pace_widens_on_success_and_waits_on_failure(void)
{
	struct rate_limit pace = rate_limit_new();
	int i;

	CU_ASSERT_EQUAL(pace.width, 1);
	rate_limit_succeeded(&pace);
	rate_limit_succeeded(&pace);
	CU_ASSERT_EQUAL(pace.width, 4);
	rate_limit_failed(&pace, 1000, 0);
	CU_ASSERT_EQUAL(pace.width, 1);
	CU_ASSERT_EQUAL(pace.ready_ms, 1000 + 24000);
	for (i = 0; i < 20; i++)
		rate_limit_failed(&pace, 1000, 400);
	CU_ASSERT_EQUAL(pace.ready_ms, 1000 + 720000);
	rate_limit_succeeded(&pace);
	CU_ASSERT_EQUAL(pace.ready_ms, 0);
	CU_ASSERT_EQUAL(pace.width, 2);
}

static void
flapping_target_left_alone_until_stable(void)
{
	struct flap flap = { 0 };
	int64_t at_ms = 1;

	flap_add(&flap, at_ms);
	flap_add(&flap, at_ms += 20000);
	CU_ASSERT_FALSE(flap_is_suppressed(&flap, at_ms));
	flap_add(&flap, at_ms += 20000);
	flap_add(&flap, at_ms += 20000);
	CU_ASSERT_TRUE(flap_is_suppressed(&flap, at_ms));
	CU_ASSERT_TRUE(flap_is_suppressed(&flap, at_ms + FLAP_HALF_MS));
	CU_ASSERT_FALSE(flap_is_suppressed(&flap,
	    at_ms + 2 * FLAP_HALF_MS));
	CU_ASSERT_EQUAL(flap_penalty(&flap, at_ms + 100 * FLAP_HALF_MS), 0);
}

/* For any sequence of outcomes, the limit and statistics stay within bounds. */
static void
pace_and_statistics_stay_within_bounds(void)
{
	const struct strategy *strategy = strategy_find(
	    STRATEGY_BACKEND_RESTART);
	struct row_arm arm, before;
	struct random random;
	struct rate_limit pace;
	uint64_t seed;
	int64_t at_ms;
	int i;

	for (seed = 1; seed <= 100000; seed++) {
		random = (struct random){ seed };
		pace = rate_limit_new();
		arm = strategy_stats_new(FAULT_BACKEND_CRASH, strategy);
		at_ms = 1;
		for (i = 0; i < 24; i++) {
			at_ms += (int64_t)random_below(&random, 100000);
			before = arm;
			strategy_stats_decay(&arm);
			if (random_below(&random, 2) == 0) {
				rate_limit_succeeded(&pace);
				strategy_stats_learn(&arm, PLAN_VERDICT_HELPED,
				    1, 1, at_ms);
				CU_ASSERT_TRUE_FATAL(arm.a_milli >
				    before.a_milli * 98 / 100);
				CU_ASSERT_EQUAL_FATAL(pace.ready_ms, 0);
			} else {
				rate_limit_failed(&pace, at_ms,
				    random_below(&random, 1000));
				strategy_stats_learn(&arm, random_below(&random,
				    3) == 0 ? PLAN_VERDICT_WORSE :
				    PLAN_VERDICT_NO_EFFECT, 1, 1, at_ms);
				CU_ASSERT_EQUAL_FATAL(pace.width, 1);
				CU_ASSERT_TRUE_FATAL(pace.ready_ms - at_ms >=
				    RATE_LIMIT_BACKOFF_MIN_MS * 4 / 5);
				CU_ASSERT_TRUE_FATAL(pace.ready_ms - at_ms <=
				    RATE_LIMIT_BACKOFF_MAX_MS * 6 / 5);
			}
			CU_ASSERT_TRUE_FATAL(pace.width >= 1 &&
			    pace.width <= RATE_LIMIT_WIDTH_MAX);
			CU_ASSERT_TRUE_FATAL(arm.a_milli > 0 &&
			    arm.b_milli > 0);
			/* The decay limits the weight to about 100 trials. */
			CU_ASSERT_TRUE_FATAL(arm.a_milli + arm.b_milli <
			    110000);
			CU_ASSERT_TRUE_FATAL(strategy_stats_mean_ppm(&arm) > 0
			    && strategy_stats_mean_ppm(&arm) < 1000000);
		}
		CU_ASSERT_EQUAL_FATAL(arm.tried, 24);
	}
}

static void
risk_grows_with_capacity_removed(void)
{
	struct risk_case asked = { .base = 10, .undo = true, .tried = 9 };

	CU_ASSERT_EQUAL(risk_of(&asked).points, 10);
	asked.slots_lost = asked.slots_needed = 2;
	CU_ASSERT_EQUAL(risk_of(&asked).points, 30);
	asked.node = true;
	CU_ASSERT_EQUAL(risk_of(&asked).points, 45);
	asked.tried = 0;
	asked.undo = false;
	CU_ASSERT_EQUAL(risk_of(&asked).points, 73);
	asked.is_leader = true;
	CU_ASSERT_EQUAL(risk_of(&asked).points, 100);
	asked = (struct risk_case){ .base = 10, .undo = true, .tried = 99,
		.lower_ppm = 1000000 };
	CU_ASSERT_EQUAL(risk_of(&asked).points, 7);
}

static void
a_stage_decides_who_must_approve(void)
{
	struct policy policy = { .name = "p", .stage = POLICY_PROPOSE,
		.auto_below = 20, .veto_below = 40, .two_from = 60,
		.allow = "watch, backend.restart" };

	CU_ASSERT_EQUAL(mode_of(&policy, 0, 0), PLAN_MODE_AUTO);
	CU_ASSERT_EQUAL(mode_of(&policy, 10, 990000), PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(mode_of(&policy, 60, 990000), PLAN_MODE_TWO);
	policy.stage = POLICY_VETO;
	CU_ASSERT_EQUAL(mode_of(&policy, 10, 990000), PLAN_MODE_VETO);
	CU_ASSERT_EQUAL(mode_of(&policy, 10, 500000), PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(mode_of(&policy, 41, 990000), PLAN_MODE_MANUAL);
	policy.stage = POLICY_AUTO;
	CU_ASSERT_EQUAL(mode_of(&policy, 20, 990000), PLAN_MODE_AUTO);
	CU_ASSERT_EQUAL(mode_of(&policy, 21, 990000), PLAN_MODE_VETO);
	CU_ASSERT_TRUE(policy_allows(&policy, "backend.restart"));
	CU_ASSERT_FALSE(policy_allows(&policy, "backend"));
	CU_ASSERT_FALSE(policy_allows(&policy, "drain"));
}

/*
 * Each plan decays the statistics of all listed remedies of its class, so
 * versions with different lists would compute different states.
 */
static void
newer_remedy_gets_statistics_only_once_tried(void)
{
	const struct strategy *strategy;
	size_t i;

	for (i = 0; (strategy = strategy_of_class(FAULT_BACKEND_STUCK, i)) !=
	    NULL; i++) {
		CU_ASSERT_NOT_EQUAL(strategy->number, STRATEGY_MODEL_UNLOAD);
		CU_ASSERT_PTR_EQUAL(strategy_for(FAULT_BACKEND_STUCK, i),
		    strategy);
	}
	CU_ASSERT_EQUAL(i, 5);
	strategy = strategy_for(FAULT_BACKEND_STUCK, i);
	CU_ASSERT_PTR_NOT_NULL_FATAL(strategy);
	CU_ASSERT_EQUAL(strategy->number, STRATEGY_MODEL_UNLOAD);
}

/* Roll back a plan that has helped, and return its verdict afterwards. */
static int64_t
roll_back(int64_t strategy, const struct row_fault *fault)
{
	struct cluster_state *state = state_new();
	struct applying applying = { .state = state };
	struct plan_work work = { .applying = &applying, .fault_before = fault,
		.plan = { .id = 2, .fault = 1, .class = FAULT_BACKEND_CRASH,
			.strategy = strategy,
			.verdict = PLAN_VERDICT_HELPED } };

	if (fault != NULL)
		work.fault = *fault;
	plan_learn_rollback(&work);
	state_drop(state);
	return work.plan.verdict;
}

static void
quarantine_may_end_after_its_fault(void)
{
	const struct row_fault open = { .id = 1 };
	const struct row_fault cleared = { .id = 1, .end_ms = 9 };

	CU_ASSERT_EQUAL(roll_back(STRATEGY_QUARANTINE, &cleared),
	    PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(roll_back(STRATEGY_QUARANTINE, NULL),
	    PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(roll_back(STRATEGY_QUARANTINE, &open),
	    PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_EQUAL(roll_back(STRATEGY_BACKEND_RESTART, &cleared),
	    PLAN_VERDICT_NO_EFFECT);
}

static const struct suite_test tests[] = {
	{ "a newer remedy gets statistics only once tried",
	    newer_remedy_gets_statistics_only_once_tried },
	{ "strategy statistics learn and decay",
	    strategy_statistics_learn_and_decay },
	{ "the pace widens on success and waits on failure",
	    pace_widens_on_success_and_waits_on_failure },
	{ "a flapping target is left alone until stable",
	    flapping_target_left_alone_until_stable },
	{ "pace and statistics stay within bounds",
	    pace_and_statistics_stay_within_bounds },
	{ "risk grows with the capacity removed",
	    risk_grows_with_capacity_removed },
	{ "a stage decides who must approve",
	    a_stage_decides_who_must_approve },
	{ "a quarantine may end after its fault",
	    quarantine_may_end_after_its_fault },
};

SUITE_MAIN("rules-learn", tests)
