#include <string.h>

#include "schedule/random.h"
#include "schedule/retry.h"
#include "tests/unit/suite.h"

static void
the_first_request_may_be_tried_again(void)
{
	struct retry retry;

	memset(&retry, 0, sizeof(retry));
	retry_earn(&retry, 1000, 5000);
	retry_record(&retry, false, 5000);
	CU_ASSERT_TRUE(retry_spend(&retry, 1000, false, 5000));
}

static void
a_long_prompt_costs_its_weight(void)
{
	struct retry retry;
	int i;

	memset(&retry, 0, sizeof(retry));
	for (i = 0; i < 20; i++)
		retry_earn(&retry, 100, i * 1000);
	CU_ASSERT_FALSE(retry_spend(&retry, 30000, false, 20000));
	CU_ASSERT_TRUE(retry_spend(&retry, 100, false, 20000));
}

static void
none_is_tried_again_while_most_fail(void)
{
	struct retry retry;
	int i;

	memset(&retry, 0, sizeof(retry));
	for (i = 0; i < 10; i++) {
		retry_earn(&retry, 100, 1000);
		retry_record(&retry, i < 4, 1000);
	}
	CU_ASSERT_FALSE(retry_spend(&retry, 100, false, 1000));
	for (i = 0; i < 3; i++)
		retry_record(&retry, true, 1000);
	CU_ASSERT_TRUE(retry_spend(&retry, 100, false, 1000));
}

/* Even these retries are limited, since the request may cause the failures. */
static void
one_that_is_idle_takes_more(void)
{
	struct retry retry;
	int i;

	memset(&retry, 0, sizeof(retry));
	retry_earn(&retry, 100, 1000);
	for (i = 0; i < 15; i++) {
		retry_record(&retry, false, 1000);
		CU_ASSERT_TRUE(retry_spend(&retry, 100, true, 1000));
	}
	CU_ASSERT_FALSE(retry_spend(&retry, 100, false, 1000));
	retry_record(&retry, false, 1000);
	CU_ASSERT_FALSE(retry_spend(&retry, 100, true, 1000));
}

/* Half of all requests fail, at random request rates and lengths. */
static void
retries_stay_within_a_tenth_and_one_in_two_seconds(void)
{
	struct retry retry;
	uint64_t seed, state;
	double spent, earned;
	unsigned int tokens, i;
	int64_t now_ms, gap_ms;

	for (seed = 1; seed <= 200; seed++) {
		state = seed;
		memset(&retry, 0, sizeof(retry));
		gap_ms = 1 + (int64_t)(random_draw(&state) % 2000);
		spent = earned = 0;
		now_ms = 0;
		for (i = 0; i < 2000; i++) {
			now_ms += (int64_t)(random_draw(&state) %
			    (uint64_t)(2 * gap_ms));
			tokens = 50 + (unsigned int)(random_draw(&state) %
			    1000);
			retry_earn(&retry, tokens, now_ms);
			earned += tokens;
			retry_record(&retry, i % 2 == 0, now_ms);
			if (i % 2 == 1 &&
			    retry_spend(&retry, tokens, false, now_ms))
				spent += tokens;
			CU_ASSERT_TRUE_FATAL(retry.credit >= 0);
		}
		CU_ASSERT_TRUE_FATAL(spent <= 0.1 * earned +
		    ((double)now_ms / RETRY_EVERY_MS + 10) * 700);
	}
}

static const struct suite_test tests[] = {
	{ "the first request may be tried again",
	    the_first_request_may_be_tried_again },
	{ "a long prompt costs its weight", a_long_prompt_costs_its_weight },
	{ "none is tried again while most fail",
	    none_is_tried_again_while_most_fail },
	{ "one that is idle takes more", one_that_is_idle_takes_more },
	{ "retries stay within a tenth, and one in two seconds",
	    retries_stay_within_a_tenth_and_one_in_two_seconds },
};

SUITE_MAIN("schedule retry", tests)
