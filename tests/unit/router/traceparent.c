/* Test parsing the traceparent header and inserting the router's span. */
#include <string.h>

#include "../suite.h"
#include "router/traceparent.h"

#define TRACE	"0af7651916cd43dd8448eb211c80319c"
#define SPAN	"b7ad6b7169203331"
#define SOUND	"00-" TRACE "-" SPAN "-01"

static void
a_sound_one_is_kept(void)
{
	static const char *const sound[][2] = {
		{ SOUND, SOUND },
		{ "00-" TRACE "-" SPAN "-00", "00-" TRACE "-" SPAN "-00" },
		{ "cc-" TRACE "-" SPAN "-01", SOUND },
		{ "cc-" TRACE "-" SPAN "-01-what-comes", SOUND },
	};
	char trace[TRACEPARENT_BYTES];
	size_t i;

	for (i = 0; i < sizeof(sound) / sizeof(sound[0]); i++) {
		CU_ASSERT_TRUE(traceparent_take(sound[i][0], trace));
		CU_ASSERT_STRING_EQUAL(trace, sound[i][1]);
	}
}

static void
what_breaks_the_rules_is_none(void)
{
	static const char *const wrong[] = {
		"", "00", "00-" TRACE "-" SPAN, "ff-" TRACE "-" SPAN "-01",
		"00-00000000000000000000000000000000-" SPAN "-01",
		"00-" TRACE "-0000000000000000-01", SOUND "-more", SOUND "1",
		"cc-" TRACE "-" SPAN "-01.more", "00-" TRACE "_" SPAN "-01",
		"00-0AF7651916CD43DD8448EB211C80319C-" SPAN "-01",
		"-------------------------------------------------------",
	};
	char trace[TRACEPARENT_BYTES] = "as it was";
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_FALSE(traceparent_take(wrong[i], trace));
	CU_ASSERT_STRING_EQUAL(trace, "as it was");
}

static void
a_span_of_our_own_stands_between(void)
{
	char trace[TRACEPARENT_BYTES] = SOUND, parent[TRACEPARENT_SPAN_BYTES];

	traceparent_enter(trace, 0xabc, parent);
	CU_ASSERT_STRING_EQUAL(parent, SPAN);
	CU_ASSERT_STRING_EQUAL(trace, "00-" TRACE "-0000000000000abc-01");
	traceparent_enter(trace, 0, parent);
	CU_ASSERT_STRING_EQUAL(trace, "00-" TRACE "-0000000000000001-01");
}

static const struct suite_test tests[] = {
	{ "a sound one is kept", a_sound_one_is_kept },
	{ "what breaks the rules is none", what_breaks_the_rules_is_none },
	{ "a span of our own stands between",
	    a_span_of_our_own_stands_between },
};

SUITE_MAIN("router-traceparent", tests)
