/* The small policies: blame, breakers, retries, outliers and chat homes. */
#include "tests/unit/schedule/conditions/scene.h"

#include "schedule/chat_home.h"

static void
blame_remembers_the_longest_prompt_of_recent_shapes(void)
{
	struct blame blame = { 0 };

	CHECK(true, blame_is_able(&blame, 1, 100));
	CHECK(false, blame_knows(&blame, 1, 100));
	blame_answered(&blame, 0, 100);
	CHECK(false, blame_knows(&blame, 0, 100));
	blame_answered(&blame, 1, 400);
	blame_answered(&blame, 1, 100);
	CHECK(true, blame_knows(&blame, 1, 564));
	CHECK(false, blame_knows(&blame, 1, 565));
	CHECK(false, blame_knows(&blame, 0, 1));
	CHECK(false, blame_knows(&blame, 2, 1));
	blame_answered(&blame, 1, 800);
	for (uint64_t shape = 2; shape <= BLAME_SHAPES; shape++)
		blame_answered(&blame, shape, 4);
	CHECK(true, blame_knows(&blame, 1, 1064));
	blame_answered(&blame, BLAME_SHAPES + 1, 4);
	CHECK(false, blame_knows(&blame, 1, 1));
	CHECK(true, blame_knows(&blame, 2, 69));
	CHECK(false, blame_knows(&blame, BLAME_SHAPES + 1, 70));
}

static void
errors_of_two_callers_blame_the_backend(void)
{
	static const int pauses_ms[] = { 0, 40, 80, 160, 320, 640, 1280, 1280 };
	struct blame blame = { 0 };

	CHECK(false, blame_error(&blame, 1, 1, 7));
	CHECK(false, blame_error(&blame, 1, 1, 8));
	blame_answered(&blame, 1, 1);
	CHECK(false, blame_error(&blame, 1, 1, 7));
	CHECK(false, blame_error(&blame, 1, 1, 7));
	CHECK(false, blame_error(&blame, 2, 1, 8));
	CHECK(true, blame_error(&blame, 1, 1, 8));
	for (size_t i = 0; i < ARRAY_SIZE(pauses_ms); i++)
		CHECK(pauses_ms[i], blame_pause_ms(&blame, 1, 1));
	CHECK(0, blame_pause_ms(&blame, 2, 1));
	blame_answered(&blame, 0, 1);
	CHECK(false, blame_error(&blame, 1, 1, 7));
	CHECK(0, blame_pause_ms(&blame, 1, 1));
}

static struct breaker breaker;
static struct breaker_rules rules;
static int64_t clock_now_ms;

static void
closed_breaker(void)
{
	breaker = (struct breaker){ 0 };
	rules = (struct breaker_rules){ .failures = 5, .reset_ms = 5000 };
	clock_now_ms = NOW;
}

/* "g" is good, "b" bad, "u" unreached, "n" neutral, and "." one second. */
static void
play(const char *events)
{
	static const char letters[] = { [BREAKER_GOOD] = 'g',
		[BREAKER_BAD] = 'b', [BREAKER_UNREACHED] = 'u',
		[BREAKER_NEUTRAL] = 'n', '\0' };

	for (; *events != '\0'; events++)
		if (*events == '.')
			clock_now_ms += MS_PER_S;
		else
			breaker_record(&breaker, &rules, (enum breaker_event)
			    (strchr(letters, *events) - letters),
			    breaker_admit(&breaker), 4, clock_now_ms, 512);
}

static double
open_ms(void)
{
	return breaker.open ? (double)(breaker.until_ms - clock_now_ms) : -1;
}

/* Return how many requests may run at once, up to 9. */
static double
concurrency(void)
{
	unsigned int count = 0;

	for (; count < 9 && breaker_allows(&breaker, &rules, count,
	    clock_now_ms); count++)
		(void)breaker_admit(&breaker);
	return count;
}

