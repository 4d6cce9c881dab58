/* What a request teaches about its route: learn.c, outcome.c, ticket_end.c. */
#include "tests/unit/schedule/conditions/scene.h"

static enum ticket_outcome outcome;
static unsigned int tokens;
static int64_t first_ms, end_ms;	/* after the dispatch */
static bool may_retry;
static struct ticket neighbour;

/* A stream starts after 100 ms, and then produces a token every 20 ms. */
static void
stream(void)
{
	scene_make(2);
	bed.backends[0].slots = 0;
	bed.models[0].size = 1e8;
	bed_take(&bed);
	rule = schedule->rules;
	neighbour = ticket;
	outcome = TICKET_DONE;
	tokens = 21;
	first_ms = 100;
	end_ms = 500;
	may_retry = false;
}

static void
non_streaming(void)
{
	stream();
	ticket.non_streaming = true;
	first_ms = -1;
}

static void
start_neighbour(void)
{
	ticket_give(schedule, &neighbour, &search, NOW);
}

static void
run_request(void)
{
	ticket_give(schedule, &ticket, &search, NOW);
	if (first_ms >= 0)
		ticket_began(schedule, &ticket, NOW + first_ms);
	(void)ticket_end(schedule, &ticket, outcome, may_retry, tokens,
	    NOW + end_ms);
}

static double
token_ms(void)
{
	run_request();
	return route->speed.alone_token_ms;
}

static uint64_t
samples_in(const struct histogram *histogram)
{
	return histogram == NULL ? 0 : histogram->all;
}

static double
median_of(const struct histogram *histogram)
{
	return histogram_quantile(histogram, 0.5, NOW + end_ms);
}

static void
time_per_token_comes_from_clean_samples(void)
{
	BASELINE(20, stream, token_ms);
	CHECK(20, route->speed.token_ms);
	CHECK(1, route->outlier.later);
	CHECK(500, model->mean_ms);
	CHECK(21, model->mean_tokens);
	CHECK(21, model->clients.tokens);
	CU_ASSERT_DOUBLE_EQUAL(median_of(route->stats.tpot), 20, 1.5);
	CU_ASSERT_DOUBLE_EQUAL(median_of(route->stats.ttft), 100, 10);
	VARY(20, model->mean_ms = 1500, model->mean_tokens = 31);
	CHECK(1400, model->mean_ms);
	CHECK(30, model->mean_tokens);
	VARY(20, outcome = TICKET_LEFT, ticket.forwarded = true);
	CHECK(0, model->mean_ms + (float)model->clients.tokens);
	VARY(0, outcome = TICKET_FAILED);
	VARY(0, ticket.report.client_paused = true);
	VARY(20, route->outlier.suspected_ms = NOW + 100);
	CHECK(0, route->outlier.later);
	VARY(20, route->is_local = false);
	CHECK(0, samples_in(route->stats.tpot) + samples_in(route->stats.ttft));
	VARY(20, tokens = 4, end_ms = 160);
	CHECK(1, samples_in(route->stats.tpot));
	VARY(20, tokens = 3, end_ms = 140);
	CHECK(0, samples_in(route->stats.tpot));

	/* A slower sample counts fully only if the request ran alone. */
	VARY(15, route->speed.alone_token_ms = 10);
	VARY(10.5, route->speed.alone_token_ms = 10, start_neighbour());
	CHECK(NOW + 500, route->stats.shared_ms);
	VARY(10.5, route->speed.alone_token_ms = 10,
	    route->stats.shared_ms = NOW);

	/* The work is that of 21 output tokens and 100 prompt tokens. */
	BASELINE(501 / 22.0, non_streaming, token_ms);
	CHECK(0, samples_in(route->stats.tpot));
	VARY(501 / 22.0, ticket.report.client_paused = true, first_ms = 400);
	VARY(15, ticket.report.generation_ms = 300);
	VARY(5.01, tokens = 0);
	VARY(501 / 24.0, tokens = 0, ticket.prompt_tokens = 3);
	VARY(0, outcome = TICKET_LEFT);
	VARY(501 / 22.0, route->loaded = false);
	VARY(10, route->loaded = false, route->speed.alone_token_ms = 10);
}

static void
counted_prompt(void)
{
	stream();
	ticket.report.prompt_counted = 32;
}

static double
prompt_rate(void)
{
	run_request();
	return speed_slowest_prompt_rate(&route->speed);
}

static void
prompt_rate_is_reported_or_timed(void)
{
	BASELINE(320, counted_prompt, prompt_rate);
	VARY(50, ticket.report.prompt_speed = 50);
	VARY(0, ticket.report.prompt_counted = 31);
	VARY(0, route->loaded = false);
	VARY(0, start_neighbour());
	VARY(0, first_ms = 0);
	VARY(0, first_ms = -1, ticket.attempt.began_ms = NOW + 100);
	VARY(0, outcome = TICKET_LEFT);
}

