/* Check the formatting of numbers and times, and column alignment. */
#include "figure.h"

#include <locale.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "aligned.h"
#include "fault_text.h"
#include "tests/unit/suite.h"
#include "text/value.h"
#include "utc.h"

static const char *
shown(const char *unit, bool counter, double value)
{
	static char text[FIGURE_BYTES];
	struct value cell = { .type = VALUE_REAL, .real = value,
	    .unit = value_find_unit(unit), .counter = counter };

	return value_format(text, sizeof(text), &cell, STYLE_ROUNDED);
}

static void
format_exact(char text[FIGURE_BYTES], const char *unit, double value)
{
	struct value cell = { .type = VALUE_REAL, .real = value,
	    .unit = value_find_unit(unit), .unit_name = unit };

	value_format(text, FIGURE_BYTES, &cell, STYLE_EXACT);
}

static void
figures_rounded_according_to_unit(void)
{
	CU_ASSERT_STRING_EQUAL(shown("percent", false, NAN), "-");
	CU_ASSERT_STRING_EQUAL(shown("percent", false, 12.345), "12.3");
	CU_ASSERT_STRING_EQUAL(shown("tasks", false, 0.256), "0.26");
	CU_ASSERT_STRING_EQUAL(shown("bytes", false, 1024), "1.0K");
	CU_ASSERT_STRING_EQUAL(shown("bits_per_s", false, 25e9), "25.0G");
	CU_ASSERT_STRING_EQUAL(shown("tokens", false, 8192.4), "8192");
	CU_ASSERT_STRING_EQUAL(shown("ms", true, 12.4), "12");
}

static void
exact_figures_have_every_digit_and_their_unit(void)
{
	char text[FIGURE_BYTES];

	format_exact(text, "percent", 0.1);
	CU_ASSERT_STRING_EQUAL(text, "0.1 percent");
	format_exact(text, "furlongs", 2);
	CU_ASSERT_STRING_EQUAL(text, "2 furlongs");
	format_exact(text, "none", 3);
	CU_ASSERT_STRING_EQUAL(text, "3");
	format_exact(text, "bytes", INFINITY);
	CU_ASSERT_STRING_EQUAL(text, "-");
}

static void
digits_read_back_as_the_same_number(void)
{
	static const double values[] = { 0.1, 1.0 / 3, 1e300, 5e-324,
	    123456789.125, 0 };
	char text[FIGURE_BYTES];
	double back;
	size_t i;

	for (i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		figure_digits(text, values[i]);
		CU_ASSERT(sscanf(text, "%lf", &back) == 1);
		CU_ASSERT(back == values[i] && !signbit(back));
	}
	figure_digits(text, 0.1);
	CU_ASSERT_STRING_EQUAL(text, "0.1");
}

static void
times_utc_and_zero_means_unset(void)
{
	char text[FIGURE_BYTES];

	figure_time(text, 1763683200999999999);
	CU_ASSERT_STRING_EQUAL(text, "2025-11-21T00:00:00Z");
	figure_time(text, 0);
	CU_ASSERT_STRING_EQUAL(text, "-");
}

static void
seconds_formatted_in_utc(void)
{
	char text[UTC_BYTES];

	CU_ASSERT_STRING_EQUAL(utc_text(text, 0), "1970-01-01T00:00:00Z");
	CU_ASSERT_STRING_EQUAL(utc_text(text, 1763683200),
	    "2025-11-21T00:00:00Z");
	CU_ASSERT_STRING_EQUAL(utc_text(text, INT64_MAX), "");
}

static void
time_parsed_to_millisecond(void)
{
	CU_ASSERT_EQUAL(utc_read("2025-11-21T00:00:00.102Z"),
	    1763683200102000000);
	CU_ASSERT_EQUAL(utc_read("2025-11-21T00:00:00Z"),
	    1763683200000000000);
	CU_ASSERT_EQUAL(utc_read("yesterday"), 0);
	CU_ASSERT_EQUAL(utc_read(NULL), 0);
}

