/* Test the dwell latch that debounces the verdict of every detector. */
#include "detect/dwell.h"
#include "tests/unit/suite.h"

static const struct dwell_times times = { 10000, 5000, 30000 };

static int
step(struct dwell *dwell, enum verdict verdict, int64_t at_ms)
{
	return dwell_step(dwell, verdict, at_ms, &times);
}

static void
raised_only_after_the_dwell_time(void)
{
	struct dwell dwell = { 0 };

	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 1000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 10999), 0);
	CU_ASSERT_FALSE(dwell.active);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 11000), 1);
	CU_ASSERT_TRUE(dwell.active);
	CU_ASSERT_EQUAL(dwell.since_ms, 1000);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 12000), 0);
}

static void
one_good_value_restarts_the_dwell_time(void)
{
	struct dwell dwell = { 0 };

	step(&dwell, VERDICT_BAD, 0);
	step(&dwell, VERDICT_BETWEEN, 9000);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 10000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 19000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 20000), 1);
}

static void
raised_at_once_without_a_dwell_time(void)
{
	static const struct dwell_times none = { 0, 0, 30000 };
	struct dwell dwell = { 0 };

	CU_ASSERT_EQUAL(dwell_step(&dwell, VERDICT_BAD, 5, &none), 1);
	CU_ASSERT_EQUAL(dwell_step(&dwell, VERDICT_GOOD, 5, &none), -1);
}

static void
the_state_is_kept_inside_the_hysteresis(void)
{
	struct dwell dwell = { 0 };
	int64_t at_ms;

	for (at_ms = 0; at_ms < 100000; at_ms += 1000)
		CU_ASSERT_EQUAL(step(&dwell, VERDICT_BETWEEN, at_ms), 0);
	step(&dwell, VERDICT_BAD, 100000);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 110000), 1);
	for (at_ms = 111000; at_ms < 200000; at_ms += 1000)
		CU_ASSERT_EQUAL(step(&dwell, VERDICT_BETWEEN, at_ms), 0);
	CU_ASSERT_TRUE(dwell.active);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_GOOD, 200000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_GOOD, 205000), -1);
}

static void
unknown_values_neither_raise_nor_clear(void)
{
	struct dwell dwell = { 0 };

	step(&dwell, VERDICT_BAD, 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_UNKNOWN, 11000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 12000), 1);
	step(&dwell, VERDICT_GOOD, 13000);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_UNKNOWN, 19000), 0);
	CU_ASSERT_TRUE(dwell.active);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_GOOD, 20000), -1);
}

static void
unobserved_time_does_not_count(void)
{
	struct dwell dwell = { 0 };

	step(&dwell, VERDICT_BAD, 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 3600000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 3609999), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 3610000), 1);
	CU_ASSERT_EQUAL(dwell.since_ms, 3600000);
	step(&dwell, VERDICT_GOOD, 3611000);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_GOOD, 7200000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_GOOD, 7205000), -1);
}

static void
a_stopped_or_reversed_clock_raises_nothing(void)
{
	struct dwell dwell = { 0 };
	int i;

	for (i = 0; i < 1000; i++)
		CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 50000), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 10), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 59999), 0);
	CU_ASSERT_EQUAL(step(&dwell, VERDICT_BAD, 60000), 1);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(raised_only_after_the_dwell_time),
	TEST(one_good_value_restarts_the_dwell_time),
	TEST(raised_at_once_without_a_dwell_time),
	TEST(the_state_is_kept_inside_the_hysteresis),
	TEST(unknown_values_neither_raise_nor_clear),
	TEST(unobserved_time_does_not_count),
	TEST(a_stopped_or_reversed_clock_raises_nothing),
};

SUITE_MAIN("detect-dwell", tests)
