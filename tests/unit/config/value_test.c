/*
 * Check the parsing and formatting of numbers with units, and the helpers for
 * error messages.
 */
#include "config/backend_kind.h"
#include "config/loader.h"
#include "config/value.h"
#include "lib/spelling.h"
#include "lib/str.h"
#include "tests/unit/suite.h"

struct number_case {
	enum config_type	 type;
	const char		*text;
	uint64_t		 number;
	const char		*why;		/* NULL if valid */
};

static void
numbers_with_units_parsed(void)
{
	static const struct number_case cases[] = {
		{ CONFIG_DURATION_MS, "100ms", 100, NULL },
		{ CONFIG_DURATION_MS, "1s", 1000, NULL },
		{ CONFIG_DURATION_MS, "1.5s", 1500, NULL },
		{ CONFIG_DURATION_MS, "1h30m", 5400000, NULL },
		{ CONFIG_DURATION_MS, "1d1ms", 86400001, NULL },
		{ CONFIG_DURATION_MS, "90m", 5400000, NULL },
		{ CONFIG_DURATION_MS, "0s", 0, NULL },
		{ CONFIG_DURATION_MS, "5", 0, "has no unit" },
		{ CONFIG_DURATION_MS, "30 s", 30000, NULL },
		{ CONFIG_DURATION_MS, "5min", 300000, NULL },
		{ CONFIG_DURATION_MS, "1 hour 30 minutes", 5400000, NULL },
		{ CONFIG_DURATION_MS, "5 ", 0, "has no unit" },
		{ CONFIG_DURATION_MS, "1w", 604800000, NULL },
		{ CONFIG_DURATION_MS, "2 weeks 1d", 1296000000, NULL },
		{ CONFIG_DURATION_MS, "5S", 0, "has an unknown unit" },
		{ CONFIG_DURATION_MS, "5us", 0, "has an unknown unit" },
		{ CONFIG_DURATION_MS, "30m1h", 5400000, NULL },
		{ CONFIG_DURATION_MS, "1h05m", 3900000, NULL },
		{ CONFIG_DURATION_MS, "1.0001s", 1000, NULL },
		{ CONFIG_DURATION_MS, "-1s", 0, "is negative" },
		{ CONFIG_COUNT, "-4", 0, "is negative" },
		{ CONFIG_BYTES, "-1GiB", 0, "is negative" },
		{ CONFIG_SHARE, "-5%", 0, "is negative" },
		{ CONFIG_COUNT, "-", 0, "is not a number" },
		{ CONFIG_DURATION_MS, "s", 0, "is not a number" },
		{ CONFIG_DURATION_MS, "", 0, "is not a number" },
		{ CONFIG_DURATION_MS, "1..5s", 0, "is not a number" },
		{ CONFIG_DURATION_MS, "999999999999999d", 0, "is too large" },
		{ CONFIG_DURATION_MS, "1000000000000000s", 0,
		    "is too large" },
		{ CONFIG_BYTES, "512MiB", 536870912, NULL },
		{ CONFIG_BYTES, "1.5GiB", 1610612736, NULL },
		{ CONFIG_BYTES, "2kB", 2000, NULL },
		{ CONFIG_BYTES, "7B", 7, NULL },
		{ CONFIG_BYTES, "1TiB", UINT64_C(1) << 40, NULL },
		{ CONFIG_BYTES, "512M", 536870912, NULL },
		{ CONFIG_BYTES, "1 GiB", 1073741824, NULL },
		{ CONFIG_BYTES, "1Gi", 1073741824, NULL },
		{ CONFIG_BYTES, "1GB", 1000000000, NULL },
		{ CONFIG_BYTES, "1X", 0, "has an unknown unit" },
		{ CONFIG_BYTES, "512", 0, "has no unit" },
		{ CONFIG_BYTES, "0.3B", 0, "is too precise" },
		{ CONFIG_COUNT, "0", 0, NULL },
		{ CONFIG_COUNT, "42", 42, NULL },
		{ CONFIG_COUNT, "042", 0, "begins with a zero" },
		{ CONFIG_COUNT, "0x10", 0, "is not a whole number" },
		{ CONFIG_COUNT, "4.0", 0, "is not a whole number" },
		{ CONFIG_COUNT, "1e3", 0, "is not a whole number" },
		{ CONFIG_COUNT, "+1", 0, "is not a number" },
		{ CONFIG_SHARE, "0.8", 800000, NULL },
		{ CONFIG_SHARE, ".8", 800000, NULL },
		{ CONFIG_SHARE, "1", 1000000, NULL },
		{ CONFIG_SHARE, "80%", 800000, NULL },
		{ CONFIG_SHARE, "12.5%", 125000, NULL },
		{ CONFIG_SHARE, "0.123456", 123456, NULL },
		{ CONFIG_SHARE, "0.1234560", 123456, NULL },
		{ CONFIG_SHARE, "0.1234567", 0, "has more than 6 decimals" },
		{ CONFIG_SHARE, "0.12345%", 0, "is too precise" },
		{ CONFIG_SHARE, ".", 0, "ends with a decimal point" },
		{ CONFIG_SHARE, "0,8", 0, "is not a number" },
		{ CONFIG_SHARE, "nan", 0, "is not a number" },
		{ CONFIG_SHARE, "80%%", 0, "is not a number" },
	};
	uint64_t number;
	const char *why;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		why = value_number_read(cases[i].type, cases[i].text,
		    strlen(cases[i].text), &number);
		if ((why == NULL) != (cases[i].why == NULL) || (why != NULL &&
		    strcmp(why, cases[i].why) != 0) || (why == NULL &&
		    number != cases[i].number)) {
			fprintf(stderr, "\n%s: %s\n", cases[i].text,
			    why != NULL ? why : "accepted");
			CU_FAIL("number");
		}
	}
}

