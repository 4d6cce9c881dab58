/* Update route statistics as a request starts, progresses and ends. */
#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"
#include "schedule/programs.h"

#define TOKENS_MS	100
/* Number of prompt tokens that take as long as one output token. */
#define READ_AT_ONCE	64
/* A request is overdue after this multiple of the normal wait. */
#define OVERDUE_FACTOR	3

void
schedule_measure(struct histogram **histogram, double ms, int64_t now_ms)
{
	if (*histogram == NULL)
		*histogram = calloc(1, sizeof(**histogram));
	if (*histogram != NULL)
		histogram_add(*histogram, ms, now_ms);
}

/* Divide the time since the last call among the requests in flight. */
static void
share_time(struct sched_route *route, int64_t now_ms)
{
	if (route->in_flight > 0)
		route->prompts.share_ms +=
		    (double)(now_ms - route->prompts.share_at_ms) /
		    (route->in_flight + route->others);
	route->prompts.share_at_ms = now_ms;
}

/* Adjust the in-flight counts by change, which is 1 or -1. */
static void
count_in_flight(struct sched_route *route, int change)
{
	struct limit_server *server = &route->backend->server;

	server->models -= route->in_flight > 0;
	server->singles -= route->in_flight == 1;
	route->in_flight = (uint16_t)(route->in_flight + change);
	server->in_flight = (uint16_t)(server->in_flight + change);
	server->models += route->in_flight > 0;
	server->singles += route->in_flight == 1;
}

static bool
is_non_streaming(const struct ticket *ticket)
{
	return ticket->non_streaming && !ticket->streams;
}

void
ticket_give(struct schedule *schedule, struct ticket *ticket,
    const struct route_search *search, int64_t now_ms)
{
	struct sched_route *route = search->route;
	struct sched_model *model = route->model;
	struct backend *backend = route->backend;

	ticket->result.outcome = DROVER_REQUEST_OUTCOME_NONE;
	choice_describe(schedule, ticket, search, now_ms);
	active_begin(schedule, ticket, route, now_ms);
	affinity_begin(schedule, ticket, search, now_ms);
	ticket->result.concurrent_requests = route->in_flight + route->others;
	limit_count_time(&route->limits, now_ms);
	share_time(route, now_ms);
	ticket->attempt.share_ms = route->prompts.share_ms;
	eviction_given(route, ticket, now_ms);
	replay_begin(ticket, route, now_ms);
	count_in_flight(route, 1);
	route->stats.requests++;
	backend->requests++;
	if (route->in_flight > 1)
		route->stats.shared_ms = now_ms;
	if (route->is_local)
		limit_given(&route->limits, route->in_flight);
	ticket->attempt.mark.runs = false;
	ticket->report.stream_events = 0;
	if (route->is_local && is_non_streaming(ticket))
		limit_runs(&route->limits, &ticket->attempt.mark, now_ms);
	/*
	 * Other routers' requests might be non-streaming, so assume they are.
	 */
	ticket->attempt.behind = route->silence.whole > 0 || route->others > 0;
	silence_given(&route->silence, &(struct silence_request){
	    ticket->prompt_tokens, ticket->non_streaming }, now_ms);
	ticket->attempt.owed_tokens = route->silence.tokens;
	route_refresh(route, now_ms);
	model->in_flight[ticket->class]++;
	model->turn = route->id;
	model->caller_turn = MAX(ticket->wait.turn, model->caller_turn);
	avoid_note_request(route, ticket, now_ms);
	ticket->route = route;
	if (route->pool.tokens > 0)
		pool_reserve(ticket, now_ms);
	pace_given(ticket, now_ms);
	prompt_given(schedule, ticket, now_ms);
	replica_explain(ticket, search, now_ms);
	str_set(ticket->result.id, sizeof(ticket->result.id),
	    route_model_id(route));
	ticket->result.cloud = route->replica.cloud;
	ticket->result.is_local = route->is_local;
	ticket->result.loaded_context = route->replica.context;
	ticket->result.plain_context = route->replica.plain_context;
	ticket->result.is_off_gpu = route->replica.is_off_gpu;
	/* Another cluster manages its own model loading. */
	ticket->attempt.cold = !route->loaded && !route->in_remote_cluster;
	/* A request without num_gpu leaves a loaded model where it is. */
	if (ticket->needs.gpu_layers != 0 ||
	    (ticket->attempt.cold && route->in_flight == 1))
		route->evidence.gpu_layers = ticket->needs.gpu_layers;
	swap_given(route, now_ms);
	if ((ticket->attempt.cold || backend->first_cold != NULL) &&
	    route->in_flight == 1)
		backlog_first_given(route);
	ticket->attempt.began = false;
	ticket->attempt.started = route->silence.started;
	ticket->attempt.dispatched_ms = now_ms;
	ticket_count_wait(ticket, now_ms);
	ticket->result.attempts++;
	memcpy(ticket->result.node, backend->node, sizeof(ticket->result.node));
	memcpy(ticket->result.backend, backend->name,
	    sizeof(ticket->result.backend));
	ticket->state = TICKET_RUNS;
}

