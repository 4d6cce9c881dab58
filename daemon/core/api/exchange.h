/*
 * One request and its response.  A handler must respond exactly once with one
 * of the functions below, immediately or later from the loop.  Responding
 * frees the exchange.
 *
 * A handler that responds later may set hurry.  It is called at most once,
 * when the client closes its side or the server stops, and must respond
 * immediately.  Without it, a late response is dropped if the client is gone.
 *
 * Every JSON response contains "reply": {number, name, text, detail}.
 */
#ifndef DROVER_API_EXCHANGE_H
#define DROVER_API_EXCHANGE_H

#include <stddef.h>

#include <jansson.h>

#include "core/api/passed.h"
#include "core/api/peer.h"
#include "core/api/request.h"
#include "core/api/route.h"
#include "lib/json_writer.h"

struct api;
struct api_connection;

struct api_exchange {
	struct api		*api;
	/* NULL if the client has disconnected. */
	struct api_connection	*connection;
	struct peer		 peer;
	struct api_request		 request;
	struct route_match	 match;
	void			(*hurry)(struct api_exchange *exchange);
	void			*context;	/* owned by the handler */
	/* The login session that authenticated the request, or 0. */
	uint64_t		 session;
	/* Generated request ID for an action without one; "" until needed. */
	char			 id[PASSED_ID_BYTES];
	/* The node that forwarded or sent the request, or "". */
	char			 node[ENTRY_NAME_MAX + 1];
	/* Receives the response if there is no connection, or NULL. */
	void			(*performed)(void *context,
				    const void *bytes, size_t length);
	void			*performed_context;
};

/* Send a response.  Takes ownership of the body, which may be NULL. */
void	exchange_reply(struct api_exchange *exchange, enum reply reply,
	    json_t *body);
/* Like exchange_reply(), with one line of detail. */
void	exchange_reply_detail(struct api_exchange *exchange, enum reply reply,
	    const char *detail, json_t *body);
/*
 * Like exchange_reply(), with additional members as JSON text, each preceded
 * by a comma.  The caller keeps ownership of "more".
 */
void	exchange_reply_text(struct api_exchange *exchange, enum reply reply,
	    json_t *body, const struct json_writer *more);
/* Refuse the request. detail is one line, or "". */
void	exchange_refuse(struct api_exchange *exchange, enum reply reply,
	    const char *detail);
/* Respond with raw bytes, which this function frees with free(). */
void	exchange_reply_bytes(struct api_exchange *exchange, const char *type,
	    void *bytes, size_t length);
/* Relay another node's response.  The caller keeps ownership of it. */
void	exchange_relay(struct api_exchange *exchange,
	    const struct passed_response *response);
/* Generate a request ID if there is none.  Returns 0 or -EIO. */
int	exchange_make_id(struct api_exchange *exchange);
/* Return the shared state or a node's row in it, or NULL if there is none. */
const struct cluster_state *exchange_state(const struct api_exchange *exchange);
const struct row_node *exchange_find_node(const struct api_exchange *exchange,
	    const char *name);
/* Return the cluster time. */
int64_t	exchange_time_ms(const struct api_exchange *exchange);

/* Parse request bodies, which must be JSON objects with unique keys. */

/*
 * Return the body as an object, empty if there is no body, for the caller to
 * json_decref().  Returns NULL after refusing the request, which frees the
 * exchange.
 */
json_t	*body_object(struct api_exchange *exchange);

#endif
