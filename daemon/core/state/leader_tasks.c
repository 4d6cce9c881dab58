#include "core/state/leader_tasks.h"
#include "lib/str.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "lib/util.h"
#include "process/log.h"
#include "rules/absence.h"
#include "rules/expiry.h"
#include "rules/kind.h"
#include "rules/typed.h"

#define SEEN_ZERO_NEEDED	2
#define OWN_INVITATION		"restore"
#define OWN_INVITATION_MS	60000

void
leader_tasks_init(struct leader_tasks *tasks, struct shared *shared,
    const char *node, void (*soon)(void *context), void *context)
{
	memset(tasks, 0, sizeof(*tasks));
	tasks->shared = shared;
	tasks->node = node;
	tasks->soon = soon;
	tasks->context = context;
}

/* Skip the node for a while, so that it does not starve the other nodes. */
static void
pause_node(struct leader_tasks *tasks)
{
	struct leader_tasks_paused *paused =
	    &tasks->paused[tasks->paused_next++ % LEADER_TASKS_PAUSED_MAX];

	memcpy(paused->node, tasks->about, sizeof(paused->node));
	paused->until_ms = tasks->now_ms + LEADER_TASKS_PAUSE_MS;
}

static bool
is_paused(const struct leader_tasks *tasks, const char *node)
{
	size_t i;

	for (i = 0; i < LEADER_TASKS_PAUSED_MAX; i++)
		if (tasks->now_ms < tasks->paused[i].until_ms &&
		    strcmp(tasks->paused[i].node, node) == 0)
			return true;
	return false;
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct leader_tasks *tasks = context;

	tasks->busy = false;
	if (!reply_is_done(result->reply)) {
		/* The next tick retries the entry. */
		log_debug("%s: %d %s", tasks->about, result->reply,
		    reply_find(result->reply)->text);
		if (result->reply < 5000 &&
		    strcmp(tasks->about, tasks->node) != 0)
			pause_node(tasks);
	} else if (tasks->mending) {
		shared_repair_logged(tasks->shared);
	}
	/* Do not immediately repeat an entry that changed nothing. */
	if (result->reply == REPLY_OK && tasks->soon != NULL)
		tasks->soon(tasks->context);
	tasks->mending = false;
}

/*
 * Give each proposal a new request id, so that a retry after a failure is
 * evaluated again instead of being treated as a duplicate.
 */
static void
propose_entry(struct leader_tasks *tasks, struct entry *entry)
{
	char request[ENTRY_NAME_MAX + 1];

	str_setf(request, sizeof(request), "%" PRId64 ".%d.%" PRIu64,
	    shared_applied(tasks->shared), (int)getpid(),
	    ++tasks->proposals);
	entry->request = request;
	tasks->busy = true;
	shared_propose_own(tasks->shared, tasks->node, entry, proposal_done,
	    tasks);
}

static void
propose_on_node(struct leader_tasks *tasks, struct entry *entry,
    const char *node)
{
	str_set(tasks->about, sizeof(tasks->about), node);
	(void)entry_add_target(entry, tasks->about);
	propose_entry(tasks, entry);
}

static void
raise_level(struct leader_tasks *tasks, int64_t level)
{
	struct entry entry = { .kind = ENTRY_FEATURE_LEVEL };

	(void)entry_add_number(&entry, ARGUMENT_LEVEL, level);
	(void)entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", level);
	tasks->about[0] = '\0';
	propose_entry(tasks, &entry);
}

static void
register_node(struct leader_tasks *tasks, const struct leader_tasks_node *node)
{
	const struct row_node *row = state_node(shared_current(tasks->shared),
	    node->name);
	struct entry entry = { .kind = ENTRY_NODE_REGISTER };

	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, node->address);
	(void)entry_add_text(&entry, ARGUMENT_VERSION, node->version);
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, node->member);
	if (node->server != 0)
		(void)entry_add_number(&entry, ARGUMENT_SERVER,
		    (int64_t)node->server);
	/* An entry without the argument would keep the former zone. */
	if (node->zone[0] != '\0' || (row != NULL && row->zone[0] != '\0'))
		(void)entry_add_text(&entry, ARGUMENT_ZONE, node->zone);
	propose_on_node(tasks, &entry, node->name);
}

/*
 * A cluster's backup was restored on a node whose name it does not contain.
 * The rules add a node to a cluster only by invitation, so invite this node
 * and then let it join.  No secret has the hash of that invitation.
 */
