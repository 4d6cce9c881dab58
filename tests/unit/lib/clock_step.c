/* Check that durations survive a step of the wall clock. */
#include "lib/clock_step.h"

#include "lib/util.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define WALL_MS		INT64_C(1795219927000)
#define STEP_MS		INT64_C(3600000)

/* Return the published duration of something that ran for a minute. */
static int64_t
measure_ms(const struct clock_steps *steps, int64_t start_ms, int64_t extra_ms)
{
	struct clock_moment start = { WALL_MS, start_ms };
	struct clock_moment end = { WALL_MS + 60000 + extra_ms,
		start_ms + 60000 };

	return end.wall_ms - clock_steps_restate_ms(steps, start, end);
}

static void
steps_differ_from_downtime(void)
{
	struct clock_steps steps = { 0 };

	clock_steps_check(&steps, 0, 1000000);
	clock_steps_check(&steps, NS_PER_MS, 2010000);
	CU_ASSERT_EQUAL(measure_ms(&steps, 2000000, STEP_MS), 60000 + STEP_MS);
	/* Only a step can put an end before its start. */
	CU_ASSERT_EQUAL(measure_ms(&steps, 2000000, -STEP_MS), 60000);
	clock_steps_check(&steps, STEP_MS * NS_PER_MS, 2020000);
	CU_ASSERT_EQUAL(measure_ms(&steps, 2000000, STEP_MS), 60000);
	CU_ASSERT_EQUAL(measure_ms(&steps, 2000000, -30000), 60000);
	/* These ended before the step, and started after it. */
	CU_ASSERT_EQUAL(measure_ms(&steps, 1500000, STEP_MS), 60000 + STEP_MS);
	CU_ASSERT_EQUAL(measure_ms(&steps, 2030000, STEP_MS), 60000 + STEP_MS);
}

static void
a_start_moves_only_by_a_step(void)
{
	const int64_t start_ns = WALL_MS * NS_PER_MS + 7;

	for (int64_t jitter_ms = -20; jitter_ms <= 20; jitter_ms += 10) {
		int64_t end_ns = start_ns + (5000 + jitter_ms) * NS_PER_MS;

		CU_ASSERT_EQUAL(clock_step_rebase_ns(start_ns, end_ns,
		    5 * NS_PER_S), start_ns);
		CU_ASSERT_EQUAL(clock_step_rebase_ns(start_ns,
		    end_ns - 600 * NS_PER_S, 5 * NS_PER_S),
		    start_ns - 600 * NS_PER_S);
	}
}

static void
steps_outlast_a_restart(void)
{
	struct clock_steps before = { 0 }, after = { 0 };
	char directory[SCRATCH_BYTES];

	scratch_make(directory, "steps");
	clock_steps_keep(&before, directory);
	clock_steps_check(&before, 0, 1000000);
	clock_steps_check(&before, STEP_MS * NS_PER_MS, 2500000);
	clock_steps_keep(&before, directory);
	/* The clock is set again, and the time base resumes earlier. */
	clock_steps_keep(&after, directory);
	clock_steps_check(&after, 2 * STEP_MS * NS_PER_MS, 2010000);
	CU_ASSERT_EQUAL(measure_ms(&after, 2000000, 2 * STEP_MS), 60000);
	/* The downtime still counts. */
	CU_ASSERT_EQUAL(measure_ms(&after, 2000000, 2 * STEP_MS + 9000), 69000);
	scratch_remove(directory);
}

static void
steps_outlast_a_reboot(void)
{
	struct clock_steps before = { 0 }, after = { 0 };
	char directory[SCRATCH_BYTES];

	scratch_make(directory, "steps");
	clock_steps_keep(&before, directory);
	clock_steps_check(&before, 0, 1000000);
	clock_steps_check(&before, STEP_MS * NS_PER_MS, 2010000);
	before.boot[0] = 'x';
	clock_steps_keep(&before, directory);
	/* The offset of the next boot is not a step. */
	clock_steps_keep(&after, directory);
	clock_steps_check(&after, 9 * STEP_MS * NS_PER_MS, 2020000);
	CU_ASSERT_EQUAL(measure_ms(&after, 2000000, STEP_MS + 9000), 69000);
	scratch_remove(directory);
}

static void
downtime_between_steps_is_kept(void)
{
	struct clock_steps steps = { 0 };

	/* This overfills the list, which keeps the latest steps. */
	for (int64_t i = 0; i < 2 * CLOCK_STEPS_MAX; i++)
		clock_steps_check(&steps, i * STEP_MS * NS_PER_MS, i * 200000);
	CU_ASSERT_EQUAL(measure_ms(&steps, 20010000, 9000), 69000);
	CU_ASSERT_EQUAL(measure_ms(&steps, 19990000, STEP_MS + 9000), 69000);
}

static const struct suite_test tests[] = {
	{ "steps outlast a reboot", steps_outlast_a_reboot },
	{ "downtime between steps is kept", downtime_between_steps_is_kept },
	{ "steps outlast a restart",
	    steps_outlast_a_restart },
	{ "steps are distinguished from downtime",
	    steps_differ_from_downtime },
	{ "a start moves only by a step", a_start_moves_only_by_a_step },
};

SUITE_MAIN("clock_step", tests)