static bool
ran_alone(const struct sched_route *route, const struct ticket *ticket)
{
	return route->in_flight == 1 &&
	    route->stats.shared_ms < ticket->attempt.dispatched_ms;
}

static struct limit_wanted
latency_targets(const struct sched_route *route)
{
	const struct schedule_rule *rule = route->model->rule;

	return (struct limit_wanted){
		.ttft_ms = rule->ttft_ms > 0 ? (double)rule->ttft_ms : INFINITY,
		.tpot_ms = rule->tpot_ms > 0 ? (double)rule->tpot_ms : INFINITY
	};
}

static void
record_breaker(struct schedule *schedule, struct ticket *ticket,
    enum breaker_event event, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	breaker_record(&route->breaker, &schedule->breaker, event,
	    ticket->attempt.trial, route_is_open(route) ? LIMIT_START :
	    route->limit, now_ms,
	    random_draw(&schedule->seed));
	ticket->attempt.trial = false;
	route_refresh(route, now_ms);
}

static void
record_progress(struct sched_route *route, int64_t now_ms)
{
	silence_heard(&route->silence, now_ms);
	route->answered_ms = route->backend->answered_ms = now_ms;
	route->memory.served_ms = route->loaded ? 0 : now_ms;
	route->stats.refusals = 0;
}

static void
record_valid_output(struct sched_route *route, int64_t now_ms)
{
	route->evidence.served_ms = now_ms;
	route->evidence.failures = 0;
}

/*
 * Decide what a request that has ended shows about its replica.  A request that
 * only loads the model or tokenizes a text succeeds on a hung engine too.
 */
static void
learn_evidence(struct sched_route *route, const struct ticket *ticket,
    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms)
{
	const struct ticket_report *report = &ticket->report;
	bool timed_out = outcome == TICKET_LEFT && !ticket->attempt.began &&
	    !ticket->attempt.cold && now_ms - MAX(route->answered_ms,
	    ticket->attempt.dispatched_ms) >= EVIDENCE_TIMEOUT_MS;
	bool computed = tokens > 0 || report->prompt_counted > 0 ||
	    report->stream_events > 1 ||
	    (ticket->needs.capabilities & MODEL_EMBEDDING) != 0;

	if (timed_out || report->error != NULL || outcome == TICKET_ERROR ||
	    report->repeated_tokens >= SENSE_ALIKE_MIN) {
		route->evidence.failed_ms = now_ms;
		route->evidence.failures++;
		route->evidence.timed_out = timed_out;
	} else if (outcome == TICKET_DONE && computed &&
	    report->repeated_tokens < EVIDENCE_ALIKE) {
		record_valid_output(route, now_ms);
		route->stats.excuse.completed_ms = now_ms;
	}
}

/*
 * Return the wait after which a request is overdue. If the route has no
 * history, use the value of the slowest replica.
 */
static int64_t
overdue_ms(const struct sched_route *route,
    const struct silence_request *request, double factor)
{
	const struct sched_model *model = route->model;
	int64_t other_ms, most_ms = speed_overdue_ms(&route->speed,
	    request->whole, request->prompt_tokens, factor);
	uint32_t i;

	if (most_ms > 0)
		return most_ms;
	for (i = 0; i < model->count; i++) {
		other_ms = speed_overdue_ms(&model->routes[i]->speed,
		    request->whole, request->prompt_tokens, factor);
		most_ms = MAX(other_ms, most_ms);
	}
	return most_ms;
}

/*
 * Check whether the request has waited much longer than normal.  The wait is
 * counted from the last byte that any client received, and a request that had
 * to load the model is never overdue.  Consecutive waits that do not overlap
 * add up, so each of them only has to be longer than normal.
 */
