/*
 * Admits a node that presents an invitation's secret.  Its certificate carries
 * the index of the log entry that admitted it.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/x509.h>

#include "core/api/act.h"
#include "core/api/resources.h"
#include "core/api/rights.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/expiry.h"
#include "rules/kind.h"
#include "rules/raft_role.h"
#include "store/releases.h"
#include "tls/authority.h"
#include "tls/pem.h"

#define ID_BYTES	16
#define JOIN_PATH	"/api/v1/cluster/join"

struct join_call {
	struct api_exchange	*exchange;
	json_t		*body;
	struct entry	 entry;
	const char	*name;
	const char	*secret;	/* the invitation, as "ID-SECRET" */
	const char	*request;	/* certificate request in PEM */
	const char	*router;	/* the same for the router, or NULL */
	const char	*version;
	const char	*address; /* "" if the node accepts no connections */
	char		 actor[ENTRY_NAME_MAX + 1];
	char		 invitation[ENTRY_NAME_MAX + 1];
	char		 hash[DIGEST_TEXT];
	bool		 anew; /* the join was retried with a new request ID */
};

static void
joining_free(struct join_call *joining)
{
	json_decref(joining->body);
	free(joining);
}

/*
 * Derive the request ID from the name, secret and public key.  A node that
 * retries after a lost response then uses the invitation only once.
 */
static int
name_request(struct join_call *joining)
{
	unsigned char result[DIGEST_BYTES], *key = NULL;
	struct row_bytes bytes = { 0 };
	X509_REQ *request;
	int length, error = pem_request(joining->request, &request);

	if (error != 0)
		return error;
	length = i2d_X509_PUBKEY(X509_REQ_get_X509_PUBKEY(request), &key);
	row_bytes_text(&bytes, joining->name);
	row_bytes_text(&bytes, joining->secret);
	if (length > 0)
		row_bytes_add(&bytes, key, (size_t)length);
	error = length <= 0 || bytes.failed ? -ENOMEM :
	    digest(bytes.bytes, bytes.length, result);
	digest_text(result, ID_BYTES, joining->exchange->id);
	row_bytes_free(&bytes);
	OPENSSL_free(key);
	X509_REQ_free(request);
	return error;
}

static int
read_secret(struct join_call *joining)
{
	unsigned char result[DIGEST_BYTES];

	if (str_build(joining->invitation, sizeof(joining->invitation), "%.*s",
	    (int)strcspn(joining->secret, "-"), joining->secret) != 0)
		return -ENAMETOOLONG;
	if (digest(joining->secret, strlen(joining->secret), result) != 0)
		return -ENOMEM;
	digest_text(result, DIGEST_BYTES, joining->hash);
	return 0;
}

/* Parse the body.  Returns REPLY_OK, or a refusal with a static detail. */
static enum reply
read_body(struct join_call *joining, const char **detail)
{
	*detail = "name, secret, request, version, address";
	if (json_unpack(joining->body, "{s:s, s:s, s:s, s:s, s:s}", "name",
	    &joining->name, "secret", &joining->secret, "request",
	    &joining->request, "version", &joining->version, "address",
	    &joining->address) != 0)
		return REPLY_MISSING_FIELD;
	joining->router = json_get_string(joining->body, "router");
	*detail = "name";
	if (!identity_name_is_valid(joining->name))
		return REPLY_BAD_NAME;
	*detail = "request";
	if (name_request(joining) != 0)
		return REPLY_BAD_FIELD;
	*detail = "secret";
	return read_secret(joining) == 0 &&
	    entry_name_is_valid(joining->invitation) ? REPLY_OK :
	    REPLY_BAD_INVITATION;
}

static void
make_entry(struct join_call *joining)
{
	struct entry *entry = &joining->entry;

	rights_name_node(joining->actor, joining->name);
	*entry = (struct entry){ .kind = ENTRY_NODE_JOIN,
		.request = joining->exchange->id, .measured_index = -1,
		.caller = { .name = joining->actor,
		.origin = joining->exchange->peer.origin,
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM } };
	(void)entry_add_target(entry, joining->name);
	(void)entry_add_text(entry, ARGUMENT_INVITATION, joining->invitation);
	(void)entry_add_text(entry, ARGUMENT_HASH, joining->hash);
	(void)entry_add_text(entry, ARGUMENT_ADDRESS, joining->address);
	(void)entry_add_text(entry, ARGUMENT_VERSION, joining->version);
}

