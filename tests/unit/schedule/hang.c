/* Tests of requests for a model whose backends are all hung. */
#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

static struct bed bed;

/* Set up backends, and serve one 100-token prompt in 100 ms as a baseline. */
static void
begin(size_t backends)
{
	struct ticket ticket = bed_ticket();

	bed_make(&bed, backends);
	ticket.report.prompt_speed = 1000;
	ticket.report.prompt_counted = 100;
	bed_ask(&bed, &ticket);
	bed.now_ms += 100;
	ticket_began(bed.schedule, &ticket, bed.now_ms);
	bed_end(&bed, &ticket, TICKET_DONE, false);
}

static void
hang(size_t backend, enum schedule_hang how)
{
	bed.backends[backend].hang = how;
	bed.backends[backend].unhealthy = how != SCHEDULE_HANGS_NOT;
	bed.backends[backend].silent = how == SCHEDULE_HANGS;
	bed_take(&bed);
}

static bool
is_hung(const struct ticket *ticket)
{
	return bed_refuses(&bed, ticket);
}

static struct ticket
asked(uint32_t prompt_tokens)
{
	struct ticket ticket = bed_ticket();

	ticket.prompt_tokens = prompt_tokens;
	CU_ASSERT_EQUAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	return ticket;
}

static void
requests_fail_quickly_if_all_backends_hang(void)
{
	struct ticket runs[2], waits = bed_ticket();

	begin(1);
	runs[0] = asked(60000);
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 3000;
	runs[1] = asked(100);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 1900;
	CU_ASSERT_FALSE(is_hung(&runs[0]));
	CU_ASSERT_FALSE(schedule_hangs(bed.schedule, "here", "a",
	    bed.now_ms));
	bed.now_ms += 100;
	CU_ASSERT_TRUE(is_hung(&runs[0]));
	CU_ASSERT_TRUE(schedule_hangs(bed.schedule, "here", "a",
	    bed.now_ms));
	CU_ASSERT_FALSE(schedule_hangs(bed.schedule, "here", "b",
	    bed.now_ms));
	/* Each request gets its own grace period. */
	CU_ASSERT_FALSE(is_hung(&runs[1]));
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.now_ms += 3000;
	CU_ASSERT_TRUE(is_hung(&runs[1]));
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &waits);
	CU_ASSERT_EQUAL(waits.state, TICKET_REFUSED);
	CU_ASSERT_EQUAL(bed_end(&bed, &runs[1], TICKET_HUNG, true),
	    TICKET_REFUSED);
	CU_ASSERT_EQUAL(runs[1].result.retry_after_ms, 10000);
	CU_ASSERT_STRING_EQUAL(runs[1].result.why,
	    "no backend that has the model is responding; waited 5.0 s");
	CU_ASSERT_STRING_EQUAL(waits.result.why, runs[1].result.why);
	CU_ASSERT(waits.result.outcome == DROVER_REQUEST_OUTCOME_NO_BACKEND);
	bed_end(&bed, &runs[0], TICKET_HUNG, true);
	bed_free(&bed);
}

/* The backend is not responding, but no hang has been confirmed. */
static void
starting_backend_awaited(void)
{
	struct ticket runs;

	begin(1);
	bed.backends[0].silent = bed.backends[0].unhealthy = true;
	bed_take(&bed);
	runs = asked(100);
	bed.now_ms += 60000;
	CU_ASSERT_FALSE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_DONE, false);
	bed_free(&bed);
}

static void
backend_that_resumes_in_time_keeps_requests(void)
{
	struct ticket runs;

	begin(1);
	runs = asked(100);
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 4000;
	hang(0, SCHEDULE_HANGS_NOT);
	bed.now_ms += 4000;
	CU_ASSERT_FALSE(is_hung(&runs));
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 4000;
	CU_ASSERT_FALSE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_DONE, false);
	bed_free(&bed);
}

/*
 * With one of a server's engines hung, the prompt length decides how long a
 * request may wait for the others.
 */
static void
long_prompt_gets_time_beside_hung_engine(void)
{
	struct ticket runs[2], waits = bed_ticket();

	begin(1);
	runs[0] = asked(100);
	runs[1] = asked(20000);
	hang(0, SCHEDULE_HANGS_PARTLY);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 6000;
	CU_ASSERT_TRUE(is_hung(&runs[0]));
	CU_ASSERT_FALSE(is_hung(&runs[1]));
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.now_ms += 40000;
	CU_ASSERT_TRUE(is_hung(&runs[1]));
	bed_end(&bed, &waits, TICKET_LEFT, false);
	bed_end(&bed, &runs[0], TICKET_HUNG, true);
	bed_end(&bed, &runs[1], TICKET_HUNG, true);
	bed_free(&bed);
}

