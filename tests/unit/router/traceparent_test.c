/* Test parsing the traceparent header and inserting the router's span. */
#include <string.h>

#include "../suite.h"
#include "protocol/traceparent.h"

#define TRACE	"0af7651916cd43dd8448eb211c80319c"
#define SPAN	"b7ad6b7169203331"
#define SOUND	"00-" TRACE "-" SPAN "-01"

static void
valid_header_kept(void)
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
		CU_ASSERT_TRUE(traceparent_parse(sound[i][0], trace));
		CU_ASSERT_STRING_EQUAL(trace, sound[i][1]);
	}
}

static void
invalid_header_ignored(void)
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
		CU_ASSERT_FALSE(traceparent_parse(wrong[i], trace));
	CU_ASSERT_STRING_EQUAL(trace, "as it was");
}

static void
router_inserts_own_span(void)
{
	char trace[TRACEPARENT_BYTES] = SOUND, parent[TRACEPARENT_SPAN_BYTES];

	traceparent_enter(trace, 0xabc, parent);
	CU_ASSERT_STRING_EQUAL(parent, SPAN);
	CU_ASSERT_STRING_EQUAL(trace, "00-" TRACE "-0000000000000abc-01");
	traceparent_enter(trace, 0, parent);
	CU_ASSERT_STRING_EQUAL(trace, "00-" TRACE "-0000000000000001-01");
}

static const struct suite_test tests[] = {
	{ "a valid header is kept", valid_header_kept },
	{ "an invalid header is ignored", invalid_header_ignored },
	{ "the router inserts its own span", router_inserts_own_span },
};

SUITE_MAIN("router-traceparent", tests)
