/* Check the parsing of relative and absolute times given by operators. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "tests/unit/suite.h"
#include "utc.h"
#include "when.h"

/* 2026-11-21T00:12:07Z */
#define NOW_S		INT64_C(1795219927)

static void
is(const char *text, int64_t seconds)
{
	int64_t wall_ns = -1;

	CU_ASSERT_EQUAL(when_parse_in(NULL, text, NOW_S * NS_PER_S, &wall_ns),
	    0);
	if (wall_ns != seconds * NS_PER_S)
		printf("%s is %lld, not %lld: ", text,
		    (long long)(wall_ns / NS_PER_S), (long long)seconds);
	CU_ASSERT_EQUAL(wall_ns, seconds * NS_PER_S);
}

static void
duration_means_that_long_ago(void)
{
	is("now", NOW_S);
	is("10m", NOW_S - 600);
	is("-10m", NOW_S - 600);
	is("30 min", NOW_S - 1800);
	is("10m ago", NOW_S - 600);
	is("2 hours ago", NOW_S - 7200);
	is("2h30m", NOW_S - 9000);
	is("2h 30m", NOW_S - 9000);
	is("2.5h", NOW_S - 9000);
	is("2000ms", NOW_S - 2);
	is("now-3m", NOW_S - 180);
	is("yesterday", NOW_S - 727 - 86400);
	is("1 month ago", NOW_S - 2678400);
	is("1w1d1s", NOW_S - 8 * 86400 - 1);
}

static void
time_of_day_means_latest_occurrence(void)
{
	is("00:12:07", NOW_S);
	is("00:12", NOW_S - 7);
	is("00:13", NOW_S + 53 - 86400);
	is("23:00", NOW_S - 727 - 3600);
}

static void
date_parsed(void)
{
	is("2026-11-21T00:12:07Z", NOW_S);
	is("2026-11-21 00:12:07", NOW_S);
	is("2026-11-21 00:12", NOW_S - 7);
	is("11-21 00:12:07", NOW_S);
	is("11-20T00:12:07", NOW_S - 86400);
	/* A date that is still ahead this year refers to last year. */
	is("12-21 00:12:07", NOW_S + 30 * 86400 - 365 * 86400);
	/* The last leap day was in 2024. */
	is("02-29 00:00", 1709164800);
	is("@1790000000", 1790000000);
	is("1790000000", 1790000000);
	is("2026-11-21", NOW_S - 727);
	is("today", NOW_S - 727);
	is("yesterday 00:12", NOW_S - 86407);
	is("00:12 yesterday", NOW_S - 86407);
	is("2026-11-21T00:12:07.102Z", NOW_S);
	is("2026-11-21 00:12:07 UTC", NOW_S);
	is("2026-11-21T02:12:07+02:00", NOW_S);
	is("2026-11-20 19:12:07 -0500", NOW_S);
}

static void
periods_are_parsed(void)
{
	static const struct {
		const char	*text;
		int64_t		 start, end;	/* seconds ago */
	} cases[] = {
		{ "10 minutes ago", 600, 0 }, { "now-3m", 180, 0 },
		{ "2h 30m", 7200, 1800 }, { "2h30m", 9000, 0 },
		{ "23:59-00:01", 787, 667 }, { "2026-11-21 00:12", 7, 0 },
		{ "2026-11-21 00:01-00:02", 667, 607 },
		{ "2026-11-20 2026-11-21", 87127, 727 },
		{ "yesterday 23:59 00:01", 787, 667 },
		{ "2026-11-20 23:59 2026-11-21", 787, 727 },
		{ "yesterday 23:59 today", 787, 727 },
		{ "2026-11-20T19:02:07-05:00", 600, 0 },
		{ "2026-11-20T19:02:07-05:00 00:05", 600, 427 },
		{ "2026-11-21T00:02:07-00:05:07", 600, 420 },
	};
	int64_t start_ns = 0, end_ns = 0;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(when_parse_period(NULL, cases[i].text,
		    NOW_S * NS_PER_S, &start_ns, &end_ns), 0);
		CU_ASSERT_EQUAL(NOW_S - start_ns / NS_PER_S, cases[i].start);
		CU_ASSERT_EQUAL(NOW_S - end_ns / NS_PER_S, cases[i].end);
	}
	CU_ASSERT_EQUAL(when_parse_period(NULL, "30m 2h", NOW_S * NS_PER_S,
	    &start_ns, &end_ns), -EINVAL);
}

