/*
 * The leader assigns voters and standbys, one change at a time, as decided by
 * rules/raft_role.h.  A new member opens an empty log before it is added, and
 * a departing member abandons its log after it is removed.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/capacity/failure_risk.h"
#include "core/cluster/cluster.h"
#include "core/state/shared_marks.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/drains.h"
#include "rules/fault.h"
#include "rules/raft_role.h"

#define POLL_MS		1000
#define REACHABLE_MS	3000

struct seats {
	struct consensus_server	servers[CONSENSUS_SERVERS_MAX];
	size_t			server_count;
	struct role_node	*nodes;
	size_t			count;
	/* Only nominated nodes may become members. */
	bool			closed;
};

static const struct consensus_server *
find_server(const struct seats *seats, const char *name)
{
	size_t i;

	for (i = 0; i < seats->server_count; i++)
		if (strcmp(seats->servers[i].address, name) == 0)
			return &seats->servers[i];
	return NULL;
}

static void
change_done(void *context, int status)
{
	struct cluster *cluster = context;

	cluster->roles.changing = false;
	if (status != 0 && status != -ECANCELED)
		log_info("Raft role change failed: %s", strerror(-status));
}

/* Handle the return value of a consensus_*() call that starts a change. */
static void
check_change_started(struct cluster *cluster, int error)
{
	cluster->roles.changing = error == 0;
	if (error != 0 && error != -EBUSY)
		log_warnx("cannot change Raft roles: %s", strerror(-error));
}

static void
send_role(struct cluster *cluster, const char *node, const char *word)
{
	(void)links_send(cluster->links, node, MESSAGE_ROLE, word,
	    strlen(word));
}

void
roles_dismiss_node(struct cluster *cluster, const char *node)
{
	send_role(cluster, node, "none");
}

static void
compaction_done(void *context, int status)
{
	struct cluster *cluster = context;

	cluster->roles.changing = false;
	cluster->roles.compacted = status == 0;
}

/*
 * Take the next step in adding a node.  Spares receive no log entries, so a
 * spare is made a standby immediately.
 */
static void
add_member(struct cluster *cluster, const struct seats *seats, const char *name)
{
	struct consensus *consensus = cluster->shared->consensus;
	const struct peers_node *node = peers_find(&cluster->peers, name);
	const struct consensus_server *server = find_server(seats, name);

	if (node == NULL || !node->linked)
		return;
	if (!node->about.has_log)
		send_role(cluster, name, "log");
	else if (server == NULL && !cluster_epoch_shares(cluster, name))
		/* The node must first abandon its own log. */
		return;
	else if (server != NULL)
		check_change_started(cluster, consensus_assign(consensus,
		    server->id, CONSENSUS_SEAT_STANDBY, change_done, cluster));
	else if (seats->server_count == 1 && !cluster->roles.compacted)
		check_change_started(cluster, consensus_compact(consensus,
		    compaction_done, cluster));
	else
		check_change_started(cluster, consensus_add(consensus,
		    node->about.server, name, change_done, cluster));
}

/* Log the reason once, even if the change takes several checks. */
static void
log_change(struct cluster *cluster, const struct role_change *change)
{
	if (strcmp(cluster->roles.reason, change->why) == 0)
		return;
	str_clip(cluster->roles.reason, sizeof(cluster->roles.reason),
	    change->why);
	log_info("Raft roles: %s", change->why);
}

static void
apply_change(struct cluster *cluster, const struct seats *seats,
    const struct role_change *change)
{
	struct consensus *consensus = cluster->shared->consensus;
	const char *name = seats->nodes[change->node].name;
	const struct consensus_server *server = find_server(seats, name);
	uint64_t id = server == NULL ? 0 : server->id;

	log_change(cluster, change);
	switch (change->action) {
	case ROLE_ACT_ADD:
		add_member(cluster, seats, name);
		break;
	case ROLE_ACT_PROMOTE:
		check_change_started(cluster, consensus_assign(consensus, id,
		    CONSENSUS_SEAT_VOTER, change_done, cluster));
		break;
	case ROLE_ACT_DEMOTE:
		check_change_started(cluster, consensus_assign(consensus, id,
		    CONSENSUS_SEAT_STANDBY, change_done, cluster));
		break;
	case ROLE_ACT_TRANSFER:
		check_change_started(cluster, consensus_transfer(consensus, id,
		    change_done, cluster));
		break;
	case ROLE_ACT_DROP:
		check_change_started(cluster, consensus_remove(consensus, id,
		    change_done, cluster));
		break;
	case ROLE_ACT_KEEP:
		break;
	}
}

static enum node_member
get_member_kind(const struct consensus_server *server)
{
	if (server == NULL || server->raft_role == CONSENSUS_SEAT_SPARE)
		return MEMBER_PLAIN;
	return server->raft_role == CONSENSUS_SEAT_VOTER ? MEMBER_VOTER :
	    MEMBER_STANDBY;
}