static void
admit_self(struct leader_tasks *tasks, const struct cluster_state *state,
    const struct leader_tasks_node *node)
{
	const struct row_invitation *invitation = state_invitation(state,
	    OWN_INVITATION);
	int64_t now_ms = shared_time_ms(tasks->shared);
	struct entry entry = { .kind = ENTRY_INVITATION_REVOKE };
	char hash[DIGEST_TEXT];

	str_setf(hash, sizeof(hash), "%064d", 0);
	if (invitation == NULL) {
		entry.kind = ENTRY_INVITATION_PUT;
		(void)entry_add_text(&entry, ARGUMENT_HASH, hash);
		(void)entry_add_number(&entry, ARGUMENT_EXPIRES_MS,
		    now_ms + OWN_INVITATION_MS);
		(void)entry_add_number(&entry, ARGUMENT_EXPIRES_WALL_MS, 0);
		(void)entry_add_text(&entry, ARGUMENT_REASON,
		    "a backup was restored under a new node name");
	} else if (expiry_invitation_is_open(invitation, now_ms, 0)) {
		entry.kind = ENTRY_NODE_JOIN;
		(void)entry_add_text(&entry, ARGUMENT_INVITATION,
		    OWN_INVITATION);
		(void)entry_add_text(&entry, ARGUMENT_HASH, hash);
		(void)entry_add_text(&entry, ARGUMENT_ADDRESS, node->address);
		(void)entry_add_text(&entry, ARGUMENT_VERSION, node->version);
		propose_on_node(tasks, &entry, node->name);
		return;
	}
	/* The invitation of an earlier restore is revoked to free its ID. */
	str_set(tasks->about, sizeof(tasks->about), node->name);
	(void)entry_add_target(&entry, OWN_INVITATION);
	propose_entry(tasks, &entry);
}

static const char *
get_router_key(const struct leader_tasks_node *node)
{
	return node->router_key != NULL ? node->router_key : "";
}

static void
pin_node(struct leader_tasks *tasks, const struct leader_tasks_node *node,
    int64_t number)
{
	struct entry entry = { .kind = ENTRY_NODE_PIN };
	const char *router = get_router_key(node);

	(void)entry_add_number(&entry, ARGUMENT_ID, number);
	(void)entry_add_text(&entry, ARGUMENT_HASH, node->key);
	if (router[0] != '\0')
		(void)entry_add_text(&entry, ARGUMENT_VALUE, router);
	propose_on_node(tasks, &entry, node->name);
}

static void
propose_state(struct leader_tasks *tasks, const struct leader_tasks_node *node)
{
	struct entry entry = { .kind = ENTRY_NODE_STATE };

	(void)entry_add_number(&entry, ARGUMENT_STATE, node->found);
	(void)entry_add_text(&entry, ARGUMENT_REASON, node->reason);
	typed_add_absence(&entry, &node->absence);
	propose_on_node(tasks, &entry, node->name);
}

static void
propose_repair(struct leader_tasks *tasks)
{
	struct entry entry = { .kind = ENTRY_STATE_MENDED };

	(void)entry_add_text(&entry, ARGUMENT_REASON, tasks->shared->repairs);
	tasks->mending = true;
	propose_on_node(tasks, &entry, tasks->node);
}

enum node_drain
drain_watch_update(struct drain_watch *watch, const struct row_node *node,
    double in_flight, int64_t now_ms, int64_t cluster_ms,
    int64_t interval_ms)
{
	if (node->drain_index != watch->index)
		*watch = (struct drain_watch){ .index = node->drain_index,
			.checked_ms = now_ms };
	if (node->drain != DRAIN_RUNNING && node->drain != DRAIN_LATE)
		return DRAIN_NONE;
	/* Ignore the first sample, which may predate the drain. */
	if (now_ms - watch->checked_ms >= interval_ms) {
		watch->checked_ms = now_ms;
		watch->zero_seen = in_flight == 0 ? watch->zero_seen + 1 : 0;
	}
	/* Requests may have arrived since a failed proposal. */
	if (watch->zero_seen >= SEEN_ZERO_NEEDED && in_flight == 0)
		return DRAIN_DONE;
	if (node->drain == DRAIN_RUNNING && !isnan(in_flight) &&
	    in_flight > 0 && node->drain_deadline_ms > 0 &&
	    cluster_ms >= node->drain_deadline_ms)
		return DRAIN_LATE;
	return DRAIN_NONE;
}

static void
propose_drain_end(struct leader_tasks *tasks,
    const struct leader_tasks_drain *drain,
    enum node_drain end, double in_flight)
{
	struct entry entry = { .kind = ENTRY_DRAIN_END };

