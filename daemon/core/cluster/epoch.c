/*
 * An epoch identifies the history of the log.  "droverctl cluster recover"
 * starts a new epoch for the surviving nodes.  A node that returns with the
 * old log must abandon it and join again; otherwise two majorities could
 * continue independently.
 *
 * The later epoch decides, based on its own log.  A server in its Raft
 * configuration shares its history and only needs to be told the epoch.  Any
 * other server must abandon its log; the leader orders this immediately, and a
 * follower does so after a delay.  A member does not exchange Raft messages
 * within its own epoch until it has heard from the other members.
 *
 * If a node was removed before it ran a recovery, the nodes that removed it do
 * not treat its epoch as later.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "cluster/link_frame.h"
#include "core/cluster/cluster.h"
#include "core/cluster/previous.h"
#include "core/state/shared_marks.h"
#include "effector/message.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"

/* How long a starting member waits for others, which may have a later epoch. */
#define SETTLE_MS	3000
/*
 * How long a follower waits before it orders an unknown server to abandon its
 * log.  The leader does not wait.
 */
#define DISMISS_WAIT_MS	10000
#define EPOCH_BYTES	(HELLO_RECOVERIES_BYTES + 24)
/* The file that holds the epoch of the last leader, even on a non-member. */
#define LEADER_EPOCH	"cluster/leader.epoch"

/* Parse "EPOCH NUMBER ...", which droverctl also writes. */
static void
read_epoch(const char *text, struct hello *about)
{
	char *recoveries;

	about->epoch = strtoull(text, &recoveries, 16);
	recoveries += strspn(recoveries, " ");
	str_fmt(about->recoveries, sizeof(about->recoveries), "%.*s",
	    (int)strcspn(recoveries, "\n"), recoveries);
}

static void
write_epoch(const struct hello *about, char text[EPOCH_BYTES])
{
	str_setf(text, EPOCH_BYTES, "%016" PRIx64 "%s%s", about->epoch,
	    about->recoveries[0] != '\0' ? " " : "", about->recoveries);
}

void
cluster_epoch_load(struct cluster *cluster)
{
	char text[EPOCH_BYTES];

	if (mark_read(cluster->shared, MARK_EPOCH, text, sizeof(text)) == 0)
		read_epoch(text, &cluster->hello);
	cluster->obeyed.known = mark_read(cluster->shared, LEADER_EPOCH, text,
	    sizeof(text)) == 0;
	if (cluster->obeyed.known)
		cluster->obeyed.epoch = strtoull(text, NULL, 16);
}

static bool
save_epoch(const struct cluster *cluster, const struct hello *about)
{
	char text[EPOCH_BYTES + 1];

	write_epoch(about, text);
	str_add(text, sizeof(text), "\n");
	return mark_write(cluster->shared, MARK_EPOCH, text) == 0;
}

static int64_t
parse_number(const char **list)
{
	char *end;
	int64_t number = strtoll(*list, &end, 10);

	*list = end;
	return number;
}

/*
 * Return true if the first recovery that this log does not know was run by a
 * node that has been removed here.  Such a recovery applies only to that node.
 */
static bool
is_foreign(const struct cluster *cluster, const struct hello *other)
{
	const struct shared *shared = cluster->shared;
	const struct cluster_state *state = shared_current(shared);
	const char *own = cluster->hello.recoveries, *list = other->recoveries;
	const struct row_node *row;
	int64_t number;

	do
		number = parse_number(&list);
	while (number != 0 && number == parse_number(&own));
	/*
	 * A node number of 0 means that none was reported.  A number above the
	 * applied index may belong to a node that has joined since.
	 */
	if (state == NULL || number == 0 || number > shared_applied(shared))
		return false;
	STATE_EACH(row, state, NODE)
		if (row->number == number)
			return false;
	return true;
}

/*
 * Abandon the log in favor of a later epoch.  Keep the authority's key,
 * because the other nodes may have lost it.  Wait until the log is open,
 * because only the log shows which nodes were removed.
 */
static void
yield_to_epoch(struct cluster *cluster, const char *name,
    const struct hello *later)
{
	if (cluster->restart_pending ||
	    cluster->shared->phase == SHARED_OPENING)
		return;
	log_warnx("%s has the recovered cluster log; abandoning the local log",
	    name);
	if (mark_set(cluster->shared, MARK_YIELDED) == 0 &&
	    roles_abandon_log(cluster))
		(void)save_epoch(cluster, later);
}

