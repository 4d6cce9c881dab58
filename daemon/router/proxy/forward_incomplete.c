/* Ends an incomplete response with an error that its client shows. */
#include <string.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "protocol/heartbeat.h"
#include "protocol/outcome.h"
#include "protocol/resume.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/silent_stream.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"
#include "translate/translator.h"

#define STALL_MESSAGE	"the backend has stopped responding"
#define EARLY_MESSAGE	"the server ended the response before it was complete"

/* No error can be appended if the client has received part of a line. */
static enum forward_stall
find_format(const struct forward *forward)
{
	if (!forward->framed || forward->length >= 0 ||
	    (forward->activity.in_line && forward->resume == NULL &&
	    forward->usage == NULL))
		return FORWARD_STALL_NONE;
	return forward->json ? FORWARD_STALL_LINES : FORWARD_STALL_EVENTS;
}

void
forward_note_format(struct forward *forward)
{
	/* The format is unknown if this backend has not sent any body data. */
	if (forward->tail_bytes > 0 && !forward->probing)
		forward->stall = (uint8_t)find_format(forward);
}

void
forward_cancel(struct forward *forward)
{
	if (forward->outgoing != NULL)
		upstream_stop(forward->outgoing);
	forward->outgoing = NULL;
	forward_note_format(forward);
	forward_end_incomplete(forward, RESPONSE_CANCELLED);
}

void
forward_stalled(struct forward *forward)
{
	forward_note_format(forward);
	forward_abort(forward, STALL_MESSAGE);
}

/*
 * Append an error to a stream of the backend's events or lines.  Returns false
 * if out of memory.
 */
static bool
write_error(struct request *request, bool events, const char *message)
{
	const struct heartbeat_format *known = heartbeat_format_of(
	    request->head.path);

	if (known == NULL ||
	    (known->events != events && request->translation == NULL))
		known = heartbeat_format_of(events ? "/v1/chat/completions" :
		    "/api/chat");
	return silent_stream_add_error(request, known, message);
}

/* Check whether a stream ends with bare JSON, instead of an event. */
static bool
ends_with_json(const char *bytes, size_t length, bool has_start)
{
	const char *line;

	while (length > 0 && bytes[length - 1] == '\n')
		length--;
	line = memrchr(bytes, '\n', length);
	return line != NULL ? line[1] == '{' :
	    has_start && length > 0 && bytes[0] == '{';
}

/* Relay the backend's own error, which was held back for resuming. */
static void
relay_held_error(struct request *request, const struct json_writer *error)
{
	const struct heartbeat_format *format = heartbeat_format_of(
	    request->head.path);
	char message[SCHEDULE_ERROR_BYTES];

	outcome_message(error->bytes, error->length, message, sizeof(message));
	if (request->translation != NULL ||
	    silent_stream_needs_message(request) || (format->events &&
	    ends_with_json(error->bytes, error->length, true)))
		(void)silent_stream_add_error(request, format,
		    message[0] != '\0' ? message : EARLY_MESSAGE);
	else
		(void)response_write(request, error->bytes, error->length);
}

static void
end_translation(struct request *request, const char *why)
{
	size_t length = 0;
	const char *rest = translator_end(request->translation, &length);

	if (rest != NULL)
		(void)response_write(request, rest, length);
	if (silent_stream_needs_message(request))
		(void)write_error(request, false, why);
}

void
forward_end_incomplete(struct forward *forward, const char *why)
{
	struct request *request = forward->request;
	const struct resume *resume = forward->resume;
	char message[SCHEDULE_ERROR_BYTES];

	if (request->part != NULL) {
		request_end(request);
		return;
	}
	if (resume != NULL && resume->error.length > 0) {
		relay_held_error(request, &resume->error);
	} else if (request->translation != NULL) {
		end_translation(request, why);
	} else if (forward->stall == FORWARD_STALL_NONE || !write_error(request,
	    forward->stall == FORWARD_STALL_EVENTS, why)) {
		str_fmt(message, sizeof(message),
		    "the response was interrupted: %s", why);
		silent_stream_report_cut(request, message);
		client_cut(request->client);
		return;
	}
	response_end(request);
}

/*
 * Check whether a stream without an error has stopped short.  Some servers omit
 * the final marker, so a finish reason suffices.
 */
static bool
has_ended_early(const struct forward *forward)
{
	const struct request *request = forward->request;
	const struct backend_traits *traits = backend_traits(request->server);

	if ((request->kind != KIND_GENERATE && request->kind != KIND_AGENT) ||
	    heartbeat_format_of(request->head.path) == NULL)
		return false;
	/* The last event of this API is long, and servers order it freely. */
	if (!traits->ollama_api && !traits->llama_api &&
	    strcmp(request->head.path, "/v1/responses") == 0)
		return false;
	return forward->repeats.ends == 0 &&
	    !outcome_has_finish(forward->tail, forward->tail_bytes) &&
	    outcome_of_stream(forward->tail, forward->tail_bytes) ==
	    TICKET_FAILED;
}

void
forward_frame_error(struct forward *forward)
{
	struct request *request = forward->request;
	bool is_relayed = request->translation == NULL;
	bool is_needed = silent_stream_needs_message(request);
	char message[SCHEDULE_ERROR_BYTES];

	if (!forward->framed || request->response.silence.has_length ||
	    request->response.status != 200 || request->part != NULL ||
	    (!is_relayed && !request->ticket.streams))
		return;
	outcome_last_message(forward->tail, forward->tail_bytes, message,
	    sizeof(message));
	if (message[0] != '\0')
		is_needed |= is_relayed && !forward->json &&
		    ends_with_json(forward->tail, forward->tail_bytes, false);
	else
		is_needed = (is_needed || is_relayed) &&
		    has_ended_early(forward);
	/* The client's own router adds the error, unless it can resume. */
	if (is_needed && !request->caller.peer)
		(void)write_error(request, !forward->json,
		    message[0] != '\0' ? message : EARLY_MESSAGE);
}