static double
normal_first_token_ms(void)
{
	run_request();
	return route->speed.first.ms;
}

static void
known_first_token_time(void)
{
	stream();
	speed_add_first_token(&route->speed, 100, 200);
}

static void
delayed_first_tokens_are_not_samples(void)
{
	BASELINE(180, known_first_token_time, normal_first_token_ms);
	CHECK(1, route->slots.most_streams);
	CHECK(1, route->slots.running);
	CHECK(0, route->limits.firsts);
	CHECK(0, samples_in(model->firsts));
	VARY(180, schedule->options.hedges = true, rule->ttft_ms = 900,
	    end_ms = 100);
	CHECK(1, route->limits.firsts);
	CHECK(1, samples_in(model->firsts));
	VARY(200, route->loaded = false, schedule->options.hedges = true);
	CHECK(1, route->slots.most_streams);
	CHECK(0, route->slots.running);
	CHECK(0, samples_in(model->firsts) + samples_in(route->stats.ttft));
	VARY(180, backend->loaded_ms = NOW);
	CHECK(0, route->slots.running);
	VARY(180, backend->slots = 2);
	CHECK(0, route->slots.running);
	VARY(200, route->prompts.end_ms = NOW + 101);
	VARY(200, start_neighbour());
	VARY(100, start_neighbour(), route->speed.first.ms = 0);
	VARY(180, start_neighbour(), backend->slots = 2);
	VARY(180, start_neighbour(), route->slots.most_streams = 2);
	CHECK(1, route->slots.running);
	VARY(200, route->others = 2);
	CHECK(2, ticket.result.concurrent_requests);
	CHECK(true, ticket.attempt.behind);
	CHECK(3, route->slots.running);
	CHECK(12, route->slots.value);
	VARY(200, neighbour.non_streaming = true, start_neighbour());
	CHECK(true, ticket.attempt.behind);
	CHECK(2, route->slots.running);
	VARY(200, ticket.non_streaming = true);
	CHECK(false, ticket.attempt.behind);
}

static void
timed_response(void)
{
	non_streaming();
	ticket.report.generation_ms = 200;
	ticket.report.prompt_counted = 50;
	ticket.report.prompt_speed = 1000;
}

static double
service_ms(void)
{
	run_request();
	return route->slots.service_ms;
}

static void
non_streaming_response_shows_service_time(void)
{
	BASELINE(250, timed_response, service_ms);
	CHECK(500, route->slots.share_ms);
	VARY(250, start_neighbour(), route->others = 2,
	    route->prompts.share_ms = 900);
	CHECK(125, route->slots.share_ms);
	CHECK(16, route->slots.value);
	VARY(200, ticket.report.prompt_speed = 0);
	VARY(0, ticket.non_streaming = false);
	VARY(0, backend->slots = 2);
	VARY(0, route->loaded = false);
	VARY(0, outcome = TICKET_LEFT);

	/* Only for a local Ollama is the time guessed. */
	VARY(501, ticket.report.generation_ms = 0);
	VARY(0, ticket.report.generation_ms = 0, route->replica.cloud = true);
	VARY(0, ticket.report.generation_ms = 0,
	    route->kind = SCHEDULE_LLAMA_SERVER);
}

static void
stream_with_target(void)
{
	stream();
	rule->tpot_ms = 60;
	route->limits.from_ms = NOW + 1;
	route->limits.since_ms = NOW;
}

static void
non_streaming_with_target(void)
{
	stream_with_target();
	ticket.non_streaming = true;
	route->limits.from_ms = NOW;
	first_ms = -1;
	end_ms = 50;
}

static double
tokens_in_window(void)
{
	run_request();
	CHECK(0, route->limits.running);
	return route->limits.tokens;
}

static void
limiter_gets_usable_tokens(void)
{
	BASELINE(21, stream_with_target, tokens_in_window);
	CHECK(400, route->limits.time_ms);
	CHECK(100, backend->server.prompting_ms);
	CHECK(1, route->limits.peak);
	VARY(21, end_ms = 200);
	VARY(0, end_ms = 199);
	VARY(0, rule->tpot_ms = 0);
	VARY(0, route->is_local = false);
	CHECK(0, route->limits.peak);
	VARY(0, ticket.report.client_paused = true);
	VARY(21, route->loaded = false);
	VARY(21, outcome = TICKET_LEFT);
	VARY(0, outcome = TICKET_LEFT, tokens = 0);
	CHECK(0, route->limits.time_ms);
	VARY(0, outcome = TICKET_FAILED);

	BASELINE(22, non_streaming_with_target, tokens_in_window);
	CHECK(0, backend->server.prompting_ms);
	VARY(0, route->loaded = false);
	VARY(0, route->is_local = false);
	VARY(0, ticket.streams = true);
}

