/* Tests of waiting for the running responses of a compute-bound server. */
#include "schedule/routes.h"
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

#define PROMPT_MS	2000
#define TOKEN_MS	40
#define TOKENS		20	/* of a response that bed_end() reports */
/* The prompt tokens that each kind of server processes in PROMPT_MS. */
#define CPU_TOKENS	200
#define GPU_TOKENS	20000
#define PEER_WAIT_MS	250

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
backlog_starts_no_batch(void)
{
	static struct ticket queued[6];
	const size_t count = sizeof(queued) / sizeof(queued[0]);

	set_up(CPU_TOKENS, true);
	(void)submit(&next, CPU_TOKENS);
	for (size_t i = 0; i < count; i++)
		CU_ASSERT_EQUAL(submit(&queued[i], CPU_TOKENS), TICKET_WAITS);
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	for (size_t i = 0; i < count; i++)
		(void)bed_end(&bed, &queued[i], TICKET_LEFT, false);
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

static enum ticket_state
submit_non_streaming(struct ticket *ticket)
{
	*ticket = bed_ticket();
	ticket->affinity = (uint64_t)bed.now_ms;
	ticket->prompt_tokens = CPU_TOKENS;
	ticket->non_streaming = true;
	return bed_ask(&bed, ticket);
}

static void
end_non_streaming(struct ticket *ticket, int prompt_ms, int token_ms)
{
	bed.now_ms += prompt_ms + (TOKENS - 1) * token_ms;
	ticket->report.prompt_counted = CPU_TOKENS;
	ticket->report.prompt_speed = 1000.0f * CPU_TOKENS / (float)prompt_ms;
	ticket->report.generation_ms = (float)((TOKENS - 1) * token_ms);
	(void)bed_end(&bed, ticket, TICKET_DONE, false);
}

static void
serve_non_streaming(int prompt_ms, int token_ms)
{
	CU_ASSERT_EQUAL(submit_non_streaming(&running), TICKET_RUNS);
	end_non_streaming(&running, prompt_ms, token_ms);
}

/* Return the state of the second of two concurrent requests. */
static enum ticket_state
submit_pair(void)
{
	CU_ASSERT_EQUAL(submit_non_streaming(&running), TICKET_RUNS);
	bed.now_ms++;
	return submit_non_streaming(&next);
}

static void
non_streaming_requests_take_turns(void)
{
	bed_make(&bed, 1);
	serve_non_streaming(PROMPT_MS, TOKEN_MS);
	CU_ASSERT_EQUAL(submit_pair(), TICKET_WAITS);
	end_non_streaming(&running, PROMPT_MS, TOKEN_MS);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &next);
	CU_ASSERT_EQUAL(next.state, TICKET_RUNS);
	tear_down();
}

/* The first prompt of a GPU can be slow, and later ones have an overhead. */
static void
fast_report_ends_turns(void)
{
	bed_make(&bed, 1);
	serve_non_streaming(PROMPT_MS, 10);
	serve_non_streaming(100, 10);
	CU_ASSERT_EQUAL(submit_pair(), TICKET_RUNS);
	tear_down();
}

static void
stalled_response_renews_turns(void)
{
	int i;

	bed_make(&bed, 1);
	for (i = 0; i < 100; i++)
		serve_non_streaming(PROMPT_MS, TOKEN_MS);
	CU_ASSERT_EQUAL(submit_pair(), TICKET_RUNS);
	end_non_streaming(&running, PROMPT_MS, 3 * TOKEN_MS);
	end_non_streaming(&next, PROMPT_MS, TOKEN_MS);
	CU_ASSERT_EQUAL(submit_pair(), TICKET_WAITS);
	tear_down();
}

static enum ticket_state
submit_forwarded(struct ticket *ticket, uint32_t prompt_tokens)
{
	*ticket = bed_ticket();
	ticket->prompt_tokens = prompt_tokens;
	ticket->forwarded = true;
	ticket->pin_backend = running.result.backend;
	ticket->deadline_ms = bed.now_ms + PEER_WAIT_MS;
	return bed_ask(&bed, ticket);
}

