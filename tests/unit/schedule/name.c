#include <string.h>

#include "schedule/model_name.h"
#include "schedule/name.h"
#include "tests/unit/suite.h"

static void
one_model_has_several_names(void)
{
	static const char *const same[] = {
		"tiny", "tiny:latest", "Tiny:Latest", "library/tiny",
		"registry.ollama.ai/library/tiny:latest"
	};
	size_t i;

	for (i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
		CU_ASSERT_TRUE(model_name_same("tiny", same[i]));
		CU_ASSERT_FALSE(model_name_same("tiny:7b", same[i]));
		CU_ASSERT_FALSE(model_name_same("tin", same[i]));
		CU_ASSERT_EQUAL(name_hash_model("tiny"),
		    name_hash_model(same[i]));
	}
}

static void
asterisk_matches_anything(void)
{
	static const struct {
		const char	*pattern, *model;
		bool		 matches;
	} cases[] = {
		{ "*", "tiny:latest", true },
		{ "*", "", true },
		{ "tiny", "tiny:latest", true },
		{ "tiny:latest", "tiny", true },
		{ "tiny", "tiny:7b", false },
		{ "tiny*", "tiny:7b", true },
		{ "*:7b", "tiny:7b", true },
		{ "*:7b", "tiny:70b", false },
		{ "l*a*:8b", "llama3:8b", true },
		{ "a*b*c", "aXbXbXc", true },
		{ "a*b*c", "aXbXbX", false },
		{ "", "tiny", false },
		{ "**", "x", true },
		{ "a*a", "a", false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(name_matches(cases[i].pattern,
		    cases[i].model), cases[i].matches);
}

static const struct suite_test tests[] = {
	{ "one model has several names", one_model_has_several_names },
	{ "an asterisk matches anything", asterisk_matches_anything },
};

SUITE_MAIN("schedule names", tests)
