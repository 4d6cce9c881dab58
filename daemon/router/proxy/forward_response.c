/* Relays a backend's response to the client. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "protocol/answer.h"
#include "protocol/json_index.h"
#include "protocol/json_member.h"
#include "protocol/outcome.h"
#include "protocol/request_fields.h"
#include "protocol/resume.h"
#include "protocol/token_count.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/alias.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_intercepted.h"
#include "router/proxy/weights_check.h"
#include "router/upstream/upstream.h"
#include "translate/translator.h"

#define CACHE_LINE_BYTES	64

static void
free_usage_filter(struct forward *forward)
{
	if (forward->usage == NULL)
		return;
	usage_free(forward->usage);
	free(forward->usage);
	forward->usage = NULL;
}

void
forward_reset(struct forward *forward)
{
	weights_check_stop(forward);
	free_usage_filter(forward);
	free(forward->lines);
	free(forward->error);
	free(forward->patch_text);
	free(forward->attempt_body);
	forward->lines = forward->error = forward->patch_text = NULL;
	forward->attempt_body = NULL;
	forward->lines_bytes = forward->error_bytes = 0;
	forward->busy = forward->is_error = forward->began = false;
	forward->probing = forward->cannot_resume = forward->key_rejected =
	    false;
	forward->failed_on_peer = forward->ticket->report.has_stalled = false;
	forward->status = 0;
	forward->loss = FORWARD_LOSS_NONE;
	forward->tail_bytes = forward->tail_at = 0;
	memset(&forward->repeats, 0, sizeof(forward->repeats));
	memset(&forward->activity, 0, sizeof(forward->activity));
}

static inline void
prefetch(const void *memory, size_t bytes)
{
	size_t at;

#pragma GCC unroll 64
	for (at = 0; at < bytes; at += CACHE_LINE_BYTES)
		__builtin_prefetch((const char *)memory + at);
}

/*
 * Dozens of other requests have run since this one was sent, so its data has
 * left the CPU cache.  Prefetch it while the response head is being parsed.
 */
static void
on_near(void *context)
{
	const struct forward *forward = context;
	const struct request *request = forward->request;

	prefetch(forward, offsetof(struct forward, tail));
	prefetch(request, sizeof(*request));
	if (forward->resume != NULL)
		prefetch(forward->resume, offsetof(struct resume, last));
	prefetch(request->client, sizeof(*request->client));
}

/* Hold the head until there is body data to send with it. */
static void
on_head(void *context, const struct http_response_head *head)
{
	struct forward *forward = context;
	const char *json = strstr(head->type, "json");

	/* The translation of a resumed response carries on. */
	if (forward->request->translation == NULL)
		forward->lines = malloc(head->lines_bytes + 1);
	else if (!forward->request->started)
		translator_begin(forward->request->translation, head->status);
	if (forward->lines != NULL) {
		memcpy(forward->lines, head->lines, head->lines_bytes);
		forward->lines_bytes = head->lines_bytes;
	}
	if (head->status == 429)
		forward->ticket->result.retry_after_ms = decline_retry_after_ms(
		    head->lines, head->lines_bytes);
	if (forward->request->routing.verbatim)
		forward_intercepted_status(forward->request, head->status);
	forward->status = head->status;
	forward->length = head->length;
	forward->busy = head->busy || head->status == 429;
	forward->no_backend = head->no_backend;
	forward->failed_on_peer = head->has_failed;
	forward->ticket->report.has_stalled = head->has_hung;
	forward->key_rejected = (head->status == 401 || head->status == 403) &&
	    forward_sends_key(forward);
	forward->is_error = forward->busy || forward->key_rejected ||
	    outcome_is_held(head->status) ||
	    (head->status == 422 && forward->adapter != NULL) ||
	    (head->status > 400 && (alias_has_fallback(forward->request) ||
	    forward_sends_key(forward)));
	forward->json = json != NULL;
	/* "application/x-ndjson" */
	forward->framed = json == NULL ?
	    strstr(head->type, "event-stream") != NULL :
	    json - head->type > 2 && memcmp(json - 2, "nd", 2) == 0;
	forward->streams = forward->framed ||
	    (head->type[0] == '\0' && head->length < 0);
	/*
	 * When resuming, the client already has a head and part of the
	 * response.
	 */
	if (forward->request->started)
		forward->is_error = forward->is_error || head->status != 200 ||
		    (!forward->framed && !forward->probing);
	if (!forward->framed)
		free_usage_filter(forward);
	else if (forward->usage != NULL)
		forward->length = -1;
}

