#include <math.h>
#include <string.h>

#include "lib/hash.h"
#include "schedule/outlier.h"
#include "tests/unit/suite.h"

static struct outlier outliers[16];
static struct outlier_peer peers[16];

static void
begin(size_t count)
{
	size_t i;

	memset(outliers, 0, sizeof(outliers));
	for (i = 0; i < count; i++)
		peers[i] = (struct outlier_peer){
			.outlier = &outliers[i], .samples = 50,
			.tpot_ms = 30 + (double)i, .ready = true
		};
}

static size_t
count_aside(size_t count, int64_t now_ms)
{
	size_t i, aside = 0;

	for (i = 0; i < count; i++)
		aside += outlier_is_ejected(&outliers[i], now_ms);
	return aside;
}

/* Judge twice, with the same results for the responses in between. */
static bool
judge_twice(size_t count, int64_t now_ms)
{
	size_t i;

	outlier_judge(peers, count, 60, now_ms);
	for (i = 0; i < count; i++)
		outliers[i].later += OUTLIER_CONFIRMATIONS;
	return outlier_judge(peers, count, 60, now_ms);
}

static void
brief_stall_ejects_nothing(void)
{
	begin(4);
	peers[2].tpot_ms = 200;
	outlier_judge(peers, 4, 60, 1000);
	outliers[2].later += OUTLIER_CONFIRMATIONS - 1;
	outlier_judge(peers, 4, 60, 6000);
	peers[2].tpot_ms = 35;
	outliers[2].later += OUTLIER_CONFIRMATIONS;
	outlier_judge(peers, 4, 60, 11000);
	peers[2].tpot_ms = 200;
	outliers[2].later += OUTLIER_CONFIRMATIONS;
	outlier_judge(peers, 4, 60, 16000);
	CU_ASSERT_EQUAL(outliers[2].times, 0);
}

static void
slow_backend_ejected_and_later_returns(void)
{
	begin(4);
	peers[2].tpot_ms = 200;
	CU_ASSERT_FALSE(judge_twice(4, 1000));
	CU_ASSERT_TRUE(outlier_is_ejected(&outliers[2], 1000));
	CU_ASSERT_EQUAL(count_aside(4, 1000), 1);
	CU_ASSERT_FALSE(outlier_is_ejected(&outliers[2],
	    1000 + OUTLIER_EJECT_MS));
	/* A second ejection needs new responses, and lasts longer. */
	outlier_judge(peers, 4, 60, 17000);
	CU_ASSERT_FALSE(outlier_is_ejected(&outliers[2], 17000));
	judge_twice(4, 20000);
	CU_ASSERT_TRUE(outlier_is_ejected(&outliers[2],
	    20000 + OUTLIER_EJECT_MS));
	outlier_proved(&outliers[2], 19000);
	CU_ASSERT_TRUE(outlier_is_ejected(&outliers[2], 21000));
	outlier_proved(&outliers[2], 21000);
	CU_ASSERT_FALSE(outlier_is_ejected(&outliers[2], 21000));
}

static void
backend_that_fails_more_than_others_ejected(void)
{
	begin(5);
	peers[0].failures = 0.4;
	peers[1].failures = 0.1;
	outlier_judge(peers, 5, 60, 1000);
	CU_ASSERT_TRUE(outlier_is_ejected(&outliers[0], 1000));
	CU_ASSERT_EQUAL(count_aside(5, 1000), 1);
}

static void
fast_or_barely_sampled_backends_not_outliers(void)
{
	begin(4);
	peers[2].tpot_ms = 59;
	judge_twice(4, 1000);
	CU_ASSERT_EQUAL(count_aside(4, 1000), 0);
	peers[2].tpot_ms = 500;
	peers[2].samples = OUTLIER_SAMPLES_MIN - 1;
	judge_twice(4, 1000);
	CU_ASSERT_EQUAL(count_aside(4, 1000), 0);
	begin(2);
	peers[1].tpot_ms = 500;
	judge_twice(2, 1000);
	CU_ASSERT_EQUAL(count_aside(2, 1000), 0);
}

static void
all_backends_used_when_few_remain(void)
{
	begin(4);
	peers[0].tpot_ms = 500;
	peers[1].ready = peers[2].ready = false;
	CU_ASSERT_TRUE(judge_twice(4, 1000));
}

static void
most_backends_always_stay_in_service(void)
{
	uint64_t seed, state;
	int64_t now_ms;
	size_t count, i;
	int round;

	for (seed = 1; seed <= 300; seed++) {
		state = seed;
		count = 1 + random_draw(&state) % 16;
		begin(count);
		now_ms = 0;
		for (round = 0; round < 50; round++) {
			now_ms += (int64_t)(random_draw(&state) % 20000);
			for (i = 0; i < count; i++) {
				peers[i].tpot_ms = random_draw(&state) % 9 ==
				    0 ? NAN : pow(10, (double)
				    (random_draw(&state) % 5));
				peers[i].failures = (double)
				    (random_draw(&state) % 100) / 100;
				peers[i].samples = (unsigned int)
				    (random_draw(&state) % 100);
			}
			judge_twice(count, now_ms);
			CU_ASSERT_TRUE_FATAL(count_aside(count, now_ms) <=
			    (count - 1) / 2);
		}
	}
}

/* The monotonic clock is far from 0 on a real machine. */
static void
canary_keeps_the_back_off(void)
{
	const int64_t start_ms = 86400000, again_ms = start_ms + 30000;

	begin(4);
	peers[2].tpot_ms = 200;
	judge_twice(4, start_ms);
	outlier_proved(&outliers[2], start_ms + 20000);
	CU_ASSERT_FALSE(outlier_is_ejected(&outliers[2], start_ms + 16000));
	judge_twice(4, again_ms);
	CU_ASSERT_TRUE(outlier_is_ejected(&outliers[2],
	    again_ms + OUTLIER_EJECT_MS));
}

static const struct suite_test tests[] = {
	{ "a brief stall ejects nothing", brief_stall_ejects_nothing },
	{ "a slow backend is ejected and later returns",
	    slow_backend_ejected_and_later_returns },
	{ "a backend that fails more than others is ejected",
	    backend_that_fails_more_than_others_ejected },
	{ "fast or barely sampled backends are not outliers",
	    fast_or_barely_sampled_backends_not_outliers },
	{ "all backends are used when few remain",
	    all_backends_used_when_few_remain },
	{ "most backends always stay in service",
	    most_backends_always_stay_in_service },
	{ "a canary keeps the back-off", canary_keeps_the_back_off },
};

SUITE_MAIN("schedule outlier", tests)
