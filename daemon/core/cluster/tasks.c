/* Collects the information about each node that the leader's tasks need. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "collect/sample.h"
#include "core/cluster/cluster.h"
#include "core/publish/publish.h"
#include "core/serving/service.h"
#include "core/state/leader_tasks.h"
#include "lib/str.h"
#include "rules/absence.h"
#include "rules/plan.h"
#include "rules/typed.h"

static enum node_member
get_member_kind(const struct consensus_server *servers, size_t count,
    const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(servers[i].address, name) == 0 &&
		    servers[i].raft_role != CONSENSUS_SEAT_SPARE)
			return servers[i].raft_role == CONSENSUS_SEAT_VOTER ?
			    MEMBER_VOTER : MEMBER_STANDBY;
	return MEMBER_PLAIN;
}

static struct leader_tasks_node
node_from_about(const char *name, const struct hello *about)
{
	return (struct leader_tasks_node){ .name = name,
		.address = about->address,
		.version = about->version,
		.zone = about->zone,
		.server = about->server,
		.level = about->level };
}

/* Return the node's own node row, or NULL if it has not reported one yet. */
static const struct drover_node_row *
reported_row(const struct peers_node *node)
{
	const struct flight_table *table =
	    &node->rows.rows.tables[DROVER_TABLE_NODE];

	return node->rows.step == 0 || table->used == 0 ? NULL :
	    (const void *)flight_row(table, 0);
}

/* Store the keys that the node has proved on its link, or "" for both. */
static void
read_link_keys(const struct cluster *cluster, struct peers_node *node,
    const struct row_node *row)
{
	struct identity identity;

	node->key[0] = node->router_key[0] = '\0';
	/* The previous machine with this name may still be linked. */
	if (row == NULL ||
	    links_identity(cluster->links, node->name, &identity) != 0 ||
	    (int64_t)identity.number != row->number)
		return;
	memcpy(node->key, identity.key, sizeof(node->key));
	memcpy(node->router_key, identity.router_key, sizeof(node->router_key));
}

/* Draining a node also waits for the requests of its backend group. */
static double
group_requests(const struct cluster *cluster, const char *name)
{
	const struct row_node *row = cluster_node_row(cluster, name);

	return row == NULL || row->drain == DRAIN_NONE ? 0 :
	    service_group_requests(publisher_table(cluster->publisher,
	    DROVER_TABLE_BACKEND), name);
}

/*
 * Return true and set the node's reason if it is unreachable because a plan has
 * suspended it.  The reason changes if the node does not wake in time.
 */
static bool
explain_sleep(const struct cluster *cluster, struct peers_node *node,
    const struct row_node *row)
{
	const struct cluster_state *state = cluster->shared->current;
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	int64_t limit_ms = (int64_t)cluster->config->router.wake_time_ms;
	const struct row_plan *plan;

	if (!absence_is_asleep(row) && node->woken_ms == 0) {
		plan = absence_suspension(state, node->name);
		if (plan == NULL || row->state == NODE_DOWN ||
		    state_step(state, plan->id, 0)->begin_ms == 0)
			return false;
		node->absence = (struct absence){ .kind = ABSENCE_ASLEEP };
		str_set(node->absence.wake_address,
		    sizeof(node->absence.wake_address), plan->device);
		str_fmt(node->reason, sizeof(node->reason), "suspended while "
		    "idle; Wake-on-LAN address %s", node->absence.wake_address);
		return true;
	}
	if (node->woken_ms == 0 && service_is_awaited(publisher_table(
	    cluster->publisher, DROVER_TABLE_QUEUE), node->name, NULL))
		node->woken_ms = now_ms;
	if (node->woken_ms == 0 || now_ms - node->woken_ms < limit_ms) {
		node->absence = typed_get_absence(row);
		str_clip(node->reason, sizeof(node->reason), row->state_reason);
	} else {
		node->absence = (struct absence){ .kind = ABSENCE_NONE };
		str_fmt(node->reason, sizeof(node->reason), "did not wake "
		    "within %d s of Wake-on-LAN; see drover-sleep(7)",
		    (int)(limit_ms / 1000));
	}
	return true;
}

