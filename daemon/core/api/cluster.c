#include "core/api/act.h"
#include "lib/str.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/x509.h>

#include "core/api/resources.h"
#include "core/api/rights.h"
#include "core/api/server.h"
#include "lib/json_get.h"
#include "rules/kind.h"
#include "tls/authority.h"

/*
 * Return the next member that accepts connections, with its address, or NULL
 * at the end.  The provider may know a newer address than the log.
 */
static const struct row_node *
next_member(const struct api_provider *provider,
    const struct cluster_state *state, size_t *at, char address[API_OPEN_BYTES])
{
	char host[TOKEN_TEXT_BYTES], port[TOKEN_PORT_BYTES];
	const struct row_node *node;

	while (*at < state_count(state, ROW_TABLE_NODE)) {
		node = state_at(state, ROW_TABLE_NODE, (*at)++);
		if (node->member == MEMBER_PLAIN ||
		    str_copy(address, API_OPEN_BYTES, node->address) != 0)
			continue;
		if (provider->address != NULL)
			provider->address(provider->context, node->name,
			    address);
		if (token_address(address, host, port) == 0)
			return node;
	}
	return NULL;
}

enum reply
cluster_word(const struct api_exchange *exchange, char secret[TOKEN_BYTES],
    char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct cluster_state *state = exchange_state(exchange);
	struct token token = { .address_count = 0 };
	char why[TLS_DETAIL_BYTES] = "", address[API_OPEN_BYTES];
	size_t at = 0;
	int error;

	if (state_cluster(state) == NULL)
		return REPLY_OK;
	error = authority_fingerprint(provider->authority, token.fingerprint,
	    why);
	/* A restored cluster has no CA until it is initialized again. */
	if (error == -ENOENT) {
		str_clip(detail, FIELDS_DETAIL_BYTES,
		    state_cluster(state)->name);
		return REPLY_NO_CLUSTER;
	}
	while (token.address_count < TOKEN_ADDRESSES_MAX &&
	    next_member(provider, state, &at, address) != NULL)
		str_set(token.addresses[token.address_count++],
		    TOKEN_TEXT_BYTES, address);
	str_fmt(detail, FIELDS_DETAIL_BYTES, "an address of a member");
	if (token.address_count == 0)
		return REPLY_NOT_MEASURED;
	str_set(token.secret, sizeof(token.secret), secret);
	if (error != 0 || token_encode(&token, secret) != 0) {
		str_clip(detail, FIELDS_DETAIL_BYTES, why);
		return REPLY_INTERNAL;
	}
	return REPLY_OK;
}

/*
 * Return a member's key if a joining node must insist on it, because the router
 * may hold an earlier one.  Otherwise return NULL: the key may be about to be
 * replaced.
 */
static const char *
find_required_key(const struct cluster_state *state, const char *node)
{
	return state_router_pin(state, node) == NULL ? NULL :
	    state_pin(state, node)->key;
}

static json_t *
members_of(const struct api_provider *provider,
    const struct cluster_state *state)
{
	char address[API_OPEN_BYTES];
	json_t *list = json_array();
	const struct row_node *node;
	size_t at = 0;

	while ((node = next_member(provider, state, &at, address)) != NULL)
		json_array_append_new(list, json_pack("{s:s, s:I, s:s, s:s*}",
		    "name", node->name, "number", (json_int_t)node->number,
		    "address", address,
		    "key", find_required_key(state, node->name)));
	return list;
}

void
cluster_certify(struct api_exchange *exchange, const struct row_node *node,
    const char *request, const char *router)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct cluster_state *state = exchange_state(exchange);
	char certificate[PEM_BYTES], authority[PEM_BYTES], of_router[PEM_BYTES];
	char detail[TLS_DETAIL_BYTES];
	struct identity identity = { .number = (uint64_t)node->number };
	int error;

	str_set(identity.cluster, sizeof(identity.cluster),
	    state_cluster(state)->name);
	str_set(identity.node, sizeof(identity.node), node->name);
	error = authority_sign(provider->authority, request, &identity,
	    API_CERTIFICATE_S, certificate, detail);
	identity.is_router = true;
	if (error == 0 && router != NULL)
		error = authority_sign(provider->authority, router, &identity,
		    API_CERTIFICATE_S, of_router, detail);
	if (error == 0)
		error = authority_certificate(provider->authority, authority,
		    detail);
	if (error != 0)
		exchange_refuse(exchange, error == -EBADMSG ?
		    REPLY_BAD_FIELD : REPLY_INTERNAL, detail);
	else
		exchange_reply(exchange, REPLY_OK, json_pack(
		    "{s:s, s:I, s:s, s:s, s:s*, s:o}",
		    "cluster", identity.cluster,
		    "number", (json_int_t)node->number, "authority", authority,
		    "certificate", certificate,
		    "router", router != NULL ? of_router : NULL,
		    "members", members_of(provider, state)));
}

/* Add a local user's roles on the calling node and on other nodes. */
static void
add_roles(const struct api_exchange *exchange,
    const struct cluster_state *state,
    const char *name, const char *role, json_t *body)
{
	struct peer peer = { .via = VIA_LOCAL };

	if (role_of_account(role) <= ROLE_NONE)
		return;
	peer.role = (enum role)role_of_account(role);
	str_set(peer.name, sizeof(peer.name), name);
	caller_of_group(state, &peer);
	json_object_set_new(body, "here",
	    json_string(role_name((int)peer.role)));
	json_object_set_new(body, "beyond", json_string(role_name((int)
	    rights_beyond(exchange, state, name, peer.role))));
}