static bool
is_overdue(const struct sched_route *route, const struct ticket *ticket,
    const struct silence_request *request, int64_t now_ms)
{
	int64_t limit_ms, waited_ms = now_ms - (ticket->attempt.dispatched_ms >
	    route->answered_ms ? ticket->attempt.dispatched_ms :
	    route->answered_ms);

	if (ticket->attempt.cold || waited_ms <= SPEED_WAIT_MIN_MS)
		return false;
	limit_ms = overdue_ms(route, request,
	    ticket->attempt.dispatched_ms >= route->silence.abandoned_ms ? 1 :
	    OVERDUE_FACTOR);
	return limit_ms > 0 && waited_ms > limit_ms;
}

/*
 * Record that the request no longer waits for its first byte.  Only a
 * successful response on a loaded model is used as a latency sample.
 */
static void
learn_silence(struct sched_route *route, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	const struct silence_request request = {
		ticket->prompt_tokens, ticket->non_streaming
	};

	if (outcome == TICKET_LEFT &&
	    is_overdue(route, ticket, &request, now_ms))
		silence_abandoned(&route->silence,
		    ticket->attempt.dispatched_ms, now_ms);
	if (outcome == TICKET_DONE && !ticket->attempt.cold) {
		silence_answered(&route->silence, &request, now_ms);
		speed_add_first_byte(&route->speed, request.whole,
		    request.prompt_tokens,
		    (float)(now_ms - ticket->attempt.dispatched_ms));
	} else
		silence_left(&route->silence, &route->speed, &request, now_ms);
	if (outcome == TICKET_DONE)
		record_progress(route, now_ms);
	else if (outcome == TICKET_NEUTRAL || outcome == TICKET_ERROR ||
	    outcome == TICKET_UNABLE || outcome == TICKET_BUSY ||
	    outcome == TICKET_CROWDED)
		silence_heard(&route->silence, now_ms);
	avoid_refresh(route);
}

/*
 * Report tokens to the limiter.  For a non-streaming response, they are known
 * only at the end.  Stream tokens that arrive in a burst give no usable time.
 */
static void
count_tokens(struct ticket *ticket, unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct limit_wanted times;

	if (!ticket->attempt.mark.runs || !model_has_target(route->model) ||
	    (!is_non_streaming(ticket) &&
	    now_ms - ticket->attempt.mark.at_ms < TOKENS_MS))
		return;
	times = latency_targets(route);
	if (ticket->report.client_paused)
		limit_skip(&route->limits, &ticket->attempt.mark, tokens,
		    now_ms);
	else
		limit_tokens(&route->limits, &times, &ticket->attempt.mark,
		    tokens, now_ms);
	route_refresh(route, now_ms);
}

void
ticket_goes_on(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS)
		return;
	now_ms = schedule_now(schedule, now_ms);
	record_progress(route, now_ms);
	avoid_refresh(route);
	sense_goes_on(&route->sense, ticket->caller,
	    ticket->report.repeated_tokens, now_ms);
	/* A proxy can stream progress messages while it loads the model. */
	if (!ticket->attempt.cold && ticket->report.stream_events > 1 &&
	    ticket->report.repeated_tokens < EVIDENCE_ALIKE)
		record_valid_output(route, now_ms);
	count_tokens(ticket, ticket->report.stream_events, now_ms);
	if (route->pool.tokens > 0)
		pool_extend(ticket);
}

/* A wait behind the load of a model says nothing about slots. */
static bool
shows_slots(const struct sched_route *route, const struct ticket *ticket)
{
	return !ticket->attempt.cold &&
	    route->backend->loaded_ms < ticket->attempt.dispatched_ms;
}

/* Return whether the server has run as many streams as it had at dispatch. */
static bool
had_slot(const struct sched_route *route, const struct ticket *ticket)
{
	if (route->slots.known > 0)
		return ticket->result.concurrent_requests < route->slots.known;
	return route->backend->slots > 0 ||
	    ticket->result.concurrent_requests <
	    MAX(1u, route->slots.most_streams);
}

