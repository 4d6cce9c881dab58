/* Test that hello messages are compatible with older and newer versions. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/publish/peers.h"
#include "tests/unit/suite.h"

/* A hello message as written by version 0.1.0. */
static const char released[] = "{\"version\":\"0.1.0\",\"level\":3,"
    "\"server\":7,\"has_log\":true,\"address\":\"10.0.0.1:7433\","
    "\"zone\":\"east\",\"schema\":\"00000000000000ff\"}";

static void
an_old_hello_is_read(void)
{
	struct hello about;

	CU_ASSERT_EQUAL(hello_parse(&about, released), 0);
	CU_ASSERT_STRING_EQUAL(about.version, "0.1.0");
	CU_ASSERT_EQUAL(about.level, 3);
	CU_ASSERT_EQUAL(about.server, 7);
	CU_ASSERT_TRUE(about.has_log);
	CU_ASSERT_STRING_EQUAL(about.address, "10.0.0.1:7433");
	CU_ASSERT_STRING_EQUAL(about.zone, "east");
	CU_ASSERT_EQUAL(about.schema, 255);
	CU_ASSERT_STRING_EQUAL(about.recoveries, "");
}

static void
a_hello_of_later_versions_is_read(void)
{
	struct hello about;

	CU_ASSERT_EQUAL(hello_parse(&about, "{\"version\":\"9.0\","
	    "\"mood\":{\"good\":true},\"server\":3}"), 0);
	CU_ASSERT_STRING_EQUAL(about.version, "9.0");
	CU_ASSERT_EQUAL(about.server, 3);
	CU_ASSERT_STRING_EQUAL(about.zone, "");
	CU_ASSERT_FALSE(about.has_log);
	CU_ASSERT_EQUAL(hello_parse(&about, "{}"), 0);
}

static void
malformed_hello_rejected(void)
{
	static const char *const wrong[] = { "", "7", "[]", "{",
		"{\"server\":\"x\"}", "{\"server\":-1}",
		"{\"zone\":\"a\\nb\"}", "{\"version\":3}" };
	struct hello about;
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_EQUAL(hello_parse(&about, wrong[i]), -EPROTO);
}

static const struct suite_test tests[] = {
	{ "an old hello is read", an_old_hello_is_read },
	{ "a hello of later versions is read",
	    a_hello_of_later_versions_is_read },
	{ "a malformed hello is rejected", malformed_hello_rejected },
};

SUITE_MAIN("what a node says of itself", tests)
