/* Resumes an interrupted response on another backend; see protocol/resume.h. */
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "process/log.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/silent_stream.h"
#include "router/engine/worker.h"
#include "router/protocol/heartbeat.h"
#include "router/protocol/outcome.h"
#include "router/protocol/resume.h"
#include "router/protocol/token_count.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"

#define STALL_STATUS	503
#define STALL_MESSAGE	"the backend has stopped responding"

static enum forward_stall stall_format(const struct forward *forward);

/*
 * Start recording a response if it may be resumable. Only cheap conditions are
 * checked here; the request is parsed only after a failure.
 */
void
forward_resume_begin(struct forward *forward)
{
	const struct request *request = forward->request;

	if (request->started)
		return;
	resume_free(forward->resume);
	forward->resume = NULL;
	/* A response with a fixed length cannot get a different ending. */
	if (!forward->worker->config->router.resume || forward->direct ||
	    request->caller.peer || request->routing.verbatim ||
	    !forward->framed ||
	    forward->length >= 0 || forward->status != 200 ||
	    request->ticket.non_streaming ||
	    request->translation != NULL || forward->body != NULL ||
	    request->body.bytes == 0 ||
	    request->body.bytes > RESUME_BODY_BYTES_MAX ||
	    body_claim_is_crowded(&forward->worker->router->bodies,
	    &request->body.claim))
		return;
	forward->resume = resume_make(request->head.path);
}

const char *
forward_resume_record(struct forward *forward, const char *bytes,
    size_t *length)
{
	struct resume *resume = forward->resume;
	const char *why = "the response is too long";

	/*
	 * Free the state only now, because the previous output pointed into it.
	 */
	if (resume->over && !resume->again) {
		resume_free(resume);
		forward->resume = NULL;
		if (forward->request->started)
			request_free_body(forward->request);
		return bytes;
	}
	bytes = resume_part(resume, bytes, length);
	if (resume->failed && resume->over) {
		why = "the new backend restarted the response";
		bytes = NULL;
	}
	if (bytes == NULL) {
		resume->over = true;
		forward_abort(forward, why);
	}
	return bytes;
}

bool
forward_resume(struct forward *forward, enum ticket_outcome outcome,
    const char *why)
{
	struct request *request = forward->request;
	struct resume *resume = forward->resume;
	const struct json_part body = request_body(request);
	size_t length;
	char *text;

	/* Only backends of the same kind are candidates. */
	if (resume == NULL || !request->started ||
	    (forward->kind == SCHEDULE_OLLAMA &&
	    !resume_is_supported(resume, request->server)))
		return false;
	text = resume_request(resume, body, (int64_t)(uv_now(
	    &forward->worker->loop) - request->response.started_ms), &length);
	if (text == NULL)
		return false;
	str_clip(resume->why, sizeof(resume->why), why);
	log_debug("%s: %s on %s failed after %u tokens: %s", request->id,
	    forward->ticket->result.backend, forward->ticket->result.node,
	    resume->tokens, why);
	free(forward->body);
	forward->body = text;
	forward->body_bytes = length;
	forward->outgoing = NULL;
	forward->ticket->report.resumes = true;
	/* Another kind of server would use a different stream format. */
	forward->ticket->kinds = forward->kind;
	forward_retry(forward, outcome);
	return true;
}

/*
 * Resume a stream that ended with an error or without a final line, as Ollama's
 * streams do when its runner dies.
 */
bool
forward_resume_incomplete(struct forward *forward)
{
	char message[RESUME_WHY_BYTES];

	if (resume_is_complete(forward->resume) || outcome_of_stream(
	    forward->tail, forward->tail_bytes) != TICKET_FAILED)
		return false;
	forward_record_late_error(forward, message, sizeof(message));
	/* The error may lack the framing without which clients ignore it. */
	if (message[0] != '\0')
		forward->stall = (uint8_t)stall_format(forward);
	return forward_resume(forward, TICKET_FAILED, message[0] != '\0' ?
	    message : "the response is incomplete");
}

const char *
forward_resume_rest(struct forward *forward, size_t *length)
{
	const char *rest = resume_rest(forward->resume, length);

	if (rest != NULL && *length > 0 && forward->usage != NULL)
		rest = usage_remove(forward->usage, rest, length);
	if (rest == NULL)
		*length = 0;
	return rest;
}

/*
 * Only Ollama itself knows whether the model's template can continue a partial
 * message, so it is probed.  Servers other than Ollama and llama-server would
 * start a new message.
 */
