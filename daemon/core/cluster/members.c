/*
 * Determines which nodes are Raft members, and may therefore give orders to
 * other nodes.  A non-member node speaks only for itself, even if its root
 * account is compromised.
 *
 * The log lists the members.  The outdated log of a returning node may lack
 * members that were added since.  They prove their membership with the key of
 * the certificate authority, which only members have.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/link_frame.h"
#include "core/cluster/cluster.h"
#include "core/state/shared_marks.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/raft_role.h"

#define CLAIM_BYTES	192

static void
write_claim(const struct cluster *cluster, const char *node,
    const struct hello *about, char claim[CLAIM_BYTES])
{
	str_setf(claim, CLAIM_BYTES, "member %s/%s %" PRIu64 " %016" PRIx64,
	    cluster->identity.cluster, node, about->server, about->epoch);
}

void
cluster_members_prove(struct cluster *cluster)
{
	struct hello *about = &cluster->hello;
	char path[PATH_MAX], claim[CLAIM_BYTES], detail[TLS_DETAIL_BYTES];
	char *hello;
	int error;

	mark_path(cluster->shared, "cluster", path);
	write_claim(cluster, cluster->name, about, claim);
	error = authority_prove(path, claim, about->proof, detail);
	if (error != 0 && error != -ENOENT)
		log_warnx("%s", detail);
	hello = error != 0 || cluster->links == NULL ? NULL :
	    hello_encode(about);
	if (hello != NULL)
		(void)links_greet(cluster->links, hello);
	free(hello);
}

void
cluster_members_meet(struct cluster *cluster, struct peers_node *node)
{
	char path[PATH_MAX], claim[CLAIM_BYTES];

	node->proven = false;
	if (node->about.proof[0] == '\0')
		return;
	mark_path(cluster->shared, "cluster", path);
	write_claim(cluster, node->name, &node->about, claim);
	node->proven = authority_proves(path, claim, node->about.proof);
}

void
cluster_members_doubt(struct cluster *cluster)
{
	size_t i;

	for (i = 0; i < cluster->peers.count; i++)
		cluster_members_meet(cluster, cluster->peers.nodes[i]);
}

const struct cluster_state *
cluster_shared(const struct cluster *cluster)
{
	return shared_current(cluster->shared);
}

const struct row_node *
cluster_node_row(const struct cluster *cluster, const char *name)
{
	const struct cluster_state *state = cluster_shared(cluster);

	return state == NULL ? NULL : state_node(state, name);
}

size_t
cluster_servers(const struct cluster *cluster,
    struct consensus_server servers[CONSENSUS_SERVERS_MAX])
{
	struct consensus *consensus = cluster->shared->consensus;

	return consensus == NULL ? 0 : consensus_servers(consensus, servers,
	    CONSENSUS_SERVERS_MAX);
}

/* Return true if we have a leader and have applied the entries we missed. */
static bool
has_whole_log(const struct cluster *cluster)
{
	struct consensus_status status;

	if (cluster->shared->consensus == NULL)
		return false;
	consensus_status(cluster->shared->consensus, &status);
	return status.leader_id != 0 && status.contact_ms < CLUSTER_LED_MS &&
	    status.applied_index >= status.missed_index;
}

/*
 * Return true if the node's proof with the authority's key is acceptable.  A
 * former member may have kept the key, so the proof counts only if the local
 * log may be outdated, or if the node is from another epoch (see epoch.c).
 * Such a log may also lack recent nominations, so it excludes only the nodes
 * that are explicitly set to plain.
 */
static bool
proves_membership(const struct cluster *cluster, const struct peers_node *node,
    const struct row_node *row)
{
	if (!node->proven || (node->about.epoch == cluster->hello.epoch &&
	    has_whole_log(cluster)))
		return false;
	return row == NULL || row->seat != SEAT_PLAIN;
}

bool
cluster_is_member(const struct cluster *cluster, const struct peers_node *node)
{
	const struct cluster_state *state = cluster_shared(cluster);
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster_servers(cluster, servers);
	const struct row_node *row;

	if (state == NULL)
		return cluster->rosters.current == NULL ||
		    roster_address(cluster->rosters.current,
		    node->name) != NULL;
	/* With an empty log, only nodes in the roster were accepted. */
	if (state_count(state, ROW_TABLE_NODE) == 0)
		return true;
	for (i = 0; i < count; i++)
		if (strcmp(servers[i].address, node->name) == 0)
			return true;
	row = state_node(state, node->name);
	if (row != NULL && row->member != MEMBER_PLAIN)
		return row->seat != SEAT_PLAIN;
	return proves_membership(cluster, node, row);
}

bool
cluster_may_say(const struct cluster *cluster, const struct peers_node *node,
    enum cluster_message type)
{
	switch (type) {
	case MESSAGE_ROLE:
	case MESSAGE_AUTHORITY:
	case MESSAGE_REPLACE_KEY:
	case MESSAGE_REPAIR:
	case MESSAGE_EPOCH:
	case MESSAGE_VIEW:
	case MESSAGE_USUAL:
	case MESSAGE_CLONE:
		return cluster_is_member(cluster, node);
	default:
		return true;
	}
}

bool
cluster_trusts(struct cluster *cluster, const char *name)
{
	const struct cluster_state *state = cluster_shared(cluster);
	const struct peers_node *known = peers_find(&cluster->peers, name);
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster_servers(cluster, servers);
	const struct row_node *node;

	/* Unlike other nodes, a member also has links to non-members. */
	if (state == NULL && cluster->hello.has_log &&
	    cluster->rosters.current == NULL)
		return roster_address(cluster->rosters.saved, name) != NULL;
	if (state == NULL)
		return known != NULL && cluster_is_member(cluster, known);
	node = state_node(state, name);
	if (node == NULL || node->seat == SEAT_PLAIN)
		return false;
	for (i = 0; i < count; i++)
		if (servers[i].raft_role != CONSENSUS_SEAT_SPARE &&
		    strcmp(servers[i].address, name) == 0)
			return true;
	return role_is_sure(state, node, cluster->config->cluster.voters +
	    cluster->config->cluster.standbys);
}
