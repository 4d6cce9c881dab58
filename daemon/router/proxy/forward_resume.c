/* Resumes an interrupted response; see protocol/resume.h. */
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "process/log.h"
#include "protocol/outcome.h"
#include "protocol/resume.h"
#include "protocol/token_count.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_intercepted.h"
#include "router/upstream/upstream.h"
#include "translate/translator.h"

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
	    request->caller.peer || !forward->framed ||
	    forward->length >= 0 || forward->status != 200 ||
	    !request->ticket.streams || request->body.bytes == 0 ||
	    request->body.bytes > RESUME_BODY_BYTES_MAX ||
	    body_claim_is_crowded(&forward->worker->router->bodies,
	    &request->body.claim))
		return;
	/* The record is of the backend's stream, before any translation. */
	if (request->translation == NULL && forward->body == NULL)
		forward->resume = resume_make(request->head.path);
	else if (request->translation != NULL &&
	    request->dialect == DIALECT_OLLAMA)
		forward->resume = resume_make(request->head.target);
	if (forward->resume != NULL)
		forward->resume->has_tools = request->fields.has_tools;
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

/* Return the request as the first backend received it. */
static struct json_part
get_original(const struct forward *forward)
{
	const struct resume *resume = forward->resume;

	return resume->body == NULL ? request_body(forward->request) :
	    (struct json_part){ resume->body, resume->body_bytes };
}

/* Only backends of the same kind are candidates. */
static bool
has_record(const struct forward *forward)
{
	return forward->resume != NULL && forward->request->started &&
	    (forward->kind != SCHEDULE_OLLAMA ||
	    resume_is_supported(forward->resume, forward->request->server));
}

bool
forward_can_resume(const struct forward *forward)
{
	return has_record(forward) &&
	    resume_is_possible(forward->resume, get_original(forward));
}

bool
forward_resume(struct forward *forward, enum ticket_outcome outcome,
    const char *why)
{
	struct request *request = forward->request;
	struct resume *resume = forward->resume;
	size_t length;
	char *text;

	if (!has_record(forward))
		return false;
	text = resume_request(resume, get_original(forward), &length);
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
	if (request->routing.verbatim)
		forward_intercepted_release(request);
	forward_retry(forward, outcome);
	return true;
}

/*
 * Keep an error that the record has not recognized, such as llama-swap's.  The
 * reason for the log is redacted, and so would tell the client too little.
 */
static void
hold_last_error(struct forward *forward)
{
	struct json_writer *error = &forward->resume->error;
	char message[SCHEDULE_ERROR_BYTES];

	outcome_last_message(forward->tail, forward->tail_bytes, message,
	    sizeof(message));
	if (message[0] == '\0' || forward->resume->failed)
		return;
	error->length = 0;
	json_writer_text(error, "{\"error\":");
	json_writer_string(error, message);
	json_writer_text(error, "}\n");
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
	hold_last_error(forward);
	/* The server has ended its stream, so the client's can end as well. */
	forward_note_format(forward);
	return forward_resume(forward, TICKET_FAILED, message[0] != '\0' ?
	    message : "the response is incomplete");
}

const char *
forward_resume_rest(struct forward *forward, size_t *length)
{
	const char *rest = resume_rest(forward->resume, length);

	if (rest != NULL && *length > 0 && forward->usage != NULL)
		rest = usage_remove(forward->usage, rest, length);
	else if (rest != NULL && forward->request->translation != NULL)
		rest = translator_part(forward->request->translation, rest,
		    *length, length);
	if (rest == NULL)
		*length = 0;
	return rest;
}

bool
forward_probe_begin(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	struct resume *resume = forward->resume;
	struct json_part request = { options->body, options->body_bytes };

	if (!resume->again)
		return true;
	forward->cannot_resume = !resume_is_supported(resume, upstream->server);
	if (forward->cannot_resume)
		return false;
	if (resume->text.length == 0 || !resume->api->chat ||
	    forward->probed == RESUME_PROBES)
		return true;
	if (forward->probed != RESUME_PROBE_CONTINUATION)
		request = get_original(forward);
	resume->prompts[forward->probed].length = 0;
	forward->attempt_body = resume_probe_make(resume, forward->probed,
	    upstream->server, request, &options->target, &options->body_bytes);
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

bool
forward_probe_part(struct forward *forward, const char *bytes, size_t length)
{
	if (resume_probe_part(forward->resume, forward->probed, bytes, length))
		return true;
	upstream_stop(forward->outgoing);
	forward->outgoing = NULL;
	abandon_resume(forward);
	return false;
}

void
forward_probe_end(struct forward *forward)
{
	if (++forward->probed == RESUME_PROBES &&
	    !resume_probe_confirm(forward->resume))
		abandon_resume(forward);
	else if (!forward_send(forward))
		forward_retry(forward, forward_unsent_outcome(forward));
}