bool
forward_probe_begin(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	const struct resume *resume = forward->resume;
	const struct json_part request = { options->body,
		options->body_bytes };

	if (!resume->again)
		return true;
	forward->cannot_resume = !resume_is_supported(resume, upstream->server);
	if (forward->cannot_resume)
		return false;
	if (resume->text.length == 0 || forward->probe_ok ||
	    !resume->api->chat || backend_traits(upstream->server)->llama_api)
		return true;
	forward->attempt_body = resume_probe(resume, request,
	    &options->body_bytes);
	options->body = forward->attempt_body;
	forward->probing = true;
	return forward->attempt_body != NULL;
}

static void
abandon_resume(struct forward *forward)
{
	(void)dispatch_end(forward, TICKET_NEUTRAL, false);
	forward_interrupt(forward, forward->resume->why);
}

/*
 * Abort the probe if its response has more than one line, which means that the
 * server did not understand it.
 */
bool
forward_probe_part(struct forward *forward)
{
	size_t last = (forward->tail_at + FORWARD_TAIL_BYTES - 1) %
	    FORWARD_TAIL_BYTES;

	if (forward->tail_bytes == 0 || forward->tail[last] != '\n')
		return true;
	upstream_stop(forward->outgoing);
	forward->outgoing = NULL;
	abandon_resume(forward);
	return false;
}

void
forward_probe_end(struct forward *forward)
{
	if (!resume_is_open(forward->resume, forward->tail,
	    forward->tail_bytes)) {
		abandon_resume(forward);
		return;
	}
	forward->probe_ok = true;
	if (!forward_send(forward))
		forward_retry(forward, TICKET_UNREACHED);
}

/* Resuming or ending a response whose backend hangs after it has begun. */

/*
 * Return the format in which an error can be appended to the stream. None is
 * possible if the client has received part of a line.
 */
static enum forward_stall
stall_format(const struct forward *forward)
{
	if (!forward->framed || forward->length >= 0 ||
	    (forward->activity.in_line && forward->resume == NULL &&
	    forward->usage == NULL))
		return FORWARD_STALL_NONE;
	return forward->json ? FORWARD_STALL_LINES : FORWARD_STALL_EVENTS;
}

void
forward_cancel(struct forward *forward)
{
	if (forward->outgoing != NULL)
		upstream_stop(forward->outgoing);
	forward->outgoing = NULL;
	if (forward->tail_bytes > 0 && !forward->probing)
		forward->stall = (uint8_t)stall_format(forward);
	forward_end_incomplete(forward);
}

void
forward_stalled(struct forward *forward)
{
	/* The format is unknown if this backend has not sent any body data. */
	if (forward->tail_bytes > 0 && !forward->probing)
		forward->stall = (uint8_t)stall_format(forward);
	forward_abort(forward, STALL_MESSAGE);
}

/* Append an error to a stream.  Returns false if out of memory. */
static bool
write_error(struct request *request, enum forward_stall format,
    const char *message)
{
	const bool events = format == FORWARD_STALL_EVENTS;
	const struct heartbeat_format *known = heartbeat_format_of(
	    request->head.path);
	struct json_writer text = { 0 };
	bool written;

	/* A translation reads the backend's format, not the client's. */
	if (known == NULL || known->events != events ||
	    request->translation != NULL)
		known = heartbeat_format_of(events ? "/v1/chat/completions" :
		    "/api/chat");
	/* The previous event may lack its closing empty line. */
	if (events)
		json_writer_text(&text, "\n");
	known->add_error(&text, silent_stream_make_error(request, STALL_STATUS,
	    message));
	written = !text.failed;
	if (written)
		(void)response_write(request, text.bytes, text.length);
	json_writer_free(&text);
	return written;
}

bool
forward_report_stall(struct forward *forward)
{
	const struct resume *resume = forward->resume;

	if (forward->stall == FORWARD_STALL_NONE ||
	    !write_error(forward->request, forward->stall,
	    forward->request->response.cancelled ? RESPONSE_CANCELLED :
	    resume != NULL && resume->why[0] != '\0' ? resume->why :
	    STALL_MESSAGE))
		return false;
	response_end(forward->request);
	return true;
}

void
forward_frame_error(struct forward *forward)
{
	size_t length = forward->tail_bytes;
	char message[SCHEDULE_ERROR_BYTES];
	const char *line;

	if (!forward->framed || forward->json || forward->length >= 0 ||
	    forward->request->translation != NULL)
		return;
	while (length > 0 && forward->tail[length - 1] == '\n')
		length--;
	line = memrchr(forward->tail, '\n', length);
	if (line == NULL || line[1] != '{')
		return;
	outcome_last_message(forward->tail, length, message, sizeof(message));
	if (message[0] != '\0')
		(void)write_error(forward->request, FORWARD_STALL_EVENTS,
		    message);
}
