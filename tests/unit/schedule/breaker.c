#include <string.h>

#include "lib/hash.h"
#include "schedule/breaker.h"
#include "tests/unit/suite.h"

static const struct breaker_rules rules = {
	.failures = 10, .reset_ms = 30000, .trials = 3
};

static struct breaker breaker;

static void
tell(enum breaker_event event, int64_t now_ms)
{
	breaker_record(&breaker, &rules, event, false, 8, now_ms, 512);
}

static void
begin(void)
{
	memset(&breaker, 0, sizeof(breaker));
}

/* Open the breaker with three connection failures. */
static void
open_at(int64_t now_ms)
{
	int i;

	begin();
	for (i = 0; i < 3; i++)
		tell(BREAKER_UNREACHED, now_ms);
}

static void
breaker_opens_when_half_of_eight_requests_fail(void)
{
	int i;

	begin();
	for (i = 0; i < 4; i++) {
		tell(BREAKER_GOOD, i * 2000);
		CU_ASSERT_EQUAL(breaker_state(&breaker, i * 2000),
		    DROVER_BREAKER_CLOSED);
		tell(BREAKER_BAD, i * 2000 + 1000);
	}
	CU_ASSERT_EQUAL(breaker_state(&breaker, 7000), DROVER_BREAKER_OPEN);
}

static void
failures_older_than_ten_seconds_do_not_count(void)
{
	int i;

	begin();
	for (i = 0; i < 7; i++)
		tell(BREAKER_BAD, 1000);
	tell(BREAKER_GOOD, 11000);
	tell(BREAKER_BAD, 11000);
	CU_ASSERT_EQUAL(breaker_state(&breaker, 11000),
	    DROVER_BREAKER_CLOSED);
}

static void
breaker_opens_after_consecutive_failures(void)
{
	struct breaker_rules strict = rules;
	int i;

	begin();
	strict.failures = 2;
	for (i = 0; i < 2; i++) {
		CU_ASSERT_EQUAL(breaker_state(&breaker, 0),
		    DROVER_BREAKER_CLOSED);
		breaker_record(&breaker, &strict, BREAKER_BAD, false, 8, 0, 0);
	}
	CU_ASSERT_EQUAL(breaker_state(&breaker, 0), DROVER_BREAKER_OPEN);
	open_at(0);
	CU_ASSERT_EQUAL(breaker_state(&breaker, 0), DROVER_BREAKER_OPEN);
}

static void
errors_not_caused_by_backend_do_not_count(void)
{
	int i;

	begin();
	for (i = 0; i < 100; i++)
		tell(BREAKER_NEUTRAL, 0);
	CU_ASSERT_TRUE(breaker_plain(&breaker));
}

static void
half_open_breaker_lends_and_reclaims_trials(void)
{
	int i;

	open_at(0);
	CU_ASSERT_FALSE(breaker_allows(&breaker, &rules, 0, 1000));
	CU_ASSERT_EQUAL(breaker_state(&breaker, 2400),
	    DROVER_BREAKER_HALF_OPEN);
	for (i = 0; i < 3; i++) {
		CU_ASSERT_TRUE(breaker_allows(&breaker, &rules, 0, 2400));
		CU_ASSERT_TRUE(breaker_admit(&breaker));
	}
	CU_ASSERT_FALSE(breaker_allows(&breaker, &rules, 0, 2400));
	breaker_record(&breaker, &rules, BREAKER_NEUTRAL, true, 8, 2500, 0);
	CU_ASSERT_TRUE(breaker_allows(&breaker, &rules, 0, 2500));
}

static void
open_time_doubles_up_to_maximum(void)
{
	int64_t now_ms = 0, open_ms, expected_ms = 2000;
	int i;

	open_at(0);
	for (i = 0; i < 8; i++) {
		open_ms = breaker.until_ms - now_ms;
		CU_ASSERT_TRUE(open_ms >= expected_ms * 8 / 10);
		CU_ASSERT_TRUE(open_ms <= expected_ms * 12 / 10);
		now_ms = breaker.until_ms;
		breaker_admit(&breaker);
		breaker_record(&breaker, &rules, BREAKER_BAD, true, 8, now_ms,
		    (uint64_t)i * 200);
		expected_ms *= 2;
		if (expected_ms > rules.reset_ms)
			expected_ms = rules.reset_ms;
	}
}

static void
good_trial_closes_breaker_and_starts_ramp(void)
{
	unsigned int width, i;

	open_at(0);
	CU_ASSERT_TRUE(breaker_admit(&breaker));
	breaker_record(&breaker, &rules, BREAKER_GOOD, true, 8, 2400, 0);
	for (width = 1; width < 8; width *= 2) {
		CU_ASSERT_TRUE(breaker_allows(&breaker, &rules, width - 1,
		    2400));
		CU_ASSERT_FALSE(breaker_allows(&breaker, &rules, width, 2400));
		for (i = 0; i < width; i++)
			tell(BREAKER_GOOD, 2400);
	}
	CU_ASSERT_TRUE(breaker_plain(&breaker));
}