static void
a_breaker_opens_for_longer_each_time(void)
{
	BASELINE(-1, closed_breaker, open_ms);
	VARY(-1, play("bbbbn"));
	VARY(2000, play("bbbbb"));
	VARY(-1, play("uubu"));
	VARY(-1, play("uugu"));
	VARY(2000, play("uuu"));
	VARY(-1, play("gbgbgbb"));
	VARY(2000, play("gbgbgbgb"));
	VARY(-1, play("ggbgbgbgb"));
	VARY(2000, play("g.........bgbgbgb"));
	VARY(-1, play("g..........bgbgbgb"));
	VARY(1000, play("uuu.g"));
	VARY(0, play("uuu..n"));
	VARY(4000, play("uuu..b"));
	CHECK(NOW, breaker.since_ms);
	VARY(5000, play("uuu..b....b"));
	VARY(4000, play("uuu..gb"));
	VARY(2000, play("uuu..gggguuu"));
	VARY(2000, play("uuu"), breaker_proved(&breaker, NOW, NOW));
	VARY(-1, play("uuu"), breaker_proved(&breaker, NOW + 1, NOW + 1));
	VARY(2000, play("uuu"), breaker_reset(&breaker, NOW), play("uuu"));
	VARY(-1, play("uuu"), rules.failures = 0, play("b"));
}

static void
a_breaker_closes_through_trials_and_a_ramp(void)
{
	BASELINE(9, closed_breaker, concurrency);
	VARY(0, play("uuu."));
	VARY(9, play("uuu"), rules.failures = 0);
	VARY(1, play("uuu.."));
	VARY(2, play("uuu.."), rules.trials = 2);
	VARY(1, play("uuu..n"));
	VARY(1, play("uuu..g"));
	VARY(2, play("uuu..gg"));
	VARY(2, play("uuu..ggg"));
	VARY(1, play("uuu..gggb"));
	CHECK(false, breaker_plain(&breaker));
	VARY(9, play("uuu..gggg"));
	CHECK(true, breaker_plain(&breaker));
	VARY(9, play("uuu"), breaker_reset(&breaker, NOW));
}

static bool
may_retry(float credit, float good, float bad, bool idle)
{
	struct retry retry = { .credit = credit, .good = good, .bad = bad,
		.at_ms = NOW, .seen = true };

	return retry_spend(&retry, 100, idle, NOW);
}

static void
retries_need_credit_and_successes(void)
{
	struct retry retry = { 0 };

	CHECK(true, may_retry(100, 0, 3, false));
	CHECK(false, may_retry(99, 0, 0, false));
	CHECK(false, may_retry(100, 3, 4, false));
	CHECK(true, may_retry(100, 4, 4, false));
	CHECK(true, may_retry(0, 0, 15, true));
	CHECK(false, may_retry(100, 0, 16, true));
	retry_earn(&retry, 100, NOW);
	retry_earn(&retry, 200, NOW);
	CHECK(530, retry.credit);
	CHECK(110, retry.mean);
	CHECK(true, retry_spend(&retry, 600, true, NOW));
	CHECK(0, retry.credit);
	retry_record(&retry, true, NOW);
	CHECK(true, retry_spend(&retry, 300, false, NOW + RETRY_MEMORY_MS));
	CHECK(550 * (1 - exp(-1)) - 300, retry.credit);
	retry_record(&retry, false, NOW + 2 * RETRY_MEMORY_MS);
	CHECK(exp(-2), retry.good);
	retry_earn(&retry, 100, NOW + 3 * RETRY_MEMORY_MS);
	CHECK(exp(-1), retry.bad);
}

static struct outlier outliers[6];
static struct outlier_peer peers[6];
static size_t peer_count;
static bool panics;

static void
one_failing_peer(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(peers); i++) {
		outliers[i] = (struct outlier){ 0 };
		peers[i] = (struct outlier_peer){ &outliers[i], 100, i == 0,
			OUTLIER_SAMPLES_MIN, true };
	}
	peer_count = 3;
}

