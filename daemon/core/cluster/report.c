/* Sends this node's rows, findings and events, and receives those of others. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "collect/sample.h"
#include "core/cluster/cluster.h"
#include "core/cluster/subscription.h"
#include "core/faults/faults.h"
#include "core/publish/publish.h"
#include "core/publish/row_text.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"

/* Minimum interval between requests to resend all rows. */
#define RESEND_MS	5000
/* After this long, report without the inventory of slow backends. */
#define INVENTORY_MS	5000

static void
send_findings(struct cluster *cluster, const struct peers_node *node,
    const char *findings)
{
	if (findings != NULL)
		(void)links_offer(cluster->links, node->name,
		    MESSAGE_FINDINGS, findings, strlen(findings));
}

/* Send the schema before the first rows if the peer's schema differs. */
void
cluster_report_schema(struct cluster *cluster, const struct peers_node *node,
    enum cluster_message type)
{
	struct flight_record *record;

	if (node->about.schema == cluster->hello.schema)
		return;
	record = report_schema(cluster->report, needs_narrow_rows(node));
	if (record != NULL)
		(void)links_offer(cluster->links, node->name, (uint16_t)type,
		    record, record->bytes);
	free(record);
}

static struct report_stream_link
link_to(const struct cluster *cluster, const struct peers_node *node)
{
	return (struct report_stream_link){ cluster->links, node->name,
		MESSAGE_ROWS, needs_narrow_rows(node) };
}

/*
 * Return true once this node's report is complete enough to send.  Until then,
 * the other nodes and their routers use the report from before the restart.
 */
static bool
is_report_ready(const struct cluster *cluster)
{
	return cluster->knows || (cluster->settling.started_ms != 0 &&
	    uv_now(cluster->loop) >=
	    cluster->settling.started_ms + INVENTORY_MS);
}

void
cluster_report_all_rows(struct cluster *cluster, struct peers_node *node)
{
	struct faults *faults = cluster->faults;
	struct report_stream_link link = link_to(cluster, node);
	struct report_stream_full all = { .count = 0 };

	if (!node->about.has_log || !is_report_ready(cluster))
		return;
	cluster_report_schema(cluster, node, MESSAGE_ROWS);
	node->reported = report_stream_start(&node->telling, &link,
	    cluster->report, &all) == 0;
	report_stream_release_full(&all);
	if (faults != NULL)
		send_findings(cluster, node, faults_build_full_report(faults));
}

void
cluster_report_changes(struct cluster *cluster, const char *findings)
{
	struct report_stream_record *steps[2];
	struct report_stream_link link;
	struct peers_node *node;

	if (cluster->links == NULL)
		return;
	report_stream_step(cluster->report, has_narrow_peer(cluster), steps);
	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !node->about.has_log)
			continue;
		if (!node->reported) {
			cluster_report_all_rows(cluster, node);
			continue;
		}
		link = link_to(cluster, node);
		node->reported = report_stream_send(&node->telling, &link,
		    steps[link.is_narrow]) == 0;
		send_findings(cluster, node, findings);
	}
	report_stream_release(steps[false]);
	report_stream_release(steps[true]);
}

/* Rate-limit the requests, because records already in transit also fail. */
static void
request_resend(struct cluster *cluster, struct peers_node *node)
{
	int64_t now_ms = (int64_t)uv_now(cluster->loop);

	if (node->requested_ms != 0 && now_ms - node->requested_ms < RESEND_MS)
		return;
	node->requested_ms = now_ms;
	(void)links_offer(cluster->links, node->name, MESSAGE_ROWS_ANEW, "", 0);
}

void
cluster_report_receive_findings(struct cluster *cluster,
    struct peers_node *node, const void *bytes, size_t length)
{
	if (cluster->watch != NULL &&
	    reconcile_store_report(cluster->watch, node->name, bytes, length,
		cluster->sample->boottime_ns / 1000000) == -ESTALE)
		request_resend(cluster, node);
}

void
cluster_report_receive_rows(struct cluster *cluster, struct peers_node *node,
    const void *bytes, size_t length)
{
	if (reported_apply(&node->rows, bytes, length) != 0)
		request_resend(cluster, node);
}

static char *
encode_event(const struct drover_event *event)
{
	json_t *object = json_pack("{s:I, s:i, s:s, s:s, s:s, s:s}",
	    "time_ns", (json_int_t)event->time_ns,
	    "severity", (int)event->severity, "node", event->node,
	    "kind", event->kind, "object", event->object,
	    "text", event->text);
	char *text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);

	json_decref(object);
	return text;
}

void
cluster_report_event(struct cluster *cluster, const struct drover_event *event,
    bool members)
{
	const struct peers_node *node;
	char *text = NULL;
	size_t i;

	for (i = 0; cluster->links != NULL && i < cluster->peers.count; i++) {
		node = cluster->peers.nodes[i];
		if (!node->linked || strcmp(event->node, node->name) == 0 ||
		    !(node->about.has_log ? members : node->views))
			continue;
		if (text == NULL && (text = encode_event(event)) == NULL)
			return;
		(void)links_offer(cluster->links, node->name, MESSAGE_EVENT,
		    text, strlen(text));
	}
	free(text);
}

static bool
parse_string(const json_t *object, const char *name, char *text,
    size_t capacity)
{
	const char *value = json_get_string(object, name);

	if (value == NULL || strlen(value) >= capacity)
		return false;
	memcpy(text, value, strlen(value) + 1);
	return true;
}

void
cluster_report_receive_event(struct cluster *cluster, struct peers_node *node,
    const void *bytes, size_t length)
{
	json_t *object = json_loadb(bytes, length, JSON_REJECT_DUPLICATES,
	    NULL);
	struct drover_event event = { .sequence = 0 };
	json_int_t time_ns = 0;
	int severity = 0;

	if (object != NULL && json_unpack(object, "{s:I, s:i}", "time_ns",
	    &time_ns, "severity", &severity) == 0 &&
	    severity >= DROVER_SEVERITY_INFO &&
	    severity <= DROVER_SEVERITY_CRITICAL &&
	    parse_string(object, "node", event.node, sizeof(event.node)) &&
	    parse_string(object, "kind", event.kind, sizeof(event.kind)) &&
	    parse_string(object, "object", event.object,
	    sizeof(event.object)) &&
	    parse_string(object, "text", event.text, sizeof(event.text))) {
		event.time_ns = time_ns;
		event.severity = (enum drover_severity)severity;
		/* Only non-members accept events relayed for another node. */
		if (cluster->hello.has_log)
			COPY(event.node, node->name);
		else if (str_has_prefix(event.kind, "fault.") ||
		    str_has_prefix(event.kind, "plan."))
			log_info("%s %s: %s", event.kind, event.object,
			    event.text);
		publisher_foreign(cluster->publisher, &event);
		if (cluster_is_member(cluster, node))
			roles_note_event(cluster, &event);
		if (cluster->hello.has_log)
			cluster_report_event(cluster, &event, false);
	}
	json_decref(object);
}