static void
save_tail(struct forward *forward, const char *bytes, size_t length)
{
	size_t at = forward->tail_at, first;

	if (length > FORWARD_TAIL_BYTES) {
		bytes += length - FORWARD_TAIL_BYTES;
		length = FORWARD_TAIL_BYTES;
	}
	first = MIN(length, FORWARD_TAIL_BYTES - at);
	memcpy(forward->tail + at, bytes, first);
	memcpy(forward->tail, bytes + first, length - first);
	forward->tail_at = (uint16_t)((at + length) % FORWARD_TAIL_BYTES);
	forward->tail_bytes = (uint16_t)MIN(forward->tail_bytes + length,
	    FORWARD_TAIL_BYTES);
}

/* Rotate the ring buffer so that the tail can be read from its first byte. */
static void
rotate_tail(struct forward *forward)
{
	size_t at = forward->tail_at;
	char begin[FORWARD_TAIL_BYTES];

	if (forward->tail_bytes < FORWARD_TAIL_BYTES || at == 0)
		return;
	memcpy(begin, forward->tail, at);
	memmove(forward->tail, forward->tail + at, FORWARD_TAIL_BYTES - at);
	memcpy(forward->tail + FORWARD_TAIL_BYTES - at, begin, at);
	forward->tail_at = 0;
}

/* Report the first token to the scheduler, if the response is a stream. */
static void
report_first_token(struct forward *forward)
{
	/* A keep-alive comment is not the first token. */
	if (forward->streams && !forward->activity.seen)
		return;
	if (!forward->direct && forward->streams && !forward->began)
		dispatch_began(forward);
	forward->began = true;
}

void
forward_record_shape(struct forward *forward)
{
	const struct request *request = forward->request;
	struct ticket *ticket = forward->ticket;

	if (forward->direct || ticket->report.shape != 0 ||
	    request->body.bytes == 0)
		return;
	ticket->report.shape = fingerprint_of(request->head.path,
	    request_body(request), &request->fields.index);
}

/* Scan the prompt while the backend is reading it, when no output waits. */
static void
on_sent(void *context)
{
	struct forward *forward = context;

	/* Only the forward that responds first may measure the request. */
	if (forward->rival != NULL || forward->is_hedge ||
	    forward->request->started)
		return;
	forward_measure_prompt(forward);
}

static int
begin_response(struct forward *forward, const char *part, size_t length)
{
	const struct translator *translation = forward->request->translation;
	const struct httpd_reply reply = {
		.status = translation != NULL ?
		    translator_status(translation) : forward->status,
		.type = translation != NULL ? translator_type(translation) :
		    NULL,
		.lines = forward->lines != NULL ? forward->lines : "",
		.lines_bytes = forward->lines_bytes,
		.length = translation != NULL ? -1 : forward->length,
		.part = part,
		.part_bytes = length,
	};
	int result;

	forward_end_hedge(forward);
	result = request_reply(forward->request, &reply);
	free(forward->lines);
	if (forward->resume != NULL) {
		forward->resume->body = forward->body;
		forward->resume->body_bytes = forward->body_bytes;
	} else {
		free(forward->body);
	}
	free(forward->attempt_body);
	forward->lines = forward->body = forward->attempt_body = NULL;
	/* From here on, the body is needed only for resuming and redaction. */
	forward_record_shape(forward);
	forward_record_prompt(forward);
	if (forward->resume == NULL && !forward_observes_error(forward))
		request_free_body(forward->request);
	if (length > 0)
		report_first_token(forward);
	return result;
}

/*
 * Return how much to read from the backend after relaying a part of this
 * length.  All of a read has to be queued if the client blocks, so it must fit
 * in the client's socket.  Filters keep a buffer as large as their input.
 */
