/*
 * Builds this node's view of the whole cluster, from the rows that the nodes
 * report or, on a node without the log, from the view of a member.
 */
#include <math.h>
#include <string.h>

#include "collect/sample.h"
#include "config/backend_kind.h"
#include "core/cluster/cluster.h"
#include "core/cluster/subscription.h"
#include "core/heal/policies.h"
#include "core/publish/publish.h"
#include "core/publish/row_text.h"
#include "core/publish/wording.h"
#include "core/state/shared.h"
#include "core/sample/router_reader.h"
#include "core/state/shared_rows.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/absence.h"
#include "rules/bar.h"
#include "rules/typed.h"
#include "text/gpu_use.h"

/* Without a source, a view stays valid for as long as a restart takes. */
#define STALE_MS	4000
/* Maximum expected delay between two parts of a view. */
#define PART_MS		5000

/*
 * Return this member's own verdict on a node.  Returns NULL if there is a
 * leader, because its verdict in the shared state then applies.
 */
static const struct peers_node *
local_verdict(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = cluster->leader[0] != '\0' ? NULL :
	    peers_find(&cluster->peers, name);

	return node == NULL || node->suspicion < 0 ? NULL : node;
}

static enum drover_node_state
get_node_state(const struct cluster *cluster, const char *name)
{
	const struct peers_node *here = local_verdict(cluster, name);
	const struct row_node *row = cluster_node_row(cluster, name);

	/* Routers must avoid the node before it is actually suspended. */
	if (here != NULL ? here->found != DROVER_NODE_STATE_UP &&
	    absence_is_asleep(row) : absence_is_asleep(row) || (row != NULL &&
	    absence_suspension(cluster_shared(cluster), name) != NULL))
		return DROVER_NODE_STATE_ASLEEP;
	if (here != NULL)
		return here->found;
	return row == NULL ? DROVER_NODE_STATE_UNKNOWN :
	    (enum drover_node_state)row->state;
}

/* Format this member's own verdict, with the length of the silence so far. */
static void
format_verdict(const struct cluster *cluster, const struct peers_node *node,
    char *text, size_t size)
{
	struct row_node found = { .state = NODE_DOWN,
		.state_ms = node->found_ms };

	typed_set_absence(&found, node->reason, &node->absence);
	wording_of_node(text, size, &found, (int64_t)uv_now(cluster->loop));
}

static void
adjust_node(const struct cluster *cluster, struct drover_node_row *row)
{
	enum drover_node_state state = get_node_state(cluster, row->name);
	const struct peers_node *here = local_verdict(cluster, row->name);

	row->state = (uint8_t)state;
	if (state != DROVER_NODE_STATE_UP)
		gaps_clear(DROVER_TABLE_NODE, row, true);
	row_of_drain(row, cluster->shared);
	if (here == NULL || state == DROVER_NODE_STATE_UP ||
	    state == DROVER_NODE_STATE_ASLEEP)
		return;
	row->state_since = 0;
	format_verdict(cluster, here, row->state_reason,
	    sizeof(row->state_reason));
}

/*
 * Fill in the fields that a member cannot report about itself.  Returns false
 * if the node is not a member.
 */
static bool
adjust_member(const struct cluster *cluster, struct drover_member_row *row)
{
	const struct peers_node *node = peers_find(&cluster->peers, row->name);
	const struct row_node *shared = cluster_node_row(cluster, row->name);
	struct link_status status;

	if (node != NULL && !node->about.has_log)
		return false;
	/* A member whose log is not running does not know its Raft role. */
	if (shared != NULL)
		row->kind = (uint8_t)shared->member;
	/* Without a link, the last report is stale. */
	if (node != NULL && !node->linked) {
		gaps_silence(DROVER_TABLE_MEMBER, row, true);
		row->role = DROVER_MEMBER_ROLE_STOPPED;
		row->leader[0] = '\0';
		format_verdict(cluster, node, row->problem,
		    sizeof(row->problem));
		if (row->problem[0] == '\0')
			str_clip(row->problem, sizeof(row->problem),
			    "no link to this node");
	}
	row->diverged = replicas_differ(cluster->replicas, row->name,
	    row->chain_index, row->chain);
	if (links_status(cluster->links, row->name, &status) == 0) {
		row->latency = status.round_trip_us == 0 ? NAN :
		    status.round_trip_us / 1000.0;
		/* A link outlives the certificate that it was made with. */
		if (row->certificate == 0)
			row->certificate = status.expires_s *
			    INT64_C(1000000000);
	}
	return true;
}