/* Return true if the node's version is too old for the log's feature level. */
static bool
is_too_old(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	return node != NULL && node->linked && node->about.level <
	    state_meta(cluster->shared->current)->feature_level;
}

/* The description from a live link is more recent than the node's row. */
static bool
only_dials(const struct cluster *cluster, const struct row_node *row)
{
	const struct peers_node *node = peers_find(&cluster->peers, row->name);

	if (strcmp(row->name, cluster->name) == 0)
		return cluster->hello.address[0] == '\0';
	return node != NULL && node->linked ?
	    node->about.address[0] == '\0' : row->address[0] == '\0';
}

static bool
is_barred(struct cluster *cluster, const struct row_node *row,
    const struct consensus_server *server)
{
	return row->seat == SEAT_PLAIN || is_too_old(cluster, row->name) ||
	    (server == NULL && cluster_epoch_is_later(cluster, row->name));
}

static int64_t
silence_ms(const struct cluster *cluster, const struct consensus_server *server)
{
	size_t i;

	for (i = 0; server != NULL && i < CONSENSUS_SERVERS_MAX; i++)
		if (cluster->roles.silences[i].server == server->id)
			return cluster->roles.silences[i].ms;
	return 0;
}

/*
 * Track how long each server has not responded to Raft messages.  A node can
 * be up while its log is not running, for example if its disk is full.  Only
 * the time for which this leader was listening counts, because all servers
 * appear silent to a leader that was just elected or has resumed after a
 * pause.
 */
static void
update_silences(struct cluster *cluster, const struct seats *seats,
    int64_t passed_ms)
{
	struct cluster_silence now[CONSENSUS_SERVERS_MAX] = { { 0 } };
	const struct consensus_server *server;
	size_t i;

	for (i = 0; i < seats->server_count; i++) {
		server = &seats->servers[i];
		now[i].server = server->id;
		/* A spare receives no Raft messages, so it is always silent. */
		if (server->raft_role != CONSENSUS_SEAT_SPARE &&
		    server->answered_ms > REACHABLE_MS)
			now[i].ms = silence_ms(cluster, server) + passed_ms;
	}
	memcpy(cluster->roles.silences, now, sizeof(now));
}

static void
fill_role_node(struct cluster *cluster, const struct seats *seats,
    const struct row_node *row, struct role_node *node)
{
	const struct consensus_server *server = find_server(seats, row->name);
	int64_t since_ms = shared_time_ms(cluster->shared) - row->state_ms;
	int64_t silent_ms = silence_ms(cluster, server);
	bool here = strcmp(row->name, cluster->name) == 0;
	bool silent = row->state == NODE_UP && silent_ms > 0;
	bool barred = is_barred(cluster, row, server);
	/* A current or incoming member stays when others are designated. */
	bool undesignated = !barred && row->seat == SEAT_AUTO &&
	    seats->closed && server == NULL;

	*node = (struct role_node){ .name = row->name, .zone = row->zone,
		.member = get_member_kind(server),
		.up = row->state == NODE_UP && !silent,
		.since_ms = silent ? silent_ms : since_ms, .silent = silent,
		.excluded = barred || undesignated,
		.undesignated = undesignated,
		.named = row->seat == SEAT_MEMBER,
		.only_dials = only_dials(cluster, row),
		.leaving = drain_takes(row) || state_hold_on(
		    cluster->shared->current, HOLD_MAINTENANCE,
		    row->name) != NULL,
		.caught_up = here || (server != NULL && server->current),
		.is_leader = here };
}

/* A server that lost acknowledged entries must rejoin under a new id. */
static void
dismiss_if_entries_lost(struct cluster *cluster, const struct peers_node *node,
    const struct consensus_server *server)
{
	if (!server->lost_entries || node == NULL || !node->linked ||
	    node->about.server != server->id)
		return;
	log_warnx("%s has lost entries that it had acknowledged; ordering it "
	    "to abandon its log", server->address);
	roles_dismiss_node(cluster, server->address);
}

/*
 * Remove a server whose node was removed or has returned under another id.
 * Returns true if there was one.
 */
static bool
remove_stale(struct cluster *cluster, const struct seats *seats,
    const struct cluster_state *state)
{
	const struct consensus_server *server;
	const struct peers_node *node;
	size_t i;

	for (i = 0; i < seats->server_count; i++) {
		server = &seats->servers[i];
		node = peers_find(&cluster->peers, server->address);
		dismiss_if_entries_lost(cluster, node, server);
		if (strcmp(server->address, cluster->name) == 0 ||
		    (state_node(state, server->address) != NULL &&
		    (node == NULL || !node->linked ||
		    node->about.server == server->id)))
			continue;
		log_info("Raft roles: removing stale server %s",
		    server->address);
		check_change_started(cluster, consensus_remove(
		    cluster->shared->consensus, server->id, change_done,
		    cluster));
		return true;
	}
	return false;
}

