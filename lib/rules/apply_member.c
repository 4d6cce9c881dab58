/* Rules for joining and removing nodes, and for their Raft eligibility. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "rules/applying.h"
#include "rules/expiry.h"
#include "rules/raft_role.h"
#include "text/stored/stored_text.h"

const char *
seat_word(int64_t raft_role)
{
	static const char *const words[] = { [SEAT_AUTO] = "auto",
		[SEAT_PLAIN] = "plain", [SEAT_MEMBER] = "member" };

	return raft_role >= SEAT_AUTO &&
	    raft_role <= SEAT_MEMBER ? words[raft_role] : "auto";
}

/* Return whether the node may still be running and in use. */
static bool
may_be_running(const struct row_node *node)
{
	return node->state == NODE_UP || node->state == NODE_SUSPECT;
}

static void
describe_node(const struct row_node *node, char text[1025])
{
	if (node->agentless)
		str_setf(text, 1025, "%shost at %s",
		    node->intermittent ? "intermittent " : "", node->address);
	else
		str_setf(text, 1025, "number %" PRId64 "%s%s, version %s",
		    node->number, node->address[0] != '\0' ? " at " : "",
		    node->address, node->version);
}

/* Check the secret first, so that a caller without it learns nothing else. */
static int
check_invitation(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const char *id = entry_text(entry, ARGUMENT_INVITATION);
	const struct row_invitation *invitation = state_invitation(
	    applying->state, id);

	if (invitation == NULL || strcmp(invitation->hash,
	    entry_text(entry, ARGUMENT_HASH)) != 0)
		return refuse(applying, REPLY_BAD_INVITATION, id, 0, 0);
	if (applying->now_ms >= invitation->expires_ms)
		return refuse(applying, REPLY_SPENT_INVITATION, id,
		    applying->now_ms, invitation->expires_ms);
	if (invitation->uses == 0)
		return refuse(applying, REPLY_SPENT_INVITATION, id, 0, 1);
	if (state_meta(applying->state)->feature_level >=
	    FEATURE_MISHAPS && !expiry_invitation_is_open(invitation,
	    applying->now_ms, entry->wall_ms))
		return refuse(applying, REPLY_SPENT_INVITATION, id,
		    entry->wall_ms, invitation->expires_wall_ms);
	return REPLY_OK;
}

/* A node name cannot contain "/", which separates it from a backend name. */
static int
check_joining(struct applying *applying, const struct row_node *before)
{
	const char *name = applying->entry->targets[0];
	int reply = check_invitation(applying);

	if (reply != REPLY_OK)
		return reply;
	if (strchr(name, '/') != NULL)
		return refuse(applying, REPLY_BAD_NAME, name, 0, 0);
	if (before != NULL && may_be_running(before))
		return refuse(applying, REPLY_EXISTS, name, 0, 0);
	return before != NULL ? REPLY_OK :
	    check_room(applying, ROW_TABLE_NODE, RULES_NODES_MAX);
}

/*
 * A node that rejoins keeps the eligibility that an administrator gave it,
 * unless the invitation is for non-member nodes only.
 */
static int64_t
seat_of(const struct applying *applying, const struct row_node *before,
    const struct row_invitation *invitation)
{
	return before != NULL && invitation->seat == SEAT_AUTO &&
	    state_meta(applying->state)->feature_level >= FEATURE_SEATS ?
	    before->seat : invitation->seat;
}

/*
 * Refuse an entry that would remove the last designated member.  Without one,
 * every SEAT_AUTO node becomes eligible for Raft membership.  That must be
 * requested explicitly, and must not happen as a side effect.
 */
static int
check_named(struct applying *applying)
{
	const struct row_node *node, *named = NULL;
	bool others = false;
	size_t i;

	for (i = 0; i < state_count(applying->state, ROW_TABLE_NODE); i++) {
		node = state_at(applying->state, ROW_TABLE_NODE, i);
		if (is_forgotten(applying, node->name))
			named = node->seat == SEAT_MEMBER ? node : named;
		else if (node->seat == SEAT_MEMBER)
			return REPLY_OK;
		else
			others = others || node->seat == SEAT_AUTO;
	}
	return named == NULL || !others ? REPLY_OK :
	    refuse(applying, REPLY_LAST_NAMED, named->name, 0, 0);
}

static void
use_invitation(struct applying *applying, const struct row_node *before,
    struct row_node *node)
{
	struct row_invitation invitation = *state_invitation(applying->state,
	    entry_text(applying->entry, ARGUMENT_INVITATION));

	node->seat = seat_of(applying, before, &invitation);
	invitation.uses--;
	applying_put(applying, ROW_TABLE_INVITATION, &invitation);
}