/* These rows describe activity, which ends when their node is down. */
static bool
is_activity(enum drover_core_table table)
{
	switch (table) {
#define OF_ROUTER(name, NAME)	case DROVER_TABLE_##NAME:
	ROUTER_TABLE_LIST(OF_ROUTER)
#undef OF_ROUTER
	case DROVER_TABLE_BYPASS:
	case DROVER_TABLE_GPU_PROCESS:
	case DROVER_TABLE_REQUEST_PROGRESS:
	case DROVER_TABLE_SERVER_NOTE:
		return true;
	default:
		return false;
	}
}

/* Prefer a member that reaches the host, and then one that is not drained. */
static void
offer_reports(struct cluster *cluster, const char *member,
    const struct flight_image *rows)
{
	const struct flight_table *table = &rows->tables[DROVER_TABLE_NODE];
	const struct row_node *host, *own = cluster_node_row(cluster, member);
	const struct drover_node_row *row;
	json_int_t rank, lead;
	const json_t *best;
	uint32_t slot;

	for (slot = 0; slot < table->used; slot++) {
		row = (const void *)flight_row(table, slot);
		host = row->header.generation == 0 ? NULL :
		    cluster_node_row(cluster, row->name);
		if (host == NULL || !host->agentless)
			continue;
		rank = (row->state == DROVER_NODE_STATE_UP ? 4 :
		    row->state != DROVER_NODE_STATE_UNKNOWN ? 2 : 0) +
		    (own != NULL && own->drain == DRAIN_NONE);
		best = json_object_get(cluster->watchers, host->name);
		lead = rank - json_get_integer(best, "rank");
		if (best == NULL || lead > 0 || (lead == 0 &&
		    strcmp(member, json_get_text(best, "node")) < 0))
			json_object_set_new(cluster->watchers, host->name,
			    json_pack("{s:s, s:I}", "node", member, "rank",
			    rank));
	}
}

/*
 * Select the watcher of each host without droverd: the member whose report is
 * published, and whose router forwards the host's requests.  Each member
 * derives the same choice from the reports, so this needs no quorum.
 */
static void
choose_watchers(struct cluster *cluster)
{
	const struct peers_node *node;
	size_t i;

	cluster->watchers = json_object();
	offer_reports(cluster, cluster->name, &cluster->report->now);
	for (i = 0; json_object_size(cluster->watchers) > 0 &&
	    i < cluster->peers.count; i++) {
		node = cluster->peers.nodes[i];
		if (node->linked && node->about.has_log &&
		    node->found == DROVER_NODE_STATE_UP &&
		    cluster_is_member(cluster, node))
			offer_reports(cluster, node->name, &node->rows.rows);
	}
}

/* Return the watcher if the row is about a host without droverd, or NULL. */
static const char *
adjust_host(const struct cluster *cluster, enum drover_core_table table,
    void *row)
{
	const char *watcher = json_get_string(json_object_get(
	    cluster->watchers, merge_node_of(table, row)), "node");

	if (watcher != NULL && table == DROVER_TABLE_NODE)
		row_of_drain(row, cluster->shared);
	return watcher;
}

/* Show whether an operator has accepted the reason for a model's placement. */
static void
mark_intended(const struct cluster *cluster, struct drover_offload_row *row)
{
	const struct cluster_state *state = cluster_shared(cluster);
	int64_t severity = cpu_reason_severity(row->cpu_reason);
	char target[TARGET_BYTES];

	target_of_backend(target, row->node, row->backend);
	row->intended = state != NULL && severity > DROVER_SEVERITY_INFO &&
	    bar_find_mark(state, target, row->model, severity) != NULL;
}

