/*
 * Failure detection: decides whether each node is up, suspect or down, as seen
 * from this member.  The leader's tasks write its verdicts to the shared
 * state.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "core/cluster/cluster.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/typed.h"

/* Start watching a node, continuing from the state that the log records. */
static void
start_watching(struct cluster *cluster, const struct row_node *row)
{
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	int64_t age_ms = shared_time_ms(cluster->shared) - row->state_ms;
	struct peers_node *node = peers_add(&cluster->peers, row->name);

	if (node == NULL || (node->suspicion >= 0 &&
	    node->number == row->number))
		return;
	/* The history of a previous node with this name does not apply. */
	if (node->suspicion >= 0)
		suspicion_remove(&cluster->suspicions, node->suspicion);
	node->suspicion = suspicion_add(&cluster->suspicions, row->name,
	    now_ms);
	if (node->suspicion < 0)
		return;
	node->number = row->number;
	node->found = (enum drover_node_state)row->state;
	node->found_ms = now_ms - (age_ms > 0 ? age_ms : 0);
	suspicion_assume(&cluster->suspicions, node->suspicion, node->found,
	    node->found_ms, now_ms);
	str_clip(node->reason, sizeof(node->reason), row->state_reason);
	node->absence = typed_get_absence(row);
}

/*
 * Return true if a removed node linked before its removal was applied here.  A
 * node whose number is above the applied index may simply have joined since.
 */
static bool
linked_before_removal(const struct cluster *cluster,
    const struct peers_node *node)
{
	struct link_status status;

	return node->linked &&
	    links_status(cluster->links, node->name, &status) == 0 &&
	    status.up && status.number > 0 &&
	    (int64_t)status.number <= shared_applied(cluster->shared);
}

static void
forget_removed(struct cluster *cluster, const struct cluster_state *state)
{
	struct peers_node *node;
	size_t i;

	for (i = cluster->peers.count; i-- > 0;) {
		node = cluster->peers.nodes[i];
		if (state_node(state, node->name) != NULL ||
		    (node->suspicion < 0 && !linked_before_removal(cluster,
		    node)))
			continue;
		if (node->suspicion >= 0)
			suspicion_remove(&cluster->suspicions, node->suspicion);
		links_drop(cluster->links, node->name,
		    "it was removed from the cluster");
		links_unwant(cluster->links, node->name);
		if (cluster->watch != NULL)
			reconcile_forget_node(cluster->watch, node->name);
		peers_remove(&cluster->peers, node->name);
	}
}

static void
watch_all(struct cluster *cluster, const struct cluster_state *state)
{
	const struct row_node *row;
	struct peers_node *node;

	STATE_EACH(row, state, NODE)
		if (strcmp(row->name, cluster->name) != 0 && !row->agentless)
			start_watching(cluster, row);
	PEERS_EACH(node, &cluster->peers)
		if (node->suspicion >= 0)
			suspicion_member(&cluster->suspicions,
			    node->suspicion, node->about.has_log &&
			    cluster_is_member(cluster, node));
	forget_removed(cluster, state);
}

static struct peers_node *
find_by_suspicion(const struct cluster *cluster, int suspicion)
{
	size_t i;

	for (i = 0; i < cluster->peers.count; i++)
		if (cluster->peers.nodes[i]->suspicion == suspicion)
			return cluster->peers.nodes[i];
	return NULL;
}

static void
apply_decision(struct cluster *cluster,
    const struct suspicion_decision *decision)
{
	struct peers_node *node = find_by_suspicion(cluster, decision->node);
	const struct peers_node *witness = find_by_suspicion(cluster,
	    decision->witness);

	if (node == NULL)
		return;
	if (decision->witness >= 0) {
		if (witness != NULL)
			(void)links_offer(cluster->links, witness->name,
			    MESSAGE_ASK, node->name, strlen(node->name));
		return;
	}
	node->found = decision->state;
	/* Leadership may have moved since the node was asked to wake. */
	if (node->found == DROVER_NODE_STATE_UP)
		node->woken_ms = 0;
	node->found_ms = (int64_t)uv_now(cluster->loop);
	str_clip(node->reason, sizeof(node->reason), decision->reason);
	node->absence = decision->absence;
	if (decision->cause == SUSPICION_STOPPED)
		node->absence.kind = ABSENCE_STOPPED;
	log_info("%s: %s", node->name, node->reason);
}