static struct leader_tasks_node
describe_node(const struct cluster *cluster, struct peers_node *node)
{
	const struct row_node *row = cluster_node_row(cluster, node->name);
	const struct drover_node_row *said = reported_row(node);
	struct leader_tasks_node described = node_from_about(node->name,
	    &node->about);

	described.says = node->linked;
	read_link_keys(cluster, node, row);
	described.key = node->key;
	described.router_key = node->router_key;
	/* The state of a node that has rejoined is not known yet. */
	described.found = row != NULL && row->number != node->number ?
	    NODE_UNKNOWN : (enum node_found)node->found;
	if (described.found < NODE_SUSPECT)
		node->woken_ms = 0;
	else if (row != NULL && explain_sleep(cluster, node, row))
		described.found = NODE_DOWN;
	if (described.found >= NODE_SUSPECT && node->is_too_old) {
		str_clip(node->reason, sizeof(node->reason), node->failed);
		node->absence = (struct absence){ .kind = ABSENCE_NONE };
	}
	described.reason = node->reason;
	described.absence = node->absence;
	described.in_flight = said == NULL ? NAN : said->in_flight;
	described.sampled_ns = said == NULL ? 0 : said->sampled;
	return described;
}

static struct leader_tasks_node
describe_self(const struct cluster *cluster)
{
	struct leader_tasks_node self = node_from_about(cluster->name,
	    &cluster->hello);

	self.says = true;
	self.key = cluster->identity.key;
	self.router_key = cluster->identity.router_key;
	self.found = NODE_UP;
	self.reason = "it runs";
	self.in_flight = cluster->sample->node[NODE_METRIC_in_flight];
	self.sampled_ns = cluster->sample->wall_ns;
	return self;
}

/*
 * Describe a host without droverd from its watcher's report.  An intermittent
 * host stays up in the shared state, so that its absence raises no fault.
 */
static struct leader_tasks_node
describe_host(const struct row_node *row, const struct drover_node_row *said)
{
	return (struct leader_tasks_node){ .name = row->name, .says = true,
		.address = row->address, .version = "", .zone = "",
		.found = row->intermittent ||
		    said->state > DROVER_NODE_STATE_DOWN ? NODE_UP :
		    (enum node_found)said->state,
		.reason = row->intermittent ? "it is an intermittent host" :
		    said->state_reason[0] != '\0' ? said->state_reason :
		    "its server responds",
		.in_flight = said->in_flight, .sampled_ns = said->sampled };
}

void
cluster_tasks(struct cluster *cluster)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster->peers.count + 1, server_count;
	const struct table_image *shown = publisher_table(cluster->publisher,
	    DROVER_TABLE_NODE);
	const struct drover_node_row *said;
	const struct row_node *row;
	struct leader_tasks_node *nodes;

	if (!shared_leads(cluster->shared) || cluster->tasks->busy)
		return;
	nodes = calloc(count + shown->slots, sizeof(*nodes));
	if (nodes == NULL)
		return;
	server_count = cluster_servers(cluster, servers);
	nodes[0] = describe_self(cluster);
	for (i = 1; i < count; i++)
		nodes[i] = describe_node(cluster, cluster->peers.nodes[i - 1]);
	TABLE_IMAGE_EACH(said, shown) {
		row = cluster_node_row(cluster, said->name);
		if (row != NULL && row->agentless)
			nodes[count++] = describe_host(row, said);
	}
	for (i = 0; i < count; i++) {
		nodes[i].member = get_member_kind(servers, server_count,
		    nodes[i].name);
		nodes[i].in_flight += group_requests(cluster, nodes[i].name);
	}
	leader_tasks_tick(cluster->tasks, nodes, count,
	    cluster->sample->boottime_ns / 1000000,
	    (int64_t)cluster->config->backend.probe_interval_ms);
	free(nodes);
}