/* Show the working backends of a suspended node as asleep. */
static void
mark_asleep(enum drover_core_table table, void *row)
{
	struct drover_backend_row *backend = row;
	bool works = table == DROVER_TABLE_BACKEND &&
	    (backend->state == DROVER_BACKEND_STATE_UP ||
	    backend_state_sleeps(backend->state));

	/* The processes are only suspended, so they keep their states. */
	gaps_silence(table, row, table != DROVER_TABLE_PROCESS);
	if (works)
		backend->state = DROVER_BACKEND_STATE_ASLEEP;
	if (table == DROVER_TABLE_MODEL)
		((struct drover_model_row *)row)->state =
		    DROVER_MODEL_STATE_STORED;
}

static void
adjust_backend(const struct cluster *cluster, struct drover_backend_row *row)
{
	const struct cluster_state *state = shared_current(cluster->shared);

	row_of_curb(row, cluster->shared);
	row->repairable = state != NULL && policies_repair_at_once(
	    cluster->config, state, row, shared_time_ms(cluster->shared));
}

struct reported_rows {
	const struct cluster	*cluster;
	const char		*node;
	enum drover_node_state	 state;
};

/*
 * Drop rows about other nodes, which would let the sender redirect requests.
 * Keep the backends and models of a down node, to show what it served.
 */
static bool
filter_reported_row(void *context, enum drover_core_table table, void *row)
{
	const struct reported_rows *reported = context;
	const char *watcher = adjust_host(reported->cluster, table, row);
	bool down = reported->state == DROVER_NODE_STATE_DOWN;
	bool asleep = reported->state == DROVER_NODE_STATE_ASLEEP;

	if (table == DROVER_TABLE_OFFLOAD)
		mark_intended(reported->cluster, row);
	if (watcher != NULL)
		return strcmp(watcher, reported->node) == 0;
	if (strcmp(merge_node_of(table, row), reported->node) != 0)
		return false;
	if (table == DROVER_TABLE_MEMBER)
		return adjust_member(reported->cluster, row);
	if (table == DROVER_TABLE_NODE)
		adjust_node(reported->cluster, row);
	if (table == DROVER_TABLE_BACKEND)
		adjust_backend(reported->cluster, row);
	if (asleep)
		mark_asleep(table, row);
	else if (reported->state != DROVER_NODE_STATE_UP)
		gaps_silence(table, row, down);
	return !(down || asleep) || !is_activity(table);
}

/* Add a row for a node that has not reported since this core started. */
static int
add_silent_node(struct cluster *cluster, const struct row_node *node)
{
	struct table_image *image = publisher_table(
	    cluster->publisher, DROVER_TABLE_NODE);
	struct drover_node_row row;

	memset(&row, 0, sizeof(row));
	COPY(row.name, node->name);
	COPY(row.address, node->address);
	str_clip(row.version, sizeof(row.version), node->version);
	adjust_node(cluster, &row);
	gaps_clear(DROVER_TABLE_NODE, &row, true);
	return table_image_name(image, row.name, &row);
}

static bool
has_reported(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	return strcmp(name, cluster->name) == 0 ||
	    (node != NULL && node->rows.rows.tables[DROVER_TABLE_NODE].used >
	    0);
}

/* Return true if a node has been failing since before this core started. */
static bool
is_missing(const struct cluster *cluster, const char *name)
{
	enum drover_node_state state = get_node_state(cluster, name);

	return (state == DROVER_NODE_STATE_SUSPECT ||
	    state == DROVER_NODE_STATE_ASLEEP ||
	    state == DROVER_NODE_STATE_DOWN) && !has_reported(cluster, name);
}

static bool
filter_recalled_row(void *context, enum drover_core_table table, void *row)
{
	const char *node = merge_node_of(table, row);

	if (absence_is_asleep(cluster_node_row(context, node)))
		mark_asleep(table, row);
	else
		gaps_silence(table, row, true);
	return adjust_host(context, table, row) == NULL &&
	    is_missing(context, node);
}