/*
 * Identify a caller on behalf of a non-member node, which has no accounts.
 * Any user named in the request is a member of the socket's group on that
 * node.
 */
void
resource_cluster_caller(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	struct peer peer = { .role = ROLE_OPERATOR, .via = VIA_LOCAL };
	const struct row_account *account;
	const char *token = NULL, *name = "", *role = "";
	enum reply reply = REPLY_OK;
	json_t *body, *response;

	if (state == NULL)
		return;
	body = body_object(exchange);
	if (body == NULL)
		return;
	(void)json_unpack(body, "{s?s, s?s, s?s}", "token", &token, "name",
	    &name, "role", &role);
	if (str_copy(peer.name, sizeof(peer.name), name) != 0)
		reply = REPLY_BAD_NAME;
	else if (token != NULL)
		reply = caller_of_token(state,
		    exchange_time_ms(exchange), token, &peer);
	else if ((account = rights_account(state, name,
	    exchange->node)) != NULL)
		peer.role = (enum role)account->role;
	else
		caller_of_group(state, &peer);
	if (reply == REPLY_OK) {
		response = json_pack("{s:s, s:s}", "name", peer.name, "role",
		    role_name((int)peer.role));
		add_roles(exchange, state, name, role, response);
		exchange_reply(exchange, reply, response);
	} else {
		exchange_refuse(exchange, reply, "");
	}
	json_decref(body);
}

/* Return the calling node's row, or NULL after refusing the request. */
static const struct row_node *
asking_node(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	const struct row_node *node = state == NULL ? NULL :
	    state_node(state, exchange->node);

	if (state == NULL)
		return NULL;
	if (node != NULL && state_cluster(state) != NULL &&
	    exchange->api->provider.authority[0] != '\0')
		return node;
	exchange_refuse(exchange, REPLY_NO_NODE, exchange->node);
	return NULL;
}

/*
 * Get the fingerprint of the public key in a certificate request.  If the
 * request is malformed, store ""; it is rejected later, when it would be
 * signed.
 */
static void
read_key(const char *text, char key[IDENTITY_FINGERPRINT_BYTES])
{
	X509_REQ *request = NULL;

	key[0] = '\0';
	if (pem_request(text, &request) == 0)
		identity_key(X509_REQ_get_X509_PUBKEY(request), key);
	X509_REQ_free(request);
}

/*
 * Check a request that leaves the pinned key to the router.  Nothing is pinned
 * until the node uses its new key; see core/cluster/router_key.c.
 */
static enum reply
check_succession(const struct api_exchange *exchange, const char *request,
    const char *router_request)
{
	const struct cluster_state *state = exchange_state(exchange);
	const struct row_pin *pin = state_pin(state, exchange->node);
	char key[IDENTITY_FINGERPRINT_BYTES];
	char router[IDENTITY_FINGERPRINT_BYTES];

	if (router_request == NULL)
		return REPLY_MISSING_FIELD;
	read_key(request, key);
	read_key(router_request, router);
	return pin != NULL && state_router_pin(state, exchange->node) == NULL &&
	    strcmp(pin->key, router) == 0 &&
	    strcmp(pin->key, key) != 0 ? REPLY_OK : REPLY_BAD_FIELD;
}

/* A renewal keeps the key, so it must wait until the leader has pinned it. */
static enum reply
check_renewal(const struct api_exchange *exchange, const char *request)
{
	const struct row_pin *pin = state_pin(exchange_state(exchange),
	    exchange->node);
	char key[IDENTITY_FINGERPRINT_BYTES];

	read_key(request, key);
	if (key[0] == '\0')
		return REPLY_OK;
	if (pin != NULL)
		return strcmp(pin->key, key) == 0 ? REPLY_OK : REPLY_BUSY;
	return pass_is_elsewhere(exchange, API_SCOPE_LEADER) ? REPLY_OK :
	    REPLY_BUSY;
}

/* Renew a node's certificate. */
void
resource_cluster_certificate(struct api_exchange *exchange)
{
	const struct row_node *node = asking_node(exchange);
	json_t *body = node == NULL ? NULL : body_object(exchange);
	const char *successor = json_get_string(body, "successor");
	const char *request = successor != NULL ? successor :
	    json_get_string(body, "request");
	const char *router = json_get_string(body, "router");
	enum reply reply = REPLY_MISSING_FIELD;

	if (body == NULL)
		return;
	if (successor != NULL)
		reply = check_succession(exchange, request, router);
	else if (request != NULL)
		reply = check_renewal(exchange, request);
	if (reply == REPLY_OK)
		cluster_certify(exchange, node, request, router);
	else
		exchange_refuse(exchange, reply,
		    request == NULL ? "request" : "");
	json_decref(body);
}

/* Send the CA key to a Raft member, so that it survives the loss of a node. */
void
resource_cluster_authority(struct api_exchange *exchange)
{
	const struct row_node *node = asking_node(exchange);
	char key[PEM_BYTES], detail[TLS_DETAIL_BYTES];

	if (node == NULL)
		return;
	if (node->member == MEMBER_PLAIN)
		exchange_refuse(exchange, REPLY_ROLE, "a Raft member");
	else if (authority_key(exchange->api->provider.authority, key,
	    detail) != 0)
		exchange_refuse(exchange, REPLY_INTERNAL, detail);
	else {
		notice_given(exchange, API_NOTICE_AUTHORITY);
		exchange_reply(exchange, REPLY_OK, json_pack("{s:s}", "key",
		    key));
	}
	OPENSSL_cleanse(key, sizeof(key));
}