static void
refused_third_request(void)
{
	stream();
	start_neighbour();
	route->others = 1;
	first_ms = -1;
	outcome = TICKET_BUSY;
}

static double
slots_found(void)
{
	run_request();
	return route->limits.found;
}

static void
refusal_shows_slots_of_loaded_local_model(void)
{
	BASELINE(2, refused_third_request, slots_found);
	CHECK(1, route->stats.refusals);
	CHECK(NOW + 500, route->silence.received_ms);
	CU_ASSERT(route->busy_ms >= NOW + 550 && route->busy_ms < NOW + 750);
	VARY(0, route->loaded = false);
	VARY(0, route->is_local = false);
	VARY(0, outcome = TICKET_NEUTRAL);
	CHECK(NOW + 500, route->silence.received_ms);
	VARY(0, outcome = TICKET_UNABLE);
	CHECK(NOW + 500, route->silence.received_ms);
	VARY(0, outcome = TICKET_ERROR);
	CHECK(NOW + 500, route->silence.received_ms);
	VARY(0, outcome = TICKET_LEFT);
	CHECK(NOW, route->silence.received_ms);
}

/* Return 1 for valid output, -1 for a failure, and 0 for no evidence. */
static double
evidence(void)
{
	run_request();
	return (route->evidence.served_ms != 0) - (int)route->evidence.failures;
}

static void
unanswered_request(void)
{
	stream();
	first_ms = -1;
	end_ms = EVIDENCE_TIMEOUT_MS;
	tokens = 0;
	outcome = TICKET_LEFT;
}

static double
evidence_of_progress(void)
{
	ticket_give(schedule, &ticket, &search, NOW);
	ticket_began(schedule, &ticket, NOW);
	ticket.report.stream_events = tokens;
	ticket_goes_on(schedule, &ticket, NOW + 200);
	CHECK(NOW + 200, ticket_progress_ms(&ticket));
	return route->evidence.served_ms != 0;
}

static void
only_computed_output_is_evidence(void)
{
	BASELINE(1, stream, evidence);
	VARY(0, tokens = 0);
	VARY(1, tokens = 0, ticket.report.prompt_counted = 1);
	VARY(1, tokens = 0, ticket.needs.capabilities = MODEL_EMBEDDING);
	VARY(1, ticket.report.repeated_tokens = EVIDENCE_ALIKE - 1);
	VARY(0, ticket.report.repeated_tokens = EVIDENCE_ALIKE);
	VARY(-1, ticket.report.repeated_tokens = SENSE_ALIKE_MIN);
	VARY(-1, outcome = TICKET_ERROR);
	VARY(0, outcome = TICKET_NEUTRAL);

	BASELINE(-1, unanswered_request, evidence);
	CHECK(true, route->evidence.timed_out);
	VARY(0, end_ms--);
	VARY(0, route->answered_ms = NOW + 1);
	VARY(0, first_ms = 0);
	VARY(0, outcome = TICKET_MOVED);
	CHECK(0, route->memory.loads_ms);
	VARY(0, route->loaded = false);
	CHECK(NOW + end_ms + 12000, route->memory.loads_ms);
	VARY(0, route->loaded = false, first_ms = 0);
	CHECK(0, route->memory.loads_ms);

	BASELINE(true, stream, evidence_of_progress);
	VARY(true, tokens = 2, rule->tpot_ms = 60, route->limits.from_ms = NOW);
	CHECK(2, route->limits.tokens);
	VARY(false, tokens = 1);
	VARY(false, route->loaded = false);
	VARY(false, ticket.report.repeated_tokens = EVIDENCE_ALIKE);
}

/* Such a request has taken at most 3 s, and its client leaves after 3.001 s. */
static void
impatient_client(void)
{
	unanswered_request();
	route->speed.bounds[false] = (struct speed_bound){ 3000, 100, 3000 };
	end_ms = 3001;
}

static double
counts_as_abandoned(void)
{
	run_request();
	return route->silence.abandoned;
}

static void
only_overdue_requests_count_as_abandoned(void)
{
	BASELINE(true, impatient_client, counts_as_abandoned);
	VARY(false, end_ms = 3000);
	VARY(false, route->answered_ms = NOW + 1);
	VARY(false, route->loaded = false);
	VARY(false, outcome = TICKET_MOVED);
	VARY(false, route->speed.bounds[false].took_ms = 0);
	VARY(true, other->speed = route->speed,
	    route->speed.bounds[false].took_ms = 0);
	VARY(true, other->speed.bounds[false].took_ms = 9000);
	VARY(true, route->silence.abandoned_ms = NOW);
	VARY(false, route->silence.abandoned_ms = NOW + 1);
	VARY(true, route->silence.abandoned_ms = NOW + 1, end_ms = 9001);
}

