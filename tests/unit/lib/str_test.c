/* Test the string, hash and JSON member helpers. */
#include "lib/byte_search.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "tests/unit/suite.h"

static void
strings_are_copied_and_compared(void)
{
	char text[4];

	str_copy(text, sizeof(text), "abcd");
	CU_ASSERT_STRING_EQUAL(text, "abc");
	str_copy(text, sizeof(text), text + 1);
	CU_ASSERT_STRING_EQUAL(text, "bc");
	str_copy(text, sizeof(text), NULL);
	CU_ASSERT_STRING_EQUAL(text, "");
	CU_ASSERT(str_has_prefix("ab", "ab") && !str_has_prefix("a", "ab"));
	CU_ASSERT(str_has_suffix("ab", "b") && !str_has_suffix("b", "ab"));
	CU_ASSERT(str_lists_word(" min  ms", "ms,", 2));
	CU_ASSERT(!str_lists_word("min ms", "m", 1));
	CU_ASSERT(!str_lists_word("min ", "", 0));
}

/* These values are stored and compared between nodes. */
static void
hashes_never_change(void)
{
	uint64_t seed = 0;

	CU_ASSERT_EQUAL(hash_string(HASH_START, "foobar"), 0x85944171f73967e8u);
	CU_ASSERT_EQUAL(random_draw(&seed), 0xe220a8397b1dcdafu);
}

static void
wrong_types_count_as_missing(void)
{
	json_t *object = json_pack("{s:s, s:i, s:b}", "s", "x", "i", 3, "b", 1);

	CU_ASSERT_STRING_EQUAL(json_get_text(object, "s"), "x");
	CU_ASSERT_STRING_EQUAL(json_get_text(object, "i"), "");
	CU_ASSERT_PTR_NULL(json_get_string(NULL, "s"));
	CU_ASSERT_EQUAL(json_get_integer(object, "i"), 3);
	CU_ASSERT_EQUAL(json_get_integer(object, "s"), 0);
	CU_ASSERT(json_get_number(object, "i") == 3);
	CU_ASSERT(isnan(json_get_number(object, "b")));
	CU_ASSERT(json_get_flag(object, "b") && !json_get_flag(object, "i"));
	json_decref(object);
}

/* Try every byte at every position of two words and a remainder. */
static void
search_finds_first_control_byte(void)
{
	char text[19];
	const char *end = text + sizeof(text);
	bool stops;

	for (int byte = 0; byte < 256; byte++)
		for (size_t at = 0; at < sizeof(text); at++) {
			memset(text, ' ', sizeof(text));
			text[at] = (char)byte;
			stops = byte < ' ' || byte == '"' || byte == 0x7f;
			CU_ASSERT_PTR_EQUAL(byte_search_control(text, end, '"',
			    0x7f), stops ? text + at : end);
		}
}

static const struct suite_test tests[] = {
	{ "a search finds the first control byte",
	    search_finds_first_control_byte },
	{ "strings are copied and compared", strings_are_copied_and_compared },
	{ "hashes never change", hashes_never_change },
	{ "wrong types count as missing", wrong_types_count_as_missing },
};

SUITE_MAIN("lib-str", tests)