static size_t
find_role_node(const struct seats *seats, const char *name)
{
	for (size_t i = 0; i < seats->count; i++)
		if (strcmp(seats->nodes[i].name, name) == 0)
			return i;
	return ROLE_NOBODY;
}

/* Order non-members to abandon their logs, unless they may still be added. */
static void
dismiss_others(struct cluster *cluster, const struct seats *seats,
    const struct role_case *asked, const struct role_change *change)
{
	const struct cluster_state *state = cluster->shared->current;
	const struct config *config = cluster->config;
	bool full = seats->server_count >=
	    config->cluster.voters + config->cluster.standbys;
	const struct peers_node *node;
	const struct row_node *row;
	size_t at;

	if (change->action != ROLE_ACT_KEEP)
		return;
	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !node->about.has_log ||
		    find_server(seats, node->name) != NULL)
			continue;
		row = state_node(state, node->name);
		at = find_role_node(seats, node->name);
		/* Opening the log restarts the core, and so its uptime. */
		if (at != ROLE_NOBODY && role_is_wanted(asked, at))
			continue;
		if (full || (row != NULL && (!role_is_open_to(state, row) ||
		    only_dials(cluster, row))))
			roles_dismiss_node(cluster, node->name);
	}
}

/* Give the advice about zones only once per node. */
static void
advise_zone(const struct cluster *cluster, const char *name, const char *why)
{
	struct peers_node *node = peers_find(&cluster->peers, name);
	char object[80];

	if (node == NULL || node->zone_told)
		return;
	node->zone_told = true;
	str_fmt(object, sizeof(object), "node/%s", CLIP(name, 64));
	event_emit(cluster->sink, EVENT_SEAT_ZONE, object,
	    "droverctl cluster role %s member # %s", name, why);
}

/* Advise nominating more members, once each time that becomes necessary. */
static void
advise_names(struct cluster *cluster, const struct cluster_state *state)
{
	const struct config *config = cluster->config;
	char object[80], advice[ROLE_ADVICE_BYTES];
	bool vacant = role_lacks_names(state, config->cluster.voters +
	    config->cluster.standbys, shared_time_ms(cluster->shared), advice);

	str_fmt(object, sizeof(object), "cluster/%s",
	    CLIP(cluster->identity.cluster, 64));
	if (vacant && !cluster->roles.vacancy_reported)
		event_emit(cluster->sink, EVENT_SEAT_FREE, object, "%s",
		    advice);
	cluster->roles.vacancy_reported = vacant;
}

void
roles_note_event(struct cluster *cluster, const struct drover_event *event)
{
	static const char prefix[] = "node/";
	struct peers_node *node;

	if (strcmp(event->kind, event_kind(EVENT_SEAT_FREE)->kind) == 0)
		cluster->roles.vacancy_reported = true;
	if (strcmp(event->kind, event_kind(EVENT_SEAT_ZONE)->kind) != 0 ||
	    strncmp(event->object, prefix, sizeof(prefix) - 1) != 0)
		return;
	node = peers_find(&cluster->peers, event->object + sizeof(prefix) - 1);
	if (node != NULL)
		node->zone_told = true;
}

/* The risks only order the candidates, so a lack of memory is no error. */
static void
add_risks(struct seats *seats, const struct cluster_state *state,
    int64_t cluster_ms)
{
	struct failure_risks risks;

	(void)failure_risks_compute(&risks, state, cluster_ms);
	for (size_t i = 0; i < seats->count; i++)
		seats->nodes[i].failure_risk = failure_risks_grade(&risks,
		    seats->nodes[i].name);
	free(risks.list);
}

static bool
prevents_storing(const struct row_fault *fault)
{
	return fault->end_ms == 0 && (fault->class == FAULT_STATE_UNWRITABLE ||
	    (fault->class == FAULT_DISK_FULL &&
	    fault->state != FAULT_STATE_SILENCED &&
	    strcmp(fault->device, "filesystem/state") == 0));
}

static void
add_faults(struct seats *seats, const struct cluster_state *state)
{
	const struct row_fault *fault;
	size_t at;

	STATE_EACH(fault, state, FAULT) {
		if (!fault_is_live(fault->state) ||
		    (fault->class != FAULT_NODE_DOWN &&
		    !prevents_storing(fault)))
			continue;
		at = find_role_node(seats, fault->node);
		if (at == ROLE_NOBODY)
			continue;
		if (fault->class == FAULT_NODE_DOWN)
			seats->nodes[at].relapses = (int)fault->flaps;
		else
			seats->nodes[at].lacks_storage = true;
	}
}

