#include "core/cluster/subscription.h"

#include <string.h>

#include "collect/sample.h"
#include "core/publish/publish.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"

/* Switch to another member if the current one sends nothing for this long. */
#define SILENT_MS	30000
/*
 * The total traffic for views grows with the square of the node count, so the
 * interval between views grows by one second for every VIEW_NODES nodes.
 */
#define VIEW_NODES	100

/* Send queued parts of a full view without waiting for the next interval. */
static void
send_queued_parts(struct cluster *cluster)
{
	struct report_stream_link link;
	struct peers_node *node;

	PEERS_EACH(node, &cluster->peers) {
		link = (struct report_stream_link){ cluster->links, node->name,
			MESSAGE_VIEW, needs_narrow_rows(node) };
		if (node->linked && node->viewed)
			node->viewed = report_stream_send(&node->viewing, &link,
			    NULL) == 0;
	}
}

void
cluster_view_send(struct cluster *cluster)
{
	struct report_stream_record *steps[2] = { NULL };
	struct report_stream_full all[2] = { { .count = 0 } };
	struct report_stream_link link;
	struct peers_node *node;
	bool taken = false;

	/* Do not relay another member's view.  Subscribers wait for ours. */
	if (uses_remote_view(cluster))
		return;
	send_queued_parts(cluster);
	if (cluster->views.versions++ % (1 +
	    cluster->peers.count / VIEW_NODES) != 0)
		return;
	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !node->views)
			continue;
		if (!taken && report_capture(&cluster->views.sent,
		    cluster->publisher->tables,
		    cluster->sample->wall_ns) == 0)
			report_stream_step(&cluster->views.sent,
			    has_narrow_peer(cluster), steps);
		taken = true;
		link = (struct report_stream_link){ cluster->links, node->name,
			MESSAGE_VIEW, needs_narrow_rows(node) };
		if (!node->viewed)
			cluster_report_schema(cluster, node, MESSAGE_VIEW);
		node->viewed = (node->viewed ?
		    report_stream_send(&node->viewing, &link,
		    steps[link.is_narrow]) :
		    report_stream_start(&node->viewing, &link,
		    &cluster->views.sent, &all[link.is_narrow])) == 0;
	}
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		report_stream_release(steps[i]);
		report_stream_release_full(&all[i]);
	}
}

void
cluster_hear_view_want(struct cluster *cluster, struct peers_node *node,
    const char *word)
{
	(void)cluster;
	node->views = strcmp(word, "1") == 0;
	node->viewed = false;
	report_stream_clear(&node->viewing);
}

static void
want_view(struct cluster *cluster, const char *node, const char *word)
{
	(void)links_offer(cluster->links, node, MESSAGE_VIEW_WANT, word,
	    strlen(word));
}

void
cluster_hear_view(struct cluster *cluster, struct peers_node *node,
    const void *bytes, size_t length)
{
	int error;

	if (strcmp(node->name, cluster->views.supplier) != 0 ||
	    reported_is_leftover(&cluster->views.member_view, bytes, length,
	    node->about.schema != cluster->hello.schema))
		return;
	cluster->views.active_ms = (int64_t)uv_now(cluster->loop);
	error = reported_apply(&cluster->views.member_view, bytes, length);
	if (error == 0)
		return;
	/*
	 * The next poll requests the whole view again, possibly from another
	 * member.
	 */
	log_debug("cannot apply the view from %s: %s", node->name,
	    strerror(-error));
	want_view(cluster, node->name, "0");
	cluster->views.supplier[0] = '\0';
}

int64_t
cluster_view_age_ms(const struct cluster *cluster)
{
	return cluster->views.supplier[0] == '\0' ? -1 :
	    (int64_t)uv_now(cluster->loop) - cluster->views.active_ms;
}

/* A member that reconnected between two checks has lost the subscription. */
void
cluster_view_meet(struct cluster *cluster, const char *name)
{
	if (cluster->views.supplier[0] == '\0') {
		/* The router rejects other nodes until a view lists them. */
		cluster_view_poll(cluster);
	} else if (strcmp(name, cluster->views.supplier) == 0) {
		reported_begin(&cluster->views.member_view);
		want_view(cluster, name, "1");
	}
}

/* Choose the leader, or the next member after the one that sent nothing. */
static const struct peers_node *
choose_view_source(const struct cluster *cluster, const char *previous)
{
	const struct peers_node *node = peers_find(&cluster->peers,
	    cluster->leader), *first = NULL;

	if (node != NULL && node->linked && strcmp(node->name, previous) != 0)
		return node;
	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !node->about.has_log ||
		    !cluster_is_member(cluster, node))
			continue;
		if (strcmp(node->name, previous) > 0)
			return node;
		if (first == NULL)
			first = node;
	}
	return first;
}

void
cluster_view_poll(struct cluster *cluster)
{
	const struct peers_node *node = peers_find(&cluster->peers,
	    cluster->views.supplier);
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	bool told = uses_remote_view(cluster);

	if (told && node != NULL && node->linked &&
	    cluster_is_member(cluster, node) &&
	    now_ms - cluster->views.active_ms < SILENT_MS)
		return;
	if (node != NULL)
		want_view(cluster, node->name, "0");
	node = told ? choose_view_source(cluster, cluster->views.supplier) :
	    NULL;
	str_set(cluster->views.supplier, sizeof(cluster->views.supplier),
	    node == NULL ? "" : node->name);
	cluster->views.active_ms = now_ms;
	reported_begin(&cluster->views.member_view);
	if (node != NULL)
		want_view(cluster, node->name, "1");
}