static double
ejection_ms(void)
{
	panics = outlier_judge(peers, peer_count, 0, NOW);
	return (double)MAX(outliers[0].until_ms - NOW, 0);
}

static void
make_slow(double tpot_ms, uint32_t later)
{
	peers[0].failures = 0;
	peers[0].tpot_ms = tpot_ms;
	outliers[0] = (struct outlier){ .suspected_ms = 1, .later = later };
}

static void
an_outlier_differs_from_enough_peers(void)
{
	const int64_t step_ms = OUTLIER_EJECT_MS, max_ms = OUTLIER_EJECT_MAX_MS;

	BASELINE(step_ms, one_failing_peer, ejection_ms);
	CHECK(false, panics);
	VARY(0, peers[1].samples--);
	VARY(0, peers[0].failures = 0.29);
	VARY(step_ms, peers[0].failures = 0.30);
	VARY(0, make_slow(129, OUTLIER_CONFIRMATIONS));
	VARY(step_ms, make_slow(130, OUTLIER_CONFIRMATIONS));
	VARY(0, make_slow(130, OUTLIER_CONFIRMATIONS - 1));
	VARY(0, peer_count = 4, outliers[1].until_ms = NOW + 1);
	VARY(step_ms, peer_count = 5, outliers[1].until_ms = NOW + 1);
	VARY(step_ms, peer_count = 4, peers[1].ready = false);
	CHECK(false, panics);
	VARY(step_ms, peers[1].ready = false);
	CHECK(true, panics);
	VARY(2 * step_ms, outliers[0] = (struct outlier){ .times = 1,
	    .until_ms = NOW - max_ms });
	VARY(step_ms, outliers[0] = (struct outlier){ .times = 1,
	    .until_ms = NOW - max_ms - 1 });
	VARY(max_ms, outliers[0] = (struct outlier){ .until_ms = NOW,
	    .times = (uint16_t)(max_ms / step_ms) });
}

static void
a_chat_has_the_home_of_its_latest_turn(void)
{
	struct chat_home home = { .backend = 7, .replies = 2, .tokens = 9 };

	scene_make(2);
	ticket.chat = 5;
	chat = SCHEDULE_CHAT(schedule, &ticket);
	*chat = (struct chat){ .chat = 6, .route = 8, .replies = 9, .runs = 3 };
	CHECK(0, chat_home_get(schedule, 5).backend);
	CHECK(false, chat_home_learn(schedule, &ticket,
	    &(struct chat_home){ .replies = 2 }));
	model->roaming.misses = 4;
	CHECK(true, chat_home_learn(schedule, &ticket, &home));
	CHECK(0, model->roaming.misses);
	CHECK(0, chat->runs);
	CHECK(7, chat_home_get(schedule, 5).backend);
	CHECK(false, chat_home_learn(schedule, &ticket, &home));
	chat->runs = 3;
	home.replies++;
	CHECK(true, chat_home_learn(schedule, &ticket, &home));
	CHECK(3, chat->runs);
	CHECK(false, chat_home_record(schedule, &ticket, 5, 4));
}

const struct suite_test policy_tests[] = {
	{ "blame remembers the longest prompt of recent shapes",
	    blame_remembers_the_longest_prompt_of_recent_shapes },
	{ "errors of two callers blame the backend",
	    errors_of_two_callers_blame_the_backend },
	{ "a breaker opens for longer each time",
	    a_breaker_opens_for_longer_each_time },
	{ "a breaker closes through trials and a ramp",
	    a_breaker_closes_through_trials_and_a_ramp },
	{ "retries need credit and successes",
	    retries_need_credit_and_successes },
	{ "an outlier differs from enough peers",
	    an_outlier_differs_from_enough_peers },
	{ "a chat has the home of its latest turn",
	    a_chat_has_the_home_of_its_latest_turn },
	{ NULL, NULL },
};
