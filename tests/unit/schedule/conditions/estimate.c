/* Estimates of times and costs: speed.c, balance.c and delay.c. */
#include "schedule/delay.h"
#include "tests/unit/schedule/conditions/scene.h"

static struct route_speed speed;
static struct speed_response response;

static void
bounds_rise_at_once_and_fade_slowly(void)
{
	speed = (struct route_speed){ .slowest = 1000 };
	speed_add_first_byte(&speed, false, 100, 1100);
	CHECK(1000, speed.bounds[false].rest_ms);
	speed_add_first_byte(&speed, false, 180, 9000);
	CHECK(2700, speed.bounds[false].took_ms);
	CHECK(110, speed.bounds[false].prompt_tokens);
	speed_add_first_byte(&speed, false, 110, 1100);
	CHECK(2600, speed.bounds[false].took_ms);
	speed_add_first_byte(&speed, true, 0, 6500);
	speed_add_first_byte(&speed, true, 0, 100);
	CHECK(6400, speed.bounds[true].took_ms);

	speed.bounds[false] = (struct speed_bound){ 3000, 100, 1000 };
	speed.load_ms = 70;
	CHECK(3200, speed_wait_ms(&speed, SPEED_AVOID, false, 100));
	CHECK(16470, speed_wait_ms(&speed, SPEED_MOVE, false, 100));
	CHECK(9000, speed_overdue_ms(&speed, false, 50, 3));
	CHECK(9600, speed_overdue_ms(&speed, false, 300, 3));
}

static void
old_prompt_samples_lose_weight(void)
{
	speed = (struct route_speed){ .costs[false] = { 10, 1 } };
	speed_add_prompt(&speed, true, 0, 0, SPEED_STALE_MS);
	CHECK(1, speed.costs[false].tokens);
	speed_add_prompt(&speed, true, 0, 0, 2 * SPEED_STALE_MS + 1);
	CHECK(0.25, speed.costs[false].tokens);
	speed_add_prompt(&speed, false, 1, 2, 4 * SPEED_STALE_MS);
	CHECK(1.2375, speed.costs[false].tokens);
	CHECK(4.375, speed.costs[false].ms);

	speed_add_prompt_rate(&speed, 50, NOW);
	speed_add_prompt_rate(&speed, 0, NOW);
	speed_add_prompt_rate(&speed, 90, NOW + HOUR_MS / 2);
	speed_add_prompt_rate(&speed, 95, NOW + HOUR_MS - 1);
	CHECK(50, speed_slowest_prompt_rate(&speed));
	speed_add_prompt_rate(&speed, 99, NOW + HOUR_MS);
	CHECK(90, speed_slowest_prompt_rate(&speed));
}

static void
stream_of_four_tokens(void)
{
	speed = (struct route_speed){ .token_ms = 10, .alone_token_ms = 10,
		.token_at_ms = NOW - SPEED_STALE_MS + 1 };
	response = (struct speed_response){ .tokens = 4, .generation_ms = 60,
		.streaming = true, .alone = true };
}

static double
measured_token_ms(void)
{
	return speed_add_response(&speed, &response, NOW);
}

static void
time_per_token_needs_enough_tokens(void)
{
	BASELINE(20, stream_of_four_tokens, measured_token_ms);
	CHECK(12, speed.token_ms);
	VARY(20, speed.token_at_ms--);
	CHECK(20, speed.token_ms);
	VARY(20, response.streaming = false);
	CHECK(10, speed.token_ms);
	VARY(60, response.tokens = 2);
	CHECK(10, speed.token_ms);
	VARY(0, response.tokens = 1);
	VARY(1, response.generation_ms = 3);
	VARY(0, response.generation_ms = 2);
	CHECK(10, speed.alone_token_ms);
}

static struct candidate home, rival;
static struct balance balance;

/* The rival's cost is 100 ms, and the home's is 160 ms. */
static void
cached_prompt(void)
{
	home = (struct candidate){ .id = 1, .limit = 4, .loaded = true,
		.wait_ms = 100, .prompt_ms = 59, .tpot_ms = 1, .token_ms = 1 };
	rival = home;
	rival.id = 2;
	rival.wait_ms = 40;
	balance = (struct balance){ .affinity = 7, .cached_at = 1 };
}

static double
chooses_home(void)
{
	struct candidate list[] = { rival, home };
	enum balance_reason reason;

	return list[balance_choose(list, 2, &balance, &reason)].id == home.id;
}

