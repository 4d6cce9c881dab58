/* Tests that target names stay readable when short and distinct when long. */
#include <string.h>

#include "rules/entry.h"
#include "rules/target.h"
#include "tests/unit/suite.h"

#define LONG_NODE	"gpu-cluster-production-frankfurt-00000000000000000001"
#define LONG_OTHER	"gpu-cluster-production-frankfurt-00000000000000000002"
#define LONG_BACKEND	"llama-server-for-the-large-models-of-the-research-team"

static char target[TARGET_BYTES], other[TARGET_BYTES];

static void
a_backend_is_named_with_its_node(void)
{
	target_of_backend(target, "n1", "ollama");
	CU_ASSERT_STRING_EQUAL(target, "n1/ollama");
	CU_ASSERT_TRUE(target_is_on(target, "n1"));
	CU_ASSERT_TRUE(target_is_on("n1", "n1"));
	CU_ASSERT_FALSE(target_is_on("n1", "n"));
	CU_ASSERT_FALSE(target_is_on(target, "n2"));
	CU_ASSERT_FALSE(target_is_on("n10/ollama", "n1"));
	/* A long name is kept unchanged as long as it fits. */
	target_of_backend(target, LONG_NODE, "ollama");
	CU_ASSERT_STRING_EQUAL(target, LONG_NODE "/ollama");
}

static void
long_names_stay_distinct(void)
{
	target_of_backend(target, LONG_NODE, LONG_BACKEND);
	CU_ASSERT_TRUE(entry_name_is_valid(target));
	CU_ASSERT_TRUE(target_is_on(target, LONG_NODE));
	CU_ASSERT_FALSE(target_is_on(target, LONG_OTHER));
	target_of_backend(other, LONG_OTHER, LONG_BACKEND);
	CU_ASSERT_STRING_NOT_EQUAL(target, other);
	target_of_backend(other, LONG_NODE, LONG_BACKEND "2");
	CU_ASSERT_STRING_NOT_EQUAL(target, other);
}

static const struct suite_test tests[] = {
	{ "a backend is named with its node",
	    a_backend_is_named_with_its_node },
	{ "long names stay distinct", long_names_stay_distinct },
};

SUITE_MAIN("rules-target", tests)