int
apply_node_join(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_node *before = find_node(applying, 0);
	struct row_node node = { .member = MEMBER_PLAIN,
		.state_ms = applying->now_ms,
		.registered_ms = applying->now_ms,
		.number = applying->index };
	char object[129], old[1025] = "", new[1025];
	int reply = check_joining(applying, before);

	if (reply != REPLY_OK)
		return reply;
	put_text(node.name, entry->targets[0]);
	put_text(node.address, entry_text(entry, ARGUMENT_ADDRESS));
	put_text(node.version, entry_text(entry, ARGUMENT_VERSION));
	put_text(node.zone, entry_text(entry, ARGUMENT_ZONE));
	node.server = entry_number(entry, ARGUMENT_SERVER, 0);
	use_invitation(applying, before, &node);
	reply = node.seat == SEAT_PLAIN ? check_named(applying) : REPLY_OK;
	if (reply != REPLY_OK)
		return reply;
	if (before != NULL) {
		describe_node(before, old);
		nodes_forget(applying);
	}
	describe_node(&node, new);
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_audit(applying, object_of_node(applying, 0, object), old, new);
	return REPLY_OK;
}

/* A host without droverd is a node that can never become a Raft member. */
int
apply_host_add(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_node *before = find_node(applying, 0), *other;
	struct row_node node = { .member = MEMBER_PLAIN, .seat = SEAT_PLAIN,
		.agentless = 1, .state_ms = applying->now_ms,
		.registered_ms = applying->now_ms };
	char object[129], old[1025] = "", new[1025];
	bool same;
	size_t i;

	if (before != NULL) {
		node = *before;
		describe_node(before, old);
	} else if (check_room(applying, ROW_TABLE_NODE, RULES_NODES_MAX) !=
	    REPLY_OK)
		return REPLY_LIMIT;
	put_text(node.name, entry->targets[0]);
	put_text(node.address, entry_text(entry, ARGUMENT_ADDRESS));
	node.intermittent = entry_number(entry, ARGUMENT_INTERMITTENT, 0);
	for (i = 0; i < state_count(applying->state, ROW_TABLE_NODE); i++) {
		other = state_at(applying->state, ROW_TABLE_NODE, i);
		same = strcmp(other->name, node.name) == 0;
		if (same ? other->agentless :
		    strcmp(other->address, node.address) != 0)
			continue;
		str_setf(new, sizeof(new), "%s %s", other->name,
		    same ? "runs droverd" : "has the same address");
		return refuse(applying, REPLY_EXISTS, new, 0, 0);
	}
	describe_node(&node, new);
	if (strcmp(old, new) == 0)
		return REPLY_UNCHANGED;
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_audit(applying, object_of_node(applying, 0, object), old, new);
	return REPLY_OK;
}

/*
 * A removed voter is disconnected at once, but counts towards the quorum until
 * the Raft configuration changes.  The remaining voters must form a majority
 * without it to commit that change.
 */
static int
check_voters(struct applying *applying)
{
	int64_t voters = 0, left = 0, removed = 0;
	const struct row_node *node;
	size_t i;

	for (i = 0; i < state_count(applying->state, ROW_TABLE_NODE); i++) {
		node = state_at(applying->state, ROW_TABLE_NODE, i);
		if (node->member != MEMBER_VOTER)
			continue;
		voters++;
		if (is_forgotten(applying, node->name))
			removed++;
		else
			left += may_be_running(node);
	}
	return removed == 0 || left > voters / 2 ? REPLY_OK :
	    refuse(applying, REPLY_VOTER_NEEDED, "", left, voters / 2 + 1);
}

static int
check_removal(struct applying *applying)
{
	bool typed = entry_argument(applying->entry, ARGUMENT_TYPED) != NULL;
	bool host = applying->entry->kind == ENTRY_HOST_REMOVE;
	const struct row_node *node;
	int reply;
	size_t i;

	for (i = 0; i < applying->entry->target_count; i++) {
		node = find_node(applying, i);
		if (node == NULL || (host && !node->agentless))
			return refuse(applying, host ? REPLY_NO_HOST :
			    REPLY_NO_NODE, applying->entry->targets[i], 0, 0);
		if (may_be_running(node) && node->drain != DRAIN_DONE &&
		    !typed && !host)
			return refuse(applying, REPLY_IN_SERVICE, node->name,
			    0, 0);
	}
	reply = check_typed(applying);
	if (reply == REPLY_OK)
		reply = check_voters(applying);
	return reply == REPLY_OK ? check_named(applying) : reply;
}

int
apply_node_remove(struct applying *applying)
{
	const struct row_node *node;
	char object[129], old[1025];
	int reply = check_removal(applying);
	size_t i;

	if (reply != REPLY_OK)
		return reply;
	for (i = 0; i < applying->entry->target_count; i++) {
		node = find_node(applying, i);
		describe_node(node, old);
		applying_delete(applying, ROW_TABLE_NODE, node);
		applying_audit(applying, object_of_node(applying, i, object),
		    old, "");
	}
	nodes_forget(applying);
	applying->changes->meta.serving_index = applying->index;
	return REPLY_OK;
}