static size_t
read_limit(const struct forward *forward, size_t length)
{
	if (forward->paused)
		return 0;
	if (length < FORWARD_READ_BYTES / 2 || forward->resume != NULL ||
	    forward->usage != NULL || forward->request->translation != NULL)
		return FORWARD_READ_BYTES;
	return stream_capacity(&forward->request->client->http.stream);
}

static void
relay_part(struct forward *forward, const char *bytes, size_t length)
{
	struct request *request = forward->request;
	int result;

	if (request->started) {
		report_first_token(forward);
		result = response_write(request, bytes, length);
	} else
		result = begin_response(forward, bytes, length);
	if (result == -EAGAIN && !forward->paused) {
		forward->paused = forward->held = true;
		request->response.paused_at_ms = uv_now(&forward->worker->loop);
	}
	/* A response that was held back may already have ended. */
	if (forward->outgoing != NULL)
		upstream_watch(forward->outgoing, read_limit(forward, length));
}

/* Translate or filter a part.  Some parts produce no output. */
static void
filter_part(struct forward *forward, const char *bytes, size_t length)
{
	report_first_token(forward);
	bytes = forward->usage != NULL ?
	    usage_remove(forward->usage, bytes, &length) :
	    translator_part(forward->request->translation, bytes, length,
	    &length);
	if (bytes == NULL)
		forward_abort(forward, "the response is too long");
	else if (length > 0)
		relay_part(forward, bytes, length);
}

/*
 * Check the first bytes before anything is sent to the client.  Returns false
 * if they are to be dropped, or if the backend was abandoned.
 */
static bool
check_start(struct forward *forward, const char *bytes, size_t length)
{
	enum ticket_outcome outcome;

	if (forward->tail_bytes > 0 || forward->status != 200 ||
	    forward->request->routing.verbatim)
		return true;
	outcome = outcome_of_start(forward->json, bytes, length);
	if (outcome == TICKET_ERROR && outcome_is_unknown_path(bytes, length)) {
		forward->status = 404;
		forward->is_error = true;
	}
	if (forward->is_error || forward->direct)
		return true;
	/* Some providers send white space until they know the result. */
	if (forward->json && !forward->streams && forward->length < 0 &&
	    member_skip_space(bytes, bytes + length) == bytes + length)
		return false;
	forward->is_error = outcome == TICKET_ERROR;
	if (outcome != TICKET_FAILED)
		return true;
	forward_abort(forward, "the response is not JSON");
	return false;
}

/* Start to count the tokens of a backend's response. */
static void
start_meter(struct forward *forward)
{
	struct request *request = forward->request;

	memset(&request->meter, 0, sizeof(request->meter));
	/* Show the estimate until the backend reports a count. */
	if (!forward->direct && forward->status == 200)
		request->usage.prompt_tokens = forward->ticket->prompt_tokens;
}

/* Record the progress of a stream, and count its tokens. */
static void
scan_stream(struct forward *forward, const char *bytes, size_t length)
{
	bool had_token = forward->repeats.tokens > 0;

	if (activity_scan(&forward->activity, bytes, length) ||
	    forward->tail_bytes == 0)
		forward->progress_ms = uv_now(&forward->worker->loop);
	token_repeat_in_lines(&forward->repeats, bytes, length);
	forward->request->tokens = forward->earlier_tokens +
	    forward->repeats.tokens;
	if (had_token || forward->repeats.tokens == 0)
		return;
	if (forward->request->response.token_ms == 0)
		forward->request->response.token_ms =
		    uv_now(&forward->worker->loop);
	/* The stream has begun with an event that had only a role. */
	if (forward->began && !forward->direct)
		dispatch_first_token(forward);
}

