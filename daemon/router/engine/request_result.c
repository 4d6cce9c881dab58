/* Decides what a finished request shows about the health of the service. */
#include <string.h>

#include "router/engine/request.h"
#include "router/engine/request_log.h"

/* Check whether the caller's own conditions may have ruled out all backends. */
static bool
is_demanding(const struct request *request)
{
	const struct ticket *ticket = &request->ticket;

	if (ticket->attempts > 0 || ticket->state != TICKET_REFUSED)
		return false;
	if (ticket->refusal == TICKET_LATE || ticket->refusal == TICKET_FULL)
		return request_header(request, "drover-deadline-ms")[0] != '\0';
	return ticket->pin_backend != NULL || request->fields.has_dimensions;
}

static enum request_result
classify_error(const struct request *request)
{
	int status = request->status;

	if (status == 501 || is_demanding(request))
		return RESULT_NEUTRAL;
	if (!request->own_error)
		return status >= 500 || status == 404 || status == 429 ?
		    RESULT_BACKEND_ERROR : RESULT_NEUTRAL;
	if (status == 404 && request->searched)
		return RESULT_NO_MODEL;
	/* The router sends these on behalf of a backend. */
	if (status == 500 || (status == 429 && request->ticket.attempts > 0))
		return RESULT_BACKEND_ERROR;
	return status > 500 ? RESULT_ROUTER_ERROR : RESULT_NEUTRAL;
}

static enum request_result
classify_request(const struct request *request)
{
	if (request->caller.peer || request->cache == CACHE_HIT)
		return RESULT_NEUTRAL;
	if (request->kind == KIND_OTHER)
		return request->status == 200 &&
		    strcmp(request->method, "DELETE") == 0 ?
		    RESULT_DELETED : RESULT_NEUTRAL;
	/* A non-streaming response may take longer than its caller expects. */
	if (request->state == DROVER_REQUEST_STATE_CANCELLED)
		return request->begun || (request->ticket.whole &&
		    request->ticket.attempts == 1) ?
		    RESULT_NEUTRAL : RESULT_ABANDONED;
	if (request->status >= 400)
		return classify_error(request);
	return request->state == DROVER_REQUEST_STATE_FAILED ?
	    RESULT_ROUTER_ERROR : RESULT_SERVED;
}

void
request_result_fill(const struct request *request, struct journal_entry *entry)
{
	entry->result = classify_request(request);
	entry->shape = request->ticket.shape;
	entry->shape_tokens = request->ticket.prompt_tokens;
}
