#include "router/peer_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "router/report/own_checks.h"

/* The interval for a healthy peer grows with the size of the cluster. */
#define HEALTHY_MS	policy_time(30000)
#define PER_PEER_MS	policy_time(10000)
#define DOUBTFUL_MS	policy_time(5000)
#define FAILURES_MIN	3
#define REPORTED_MAX	8

struct watched_peer {
	char			name[64];
	struct path_probe	last;
	int64_t			probed_ms;
	bool			up;		/* according to the core */
	bool			suspect;	/* see peer_watch_suspect() */
	/* The index plus one of the running probe, or 0. */
	size_t			probe;
	/* The router has responded since the node stopped being up. */
	bool			outlives_core;
	/* Consecutive failures while the node was up, and black holes. */
	unsigned int		failures, black_holes;
};

static void
run_probes(void *context)
{
	struct peer_watch *watch = context;

	path_probe_run(watch->probes, watch->probe_count);
}

void
peer_watch_init(struct peer_watch *watch)
{
	io_thread_init(&watch->thread, run_probes, watch);
}

/* Start searching at the expected index, since the order rarely changes. */
static struct watched_peer *
find_peer(const struct peer_watch *watch, const char *name, size_t expected)
{
	struct watched_peer *peer;
	size_t i;

	for (i = 0; i < watch->count; i++) {
		peer = &watch->peers[(expected + i) % watch->count];
		if (strcmp(peer->name, name) == 0)
			return peer;
	}
	return NULL;
}

static bool
is_served(const struct core_image *image, const char *name)
{
	REPLICA_EACH_OF_MODEL(replica, &image->replicas, name)
		if (verdict_allows(verdict_of(replica), FOR_WEIGHT) &&
		    replica->node != NULL &&
		    replica->node->state == DROVER_NODE_STATE_UP &&
		    replica->node->drain == DROVER_NODE_DRAIN_NONE)
			return true;
	return false;
}

/* The node's own router still refuses requests for a backend that is down. */
static void
keep_last_replicas(struct core_image *image, struct drover_node_row *node)
{
	const struct replica_entry *replica = image->replicas.entries;
	struct drover_backend_row *backend;
	size_t i;

	for (i = 0; i < image->replicas.entry_count; i++, replica++) {
		if (replica->node != node || replica->backend == NULL)
			continue;
		backend = (struct drover_backend_row *)replica->backend->row;
		if (backend->state != DROVER_BACKEND_STATE_UNKNOWN ||
		    is_served(image, replica->row->name))
			continue;
		backend->state = DROVER_BACKEND_STATE_UP;
		node->state = DROVER_NODE_STATE_SUSPECT;
	}
}

static void
update_peer(struct watched_peer *peer, const struct watched_peer *before,
    const struct drover_node_row *node, int64_t now_ms)
{
	bool up = node->state == DROVER_NODE_STATE_UP;

	if (before != NULL && strcmp(before->last.address, node->router) == 0) {
		*peer = *before;
	} else {
		*peer = (struct watched_peer){ .probed_ms = now_ms,
			.up = true };
		str_set(peer->name, sizeof(peer->name), node->name);
		str_set(peer->last.address, sizeof(peer->last.address),
		    node->router);
	}
	if (peer->up && !up) {
		peer->probed_ms = now_ms - DOUBTFUL_MS;
		peer->outlives_core = false;
		peer->failures = 0;
	}
	peer->up = up;
}

void
peer_watch_update(struct peer_watch *watch, struct core_image *image,
    int64_t now_ms)
{
	struct watched_peer *peers = calloc(image->nodes.count + 1,
	    sizeof(*peers));
	struct drover_node_row *node;
	size_t i, count = 0;

	if (peers == NULL)
		return;
	for (i = 0; (node = table_rows_at(&image->nodes, i)) != NULL; i++) {
		if (node->here || node->agentless || node->router[0] == '\0' ||
		    node->state == DROVER_NODE_STATE_ASLEEP)
			continue;
		update_peer(&peers[count], find_peer(watch, node->name, count),
		    node, now_ms);
		if (peers[count].outlives_core &&
		    (node->state == DROVER_NODE_STATE_DOWN ||
		    node->state == DROVER_NODE_STATE_UNKNOWN))
			keep_last_replicas(image, node);
		count++;
	}
	free(watch->peers);
	watch->peers = peers;
	watch->count = count;
}