/* Search a piece for output, including a mark that starts in the last one. */
static bool
finds_output(const struct forward *forward, const char *bytes, size_t length)
{
	char seam[2 * ANSWER_OVERLAP_BYTES];
	size_t old = MIN(forward->tail_bytes, ANSWER_OVERLAP_BYTES);
	size_t fresh = MIN(length, ANSWER_OVERLAP_BYTES);

	if (answer_has_output(bytes, length))
		return true;
	for (size_t i = 0; i < old; i++)
		seam[i] = forward->tail[(forward->tail_at + FORWARD_TAIL_BYTES -
		    old + i) % FORWARD_TAIL_BYTES];
	memcpy(seam + old, bytes, fresh);
	return old > 0 && seam[old - 1] != '\n' &&
	    answer_has_output(seam, old + fresh);
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct forward *forward = context;
	struct request *request = forward->request;

	if (length == 0 || forward->key_rejected ||
	    (forward->tail_bytes == 0 &&
	    weights_check_hold(forward, bytes, length)) ||
	    !check_start(forward, bytes, length))
		return;
	if (forward->is_error) {
		if (!forward->direct || forward_observes_error(forward))
			forward_save_error(forward, bytes, length);
		if (!forward->direct)
			return;
	}
	if (forward->probing) {
		if (forward_probe_part(forward, bytes, length))
			save_tail(forward, bytes, length);
		return;
	}
	if (forward->tail_bytes == 0) {
		forward_resume_begin(forward);
		stored_response_record(forward, bytes, length);
		start_meter(forward);
		/* Ollama's token IDs can push the text out of the tail. */
		forward->ticket->report.repeated_tokens = !forward->streams &&
		    length > FORWARD_TAIL_BYTES &&
		    request->dialect == DIALECT_OLLAMA &&
		    request->kind == KIND_GENERATE ?
		    token_repeat_in_tail(bytes, length) : 0;
	}
	token_meter_scan(&request->meter, bytes, length);
	if (!request->usage.has_output && request->kind != KIND_EMBED)
		request->usage.has_output = finds_output(forward, bytes,
		    length);
	if (forward->streams)
		scan_stream(forward, bytes, length);
	save_tail(forward, bytes, length);
	if (forward->resume != NULL) {
		bytes = forward_resume_record(forward, bytes, &length);
		if (bytes == NULL || length == 0)
			return;
	}
	if (request->translation != NULL || forward->usage != NULL)
		filter_part(forward, bytes, length);
	else
		relay_part(forward, bytes, length);
}

/* The upstream request is finished, so backpressure is ignored. */
static void
relay_last(struct forward *forward, const char *rest, size_t length)
{
	if (forward->request->started)
		(void)response_write(forward->request, rest, length);
	else
		(void)begin_response(forward, rest, length);
}

/* Send the final output of the translator or usage filter. */
static void
flush_filter(struct forward *forward)
{
	size_t length = 0;
	const char *rest = forward->usage != NULL ?
	    usage_rest(forward->usage, &length) :
	    translator_end(forward->request->translation, &length);

	if (rest == NULL)
		length = 0;
	relay_last(forward, rest, length);
}

/* Send the data that was held back for resuming. */
static void
flush_resume(struct forward *forward)
{
	size_t length;
	const char *rest = forward_resume_rest(forward, &length);

	if (length > 0)
		relay_last(forward, rest, length);
}

/*
 * Record the counts and timings of a complete response.  With several prompts
 * or choices, llama-server reports the usage of only one.
 */
static void
parse_usage(struct forward *forward)
{
	struct request *request = forward->request;
	const struct tokens reported = token_meter_reported(&request->meter);
	const uint32_t added = resume_added_tokens(forward->resume);

	if (reported.prompt > added &&
	    (!request->fields.several ||
	    reported.prompt > request->usage.prompt_tokens))
		request->usage.prompt_tokens = reported.prompt - added;
	if (reported.generated > 0 && (forward->repeats.ends < 2 ||
	    reported.generated > request->tokens))
		request->tokens = forward->earlier_tokens + reported.generated;
	request->usage.is_exact = reported.prompt > 0 &&
	    request->usage.prompt_tokens == reported.prompt &&
	    request->tokens == reported.generated;
	request->response.facts.report = reported.report;
	forward->ticket->report.prompt_speed = reported.prompt_speed;
	forward->ticket->report.generation_ms = reported.report.generation_ms;
	forward->ticket->report.prompt_counted = reported.prompt;
	forward->ticket->report.prompt_cached =
	    (uint32_t)MIN(reported.report.cached, (float)INT32_MAX);
	if (!forward->streams && forward->ticket->report.repeated_tokens == 0)
		forward->ticket->report.repeated_tokens =
		    token_repeat_in_tail(forward->tail, forward->tail_bytes);
}

