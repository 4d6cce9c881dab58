#include "router/handlers/admission.h"

#include <stdio.h>
#include <string.h>

#include "http/lines.h"
#include "router/engine/client.h"
#include "router/engine/dispatch.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/upstream/core_client.h"
#include "rules/reply.h"

static bool
admit(struct exchange *exchange)
{
	const struct caller_claim claim = { &exchange->caller,
		exchange->headers, exchange->header_count, exchange->came_ns };
	char why[128] = "", seconds[16];
	unsigned int retry_after_s = 0;
	int status = callers_admit(exchange->worker->router->callers, &claim,
	    dispatch_now_ms(), why, &retry_after_s);

	request_of(exchange)->admitted = status == 0;
	if (status == 0)
		return true;
	if (status == 401)
		exchange_add(exchange, "WWW-Authenticate", "Bearer");
	snprintf(seconds, sizeof(seconds), "%u", retry_after_s);
	if (retry_after_s > 0)
		exchange_add(exchange, "Retry-After", seconds);
	exchange_refuse(exchange, status, why);
	return false;
}

/* Handle the core's response to GET /api/v1/version. */
static void
on_account(struct exchange *exchange, int status, const char *body,
    size_t length)
{
	int role = core_caller(status, body, length, exchange->caller.name);

	exchange->context = NULL;
	exchange->caller.class = SCHEDULE_NORMAL;
	if (role < ROLE_VIEWER)
		exchange_refuse(exchange, 401, "the token is not valid");
	else if (role < ROLE_OPERATOR)
		exchange_refuse(exchange, 403, "managing models requires an "
		    "account with the operator role");
	else
		client_read_body(request_of(exchange)->client);
}

/* Check for an account or session token.  API keys share their prefix. */
static bool
has_account(const char *token)
{
	return strncmp(token, "drover-", 7) == 0 &&
	    strncmp(token, CALLER_KEY_PREFIX,
	    sizeof(CALLER_KEY_PREFIX) - 1) != 0;
}

/* An account token must not cross the network unencrypted. */
static bool
is_private(struct exchange *exchange)
{
	if (request_of(exchange)->client->http.stream.secure ||
	    callers_are_here(exchange->worker->router->callers,
	    exchange->caller.address))
		return true;
	exchange_add(exchange, "WWW-Authenticate", "Bearer");
	exchange_refuse(exchange, 401, "account tokens from other machines "
	    "require TLS; set router.certificate, see drover-api(7)");
	return false;
}

/* A token can be in a header, in a WebSocket's query or in a login body. */
static bool
brings_token(const struct exchange *exchange)
{
	return exchange_header(exchange, "authorization")[0] != '\0' ||
	    strncmp(exchange->query, "token=", 6) == 0 ||
	    strcmp(exchange->path, "/api/v1/auth/login") == 0;
}

static bool
admit_to_core(struct exchange *exchange)
{
	if (exchange->worker->config->router.api)
		return !brings_token(exchange) || is_private(exchange);
	exchange_refuse(exchange, 404, "the management API is disabled on this "
	    "router; see router.api in drover.conf(5)");
	return false;
}

bool
admission(struct exchange *exchange)
{
	const struct endpoint *endpoint = exchange->endpoint;
	bool models = endpoint->access == ACCESS_MODELS ||
	    endpoint->access == ACCESS_NODE;
	char token[API_TOKEN_BYTES_MAX];

	if (endpoint->access == ACCESS_OPEN)
		return true;
	if (endpoint->access == ACCESS_TOKEN)
		return admit_to_core(exchange);
	if (models) {
		core_token(exchange, "", token);
		if (has_account(token)) {
			if (is_private(exchange))
				core_ask(exchange, "/api/v1/version", token,
				    on_account);
			return false;
		}
	}
	if (!admit(exchange))
		return false;
	if (!models || exchange->caller.manages)
		return true;
	exchange_refuse(exchange, 403,
	    "your key does not allow managing models; see drover-keys(7)");
	return false;
}
