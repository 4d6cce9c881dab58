/* Check which cause is named for a slow request. */
#include "schedule/delay.h"
#include "tests/unit/suite.h"

#define WITH(NAME)	(1u << DROVER_DELAY_##NAME)
/* A stream of 100 tokens, which normally take 2 s. */
#define STREAM(first, generation)					\
	.first_ms = (first), .backend_ms = (first) + (generation),	\
	.tokens = 100, .complete = true
#define EXPECT(NAME, baseline, ...)					\
	CU_ASSERT_EQUAL(judge((struct delay_facts){ __VA_ARGS__ },	\
	    (baseline)).cause, DROVER_DELAY_##NAME)

static const struct delay_baseline known = { 20, 1, 0 }, none = { 0, 0, 0 };

static struct delay_verdict
judge(struct delay_facts facts, struct delay_baseline baseline)
{
	struct delay_verdict verdict;
	float sum = 0;

	facts.total_ms = facts.wait_ms + facts.retry_ms + facts.upload_ms +
	    facts.resumed_ms + facts.backend_ms;
	verdict = delay_judge(&facts, &baseline);
	for (int i = 0; i < DELAY_CAUSES; i++) {
		CU_ASSERT(verdict.ms[i] >= 0);
		sum += verdict.ms[i];
	}
	CU_ASSERT(sum <= facts.total_ms + 1);
	return verdict;
}

static void
each_cause_is_named(void)
{
	EXPECT(QUEUE, known, STREAM(50, 2000), .wait_ms = 900);
	EXPECT(NONE, known, STREAM(50, 500), .resumed_ms = 1500);
	EXPECT(RETRY, known, STREAM(50, 500), .resumed_ms = 1500,
	    .retry_ms = 900);
	EXPECT(QUEUE, known, STREAM(900, 2000), .ahead = 1);
	EXPECT(LOAD, none, STREAM(900, 2000), .cold = true);
	EXPECT(LOAD, known, STREAM(900, 2000), .report.load_ms = 850);
	EXPECT(PROMPT, known, STREAM(900, 2000), .prompt_tokens = 900);
	EXPECT(CACHE, known, STREAM(900, 2000), .prompt_tokens = 900,
	    .repeated = 0.9f);
	EXPECT(RETRY, known, STREAM(50, 2000), .retry_ms = 900);
	EXPECT(CPU, known, STREAM(50, 6000), .conditions = WITH(CPU));
	EXPECT(CPU, none, STREAM(50, 6000), .conditions = WITH(CPU));
	EXPECT(THERMAL, known, STREAM(50, 6000), .conditions = WITH(THERMAL));
	EXPECT(GPU, known, STREAM(50, 6000), .conditions = WITH(GPU));
	EXPECT(CLIENT, known, STREAM(50, 6000), .paused_ms = 4000);
}

static void
waits_around_a_load_are_not_loads(void)
{
	EXPECT(QUEUE, none, STREAM(50000, 2000), .cold = true, .ahead = 1,
	    .loaded_ms = 1500);
	EXPECT(LOAD, none, STREAM(50000, 2000), .cold = true, .ahead = 1,
	    .loaded_ms = 49000);
	EXPECT(LOAD, none, STREAM(50000, 2000), .cold = true,
	    .loaded_ms = 1500);
	EXPECT(QUEUE, none, STREAM(50000, 2000), .cold = true,
	    .report.load_ms = 49900, .blocked_ms = 49000);
	EXPECT(LOAD, none, STREAM(50000, 2000), .cold = true,
	    .report.load_ms = 49900, .blocked_ms = 4000);
	EXPECT(UNKNOWN, known, STREAM(900, 2000), .report.load_ms = 850,
	    .used_last = true);
	EXPECT(LOAD, known, STREAM(9000, 2000), .report.load_ms = 8500,
	    .used_last = true);
}

static void
coincidences_are_not_blamed(void)
{
	const struct delay_baseline desktop = { 20, 1, WITH(GPU) };

	EXPECT(NONE, known, STREAM(50, 2500), .conditions = WITH(THERMAL));
	EXPECT(UNKNOWN, known, STREAM(3000, 2000), .conditions = WITH(THERMAL));
	EXPECT(UNKNOWN, known, STREAM(50, 6000), .wait_ms = 900);
	EXPECT(UNKNOWN, none, STREAM(50, 6000), .conditions = WITH(GPU));
	EXPECT(UNKNOWN, desktop, STREAM(50, 6000), .conditions = WITH(GPU));
	EXPECT(UNKNOWN, known, STREAM(50, 6000), .conditions = WITH(GPU),
	    .ahead = 3);
	EXPECT(PROMPT, known, STREAM(900, 2000), .prompt_tokens = 900,
	    .repeated = 0.6f, .report.cached = 540);
}

static void
miss_can_be_faster_than_baseline(void)
{
	EXPECT(CACHE, known, STREAM(2400, 2000), .prompt_tokens = 7800,
	    .repeated = 0.99f);
	EXPECT(PROMPT, known, STREAM(2400, 2000), .prompt_tokens = 7800,
	    .repeated = 0.8f);
	EXPECT(UNKNOWN, known, STREAM(2400, 2000), .prompt_tokens = 7800,
	    .repeated = 0.99f, .ahead = 1, .slot_ms = 200);
	EXPECT(CACHE, known, STREAM(2400, 2000), .prompt_tokens = 7800,
	    .repeated = 0.99f, .ahead = 1, .slot_ms = 1200);
	EXPECT(UNKNOWN, known, STREAM(900, 2000), .prompt_tokens = 7800,
	    .repeated = 0.99f);
	EXPECT(UNKNOWN, none, STREAM(9000, 2000), .prompt_tokens = 7800,
	    .repeated = 0.9f);
}

static void
lasting_condition_is_not_learned(void)
{
	struct delay_verdict verdict = { .baseline = known };

	for (int i = 0; i < 200; i++)
		verdict = judge((struct delay_facts){ STREAM(50, 6000),
		    .conditions = WITH(THERMAL) }, verdict.baseline);
	CU_ASSERT_EQUAL(verdict.cause, DROVER_DELAY_THERMAL);
	CU_ASSERT_DOUBLE_EQUAL(verdict.ms[DROVER_DELAY_THERMAL], 4000, 50);
}

/* Without a stream, only a short or normal generation time can be deducted. */
static void
non_streaming_response_is_split_if_possible(void)
{
	EXPECT(LOAD, none, .backend_ms = 3000, .complete = true, .cold = true,
	    .tokens = 7);
	EXPECT(UNKNOWN, none, .backend_ms = 3000, .complete = true,
	    .cold = true, .tokens = 8);
	EXPECT(LOAD, known, .backend_ms = 3000, .complete = true, .cold = true,
	    .tokens = 8);
	EXPECT(LOAD, none, .backend_ms = 3000, .complete = true, .cold = true,
	    .tokens = 8, .report.generation_ms = 200);
	EXPECT(UNKNOWN, known, .backend_ms = 9000, .complete = true,
	    .tokens = 100, .prompt_tokens = 200);
	EXPECT(PROMPT, known, .backend_ms = 9000, .complete = true,
	    .tokens = 100, .prompt_tokens = 7000);
	EXPECT(UNKNOWN, (struct delay_baseline){ .token_ms = 20 },
	    .backend_ms = 9000, .complete = true, .tokens = 100,
	    .prompt_tokens = 7000);
	EXPECT(UNKNOWN, (struct delay_baseline){ .token_ms = 20 },
	    .backend_ms = 60000, .complete = true, .tokens = 100,
	    .prompt_tokens = 200);
	/* Generation is slow, and the prompt is or may be in the cache. */
	EXPECT(UNKNOWN, known, .backend_ms = 9000, .complete = true,
	    .tokens = 100, .prompt_tokens = 7000, .report.cached = 6900);
	EXPECT(UNKNOWN, known, .backend_ms = 9000, .complete = true,
	    .tokens = 100, .prompt_tokens = 7000, .repeated = 0.95f);
	EXPECT(CACHE, known, .backend_ms = 9000, .complete = true,
	    .tokens = 100, .prompt_tokens = 7000, .repeated = 0.95f,
	    .moved = true);
}

static void
a_first_generation_loses_no_time(void)
{
	struct delay_verdict verdict = judge((struct delay_facts){
	    STREAM(50, 6000) }, none);

	CU_ASSERT_TRUE(verdict.unrated);
	CU_ASSERT_EQUAL(verdict.ms[DROVER_DELAY_UNKNOWN], 0);
}

static const struct suite_test tests[] = {
	{ "a first generation loses no time",
	    a_first_generation_loses_no_time },
	{ "each cause is named", each_cause_is_named },
	{ "waits around a load are not loads",
	    waits_around_a_load_are_not_loads },
	{ "coincidences are not blamed", coincidences_are_not_blamed },
	{ "a miss can be faster than the baseline",
	    miss_can_be_faster_than_baseline },
	{ "a lasting condition is not learned",
	    lasting_condition_is_not_learned },
	{ "a non-streaming response is split if possible",
	    non_streaming_response_is_split_if_possible },
};

SUITE_MAIN("schedule-delay", tests)
