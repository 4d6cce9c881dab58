#include "api/pass.h"

#include <stdlib.h>
#include <string.h>

#include "api/server.h"
#include "lib/json_get.h"

/* A response that is held until its log entry is applied locally. */
struct relaying {
	struct passed_answer	 answer;
	int64_t			 index;		/* log index of the entry */
	uint64_t		 until_ms;	/* deadline, in loop time */
	char			 body[];
};

/* Return true if this node's state has not yet applied the entry. */
static bool
is_behind(const struct api_exchange *exchange, int64_t index)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct cluster_state *model;
	enum reply why;
	const char *detail;

	if (exchange->connection == NULL || exchange->connection->http.ended ||
	    provider->model == NULL)
		return false;
	model = provider->model(provider->context, &why, &detail);
	return model != NULL && model_meta(model)->applied_index < index;
}

/* Return the log index in the response, or 0 if nothing was done. */
static int64_t
index_of(const struct passed_answer *answer)
{
	json_t *body = reply_is_done(answer->reply) ? json_loadb(answer->body,
	    answer->body_bytes, 0, NULL) : NULL;
	int64_t index = json_get_integer(body, "index");

	json_decref(body);
	return index;
}

static struct relaying *
hold_response(const struct api_exchange *exchange,
    const struct passed_answer *answer,
    int64_t index)
{
	struct relaying *relaying = malloc(sizeof(*relaying) +
	    answer->body_bytes);

	if (relaying == NULL)
		return NULL;
	memcpy(relaying->body, answer->body, answer->body_bytes);
	relaying->answer = *answer;
	relaying->answer.body = relaying->body;
	relaying->index = index;
	relaying->until_ms = uv_now(exchange->api->loop) + API_SHOW_MS;
	return relaying;
}

/* Publish the change, so that the client sees it through every interface. */
static void
publish_state(const struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;

	if (provider->settle != NULL)
		provider->settle(provider->context);
}

static void
poll_applied(struct api_exchange *exchange)
{
	struct relaying *relaying = exchange->context;

	if (uv_now(exchange->api->loop) < relaying->until_ms &&
	    is_behind(exchange, relaying->index)) {
		connection_pause(exchange->connection, API_SHOW_AGAIN_MS,
		    poll_applied);
		return;
	}
	exchange->hurry = NULL;
	publish_state(exchange);
	exchange_relay(exchange, &relaying->answer);
	free(relaying);
}

void
relay(struct api_exchange *exchange, const struct passed_answer *answer)
{
	int64_t index = exchange->match.route->entry == 0 ? 0 :
	    index_of(answer);
	struct relaying *relaying = index > 0 && is_behind(exchange, index) ?
	    hold_response(exchange, answer, index) : NULL;

	if (relaying == NULL) {
		if (index > 0)
			publish_state(exchange);
		exchange_relay(exchange, answer);
		return;
	}
	exchange->context = relaying;
	poll_applied(exchange);
}