static bool
is_in_configuration(const struct cluster *cluster,
    const struct peers_node *node)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster_servers(cluster, servers);

	for (i = 0; i < count; i++)
		if (servers[i].id == node->about.server)
			return true;
	return false;
}

/*
 * Return a negative value if the node's log is from an earlier epoch, a
 * positive value if it is from a later one, and otherwise 0.
 */
static int
compare_epochs(const struct cluster *cluster, const struct peers_node *node)
{
	const struct hello *own = &cluster->hello, *other = &node->about;

	if (!own->has_log || !other->has_log || other->epoch == own->epoch ||
	    !cluster_is_member(cluster, node))
		return 0;
	return other->epoch > own->epoch && !is_foreign(cluster, other) ? 1 :
	    -1;
}

bool
cluster_epoch_is_later(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	return node != NULL && node->linked && node->about.has_log &&
	    node->about.epoch > cluster->hello.epoch;
}

bool
cluster_epoch_is_awaited(const struct cluster *cluster,
    const struct peers_node *node)
{
	return cluster->hello.epoch != 0 &&
	    cluster->hello.epoch == node->about.epoch;
}

bool
cluster_epoch_follow(struct cluster *cluster, const struct peers_node *node)
{
	return save_epoch(cluster, &node->about);
}

/* A follower may not have learned yet that the node was added, so it waits. */
static bool
may_dismiss(const struct cluster *cluster, struct peers_node *node)
{
	int64_t now_ms = (int64_t)uv_now(cluster->loop);

	if (node->unknown_since_ms == 0 || cluster->leader[0] == '\0')
		node->unknown_since_ms = now_ms;
	return shared_leads(cluster->shared) ||
	    now_ms - node->unknown_since_ms >= DISMISS_WAIT_MS;
}

static void
send_verdict(struct cluster *cluster, struct peers_node *node)
{
	if (is_in_configuration(cluster, node))
		(void)previous_send(links_send, cluster, node->name,
		    MESSAGE_EPOCH, "");
	else if (may_dismiss(cluster, node))
		roles_dismiss_node(cluster, node->name);
}

/* Warn once about a node that may have followed a removed node's recovery. */
static void
warn_foreign_epoch(struct peers_node *node)
{
	if (!node->epoch_conflict_logged)
		log_warnx("%s has the log of a removed node and asked this "
		    "node to abandon its log; keeping the local log; remove %s "
		    "and join it again", node->name, node->name);
	node->epoch_conflict_logged = true;
}

void
cluster_epoch_receive(struct cluster *cluster, const struct peers_node *node)
{
	if (compare_epochs(cluster, node) > 0 &&
	    save_epoch(cluster, &node->about))
		cluster_restart_core(cluster,
		    "adopting the epoch of the recovered cluster");
}

bool
cluster_epoch_screen_command(struct cluster *cluster, struct peers_node *node,
    const char *word)
{
	int order = compare_epochs(cluster, node);

	if (order > 0 && strcmp(word, "none") == 0)
		yield_to_epoch(cluster, node->name, &node->about);
	else if (order < 0 && strcmp(word, "none") == 0 &&
	    cluster_epoch_is_later(cluster, node->name))
		warn_foreign_epoch(node);
	return order > 0 || (order < 0 && !is_in_configuration(cluster, node));
}

/* Check whether the node refused the link because a later epoch removed us. */
static void
check_refusal(struct cluster *cluster, const struct peers_node *node)
{
	struct hello later = { .epoch = node->refusal.epoch };

	if (node->refusal.code != LINK_REASON_REMOVED || node->linked ||
	    !cluster->hello.has_log || !cluster_is_member(cluster, node))
		return;
	str_set(later.recoveries, sizeof(later.recoveries),
	    node->refusal.recoveries);
	if (later.epoch > cluster->hello.epoch && !is_foreign(cluster, &later))
		yield_to_epoch(cluster, node->name, &later);
}