/* Returns true if the result affects the routing table. */
static bool
record_probe(struct watched_peer *peer, const struct path_probe *probe)
{
	bool works = probe->result == PATH_WORKS, before = peer->outlives_core;

	peer->probe = 0;
	if (probe->result == PATH_UNKNOWN)
		return false;
	peer->last = *probe;
	peer->failures = works || !peer->up ? 0 : peer->failures + 1;
	peer->black_holes = probe->result == PATH_BLACK_HOLE ?
	    peer->black_holes + 1 : 0;
	peer->outlives_core = works && !peer->up;
	return peer->outlives_core != before;
}

static int64_t
get_interval_ms(const struct peer_watch *watch, const struct watched_peer *peer)
{
	if (!peer->up || peer->suspect || peer->last.result != PATH_WORKS)
		return DOUBTFUL_MS;
	return MAX(HEALTHY_MS, PER_PEER_MS * (int64_t)watch->count);
}

static void
start_round(struct peer_watch *watch, int64_t now_ms)
{
	struct watched_peer *peer;
	size_t i, count = 0;

	for (i = 0; i < watch->count && count < PATH_PROBES_MAX; i++) {
		peer = &watch->peers[watch->turn++ % watch->count];
		if (now_ms - peer->probed_ms < get_interval_ms(watch, peer))
			continue;
		watch->probes[count] = peer->last;
		peer->probe = ++count;
		peer->probed_ms = now_ms;
		peer->suspect = false;
	}
	watch->probe_count = count;
	if (count > 0)
		(void)io_thread_wake(&watch->thread);
}

bool
peer_watch_poll(struct peer_watch *watch, int64_t now_ms)
{
	bool changed = false;
	size_t i;

	if (!io_thread_is_idle(&watch->thread))
		return false;
	for (i = 0; i < watch->count; i++)
		if (watch->peers[i].probe != 0)
			changed |= record_probe(&watch->peers[i],
			    &watch->probes[watch->peers[i].probe - 1]);
	start_round(watch, now_ms);
	return changed;
}

void
peer_watch_suspect(struct peer_watch *watch, const char *node)
{
	struct watched_peer *peer = find_peer(watch, node, 0);

	if (peer != NULL)
		peer->suspect = true;
}

static void
report_peer(const struct watched_peer *peer, const char *node,
    struct finding_list *list)
{
	const struct path_probe *probe = &peer->last;
	char device[96];

	str_setf(device, sizeof(device), FINDING_PEER "%s", peer->name);
	if (probe->result == PATH_BLACK_HOLE)
		(void)finding_list_add(list, FAULT_NET_MTU, device,
		    "packets of %d bytes from %s to %s are lost, but small "
		    "ones arrive; lower the MTU, or allow ICMP on the path",
		    probe->mtu, node, peer->name);
	else if (probe->result == PATH_SILENT)
		(void)finding_list_add(list, FAULT_PEER_UNREACHABLE, device,
		    "the router of %s at %s accepts connections but does not "
		    "respond; run \"droverctl doctor\" there", peer->name,
		    probe->address);
	else
		(void)finding_list_add(list, FAULT_PEER_UNREACHABLE, device,
		    "cannot connect to the router of %s at %s: %s; open this "
		    "TCP port in the firewalls", peer->name, probe->address,
		    strerror(probe->error));
}

void
peer_watch_report(const struct peer_watch *watch, const char *node,
    struct finding_list *list)
{
	size_t i, end = list->count + REPORTED_MAX;

	for (i = 0; i < watch->count && list->count < end; i++)
		if (watch->peers[i].failures >= FAILURES_MIN ||
		    watch->peers[i].black_holes >= FAILURES_MIN)
			report_peer(&watch->peers[i], node, list);
}
