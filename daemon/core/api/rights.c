#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>

#include "core/api/rights.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "rules/digest.h"
#include "rules/expiry.h"
#include "rules/kind.h"
#include "rules/plan.h"
#include "rules/target.h"

static bool
trusts(const struct api_exchange *exchange, const char *node)
{
	const struct api_provider *provider = &exchange->api->provider;

	return node[0] == '\0' || provider->trusts == NULL ||
	    provider->trusts(provider->context, node);
}

bool
rights_believe(const struct api_exchange *exchange)
{
	return trusts(exchange, exchange->node);
}

void
rights_name(char name[ENTRY_NAME_MAX + 1], const char *user, const char *node)
{
	int capacity = ENTRY_NAME_MAX - 1 - (int)strnlen(node,
	    ENTRY_NAME_MAX / 2);

	str_setf(name, ENTRY_NAME_MAX + 1, "%.*s@%.*s", capacity, user,
	    ENTRY_NAME_MAX - 1 - (int)strnlen(user, (size_t)capacity), node);
}

void
rights_name_node(char actor[ENTRY_NAME_MAX + 1], const char *node)
{
	str_fmt(actor, ENTRY_NAME_MAX + 1, "drover/%s", node);
}

const struct row_account *
rights_account(const struct cluster_state *state, const char *user,
    const char *node)
{
	const struct row_node *row = state_node(state, node);
	const struct row_account *account;
	char name[ENTRY_NAME_MAX + 1];

	rights_name(name, user, node);
	account = state_account(state, name);
	/* Ignore an account that an earlier node of this name had. */
	return account == NULL || row == NULL ||
	    account->at_ms < row->registered_ms ? NULL : account;
}

/* Return the role that a user of an untrusted node has on other nodes. */
static enum role
role_abroad(const struct cluster_state *state, const char *user,
    const char *node, enum role home)
{
	const struct row_account *account = rights_account(state, user, node);

	if (account != NULL)
		return (enum role)account->role;
	return home < ROLE_VIEWER ? home : ROLE_VIEWER;
}

enum role
rights_beyond(const struct api_exchange *exchange,
    const struct cluster_state *state, const char *user, enum role home)
{
	return rights_believe(exchange) ? home :
	    role_abroad(state, user, exchange->node, home);
}

/* Rename the user to USER@NODE, so that the node cannot impersonate others. */
static void
keep_at_home(struct peer *peer, const struct cluster_state *state,
    const char *node)
{
	char name[sizeof(peer->name)];

	caller_of_group(state, peer);
	memmove(peer->home, node, strlen(node) + 1);
	peer->home_role = peer->role;
	peer->via = VIA_LOCAL;
	peer->role = role_abroad(state, peer->name, node, peer->role);
	rights_name(name, peer->name, node);
	memcpy(peer->name, name, sizeof(name));
}

/* Strip the "@NODE" that the forwarding member added to the name. */
static void
strip_node_suffix(struct peer *peer)
{
	char user[sizeof(peer->name)], name[sizeof(peer->name)];
	char *at;

	memcpy(user, peer->name, sizeof(user));
	at = strrchr(user, '@');
	if (at == NULL)
		return;
	*at = '\0';
	rights_name(name, user, peer->home);
	if (strcmp(name, peer->name) == 0)
		memcpy(peer->name, user, sizeof(user));
}

/*
 * Recheck the authorization of a request that a member forwarded for another
 * node, because the member may have stale state and still trust that node.
 * This can only reduce the caller's rights.
 */
static void
recheck_home(struct api_exchange *exchange, const struct cluster_state *state)
{
	struct peer *peer = &exchange->peer;

	if (!trusts(exchange, peer->home)) {
		strip_node_suffix(peer);
		peer->role = peer->home_role;
		keep_at_home(peer, state, peer->home);
	} else if (peer->role == peer->home_role) {
		peer->home[0] = '\0';
		caller_of_group(state, peer);
	}
}

/*
 * Without the state, a user of an untrusted node can only be a viewer.  An
 * account might grant more, so the refusal is one that invites a retry.
 */
static enum reply
identify_without_accounts(struct api_exchange *exchange)
{
	struct peer *peer = &exchange->peer;

	peer->home[0] = '\0';
	if (peer->role > ROLE_VIEWER)
		peer->role = ROLE_VIEWER;
	if (exchange->match.route->role <= ROLE_VIEWER)
		return REPLY_OK;
	return pass_is_due(exchange) ? REPLY_NOT_LEADER : REPLY_STARTING;
}

