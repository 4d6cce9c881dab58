#include "lib/str.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/rights.h"
#include "api/server.h"

void
perform_respond(struct api_exchange *exchange, const struct reply_row *row,
    const char *type, void *body, size_t length)
{
	struct passed_answer answer = { .reply = row->number,
		.http = row->http, .body = body, .body_bytes = length };
	struct api *api = exchange->api;
	void *bytes = NULL;
	size_t count = 0;

	if (length > PASSED_ANSWER_BYTES_MAX && !exchange->request.parts) {
		free(body);
		exchange_refuse(exchange, REPLY_BODY_TOO_LARGE,
		    "the response is too large to forward; query a member "
		    "directly");
		return;
	}
	str_copy(answer.type, sizeof(answer.type), type);
	/* If this fails, the empty response is treated as an error. */
	(void)passed_reply_encode(&answer, &bytes, &count);
	free(body);
	exchange->performed(exchange->performed_context, bytes, count);
	free(bytes);
	exchange_free(exchange);
	api->performed_count--;
	api_handle_closed(api);
}

/*
 * Append the node name to the caller's origin, as in "uid 1000 at n3".  A node
 * that acts on its own behalf is named "drover/n3".
 */
static void
name_origin(struct peer *peer, const char *node)
{
	size_t used = strlen(peer->origin);

	if (peer->via == VIA_SYSTEM)
		snprintf(peer->name, sizeof(peer->name), "drover/%.57s",
		    peer->home[0] != '\0' ? peer->home : node);
	if (peer->via != VIA_SYSTEM || used > 0 || peer->home[0] != '\0')
		snprintf(peer->origin + used, sizeof(peer->origin) - used,
		    "%sat %.60s", used > 0 ? " " : "", node);
}

/* Return true if a trusted node forwards this request for a non-member node. */
static bool
is_at_home(const struct api_exchange *exchange)
{
	const struct row_node *row = exchange_find_node(exchange,
	    exchange->peer.home);

	return rights_believe(exchange) && row != NULL &&
	    row->member == MEMBER_PLAIN;
}

static void
name_node(struct api_exchange *exchange, const char *node)
{
	struct peer *peer = &exchange->peer;

	str_copy(exchange->node, sizeof(exchange->node), node);
	name_origin(peer, node);
	if (peer->via != VIA_SYSTEM || peer->home[0] == '\0')
		return;
	if (is_at_home(exchange))
		str_copy(exchange->node, sizeof(exchange->node), peer->home);
	else
		peer->role = ROLE_NONE;
	peer->home[0] = '\0';
}

void
perform(struct api *api, struct api_exchange *exchange, api_performed *done,
    void *context)
{
	exchange->api = api;
	exchange->performed = done;
	exchange->performed_context = context;
	/* Keep the API alive until the response is sent. */
	api->handles++;
	if (api->performed_count++ >= API_PERFORMED_MAX)
		exchange_refuse(exchange, REPLY_BUSY, "");
	else
		serve(exchange);
}

int
api_perform(struct api *api, const char *node, const void *bytes,
    size_t length, api_performed *done, void *context)
{
	struct api_exchange *exchange = calloc(1, sizeof(*exchange));
	int error;

	if (exchange == NULL)
		return -ENOMEM;
	exchange->api = api;
	error = passed_request_decode(bytes, length, &exchange->request,
	    &exchange->peer, exchange->id);
	if (error != 0) {
		exchange_free(exchange);
		return error;
	}
	name_node(exchange, node);
	perform(api, exchange, done, context);
	return 0;
}