static int
merge_reported(struct cluster *cluster)
{
	const struct cluster_state *state = cluster_shared(cluster);
	const struct row_node *row;
	const struct peers_node *node;
	const struct flight_image *recalled = NULL;
	struct reported_rows reported;
	size_t i;
	int error = 0;

	for (i = 0; error == 0 && i < cluster->peers.count; i++) {
		node = cluster->peers.nodes[i];
		reported = (struct reported_rows){ cluster, node->name,
			get_node_state(cluster, node->name) };
		error = merge_add(cluster->publisher, node->name,
		    &node->rows.rows, filter_reported_row, &reported);
	}
	for (i = 0; error == 0 && state != NULL &&
	    i < state_count(state, ROW_TABLE_NODE); i++) {
		row = state_at(state, ROW_TABLE_NODE, i);
		if (row->agentless)
			continue;
		if (!has_reported(cluster, row->name))
			error = add_silent_node(cluster, row);
		if (recalled == NULL && is_missing(cluster, row->name))
			recalled = gaps_recall(cluster->publisher,
			    &cluster->report->now);
	}
	if (error == 0 && recalled != NULL)
		error = merge_add(cluster->publisher, "", recalled,
		    filter_recalled_row, cluster);
	return error;
}

static bool
is_view_stale(const struct cluster *cluster)
{
	return cluster->views.supplier[0] == '\0' &&
	    (int64_t)uv_now(cluster->loop) - cluster->leadership.seen_ms >=
	    STALE_MS;
}

/* Mark a row's state as unknown, after the loss of the view's source. */
static void
mark_stale(enum drover_core_table table, void *row)
{
	struct drover_node_row *node = row;
	struct drover_member_row *member = row;

	gaps_silence(table, row, true);
	if (table == DROVER_TABLE_NODE) {
		node->state = DROVER_NODE_STATE_UNKNOWN;
		gaps_clear(table, row, true);
	} else if (table == DROVER_TABLE_MEMBER) {
		member->role = DROVER_MEMBER_ROLE_STOPPED;
		member->leader[0] = '\0';
		str_fmt(member->problem, sizeof(member->problem),
		    "no link to any member");
	}
}

/* Drop a member's rows about this node, because the local ones are newer. */
static bool
filter_view_row(void *context, enum drover_core_table table, void *row)
{
	const struct cluster *cluster = context;

	if (is_view_stale(cluster)) {
		mark_stale(table, row);
		if (is_activity(table))
			return false;
	}
	return strcmp(merge_node_of(table, row), cluster->name) != 0;
}

/*
 * Return the row that the member's view has for this node, or for its backend
 * with the given name.  Returns NULL if there is none yet.
 */
static const void *
find_own_row_in_view(const struct cluster *cluster, enum drover_core_table id,
    const char *backend)
{
	const struct flight_table *table =
	    &cluster->views.member_view.rows.tables[id];
	const struct drover_backend_row *row;
	uint32_t slot;

	for (slot = 0; slot < table->used; slot++) {
		row = (const void *)flight_row(table, slot);
		if (row->header.generation != 0 &&
		    strcmp(merge_node_of(id, row), cluster->name) == 0 &&
		    (id == DROVER_TABLE_NODE ||
		    strcmp(row->name, backend) == 0))
			return row;
	}
	return NULL;
}

static void
adjust_own_backend(const struct cluster *cluster,
    struct drover_backend_row *row)
{
	const struct drover_backend_row *shown = uses_remote_view(cluster) ?
	    find_own_row_in_view(cluster, DROVER_TABLE_BACKEND, row->name) :
	    NULL;

	adjust_backend(cluster, row);
	if (shown == NULL)
		return;
	row->quarantined = shown->quarantined;
	row->allowed = shown->allowed;
	row->restarting = shown->restarting;
	row->repairing = shown->repairing;
	row->repairable = shown->repairable;
}

/* A node without the log learns of a mark from the member's view. */
static void
adjust_own_offload(const struct cluster *cluster,
    struct drover_offload_row *row)
{
	const struct flight_table *table =
	    &cluster->views.member_view.rows.tables[DROVER_TABLE_OFFLOAD];
	const struct drover_offload_row *shown;

