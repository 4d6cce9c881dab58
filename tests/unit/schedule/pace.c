/* Tests of waiting for the running responses of a compute-bound server. */
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

#define PROMPT_MS	2000
#define TOKEN_MS	40
#define TOKENS		20	/* of a response that bed_end() reports */
/* The prompt tokens that each kind of server processes in PROMPT_MS. */
#define CPU_TOKENS	200
#define GPU_TOKENS	20000

static struct bed bed;
static struct ticket running, next;

static enum ticket_state
submit(struct ticket *ticket, uint32_t prompt_tokens)
{
	*ticket = bed_ticket();
	ticket->affinity = (uint64_t)bed.now_ms;
	ticket->prompt_tokens = prompt_tokens;
	return bed_ask(&bed, ticket);
}

/* Serve one request, and leave a second one generating. */
static void
set_up(uint32_t prompt_tokens, bool reports_speed)
{
	bed_make(&bed, 1);
	(void)submit(&running, prompt_tokens);
	ticket_began(bed.schedule, &running, bed.now_ms += PROMPT_MS);
	bed.now_ms += (TOKENS - 1) * TOKEN_MS;
	if (reports_speed)
		running.report.prompt_speed =
		    1000.0f * (float)prompt_tokens / PROMPT_MS;
	(void)bed_end(&bed, &running, TICKET_DONE, false);
	CU_ASSERT_EQUAL(submit(&running, prompt_tokens), TICKET_RUNS);
	ticket_began(bed.schedule, &running, bed.now_ms += PROMPT_MS);
}

static void
tear_down(void)
{
	(void)bed_end(&bed, &next, TICKET_LEFT, false);
	(void)bed_end(&bed, &running, TICKET_LEFT, false);
	bed_free(&bed);
}

static void
long_prompt_waits_for_short_response(void)
{
	set_up(CPU_TOKENS, true);
	CU_ASSERT_EQUAL(submit(&next, CPU_TOKENS), TICKET_WAITS);
	(void)bed_end(&bed, &running, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &next);
	CU_ASSERT_EQUAL(next.state, TICKET_RUNS);
	tear_down();
}

static void
wait_for_long_response_is_bounded(void)
{
	set_up(CPU_TOKENS, true);
	(void)submit(&next, CPU_TOKENS);
	bed.now_ms += PROMPT_MS;
	CU_ASSERT_EQUAL(schedule_wake_ms(bed.schedule), bed.now_ms);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &next);
	CU_ASSERT_EQUAL(next.state, TICKET_RUNS);
	tear_down();
}

static void
short_prompt_joins_batch(void)
{
	set_up(CPU_TOKENS, true);
	CU_ASSERT_EQUAL(submit(&next, CPU_TOKENS / 10), TICKET_RUNS);
	tear_down();
}

static void
gpu_keeps_batching(void)
{
	set_up(GPU_TOKENS, true);
	CU_ASSERT_EQUAL(submit(&next, GPU_TOKENS), TICKET_RUNS);
	tear_down();
}

/* A gateway can have late first tokens, and yet work in parallel. */
static void
latency_alone_causes_no_wait(void)
{
	set_up(CPU_TOKENS, false);
	CU_ASSERT_EQUAL(submit(&next, CPU_TOKENS), TICKET_RUNS);
	tear_down();
}

static const struct suite_test tests[] = {
	{ "a long prompt waits for a short response",
	    long_prompt_waits_for_short_response },
	{ "the wait for a long response is bounded",
	    wait_for_long_response_is_bounded },
	{ "a short prompt joins the batch", short_prompt_joins_batch },
	{ "a GPU keeps batching", gpu_keeps_batching },
	{ "latency alone causes no wait", latency_alone_causes_no_wait },
};

SUITE_MAIN("schedule pace", tests)
