/*
 * Test the anomaly detector, especially the cases that must not raise an
 * alarm.
 */
#include <errno.h>
#include <float.h>
#include <math.h>

#include "detect/anomaly/usual_parts.h"
#include "tests/unit/detect/usual_node.h"
#include "tests/unit/suite.h"

#define METRICS		(3 * MADE_KINDS)
#define SEEDS		3

static struct made_node node;

/* Learn until Thursday at 06:00, when the daily metrics rise fastest. */
static void
learn_at(uint64_t seed, int64_t step_ms)
{
	usual_free(node.usual);
	made_begin(&node, METRICS, seed);
	made_run(&node, 3 * DAY_MS + 3 * HOUR_MS, step_ms);
	CU_ASSERT_EQUAL(made_run(&node, 3 * HOUR_MS, step_ms), 0);
	CU_ASSERT_EQUAL(node.verdict.alarm, USUAL_QUIET);
	node.worst = 0;
}

static void
learn(uint64_t seed)
{
	learn_at(seed, MINUTE_MS);
}

static void
disturb(double by)
{
	for (size_t i = MADE_FLAT; i < METRICS; i += MADE_KINDS)
		node.added[i] = by;
}

/* Check that the detector still works; otherwise silence proves nothing. */
static void
still_hears(int64_t step_ms)
{
	disturb(60);
	CU_ASSERT(made_run(&node, 10 * MINUTE_MS, step_ms) > 0);
	disturb(0);
}

static void
an_alarm_is_raised_and_later_cleared(void)
{
	const struct usual_cause *cause = &node.raised.causes[0];

	learn(1);
	node.added[MADE_FLAT] = 60;
	CU_ASSERT_EQUAL(made_run(&node, 3 * MINUTE_MS, MINUTE_MS), 1);
	CU_ASSERT(node.raised.score > node.raised.threshold);
	CU_ASSERT_EQUAL(cause->metric, MADE_FLAT);
	CU_ASSERT_DOUBLE_EQUAL(cause->value, 160, 5);
	CU_ASSERT_DOUBLE_EQUAL(cause->level, 100, 3);
	CU_ASSERT(cause->share > 0.7 && cause->share <= 1);
	node.added[MADE_FLAT] = 0;
	CU_ASSERT_EQUAL(made_run(&node, HOUR_MS / 2, MINUTE_MS), 0);
	for (int i = 0; i < 180 && node.verdict.alarm == USUAL_STANDS; i++)
		made_run(&node, MINUTE_MS, MINUTE_MS);
	CU_ASSERT_EQUAL(node.verdict.alarm, USUAL_OVER);
	made_run(&node, MINUTE_MS, MINUTE_MS);
	CU_ASSERT_EQUAL(node.verdict.alarm, USUAL_QUIET);
}

static void
a_lasting_change_becomes_the_baseline(void)
{
	learn(1);
	disturb(60);
	CU_ASSERT_EQUAL(made_run(&node, DAY_MS, MINUTE_MS), 1);
	CU_ASSERT_EQUAL(node.verdict.alarm, USUAL_QUIET);
}

static void
scores_below_the_threshold_raise_nothing(void)
{
	learn(1);
	usual_set_bar(node.usual, 50);
	disturb(60);
	CU_ASSERT_EQUAL(made_run(&node, 2 * MINUTE_MS, MINUTE_MS), 0);
	CU_ASSERT(node.verdict.score > 1 && node.verdict.threshold >= 50);
	usual_set_bar(node.usual, NAN);
	CU_ASSERT_EQUAL(made_run(&node, MINUTE_MS, MINUTE_MS), 1);
}

static void
nothing_is_raised_during_learning(void)
{
	usual_free(node.usual);
	made_begin(&node, METRICS, 1);
	CU_ASSERT_EQUAL(made_run(&node, 5 * HOUR_MS, MINUTE_MS), 0);
	disturb(1000);
	CU_ASSERT_EQUAL(made_run(&node, MINUTE_MS, MINUTE_MS), 0);
	CU_ASSERT(node.verdict.learning && node.verdict.score > 1);
}

