/*
 * The roster lists the Raft members and their addresses.  Members derive it
 * from the shared state and send it to non-member nodes.  Every node saves it
 * for the next start.
 *
 * A non-member node contacts the members that it knew when it stopped.  One of
 * them may since have been removed, and may be running with its old log or as
 * a cluster of its own.  A single node therefore cannot make the others be
 * forgotten.  Of two rosters, the one reported by more of the saved members is
 * used, and it is saved once a majority of them report it.  Until then, the
 * saved members are dialed and accepted too.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "cluster/link_frame.h"
#include "core/cluster/cluster.h"
#include "core/state/shared_marks.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"

#define ROSTER		"cluster/roster.json"
#define ROSTER_BYTES	16384
#define DEFAULT_PORT	"7433"
/* Interval at which discovered addresses are refreshed. */
#define DISCOVER_MS	5000
/* Delay before a failed write of the roster is repeated. */
#define REWRITE_MS	30000
/*
 * Most saved members may be gone permanently.  A roster is therefore also
 * saved after none of them has disputed it for this long.
 */
#define UNOPPOSED_MS	3600000
/* For this long, an unconfirmed roster is shown, but its leader is ignored. */
#define UNSURE_MS	600000

_Static_assert(LINKS_ADDRESSES_MAX >= 2 + FINDER_ADDRESSES_MAX,
    "every seed must be dialed, after a member's two known addresses");

void
cluster_discover(struct cluster *cluster)
{
	const char *port = strrchr(cluster->config->cluster.listen, ':');
	struct discovery_options options = {
		.finder = { .seeds = cluster->config->cluster.seeds,
		    .port = port == NULL ? DEFAULT_PORT : port + 1,
		    .stun = cluster->config->cluster.stun },
		.lan = cluster->config->cluster.lan,
		.cluster = cluster->identity.cluster, .node = cluster->name,
		.port = port == NULL ? 0 :
		    (unsigned int)strtoul(port + 1, NULL, 10) };
	int error;

	if (options.finder.seeds[0] == '\0' && options.finder.stun[0] ==
	    '\0' && !options.lan)
		return;
	error = discovery_start(&cluster->rosters.discovery, cluster->loop,
	    &options);
	if (error != 0)
		log_warnx("cannot start discovery (cluster.seeds, "
		    "cluster.stun): %s", strerror(-error));
}

/* Dial a member at its announced addresses first, then at discovered ones. */
static void
dial_member(struct cluster *cluster, const char *name)
{
	const json_t *const rosters[] = { cluster->rosters.current,
	    cluster->rosters.saved };
	char found[LINKS_ADDRESSES_MAX][ADDRESS_BYTES];
	const char *addresses[LINKS_ADDRESSES_MAX], *address;
	size_t i, count = 0, more = 0;

	if (strcmp(name, cluster->name) == 0)
		return;
	for (i = 0; i < 2; i++) {
		address = roster_address(rosters[i], name);
		if (address != NULL && address_is_valid(address) &&
		    (count == 0 || strcmp(address, addresses[0]) != 0))
			addresses[count++] = address;
	}
	if (cluster->rosters.discovery != NULL)
		more = discovery_addresses(cluster->rosters.discovery, name,
		    found, LINKS_ADDRESSES_MAX - count);
	for (i = 0; i < more; i++)
		addresses[count++] = found[i];
	if (count > 0 && links_want(cluster->links, name, addresses,
	    count) != 0)
		log_warnx("cannot dial %s at %s", name, addresses[0]);
}

static void
dial_members(struct cluster *cluster, const json_t *roster)
{
	const json_t *member;
	const char *name;
	size_t i;

	json_array_foreach(json_object_get(roster, "members"), i, member) {
		name = json_get_string(member, "name");
		if (name != NULL)
			dial_member(cluster, name);
	}
}

/*
 * Stop dialing former members.  A non-member node links only to members, so it
 * also closes its links to them.
 */
static void
drop_former_members(struct cluster *cluster)
{
	const struct peers_node *node;

	PEERS_EACH(node, &cluster->peers) {
		if (roster_address(cluster->rosters.current,
		    node->name) != NULL ||
		    roster_address(cluster->rosters.saved, node->name) != NULL)
			continue;
		links_unwant(cluster->links, node->name);
		if (!cluster->hello.has_log && node->linked)
			links_drop(cluster->links, node->name,
			    "no longer a Raft member");
	}
}

static void
update_links(struct cluster *cluster)
{
	dial_members(cluster, cluster->rosters.current);
	dial_members(cluster, cluster->rosters.saved);
	drop_former_members(cluster);
}

static void
set_leader(struct cluster *cluster, const char *name)
{
	if (str_copy(cluster->leader, sizeof(cluster->leader), name) != 0)
		log_warnx("ignoring the leader \"%s...\": its name is too long",
		    CLIP(name, 32));
}