static void
forwarded_request_waits_for_cpu(void)
{
	set_up(CPU_TOKENS, true);
	CU_ASSERT_EQUAL(submit_forwarded(&next, CPU_TOKENS), TICKET_WAITS);
	bed.now_ms += 2 * PEER_WAIT_MS;
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	(void)bed_end(&bed, &running, TICKET_DONE, false);
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &next);
	CU_ASSERT_EQUAL(next.state, TICKET_RUNS);
	tear_down();
}

static void
forwarded_request_joins_gpu(void)
{
	set_up(GPU_TOKENS, true);
	CU_ASSERT_EQUAL(submit_forwarded(&next, GPU_TOKENS), TICKET_RUNS);
	tear_down();
}

static void
late_prompt_postpones_the_next(void)
{
	struct ticket first = bed_ticket(), second = bed_ticket();
	const struct sched_route *route;

	bed_make(&bed, 1);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &first), TICKET_RUNS);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &second), TICKET_RUNS);
	ticket_began(bed.schedule, &first, bed.now_ms += 5000);
	route = second.route;
	CU_ASSERT_EQUAL(route->prompts.end_ms, bed.now_ms + second.prompt_ms);
	(void)bed_end(&bed, &first, TICKET_DONE, false);
	(void)bed_end(&bed, &second, TICKET_DONE, false);
	bed_free(&bed);
}

static void
first_tokens_affect_limit_only_with_target(void)
{
	struct ticket ticket;
	const struct sched_route *route;

	for (unsigned int has_target = 0; has_target < 2; has_target++) {
		bed_make(&bed, 1);
		bed.rule.ttft_ms = has_target ? 1000 : 0;
		bed.rule.tpot_ms = 0;
		bed_take(&bed);
		bed.now_ms += 1000;
		ticket = bed_ticket();
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
		ticket_began(bed.schedule, &ticket, bed.now_ms += 5000);
		route = ticket.route;
		CU_ASSERT_EQUAL(route->limits.firsts, has_target);
		(void)bed_end(&bed, &ticket, TICKET_DONE, false);
		bed_free(&bed);
	}
}

static void
slow_client_is_no_speed_sample(void)
{
	struct schedule_replica replica;
	struct schedule_route row;

	bed_make(&bed, 1);
	for (int paused = 0; paused < 2; paused++) {
		running = bed_ticket();
		CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &running), TICKET_RUNS);
		ticket_began(bed.schedule, &running, bed.now_ms += 100);
		bed.now_ms += paused ? 20000 : TOKEN_MS * (TOKENS - 1);
		running.report.client_paused = paused;
		(void)bed_end(&bed, &running, TICKET_DONE, false);
	}
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &row, bed.now_ms));
	CU_ASSERT_DOUBLE_EQUAL(row.tpot_p90, TOKEN_MS, 3);
	CU_ASSERT_FATAL(schedule_replica(bed.schedule, "here", "a", "tiny",
	    &replica));
	CU_ASSERT_DOUBLE_EQUAL(replica.token_ms, TOKEN_MS, 1);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a long prompt waits for a short response",
	    long_prompt_waits_for_short_response },
	{ "the wait for a long response is bounded",
	    wait_for_long_response_is_bounded },
	{ "a backlog starts no batch", backlog_starts_no_batch },
	{ "a short prompt joins the batch", short_prompt_joins_batch },
	{ "a GPU keeps batching", gpu_keeps_batching },
	{ "latency alone causes no wait", latency_alone_causes_no_wait },
	{ "non-streaming requests take turns",
	    non_streaming_requests_take_turns },
	{ "the report of a fast prompt ends the turns",
	    fast_report_ends_turns },
	{ "a stalled response renews the turns",
	    stalled_response_renews_turns },
	{ "a forwarded request waits for a CPU",
	    forwarded_request_waits_for_cpu },
	{ "a forwarded request joins the batch of a GPU",
	    forwarded_request_joins_gpu },
	{ "a late prompt postpones the next", late_prompt_postpones_the_next },
	{ "first tokens affect the limit only with a target",
	    first_tokens_affect_limit_only_with_target },
	{ "a slow client is no speed sample", slow_client_is_no_speed_sample },
};

SUITE_MAIN("schedule pace", tests)