/*
 * Check the name of a joining node.  If a Raft member of that name exists, the
 * new node must not inherit its role when it is invited as a non-member, or
 * when an administrator designates the members.
 */
static enum reply
check_name(const struct join_call *joining, const char **detail)
{
	const struct cluster_state *state = resource_state(joining->exchange);
	const struct row_invitation *invitation = state_invitation(state,
	    joining->invitation);
	const struct row_node *node = state_node(state, joining->name);

	*detail = "a node cannot be called \"cluster\"";
	if (strcmp(joining->name, "cluster") == 0)
		return REPLY_BAD_NAME;
	*detail = "a node of this name is a Raft member; remove it first";
	if (node == NULL || node->member == MEMBER_PLAIN ||
	    invitation == NULL ||
	    strcmp(invitation->hash, joining->hash) != 0)
		return REPLY_OK;
	return invitation->seat == SEAT_PLAIN || role_is_closed(state) ?
	    REPLY_EXISTS : REPLY_OK;
}

static void	joined(void *context, const struct api_outcome *outcome);

/*
 * Predict the state machine's verdict on the invitation and name.  A retry of a
 * request that already succeeded is accepted, even though it used up the
 * invitation.
 */
static enum reply
predict_reply(const struct join_call *joining)
{
	const struct cluster_state *state = exchange_state(joining->exchange);
	const struct row_invitation *invitation = state == NULL ? NULL :
	    state_invitation(state, joining->invitation);
	const struct row_request *before = state == NULL ? NULL :
	    state_request(state, joining->actor, joining->exchange->id);
	const struct row_node *node;

	if (state == NULL ||
	    (before != NULL && reply_is_done((int)before->reply)))
		return REPLY_OK;
	if (invitation == NULL || strcmp(invitation->hash, joining->hash) != 0)
		return REPLY_BAD_INVITATION;
	if (!expiry_invitation_is_open(invitation,
	    exchange_time_ms(joining->exchange), clock_ms(CLOCK_REALTIME)))
		return REPLY_SPENT_INVITATION;
	node = state_node(state, joining->name);
	return node != NULL && (node->state == NODE_UP ||
	    node->state == NODE_SUSPECT) ? REPLY_EXISTS : REPLY_OK;
}

/*
 * A new member can become leader before it receives the CA key.  In that case,
 * refuse the request and return false.
 */
static bool
can_sign(struct join_call *joining)
{
	const struct api_provider *provider = &joining->exchange->api->provider;
	char key[PEM_BYTES], detail[TLS_DETAIL_BYTES];
	bool can = authority_key(provider->authority, key, detail) != -ENOENT;

	OPENSSL_cleanse(key, sizeof(key));
	if (!can)
		exchange_refuse(joining->exchange, REPLY_STARTING,
		    "the leader has not received the CA key yet; try again");
	return can;
}

/*
 * Propose the join.  Only one refusal per address per minute is logged and
 * audited, so that invalid or repeated requests cannot fill the log.
 */
static void
propose(struct join_call *joining)
{
	struct api_exchange *exchange = joining->exchange;
	const struct api_provider *provider = &exchange->api->provider;
	enum reply reply;

	make_entry(joining);
	reply = predict_reply(joining);
	if (reply == REPLY_OK && !can_sign(joining)) {
		joining_free(joining);
		return;
	}
	if (reply == REPLY_OK || admit_record(exchange->api,
	    exchange->peer.origin)) {
		provider->propose(provider->context, &joining->entry, joined,
		    joining);
		return;
	}
	exchange_refuse(exchange, reply, reply == REPLY_EXISTS ?
	    joining->name : joining->invitation);
	joining_free(joining);
}

/* Return the node that this entry admitted, if it still exists. */
static const struct row_node *
joined_node(const struct join_call *joining, const struct rules_result *result)
{
	const struct row_node *node = exchange_find_node(joining->exchange,
	    joining->name);

	return reply_is_done(result->reply) && node != NULL &&
	    node->number == result->index ? node : NULL;
}

/*
 * Retry once with a new request ID if the stored result is outdated, as when
 * the node has since been removed.
 */
