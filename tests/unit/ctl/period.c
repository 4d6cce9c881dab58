/* Check the periods that drovergraph's --start and --end select. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "console/graph/period.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

/* 2026-11-21T00:00:00Z */
#define MIDNIGHT_S	INT64_C(1795219200)
#define NOON_S		(MIDNIGHT_S + 43200)

static void
periods_are_parsed(void)
{
	/* The results are in minutes since midnight, and it is noon. */
	static const struct {
		const char	*start, *end;
		int64_t		 first, last;
	} cases[] = {
		{ NULL, NULL, 660, 720 },
		{ "-5m", NULL, 715, 720 },
		{ "now-3m", "1m", 717, 719 },
		{ "end-5m", "10 minutes ago", 705, 710 },
		{ "10:00", "start+2m", 600, 602 },
		{ "end-1d5m", NULL, -725, 720 },
		{ "end-1d", "00:00", -1440, 0 },
		{ "23:00", "23:30", -60, -30 },
		{ NULL, "23:30", -90, -30 },
		{ "08:00", "17:00", 480, 1020 },
		{ "-2d", "17:00", -2160, 1020 },
		{ "2026-11-20 10:00", "11:00", -840, -780 },
		{ "10:00 yesterday", "11:00", -840, 660 },
		{ "yesterday", "today", -1440, 0 },
		{ "today", NULL, 0, 720 },
		{ "00:00 20261120", "1795219200", -1440, 0 },
	};
	int64_t first = 0, last = 0;

	setenv("TZ", "UTC0", 1);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(period_parse(cases[i].start, cases[i].end,
		    NOON_S, &first, &last), 0);
		if (first == MIDNIGHT_S + cases[i].first * 60 &&
		    last == MIDNIGHT_S + cases[i].last * 60)
			continue;
		fprintf(stderr, "case %zu\n", i);
		CU_FAIL("wrong period");
	}
	CU_ASSERT_EQUAL(period_parse("5m", "10m", NOON_S, &first, &last),
	    -EINVAL);
}

static void
times_are_local_unless_they_have_a_zone(void)
{
	/* The results are in minutes since midnight in UTC. */
	static const struct {
		const char	*start;
		int64_t		 first;
	} cases[] = {
		{ "5m", 715 }, { "end-5m", 715 }, { "13:00", 660 },
		{ "today", -120 }, { "2026-11-21 10:00", 480 },
		{ "10:00Z", 600 }, { "2026-11-21 10:00-01:00", 660 },
		{ "2026-11-21T10:00+01:00", 540 }, { "@1795219200", 0 },
		{ "2026-11-21 05:00:00 -0500", 600 },
		{ "10:00 2026-11-21", 480 },
		/* Summer time is another hour ahead. */
		{ "2026-10-01 00:00", -51 * 1440 - 180 },
	};
	int64_t first = 0, last = 0;

	setenv("TZ", "EET-2EEST,M3.5.0/3,M10.5.0/4", 1);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(period_parse(cases[i].start, NULL, NOON_S,
		    &first, &last), 0);
		CU_ASSERT_EQUAL(first, MIDNIGHT_S + cases[i].first * 60);
		CU_ASSERT_EQUAL(last, NOON_S);
	}
	/* This hour starts at the first 03:30, and ends at the second. */
	CU_ASSERT_EQUAL(period_parse(NULL, "2026-10-25 03:30", NOON_S, &first,
	    &last), 0);
	CU_ASSERT_EQUAL(first, 1792888200);
	CU_ASSERT_EQUAL(last, first + 3600);
}

static const struct suite_test tests[] = {
	{ "times are local unless they have a zone",
	    times_are_local_unless_they_have_a_zone },
	{ "periods are parsed", periods_are_parsed },
};

SUITE_MAIN("graph-period", tests)