static void
plain_numbers_are_seconds(void)
{
	int64_t ms = 0;

	CU_ASSERT_EQUAL(when_parse_seconds("0.1", 100, 60000, &ms), 0);
	CU_ASSERT_EQUAL(ms, 100);
	CU_ASSERT_EQUAL(when_parse_seconds("1m", 100, 60000, &ms), 0);
	CU_ASSERT_EQUAL(ms, 60000);
	CU_ASSERT_EQUAL(when_parse_seconds("2m", 100, 60000, &ms), -EINVAL);
	CU_ASSERT_EQUAL(when_parse_seconds("nan", 0, 60000, &ms), -EINVAL);
	CU_ASSERT_EQUAL(when_parse_seconds("", 0, 60000, &ms), -EINVAL);
}

static void
anything_else_is_refused(void)
{
	static const char *const wrong[] = { "", "-", "10", "10x", "m",
		"25:00", "00:60", "2026-02-30 00:00", "11-21", "@", "@12x",
		"2026-11-21 00:12:07 ", "99999999999w", "now now",
		"9999-12-31 00:00", "10 ago", "1 ", "5M", "1e3s", "0x1s",
		"20261121", "11/12/26", "todayx", "10:00-11:00", "1..5h" };
	int64_t wall_ns;
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_EQUAL(when_parse_in(NULL, wrong[i], NOW_S * NS_PER_S,
		    &wall_ns), -EINVAL);
}

static void
days_are_parsed(void)
{
	/* 2026-12-26T23:00:00Z, which is day 20813. */
	const int64_t now_ns = INT64_C(1798326000000000000);
	static const struct {
		const char	*text;
		int64_t		 first, last;	/* 0 if invalid */
	} cases[] = {
		{ "today", 20813, 20813 }, { "Yesterday", 20812, 20812 },
		{ "30d", 20783, 20783 }, { "2 weeks ago", 20799, 20799 },
		{ "1mo", 20783, 20783 }, { "1y", 20448, 20448 },
		{ "2026-12", 20788, 20818 }, { "2026/12/02", 20789, 20789 },
		{ "2026-12-02", 20789, 20789 }, { "90m", 20813, 20813 },
		{ "2026-12-02T10:00:00Z", 20789, 20789 },
		{ "2026-02-30", 0, 0 }, { "2026-13", 0, 0 }, { "30", 0, 0 },
		{ "12/02/2026", 0, 0 }, { "3 days ahead", 0, 0 }, { "", 0, 0 },
		{ "1026-12-02T10:00", 0, 0 },
	};
	int64_t first, last;
	uint64_t seed = 1;
	char text[64];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		first = last = 0;
		(void)when_parse_day(NULL, cases[i].text, now_ns, false,
		    &first);
		(void)when_parse_day(NULL, cases[i].text, now_ns, true, &last);
		CU_ASSERT_EQUAL(first, cases[i].first);
		CU_ASSERT_EQUAL(last, cases[i].last);
	}
	/* One month before 31 December is 30 November. */
	(void)when_parse_day(NULL, "1mo", now_ns + NS_PER_S * 5 * 86400, false,
	    &first);
	CU_ASSERT_EQUAL(first, 20787);
	/* A mutated text that is accepted must span at most one month. */
	for (i = 0; i < 20000; i++) {
		snprintf(text, sizeof(text), "%s", cases[i % 16].text);
		text[random_draw(&seed) % strlen(text)] =
		    "0129-/ dy\0"[random_draw(&seed) % 10];
		if (when_parse_day(NULL, text, now_ns, false, &first) != 0)
			continue;
		CU_ASSERT_EQUAL(when_parse_day(NULL, text, now_ns, true, &last),
		    0);
		CU_ASSERT(last >= first && last - first < 31);
	}
}

#define BERLIN		"CET-1CEST,M3.5.0,M10.5.0/3"
#define ST_JOHNS	"NST3:30NDT,M3.2.0,M11.1.0"
/* Midnight is skipped in March, and repeated in November. */
#define HAVANA		"CST5CDT,M3.2.0/0,M11.1.0/1"

static void
set_zone(const char *zone)
{
	setenv("TZ", zone, 1);
	tzset();
}