static void
numbers_are_written_with_their_units(void)
{
	static const struct number_case cases[] = {
		{ CONFIG_DURATION_MS, "0s", 0, NULL },
		{ CONFIG_DURATION_MS, "250ms", 250, NULL },
		{ CONFIG_DURATION_MS, "1s500ms", 1500, NULL },
		{ CONFIG_DURATION_MS, "1h30m", 5400000, NULL },
		{ CONFIG_DURATION_MS, "24h", 86400000, NULL },
		{ CONFIG_BYTES, "0B", 0, NULL },
		{ CONFIG_BYTES, "512MiB", 536870912, NULL },
		{ CONFIG_BYTES, "3kB", 3000, NULL },
		{ CONFIG_BYTES, "1025B", 1025, NULL },
		{ CONFIG_COUNT, "7", 7, NULL },
		{ CONFIG_SHARE, "0", 0, NULL },
		{ CONFIG_SHARE, "1", 1000000, NULL },
		{ CONFIG_SHARE, "0.8", 800000, NULL },
		{ CONFIG_SHARE, "0.000001", 1, NULL },
	};
	char text[64];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		value_number_write(cases[i].type, cases[i].number, text,
		    sizeof(text));
		CU_ASSERT_STRING_EQUAL(text, cases[i].text);
	}
}

static void
every_number_round_trip(void)
{
	static const enum config_type types[] = { CONFIG_DURATION_MS,
	    CONFIG_BYTES, CONFIG_COUNT, CONFIG_SHARE };
	uint64_t state = 1, number, again;
	char text[64];
	int i;

	for (i = 0; i < 20000; i++) {
		state = state * UINT64_C(6364136223846793005) + 1;
		number = (state >> 24) % UINT64_C(1000000000000);
		number >>= (state >> 16) % 40;
		value_number_write(types[i % 4], number, text, sizeof(text));
		CU_ASSERT_PTR_NULL_FATAL(value_number_read(types[i % 4], text,
		    strlen(text), &again));
		CU_ASSERT_EQUAL_FATAL(again, number);
	}
}

static void
edit_distance_counts_single_typos(void)
{
	CU_ASSERT_EQUAL(spelling_distance("interval", "interval"), 0);
	CU_ASSERT_EQUAL(spelling_distance("intervall", "interval"), 1);
	CU_ASSERT_EQUAL(spelling_distance("interval", "intreval"), 1);
	CU_ASSERT_EQUAL(spelling_distance("intarval", "interval"), 1);
	CU_ASSERT_EQUAL(spelling_distance("", "abc"), 3);
	CU_ASSERT_EQUAL(spelling_distance("abc", ""), 3);
	CU_ASSERT_EQUAL(spelling_distance("kitten", "sitting"), 3);
	CU_ASSERT_EQUAL(spelling_distance("an_overlong_word_that_nobody_"
	    "would_ever_write", "interval"), SPELLING_UNLIKE);
}

static void
quoting_escapes_unprintable_characters(void)
{
	char quoted[192];
	const char *text;

	CU_ASSERT_STRING_EQUAL(text_quote("a\nb", 3, quoted, sizeof(quoted)),
	    "\"a\\x0ab\"");
	CU_ASSERT_STRING_EQUAL(text_quote("\xc2\x85", 2, quoted,
	    sizeof(quoted)), "\"\\xc2\\x85\"");
	text = "0123456789012345678901234567890123456789";
	CU_ASSERT_STRING_EQUAL(text_quote(text, 40, quoted, sizeof(quoted)),
	    "\"0123456789012345678901234567890123456789\"");
	text = "012345678901234567890123456789012345678\xc3\xa9\xc3\xa9";
	CU_ASSERT_STRING_EQUAL(text_quote(text, 43, quoted, sizeof(quoted)),
	    "\"012345678901234567890123456789012345678\xc3\xa9...\"");
}

static void
long_member_is_not_cut(void)
{
	char members[GROUP_NAME_BYTES + 1] = "", name[GROUP_NAME_BYTES];
	const char *rest = members;

	memset(members, 'n', GROUP_NAME_BYTES);
	CU_ASSERT_TRUE(group_next(&rest, name));
	CU_ASSERT_FALSE(str_has_prefix(members, name));
}

static const struct suite_test tests[] = {
	{ "numbers with units are parsed", numbers_with_units_parsed },
	{ "numbers are written with their units",
	    numbers_are_written_with_their_units },
	{ "every number survives a round trip", every_number_round_trip },
	{ "edit distance counts single typos",
	    edit_distance_counts_single_typos },
	{ "quoting escapes unprintable characters",
	    quoting_escapes_unprintable_characters },
	{ "a long member of a group is not cut", long_member_is_not_cut },
};

SUITE_MAIN("config value", tests)
