#include "api/pass.h"
#include "api/rights.h"
#include "api/server.h"

/* Identify a local user.  An account overrides the group's default role. */
static void
identify_local(struct api_exchange *exchange, const struct cluster_state *model)
{
	struct api_connection *connection = exchange->connection;

	/* Look up the name once per connection. */
	if (connection != NULL) {
		peer_name(&connection->peer);
		exchange->peer = connection->peer;
	}
	if (model != NULL && exchange->peer.role == ROLE_OPERATOR)
		caller_of_group(model, &exchange->peer);
}

/* Identify the caller in exchange->peer.  Sets *detail on refusal. */
static enum reply
identify(struct api_exchange *exchange, const char **detail)
{
	const struct api_provider *provider = &exchange->api->provider;
	const char *token = exchange->request.token;
	const struct cluster_state *model = NULL;
	enum reply why = REPLY_STARTING;

	*detail = "";
	if (exchange->match.route->role == ROLE_NONE && token[0] == '\0')
		return REPLY_OK;
	if (provider->model != NULL)
		model = provider->model(provider->context, &why, detail);
	if (exchange->performed != NULL) {
		*detail = "";
		return rights_identify(exchange, model);
	}
	if (exchange->peer.via == VIA_LOCAL && token[0] == '\0') {
		*detail = "";
		identify_local(exchange, model);
		return REPLY_OK;
	}
	if (model == NULL)
		return token[0] == '\0' ? REPLY_NO_CREDENTIALS : why;
	return caller_of_token(model, exchange_time_ms(exchange),
	    token, &exchange->peer);
}

void
serve(struct api_exchange *exchange)
{
	const char *detail;
	enum reply reply = route_find(&exchange->request, &exchange->match,
	    &detail);

	/* Node-scoped resources are not served to other nodes. */
	if (reply == REPLY_OK && exchange->performed != NULL &&
	    exchange->match.route->scope == API_SCOPE_NODE)
		reply = REPLY_NO_RESOURCE;
	if (reply != REPLY_OK) {
		exchange_refuse(exchange, reply, detail);
		return;
	}
	if (!session_resolve(exchange))
		return;
	if (pass_must_identify(exchange)) {
		pass_credentials(exchange);
	} else {
		reply = identify(exchange, &detail);
		serve_caller(exchange, reply, detail);
	}
}

/*
 * Refuse an invalid token once the throttling delay has passed.  The delay
 * applies even if the client has closed its side of the connection.
 */
static void
refuse_guess(struct api_exchange *exchange)
{
	if (exchange->connection != NULL &&
	    exchange->connection->http.due_ms != 0)
		return;
	exchange_refuse(exchange, REPLY_BAD_CREDENTIALS, "");
}

void
serve_caller(struct api_exchange *exchange, enum reply reply,
    const char *detail)
{
	struct api *api = exchange->api;
	char right[FIELDS_DETAIL_BYTES];

	if (reply == REPLY_BAD_CREDENTIALS && exchange->performed == NULL &&
	    admit_guess(api, &exchange->peer)) {
		connection_pause(exchange->connection,
		    api->limits.guess_wait_ms, refuse_guess);
		return;
	}
	if (reply == REPLY_OK) {
		reply = rights_of_route(exchange, right);
		detail = right;
	}
	/*
	 * Let the leader decide and audit a denied action.  If this node
	 * becomes leader in the meantime, resource_act() checks the role again.
	 */
	if (reply == REPLY_ROLE && exchange->match.route->entry != 0 &&
	    exchange->node[0] == '\0' && pass_is_due(exchange)) {
		pass_on(exchange);
		return;
	}
	if (reply == REPLY_ROLE)
		notice_refused(exchange);
	if (reply != REPLY_OK)
		exchange_refuse(exchange, reply, detail);
	else if (pass_is_due(exchange))
		pass_on(exchange);
	else
		exchange->match.route->handle(exchange);
}