static void
review_roles(struct cluster *cluster, struct seats *seats,
    const struct cluster_state *state)
{
	const struct config *config = cluster->config;
	struct role_case asked = { .voters = config->cluster.voters,
		.standbys = config->cluster.standbys };
	struct role_change change;
	size_t i;

	seats->closed = role_is_closed(state);
	seats->count = state_count(state, ROW_TABLE_NODE);
	seats->nodes = calloc(seats->count + 1, sizeof(*seats->nodes));
	if (seats->nodes == NULL)
		return;
	for (i = 0; i < seats->count; i++)
		fill_role_node(cluster, seats, state_at(state, ROW_TABLE_NODE,
		    i), &seats->nodes[i]);
	add_risks(seats, state, shared_time_ms(cluster->shared));
	add_faults(seats, state);
	asked.nodes = seats->nodes;
	asked.count = seats->count;
	change = role_next(&asked);
	if (change.action != ROLE_ACT_KEEP)
		apply_change(cluster, seats, &change);
	else if (change.node != ROLE_NOBODY)
		advise_zone(cluster, seats->nodes[change.node].name,
		    change.why);
	else if (change.why[0] != '\0')
		log_change(cluster, &change);
	dismiss_others(cluster, seats, &asked, &change);
	advise_names(cluster, state);
	free(seats->nodes);
}

void
roles_assign(struct cluster *cluster)
{
	const struct shared *shared = cluster->shared;
	const struct cluster_state *state = shared_current(shared);
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	int64_t passed_ms = now_ms - cluster->roles.changed_ms;
	struct seats seats;

	if (state == NULL || !shared_leads(shared)) {
		memset(cluster->roles.silences, 0,
		    sizeof(cluster->roles.silences));
		return;
	}
	if (passed_ms < POLL_MS)
		return;
	cluster->roles.changed_ms = now_ms;
	seats.server_count = cluster_servers(cluster, seats.servers);
	update_silences(cluster, &seats, passed_ms < 2 * POLL_MS ? passed_ms :
	    2 * POLL_MS);
	if (!cluster->roles.changing && !remove_stale(cluster, &seats, state))
		review_roles(cluster, &seats, state);
}

/* A voter is reachable if it has recently responded to the leader. */
void
roles_get_quorum(const struct cluster *cluster, const char *node,
    struct healer_quorum *quorum)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	const struct consensus_server *server;
	size_t i, count = cluster_servers(cluster, servers);
	int64_t voters = 0;
	bool here;

	*quorum = (struct healer_quorum){ .is_leader = strcmp(node,
	    cluster->name) == 0 };
	for (i = 0; i < count; i++) {
		server = &servers[i];
		here = strcmp(server->address, cluster->name) == 0;
		if (server->raft_role != CONSENSUS_SEAT_VOTER)
			continue;
		voters++;
		if (!here && server->answered_ms > REACHABLE_MS)
			continue;
		quorum->reachable++;
		quorum->votes = quorum->votes ||
		    strcmp(server->address, node) == 0;
	}
	quorum->majority = voters / 2 + 1;
}

bool
roles_abandon_log(struct cluster *cluster)
{
	struct shared *shared = cluster->shared;

	if (mark_set(shared, MARK_DISMISSED) != 0)
		return false;
	mark_clear(shared, MARK_SEAT);
	cluster_restart_core(cluster, "this node is no longer a Raft member");
	return true;
}

/* A server that was removed may no longer hear from the leader. */
static bool
is_led_by_another(const struct cluster *cluster, const char *name)
{
	struct consensus_status status;

	if (cluster->shared->consensus == NULL)
		return false;
	consensus_status(cluster->shared->consensus, &status);
	return status.leader_id != 0 && status.contact_ms < CLUSTER_LED_MS &&
	    strcmp(status.leader_address, name) != 0;
}

/*
 * The leader orders a node to open or abandon a log.  Opening one means
 * trusting everything that the sender says, so the roster must be confirmed
 * first.  Otherwise a removed node with its own log could take over this node.
 */
void
roles_handle_command(struct cluster *cluster, const struct peers_node *node,
    const char *word)
{
	bool has_log = cluster->hello.has_log;

	if (strcmp(word, "log") == 0 && !has_log &&
	    (cluster_epoch_is_awaited(cluster, node) ||
	    cluster_obeys(cluster))) {
		if (cluster_epoch_follow(cluster, node) &&
		    mark_set(cluster->shared, MARK_SEAT) == 0)
			cluster_restart_core(cluster,
			    "this node is becoming a Raft member");
	} else if (strcmp(word, "none") == 0 && has_log &&
	    !is_led_by_another(cluster, node->name)) {
		(void)roles_abandon_log(cluster);
	}
}
