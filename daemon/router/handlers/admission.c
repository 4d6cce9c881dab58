/* Access control: decides whether a client may use an endpoint. */

#include <string.h>

#include "lib/str.h"
#include "router/engine/client.h"
#include "router/engine/dispatch.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/upstream/core_client.h"
#include "rules/reply.h"

enum request_phase
admission_check_budgets(struct request *request)
{
	char why[128] = "";
	unsigned int retry_after_s = callers_check_budgets(
	    request->worker->router->callers, &request->caller,
	    request->arrived_ns, why);

	if (retry_after_s == 0)
		return PHASE_NEXT;
	response_retry_after(request, retry_after_s * INT64_C(1000));
	return response_refuse(request, 429, why);
}

static enum request_phase
admit(struct request *request)
{
	const struct caller_claim claim = { &request->caller,
		request->head.headers, request->head.header_count,
		    request->arrived_ns };
	char why[128] = "";
	unsigned int retry_after_s = 0;
	int status = callers_admit(request->worker->router->callers, &claim,
	    dispatch_now_ms(), why, &retry_after_s);

	if (request->caller.use.waits) {
		leases_wait(request);
		return PHASE_AGAIN;
	}
	/* Only the effector's secret admits this caller without a key. */
	if (status == 0 && request->caller.local &&
	    request->worker->config->router.keys == CONFIG_KEYS_ALWAYS &&
	    request->endpoint->handler != handle_pull) {
		status = 401;
		str_clip(why, sizeof(why), "the key is not valid");
	}
	/*
	 * Budgets apply only to inference, so that a client can still list the
	 * models.
	 */
	if (status == 0)
		return request->kind == KIND_OTHER ? PHASE_NEXT :
		    admission_check_budgets(request);
	if (status == 401)
		response_add_header(request, "WWW-Authenticate", "Bearer");
	response_retry_after(request, retry_after_s * INT64_C(1000));
	return response_refuse(request, status, why);
}

/* Handle the core's response to GET /api/v1/version. */
static void
on_account(struct request *request, int status, const char *body, size_t length)
{
	int role = core_caller(status, body, length, request->caller.name);

	request->context = NULL;
	request->caller.class = SCHEDULE_NORMAL;
	if (role < ROLE_VIEWER)
		core_refuse_caller(request, status);
	else if (role < ROLE_OPERATOR)
		response_error(request, 403, "managing models requires an "
		    "account with the operator role");
	else
		phase_run(request, PHASE_READ_BODY);
}

/* Check for an account or session token.  API keys share their prefix. */
static bool
has_account(const char *token)
{
	return str_has_prefix(token, "drover-") &&
	    !str_has_prefix(token, CALLER_KEY_PREFIX);
}

/*
 * Check that the connection is encrypted or local, as account tokens require.
 * If not, reject the request and return false.
 */
static bool
is_private(struct request *request)
{
	if (request->client->http.stream.secure ||
	    callers_is_local(request->worker->router->callers,
	    request->caller.address))
		return true;
	response_add_header(request, "WWW-Authenticate", "Bearer");
	response_error(request, 401, "account tokens from other machines "
	    "require TLS; set router.certificate, see drover-api(7)");
	return false;
}

/* Check for credentials in a header, a WebSocket's query or a login request. */
static bool
brings_token(const struct request *request)
{
	return request_header(request, "authorization")[0] != '\0' ||
	    strncmp(request->head.query, "token=", 6) == 0 ||
	    strcmp(request->head.path, "/api/v1/auth/login") == 0;
}

static bool
admit_to_core(struct request *request)
{
	if (request->worker->config->router.api)
		return !brings_token(request) || is_private(request);
	response_error(request, 404, "the management API is disabled on this "
	    "router; see router.api in drover.conf(5)");
	return false;
}

/*
 * Return whether the peer's own check of its client is enough. It is not for
 * model management through a node that is not a Raft member.
 */
static bool
is_checked_by_peer(const struct request *request)
{
	const struct identity *node = request->client->node;

	return request->endpoint->access < ACCESS_MODELS ||
	    request->endpoint->access == ACCESS_MEMBER || node == NULL ||
	    !dispatch_is_nonmember(&request->worker->router->dispatch,
	    node->node);
}

enum request_phase
admission_check(struct request *request)
{
	const struct endpoint *endpoint = request->endpoint;
	bool models = endpoint->access == ACCESS_MODELS ||
	    endpoint->access == ACCESS_NODE;
	char token[API_TOKEN_BYTES_MAX];
	enum request_phase next;

	if (request->caller.peer) {
		if (is_checked_by_peer(request))
			return PHASE_NEXT;
		request->caller.counted = true;
	}
	if (endpoint->access == ACCESS_OPEN)
		return PHASE_NEXT;
	if (endpoint->access == ACCESS_TOKEN)
		return admit_to_core(request) ? PHASE_NEXT : PHASE_DONE;
	if (models) {
		core_token(request, "", token);
		if (has_account(token)) {
			if (!is_private(request))
				return PHASE_DONE;
			core_get(request, "/api/v1/version", token, on_account);
			return PHASE_AGAIN;
		}
	}
	next = admit(request);
	if (next != PHASE_NEXT || !models || request->caller.manages)
		return next;
	return response_refuse(request, 403,
	    "your key does not allow managing models; see drover-keys(7)");
}
