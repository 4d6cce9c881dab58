/*
 * Reports changes of the leader, and the absence of a leader.  Without a
 * leader, the shared state cannot be changed.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <drover/rows.h>

#include "core/cluster/cluster.h"
#include "core/publish/publish.h"
#include "core/publish/row_text.h"
#include "detect/fault.h"
#include "lib/clock.h"
#include "lib/clock_step.h"
#include "lib/str.h"
#include "rules/fault.h"

/* An election takes a second or two, and may fail once. */
#define NO_LEADER_MS	10000

static void
count_voters(const struct cluster *cluster, int *heard, int *voters)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster_servers(cluster, servers);
	const struct peers_node *node;

	*heard = *voters = 0;
	for (i = 0; i < count; i++) {
		if (servers[i].raft_role != CONSENSUS_SEAT_VOTER)
			continue;
		node = peers_find(&cluster->peers, servers[i].address);
		(*voters)++;
		*heard += node != NULL ? node->linked :
		    strcmp(servers[i].address, cluster->name) == 0;
	}
}

/* Count the voters, and those that are connected; 0 if they are not known. */
static void
cluster_count_voters(const struct cluster *cluster, int *reachable, int *voters)
{
	const struct table_image *nodes = publisher_table(cluster->publisher,
	    DROVER_TABLE_NODE);
	const struct drover_node_row *row;
	const struct peers_node *node;

	count_voters(cluster, reachable, voters);
	if (*voters > 0)
		return;
	/* A node without the log relies on the last report from a member. */
	TABLE_IMAGE_EACH(row, nodes) {
		if (row->role != DROVER_MEMBER_KIND_VOTER)
			continue;
		node = peers_find(&cluster->peers, row->name);
		(*voters)++;
		*reachable += node != NULL && node->linked;
	}
}

static void
set_leaderless(struct cluster *cluster)
{
	cluster->leadership.lost = true;
	cluster->leadership.lost_wall_ms = (int64_t)time(NULL) * 1000 -
	    ((int64_t)uv_now(cluster->loop) - cluster->leadership.seen_ms);
}

/* Return the error of the first failed link, or "" if there is none. */
static const char *
find_link_error(const struct cluster *cluster)
{
	const struct peers_node *node;

	PEERS_EACH(node, &cluster->peers)
		if (!node->linked && node->failed[0] != '\0')
			return node->failed;
	return "";
}

static bool
has_full_disk(const struct cluster *cluster, const char *name)
{
	const struct table_image *members = publisher_table(cluster->publisher,
	    DROVER_TABLE_MEMBER);
	const struct drover_member_row *row;

	TABLE_IMAGE_EACH(row, members)
		if (strcmp(row->name, name) == 0)
			return row->disk_full;
	return false;
}

/* Return why another voter takes no part, or NULL if it seems to. */
static const char *
explain_absence(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	if (node == NULL)
		return "does not respond";
	if (node->linked && has_full_disk(cluster, name))
		return "has a full disk";
	if (node->linked && (node->suspicion < 0 ||
	    node->found == DROVER_NODE_STATE_UP))
		return NULL;
	return node->absence.kind == ABSENCE_STOPPED ? "was shut down" :
	    "does not respond";
}

void
quorum_describe_missing(const struct cluster *cluster, char text[128])
{
	const struct table_image *nodes = publisher_table(cluster->publisher,
	    DROVER_TABLE_NODE);
	const struct drover_node_row *row;
	int reachable, voters;
	const char *why;

	text[0] = '\0';
	cluster_count_voters(cluster, &reachable, &voters);
	TABLE_IMAGE_EACH(row, nodes)
		if (row->role == DROVER_MEMBER_KIND_VOTER &&
		    strcmp(row->name, cluster->name) != 0 &&
		    (why = explain_absence(cluster, row->name)) != NULL)
			str_add(text, 128, "%s%s%s %s",
			    text[0] != '\0' ? ", " : "", row->name,
			    voters == 1 ? ", the only voter," : "", why);
}

static void
describe_quorum(const struct cluster *cluster, char text[257])
{
	const char *why = find_link_error(cluster);
	char missing[128];
	int heard, voters;

	quorum_describe_missing(cluster, missing);
	count_voters(cluster, &heard, &voters);
	/* The voters are unknown unless the log is running. */
	if (voters == 0)
		str_fmt(text, 257, "no member reachable%s%s",
		    why[0] != '\0' ? ": " : "", CLIP(why, 90));
	else
		str_fmt(text, 257,
		    "%d of %d voters reachable, %d needed%s%s", heard,
		    voters, voters / 2 + 1, why[0] != '\0' ? ": " : "",
		    CLIP(why, 70));
	if (missing[0] != '\0')
		str_add(text, 257, "; %s", missing);
}

void
cluster_leaderless(const struct cluster *cluster, int64_t *since_ms,
    char text[257])
{
	int reachable, voters;

	*since_ms = 0;
	if (!cluster->leadership.lost || cluster->leadership.removed)
		return;
	cluster_count_voters(cluster, &reachable, &voters);
	quorum_describe_missing(cluster, text);
	if (voters != 1 || text[0] == '\0')
		describe_quorum(cluster, text);
	*since_ms = (int64_t)time(NULL) * 1000 - ((int64_t)uv_now(
	    cluster->loop) - cluster->leadership.seen_ms);
}

static void
report_no_leader(struct cluster *cluster)
{
	char object[80], text[257];

	describe_quorum(cluster, text);
	str_fmt(object, sizeof(object), "cluster/%s",
	    CLIP(cluster->identity.cluster, 64));
	event_emit(cluster->applied_sink, EVENT_LEADER_NONE, object, "%s",
	    text);
	cluster->leadership.reported[0] = '\0';
	set_leaderless(cluster);
}

