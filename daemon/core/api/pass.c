#include "lib/str.h"

#include <stdlib.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/json_get.h"

#define CALLER_PATH	"/api/v1/cluster/caller"

/* An encoded request that awaits a response from another node. */
struct pass_call {
	struct api_exchange	*exchange;
	void		*bytes;
	size_t		 length;
	uint64_t	 until_ms;	/* retry deadline, in loop time */
	enum reply	 reply;		/* why the last attempt failed */
	/* An attempt may have performed the action. */
	bool		 unconfirmed;
	/* For pass_to(): the refusal to send if there is no response. */
	enum reply	 refusal;
	/* Detail of the refusal; if NULL, "reply" is used. */
	const char	*why;
};

/* A lookup of a caller on a member, which may outlive its exchange. */
struct caller_query {
	uv_timer_t		 timer;
	struct api		*api;
	struct api_exchange	*exchange;
	api_passed		*done;
	/* Held by the timer and by the forwarded request. */
	unsigned int		 references;
};

static void	send_again(struct api_exchange *exchange);

bool
pass_is_elsewhere(const struct api_exchange *exchange, enum api_scope scope)
{
	const struct api_provider *provider = &exchange->api->provider;

	return scope >= API_SCOPE_MEMBER && provider->answers != NULL &&
	    !provider->answers(provider->context, scope);
}

bool
pass_is_due(const struct api_exchange *exchange)
{
	const struct route *route = exchange->match.route;
	struct row_fault local;

	/* A node cut off from the cluster reports its faults itself. */
	if ((route->handle == resource_faults ||
	    route->handle == resource_fault) &&
	    (shared_local_fault(exchange, &local) ||
	    shared_unlogged(exchange) != NULL))
		return false;
	return pass_is_elsewhere(exchange, route->scope);
}

/* A response that is held until its log entry is applied locally. */
struct relaying {
	struct passed_response	 response;
	int64_t			 index;		/* log index of the entry */
	uint64_t		 until_ms;	/* deadline, in loop time */
	char			 body[];
};

/* Return true if this node's state has not yet applied the entry. */
static bool
is_behind(const struct api_exchange *exchange, int64_t index)
{
	const struct cluster_state *state = exchange_state(exchange);

	return exchange->connection != NULL &&
	    !exchange->connection->http.ended && state != NULL &&
	    state_meta(state)->applied_index < index;
}

/* Return the log index in the response, or 0 if nothing was done. */
static int64_t
index_of(const struct passed_response *response)
{
	json_t *body = reply_is_done(response->reply) ||
	    response->reply == REPLY_PARTIAL ?
	    json_loadb(response->body, response->body_bytes, 0, NULL) : NULL;
	int64_t index = json_get_integer(body, "index");

	json_decref(body);
	return index;
}

static struct relaying *
hold_response(const struct api_exchange *exchange,
    const struct passed_response *response,
    int64_t index)
{
	struct relaying *relaying = malloc(sizeof(*relaying) +
	    response->body_bytes);

	if (relaying == NULL)
		return NULL;
	memcpy(relaying->body, response->body, response->body_bytes);
	relaying->response = *response;
	relaying->response.body = relaying->body;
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
	exchange_relay(exchange, &relaying->response);
	free(relaying);
}

/*
 * Relay another node's response, which the caller keeps.  To provide
 * read-your-writes consistency, the response to an action waits up to a second
 * until it is applied locally.
 */
static void
relay(struct api_exchange *exchange, const struct passed_response *response)
{
	int64_t index = route_entry(exchange->match.route) == 0 ? 0 :
	    index_of(response);
	struct relaying *relaying = index > 0 && is_behind(exchange, index) ?
	    hold_response(exchange, response, index) : NULL;

	if (relaying == NULL) {
		if (index > 0)
			publish_state(exchange);
		exchange_relay(exchange, response);
		return;
	}
	exchange->context = relaying;
	poll_applied(exchange);
}

static void
passing_free(struct pass_call *passing)
{
	/* The request may contain a token. */
	explicit_bzero(passing->bytes, passing->length);
	free(passing->bytes);
	free(passing);
}

static bool
lacks_leader(int reply)
{
	return reply == REPLY_NOT_LEADER || reply == REPLY_NO_LEADER;
}

/*
 * Return true if the request should be retried: a leader may appear soon, and
 * the request either was not performed or is idempotent.
 */
static bool
should_retry(const struct pass_call *passing, int reply)
{
	const struct api_exchange *exchange = passing->exchange;
	const struct route *route = exchange->match.route;
	const struct api_connection *connection = exchange->connection;

	if (connection == NULL || connection->http.ended ||
	    uv_now(exchange->api->loop) >= passing->until_ms)
		return false;
	return lacks_leader(reply) || (reply == REPLY_UNCONFIRMED &&
	    (route_entry(route) != 0 || route->method == REQUEST_GET));
}