static void
one_second_rows_are_averaged_per_minute(void)
{
	const struct usual_metric metrics[] = { { "g", false }, { "c", true } };
	struct usual *usual = usual_new(metrics, 2);
	struct usual_verdict verdict;
	size_t periods = 0;

	for (int second = 0; second <= 600; second++) {
		double row[] = { second % 2 != 0 ? 10 : 20,
		    second % 5 != 0 ? NAN : 7.0 * second };

		periods += usual_step(usual, NODE_START_MS + 1000 * second, row,
		    &verdict);
	}
	CU_ASSERT_EQUAL(periods, 10);
	CU_ASSERT_DOUBLE_EQUAL(usual->tracks[0].value, 15, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(usual->tracks[1].value, 7, 1e-6);
	CU_ASSERT_EQUAL(usual_learned(usual).periods, 10);
	CU_ASSERT_EQUAL(usual_learned(usual).span_ms, 10 * MINUTE_MS);
	CU_ASSERT_EQUAL(usual_learned(usual).last_ms, NODE_START_MS + 600000);
	usual_free(usual);
}

static void
one_minute_rows_each_form_a_period(void)
{
	learn(1);
	node.verdicts = 0;
	for (int i = 0; i < 100; i++)
		made_run(&node, 1, MINUTE_MS + (i % 2 != 0 ? 3000 : -3000));
	CU_ASSERT_EQUAL(node.verdicts, 100);
}

static void
gaps_raise_nothing(void)
{
	const int64_t gaps[] = { 1, 3, 10, 45, 6 * 60, 30 * 60, 40 * 24 * 60 };

	for (size_t i = 0; i < 2 * sizeof(gaps) / sizeof(gaps[0]); i++) {
		bool rows_come = i % 2 != 0;
		size_t alarms = 0;

		learn(1 + i % SEEDS);
		for (int64_t left = gaps[i / 2]; left > 0; left--) {
			made_row(&node, MINUTE_MS);
			for (size_t m = 0; m < METRICS; m++)
				node.row[m] = NAN;
			alarms += rows_come && made_feed(&node);
		}
		CU_ASSERT_EQUAL(alarms + made_run(&node, 8 * HOUR_MS,
		    MINUTE_MS), 0);
		still_hears(MINUTE_MS);
	}
}

static void
constants_that_hardly_move_raise_nothing(void)
{
	const struct usual_metric metric = { "constant", false };
	struct usual *usual = usual_new(&metric, 1);
	struct usual_verdict verdict = { 0 };
	double value;

	for (int64_t i = 0; i < 3000; i++) {
		value = i < 2000 ? 5 : 5.0001;
		usual_step(usual, i * MINUTE_MS, &value, &verdict);
		CU_ASSERT_FATAL(verdict.score == 0);
	}
	value = 6;
	usual_step(usual, 3000 * MINUTE_MS, &value, &verdict);
	CU_ASSERT_EQUAL(verdict.alarm, USUAL_RAISED);
	usual_free(usual);
}

static void
jumps_of_the_clock_raise_nothing(void)
{
	const int64_t jumps[] = { 30, 100, 200, 3600, 5 * 3600, 12 * 3600,
	    400 * 86400 + 7 * 3600 };

	for (size_t i = 0; i < 2 * sizeof(jumps) / sizeof(jumps[0]); i++) {
		learn(1 + i % SEEDS);
		node.wrong_ms = jumps[i / 2] * (i % 2 != 0 ? 1000 : -1000);
		CU_ASSERT_EQUAL(made_run(&node, 30 * HOUR_MS, MINUTE_MS), 0);
		still_hears(MINUTE_MS);
	}
}

static void
a_jump_between_rows_of_seconds_raises_nothing(void)
{
	const int64_t jumps[] = { 20, -20, 90, -90, 7200, -7200 };

	learn_at(1, 5000);
	for (size_t i = 0; i < sizeof(jumps) / sizeof(jumps[0]); i++) {
		node.wrong_ms += 1000 * jumps[i];
		CU_ASSERT_EQUAL(made_run(&node, HOUR_MS + 25000, 5000), 0);
	}
	still_hears(5000);
}

static void
counter_resets_raise_nothing(void)
{
	learn(1);
	for (size_t i = MADE_COUNTER; i < METRICS; i += MADE_KINDS)
		node.state[i] = 0;
	CU_ASSERT_EQUAL(made_run(&node, 2 * HOUR_MS, MINUTE_MS), 0);
	node.state[MADE_COUNTER] += 1e6;
	CU_ASSERT_EQUAL(made_run(&node, 2 * MINUTE_MS, MINUTE_MS), 1);
	CU_ASSERT_EQUAL(node.raised.causes[0].metric, MADE_COUNTER);
}

static void
a_changed_interval_raises_nothing(void)
{
	const int64_t steps[][2] = { { 60, 300 }, { 300, 60 }, { 60, 120 },
	    { 60, 5 }, { 5, 60 }, { 300, 5 }, { 5, 300 } };

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		learn_at(1 + i % SEEDS, 1000 * steps[i][0]);
		CU_ASSERT_EQUAL(made_run(&node, 30 * HOUR_MS,
		    1000 * steps[i][1]), 0);
		still_hears(1000 * steps[i][1]);
	}
}