enum reply
rights_identify(struct api_exchange *exchange,
    const struct cluster_state *state)
{
	bool believed = rights_believe(exchange);

	if (exchange->peer.via == VIA_SYSTEM || (state == NULL && believed))
		return REPLY_OK;
	if (state == NULL)
		return identify_without_accounts(exchange);
	if (!believed)
		exchange->peer.home[0] = '\0';
	if (exchange->request.token[0] != '\0')
		return caller_of_token(state, exchange_time_ms(exchange),
		    exchange->request.token, &exchange->peer);
	if (!believed)
		keep_at_home(&exchange->peer, state, exchange->node);
	else if (exchange->peer.home[0] != '\0')
		recheck_home(exchange, state);
	else
		caller_of_group(state, &exchange->peer);
	return REPLY_OK;
}

static enum reply
refuse(const struct api_exchange *exchange, char detail[FIELDS_DETAIL_BYTES])
{
	const struct peer *peer = &exchange->peer;
	const char *role = role_name((int)exchange->match.route->role);

	if (peer->home[0] == '\0')
		str_clip(detail, FIELDS_DETAIL_BYTES, role);
	else
		str_fmt(detail, FIELDS_DETAIL_BYTES, "%s; users of %s "
		    "can act only there; use a token, or run on a member: "
		    "droverctl account put %s %s", CLIP(role, 8),
		    CLIP(peer->home, 32), CLIP(peer->name, 48), CLIP(role, 8));
	return REPLY_ROLE;
}

static bool
may_at_home(const struct api_exchange *exchange)
{
	const struct peer *peer = &exchange->peer;

	return peer->home[0] != '\0' &&
	    peer->home_role >= exchange->match.route->role;
}

enum reply
rights_of_route(const struct api_exchange *exchange,
    char detail[FIELDS_DETAIL_BYTES])
{
	const struct route *route = exchange->match.route;

	detail[0] = '\0';
	if (exchange->peer.via == VIA_SYSTEM && route->role != ROLE_SYSTEM) {
		str_fmt(detail, FIELDS_DETAIL_BYTES, "nodes may request this "
		    "only on behalf of a user");
		return REPLY_ROLE;
	}
	if (exchange->peer.role >= route->role ||
	    (route_entry(route) != 0 && may_at_home(exchange)))
		return REPLY_OK;
	return refuse(exchange, detail);
}

/* Return true if the plan and all its steps affect only this node. */
static bool
is_plan_on(const struct cluster_state *state, int64_t id, const char *node)
{
	const struct row_plan *plan = state_plan(state, id);
	const struct row_step *step;
	int64_t n;

	if (plan == NULL || !target_is_on(plan->target, node))
		return false;
	for (n = 0; (step = state_step(state, id, n)) != NULL; n++)
		if (step->operation == OPERATION_CONF_ROLLBACK ||
		    strcmp(step->node, node) != 0 ||
		    !target_is_on(step->target, node))
			return false;
	return true;
}

static bool
are_targets_on(const struct entry *entry, const char *node)
{
	size_t i;

	for (i = 0; i < entry->target_count; i++)
		if (!target_is_on(entry->targets[i], node))
			return false;
	return entry->target_count > 0;
}

/* Check that a list of backends, as for a rollout, stays within a node. */
static bool
are_backends_on(const char *list, const char *node)
{
	size_t length = strlen(node);
	bool any = false;

	while (*(list += strspn(list, " ,")) != '\0') {
		if (strncmp(list, node, length) != 0)
			return false;
		if (list[length] != '/' && (strcspn(list, " ,") != length ||
		    strcmp(node, "all") == 0))
			return false;
		list += strcspn(list, " ,");
		any = true;
	}
	return any;
}