/* A model that has to be loaded first is given time for that. */
static void
model_load_gets_time_beside_hung_engine(void)
{
	struct ticket runs;

	begin(1);
	bed.models[0].loaded = false;
	bed.models[0].size = 4e9;
	hang(0, SCHEDULE_HANGS_PARTLY);
	runs = asked(100);
	bed.now_ms += 80000;
	CU_ASSERT_FALSE(is_hung(&runs));
	bed.now_ms += 20000;
	CU_ASSERT_TRUE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_HUNG, true);
	bed_free(&bed);
}

/*
 * A non-streaming request sends nothing until it is complete.  Later requests
 * may have to wait behind it, or behind a long prompt.
 */
static void
request_queued_behind_others_gets_more_time(void)
{
	struct ticket runs[2], waits = bed_ticket();

	begin(1);
	bed.options.queue_ms = 600000;
	hang(0, SCHEDULE_HANGS_PARTLY);
	runs[0] = bed_ticket();
	runs[0].non_streaming = true;
	CU_ASSERT_EQUAL(bed_ask(&bed, &runs[0]), TICKET_RUNS);
	runs[1] = asked(100);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 300000;
	CU_ASSERT_FALSE(is_hung(&runs[0]));
	CU_ASSERT_FALSE(is_hung(&runs[1]));
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed_end(&bed, &waits, TICKET_LEFT, false);
	bed_end(&bed, &runs[0], TICKET_LEFT, false);
	bed_end(&bed, &runs[1], TICKET_LEFT, false);
	runs[0] = asked(20000);
	runs[1] = asked(100);
	bed.now_ms += 30000;
	CU_ASSERT_FALSE(is_hung(&runs[1]));
	bed.now_ms += 20000;
	CU_ASSERT_TRUE(is_hung(&runs[1]));
	bed_end(&bed, &runs[0], TICKET_HUNG, true);
	bed_end(&bed, &runs[1], TICKET_HUNG, true);
	bed_free(&bed);
}

/* Ollama reloads a model to change its context size. */
static void
reload_for_other_options_gets_more_time(void)
{
	struct ticket runs[2], waits = bed_ticket();

	begin(1);
	bed.options.queue_ms = 600000;
	bed.models[0].size = 4e9;
	hang(0, SCHEDULE_HANGS_PARTLY);
	runs[0] = asked(100);
	runs[1] = asked(100);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 40000;
	CU_ASSERT_FALSE(is_hung(&runs[0]));
	CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms));
	bed.now_ms += 4000;
	CU_ASSERT_TRUE(is_hung(&runs[0]));
	CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms), &waits);
	bed_end(&bed, &runs[0], TICKET_HUNG, true);
	bed_end(&bed, &runs[1], TICKET_HUNG, true);
	bed_free(&bed);
}

/* The grace period restarts when a partial hang becomes a complete one. */
static void
full_hang_gets_own_grace_period(void)
{
	struct ticket runs;

	begin(1);
	runs = asked(60000);
	hang(0, SCHEDULE_HANGS_PARTLY);
	bed.now_ms += 20000;
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 4000;
	CU_ASSERT_FALSE(is_hung(&runs));
	CU_ASSERT_FALSE(schedule_hangs(bed.schedule, "here", "a",
	    bed.now_ms));
	hang(0, SCHEDULE_HANGS_PARTLY);
	bed.now_ms += 4000;
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 4000;
	CU_ASSERT_FALSE(is_hung(&runs));
	bed.now_ms += 1000;
	CU_ASSERT_TRUE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_HUNG, true);
	bed_free(&bed);
}

/* Without a leader, a hang fault is never cleared. */
static void
later_response_overrides_finding(void)
{
	struct ticket answered, runs;

	begin(1);
	hang(0, SCHEDULE_HANGS_PARTLY);
	answered = asked(100);
	bed.now_ms += 100;
	ticket_began(bed.schedule, &answered, bed.now_ms);
	bed_end(&bed, &answered, TICKET_DONE, false);
	runs = asked(100);
	bed.now_ms += 20000;
	CU_ASSERT_FALSE(is_hung(&runs));
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 20000;
	CU_ASSERT_FALSE(is_hung(&runs));
	CU_ASSERT_FALSE(schedule_hangs(bed.schedule, "here", "a",
	    bed.now_ms));
	/* A new detection counts again. */
	hang(0, SCHEDULE_HANGS_NOT);
	bed.now_ms += 1000;
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 5000;
	CU_ASSERT_TRUE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_HUNG, true);
	bed_free(&bed);
}