	(void)entry_add_number(&entry, ARGUMENT_END, end);
	(void)entry_add_number(&entry, ARGUMENT_ID, drain->watch.index);
	(void)entry_add_fact(&entry, FACT_IN_FLIGHT, drain->node,
	    (int64_t)in_flight);
	(void)entry_add_fact(&entry, FACT_SEEN_ZERO, drain->node,
	    drain->watch.zero_seen);
	propose_on_node(tasks, &entry, drain->node);
}

/* Find or allocate the node's drain slot.  Returns NULL if all are in use. */
static struct leader_tasks_drain *
get_drain(struct leader_tasks *tasks, const char *node)
{
	struct leader_tasks_drain *free_one = NULL;
	size_t i;

	for (i = 0; i < LEADER_TASKS_DRAINS_MAX; i++) {
		if (strcmp(tasks->drains[i].node, node) == 0)
			return &tasks->drains[i];
		if (tasks->drains[i].node[0] == '\0')
			free_one = &tasks->drains[i];
	}
	if (free_one != NULL)
		str_set(free_one->node, sizeof(free_one->node), node);
	return free_one;
}

/* A node that has finished draining must not keep a slot from the others. */
static bool
is_draining(const struct row_node *row)
{
	return row->drain == DRAIN_RUNNING || row->drain == DRAIN_LATE;
}

/* Check a drain, once per sample.  Returns true if an entry was proposed. */
static bool
check_drain(struct leader_tasks *tasks, const struct leader_tasks_node *node,
    const struct row_node *row, int64_t interval_ms)
{
	struct leader_tasks_drain *drain = !is_draining(row) ? NULL :
	    get_drain(tasks, node->name);
	enum node_drain end;

	if (drain == NULL || (drain->watch.index == row->drain_index &&
	    drain->sampled_ns == node->sampled_ns))
		return false;
	drain->sampled_ns = node->sampled_ns;
	end = drain_watch_update(&drain->watch, row, node->in_flight,
	    tasks->now_ms, shared_time_ms(tasks->shared), interval_ms);
	if (end == DRAIN_NONE)
		return false;
	propose_drain_end(tasks, drain, end, node->in_flight);
	return true;
}

static void
forget_drains(struct leader_tasks *tasks, const struct cluster_state *state)
{
	const struct row_node *row;
	size_t i;

	for (i = 0; i < LEADER_TASKS_DRAINS_MAX; i++) {
		row = state_node(state, tasks->drains[i].node);
		if (row == NULL || !is_draining(row))
			memset(&tasks->drains[i], 0, sizeof(tasks->drains[i]));
	}
}

static bool
has_pending_deadline(const struct cluster_state *state, int64_t cluster_ms)
{
	const struct row_hold *hold;
	const struct row_node *node;

	STATE_EACH(hold, state, HOLD)
		if (hold->until_ms > cluster_ms)
			return true;
	STATE_EACH(node, state, NODE)
		if (node->drain == DRAIN_RUNNING &&
		    node->drain_deadline_ms > cluster_ms)
			return true;
	return false;
}

bool
leader_tasks_time_is_due(const struct cluster_state *state, int64_t cluster_ms)
{
	if (expiry_is_unrecorded(state, cluster_ms))
		return true;
	return cluster_ms - state_meta(state)->cluster_ms >=
	    LEADER_TASKS_TIME_MS && has_pending_deadline(state, cluster_ms);
}

static bool
matches_registration(const struct leader_tasks_node *node,
    const struct row_node *row)
{
	return strcmp(row->address, node->address) == 0 &&
	    strcmp(row->version, node->version) == 0 &&
	    strcmp(row->zone, node->zone) == 0 &&
	    row->server == (int64_t)node->server &&
	    row->member == (int64_t)node->member;
}

/*
 * Return true if the node's key should be pinned.  A holder of the CA key can
 * issue another certificate for the node, but cannot prove the pinned key.
 */
static bool
needs_pin(const struct leader_tasks *tasks,
    const struct cluster_state *state,
    const struct leader_tasks_node *node, const struct row_node *row)
{
	const char *router = get_router_key(node);
	const struct row_pin *pin;

	if (!node->says || node->key == NULL || node->key[0] == '\0' ||
	    row->number == 0)
		return false;
	pin = state_pin(state, node->name);
	if (pin == NULL)
		return true;
	/*
	 * The node may have left the pinned key to its router.  After a
	 * restore, the leader itself may have an unrelated key.
	 */
	if (strcmp(pin->key, node->key) != 0)
		return strcmp(pin->key, router) == 0 ||
		    strcmp(node->name, tasks->node) == 0;
	/*
	 * Without router.pem, a node lends the core's key to its router.  That
	 * key then counts as shared until it has been replaced.
	 */
	pin = state_router_pin(state, node->name);
	return pin != NULL && strcmp(pin->key, router) != 0;
}

