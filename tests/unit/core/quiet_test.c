/* Check which signs keep a node out of the idle mode, in virtual time. */
#include "core/sample/quiet.h"

#include <stdlib.h>

#include "lib/clock.h"
#include "lib/pace.h"
#include "tests/unit/suite.h"

#define START_MS	1000000

/*
 * Repeat a sign at an interval for ten minutes, in bursts whose signs are 20 ms
 * apart.  Returns true if the node is idle at the end.
 */
static bool
stays_idle(enum pace_sign sign, int64_t interval_ms, int burst)
{
	struct quiet quiet = { 0 };
	int64_t now_ms = START_MS;

	(void)quiet_note(&quiet, PACE_EVENT, now_ms);
	while ((now_ms += interval_ms) < START_MS + 600000)
		for (int64_t i = 0; i < burst; i++)
			(void)quiet_note(&quiet, sign, now_ms + 20 * i);
	return quiet_has_lasted(&quiet, QUIET_MS, now_ms);
}

static void
each_sign_but_a_read_is_activity(void)
{
	CU_ASSERT_FALSE(stays_idle(PACE_EVENT, 15000, 1));
	CU_ASSERT_FALSE(stays_idle(PACE_WATCHER, 15000, 1));
	CU_ASSERT_FALSE(stays_idle(PACE_REQUEST, 5000, 1));
	CU_ASSERT_FALSE(stays_idle(PACE_USE, 5000, 1));
	CU_ASSERT_TRUE(stays_idle(PACE_READ, 15000, 1));
}

static void
request_counts_until_its_rates_are_zero(void)
{
	struct quiet quiet = { 0 };

	(void)quiet_note(&quiet, PACE_USE | PACE_REQUEST, START_MS);
	CU_ASSERT_FALSE(quiet_has_lasted(&quiet, QUIET_MS, START_MS + 9999));
	CU_ASSERT_TRUE(quiet_has_lasted(&quiet, QUIET_MS, START_MS + 10000));
	quiet.has_rates = true;
	CU_ASSERT_FALSE(quiet_has_lasted(&quiet, QUIET_MS, START_MS + 29999));
	CU_ASSERT_TRUE(quiet_has_lasted(&quiet, QUIET_MS, START_MS + 30000));
}

static void
only_a_series_of_reads_is_a_watcher(void)
{
	CU_ASSERT_FALSE(stays_idle(PACE_READ, 40, 1));
	CU_ASSERT_FALSE(stays_idle(PACE_READ, 3000, 1));
	CU_ASSERT_TRUE(stays_idle(PACE_READ, 3001, 1));
	/* A command reads many times within a second. */
	CU_ASSERT_TRUE(stays_idle(PACE_READ, 5000, 49));
	CU_ASSERT_FALSE(stays_idle(PACE_READ, 5000, 51));
}

static void
early_ticks_need_a_watcher_and_are_limited(void)
{
	struct quiet quiet = { 0 };
	int64_t now_ms = START_MS;
	int early = 0;

	CU_ASSERT_FALSE(quiet_note(&quiet, PACE_REQUEST, now_ms));
	CU_ASSERT_FALSE(quiet_note(&quiet, PACE_WATCHER, now_ms));
	for (; now_ms < START_MS + 60000; now_ms += 10)
		early += quiet_note(&quiet, PACE_WATCHER | PACE_REQUEST,
		    now_ms);
	CU_ASSERT_EQUAL(early, 4 + 59);
	CU_ASSERT_TRUE(quiet_note(&quiet, PACE_REQUEST, now_ms + 2000));
	CU_ASSERT_FALSE(quiet_note(&quiet, PACE_REQUEST, now_ms + 4000));
}

/* Otherwise, a step of the time series could have no sample. */
static void
slow_tick_is_in_the_middle_of_a_step(void)
{
	int64_t offset_ms = (clock_ns(CLOCK_REALTIME) -
	    clock_ns(CLOCK_MONOTONIC)) / 1000000, delay_ms;

	for (int64_t now_ms = START_MS; now_ms < START_MS + 20000; now_ms++) {
		delay_ms = pace_delay_ms(now_ms, PACE_IDLE_MS, 0);
		CU_ASSERT_FATAL(delay_ms > 0 && delay_ms <= PACE_IDLE_MS + 50);
		CU_ASSERT_FATAL(llabs((now_ms + delay_ms + offset_ms) %
		    PACE_IDLE_MS - 5500) < 500);
	}
}

static void
one_heartbeat_in_four_is_due(void)
{
	int64_t now_ms = START_MS, delay_ms;
	int due = 0;

	for (int i = 0; i < 400; i++) {
		delay_ms = pace_delay_ms(now_ms, PACE_HEARTBEAT_MS,
		    PACE_LEAD_MS);
		CU_ASSERT(i == 0 || llabs(delay_ms - PACE_HEARTBEAT_MS) < 50);
		/* A timer can be early or late. */
		now_ms += delay_ms + i % 7 - 3;
		due += pace_is_due(now_ms, PACE_HEARTBEAT_MS, PACE_LEAD_MS);
	}
	CU_ASSERT_EQUAL(due, 100);
}

static const struct suite_test tests[] = {
	{ "each sign but a read is activity",
	    each_sign_but_a_read_is_activity },
	{ "a request delays the idle mode until the rates are zero",
	    request_counts_until_its_rates_are_zero },
	{ "only a series of reads is a watcher",
	    only_a_series_of_reads_is_a_watcher },
	{ "early ticks need a watcher, and are limited",
	    early_ticks_need_a_watcher_and_are_limited },
	{ "the slow tick is in the middle of a step",
	    slow_tick_is_in_the_middle_of_a_step },
	{ "one heartbeat in four is due", one_heartbeat_in_four_is_due },
};

SUITE_MAIN("quiet", tests)