void
forward_reply_error(struct forward *forward)
{
	struct request *request = forward->request;
	const char *part;
	size_t reported;

	forward_prepare_error(forward);
	if (request->translation != NULL) {
		part = translator_part(request->translation, forward->error,
		    forward->error_bytes, &reported);
		if (part != NULL && reported > 0)
			(void)begin_response(forward, part, reported);
		else
			flush_filter(forward);
		response_end(request);
		return;
	}
	forward->length = (int64_t)forward->error_bytes;
	(void)begin_response(forward, forward->error, forward->error_bytes);
	request_end(request);
}

/* Check whether the backend's API has "finish_reason", as Ollama's does not. */
static bool
has_finish_reasons(const struct request *request)
{
	return request->dialect != DIALECT_OLLAMA ||
	    request->translation != NULL;
}

/* Report the outcome of a response that was relayed to its end. */
static void
report_outcome(struct forward *forward)
{
	struct request *request = forward->request;
	enum ticket_outcome outcome = TICKET_DONE;
	char message[96];

	if (forward->status >= 400)
		outcome = TICKET_NEUTRAL;
	else if (forward->framed && request->kind != KIND_PASS)
		outcome = outcome_of_stream(forward->tail, forward->tail_bytes);
	else if (request->kind != KIND_PASS && has_finish_reasons(request) &&
	    outcome_was_aborted(forward->tail, forward->tail_bytes))
		outcome = TICKET_FAILED;
	(void)dispatch_end(forward, outcome, false);
	request->cache.storable = outcome == TICKET_DONE &&
	    !forward->in_remote_cluster && forward->ticket->result.resumed == 0;
	request->usage.truncation.happened = outcome == TICKET_DONE &&
	    forward->ticket->result.resumed == 0 &&
	    truncation_happened(&request->usage.truncation,
	    forward->ticket->report.prompt_counted);
	request->usage.at_limit = outcome == TICKET_DONE &&
	    outcome_reached_limit(forward->tail, forward->tail_bytes);
	/* The reason for the routing would pass for that of a relayed error. */
	if (forward->status >= 400 &&
	    request->ticket.result.outcome <= DROVER_REQUEST_OUTCOME_NONE)
		str_fmt(request->ticket.result.why, SCHEDULE_WHY_BYTES,
		    "the server responded with status %d", forward->status);
	if (outcome == TICKET_DONE || forward->status >= 400)
		return;
	forward_frame_error(forward);
	forward_record_late_error(forward, message, sizeof(message));
	if (outcome != TICKET_FAILED && message[0] == '\0')
		return;
	str_fmt(request->ticket.result.why, SCHEDULE_WHY_BYTES,
	    "interrupted: %s", message[0] != '\0' ? message :
	    "the response is incomplete");
	request->ticket.result.outcome = DROVER_REQUEST_OUTCOME_INTERRUPTED;
	request->response.state = DROVER_REQUEST_STATE_FAILED;
}

static void
record_last_error(struct forward *forward)
{
	char message[SCHEDULE_WHY_BYTES];

	forward_record_late_error(forward, message, sizeof(message));
	if (message[0] != '\0')
		response_record_failure(forward->request, message);
}

void
forward_accept_delivered(struct forward *forward)
{
	struct request *request = forward->request;

	if (forward->ended || forward->status != 200 || !forward->framed ||
	    forward->probing || !request->started ||
	    request->translation != NULL)
		return;
	rotate_tail(forward);
	if (forward->direct) {
		record_last_error(forward);
		return;
	}
	if (!outcome_is_final(request->head.path, forward->tail,
	    forward->tail_bytes))
		return;
	parse_usage(forward);
	forward_charge(forward, true);
	report_outcome(forward);
	request->cache.storable = false;
	request->response.state = DROVER_REQUEST_STATE_DONE;
}