static bool
affects_only(const struct cluster_state *state, const struct entry *entry,
    const char *node)
{
	int64_t id = entry_number(entry, ARGUMENT_ID, 0);
	const struct row_fault *fault;
	const struct row_hold *hold;
	const struct row_note *note;
	const struct row_bar *bar;

	switch (entry->kind) {
	case ENTRY_NODE_DRAIN:
	case ENTRY_NODE_UNDRAIN:
	case ENTRY_NODE_REMOVE:
	case ENTRY_HOLD_PUT:
	case ENTRY_NOTE_PUT:
	case ENTRY_BACKEND_RESTART:
	case ENTRY_BACKEND_START:
	case ENTRY_MODEL_LOAD:
	case ENTRY_MODEL_UNLOAD:
	case ENTRY_MODEL_PULL:
	case ENTRY_MODEL_REMOVE:
	case ENTRY_DRILL:
		return are_targets_on(entry, node);
	case ENTRY_BENCH:
	case ENTRY_ROLLOUT:
		return are_backends_on(entry_text(entry, ARGUMENT_TEXT), node);
	case ENTRY_REQUEST_CANCEL:
		return strcmp(entry_text(entry, ARGUMENT_NODE), node) == 0;
	case ENTRY_HOLD_RELEASE:
		hold = state_hold(state, id);
		return hold != NULL && target_is_on(hold->scope, node);
	case ENTRY_NOTE_REMOVE:
		note = state_note(state, id);
		return note != NULL && target_is_on(note->object, node);
	case ENTRY_FAULT_ACKNOWLEDGE:
	case ENTRY_FAULT_WRONG:
	case ENTRY_FAULT_INTENDED:
		fault = state_fault(state, id);
		return fault != NULL && target_is_on(fault->target, node);
	case ENTRY_FAULT_RIGHT:
		/* A threshold or a mark outlives its fault. */
		bar = state_row(state, ROW_TABLE_BAR,
		    &(struct row_bar){ .id = id });
		return bar != NULL && target_is_on(bar->target, node);
	case ENTRY_PLAN_APPROVE:
	case ENTRY_PLAN_REJECT:
	case ENTRY_PLAN_ROLLBACK:
	case ENTRY_PLAN_RELEASE:
		return is_plan_on(state, id, node);
	default:
		return false;
	}
}

enum reply
rights_of_action(const struct api_exchange *exchange, struct entry *entry,
    char detail[FIELDS_DETAIL_BYTES])
{
	const struct peer *peer = &exchange->peer;
	const struct cluster_state *state;

	if (peer->role >= exchange->match.route->role)
		return REPLY_OK;
	state = exchange_state(exchange);
	if (state == NULL || !may_at_home(exchange) ||
	    !affects_only(state, entry, peer->home))
		return refuse(exchange, detail);
	entry->caller.role = (uint8_t)peer->home_role;
	return REPLY_OK;
}

#define TOKEN_PREFIX	"drover-"

/* Extract the ID from "drover-ID-SECRET", or "" if the token is malformed. */
static void
parse_id(const char *token, char *id, size_t size)
{
	const size_t skip = sizeof(TOKEN_PREFIX) - 1;
	size_t length;

	id[0] = '\0';
	if (strncmp(token, TOKEN_PREFIX, skip) != 0)
		return;
	length = strcspn(token + skip, "-");
	if (length < size && token[skip + length] == '-')
		str_setf(id, size, "%.*s", (int)length, token + skip);
}

/*
 * Always hash, look up and compare, so that timing does not reveal which part
 * of a token was wrong.
 */
static const struct row_token *
find_token(const struct cluster_state *state, const char *token)
{
	static const char nothing[DIGEST_TEXT] = "";
	unsigned char result[DIGEST_BYTES];
	char text[DIGEST_TEXT], id[sizeof(((struct row_token *)0)->id)];
	const struct row_token *row;
	bool equal;

	parse_id(token, id, sizeof(id));
	if (digest(token, strlen(token), result) != 0)
		return NULL;
	digest_text(result, DIGEST_BYTES, text);
	row = state_token(state, id);
	equal = CRYPTO_memcmp(text, row == NULL ? nothing : row->hash,
	    sizeof(text)) == 0;
	return equal ? row : NULL;
}

enum reply
caller_of_token(const struct cluster_state *state, int64_t now_ms,
    const char *token, struct peer *peer)
{
	const struct row_account *account;
	const struct row_token *row;

	if (token[0] == '\0')
		return REPLY_NO_CREDENTIALS;
	row = find_token(state, token);
	account = row == NULL ? NULL : state_account(state, row->account);
	if (account == NULL)
		return REPLY_BAD_CREDENTIALS;
	if (!expiry_token_is_valid(row, now_ms, clock_ms(CLOCK_REALTIME)))
		return REPLY_EXPIRED;
	str_set(peer->name, sizeof(peer->name), account->name);
	peer->role = (enum role)account->role;
	peer->via = VIA_TOKEN;
	return REPLY_OK;
}

void
caller_of_group(const struct cluster_state *state, struct peer *peer)
{
	const struct row_account *account;

	/* Only members of the socket's group start out as operators. */
	if (peer->via != VIA_LOCAL || peer->role != ROLE_OPERATOR)
		return;
	account = state_account(state, peer->name);
	if (account != NULL)
		peer->role = (enum role)account->role;
}