static void
seat_node(struct applying *applying, const struct row_node *before,
    int64_t raft_role)
{
	struct row_node node = *before;

	node.seat = raft_role;
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_auditf(applying, seat_word(before->seat), seat_word(raft_role),
	    "node/%s", node.name);
}

/*
 * When an administrator first designates a node as a Raft member, designate the
 * current members too.  Otherwise a member that was replaced during an outage
 * could never become a member again.
 */
static void
name_members(struct applying *applying)
{
	const struct row_node *node;
	size_t i;

	for (i = 0; i < state_count(applying->state, ROW_TABLE_NODE); i++) {
		node = state_at(applying->state, ROW_TABLE_NODE, i);
		if (node->member != MEMBER_PLAIN && node->seat == SEAT_AUTO &&
		    !is_forgotten(applying, node->name))
			seat_node(applying, node, SEAT_MEMBER);
	}
}

int
apply_node_seat(struct applying *applying)
{
	int64_t raft_role = entry_number(applying->entry, ARGUMENT_SEAT, 0);
	int64_t level = state_meta(applying->state)->feature_level;
	const struct row_node *before;
	int reply;
	size_t i;

	if (raft_role == SEAT_MEMBER && level < FEATURE_SEATS)
		return refuse(applying, REPLY_LEVEL_TOO_LOW, "member", level,
		    FEATURE_SEATS);
	for (i = 0; i < applying->entry->target_count; i++) {
		before = find_node(applying, i);
		if (before == NULL || before->agentless)
			return refuse(applying, REPLY_NO_NODE,
			    applying->entry->targets[i], 0, 0);
		if (before->seat != raft_role)
			seat_node(applying, before, raft_role);
	}
	reply = raft_role == SEAT_PLAIN ? check_named(applying) : REPLY_OK;
	if (reply != REPLY_OK)
		return reply;
	if (raft_role == SEAT_MEMBER && !role_is_closed(applying->state))
		name_members(applying);
	return applying->acts > 0 ? REPLY_OK : REPLY_UNCHANGED;
}

/* Pin the key of a node's router, or remove its pin if key is "". */
static void
pin_router(struct applying *applying, const char *node, const char *key)
{
	const struct row_pin *before = state_router_pin(applying->state, node);
	struct row_pin pin = { .former = "" };

	if (strcmp(before == NULL ? "" : before->key, key) == 0)
		return;
	stored_format(pin.node, sizeof(pin.node), "%.*s" ROUTER_PIN_SUFFIX, 63,
	    node);
	put_text(pin.key, key);
	applying_auditf(applying, before == NULL ? "" : before->key, key,
	    "node/%s/router", node);
	if (key[0] == '\0')
		applying_delete(applying, ROW_TABLE_PIN, before);
	else
		applying_put(applying, ROW_TABLE_PIN, &pin);
}

/*
 * Pin a node's new key, and its router's key if the entry has one.  Without
 * one, the previous key stays valid until the next change, because the node may
 * not have received its new certificate.  With one, the node is already using
 * the new key, and the router may hold the previous one.
 */
int
apply_node_pin(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_node *node = find_node(applying, 0);
	const struct row_pin *before = state_pin(applying->state,
	    entry->targets[0]);
	const char *router = entry_text(entry, ARGUMENT_VALUE);
	int64_t number = entry_number(entry, ARGUMENT_ID, 0);
	struct row_pin pin = { .former = "" };
	char object[129];

	/* A different node may have joined under the same name. */
	if (node == NULL || node->number != number)
		return refuse(applying, REPLY_NO_NODE, entry->targets[0],
		    node == NULL ? 0 : node->number, number);
	put_text(pin.node, node->name);
	put_text(pin.key, entry_text(entry, ARGUMENT_HASH));
	if (router[0] != '\0' && (strlen(router) != sizeof(pin.key) - 1 ||
	    strcmp(router, pin.key) == 0 ||
	    strlen(node->name) + sizeof(ROUTER_PIN_SUFFIX) > sizeof(pin.node)))
		return refuse(applying, REPLY_BAD_FIELD, "value", 0, 0);
	if (before == NULL || strcmp(before->key, pin.key) != 0) {
		if (before != NULL && router[0] == '\0')
			put_text(pin.former, before->key);
		applying_put(applying, ROW_TABLE_PIN, &pin);
		applying_audit(applying, object_of_node(applying, 0, object),
		    before == NULL ? "" : before->key, pin.key);
	}
	pin_router(applying, node->name, router);
	return applying->acts > 0 ? REPLY_OK : REPLY_UNCHANGED;
}