/* Older versions saved only the epoch, so copy the recoveries from a peer. */
static void
learn_recoveries(struct cluster *cluster, const struct peers_node *node)
{
	struct hello *own = &cluster->hello;

	if (own->recoveries[0] != '\0' || node->about.recoveries[0] == '\0' ||
	    own->epoch == 0 || node->about.epoch != own->epoch ||
	    !own->has_log || !node->about.has_log ||
	    !cluster_is_member(cluster, node))
		return;
	memcpy(own->recoveries, node->about.recoveries,
	    sizeof(own->recoveries));
	(void)save_epoch(cluster, own);
}

/* Return the roster that the leader built in office, and its epoch, or NULL. */
static const json_t *
find_leader_roster(const struct cluster *cluster, uint64_t *epoch)
{
	const struct peers_node *node = peers_find(&cluster->peers,
	    cluster->leader);

	if (cluster->rosters.from_log &&
	    strcmp(cluster->leader, cluster->name) == 0) {
		*epoch = cluster->hello.epoch;
		return cluster->rosters.current;
	}
	if (node == NULL || !node->linked ||
	    strcmp(roster_leader(node->roster), node->name) != 0)
		return NULL;
	*epoch = node->about.epoch;
	return node->roster;
}

/*
 * Fencing tokens are log indexes, so a log that was recovered while it lagged
 * uses some of them again.  The index of the leader's roster is no lower than
 * the entries that the two logs share, so their steps are still remembered.
 */
void
cluster_epoch_check_leader(struct cluster *cluster)
{
	struct cluster_obeyed before = cluster->obeyed;
	uint64_t epoch = 0;
	const json_t *roster = find_leader_roster(cluster, &epoch);
	char text[32];
	int error;

	if (roster == NULL || (before.known && before.epoch == epoch) ||
	    !cluster_roster_is_sure(cluster))
		return;
	cluster->obeyed = (struct cluster_obeyed){ epoch, true };
	/* Save the epoch first, as a second rewind would forget valid steps. */
	str_setf(text, sizeof(text), "%016" PRIx64 "\n", epoch);
	error = mark_write(cluster->shared, LEADER_EPOCH, text);
	str_setf(text, sizeof(text), "%" PRId64 "\n", roster_index(roster));
	if (error == 0 && before.known)
		error = mark_write(cluster->shared, JOURNAL_REWIND, text);
	if (error != 0)
		log_warnx("cannot record the epoch of the leader: %s",
		    strerror(-error));
}

void
cluster_epoch_poll(struct cluster *cluster)
{
	struct peers_node *node;

	cluster_epoch_check_leader(cluster);
	if (cluster->settling.started_ms == 0)
		cluster->settling.started_ms = uv_now(cluster->loop);
	PEERS_EACH(node, &cluster->peers) {
		if (node->linked && compare_epochs(cluster, node) < 0)
			send_verdict(cluster, node);
		check_refusal(cluster, node);
		if (node->linked)
			learn_recoveries(cluster, node);
	}
}

static bool
has_met_all(const struct cluster *cluster)
{
	const struct peers_node *node;
	const json_t *member;
	const char *name;
	bool met = true;
	size_t i;

	json_array_foreach(json_object_get(cluster->rosters.current, "members"),
	    i, member) {
		name = json_get_string(member, "name");
		if (name == NULL || strcmp(name, cluster->name) == 0)
			continue;
		node = peers_find(&cluster->peers, name);
		met = met && node != NULL &&
		    (node->linked || node->failed[0] != '\0');
	}
	return met;
}

bool
cluster_is_settled(struct cluster *cluster)
{
	if (!cluster->settling.done)
		cluster->settling.done = has_met_all(cluster) ||
		    (cluster->settling.started_ms != 0 &&
		    uv_now(cluster->loop) >=
		    cluster->settling.started_ms + SETTLE_MS);
	return cluster->settling.done;
}

/* Return true if a linked node of a later epoch may make us drop the log. */
static bool
is_in_doubt(const struct cluster *cluster)
{
	size_t i;

	for (i = 0; i < cluster->peers.count; i++)
		if (cluster->peers.nodes[i]->linked &&
		    compare_epochs(cluster, cluster->peers.nodes[i]) > 0)
			return true;
	return false;
}

bool
cluster_epoch_shares(struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);
	int order = node == NULL ? 0 : compare_epochs(cluster, node);

	if (node == NULL)
		return false;
	/* The node with the later epoch decides whether to accept the other. */
	if (order != 0)
		return order > 0 || is_in_configuration(cluster, node);
	return cluster_is_settled(cluster) && !is_in_doubt(cluster);
}