static void
rfc_3339_times_parsed(void)
{
	CU_ASSERT_EQUAL(utc_read("2025-10-17T16:47:07.93355-07:00"),
	    INT64_C(1760744827933550000));
	CU_ASSERT_EQUAL(utc_read("2000-01-01T00:00:00Z"),
	    INT64_C(946684800000000000));
	CU_ASSERT_EQUAL(utc_read("2000-01-01T05:30:00+05:30"),
	    INT64_C(946684800000000000));
	CU_ASSERT_EQUAL(utc_read("2000-01-01T05:30:00+0530"),
	    INT64_C(946684800000000000));
	CU_ASSERT_EQUAL(utc_read("2000-01-01 00:00:00.5z"),
	    INT64_C(946684800500000000));
	CU_ASSERT_EQUAL(utc_read("2000-01-01T00:00:00.1234567890123Z"),
	    INT64_C(946684800123456789));
}

static void
invalid_and_far_future_times_mean_never(void)
{
	static const char *const never[] = {
		"", "0001-01-01T00:00:00Z", "2318-01-28T00:00:00Z",
		"9999-99-99T99:99:99Z", "2025-13-01T00:00:00Z",
		"2025-10-17T16:47:07", "2025-10-17T16:47:07+7",
		"2025-10-17T16:47:07+99:00", "2025-10-17 ",
		"20251017T164707Z0000", "-025-10-17T16:47:07Z",
		"2025-1-7T16:47:07Z", "2025-10-17T16:47:07 +01:00",
		"1970-01-01T00:00:00+01:00", "2025-10-17T16:47:07.5",
	};
	size_t i;

	for (i = 0; i < sizeof(never) / sizeof(never[0]); i++)
		CU_ASSERT_EQUAL(utc_read(never[i]), 0);
}

static void
each_severity_has_a_word(void)
{
	CU_ASSERT_STRING_EQUAL(severity_word(DROVER_SEVERITY_INFO), "info");
	CU_ASSERT_STRING_EQUAL(severity_word(DROVER_SEVERITY_CRITICAL),
	    "critical");
	CU_ASSERT_STRING_EQUAL(severity_word(DROVER_SEVERITY_CRITICAL + 1),
	    "?");
	CU_ASSERT_STRING_EQUAL(severity_word(-1), "?");
}

/* Return the printed form of a cell.  The caller must free it. */
static char *
printed(struct aligned_cell cell, bool first, const char *text)
{
	char *bytes = NULL;
	size_t length = 0;
	FILE *stream = open_memstream(&bytes, &length);

	aligned_print(stream, &cell, first, text);
	fclose(stream);
	return bytes;
}

static void
cells_aligned_by_display_width(void)
{
	static const struct {
		struct aligned_cell	 cell;
		bool			 first;
		const char		*text;
		const char		*wanted;
	} cases[] = {
		{ { 6, false, false }, true, "ab", "ab    " },
		{ { 6, false, false }, false, "ab", "  ab    " },
		{ { 6, false, true }, false, "ab", "  ab" },
		{ { 6, true, true }, false, "1.5", "     1.5" },
		{ { 2, true, false }, true, "1.5", "1.5" },
		{ { 6, false, false }, true, "\346\235\261\344\272\254",
		    "\346\235\261\344\272\254  " },
	};
	char *text;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		text = printed(cases[i].cell, cases[i].first, cases[i].text);
		CU_ASSERT_STRING_EQUAL(text, cases[i].wanted);
		free(text);
	}
	CU_ASSERT_EQUAL(aligned_width(3, "\346\235\261\344\272\254"), 4);
	CU_ASSERT_EQUAL(aligned_width(9, "abc"), 9);
}

static const struct suite_test tests[] = {
	{ "figures are rounded according to their unit",
	    figures_rounded_according_to_unit },
	{ "exact figures have every digit and their unit",
	    exact_figures_have_every_digit_and_their_unit },
	{ "digits read back as the same number",
	    digits_read_back_as_the_same_number },
	{ "times are UTC and zero means unset",
	    times_utc_and_zero_means_unset },
	{ "seconds are formatted in UTC", seconds_formatted_in_utc },
	{ "a time is parsed to the millisecond", time_parsed_to_millisecond },
	{ "RFC 3339 times are parsed", rfc_3339_times_parsed },
	{ "invalid and far-future times mean never",
	    invalid_and_far_future_times_mean_never },
	{ "each severity has a word", each_severity_has_a_word },
	{ "cells are aligned by display width",
	    cells_aligned_by_display_width },
};

int
main(int argc, char **argv)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	return suite_run("figure", tests, sizeof(tests) / sizeof(tests[0]),
	    argc, argv);
}
