/* Test parsing and comparing the member lists of different versions. */
#include <string.h>

#include "cluster/link_frame.h"
#include "tests/unit/suite.h"

#define KEY	"6b86b273ff34fce19d6b804eff5a3f57"	\
		"47ada4eaa22f1d49c01e52ddb7875b4b"

static const char whole[] = "{\"index\":31,\"leader\":\"n1\",\"members\":["
    "{\"name\":\"n1\",\"number\":5,\"address\":\"192.0.2.1:7433\","
    "\"key\":\"" KEY "\"},"
    "{\"name\":\"n2\",\"number\":9,\"address\":\"\",\"key\":\"\"}]}";

static void
a_roster_is_read(void)
{
	json_t *roster = roster_read(whole);

	CU_ASSERT_EQUAL(roster_count(roster), 2);
	CU_ASSERT_EQUAL(roster_index(roster), 31);
	CU_ASSERT_STRING_EQUAL(roster_leader(roster), "n1");
	CU_ASSERT_STRING_EQUAL(roster_address(roster, "n1"),
	    "192.0.2.1:7433");
	CU_ASSERT_STRING_EQUAL(roster_address(roster, "n2"), "");
	CU_ASSERT_PTR_NULL(roster_address(roster, "n3"));
	json_decref(roster);
}

static void
roster_without_members_invalid(void)
{
	static const char *const none[] = { "", "{", "[]", "{}",
		"{\"members\":[]}", "{\"members\":7}" };
	size_t i;

	for (i = 0; i < sizeof(none) / sizeof(none[0]); i++)
		CU_ASSERT_PTR_NULL(roster_read(none[i]));
	CU_ASSERT_EQUAL(roster_count(NULL), 0);
	CU_ASSERT_STRING_EQUAL(roster_leader(NULL), "");
}

static void
member_needs_name_number_and_key(void)
{
	json_t *roster = roster_read(whole);
	struct identity n1 = { .node = "n1", .number = 5, .key = KEY };
	struct identity n2 = { .node = "n2", .number = 9, .key = KEY };

	CU_ASSERT_TRUE(roster_has(roster, &n1, true));
	n1.key[0] = '7';
	CU_ASSERT_FALSE(roster_has(roster, &n1, false));
	/* An older droverd sends no key for a member. */
	CU_ASSERT_TRUE(roster_has(roster, &n2, false));
	CU_ASSERT_FALSE(roster_has(roster, &n2, true));
	n2.number = 10;
	CU_ASSERT_FALSE(roster_has(roster, &n2, false));
	json_decref(roster);
}

static bool
agrees_with(const char *text)
{
	json_t *roster = roster_read(whole), *other = roster_read(text);
	bool agrees = roster_agrees(roster, other);

	CU_ASSERT_EQUAL(roster_agrees(other, roster), agrees);
	json_decref(roster);
	json_decref(other);
	return agrees;
}

static void
rosters_compared_by_members_only(void)
{
	CU_ASSERT_TRUE(agrees_with(whole));
	CU_ASSERT_TRUE(agrees_with("{\"index\":7,\"members\":["
	    "{\"name\":\"n2\",\"number\":9},{\"name\":\"n1\",\"number\":5,"
	    "\"address\":\"192.0.2.7:7433\"}]}"));
	CU_ASSERT_FALSE(agrees_with("{\"members\":["
	    "{\"name\":\"n1\",\"number\":5}]}"));
	CU_ASSERT_FALSE(agrees_with("{\"members\":[{\"name\":\"n1\","
	    "\"number\":5},{\"name\":\"n2\",\"number\":12}]}"));
	CU_ASSERT_FALSE(agrees_with("{}"));
}

static const struct suite_test tests[] = {
	{ "a roster is read", a_roster_is_read },
	{ "a roster without members is invalid",
	    roster_without_members_invalid },
	{ "a member needs a name, number and key",
	    member_needs_name_number_and_key },
	{ "rosters are compared by members only",
	    rosters_compared_by_members_only },
};

SUITE_MAIN("who the members are, as they tell it", tests)
