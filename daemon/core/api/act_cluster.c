/* Cluster creation, leadership transfer and certificate authority rotation. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/act.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "rules/kind.h"
#include "tls/authority.h"

bool
act_begins_again(const struct api_action *action)
{
	const struct api_provider *provider = &action->exchange->api->provider;
	const struct cluster_state *state = exchange_state(action->exchange);
	char why[TLS_DETAIL_BYTES];
	struct tls_peer node;

	return action->entry.kind == ENTRY_CLUSTER_INIT &&
	    state_cluster(state) != NULL && strcmp(state_cluster(state)->name,
	    action->entry.targets[0]) == 0 && authority_node(
	    provider->authority, &node, why) == -ENOENT;
}

/* Create the certificate authority, unless an earlier attempt did. */
enum reply
act_make_authority(struct api_action *action, char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &action->exchange->api->provider;
	const char *name = action->entry.targets[0];
	char why[TLS_DETAIL_BYTES];
	int error;

	if (!identity_name_is_valid(name)) {
		str_fmt(detail, FIELDS_DETAIL_BYTES, "name: expected letters "
		    "and digits, with . _ - allowed inside");
		return REPLY_BAD_NAME;
	}
	if (provider->authority[0] == '\0')
		return REPLY_STARTING;
	/* If the cluster exists, the rules will refuse the entry. */
	if (action->fields.preview ||
	    (state_cluster(exchange_state(action->exchange)) != NULL &&
	    !act_begins_again(action)))
		return REPLY_OK;
	error = authority_make(provider->authority, name, why);
	if (error == 0)
		return REPLY_OK;
	str_clip(detail, FIELDS_DETAIL_BYTES, why);
	if (error == -EEXIST)
		return REPLY_EXISTS;
	return error == -ENOSPC ? REPLY_NO_ROOM : REPLY_INTERNAL;
}

void
act_open_cluster(struct api_action *action, json_t *body)
{
	const struct api_provider *provider = &action->exchange->api->provider;
	char text[API_OPEN_BYTES] = "";
	enum reply reply = provider->open == NULL ? REPLY_STARTING :
	    provider->open(provider->context, text);

	json_object_set_new(body, reply == REPLY_OK ? "address" : "problem",
	    json_string_lossy(text));
}

static void
transferred(void *context, const struct api_outcome *outcome)
{
	const char *leader = outcome->leader == NULL ? "" : outcome->leader;

	exchange_reply_detail(context, (enum reply)outcome->result.reply,
	    outcome->result.subject, json_pack("{s:s}", "leader", leader));
}

/* A leadership transfer that waits for its audit entry to commit. */
struct handing_over {
	struct api_exchange	*exchange;
	/* The new leader, or "" for any. */
	char			 node[ENTRY_NAME_MAX + 1];
};

static void
hand_over(struct handing_over *handing)
{
	struct api_exchange *exchange = handing->exchange;
	const struct api_provider *provider = &exchange->api->provider;

	provider->transfer(provider->context, handing->node, transferred,
	    exchange);
	free(handing);
}

static void
recorded(void *context, const struct api_outcome *outcome)
{
	const struct rules_result *result = &outcome->result;
	struct handing_over *handing = context;

	if (reply_is_done(result->reply)) {
		hand_over(handing);
		return;
	}
	exchange_refuse(handing->exchange, (enum reply)result->reply,
	    result->subject);
	free(handing);
}

/*
 * Return true if the transfer should be audited, which is the case only if
 * there is another voter.
 */
static bool
is_for_audit(const struct cluster_state *state)
{
	const struct row_node *node;
	size_t voters = 0;

	if (state == NULL)
		return false;
	STATE_EACH(node, state, NODE)
		voters += node->member == MEMBER_VOTER;
	return voters > 1;
}

static void
audit_transfer(struct handing_over *handing)
{
	struct api_exchange *exchange = handing->exchange;
	const struct api_provider *provider = &exchange->api->provider;
	struct entry entry = { .kind = ENTRY_CLUSTER_TRANSFER,
		.request = exchange->id, .measured_index = -1 };

	peer_name(&exchange->peer);
	entry.caller = peer_caller(&exchange->peer);
	if (handing->node[0] != '\0')
		(void)entry_add_target(&entry, handing->node);
	/* propose() serializes the entry before it returns. */
	provider->propose(provider->context, &entry, recorded, handing);
}