/* Record the error of an unscheduled request, such as a push. */
static void
report_direct_error(struct forward *forward)
{
	forward_record_observed_error(forward);
	if (!forward->framed || forward->status != 200)
		return;
	forward_frame_error(forward);
	record_last_error(forward);
}

/*
 * Reject the request if the backend failed because its body is invalid JSON,
 * which the router's fast scan does not always detect.  Servers do not say
 * where the error is, and llama-server reports it as status 500.  Returns true
 * if the request was rejected.
 */
static bool
refuse_invalid_json(struct forward *forward)
{
	struct request *request = forward->request;
	const char *why;

	if ((forward->status != 400 && forward->status != 500) ||
	    request->started || request->translation != NULL ||
	    multipart_is_form(request_header(request, "content-type")))
		return false;
	why = json_syntax_error(request_body(request));
	if (why == NULL)
		return false;
	(void)dispatch_end(forward, TICKET_NEUTRAL, false);
	if (request->routing.verbatim)
		forward_reply_error(forward);
	else
		response_error(request, 400, why);
	return true;
}

/*
 * Prepare to retry on a server that supports the path.  The failed server did
 * no work, so the retry is free.  Attempts are limited, so skip the other
 * Ollama backends if there is a server of another kind.
 */
static void
prepare_other_kind(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	struct ticket *ticket = forward->ticket;

	ticket->retry.is_free = true;
	if (forward->kind == SCHEDULE_OLLAMA &&
	    (dispatch_kinds(dispatch, ticket->model) & ~forward->kind) != 0)
		ticket->kinds &= ~forward->kind;
}

/*
 * Only newer servers implement the Responses and Messages APIs.  Remember one
 * that does not, because it can serve a translation if the others fail.  So can
 * one that refuses the large token limit that the clients of these APIs send.
 */
static void
note_missing_api(struct forward *forward)
{
	const struct request *request = forward->request;

	if (request->kind != KIND_AGENT || request->translates ||
	    forward->ticket->pin_backend != NULL ||
	    forward->ticket->needs.substitute ||
	    (forward->status != 404 && forward->status != 501 &&
	    !decline_is_for_limit(forward->error, forward->error_bytes)))
		return;
	forward->lacks_api = forward->ticket->retry.is_free = true;
	if (forward->rival != NULL)
		forward->rival->lacks_api = true;
}

static void
on_done(void *context)
{
	struct forward *forward = context;
	struct request *request = forward->request;

	forward->outgoing = NULL;
	if (weights_check_hold_end(forward))
		return;
	if (forward->is_error && !forward->direct) {
		forward_mask_key(forward);
		if (refuse_invalid_json(forward) || forward_amend(forward))
			return;
		if (request->kind == KIND_PASS && (forward->status == 404 ||
		    forward->status == 501))
			prepare_other_kind(forward);
		note_missing_api(forward);
		forward_record_shape(forward);
		forward_retry(forward, forward_classify_error(forward));
		return;
	}
	if (forward->key_rejected) {
		forward_refuse_key(forward);
		return;
	}
	rotate_tail(forward);
	if (forward->probing) {
		forward_probe_end(forward);
		return;
	}
	if (forward->resume != NULL && forward_resume_incomplete(forward))
		return;
	parse_usage(forward);
	forward_charge(forward, true);
	if (forward->resume != NULL)
		flush_resume(forward);
	if (request->translation != NULL || forward->usage != NULL)
		flush_filter(forward);
	if (!request->started) {
		forward->length = MAX(0, forward->length);
		(void)begin_response(forward, NULL, 0);
	}
	if (!forward->direct)
		report_outcome(forward);
	else
		report_direct_error(forward);
	if (forward->direct && request->routing.verbatim)
		forward_intercepted_end(forward);
	if (forward->direct && request->caller.peer)
		weights_check_note_peer(request);
	response_end(request);
}

const struct upstream_events forward_events = {
	.sent = on_sent,
	.near = on_near,
	.response = { .head = on_head, .part = on_part },
	.done = on_done,
	.failed = forward_failed,
};
