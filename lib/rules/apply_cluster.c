/* Rules for creating a cluster and for its invitations. */
#include <inttypes.h>

#include "lib/str.h"
#include "rules/applying.h"
#include "rules/eviction.h"

/* Create the cluster, and assign the leader its node number. */
int
apply_cluster_init(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct entry_fact *is_leader = entry_fact(entry, FACT_LEADS,
	    NULL);
	const struct row_node *before = is_leader == NULL ||
	    is_leader->value == 0 ?
	    NULL : state_node(applying->state, is_leader->subject);
	const struct row_cluster *other = state_cluster(applying->state);
	struct row_cluster cluster = { .made_ms = applying->now_ms,
		.made_wall_ms = entry->wall_ms };
	struct row_node node;
	char new[1025];

	if (other != NULL)
		return refuse(applying, REPLY_EXISTS, other->name, 0, 0);
	if (before == NULL)
		return refuse(applying, REPLY_NOT_MEASURED,
		    applying_words(applying, "who leads", "leader"), 0, 0);
	put_text(cluster.name, entry->targets[0]);
	put_text(cluster.who, entry->caller.name);
	node = *before;
	node.number = applying->index;
	str_setf(new, sizeof(new), applying_words(applying,
	    "begun with %s, number %" PRId64,
	    "created with %s as node number %" PRId64), node.name, node.number);
	applying_put(applying, ROW_TABLE_CLUSTER, &cluster);
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_auditf(applying, "", new, "cluster/%s", cluster.name);
	return REPLY_OK;
}

/* Only audit the request, because keys are not part of the shared state. */
int
apply_cluster_rekey(struct applying *applying)
{
	const struct row_cluster *cluster = state_cluster(applying->state);

	if (cluster == NULL)
		return refuse(applying, REPLY_NO_CLUSTER, "", 0, 0);
	applying_auditf(applying, "", applying_words(applying,
	    "another authority was asked for",
	    "a new certificate authority was requested"), "cluster/%s",
	    cluster->name);
	return REPLY_OK;
}

/* Only audit the request, because Raft itself tracks the leader. */
int
apply_cluster_transfer(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	char object[129] = "cluster";

	if (entry->target_count > 0 && find_node(applying, 0) == NULL)
		return refuse(applying, REPLY_NO_NODE, entry->targets[0], 0, 0);
	if (entry->target_count > 0)
		(void)object_of_node(applying, 0, object);
	applying_audit(applying, object, "", entry->target_count > 0 ?
	    applying_words(applying, "it was asked to lead",
	    "leadership transfer to this node was requested") :
	    applying_words(applying, "another node was asked to lead",
	    "leadership transfer was requested"));
	return REPLY_OK;
}

static void
describe_invitation(const struct row_invitation *invitation, char object[129],
    char text[1025])
{
	str_setf(object, 129, "invitation/%s", invitation->id);
	str_setf(text, 1025, "for %" PRId64 " node%s%s", invitation->uses,
	    invitation->uses == 1 ? "" : "s",
	    invitation->seat == SEAT_PLAIN ? ", never a voter" : "");
}

static int
check_invitation(struct applying *applying,
    const struct row_invitation *invitation)
{
	int64_t span_ms = invitation->expires_ms - applying->now_ms;

	if (state_cluster(applying->state) == NULL)
		return refuse(applying, REPLY_NO_CLUSTER, "", 0, 0);
	if (!digest_text_is_valid(invitation->hash))
		return refuse(applying, REPLY_BAD_FIELD, "hash", 0, 0);
	if (invitation->uses == 0)
		return refuse(applying, REPLY_BAD_FIELD, "uses", 0, 1);
	/*
	 * An invitation cannot designate Raft members; each node must be
	 * designated individually.
	 */
	if (invitation->seat == SEAT_MEMBER)
		return refuse(applying, REPLY_BAD_FIELD, "seat", 0, 0);
	if (state_invitation(applying->state, invitation->id) != NULL)
		return refuse(applying, REPLY_EXISTS, invitation->id, 0, 0);
	if (span_ms <= 0 || span_ms > RULES_INVITATION_MS)
		return refuse(applying, REPLY_BAD_TIME, "expires",
		    invitation->expires_ms, applying->now_ms);
	return REPLY_OK;
}

/* Remove the oldest invitation that is used up.  Returns false if none is. */
static bool
evict_invitation(struct applying *applying)
{
	const struct row_invitation *one, *oldest = NULL;

	STATE_EACH(one, applying->state, INVITATION)
		if (one->uses == 0 &&
		    (oldest == NULL || one->made_ms < oldest->made_ms))
			oldest = one;
	if (oldest == NULL || !eviction_is_enabled(applying->state))
		return false;
	applying_delete(applying, ROW_TABLE_INVITATION, oldest);
	return true;
}

int
apply_invitation_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	struct row_invitation invitation = { .made_ms = applying->now_ms,
		.made_wall_ms = entry->wall_ms };
	char object[129], text[1025];
	int reply;

	put_text(invitation.id, entry->targets[0]);
	put_text(invitation.hash, entry_text(entry, ARGUMENT_HASH));
	put_text(invitation.who, entry->caller.name);
	invitation.seat = entry_number(entry, ARGUMENT_SEAT, SEAT_AUTO);
	invitation.uses = entry_number(entry, ARGUMENT_USES, 1);
	invitation.expires_ms = entry_number(entry, ARGUMENT_EXPIRES_MS, 0);
	invitation.expires_wall_ms = entry_number(entry,
	    ARGUMENT_EXPIRES_WALL_MS, 0);
	reply = check_invitation(applying, &invitation);
	if (reply != REPLY_OK)
		return reply;
	/* If the table is full, removing expired invitations may free a row. */
	reply = check_room(applying, ROW_TABLE_INVITATION,
	    RULES_INVITATIONS_MAX);
	applying_expire(applying, ROW_TABLE_INVITATION,
	    offsetof(struct row_invitation, expires_ms));
	if (reply != REPLY_OK && applying->changes->count == 0 &&
	    !evict_invitation(applying))
		return reply;
	describe_invitation(&invitation, object, text);
	applying_put(applying, ROW_TABLE_INVITATION, &invitation);
	applying_audit(applying, object, "", text);
	return refuse(applying, REPLY_OK, "", 0, 0);
}

int
apply_invitation_revoke(struct applying *applying)
{
	const char *id = applying->entry->targets[0];
	const struct row_invitation *invitation = state_invitation(
	    applying->state, id);
	char object[129], old[1025];

	if (invitation == NULL)
		return refuse(applying, REPLY_NO_INVITATION, id, 0, 0);
	describe_invitation(invitation, object, old);
	applying_delete(applying, ROW_TABLE_INVITATION, invitation);
	applying_audit(applying, object, old, "");
	return REPLY_OK;
}