static void
begin_handing_over(struct api_exchange *exchange, const char *node)
{
	struct handing_over *handing = calloc(1, sizeof(*handing));

	if (handing == NULL || exchange_make_id(exchange) != 0) {
		free(handing);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	handing->exchange = exchange;
	str_set(handing->node, sizeof(handing->node), node);
	if (is_for_audit(exchange_state(exchange)))
		audit_transfer(handing);
	else
		hand_over(handing);
}

void
resource_cluster_transfer(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	json_t *body = body_object(exchange);
	const char *node = "";

	if (body == NULL)
		return;
	if (json_unpack(body, "{s?s!}", "node", &node) != 0)
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    "node: expected the name of a voter, and no other fields");
	else if (provider->transfer == NULL)
		exchange_refuse(exchange, REPLY_STARTING, "");
	else if (node[0] != '\0' && !entry_name_is_valid(node))
		exchange_refuse(exchange, REPLY_NO_NODE, "");
	else
		begin_handing_over(exchange, node);
	json_decref(body);
}

static enum reply
rekey(struct api_action *action, enum api_rekey how,
    char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &action->exchange->api->provider;
	char text[API_OPEN_BYTES] = "";
	enum reply reply = provider->rekey == NULL ? REPLY_STARTING :
	    provider->rekey(provider->context, how, text);

	if (reply != REPLY_OK)
		str_clip(detail, FIELDS_DETAIL_BYTES, text);
	return reply;
}

enum reply
act_check_rekey(struct api_action *action, char detail[FIELDS_DETAIL_BYTES])
{
	return rekey(action, API_REKEY_TRY, detail);
}

enum reply
act_rekey(struct api_action *action, bool repeated,
    char detail[FIELDS_DETAIL_BYTES])
{
	return rekey(action, repeated ? API_REKEY_DUE : API_REKEY_NOW, detail);
}

/* Revokes open invitations when the certificate authority is replaced. */

#define REASON	"the certificate authority was replaced"

typedef char	invitation_id[sizeof(((struct row_invitation *)0)->id)];

/* List the invitations that are neither used up nor expired. */
static size_t
find_open(const struct api_action *action, const struct cluster_state *state,
    invitation_id *found)
{
	int64_t now_ms = exchange_time_ms(action->exchange);
	const struct row_invitation *row;
	size_t count = 0;

	STATE_EACH(row, state, INVITATION)
		if (row->uses > 0 && row->expires_ms > now_ms)
			str_set(found[count++], sizeof(*found), row->id);
	return count;
}

static void
propose_end(const struct api_action *action, const char *id, api_done *done,
    void *context)
{
	const struct api_provider *provider = &action->exchange->api->provider;
	struct entry entry = { .kind = ENTRY_INVITATION_REVOKE,
		.measured_index = -1, .caller = action->entry.caller };
	char request[ENTRY_NAME_MAX + 1];

	str_fmt(request, sizeof(request), "%s.%s",
	    CLIP(action->entry.request, 40), CLIP(id, 20));
	entry.request = request;
	(void)entry_add_target(&entry, id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, REASON);
	provider->propose(provider->context, &entry, done, context);
}

bool
act_revoke_invitations(const struct api_action *action, api_done *done,
    void *context)
{
	const struct cluster_state *state = exchange_state(action->exchange);
	invitation_id *ids;
	size_t i, count = 0;

	ids = state == NULL ? NULL : calloc(state_count(state,
	    ROW_TABLE_INVITATION) + 1, sizeof(*ids));
	if (ids != NULL)
		count = find_open(action, state, ids);
	/* Entries commit in order, so only the last needs a callback. */
	for (i = 0; i < count; i++)
		propose_end(action, ids[i], i + 1 == count ? done :
		    api_ignore_outcome, context);
	free(ids);
	return count > 0;
}