static void
timeout_with_target(void)
{
	unanswered_request();
	rule->ttft_ms = 1000;
	route->limits.value = 10;
	outcome = TICKET_FAILED;
	end_ms = 4001;
}

static double
limit_after_failure(void)
{
	run_request();
	return route->limits.value;
}

static void
timeout_lowers_limit(void)
{
	BASELINE(8.5, timeout_with_target, limit_after_failure);
	CHECK(1, route->stats.bad);
	CHECK(1, model->clients.failures);
	CHECK_TEXT("a on here failed", ticket.result.why);
	VARY(10, end_ms = 4000, ticket.result.attempts = 1);
	CHECK_TEXT("a on here failed, after another had failed",
	    ticket.result.why);
	VARY(10, rule->ttft_ms = 0, ticket.forwarded = true);
	CHECK(0, model->clients.failures);
	VARY(10, first_ms = 100);
	VARY(10, route->loaded = false);
	VARY(8.5, outcome = TICKET_UNREACHED);
	CHECK_TEXT("a on here could not be reached", ticket.result.why);
}

static void
failure_with_budget(void)
{
	unanswered_request();
	for (int i = 0; i < 100; i++)
		retry_earn(&model->retry, 1000, NOW);
	outcome = TICKET_FAILED;
	end_ms = 100;
	may_retry = true;
}

static double
next_route(void)
{
	run_request();
	return ticket.state == TICKET_RUNS ? number_of(ticket.route) : 0;
}

static void
each_request_gets_one_costly_retry(void)
{
	BASELINE(2, failure_with_budget, next_route);
	CHECK(1, model->retries);
	CHECK(0, model->clients.failures);
	VARY(0, may_retry = false);
	VARY(0, ticket.pin_node = "here");
	VARY(0, other->in_service = false);
	VARY(0, ticket.retry.tries = 4);
	VARY(0, ticket.retry.used = true);
	VARY(0, schedule->options.once = true);
	VARY(2, ticket.retry.used = true, outcome = TICKET_UNREACHED);
	VARY(0, outcome = TICKET_MOVED);
	VARY(2, ticket.retry.used = other->backend->replay.is_repairable = true,
	    outcome = TICKET_MOVED);
	VARY(2, ticket.retry.used = route->half_open = true);
	VARY(0, outcome = TICKET_LEFT);

	VARY(2, outcome = TICKET_ERROR);
	CHECK(true, ticket.retry.refused_by == route->id);
	VARY(2, outcome = TICKET_UNABLE);
	CHECK(0, ticket.retry.refused_by);
	VARY(0, outcome = TICKET_ERROR, may_retry = false);
	VARY(0, outcome = TICKET_ERROR, ticket.retry.refused_by = 5);
	VARY(0, outcome = TICKET_ERROR,
	    ticket.report.shape = model->faulty = 7);
	VARY(2, ticket.report.shape = model->faulty = 7);
	VARY(0, outcome = TICKET_ERROR, ticket.retry.used = true,
	    ticket.report.declined = TICKET_DECLINED_QUOTA);
	VARY(2, outcome = TICKET_ERROR, ticket.retry.used = true,
	    ticket.report.declined = TICKET_DECLINED_CONTEXT);

	/* A busy response is not an attempt, and a resumption is free. */
	VARY(2, outcome = TICKET_BUSY, ticket.retry.used = true);
	CHECK(1, ticket.result.attempts);
	VARY(0, outcome = TICKET_BUSY,
	    ticket.report.declined = TICKET_DECLINED_QUOTA);
	VARY(2, ticket.retry.used = ticket.report.resumes = true, first_ms = 9);
	VARY(0, ticket.retry.used = ticket.report.resumes = true);
	VARY(0, schedule->options.once = ticket.report.resumes = true,
	    first_ms = 9);
}

const struct suite_test learn_tests[] = {
	{ "the time per token comes from clean samples",
	    time_per_token_comes_from_clean_samples },
	{ "the prompt rate is reported or timed",
	    prompt_rate_is_reported_or_timed },
	{ "delayed first tokens are not samples",
	    delayed_first_tokens_are_not_samples },
	{ "a non-streaming response shows its service time",
	    non_streaming_response_shows_service_time },
	{ "the limiter gets the usable tokens", limiter_gets_usable_tokens },
	{ "a refusal shows the slots of a loaded local model",
	    refusal_shows_slots_of_loaded_local_model },
	{ "only computed output is evidence",
	    only_computed_output_is_evidence },
	{ "only overdue requests count as abandoned",
	    only_overdue_requests_count_as_abandoned },
	{ "a timeout lowers the limit", timeout_lowers_limit },
	{ "each request gets one costly retry",
	    each_request_gets_one_costly_retry },
	{ NULL, NULL }
};