static void
local_times_are_resolved(void)
{
	static const struct {
		const char	*zone, *now, *text, *first, *last;
	} cases[] = {
		{ "IST-5:30", "11-20T20:00", "today", "11-20T18:30:00",
		    "11-21T18:29:59" },
		{ "IST-5:30", "11-20T20:00", "01:00", "11-20T19:30:00", NULL },
		{ BERLIN, "11-20T20:00", "14:30 -03:30", "11-20T18:00:00",
		    NULL },
		{ BERLIN, "11-20T20:00", "14:30 CET", "11-20T13:30:00", NULL },
		{ BERLIN, "10-25T01:40", "10-25 02:30 CEST", "10-25T00:30:00",
		    NULL },
		{ BERLIN, "11-20T20:00", "2026-10", "09-30T22:00:00",
		    "10-31T22:59:59" },
		{ BERLIN, "03-30T12:00", "yesterday", "03-28T23:00:00",
		    "03-29T21:59:59" },
		{ BERLIN, "03-29T12:00", "02:30", "03-29T01:30:00", NULL },
		/* The hour from 02:00 starts at 00:00Z, and again at 01:00Z. */
		{ BERLIN, "10-25T00:40", "02:30", "10-25T00:30:00", NULL },
		{ BERLIN, "10-25T01:20", "02:30", "10-25T00:30:00", NULL },
		{ BERLIN, "10-25T01:40", "02:30", "10-25T01:30:00", NULL },
		{ HAVANA, "03-08T12:00", "today", "03-08T05:00:00",
		    "03-09T03:59:59" },
		{ HAVANA, "11-01T12:00", "today", "11-01T04:00:00",
		    "11-02T04:59:59" },
	};
	int64_t now_ns, time_ns = 0;
	char text[64];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_zone(cases[i].zone);
		snprintf(text, sizeof(text), "2026-%s:00Z", cases[i].now);
		now_ns = utc_read(text);
		CU_ASSERT_EQUAL(when_parse_in(when_local, cases[i].text, now_ns,
		    &time_ns), 0);
		snprintf(text, sizeof(text), "2026-%sZ", cases[i].first);
		CU_ASSERT_EQUAL(time_ns, utc_read(text));
		CU_ASSERT_EQUAL(when_parse_until(when_local, cases[i].text,
		    now_ns, 0, &time_ns), 0);
		if (cases[i].last != NULL)
			snprintf(text, sizeof(text), "2026-%sZ", cases[i].last);
		CU_ASSERT_EQUAL(time_ns, utc_read(text) + NS_PER_S - 1);
	}
}

static bool
reads_back(const char *text, int64_t now_s, int64_t second)
{
	int64_t time_ns, end_ns;

	return when_parse_in(when_local, text, now_s * NS_PER_S,
	    &time_ns) == 0 && time_ns == second * NS_PER_S &&
	    when_parse_period(when_local, text, now_s * NS_PER_S, &time_ns,
	    &end_ns) == 0 && time_ns == second * NS_PER_S &&
	    end_ns == now_s * NS_PER_S;
}

static void
printed_times_read_back(void)
{
	static const char *const zones[] = { BERLIN, ST_JOHNS, HAVANA, "UTC0" };
	char text[WHEN_BYTES];
	int wrong = 0;

	for (size_t i = 0; i < ARRAY_SIZE(zones); i++) {
		set_zone(zones[i]);
		/* These weeks include the end of summer time in each zone. */
		for (int64_t at = NOW_S - 30 * 86400; at < NOW_S; at += 1200) {
			wrong += !reads_back(when_text(text, at), NOW_S, at);
			wrong += !reads_back(when_format(text, when_local,
			    "%m-%d %T", at, NOW_S), NOW_S, at);
			wrong += !reads_back(when_format(text, when_local, "%T",
			    at, at + 5400), at + 5400, at);
		}
	}
	CU_ASSERT_EQUAL(wrong, 0);
	set_zone(ST_JOHNS);
	CU_ASSERT_STRING_EQUAL(when_text(text, NOW_S),
	    "2026-11-20 20:42:07 -03:30");
}

static const struct suite_test tests[] = {
	{ "local times are resolved", local_times_are_resolved },
	{ "printed times read back", printed_times_read_back },
	{ "days are parsed", days_are_parsed },
	{ "a duration means that long ago", duration_means_that_long_ago },
	{ "a time of day means its latest occurrence",
	    time_of_day_means_latest_occurrence },
	{ "periods are parsed", periods_are_parsed },
	{ "plain numbers are seconds", plain_numbers_are_seconds },
	{ "a date is parsed", date_parsed },
	{ "anything else is refused", anything_else_is_refused },
};

SUITE_MAIN("when", tests)
