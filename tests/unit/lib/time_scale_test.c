#include <stdlib.h>

#include "lib/time_scale.h"
#include "tests/unit/suite.h"

static void
divides_by_the_scale(void)
{
	const char *expected = getenv("EXPECTED_SCALE");
	int64_t scale = expected != NULL ? atoi(expected) : 1;

	CU_ASSERT_EQUAL(policy_time(30000) * scale, 30000);
	CU_ASSERT(policy_time(INT64_MAX) >= INT64_MAX / scale);
}

static void
only_zero_becomes_zero(void)
{
	CU_ASSERT_EQUAL(policy_time(0), 0);
	CU_ASSERT_EQUAL(policy_time(1), 1);
}

static const struct suite_test tests[] = {
	{ "divides by the scale", divides_by_the_scale },
	{ "only zero becomes zero", only_zero_becomes_zero },
};

SUITE_MAIN("time_scale", tests)