/* Learn from the first token of a stream. */
static void
learn_first_token(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct limit_wanted times = latency_targets(route);
	bool undelayed = had_slot(route, ticket);
	struct slots_stream stream = {
		.load = ticket->result.concurrent_requests + 1,
		.streams = route->in_flight - route->silence.owed,
		.non_streaming = route->silence.whole + route->others,
		.first_ms = (float)(now_ms - ticket->attempt.dispatched_ms)
	};

	/* The first sample is an upper bound, even if it has queued. */
	if (!ticket->attempt.cold && (route->speed.first.ms == 0 ||
	    (undelayed && !ticket->attempt.overlaps)))
		speed_add_first_token(&route->speed, ticket->prompt_tokens,
		    stream.first_ms);
	if (!shows_slots(route, ticket)) {
		slots_streams_run(&route->slots, stream.streams);
		return;
	}
	stream.normal_ms = speed_first_token_ms(&route->speed,
	    ticket->prompt_tokens);
	if (route->backend->slots == 0 && route->slots.known == 0)
		slots_stream_began(&route->slots, &stream, now_ms);
	if (route->is_local && model_has_target(route->model))
		limit_first(&route->limits, &times, (double)stream.first_ms,
		    (double)speed_first_token_ms(&route->speed,
		    ticket->attempt.owed_tokens), undelayed,
		    ticket->attempt.dispatched_ms, now_ms);
}

static void
record_token_time(struct ticket *ticket, int64_t token_ms, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	ticket->attempt.token_ms = token_ms;
	if (route->is_local && !ticket->attempt.cold)
		schedule_measure(&route->stats.ttft,
		    (double)(token_ms - ticket->attempt.dispatched_ms), now_ms);
}

void
ticket_first_token(struct schedule *schedule, struct ticket *ticket,
    int64_t now_ms)
{
	if (ticket->state != TICKET_RUNS || !ticket->report.awaits_token)
		return;
	now_ms = schedule_now(schedule, now_ms);
	ticket->report.awaits_token = false;
	record_token_time(ticket, now_ms, now_ms);
}

void
ticket_began(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	double ttft_ms;

	if (ticket->state != TICKET_RUNS || ticket->attempt.began)
		return;
	now_ms = schedule_now(schedule, now_ms);
	ttft_ms = (double)(now_ms - ticket->attempt.dispatched_ms);
	/* This may end a load, a silence or the wait for earlier prompts. */
	route->model->wake_ms = INT64_MIN;
	learn_silence(route, ticket, TICKET_DONE, now_ms);
	ticket->attempt.began = true;
	eviction_began(route, now_ms);
	swap_ended(&schedule->routes, route, true, now_ms);
	ticket->result.resumed += ticket->report.resumes;
	ticket->attempt.began_ms = ticket->attempt.token_ms = now_ms;
	if (!ticket->non_streaming) {
		prompt_ended(schedule, ticket, true, 0, now_ms);
		pace_began(ticket, now_ms);
		learn_first_token(route, ticket, now_ms);
	}
	route->replica.plain = ticket->report.default_context;
	/* A trial request succeeds as soon as its first byte arrives. */
	if (ticket->attempt.trial)
		record_breaker(schedule, ticket, BREAKER_GOOD, now_ms);
	if (schedule->options.hedges && !ticket->attempt.cold)
		schedule_measure(&route->model->firsts, ttft_ms, now_ms);
	if (!route->is_local)
		return;
	if (!ticket->report.awaits_token)
		record_token_time(ticket, now_ms, now_ms);
	if (!ticket->attempt.mark.runs) {
		limit_runs(&route->limits, &ticket->attempt.mark, now_ms);
		ticket->attempt.mark.tokens = ticket->report.stream_events;
	}
	route_refresh(route, now_ms);
}

/*
 * Estimate the work of a non-streaming response in output tokens.  Prompt
 * tokens are processed in batches and cost less.  An embedding has no output
 * tokens, so its prompt is the measure.
 */
static unsigned int
work_of(const struct ticket *ticket, unsigned int tokens)
{
	if (tokens > 0)
		return tokens + ticket->prompt_tokens / READ_AT_ONCE;
	return ticket->prompt_tokens > LIMIT_TOKENS_MIN ?
	    ticket->prompt_tokens : LIMIT_TOKENS_MIN;
}