static bool
prepare_retry(struct join_call *joining, const struct rules_result *result)
{
	if (!result->repeated || joining->anew)
		return false;
	joining->anew = true;
	joining->exchange->id[0] = '\0';
	return exchange_make_id(joining->exchange) == 0;
}

static void
joined(void *context, const struct api_outcome *outcome)
{
	struct join_call *joining = context;
	const struct rules_result *result = &outcome->result;
	const struct row_node *node = joined_node(joining, result);

	if (node == NULL && prepare_retry(joining, result)) {
		propose(joining);
		return;
	}
	if (node != NULL)
		cluster_certify(joining->exchange, node, joining->request,
		    joining->router);
	else
		exchange_refuse(joining->exchange,
		    reply_is_done(result->reply) ? REPLY_NO_NODE :
		    (enum reply)result->reply, result->subject);
	joining_free(joining);
}

void
resource_cluster_join(struct api_exchange *exchange)
{
	char refusal[TLS_DETAIL_BYTES];
	struct join_call *joining;
	const char *detail;
	enum reply reply;
	json_t *body;

	if (resource_state(exchange) == NULL)
		return;
	body = body_object(exchange);
	if (body == NULL)
		return;
	joining = calloc(1, sizeof(*joining));
	if (joining == NULL) {
		json_decref(body);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	joining->exchange = exchange;
	joining->body = body;
	reply = read_body(joining, &detail);
	if (reply == REPLY_OK && release_is_too_old(joining->version)) {
		release_format_refusal(refusal, sizeof(refusal), joining->name,
		    joining->version);
		detail = refusal;
		reply = REPLY_BAD_FIELD;
	}
	if (reply == REPLY_OK)
		reply = check_name(joining, &detail);
	if (reply != REPLY_OK) {
		exchange_refuse(exchange, reply, detail);
		joining_free(joining);
		return;
	}
	propose(joining);
}

/* The recipient of a join response. */
struct joiner {
	struct api	*api;
	api_joined	*done;
	void		*context;
	char		 address[64];
};

static void
on_performed(void *context, const void *bytes, size_t length)
{
	struct joiner *joiner = context;
	struct passed_response response;
	char *text = NULL;

	if (passed_reply_decode(bytes, length, &response) == 0) {
		text = strndup(response.body, response.body_bytes);
		if (response.reply == REPLY_BAD_INVITATION ||
		    response.reply == REPLY_SPENT_INVITATION)
			admit_intruder(joiner->api, joiner->address);
	}
	joiner->done(joiner->context, text == NULL ? "{}" : text);
	free(text);
	free(joiner);
}

/* Refuse a throttled address without contacting other nodes. */
static int
refuse_throttled(api_joined *done, void *context)
{
	size_t length;
	char *body = exchange_body(REPLY_TOO_MANY_REQUESTS,
	    "this address has sent too many invalid tokens", NULL,
	    NULL, &length);
	char *text = body == NULL ? NULL : strndup(body, length);

	free(body);
	if (text == NULL)
		return -ENOMEM;
	done(context, text);
	free(text);
	return 0;
}

int
api_join(struct api *api, const char *address, const char *json,
    api_joined *done, void *context)
{
	struct api_exchange *exchange;
	struct joiner *joiner;
	const char *why;
	char *body;

	if (!admit_joining(api, address))
		return refuse_throttled(done, context);
	exchange = calloc(1, sizeof(*exchange));
	joiner = malloc(sizeof(*joiner));
	body = strdup(json);
	if (exchange == NULL || joiner == NULL || body == NULL) {
		free(exchange);
		free(joiner);
		free(body);
		return -ENOMEM;
	}
	*joiner = (struct joiner){ .api = api, .done = done,
		.context = context };
	str_set(joiner->address, sizeof(joiner->address), address);
	exchange->request = (struct api_request){ .method = REQUEST_POST,
		.body = body, .body_bytes = strlen(body), .json = true };
	(void)request_set_target(&exchange->request, JOIN_PATH,
	    sizeof(JOIN_PATH) - 1, &why);
	exchange->peer = (struct peer){ .uid = (uid_t)-1, .gid = (gid_t)-1,
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	str_clip(exchange->peer.origin, sizeof(exchange->peer.origin), address);
	perform(api, exchange, on_performed, joiner);
	return 0;
}