static void
cache_is_worth_some_delay(void)
{
	BASELINE(true, cached_prompt, chooses_home);
	VARY(false, home.wait_ms++);
	VARY(false, home.prompt_ms++);
	VARY(false, home.tpot_ms = 2);
	VARY(false, home.lags = true);
	VARY(true, home.tpot_ms = 0);
	VARY(false, home.tpot_ms = 0, home.token_ms = 2);
	VARY(true, home.tpot_ms = 100, home.wait_ms = 95);
	VARY(false, home.tpot_ms = 100, home.wait_ms = 96);
	VARY(false, balance.tokens = 2, home.tpot_ms = 100, home.wait_ms = 95);

	/* The prompt also delays the response that is running. */
	VARY(true, home.load = 1, home.wait_ms = 75);
	VARY(false, home.load = 1, home.wait_ms = 76);
	VARY(true, home.load = 1, home.tpot_ms = 100, home.wait_ms = 65);
	VARY(false, home.load = 1, home.tpot_ms = 100, home.wait_ms = 66);

	/* A chat tolerates a further 100 ms. */
	VARY(true, balance.stays_at = 1, home.wait_ms = 200);
	VARY(false, balance.stays_at = 1, home.wait_ms = 201);
	VARY(true, balance.stays_at = 1, home.wait_ms = 900, home.token_ms = 0);
	VARY(true, balance.stays_at = 1, home.wait_ms = 900,
	    balance.roams = true);
}

/* The policy hashes prompts, and this prompt's hash prefers the home. */
static void
hashed_prompt(void)
{
	cached_prompt();
	balance.policy = SCHEDULE_LEAST_LOADED;
	while (!chooses_home() && balance.affinity < 99)
		balance.affinity++;
	home.limit = rival.limit = 20;
	home.load = 5;
	rival.load = 2;
}

static void
hash_is_ignored_above_fair_share(void)
{
	BASELINE(true, hashed_prompt, chooses_home);
	VARY(false, home.load++);
	VARY(false, home.draws = SCHEDULE_DRAWS_CHATS);
	VARY(true, home.draws = SCHEDULE_DRAWS_CHATS, balance.stays_at = 1,
	    home.token_ms = 0);
	VARY(false, home.draws = SCHEDULE_DRAWS_NONE, balance.stays_at = 1,
	    home.token_ms = 0);
	VARY(false, balance.affinity = 0);
	VARY(false, balance.spreads = true);
	VARY(true, balance.spreads = true, rival.load = 5,
	    rival.loaded = false);
}

static struct delay_facts facts;
static struct delay_baseline baseline;
static struct delay_verdict verdict;

/* A prompt of 1000 tokens and 100 output tokens take their normal 3 s. */
static void
normal_stream(void)
{
	baseline = (struct delay_baseline){ .token_ms = 20,
		.prompt_token_ms = 1 };
	facts = (struct delay_facts){ .backend_ms = 3000, .first_ms = 1000,
		.prompt_tokens = 1000, .tokens = 100, .complete = true };
}

static double
main_cause(void)
{
	facts.total_ms = facts.wait_ms + facts.upload_ms + facts.backend_ms;
	verdict = delay_judge(&facts, &baseline);
	return verdict.cause;
}

