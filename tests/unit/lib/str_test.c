/* Test the string, hash and JSON member helpers. */
#include <sys/resource.h>
#include <sys/wait.h>

#include <signal.h>
#include <unistd.h>

#include "lib/byte_search.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static void
strings_are_copied_and_compared(void)
{
	char text[4];

	str_clip(text, sizeof(text), "abcd");
	CU_ASSERT_STRING_EQUAL(text, "abc");
	str_clip(text, sizeof(text), text + 1);
	CU_ASSERT_STRING_EQUAL(text, "bc");
	str_clip(text, sizeof(text), NULL);
	CU_ASSERT_STRING_EQUAL(text, "");
	CU_ASSERT(str_has_prefix("ab", "ab") && !str_has_prefix("a", "ab"));
	CU_ASSERT(str_has_suffix("ab", "b") && !str_has_suffix("b", "ab"));
	CU_ASSERT(str_lists_word(" min  ms", "ms,", 2));
	CU_ASSERT(!str_lists_word("min ms", "m", 1));
	CU_ASSERT(!str_lists_word("min ", "", 0));
}

/* The characters have one, two, three and four bytes. */
#define MIXED	"a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80"

static void
text_is_cut_at_a_character(void)
{
	static const size_t kept[] = { 0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10 };
	char text[sizeof(MIXED) + 1];

	for (size_t limit = 0; limit < ARRAY_SIZE(kept); limit++) {
		str_clip(text, limit + 1, MIXED);
		CU_ASSERT_EQUAL(strlen(text), kept[limit]);
		CU_ASSERT_NSTRING_EQUAL(text, MIXED, kept[limit]);
		str_fmt(text, limit + 1, "%c%s", 'a', &MIXED[1]);
		CU_ASSERT_EQUAL(strlen(text), kept[limit]);
		str_clip(text, limit + 1, "a");
		str_add(text, limit + 1, "%s", &MIXED[1]);
		CU_ASSERT_EQUAL(strlen(text), kept[limit]);
		CU_ASSERT_NSTRING_EQUAL(text, MIXED, kept[limit]);
	}
}

static void
an_argument_is_cut_alone(void)
{
	const char unterminated[3] = { 'x', 'y', 'z' };
	char text[32];

	str_fmt(text, sizeof(text), "%s, %s, %s.", CLIP(MIXED, 5),
	    CLIP(unterminated, 3), CLIP("b", 9));
	CU_ASSERT_STRING_EQUAL(text, "a\xc3\xa4, xyz, b.");
}

static void
a_long_name_is_refused(void)
{
	char name[4];

	CU_ASSERT_EQUAL(str_copy(name, sizeof(name), "abc"), 0);
	CU_ASSERT_STRING_EQUAL(name, "abc");
	CU_ASSERT_EQUAL(str_copy(name, sizeof(name), "abcd"), -ENAMETOOLONG);
	CU_ASSERT_STRING_EQUAL(name, "");
	CU_ASSERT_EQUAL(str_build(name, sizeof(name), "%d", 1234),
	    -ENAMETOOLONG);
	CU_ASSERT_STRING_EQUAL(name, "");
	CU_ASSERT_EQUAL(str_build(name, sizeof(name), "%d", 12), 0);
	CU_ASSERT_EQUAL(str_extend(name, sizeof(name), "%d", 34),
	    -ENAMETOOLONG);
	CU_ASSERT_STRING_EQUAL(name, "12");
	CU_ASSERT_EQUAL(str_extend(name, sizeof(name), "%d", 3), 0);
	CU_ASSERT_STRING_EQUAL(name, "123");
}

static bool
setting_aborts(const char *given, bool formats)
{
	pid_t child = fork();
	char name[4];
	int status;

	if (child == 0) {
		setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
		if (formats)
			str_setf(name, sizeof(name), "%s", given);
		else
			str_set(name, sizeof(name), given);
		_exit(strcmp(name, given) != 0);
	}
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &status, 0), child);
	CU_ASSERT(status == 0 || WTERMSIG(status) == SIGABRT);
	return status != 0;
}

static void
a_wrong_claim_fails_the_tests(void)
{
	CU_ASSERT(!setting_aborts("abc", false));
	CU_ASSERT(!setting_aborts("abc", true));
	CU_ASSERT(setting_aborts("abcd", false));
	CU_ASSERT(setting_aborts("abcd", true));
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
	{ "text is cut at a character", text_is_cut_at_a_character },
	{ "an argument is cut alone", an_argument_is_cut_alone },
	{ "a long name is refused", a_long_name_is_refused },
	{ "a name that was claimed to fit aborts a test if it does not",
	    a_wrong_claim_fails_the_tests },
	{ "hashes never change", hashes_never_change },
	{ "wrong types count as missing", wrong_types_count_as_missing },
};

SUITE_MAIN("lib-str", tests)