/*
 * Each backend has a hung engine, but the second has no request for this
 * model.
 */
static void
untried_backend_may_still_work(void)
{
	struct ticket runs;

	begin(2);
	runs = bed_ticket();
	runs.pin_backend = "a";
	bed_ask(&bed, &runs);
	runs.pin_backend = NULL;
	hang(0, SCHEDULE_HANGS_PARTLY);
	hang(1, SCHEDULE_HANGS_PARTLY);
	bed.now_ms += 20000;
	CU_ASSERT_FALSE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_LEFT, false);
	bed_free(&bed);
}

static void
no_request_refused_while_backend_works(void)
{
	struct ticket runs;

	begin(2);
	runs = bed_ticket();
	runs.pin_backend = "a";
	bed_ask(&bed, &runs);
	hang(0, SCHEDULE_HANGS);
	bed.now_ms += 9000;
	/* A pinned request is left to the router that sent it. */
	CU_ASSERT_FALSE(is_hung(&runs));
	runs.pin_backend = NULL;
	CU_ASSERT_FALSE(is_hung(&runs));
	CU_ASSERT_TRUE(bed_moves(&bed, &runs));
	hang(1, SCHEDULE_HANGS);
	CU_ASSERT_FALSE(is_hung(&runs));
	bed.now_ms += 5000;
	CU_ASSERT_TRUE(is_hung(&runs));
	bed_end(&bed, &runs, TICKET_HUNG, true);
	bed_free(&bed);
}

static void
request_with_response_is_never_moved(void)
{
	struct ticket ticket;

	begin(2);
	ticket = asked(100);
	bed.backends[ticket.result.backend[0] - 'a'].unhealthy = true;
	bed_take(&bed);
	bed.now_ms += 600000;
	CU_ASSERT_TRUE(bed_moves(&bed, &ticket));
	CU_ASSERT_NOT_EQUAL(ticket_check(bed.schedule, &ticket, true,
	    bed.now_ms), TICKET_MOVE);
	bed_end(&bed, &ticket, TICKET_DONE, false);
	bed_free(&bed);
}

static int64_t
get_stall_ms(const struct ticket *ticket)
{
	return ticket_stall_ms(bed.schedule, ticket, "tiny", bed.now_ms);
}

static void
stall_needs_an_unresponsive_backend(void)
{
	struct ticket runs[2], waits = bed_ticket();

	begin(1);
	runs[0] = asked(100);
	runs[1] = asked(100);
	CU_ASSERT_EQUAL(bed_ask(&bed, &waits), TICKET_WAITS);
	bed.now_ms += 3000;
	CU_ASSERT_EQUAL(get_stall_ms(&runs[0]), 0);
	CU_ASSERT_EQUAL(get_stall_ms(&waits), 0);
	hang(0, SCHEDULE_HANGS);
	CU_ASSERT_EQUAL(get_stall_ms(&waits), 3000);
	bed_end(&bed, &waits, TICKET_LEFT, false);
	CU_ASSERT_STRING_EQUAL(waits.result.why,
	    "waited for one of the backend's slots");
	bed_end(&bed, &runs[0], TICKET_LEFT, false);
	CU_ASSERT_EQUAL(get_stall_ms(&runs[0]), 3000);
	/* A server that is too busy for polls still sends output. */
	ticket_began(bed.schedule, &runs[1], bed.now_ms);
	CU_ASSERT_EQUAL(get_stall_ms(&runs[0]), 0);
	bed_end(&bed, &runs[1], TICKET_DONE, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a stall needs an unresponsive backend",
	    stall_needs_an_unresponsive_backend },
	{ "requests fail quickly if all backends hang",
	    requests_fail_quickly_if_all_backends_hang },
	{ "a starting backend is awaited", starting_backend_awaited },
	{ "a backend that resumes in time keeps its requests",
	    backend_that_resumes_in_time_keeps_requests },
	{ "a long prompt gets time beside a hung engine",
	    long_prompt_gets_time_beside_hung_engine },
	{ "a model load gets time beside a hung engine",
	    model_load_gets_time_beside_hung_engine },
	{ "a request queued behind others gets more time",
	    request_queued_behind_others_gets_more_time },
	{ "a reload for other options gets more time",
	    reload_for_other_options_gets_more_time },
	{ "a full hang gets its own grace period",
	    full_hang_gets_own_grace_period },
	{ "a later response overrides the finding",
	    later_response_overrides_finding },
	{ "an untried backend may still work", untried_backend_may_still_work },
	{ "no request is refused while a backend works",
	    no_request_refused_while_backend_works },
	{ "a request with a response is never moved",
	    request_with_response_is_never_moved },
};

SUITE_MAIN("schedule hang", tests)