/* Learn the time per token from a response that is complete or abandoned. */
static void
learn_token_time(struct sched_route *route, const struct ticket *ticket,
    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms)
{
	struct speed_response response = {
		.tokens = tokens,
		.took_ms = (float)(now_ms - ticket->attempt.dispatched_ms + 1),
		.generation_ms = ticket->report.generation_ms,
		.streaming = ticket->attempt.began && !ticket->non_streaming,
		.alone = ran_alone(route, ticket)
	};
	float token_ms;

	/* Such a stream shows the speed of the client, not of the server. */
	if (response.streaming && ticket->report.client_paused)
		return;
	if (response.streaming)
		response.generation_ms =
		    (float)(now_ms - ticket->attempt.began_ms);
	else if (outcome == TICKET_DONE && (route->speed.alone_token_ms == 0 ||
	    !ticket->attempt.cold))
		response.work = (float)work_of(ticket, tokens);
	token_ms = speed_add_response(&route->speed, &response, now_ms);
	if (token_ms > 0)
		pace_ended(ticket, token_ms, response.alone);
	if (!response.streaming || tokens < SPEED_TOKENS_MIN)
		return;
	route->outlier.later +=
	    ticket->attempt.began_ms > route->outlier.suspected_ms;
	if (route->is_local)
		schedule_measure(&route->stats.tpot,
		    (double)(now_ms - ticket->attempt.token_ms) / (tokens - 1),
		    now_ms);
}

/*
 * Return the time since the attempt began or the route's previous one ended.
 * Unlike the durations, these times add up to the time that the server is busy.
 */
static int64_t
occupied_ms(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return now_ms -
	    MAX(ticket->attempt.dispatched_ms, route->prompts.freed_ms);
}

static void
learn_backlog(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct ticket_report *report = &ticket->report;
	float overhead_ms = 0;

	if (report->generation_ms > 0 && report->prompt_speed > 0 &&
	    had_slot(route, ticket))
		overhead_ms = fmaxf(1,
		    (float)(now_ms - ticket->attempt.dispatched_ms) -
		    report->generation_ms - 1000 *
		    (float)report->prompt_counted / report->prompt_speed);
	if (shows_slots(route, ticket))
		slots_known_ended(&route->slots,
		    (float)occupied_ms(route, ticket, now_ms), overhead_ms);
}

static void
learn_response_slots(struct sched_route *route, const struct ticket *ticket,
    unsigned int tokens, int64_t now_ms)
{
	const struct ticket_report *report = &ticket->report;
	struct slots_response response = {
		.load = ticket->result.concurrent_requests + 1,
		.took_ms = (float)(now_ms - ticket->attempt.dispatched_ms + 1),
		.share_ms = (float)(route->prompts.share_ms -
		    ticket->attempt.share_ms),
		.service_ms = report->generation_ms
	};

	if (!ticket->non_streaming || !shows_slots(route, ticket) ||
	    route->backend->slots > 0)
		return;
	if (response.service_ms > 0 && report->prompt_speed > 0)
		response.service_ms += 1000 * (float)report->prompt_counted /
		    report->prompt_speed;
	/* Other servers form batches that are too large for a guess. */
	if (route->kind == SCHEDULE_OLLAMA && !route->replica.cloud &&
	    rule_is_on(RULE_GUESS_SERVICE))
		response.alone_ms = route->speed.alone_token_ms *
		    (float)work_of(ticket, tokens);
	slots_response_ended(&route->slots, &response, now_ms);
}

static void
learn_limit(struct sched_route *route, struct ticket *ticket,
    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms)
{
	bool whole = is_non_streaming(ticket);

	/* The events of a stream count even if no token was recognized. */
	if (!whole && tokens < ticket->report.stream_events)
		tokens = ticket->report.stream_events;
	if (whole && ticket->attempt.cold)
		/* Ignore this sample; it includes loading the model. */;
	else if (outcome == TICKET_DONE ||
	    (outcome == TICKET_LEFT && tokens > 0))
		count_tokens(ticket, whole ? work_of(ticket, tokens) : tokens,
		    now_ms);
	else if (outcome == TICKET_BUSY && route->is_local && route->loaded)
		limit_refused(&route->limits, route->in_flight +
		    route->others - 1u, ticket->attempt.dispatched_ms, now_ms);
	limit_stops(&route->limits, &ticket->attempt.mark, now_ms);
}

/*
 * Learn the prompt speed from the backend's own report, or else from the time
 * to first token of a request that ran alone.
 */
