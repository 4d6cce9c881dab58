/*
 * Holds a backend's error body until the request is retried or has failed, and
 * classifies and records the error.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "errors/error_echo.h"
#include "errors/known_error.h"
#include "lib/error_words.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "protocol/outcome.h"
#include "router/engine/response.h"
#include "router/proxy/forward.h"
#include "shm/error_facts.h"

#define QUOTED_BYTES	2048
/* A client can provoke a long error, so limit the work of matching it. */
#define MATCHED_BYTES	8192
#define PREFACE		"the backend's error is too long, and starts with: "
#define QUOTATION_BYTES	sizeof((struct error_facts){ 0 }.quotation)

void
forward_save_error(struct forward *forward, const char *bytes, size_t length)
{
	char *grown;

	length = MIN(length, OUTCOME_BYTES_MAX - forward->error_bytes);
	grown = realloc(forward->error, forward->error_bytes + length + 1);
	if (grown == NULL)
		return;
	memcpy(grown + forward->error_bytes, bytes, length);
	forward->error = grown;
	forward->error_bytes += length;
	grown[forward->error_bytes] = '\0';
}

/*
 * Replace a JSON error that was truncated at OUTCOME_BYTES_MAX, which no client
 * could parse, with a valid one that quotes its start.
 */
static void
wrap_long_error(struct forward *forward)
{
	char message[sizeof(PREFACE) + QUOTED_BYTES], *body;

	if (forward->error_bytes < OUTCOME_BYTES_MAX || forward->status < 400 ||
	    forward->error[0] != '{')
		return;
	str_fmt(message, sizeof(message), PREFACE "%s",
	    CLIP(forward->error, QUOTED_BYTES));
	body = json_output_text(response_error_object(forward->request,
	    forward->status, message));
	if (body == NULL)
		return;
	free(forward->error);
	forward->error = body;
	forward->error_bytes = strlen(body);
}

static enum drover_request_outcome
get_request_outcome(const struct forward *forward)
{
	/* A 503 with Drover-Busy comes from another router, not a backend. */
	if (!forward->busy || forward->status != 503)
		return DROVER_REQUEST_OUTCOME_BACKEND_ERROR;
	if (forward->failed_on_peer)
		return DROVER_REQUEST_OUTCOME_BACKEND_FAILED;
	return forward->no_backend ? DROVER_REQUEST_OUTCOME_NO_BACKEND :
	    DROVER_REQUEST_OUTCOME_REFUSED;
}

const char *
forward_name_error(const struct forward *forward, bool is_late)
{
	const struct known_error *known;
	struct json_part body = { NULL, 0 };
	char message[MATCHED_BYTES];

	if (is_late) {
		outcome_last_message(forward->tail, forward->tail_bytes,
		    message, sizeof(message));
	} else {
		if (forward->error == NULL)
			return NULL;
		outcome_message(forward->error, forward->error_bytes, message,
		    sizeof(message));
		/* Proxies and some servers send plain text. */
		if (message[0] == '\0' && forward->status >= 400 &&
		    forward->error[0] != '{')
			str_clip(message, sizeof(message), forward->error);
	}
	/* A model's output can resemble any error. */
	error_words_cut_output(message, sizeof(message));
	known = known_error_match_response(message, forward->status);
	if (!forward->request->started || forward_observes_error(forward))
		body = request_body(forward->request);
	/* Without a name, the diagnoser matches the redacted message. */
	if (known == NULL || error_echo_detect(known, message, forward->status,
	    body.at, body.length))
		return NULL;
	return known->name;
}

void
forward_keep_error(struct request *request, const char *name,
    const char *quotation)
{
	struct error_facts *facts = calloc(1, sizeof(*facts));

	free(request->response.error);
	request->response.error = facts;
	if (facts == NULL)
		return;
	str_set(facts->name, sizeof(facts->name), name);
	str_clip(facts->quotation, sizeof(facts->quotation), quotation);
}

void
forward_record_late_error(struct forward *forward, char *message, size_t size)
{
	char quotation[QUOTATION_BYTES];

	outcome_last_message(forward->tail, forward->tail_bytes, quotation,
	    sizeof(quotation));
	if (quotation[0] != '\0') {
		forward_redact(forward, quotation, sizeof(quotation));
		forward_keep_error(forward->request,
		    forward_name_error(forward, true), quotation);
	}
	str_clip(message, size, quotation);
}

/* Check for a refusal by a peer's router, which has redacted its reason. */
static bool
is_refused_by_peer(const struct forward *forward)
{
	return forward->busy && forward->status == 503 && !forward->direct &&
	    !forward->ticket->result.is_local && !forward->in_remote_cluster;
}

/* Record the backend's error message as the reason in the request log. */
static void
record_error(struct forward *forward)
{
	struct ticket *ticket = forward->ticket;
	char message[QUOTATION_BYTES] = "";

	if (forward->error != NULL)
		outcome_summary(forward->error, forward->error_bytes, message,
		    sizeof(message));
	if (message[0] != '\0' && !is_refused_by_peer(forward))
		forward_redact(forward, message, sizeof(message));
	forward_keep_error(forward->request, forward_name_error(forward, false),
	    message);
	if (message[0] == '\0') {
		/* The reason for the routing would pass for the error's. */
		if (forward->status < 400 ||
		    ticket->result.outcome > DROVER_REQUEST_OUTCOME_NONE)
			return;
		str_fmt(message, sizeof(message), "status %d", forward->status);
	}
	str_fmt(ticket->result.why, sizeof(ticket->result.why), "%s on %s: %s",
	    CLIP(ticket->result.backend, 24), CLIP(ticket->result.node, 24),
	    message);
	ticket->result.outcome = get_request_outcome(forward);
}

/*
 * Intercepted requests bypass the scheduler while their model is failing, which
 * is when their errors matter most.
 */
bool
forward_observes_error(const struct forward *forward)
{
	const struct request *request = forward->request;

	return forward->direct && forward->status >= 500 &&
	    request->routing.verbatim && request->kind != KIND_OTHER;
}

void
forward_record_observed_error(struct forward *forward)
{
	if (forward_observes_error(forward) && forward->error != NULL)
		record_error(forward);
}

void
forward_prepare_error(struct forward *forward)
{
	record_error(forward);
	wrap_long_error(forward);
	if (forward->status == 200) {
		forward->request->response.state = DROVER_REQUEST_STATE_FAILED;
		if (!forward->streams)
			forward->status = 502;
	}
}

enum ticket_outcome
forward_classify_error(const struct forward *forward)
{
	const char *error = forward->error != NULL ? forward->error : "";

	/*
	 * The backend did no work, so the retry is free.  It must not count as
	 * a failure, which would get the backend restarted.
	 */
	if (forward->key_rejected)
		return TICKET_SKIPPED;
	if (forward->failed_on_peer)
		return TICKET_FAILED;
	if (forward->busy)
		return TICKET_BUSY;
	if (forward->status != 200)
		return outcome_of_error(forward->status, error,
		    forward->error_bytes);
	return outcome_of_stream(error, forward->error_bytes) ==
	    TICKET_NEUTRAL ? TICKET_NEUTRAL : TICKET_ERROR;
}