static void
only_newer_canary_closes_breaker(void)
{
	open_at(5000);
	breaker_proved(&breaker, 4999, 5100);
	CU_ASSERT_EQUAL(breaker_state(&breaker, 5100), DROVER_BREAKER_OPEN);
	breaker_proved(&breaker, 5100, 5200);
	CU_ASSERT_EQUAL(breaker_state(&breaker, 5200),
	    DROVER_BREAKER_CLOSED);
	CU_ASSERT_FALSE(breaker_allows(&breaker, &rules, 1, 5200));
}

/*
 * For any sequence of events, trials stay within their limit and are never
 * leaked, and the open time stays within its bound.
 */
static void
trials_conserved_for_any_input(void)
{
	uint64_t seed, state;
	bool trial[16];
	int64_t now_ms;
	unsigned int running, trials, i, k;

	for (seed = 1; seed <= 300; seed++) {
		state = seed;
		begin();
		now_ms = 0;
		running = 0;
		for (i = 0; i < 500; i++) {
			now_ms += (int64_t)(random_draw(&state) % 900);
			if (running < 16 && random_draw(&state) % 2 == 0 &&
			    breaker_allows(&breaker, &rules, running, now_ms))
				trial[running++] = breaker_admit(&breaker);
			else if (running > 0) {
				k = (unsigned int)(random_draw(&state) %
				    running);
				breaker_record(&breaker, &rules,
				    random_draw(&state) % 4, trial[k], 8,
				    now_ms, random_draw(&state));
				trial[k] = trial[--running];
			}
			for (trials = k = 0; k < running; k++)
				trials += trial[k];
			CU_ASSERT_EQUAL_FATAL(breaker.trials, trials);
			CU_ASSERT_TRUE_FATAL(trials <= rules.trials);
			CU_ASSERT_TRUE_FATAL(breaker.until_ms <= now_ms +
			    rules.reset_ms * 12 / 10);
		}
	}
}

static void
breaker_never_opens_without_failure_limit(void)
{
	const struct breaker_rules none = { .reset_ms = 30000 };
	int i;

	open_at(0);
	CU_ASSERT_TRUE(breaker_allows(&breaker, &none, 5, 0));
	for (i = 0; i < 50; i++)
		breaker_record(&breaker, &none, BREAKER_BAD, false, 8, 0, 0);
	CU_ASSERT_TRUE(breaker_plain(&breaker));
}

static void
late_results_do_not_change_open_breaker(void)
{
	int64_t until_ms;

	open_at(0);
	until_ms = breaker.until_ms;
	/* These requests were sent before the breaker opened. */
	tell(BREAKER_GOOD, until_ms);
	tell(BREAKER_BAD, until_ms);
	CU_ASSERT_EQUAL(breaker_state(&breaker, until_ms),
	    DROVER_BREAKER_HALF_OPEN);
	/* The second trial ends after the first has reopened the breaker. */
	CU_ASSERT_TRUE_FATAL(breaker_admit(&breaker));
	CU_ASSERT_TRUE_FATAL(breaker_admit(&breaker));
	breaker_record(&breaker, &rules, BREAKER_BAD, true, 8, until_ms, 0);
	breaker_record(&breaker, &rules, BREAKER_GOOD, true, 8, until_ms, 0);
	CU_ASSERT_EQUAL(breaker_state(&breaker, until_ms), DROVER_BREAKER_OPEN);
}

static const struct suite_test tests[] = {
	{ "the breaker opens when half of eight requests fail",
	    breaker_opens_when_half_of_eight_requests_fail },
	{ "failures older than ten seconds do not count",
	    failures_older_than_ten_seconds_do_not_count },
	{ "the breaker opens after consecutive failures",
	    breaker_opens_after_consecutive_failures },
	{ "errors not caused by the backend do not count",
	    errors_not_caused_by_backend_do_not_count },
	{ "a half-open breaker lends and reclaims trials",
	    half_open_breaker_lends_and_reclaims_trials },
	{ "the open time doubles up to a maximum",
	    open_time_doubles_up_to_maximum },
	{ "a good trial closes the breaker and starts a ramp",
	    good_trial_closes_breaker_and_starts_ramp },
	{ "only a newer canary closes the breaker",
	    only_newer_canary_closes_breaker },
	{ "trials are conserved for any input",
	    trials_conserved_for_any_input },
	{ "the breaker never opens without a failure limit",
	    breaker_never_opens_without_failure_limit },
	{ "late results do not change an open breaker",
	    late_results_do_not_change_open_breaker },
};

SUITE_MAIN("schedule breaker", tests)