/* A node is not down if its machine responds and only droverd is stalled. */
static void
check_machines(struct cluster *cluster, int64_t now_ms)
{
	const struct peers_node *node;
	struct link_status status;

	PEERS_EACH(node, &cluster->peers)
		if (node->suspicion >= 0 &&
		    node->found != DROVER_NODE_STATE_UP &&
		    links_status(cluster->links, node->name, &status) == 0 &&
		    status.stands_still)
			suspicion_machine_answers(&cluster->suspicions,
			    node->suspicion, now_ms);
}

static void
count_interfaces(struct cluster *cluster, const struct peers_node *node)
{
	const struct flight_table *devices =
	    &node->rows.rows.tables[DROVER_TABLE_DEVICE];
	struct suspicion_counters counters = { .interfaces = 0 };
	const unsigned char *row;
	uint32_t slot;

	if (node->suspicion < 0 || node->rows.step == 0 || node->rows.partial)
		return;
	for (slot = 0; slot < devices->used; slot++) {
		row = flight_row(devices, slot);
		if (flight_generation(row) != 0)
			suspicion_count_device(&counters, (const void *)row);
	}
	suspicion_counted(&cluster->suspicions, node->suspicion, &counters);
}

int64_t
liveness_get_timeout_ms(const struct config *config)
{
	return (int64_t)MAX(config->detection.timeout_ms,
	    config->detection.failure_threshold *
	    config->detection.check_interval_ms);
}

void
liveness_check_nodes(struct cluster *cluster, int64_t late_ms)
{
	const struct cluster_state *state = cluster_shared(cluster);
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	struct suspicion_decision decision;
	size_t i;

	if (state == NULL)
		return;
	watch_all(cluster, state);
	check_machines(cluster, now_ms);
	for (i = 0; i < cluster->peers.count; i++)
		count_interfaces(cluster, cluster->peers.nodes[i]);
	cluster->suspicions.silence_ms =
	    liveness_get_timeout_ms(cluster->config);
	suspicion_late(&cluster->suspicions, late_ms, now_ms);
	while (suspicion_poll(&cluster->suspicions, now_ms, &decision))
		apply_decision(cluster, &decision);
}

void
liveness_handle_query(struct cluster *cluster, struct peers_node *node,
    const char *name)
{
	const struct peers_node *asked = peers_find(&cluster->peers, name);
	char response[128];
	int64_t ago_ms = -1;

	if (asked != NULL && asked->suspicion >= 0 && asked->linked)
		ago_ms = suspicion_heard_ago_ms(&cluster->suspicions,
		    asked->suspicion, (int64_t)uv_now(cluster->loop));
	str_fmt(response, sizeof(response), "%" PRId64 " %s", ago_ms,
	    CLIP(name, 64));
	(void)links_offer(cluster->links, node->name, MESSAGE_HEARD, response,
	    strlen(response));
}

void
liveness_handle_response(struct cluster *cluster, struct peers_node *node,
    const char *text)
{
	const struct peers_node *asked;
	char *name;
	int64_t ago_ms = strtoll(text, &name, 10);

	asked = *name == ' ' ? peers_find(&cluster->peers, name + 1) : NULL;
	if (asked != NULL && asked->suspicion >= 0 && node->suspicion >= 0)
		suspicion_answered(&cluster->suspicions, asked->suspicion,
		    node->suspicion, ago_ms);
}