/* Complete the request.  If "response" is NULL, passing->reply says why. */
static void
finish_call(struct pass_call *passing, const struct passed_response *response)
{
	struct api_exchange *exchange = passing->exchange;
	enum reply reply = passing->why != NULL ? passing->refusal :
	    passing->reply;
	const char *why = passing->why != NULL ? passing->why : "";

	/* These replies would tell the client that nothing was done. */
	if (passing->unconfirmed &&
	    lacks_leader(response != NULL ? response->reply : (int)reply)) {
		response = NULL;
		reply = REPLY_UNCONFIRMED;
	}
	passing_free(passing);
	if (response != NULL)
		relay(exchange, response);
	else
		exchange_refuse(exchange, reply, why);
}

static void
on_answer(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct pass_call *passing = context;
	struct api *api = passing->exchange->api;
	struct passed_response response = { .reply = (int)reply };
	bool answered = reply == REPLY_OK;

	passing->reply = reply;
	if (answered && passed_reply_decode(bytes, length, &response) != 0) {
		passing->reply = REPLY_INTERNAL;
		answered = false;
	}
	if (response.reply == REPLY_UNCONFIRMED &&
	    route_entry(passing->exchange->match.route) != 0)
		passing->unconfirmed = true;
	if (should_retry(passing, response.reply)) {
		if (answered)
			passing->reply = (enum reply)response.reply;
		connection_pause(passing->exchange->connection,
		    answered ? API_PASS_AGAIN_MS : API_PASS_SOON_MS,
		    send_again);
	} else {
		finish_call(passing, answered ? &response : NULL);
	}
	api_handle_closed(api);
}

static void
forward_request(struct pass_call *passing)
{
	struct api *api = passing->exchange->api;

	/* Keep the API alive until the callback runs. */
	api->handles++;
	api->provider.pass(api->provider.context,
	    passing->exchange->match.route->scope, passing->bytes,
	    passing->length, on_answer, passing);
}

static void
send_again(struct api_exchange *exchange)
{
	struct pass_call *passing = exchange->context;

	exchange->hurry = NULL;
	if (exchange->connection == NULL || exchange->connection->http.ended)
		finish_call(passing, NULL);
	else if (!pass_is_elsewhere(exchange, exchange->match.route->scope)) {
		/* This node has become the leader. */
		passing_free(passing);
		exchange->match.route->handle(exchange);
	} else
		forward_request(passing);
}

/*
 * Record the originating node, so that the node that serves the request can
 * check whether to trust it.  Any origin that the sender claims is overwritten.
 */
static void
name_home(struct api_exchange *exchange)
{
	struct peer *peer = &exchange->peer;

	if (peer->via != VIA_SYSTEM && (exchange->node[0] == '\0' ||
	    strcmp(peer->home, exchange->node) == 0 ||
	    exchange->request.token[0] != '\0'))
		return;
	str_set(peer->home, sizeof(peer->home), exchange->node);
	peer->home_role = peer->role;
}

/* Encode the request.  Returns NULL after refusing it for lack of memory. */
static struct pass_call *
create_call(struct api_exchange *exchange)
{
	struct pass_call *passing;

	peer_name(&exchange->peer);
	name_home(exchange);
	passing = calloc(1, sizeof(*passing));
	if (passing == NULL || (route_entry(exchange->match.route) != 0 &&
	    exchange_make_id(exchange) != 0) ||
	    passed_request_encode(&exchange->request, &exchange->peer,
	    exchange->id, &passing->bytes, &passing->length) != 0) {
		free(passing);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return NULL;
	}
	passing->exchange = exchange;
	exchange->context = passing;
	return passing;
}

/*
 * A non-member node may be unable to reach the leader, so a member forwards
 * its requests.  Requests are never forwarded to non-members, so they cannot
 * loop.
 */
static bool
is_of_plain_node(const struct api_exchange *exchange)
{
	const struct row_node *row = exchange_find_node(exchange,
	    exchange->node);

	return row != NULL && row->member == MEMBER_PLAIN &&
	    exchange->match.route->scope == API_SCOPE_LEADER;
}

void
pass_on(struct api_exchange *exchange)
{
	struct pass_call *passing;

	if (exchange->node[0] != '\0' && !is_of_plain_node(exchange)) {
		exchange_refuse(exchange, REPLY_NOT_LEADER, "");
		return;
	}
	passing = create_call(exchange);
	if (passing == NULL)
		return;
	passing->until_ms = uv_now(exchange->api->loop) +
	    exchange->api->limits.pass_ms;
	forward_request(passing);
}

bool
pass_to(struct api_exchange *exchange, const char *node, enum reply refusal,
    const char *why)
{
	struct api *api = exchange->api;
	struct pass_call *passing;

	if (exchange->node[0] != '\0' || api->provider.pass_to == NULL)
		return false;
	/* Erase the token, because the target node may not be a Raft member. */
	explicit_bzero(exchange->request.token,
	    sizeof(exchange->request.token));
	passing = create_call(exchange);
	if (passing == NULL)
		return true;
	passing->refusal = refusal;
	passing->why = why;
	api->handles++;
	api->provider.pass_to(api->provider.context, node, passing->bytes,
	    passing->length, on_answer, passing);
	return true;
}