	mark_intended(cluster, row);
	for (uint32_t slot = 0; uses_remote_view(cluster) && slot < table->used;
	    slot++) {
		shown = (const void *)flight_row(table, slot);
		if (shown->header.generation != 0 && shown->intended &&
		    shown->cpu_reason == row->cpu_reason &&
		    strcmp(shown->node, row->node) == 0 &&
		    strcmp(shown->backend, row->backend) == 0 &&
		    model_name_identical(shown->model, row->model))
			row->intended = true;
	}
}

/*
 * Complete this node's member row.  Returns false if the node is not a member.
 * A node that was removed from the cluster keeps the row, to show the removal.
 */
static bool
adjust_own_member(struct cluster *cluster, struct drover_member_row *row)
{
	row->certificate = cluster->expires_s * INT64_C(1000000000);
	replicas_note(cluster->replicas, row->chain_index, row->chain);
	if (!cluster_is_removed(cluster, row->problem))
		return cluster_has_log(cluster);
	row->role = DROVER_MEMBER_ROLE_REMOVED;
	row->leader[0] = '\0';
	return true;
}

/* Complete this node's rows.  Only the members know whether it is drained. */
static bool
filter_own_row(void *context, enum drover_core_table table, void *row)
{
	struct cluster *cluster = context;
	const struct drover_node_row *shown;
	const char *watcher = adjust_host(cluster, table, row);
	struct drover_node_row *own = row;

	if (table == DROVER_TABLE_OFFLOAD)
		adjust_own_offload(cluster, row);
	if (watcher != NULL)
		return strcmp(watcher, cluster->name) == 0;
	if (table == DROVER_TABLE_MEMBER)
		return adjust_own_member(cluster, row);
	if (table == DROVER_TABLE_BACKEND)
		adjust_own_backend(cluster, row);
	if (table == DROVER_TABLE_NODE && cluster->leadership.removed &&
	    own->severity < DROVER_SEVERITY_MAJOR)
		own->severity = DROVER_SEVERITY_MAJOR;
	if (table != DROVER_TABLE_NODE || !uses_remote_view(cluster))
		return true;
	own->role = DROVER_MEMBER_KIND_PLAIN;
	shown = find_own_row_in_view(cluster, DROVER_TABLE_NODE, "");
	if (shown == NULL)
		return true;
	own->state = shown->state == DROVER_NODE_STATE_DRAIN ?
	    shown->state : own->state;
	own->role = shown->role;
	own->joined = shown->joined;
	memcpy(own->key, shown->key, sizeof(own->key));
	own->state_since = shown->state_since;
	own->drain = shown->drain;
	own->drain_forced = shown->drain_forced;
	memcpy(own->drain_who, shown->drain_who, sizeof(own->drain_who));
	memcpy(own->drain_reason, shown->drain_reason,
	    sizeof(own->drain_reason));
	own->drain_since = shown->drain_since;
	own->drain_deadline = shown->drain_deadline;
	own->drain_ended = shown->drain_ended;
	own->drain_index = shown->drain_index;
	return true;
}

/* Return true if part of a full view has arrived and more is expected. */
static bool
is_view_partial(const struct cluster *cluster)
{
	return cluster->views.member_view.partial &&
	    cluster->views.supplier[0] != '\0' &&
	    (int64_t)uv_now(cluster->loop) - cluster->views.active_ms <
	    PART_MS;
}

int
cluster_merge(struct cluster *cluster)
{
	int error;

	/* Keep the published rows until the new view is complete. */
	if (cluster->published && uses_remote_view(cluster) &&
	    is_view_partial(cluster))
		return 0;
	choose_watchers(cluster);
	merge_begin(cluster->publisher);
	error = merge_add(cluster->publisher, cluster->name,
	    &cluster->report->now, filter_own_row, cluster);
	if (error == 0 && cluster_is_joined(cluster))
		error = uses_remote_view(cluster) ?
		    merge_add(cluster->publisher, "",
		    &cluster->views.member_view.rows, filter_view_row,
		    cluster) :
		    merge_reported(cluster);
	merge_end(cluster->publisher);
	json_decref(cluster->watchers);
	if (error == 0 && uses_remote_view(cluster))
		error = merge_shared(cluster->publisher,
		    &cluster->views.member_view.rows);
	return error;
}