/* Make this the current roster.  Takes ownership of text. */
static void
use_roster(struct cluster *cluster, char *text)
{
	json_t *roster = text == NULL ? NULL : roster_read(text);

	if (roster == NULL) {
		free(text);
		return;
	}
	if (!roster_agrees(roster, cluster->rosters.current))
		cluster->rosters.unopposed_ms = uv_now(cluster->loop);
	free(cluster->rosters.text);
	cluster->rosters.text = text;
	json_decref(cluster->rosters.current);
	cluster->rosters.current = roster;
	set_leader(cluster, roster_leader(roster));
}

static void
write_saved_roster(struct cluster *cluster)
{
	char *text = json_dumps(cluster->rosters.saved, JSON_COMPACT);
	int error = text == NULL ? -ENOMEM :
	    mark_write(cluster->shared, ROSTER, text);

	free(text);
	if (error != 0 && cluster->rosters.rewrite_ms == 0)
		log_warnx("cannot write %s: %s", ROSTER, strerror(-error));
	cluster->rosters.rewrite_ms = error == 0 ? 0 :
	    uv_now(cluster->loop) + REWRITE_MS;
}

/* The roster counts as saved at once, so a full disk does not affect trust. */
static void
save_roster(struct cluster *cluster)
{
	if (json_equal(cluster->rosters.saved, cluster->rosters.current))
		return;
	json_decref(cluster->rosters.saved);
	cluster->rosters.saved = json_incref(cluster->rosters.current);
	write_saved_roster(cluster);
}

void
cluster_roster_load(struct cluster *cluster)
{
	char text[ROSTER_BYTES];

	if (mark_read(cluster->shared, ROSTER, text, sizeof(text)) != 0)
		return;
	use_roster(cluster, strdup(text));
	cluster->rosters.saved = json_incref(cluster->rosters.current);
	/* Index 0 marks the roster received on joining, which is trusted. */
	if (roster_index(cluster->rosters.current) == 0)
		cluster->rosters.new_until_ms =
		    uv_now(cluster->loop) + UNSURE_MS;
	update_links(cluster);
}

void
cluster_roster_free(struct cluster *cluster)
{
	free(cluster->rosters.text);
	json_decref(cluster->rosters.current);
	json_decref(cluster->rosters.saved);
}

/* Return true for a saved member, but not for another node of its name. */
static bool
is_saved_member(const struct cluster *cluster, const struct peers_node *node)
{
	struct identity identity;

	if (cluster->rosters.saved == NULL)
		return true;
	return links_identity(cluster->links, node->name, &identity) == 0 &&
	    roster_has(cluster->rosters.saved, &identity, false);
}

/* Count the saved members that report the same set of members as roster. */
static size_t
count_supporters(const struct cluster *cluster, const json_t *roster)
{
	const struct peers_node *node;
	size_t count = 0;

	PEERS_EACH(node, &cluster->peers)
		count += node->linked && node->roster != NULL &&
		    roster_agrees(node->roster, roster) &&
		    is_saved_member(cluster, node);
	return count;
}

/* A former member has itself in the saved roster, but reports no roster. */
static bool
is_majority(const struct cluster *cluster, size_t tellers)
{
	size_t others = roster_count(cluster->rosters.saved);

	if (roster_address(cluster->rosters.saved, cluster->name) != NULL)
		others--;
	return 2 * tellers > others;
}

/*
 * Return true if the node's roster should replace the current one.  A member
 * that is still replaying its log has an outdated roster.  The leader's roster
 * wins even with a lower index, which can result from restoring a backup.
 */
static bool
is_better_roster(const struct cluster *cluster, const struct peers_node *node)
{
	size_t now = count_supporters(cluster, cluster->rosters.current);
	size_t then = count_supporters(cluster, node->roster);

	if (!roster_agrees(node->roster, cluster->rosters.current) &&
	    now != then &&
	    (now > 0 || is_majority(cluster, then)))
		return then > now;
	return roster_index(node->roster) >=
	    roster_index(cluster->rosters.current) ||
	    strcmp(roster_leader(node->roster), node->name) == 0;
}

void
cluster_hear_roster(struct cluster *cluster, struct peers_node *node,
    const char *text)
{
	json_t *roster = roster_read(text);

	if (roster == NULL)
		return;
	json_decref(node->roster);
	node->roster = roster;
	/* A member derives the roster from its own log. */
	if (cluster_shared(cluster) != NULL)
		return;
	if (is_better_roster(cluster, node))
		use_roster(cluster, json_dumps(roster, JSON_COMPACT));
	if (is_majority(cluster,
	    count_supporters(cluster, cluster->rosters.current)))
		save_roster(cluster);
	update_links(cluster);
}

static bool
is_unopposed(const struct cluster *cluster, uint64_t span_ms)
{
	return uv_now(cluster->loop) - cluster->rosters.unopposed_ms >= span_ms;
}

/*
 * Reconsider the roster, because the nodes that reported it may be gone, and a
 * different one may have been received earlier.
 */
