/* Resuming or ending a response whose backend hangs after it has begun. */
#include <string.h>

#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/protocol/sse.h"
#include "router/proxy/forward.h"

#define STALL_STATUS	503
#define STALL_MESSAGE	"the backend has stopped responding"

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
forward_stalled(struct forward *forward)
{
	/* The format is unknown if this backend has not sent any body data. */
	if (forward->tail_bytes > 0 && !forward->probing)
		forward->stall = (uint8_t)stall_format(forward);
	forward_abort(forward, STALL_MESSAGE);
}

static void
add_event(struct json_writer *text, const struct request *request,
    json_t *error)
{
	/* The previous event may lack its closing empty line. */
	json_writer_text(text, "\n");
	if (strcmp(request->path, "/v1/responses") == 0)
		(void)json_object_update_new(error, json_pack(
		    "{s:s, s:s, s:s, s:n}", "type", "error", "code",
		    "server_error", "message", STALL_MESSAGE, "param"));
	if (json_object_get(error, "type") != NULL) {
		sse_add(text, error);
		return;
	}
	json_writer_text(text, "data: ");
	sse_add_whole(text, error);
	json_writer_text(text, "\n\n");
}

bool
forward_report_stall(struct forward *forward)
{
	struct request *request = forward->request;
	struct json_writer text = { 0 };
	json_t *error;
	bool reported;

	if (forward->stall == FORWARD_STALL_NONE)
		return false;
	error = response_error_object(request, STALL_STATUS, STALL_MESSAGE);
	if (forward->stall == FORWARD_STALL_EVENTS) {
		add_event(&text, request, error);
	} else {
		sse_add_whole(&text, error);
		json_writer_text(&text, "\n");
	}
	reported = !text.failed;
	if (reported) {
		(void)response_write(request, text.bytes, text.length);
		response_end(request);
	}
	json_writer_free(&text);
	return reported;
}
