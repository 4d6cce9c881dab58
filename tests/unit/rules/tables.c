/* Check the consistency of the tables of replies, roles and entry kinds. */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "detect/fault.h"
#include "lib/util.h"
#include "rules/cluster_state.h"
#include "rules/kind.h"
#include "rules/strategy.h"
#include "tests/unit/suite.h"

static void
reply_codes_ascend_and_have_four_digits(void)
{
	const struct reply_row *row;
	int before = 999;
	size_t i;

	for (i = 0; (row = reply_at(i)) != NULL; i++) {
		CU_ASSERT_TRUE(row->number > before);
		CU_ASSERT_TRUE(row->number <= 9999);
		CU_ASSERT_PTR_EQUAL(reply_find(row->number), row);
		before = row->number;
	}
	CU_ASSERT_TRUE(i > 40);
	CU_ASSERT_PTR_NULL(reply_find(0));
	CU_ASSERT_PTR_NULL(reply_find(1004));
	CU_ASSERT_PTR_NULL(reply_find(9999));
	CU_ASSERT_PTR_NULL(reply_find(-1));
}

static int
status_class_of(const struct reply_row *row)
{
	switch (row->number / 1000) {
	case 1:	return 2;
	case 3:
	case 4:	return 4;
	default: return 5;
	}
}

static void
reply_has_http_status_of_class(void)
{
	const struct reply_row *row;
	size_t i;

	for (i = 0; (row = reply_at(i)) != NULL; i++) {
		/* HTTP uses 505 for this, although it is a client error. */
		if (row->number == REPLY_HTTP_VERSION)
			continue;
		CU_ASSERT_EQUAL(row->http / 100, status_class_of(row));
		CU_ASSERT_EQUAL(reply_is_done(row->number),
		    row->number < 2000);
	}
}

static void
texts_are_one_line_without_a_full_stop(void)
{
	const struct reply_row *row;
	size_t i;

	for (i = 0; (row = reply_at(i)) != NULL; i++) {
		CU_ASSERT_TRUE(strlen(row->text) > 3);
		CU_ASSERT_TRUE(strlen(row->text) < 120);
		CU_ASSERT_PTR_NULL(strchr(row->text, '\n'));
		CU_ASSERT_NOT_EQUAL(row->text[strlen(row->text) - 1], '.');
	}
}

/* Return the kind in row i of entries.def, or NULL past the last row. */
static const struct kind *
kind_at(size_t i)
{
	static const unsigned int numbers[] = {
#define ENTRY(NAME, number, ...)	number,
#include <drover/tables/entries.def>
#undef ENTRY
	};
	const struct kind *kind;

	if (i >= sizeof(numbers) / sizeof(numbers[0]))
		return NULL;
	kind = kind_find(numbers[i]);
	CU_ASSERT_TRUE(kind != NULL && kind->number == numbers[i]);
	return kind;
}

static void
kinds_are_found_by_number(void)
{
	const struct kind *kind;
	size_t i;

	for (i = 0; (kind = kind_at(i)) != NULL; i++) {
		CU_ASSERT_PTR_EQUAL(kind_find(kind->number), kind);
		CU_ASSERT_TRUE(kind->role > ROLE_VIEWER);
		CU_ASSERT_TRUE(islower((unsigned char)kind->name[0]));
	}
	CU_ASSERT_TRUE(i >= 16);
	CU_ASSERT_PTR_NULL(kind_find(0));
	CU_ASSERT_PTR_NULL(kind_find(65535));
}

/* A cluster that runs this version must be able to use all its features. */
static void
nothing_exceeds_current_feature_level(void)
{
	const struct strategy_effect *effect;
	const struct fault_kind *fault;
	const struct kind *kind;
	int64_t number;
	size_t i;

	for (i = 0; (kind = kind_at(i)) != NULL; i++)
		CU_ASSERT_TRUE(kind->since <= FEATURE_NEWEST);
	for (i = 0; (fault = fault_kind_at(i)) != NULL; i++)
		CU_ASSERT_TRUE(fault_class_level(fault->number) <=
		    FEATURE_NEWEST);
	for (number = 1; (effect = strategy_effect(number)) != NULL; number++)
		CU_ASSERT_TRUE(effect->level <= FEATURE_NEWEST);
	CU_ASSERT_TRUE(number > 16);
}

static void
accounts_have_three_roles_but_not_internal_one(void)
{
	CU_ASSERT_EQUAL(role_of_account("viewer"), ROLE_VIEWER);
	CU_ASSERT_EQUAL(role_of_account("operator"), ROLE_OPERATOR);
	CU_ASSERT_EQUAL(role_of_account("admin"), ROLE_ADMIN);
	CU_ASSERT_EQUAL(role_of_account("system"), -EINVAL);
	CU_ASSERT_EQUAL(role_of_account("none"), -EINVAL);
	CU_ASSERT_EQUAL(role_of_account(""), -EINVAL);
	CU_ASSERT_STRING_EQUAL(role_name(ROLE_ADMIN), "admin");
	CU_ASSERT_STRING_EQUAL(role_name(99), "none");
}

static bool
is_refusal_listed(const char *entry, const char *reply)
{
	static const char *const listed[][2] = {
#define REFUSAL(ENTRY, NAME)	{ #ENTRY, #NAME },
#include <drover/tables/refusals.def>
#undef REFUSAL
	};

	for (size_t i = 0; i < ARRAY_SIZE(listed); i++)
		if (strcmp(listed[i][0], entry) == 0 &&
		    strcmp(listed[i][1], reply) == 0)
			return true;
	return false;
}

static void
required_reason_is_a_listed_refusal(void)
{
	static const struct {
		const char	*entry, *name, *need;
	} fields[] = {
#define FIELD(ENTRY, name, TYPE, ARGUMENT, NEED, help)	\
	{ #ENTRY, #name, #NEED },
#include <drover/tables/fields.def>
#undef FIELD
	};

	for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
		if (strcmp(fields[i].name, "reason") == 0 &&
		    strcmp(fields[i].need, "MUST") == 0)
			CU_ASSERT_TRUE(is_refusal_listed(fields[i].entry,
			    "NO_REASON"));
}

static const struct suite_test tests[] = {
	{ "a required reason is a listed refusal",
	    required_reason_is_a_listed_refusal },
	{ "reply codes ascend and have four digits",
	    reply_codes_ascend_and_have_four_digits },
	{ "a reply has the HTTP status of its class",
	    reply_has_http_status_of_class },
	{ "texts are one line without a full stop",
	    texts_are_one_line_without_a_full_stop },
	{ "kinds are found by number",
	    kinds_are_found_by_number },
	{ "nothing exceeds the current feature level",
	    nothing_exceeds_current_feature_level },
	{ "accounts have three roles but not the internal one",
	    accounts_have_three_roles_but_not_internal_one },
};

SUITE_MAIN("rules-tables", tests)