#define CHECK_TIME(expected, CAUSE)					\
	CHECK(expected, verdict.ms[DROVER_DELAY_##CAUSE])

static void
time_before_output_is_divided(void)
{
	BASELINE(DROVER_DELAY_PROMPT, normal_stream, main_cause);
	CHECK_TIME(1000, PROMPT);
	CHECK_TIME(0, UNKNOWN);
	VARY(DROVER_DELAY_PROMPT, facts.first_ms = 0);
	CHECK_TIME(1000, PROMPT);
	VARY(DROVER_DELAY_PROMPT, facts.first_ms = 0,
	    facts.report.generation_ms = 2200);
	CHECK_TIME(800, PROMPT);
	VARY(DROVER_DELAY_PROMPT, facts.prompt_tokens = 128);
	VARY(DROVER_DELAY_UNKNOWN, facts.prompt_tokens = 127);
	VARY(DROVER_DELAY_UNKNOWN, facts.prompt_tokens = 127,
	    facts.report.prompt_ms = 900);
	CHECK_TIME(1000, UNKNOWN);
	VARY(DROVER_DELAY_PROMPT, facts.first_ms = 500);
	VARY(DROVER_DELAY_NONE, facts.first_ms = 499);
	VARY(DROVER_DELAY_PROMPT, facts.report.prompt_ms = 501);
	CHECK_TIME(499, UNKNOWN);
	VARY(DROVER_DELAY_UNKNOWN, facts.report.prompt_ms = 500);

	VARY(DROVER_DELAY_LOAD, facts.loading_ms = 600);
	CHECK_TIME(400, PROMPT);
	VARY(DROVER_DELAY_LOAD, facts.report.load_ms = 700);
	CHECK_TIME(700, LOAD);
	VARY(DROVER_DELAY_LOAD, facts.cold = true,
	    facts.report.prompt_ms = 200);
	CHECK_TIME(800, LOAD);
	VARY(DROVER_DELAY_LOAD, facts.cold = true, facts.prompt_tokens = 300);
	CHECK_TIME(700, LOAD);

	VARY(DROVER_DELAY_QUEUE, facts.ahead = 1, facts.prompt_tokens = 300,
	    facts.wait_ms = 50);
	CHECK_TIME(750, QUEUE);
	CHECK(700, verdict.backend_wait_ms);
	VARY(DROVER_DELAY_UNKNOWN, facts.ahead = 1,
	    baseline.prompt_token_ms = 0);
	VARY(DROVER_DELAY_UNKNOWN, facts.ahead = 1, facts.prompt_tokens = 300,
	    facts.first_ms = 0);
	VARY(DROVER_DELAY_CLIENT, facts.upload_ms = 800, facts.paused_ms = 400);
	CHECK_TIME(1200, CLIENT);

	/* The repeated part of the prompt was processed again. */
	VARY(DROVER_DELAY_CACHE, facts.repeated = 0.75f);
	CHECK_TIME(250, PROMPT);
	VARY(DROVER_DELAY_PROMPT, facts.repeated = 0.75f, facts.first_ms = 500);
	VARY(DROVER_DELAY_CACHE, facts.repeated = 0.75f, facts.first_ms = 500,
	    facts.moved = true);
	VARY(DROVER_DELAY_UNKNOWN, facts.repeated = 0.75f,
	    baseline.prompt_token_ms = 0);
	VARY(DROVER_DELAY_CACHE, facts.repeated = 0.75f,
	    facts.report.cached = 374);
	VARY(DROVER_DELAY_PROMPT, facts.repeated = 0.75f,
	    facts.report.cached = 375);
}

static void
throttled_stream(void)
{
	normal_stream();
	facts.first_ms = 400;
	facts.backend_ms = 4400;
	facts.conditions = 1u << DROVER_DELAY_THERMAL;
}

static void
condition_is_blamed_for_slowdown(void)
{
	BASELINE(DROVER_DELAY_THERMAL, throttled_stream, main_cause);
	CHECK_TIME(2200, THERMAL);
	CHECK_TIME(200, PROMPT);
	VARY(DROVER_DELAY_THERMAL, facts.prompt_tokens = 100);
	CHECK_TIME(2200, THERMAL);
	VARY(DROVER_DELAY_THERMAL, facts.prompt_tokens = 100,
	    facts.first_ms = 0);
	CHECK_TIME(2400, THERMAL);
	VARY(DROVER_DELAY_NONE, facts.backend_ms = 3400);
	VARY(DROVER_DELAY_GPU, facts.conditions = 1u << DROVER_DELAY_GPU);
	VARY(DROVER_DELAY_UNKNOWN, facts.conditions = 1u << DROVER_DELAY_GPU,
	    facts.ahead = 1);

	/* Without a baseline, a harmful condition is blamed for all output. */
	VARY(DROVER_DELAY_THERMAL, baseline.token_ms = 0);
	CHECK_TIME(4000, THERMAL);
	VARY(DROVER_DELAY_THERMAL, baseline.token_ms = 0, facts.first_ms = 50,
	    facts.backend_ms = 550);
	VARY(DROVER_DELAY_UNKNOWN, baseline.token_ms = 0, facts.first_ms = 50,
	    facts.backend_ms = 549);
}

static double
learned_token_ms(void)
{
	(void)main_cause();
	return verdict.baseline.token_ms;
}

static void
faster_stream(void)
{
	normal_stream();
	facts.first_ms = 500;
	facts.backend_ms = 1500;
}

static void
baseline_follows_faster_speed_quickly(void)
{
	BASELINE(15, faster_stream, learned_token_ms);
	CHECK(0.9, verdict.baseline.prompt_token_ms);
	VARY(10, baseline.token_ms = 0);
	VARY(20.5, facts.backend_ms = 3500);
	VARY(21, facts.backend_ms = 90000);
	VARY(21, facts.tokens = 8);
	VARY(20, facts.tokens = 7);
	VARY(20, facts.complete = false);
	VARY(20, facts.paused_ms = 1);
	VARY(15, facts.repeated = 0.5f);
	CHECK(1, verdict.baseline.prompt_token_ms);
	VARY(15, facts.prompt_tokens = 100);
	CHECK(1, verdict.baseline.prompt_token_ms);
	VARY(20, facts.conditions = 1u << DROVER_DELAY_THERMAL);
	VARY(10, baseline.conditions = 1u << DROVER_DELAY_THERMAL);
	VARY(10, facts.conditions = 1u << DROVER_DELAY_THERMAL,
	    baseline.token_ms = 0);
	VARY(17.5, facts.first_ms = 0, facts.prompt_tokens = 127);
	VARY(20, facts.first_ms = 0, facts.prompt_tokens = 128);
	VARY(20, facts.first_ms = 0, facts.prompt_tokens = 127,
	    facts.cold = true);
}

const struct suite_test estimate_tests[] = {
	{ "bounds rise at once and fade slowly",
	    bounds_rise_at_once_and_fade_slowly },
	{ "old prompt samples lose weight", old_prompt_samples_lose_weight },
	{ "a time per token needs enough tokens",
	    time_per_token_needs_enough_tokens },
	{ "a cache is worth some delay", cache_is_worth_some_delay },
	{ "a hash is ignored above the fair share",
	    hash_is_ignored_above_fair_share },
	{ "the time before the output is divided",
	    time_before_output_is_divided },
	{ "a condition is blamed for a slowdown",
	    condition_is_blamed_for_slowdown },
	{ "the baseline follows a faster speed quickly",
	    baseline_follows_faster_speed_quickly },
	{ NULL, NULL }
};