static void
random_jobs_raise_at_most_three_alarms_in_two_days(void)
{
	size_t alarms = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		usual_free(node.usual);
		made_begin(&node, NODE_METRICS, seed);
		node.idle = true;
		CU_ASSERT_EQUAL(made_run(&node, USUAL_LEARN_MS, MINUTE_MS), 0);
		alarms += made_run(&node, 14 * DAY_MS, MINUTE_MS);
	}
	/*
	 * An anomaly is only context for another fault and alerts nobody, so
	 * recall matters more.  A limit of one a day hid many labelled events.
	 */
	CU_ASSERT(alarms <= SEEDS * 14 * 3 / 2);
}

static void
movement_common_to_all_metrics_is_subtracted(void)
{
	float steps[2];

	for (int alone = 0; alone < 2; alone++) {
		learn(1);
		for (int i = 0; i < 6000; i++) {
			disturb(40 * random_normal(&node.random));
			made_run(&node, MINUTE_MS, MINUTE_MS);
		}
		disturb(0);
		made_run(&node, 20 * MINUTE_MS, MINUTE_MS);
		disturb(alone ? 0 : 200);
		node.added[MADE_FLAT] = 200;
		made_run(&node, MINUTE_MS, MINUTE_MS);
		steps[alone] = fabsf(node.usual->tracks[MADE_FLAT].step);
	}
	CU_ASSERT(steps[1] > 3 * steps[0]);
}

static void
ranks_are_independent_of_scale(void)
{
	for (int power = -9; power < 12; power += 3) {
		float scale = powf(10, (float)power);
		struct usual_rank rank = { 0 };
		struct random random = { 1 };

		for (int i = 0; i < 50000; i++)
			usual_rank_step(&rank, scale *
			    (float)-log10(1 - random_share(&random)));
		usual_rank_age(&rank, 1);
		CU_ASSERT_EQUAL(usual_rank_step(&rank, scale), 0);
		CU_ASSERT_DOUBLE_EQUAL(usual_rank_step(&rank, 2 * scale), 2,
		    0.15);
		CU_ASSERT_DOUBLE_EQUAL(usual_rank_step(&rank, 3 * scale), 3,
		    0.25);
		CU_ASSERT(usual_rank_step(&rank, 20 * scale) > 6);
	}
}

static void
extreme_values_and_times_keep_the_state_valid(void)
{
	const double wild[] = { NAN, INFINITY, -INFINITY, DBL_MAX, -DBL_MAX,
	    DBL_MIN, 0, -0.0, 9e23, -9e23, 1e-23, 1 };
	const int64_t times[] = { INT64_MIN, -1, 0, USUAL_TIME_MAX, INT64_MAX };
	static uint8_t saved[METRICS * USUAL_METRIC_BYTES_MAX];

	learn(1);
	for (int round = 0; round < 20000; round++) {
		made_row(&node, MINUTE_MS);
		for (size_t i = 0; i < METRICS; i++)
			if (random_next(&node.random) % (i + 1) == 0)
				node.row[i] = wild[random_next(&node.random) %
				    (sizeof(wild) / sizeof(wild[0]))];
		usual_step(node.usual, round % 500 == 0 ?
		    times[round / 500 % 5] : node.time_ms, node.row,
		    &node.verdict);
		CU_ASSERT_FATAL(isfinite(node.verdict.score +
		    node.verdict.threshold) && node.verdict.score >= 0);
	}
	CU_ASSERT_EQUAL(usual_load(node.usual, saved,
	    usual_save(node.usual, saved, sizeof(saved))), METRICS);
}

static void
a_bad_list_of_metrics_is_refused(void)
{
	const struct usual_metric metrics[] = { { "a", false }, { "a", true },
	    { "", false } };

	CU_ASSERT_PTR_NULL(usual_new(metrics, 0));
	CU_ASSERT_PTR_NULL(usual_new(metrics, 2));
	CU_ASSERT_PTR_NULL(usual_new(metrics + 2, 1));
	CU_ASSERT_EQUAL(errno, EINVAL);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(an_alarm_is_raised_and_later_cleared),
	TEST(a_lasting_change_becomes_the_baseline),
	TEST(scores_below_the_threshold_raise_nothing),
	TEST(nothing_is_raised_during_learning),
	TEST(one_second_rows_are_averaged_per_minute),
	TEST(one_minute_rows_each_form_a_period),
	TEST(gaps_raise_nothing),
	TEST(constants_that_hardly_move_raise_nothing),
	TEST(jumps_of_the_clock_raise_nothing),
	TEST(a_jump_between_rows_of_seconds_raises_nothing),
	TEST(counter_resets_raise_nothing),
	TEST(a_changed_interval_raises_nothing),
	TEST(random_jobs_raise_at_most_three_alarms_in_two_days),
	TEST(movement_common_to_all_metrics_is_subtracted),
	TEST(ranks_are_independent_of_scale),
	TEST(extreme_values_and_times_keep_the_state_valid),
	TEST(a_bad_list_of_metrics_is_refused),
};

SUITE_MAIN("detect-usual", tests)
