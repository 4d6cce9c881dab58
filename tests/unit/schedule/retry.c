#include <string.h>

#include "lib/hash.h"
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
long_prompt_uses_more_of_retry_budget(void)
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
nothing_retried_while_most_requests_fail(void)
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
idle_backend_accepts_extra_retries(void)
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
retries_stay_within_budget(void)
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
	{ "a long prompt uses more of the retry budget",
	    long_prompt_uses_more_of_retry_budget },
	{ "nothing is retried while most requests fail",
	    nothing_retried_while_most_requests_fail },
	{ "an idle backend accepts extra retries",
	    idle_backend_accepts_extra_retries },
	{ "retries stay within 10% plus one per two seconds",
	    retries_stay_within_budget },
};

SUITE_MAIN("schedule retry", tests)