bool
pass_must_identify(const struct api_exchange *exchange)
{
	const struct route *route = exchange->match.route;
	const struct peer *peer = &exchange->peer;

	if (exchange->node[0] != '\0' ||
	    !pass_is_elsewhere(exchange, API_SCOPE_MEMBER))
		return false;
	if (exchange->request.token[0] != '\0')
		return true;
	if (peer->via != VIA_LOCAL || peer->role != ROLE_OPERATOR)
		return false;
	/*
	 * A socket group member may have an account with another role.  If that
	 * role is lower, a member notices it only in forwarded requests.
	 */
	return route->role > ROLE_OPERATOR ||
	    (route->role == ROLE_OPERATOR && route->scope < API_SCOPE_MEMBER);
}

/* Parse a caller lookup response into "peer".  Returns REPLY_OK on success. */
static enum reply
read_caller(const void *bytes, size_t length, struct peer *peer)
{
	struct passed_response response;
	const char *name = NULL;
	const char *word = "";
	enum reply reply;
	json_t *body;
	int role;

	if (passed_reply_decode(bytes, length, &response) != 0 ||
	    reply_find(response.reply) == NULL)
		return REPLY_INTERNAL;
	reply = (enum reply)response.reply;
	if (reply != REPLY_OK)
		return reply;
	body = json_loadb(response.body, response.body_bytes, 0, NULL);
	(void)json_unpack(body, "{s:s, s:s}", "name", &name, "role", &word);
	role = role_of_account(word);
	if (name != NULL && role > ROLE_NONE &&
	    str_copy(peer->name, sizeof(peer->name), name) == 0)
		peer->role = (enum role)role;
	else
		reply = REPLY_INTERNAL;
	json_decref(body);
	return reply;
}

/* Return true if the request can be served although no member responds. */
static bool
is_lookup_optional(const struct api_exchange *exchange)
{
	return exchange->request.token[0] == '\0' &&
	    exchange->match.route->role <= ROLE_OPERATOR;
}

static void
on_caller(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct api_exchange *exchange = context;
	struct api *api = exchange->api;

	if (reply == REPLY_OK)
		reply = read_caller(bytes, length, &exchange->peer);
	if (reply == REPLY_OK && exchange->request.token[0] != '\0')
		exchange->peer.via = VIA_TOKEN;
	/* Let the socket's group read the logs of a node that is cut off. */
	if (reply >= REPLY_INTERNAL && is_lookup_optional(exchange))
		reply = REPLY_OK;
	if (exchange->connection == NULL)
		exchange_free(exchange);
	else
		serve_caller(exchange, reply, "");
	api_handle_closed(api);
}

static void
release_query(struct caller_query *query)
{
	struct api *api = query->api;

	if (--query->references > 0)
		return;
	free(query);
	api_handle_closed(api);
}

static void
on_query_closed(uv_handle_t *timer)
{
	release_query(timer->data);
}

/* Deliver the response or the timeout, whichever comes first. */
static void
finish_query(struct caller_query *query, enum reply reply, const void *bytes,
    size_t length)
{
	if (uv_is_closing((uv_handle_t *)&query->timer))
		return;
	uv_close((uv_handle_t *)&query->timer, on_query_closed);
	query->done(query->exchange, reply, bytes, length);
}

static void
on_query_timeout(uv_timer_t *timer)
{
	finish_query(timer->data, REPLY_UNCONFIRMED, NULL, 0);
}

static void
on_query_response(void *context, enum reply reply, const void *bytes,
    size_t length)
{
	finish_query(context, reply, bytes, length);
	release_query(context);
}

bool
pass_query_caller(struct api_exchange *exchange, json_t *body,
    void (*done)(void *, enum reply, const void *, size_t))
{
	struct api *api = exchange->api;
	struct caller_query *query = malloc(sizeof(*query));
	size_t length = 0;
	void *bytes = NULL;
	bool encoded = query != NULL && body != NULL &&
	    passed_request_make(REQUEST_POST, CALLER_PATH, body, &bytes,
	    &length) == 0;

	json_decref(body);
	if (!encoded) {
		free(query);
		return false;
	}
	*query = (struct caller_query){ .api = api, .exchange = exchange,
		.done = done, .references = 2 };
	uv_timer_init(api->loop, &query->timer);
	query->timer.data = query;
	/* Waiting for a hung member would outlast the client's timeout. */
	if (is_lookup_optional(exchange))
		uv_timer_start(&query->timer, on_query_timeout,
		    api->limits.pass_ms, 0);
	/* One reference is for the query, and "done" drops the other. */
	api->handles += 2;
	api->provider.pass(api->provider.context, API_SCOPE_MEMBER, bytes,
	    length, on_query_response, query);
	explicit_bzero(bytes, length);
	free(bytes);
	return true;
}

void
pass_credentials(struct api_exchange *exchange)
{
	const char *token = exchange->request.token;
	json_t *body;

	peer_name(&exchange->peer);
	body = json_pack("{s:s}", token[0] != '\0' ? "token" : "name",
	    token[0] != '\0' ? token : exchange->peer.name);
	/* Encoding fails if the token is not valid UTF-8. */
	if (!pass_query_caller(exchange, body, on_caller))
		serve_caller(exchange, REPLY_BAD_CREDENTIALS, "");
}