static void
report_leader(struct cluster *cluster)
{
	char object[80];

	str_fmt(object, sizeof(object), "node/%s", CLIP(cluster->leader, 64));
	if (cluster->leadership.reported[0] != '\0' || cluster->leadership.lost)
		event_emit(cluster->applied_sink, EVENT_LEADER_CHANGE,
		    object, "elected leader (previous: %s)",
		    cluster->leadership.reported[0] != '\0' ?
		    cluster->leadership.reported : "none");
	memcpy(cluster->leadership.reported, cluster->leader,
	    sizeof(cluster->leadership.reported));
	cluster->leadership.lost = false;
}

static void
report_cut_off(struct cluster *cluster)
{
	const char *why = find_link_error(cluster);

	set_leaderless(cluster);
	/* A removal has already been reported. */
	if (!cluster->leadership.removed)
		event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
		    "node/cluster", "no member reachable%s%s",
		    why[0] != '\0' ? ": " : "", CLIP(why, 90));
}

/* A node without the log is cut off if no member supplies the view. */
static void
check_member_contact(struct cluster *cluster, int64_t now_ms)
{
	if (cluster->views.supplier[0] != '\0') {
		cluster->leadership.seen_ms = now_ms;
		cluster->leadership.lost = false;
	} else if (!cluster->leadership.lost &&
	    now_ms - cluster->leadership.seen_ms >= NO_LEADER_MS) {
		report_cut_off(cluster);
	}
}

bool
cluster_is_removed(struct cluster *cluster, char line[CLUSTER_REMOVAL_BYTES])
{
	const struct peers_node *node;
	size_t i, linked = 0, refused = 0;

	if (cluster->hello.clone) {
		str_fmt(line, CLUSTER_REMOVAL_BYTES, "this host is a clone of "
		    "%s; run \"droverd join --name NAME\"",
		    CLIP(cluster->name, 40));
		return true;
	}
	PEERS_EACH(node, &cluster->peers)
		refused += node->refusal.code == LINK_REASON_REMOVED &&
		    cluster_is_member(cluster, node);
	for (i = 0; refused > 0 && i < cluster->peers.count; i++) {
		node = cluster->peers.nodes[i];
		linked += node->linked && cluster_is_member(cluster, node);
	}
	/* A member that refuses the link may itself have been removed. */
	if (refused <= linked || !cluster_is_settled(cluster))
		return false;
	str_fmt(line, CLUSTER_REMOVAL_BYTES, "%s was removed from the "
	    "cluster; run \"droverd join\" to rejoin", CLIP(cluster->name, 64));
	return true;
}

static void
check_removal(struct cluster *cluster)
{
	char line[CLUSTER_REMOVAL_BYTES];
	bool removed = cluster_is_removed(cluster, line);

	if (removed && !cluster->leadership.removed)
		event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
		    "node/cluster", "%s", line);
	cluster->leadership.removed = removed;
}

void
cluster_leader_poll(struct cluster *cluster)
{
	const struct cluster_state *state = cluster_shared(cluster);
	int64_t now_ms = (int64_t)uv_now(cluster->loop);

	check_removal(cluster);
	if (state == NULL) {
		check_member_contact(cluster, now_ms);
		return;
	}
	/* A node with an empty log is still waiting for its first entries. */
	if (state_count(state, ROW_TABLE_NODE) == 0)
		return;
	if (cluster->leader[0] != '\0') {
		cluster->leadership.seen_ms = now_ms;
		if (strcmp(cluster->leader, cluster->leadership.reported) != 0)
			report_leader(cluster);
	} else if (!cluster->leadership.lost &&
	    now_ms - cluster->leadership.seen_ms >= NO_LEADER_MS) {
		report_no_leader(cluster);
	}
}

bool
quorum_fault_get(const struct cluster *cluster, struct row_fault *fault)
{
	return cluster->leadership.lost && !cluster->leadership.removed &&
	    quorum_fault_build(cluster, clock_step_rebase_ms(
	    cluster->leadership.lost_wall_ms, clock_ms(CLOCK_REALTIME),
	    (int64_t)uv_now(cluster->loop) - cluster->leadership.seen_ms),
	    fault);
}

bool
quorum_fault_build(const struct cluster *cluster, int64_t since_ms,
    struct row_fault *fault)
{
	const struct fault_kind *kind = fault_kind_find(FAULT_QUORUM_LOST);
	int reachable, voters;
	char missing[128];

	cluster_count_voters(cluster, &reachable, &voters);
	/* With a majority, an election is all that is needed. */
	if (reachable > voters / 2)
		return false;
	*fault = (struct row_fault){ .id = QUORUM_FAULT_ID,
		.class = kind->number, .target = "cluster",
		.state = FAULT_STATE_OPEN, .severity = kind->severity,
		.confidence_ppm = 1000000, .revision = 1,
		.first_wall_ms = since_ms };
	quorum_describe_missing(cluster, missing);
	COPY(fault->node, cluster->name);
	if (voters == 0)
		str_fmt(fault->text, sizeof(fault->text), "quorum lost: no "
		    "voter is reachable from %s; see %s(7)", fault->node,
		    kind->page);
	else
		str_fmt(fault->text, sizeof(fault->text), "quorum lost: %d of "
		    "%d voters are reachable from %s, %d needed%s%s; see "
		    "%s(7)", reachable, voters, fault->node, voters / 2 + 1,
		    missing[0] != '\0' ? "; " : "", missing, kind->page);
	return true;
}