static void
learn_prompt(struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	float speed = ticket->report.prompt_speed;
	int64_t took_ms =
	    ticket->attempt.began_ms - ticket->attempt.dispatched_ms;

	if (ticket->attempt.cold ||
	    ticket->report.prompt_counted < PROMPT_SPEED_TOKENS_MIN)
		return;
	if (speed == 0 && ticket->attempt.began && took_ms > 0 &&
	    ran_alone(route, ticket))
		speed = 1000.0f * (float)ticket->report.prompt_counted /
		    (float)took_ms;
	speed_add_prompt_rate(&route->speed, speed, now_ms);
}

/*
 * A request has ended, so wake its model's queue, and the queues of models
 * that share the server's limit.  Wake every model that could use the slot,
 * because the first may be waiting for a different backend.
 */
static void
wake_waiting(struct schedule *schedule, const struct sched_route *route)
{
	const struct sched_route *other;
	struct sched_model *model;

	route->model->wake_ms = INT64_MIN;
	if (route->server_limit == UINT16_MAX && !route->in_remote_cluster)
		return;
	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting) {
		other = routes_find(&schedule->routes, route->backend, model);
		if (other != NULL &&
		    (other->loaded || other->in_remote_cluster) &&
		    other->in_service &&
		    other->in_flight + other->others < route_limit(other))
			model->wake_ms = INT64_MIN;
	}
}

void
ticket_release(struct schedule *schedule, struct ticket *ticket,
    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct sched_model *model = route->model;
	enum breaker_event event;

	/* A stream in an unknown format has only the time of its start. */
	if (ticket->report.awaits_token && outcome == TICKET_DONE)
		record_token_time(ticket, ticket->attempt.began_ms, now_ms);
	ticket->report.awaits_token = false;
	share_time(route, now_ms);
	learn_evidence(route, ticket, outcome, tokens, now_ms);
	if (!ticket->attempt.began)
		learn_silence(route, ticket, outcome, now_ms);
	failure_record(schedule, ticket, outcome, tokens, now_ms);
	route->stats.tokens += tokens;
	outcome_measure(ticket, outcome, tokens, now_ms);
	if (!ticket->forwarded)
		model->clients.tokens += tokens;
	if (outcome == TICKET_LEFT && ticket->attempt.cold &&
	    !ticket->attempt.began)
		route->memory.loads_ms = now_ms + route_load_ms(route);
	if (outcome == TICKET_DONE || outcome == TICKET_LEFT)
		learn_token_time(route, ticket, outcome, tokens, now_ms);
	if (outcome == TICKET_DONE) {
		learn_prompt(route, ticket, now_ms);
		if (route->slots.known > 0)
			learn_backlog(route, ticket, now_ms);
		else
			learn_response_slots(route, ticket, tokens, now_ms);
	}
	if (model->queue.count > 0)
		programs_charge(&model->queue.classes[ticket->class].by_caller,
		    ticket, occupied_ms(route, ticket, now_ms));
	event = outcome_record(schedule, ticket, outcome, now_ms);
	sense_ended(&route->sense, ticket->caller,
	    ticket->report.repeated_tokens, tokens, now_ms);
	record_breaker(schedule, ticket, event, now_ms);
	learn_limit(route, ticket, outcome, tokens, now_ms);
	if (!ticket->attempt.began || ticket->non_streaming)
		prompt_ended(schedule, ticket, outcome == TICKET_DONE, tokens,
		    now_ms);
	if (ticket->attempt.reserved > 0 || outcome == TICKET_CROWDED)
		pool_release(ticket, outcome, tokens);
	active_end(schedule, ticket, outcome, now_ms);
	affinity_end(schedule, ticket, outcome, now_ms);
	if (route->in_flight > 1)
		route->stats.shared_ms = now_ms;
	assert(route->in_flight > 0 && model->in_flight[ticket->class] > 0);
	/* The router goes on with a load that a request has only started. */
	if (outcome == TICKET_DONE ||
	    (route->in_flight == 1 && !ticket->result.load_only))
		swap_ended(&schedule->routes, route, outcome == TICKET_DONE,
		    now_ms);
	eviction_ended(route, ticket, outcome, now_ms);
	count_in_flight(route, -1);
	route->prompts.freed_ms = now_ms;
	route_refresh(route, now_ms);
	model->in_flight[ticket->class]--;
	wake_waiting(schedule, route);
	ticket->route = NULL;
}
