#include <stdlib.h>
#include <string.h>

#include <sys/random.h>

#include <openssl/crypto.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/digest.h"

#define SECRET_BYTES	32

struct api_session {
	uint64_t	number;		/* session number; never 0 */
	uint64_t	until_ms;	/* expiry, in loop time */
	unsigned char	hash[DIGEST_BYTES];
	char		token[API_TOKEN_BYTES_MAX];
};

static void
drop_session(struct api *api, struct api_session *session)
{
	struct api_session *last = &api->sessions[--api->session_count];

	if (session != last)
		*session = *last;
	explicit_bzero(last, sizeof(*last));
}

/* Drop expired sessions, then compare all the rest to keep timing constant. */
static struct api_session *
find_session(struct api *api, const unsigned char hash[DIGEST_BYTES])
{
	uint64_t now_ms = uv_now(api->loop);
	struct api_session *session, *found = NULL;
	size_t i;

	for (i = api->session_count; i-- > 0;)
		if (api->sessions[i].until_ms <= now_ms)
			drop_session(api, &api->sessions[i]);
	for (i = 0; i < api->session_count; i++) {
		session = &api->sessions[i];
		if (CRYPTO_memcmp(session->hash, hash, DIGEST_BYTES) == 0)
			found = session;
	}
	return found;
}

static void
resolve_secret(struct api_exchange *exchange)
{
	struct api_request *request = &exchange->request;
	unsigned char hash[DIGEST_BYTES];
	const struct api_session *session;

	if (strncmp(request->token, API_SESSION_PREFIX,
	    sizeof(API_SESSION_PREFIX) - 1) != 0 ||
	    digest(request->token, strlen(request->token), hash) != 0)
		return;
	session = find_session(exchange->api, hash);
	/* An unknown session secret is later refused as an invalid token. */
	if (session == NULL)
		return;
	str_set(request->token, sizeof(request->token), session->token);
	exchange->session = session->number;
}

/* Read the token from a login body.  Returns false after refusing. */
static bool
parse_login(struct api_exchange *exchange)
{
	json_t *body = body_object(exchange);
	const char *token, *key;
	bool known = true;
	json_t *value;

	if (body == NULL)
		return false;
	json_object_foreach(body, key, value)
		known = known && json_is_string(value) &&
		    (strcmp(key, "token") == 0 || strcmp(key, "account") == 0);
	token = json_get_string(body, "token");
	known = known && (token == NULL ||
	    strlen(token) < sizeof(exchange->request.token));
	if (known && token != NULL)
		str_set(exchange->request.token,
		    sizeof(exchange->request.token), token);
	json_decref(body);
	if (!known)
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    "expected the strings token and account");
	return known;
}

bool
session_resolve(struct api_exchange *exchange)
{
	if (exchange->performed != NULL)
		return true;
	if (exchange->match.route->handle == resource_auth_login &&
	    !parse_login(exchange))
		return false;
	resolve_secret(exchange);
	return true;
}

/* Allocate a session, reusing the oldest if full.  NULL means out of memory. */
static struct api_session *
allocate_session(struct api *api)
{
	struct api_session *oldest;
	size_t i;

	if (api->sessions == NULL)
		api->sessions = calloc(API_SESSIONS, sizeof(*api->sessions));
	if (api->sessions == NULL)
		return NULL;
	if (api->session_count < API_SESSIONS)
		return &api->sessions[api->session_count++];
	oldest = &api->sessions[0];
	for (i = 1; i < API_SESSIONS; i++)
		if (api->sessions[i].until_ms < oldest->until_ms)
			oldest = &api->sessions[i];
	return oldest;
}

/* Create a session for the request's token, and fill in "secret". */
static enum reply
create_session(struct api_exchange *exchange, char secret[API_TOKEN_BYTES_MAX])
{
	static uint64_t numbers;
	unsigned char bytes[SECRET_BYTES], hash[DIGEST_BYTES];
	struct api_session *session;

	if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
		return REPLY_INTERNAL;
	str_set(secret, API_TOKEN_BYTES_MAX, API_SESSION_PREFIX);
	digest_text(bytes, sizeof(bytes), secret +
	    sizeof(API_SESSION_PREFIX) - 1);
	explicit_bzero(bytes, sizeof(bytes));
	if (digest(secret, strlen(secret), hash) != 0)
		return REPLY_INTERNAL;
	session = allocate_session(exchange->api);
	if (session == NULL)
		return REPLY_INTERNAL;
	session->number = ++numbers;
	session->until_ms = uv_now(exchange->api->loop) +
	    UINT64_C(1000) * API_SESSION_S;
	memcpy(session->hash, hash, DIGEST_BYTES);
	str_set(session->token, sizeof(session->token),
	    exchange->request.token);
	return REPLY_OK;
}

/* If the body names an account, it must be the token's account. */
static bool
is_named(struct api_exchange *exchange)
{
	json_t *body = json_loadb(exchange->request.body,
	    exchange->request.body_bytes, 0, NULL);
	const char *account = json_get_string(body, "account");
	bool named = account == NULL ||
	    strcmp(account, exchange->peer.name) == 0;

	json_decref(body);
	return named;
}

void
resource_auth_login(struct api_exchange *exchange)
{
	char secret[API_TOKEN_BYTES_MAX];
	enum reply reply;

	/* Local users need no session, and a session cannot renew itself. */
	if (exchange->request.token[0] == '\0' || exchange->session != 0)
		reply = REPLY_NO_CREDENTIALS;
	else
		reply = is_named(exchange) ? create_session(exchange, secret) :
		    REPLY_BAD_CREDENTIALS;
	if (reply != REPLY_OK) {
		exchange_refuse(exchange, reply, "");
		return;
	}
	exchange_reply(exchange, REPLY_OK, json_pack(
	    "{s:s, s:i, s:s, s:s}", "token", secret,
	    "expires_seconds", API_SESSION_S,
	    "account", exchange->peer.name,
	    "role", role_name((int)exchange->peer.role)));
	explicit_bzero(secret, sizeof(secret));
}

void
resource_auth_logout(struct api_exchange *exchange)
{
	struct api *api = exchange->api;
	size_t i;

	for (i = 0; i < api->session_count; i++)
		if (api->sessions[i].number == exchange->session) {
			drop_session(api, &api->sessions[i]);
			exchange_reply(exchange, REPLY_OK, NULL);
			return;
		}
	exchange_refuse(exchange, REPLY_NO_TOKEN,
	    "the request does not belong to a session");
}

void
sessions_free(struct api *api)
{
	if (api->sessions != NULL)
		explicit_bzero(api->sessions,
		    API_SESSIONS * sizeof(*api->sessions));
	free(api->sessions);
}