static void
review_roster(struct cluster *cluster)
{
	const struct peers_node *node, *news = NULL;
	bool told = false, opposed = false;

	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || node->roster == NULL)
			continue;
		if (roster_agrees(node->roster, cluster->rosters.current)) {
			told = true;
			continue;
		}
		if (is_better_roster(cluster, node))
			news = node;
		opposed = opposed || is_saved_member(cluster, node);
	}
	if (!told && news != NULL) {
		use_roster(cluster, json_dumps(news->roster, JSON_COMPACT));
		update_links(cluster);
	}
	if (!told || opposed)
		cluster->rosters.unopposed_ms = uv_now(cluster->loop);
	if (!told || json_equal(cluster->rosters.saved,
	    cluster->rosters.current))
		return;
	/* A member with a new key counts only once its link uses that key. */
	if (is_unopposed(cluster, UNOPPOSED_MS) || is_majority(cluster,
	    count_supporters(cluster, cluster->rosters.current))) {
		save_roster(cluster);
		update_links(cluster);
	}
}

bool
cluster_roster_is_sure(const struct cluster *cluster)
{
	return cluster_shared(cluster) != NULL ||
	    uv_now(cluster->loop) < cluster->rosters.new_until_ms ||
	    is_majority(cluster,
	    count_supporters(cluster, cluster->rosters.current)) ||
	    is_unopposed(cluster, UNSURE_MS);
}

bool
cluster_obeys(struct cluster *cluster)
{
	bool sure = cluster_roster_is_sure(cluster);

	if (!sure && !cluster->rosters.wait_logged)
		log_info("deferring the leader's request until most previously "
		    "known members agree, or for up to %d minutes",
		    UNSURE_MS / 60000);
	cluster->rosters.wait_logged = !sure;
	return sure;
}

/* Build the roster as JSON text.  Returns NULL if out of memory. */
static char *
build_roster(struct cluster *cluster, const struct cluster_state *state,
    int64_t index)
{
	json_t *members = json_array(), *object;
	const struct row_node *node;
	const struct row_pin *pin;
	char *text;

	STATE_EACH(node, state, NODE) {
		if (node->member == MEMBER_PLAIN)
			continue;
		pin = state_pin(state, node->name);
		json_array_append_new(members, json_pack(
		    "{s:s, s:I, s:s, s:s}", "name", node->name, "number",
		    (json_int_t)node->number, "address", node->address,
		    "key", pin == NULL ? "" : pin->key));
	}
	object = json_pack("{s:I, s:s, s:o}", "index", (json_int_t)index,
	    "leader", cluster->leader, "members", members);
	text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);
	json_decref(object);
	return text;
}

bool
cluster_roster_has(const struct cluster *cluster,
    const struct identity *identity)
{
	return cluster->rosters.current == NULL ||
	    roster_has(cluster->rosters.current, identity, false) ||
	    roster_has(cluster->rosters.saved, identity, false);
}

bool
cluster_roster_knows(const struct cluster *cluster,
    const struct identity *identity)
{
	return roster_has(cluster->rosters.current, identity, true) ||
	    roster_has(cluster->rosters.saved, identity, true);
}

/* Send only a roster derived from the log; any other may be outdated. */
void
cluster_roster_send(const struct cluster *cluster, const char *node)
{
	if (cluster->rosters.from_log)
		(void)links_send(cluster->links, node, MESSAGE_ROSTER,
		    cluster->rosters.text, strlen(cluster->rosters.text));
}

static void
refresh_discovery(struct cluster *cluster)
{
	uint64_t now_ms = uv_now(cluster->loop);
	char problem[FINDER_TEXT_BYTES];

	if (cluster->rosters.discovery == NULL ||
	    cluster->rosters.current == NULL ||
	    now_ms - cluster->rosters.discovered_ms < DISCOVER_MS)
		return;
	cluster->rosters.discovered_ms = now_ms;
	while (discovery_problem(cluster->rosters.discovery, problem))
		log_warnx("node discovery: %s", problem);
	update_links(cluster);
}

void
cluster_roster_poll(struct cluster *cluster)
{
	const struct shared *shared = cluster->shared;
	const struct cluster_state *state = shared_current(shared);
	struct consensus_status status;
	char *text;

	refresh_discovery(cluster);
	if (cluster->rosters.rewrite_ms != 0 &&
	    uv_now(cluster->loop) >= cluster->rosters.rewrite_ms)
		write_saved_roster(cluster);
	if (state == NULL)
		review_roster(cluster);
	if (state == NULL || state_count(state, ROW_TABLE_NODE) == 0)
		return;
	consensus_status(shared->consensus, &status);
	set_leader(cluster, status.leader_id == 0 ? "" : status.leader_address);
	/*
	 * Build the roster with the old index, so that only a change of members
	 * or leader counts as a difference.
	 */
	text = build_roster(cluster, state,
	    roster_index(cluster->rosters.current));
	if (text == NULL ||
	    (cluster->rosters.from_log && cluster->rosters.text != NULL &&
	    strcmp(text, cluster->rosters.text) == 0)) {
		free(text);
		return;
	}
	free(text);
	text = build_roster(cluster, state, shared_applied(shared));
	if (text == NULL)
		return;
	use_roster(cluster, text);
	save_roster(cluster);
	update_links(cluster);
	cluster->rosters.from_log = true;
	cluster_broadcast(cluster, cluster_roster_send);
}