/*
 * Return the values to register for a node.  If the node has not sent its
 * description, keep the registered values and update only its Raft role.
 */
static struct leader_tasks_node
describe_node(const struct leader_tasks_node *node, const struct row_node *row)
{
	struct leader_tasks_node said = *node;

	if (node->says || row == NULL)
		return said;
	said.address = row->address;
	said.version = row->version;
	said.zone = row->zone;
	said.server = (uint64_t)row->server;
	return said;
}

/* Run the tasks for one node.  Returns true if an entry was proposed. */
static bool
check_node(struct leader_tasks *tasks, const struct cluster_state *state,
    const struct leader_tasks_node *node, int64_t interval_ms)
{
	const struct row_node *row = state_node(state, node->name);
	struct leader_tasks_node said = describe_node(node, row);

	/* Other nodes can be added only by joining. */
	if ((row == NULL && strcmp(node->name, tasks->node) != 0) ||
	    is_paused(tasks, node->name))
		return false;
	if (row == NULL && state_cluster(state) != NULL) {
		/* A node that has the cluster's certificate was removed. */
		if (tasks->shared->transport != NULL)
			return false;
		admit_self(tasks, state, node);
	} else if (row == NULL || !matches_registration(&said, row))
		register_node(tasks, &said);
	else if (node->found != NODE_UNKNOWN &&
	    absence_is_news(state, row, node->found, node->absence.kind))
		propose_state(tasks, node);
	else if (needs_pin(tasks, state, node, row))
		pin_node(tasks, node, row->number);
	else
		return node->says && tasks->sampled &&
		    check_drain(tasks, node, row, interval_ms);
	return true;
}

static const struct leader_tasks_node *
find_node(const struct leader_tasks_node *nodes, size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(nodes[i].name, name) == 0)
			return &nodes[i];
	return NULL;
}

/*
 * Return the lowest feature level of the Raft members.  An absent member can
 * return only with the previous release or a later one, so it does not keep the
 * cluster below that release's level.
 */
static int64_t
lowest_level(const struct shared *shared, const struct cluster_state *state,
    const struct leader_tasks_node *nodes, size_t count)
{
	int64_t level = FEATURE_NEWEST;
	const struct row_node *row;

	/*
	 * A sole voter leads before it has started to watch its standbys.  A
	 * restored node without links never watches the former members.
	 */
	STATE_EACH(row, state, NODE)
		if (shared->transport != NULL && row->member != MEMBER_PLAIN &&
		    row->number != 0 &&
		    find_node(nodes, count, row->name) == NULL)
			return FEATURE_PREVIOUS;
	for (size_t i = 0; i < count; i++)
		if (nodes[i].member != MEMBER_PLAIN)
			level = MIN(level, nodes[i].says ? nodes[i].level : 0);
	return MAX(level, FEATURE_PREVIOUS);
}

void
leader_tasks_tick(struct leader_tasks *tasks,
    const struct leader_tasks_node *nodes, size_t count, int64_t now_ms,
    int64_t interval_ms)
{
	const struct cluster_state *state = shared_current(tasks->shared);
	int64_t level;
	size_t i;

	/* Between samples, the values may predate the start of a drain. */
	tasks->sampled = now_ms != tasks->now_ms;
	tasks->now_ms = now_ms;
	if (state == NULL || tasks->busy || !shared_leads(tasks->shared))
		return;
	forget_drains(tasks, state);
	level = lowest_level(tasks->shared, state, nodes, count);
	/* In a new log, this is the first entry. */
	if (state_meta(state)->feature_level < FEATURE_PREVIOUS) {
		raise_level(tasks, level);
		return;
	}
	for (i = 0; i < count; i++)
		if (check_node(tasks, state, &nodes[i], interval_ms))
			return;
	if (state_meta(state)->feature_level < level)
		raise_level(tasks, level);
	else if (tasks->shared->repairs[0] != '\0')
		propose_repair(tasks);
	else if (leader_tasks_time_is_due(state, shared_time_ms(tasks->shared)))
		/* This entry only advances the cluster time. */
		register_node(tasks, find_node(nodes, count, tasks->node));
}
