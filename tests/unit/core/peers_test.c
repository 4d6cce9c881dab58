/* Test what a node records about its peers and asks of them, without links. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "collect/sample.h"
#include "config/config.h"
#include "core/cluster/cluster.h"
#include "core/publish/publish.h"
#include "core/state/shared.h"
#include "tests/unit/suite.h"

static uv_loop_t loop;
static struct cluster cluster;
static struct shared shared;
static struct report report;
static struct peers_node *n2;
/* The last call that would have used a link. */
static char called[128];

int	__wrap_report_stream_start(struct report_stream *stream,
	    const struct report_stream_link *link, struct report *rows,
	    struct report_stream_full *all);
int	__wrap_links_offer(struct links *links, const char *node, uint16_t type,
	    const void *bytes, size_t length);
int	__wrap_links_status(const struct links *links, const char *node,
	    struct link_status *status);
int64_t	__wrap_shared_time_ms(const struct shared *unused);
void	__wrap_links_unwant(struct links *links, const char *node);
int	__wrap_mark_write(const struct shared *unused, const char *name,
	    const char *text);

int
__wrap_report_stream_start(struct report_stream *stream,
    const struct report_stream_link *link, struct report *rows,
    struct report_stream_full *all)
{
	(void)stream;
	(void)link;
	(void)rows;
	(void)all;
	strcpy(called, "send view");
	return 0;
}

int
__wrap_links_offer(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	(void)links;
	if (type == MESSAGE_VIEW_WANT)
		snprintf(called, sizeof(called), "want %s %.*s", node,
		    (int)length, (const char *)bytes);
	return 0;
}

int
__wrap_links_status(const struct links *links, const char *node,
    struct link_status *status)
{
	(void)links;
	(void)node;
	(void)status;
	return -ENOENT;
}

int64_t
__wrap_shared_time_ms(const struct shared *unused)
{
	(void)unused;
	return 0;
}

void
__wrap_links_unwant(struct links *links, const char *node)
{
	(void)links;
	snprintf(called, sizeof(called), "unwant %s", node);
}

int
__wrap_mark_write(const struct shared *unused, const char *name,
    const char *text)
{
	(void)unused;
	(void)name;
	(void)text;
	return 0;
}

/* Set up n1, whose log is still opening, and its link to n2. */
static void
begin(void)
{
	static max_align_t links;

	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	CU_ASSERT_EQUAL_FATAL(report_init(&report), 0);
	shared = (struct shared){ .phase = SHARED_OPENING,
		.current = state_new() };
	CU_ASSERT_PTR_NOT_NULL_FATAL(shared.current);
	cluster = (struct cluster){ .loop = &loop, .name = "n1",
		.shared = &shared, .links = (struct links *)&links,
		.peers.schema = &report.now };
	CU_ASSERT_EQUAL_FATAL(report_init(&cluster.views.sent), 0);
	reported_init(&cluster.views.member_view, &report.now);
	n2 = peers_add(&cluster.peers, "n2");
	CU_ASSERT_PTR_NOT_NULL_FATAL(n2);
	n2->linked = true;
	called[0] = '\0';
}

static void
end(void)
{
	cluster_free(&cluster);
	report_free(&report);
	state_drop(shared.current);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static void
subscription_waits_for_log(void)
{
	static struct publisher publisher;
	static struct sample sample;
	uint32_t i;

	begin();
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_init(&publisher.tables[i], i,
		    &segment_core_schema.tables[i]);
	cluster.publisher = &publisher;
	cluster.sample = &sample;
	cluster_hear_view_want(&cluster, n2, "1");
	cluster_view_send(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "");
	shared.phase = SHARED_READY;
	cluster_view_send(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "send view");
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_free(&publisher.tables[i]);
	end();
}

static void
invalid_view_cancels_subscription(void)
{
	const uint64_t truncated = 0;

	begin();
	n2->about.has_log = true;
	cluster_view_poll(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "want n2 1");
	cluster_hear_view(&cluster, n2, &truncated, sizeof(truncated));
	CU_ASSERT_STRING_EQUAL(called, "want n2 0");
	cluster_view_poll(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "want n2 1");
	end();
}

static void
former_leader_notices_waking(void)
{
	struct config_errors errors = { 0 };
	struct config *config = NULL;
	struct row_node *row;

	begin();
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", "", 0,
	    &errors), 0);
	cluster.config = config;
	shared.phase = SHARED_READY;
	row = calloc(1, sizeof(*row));
	if (row == NULL)
		abort();
	strcpy(row->name, "n2");
	row->state = NODE_DOWN;
	CU_ASSERT_EQUAL_FATAL(state_put(shared.current, ROW_TABLE_NODE, row),
	    0);
	n2->woken_ms = 1;
	liveness_check_nodes(&cluster, 0);
	CU_ASSERT_EQUAL(n2->woken_ms, 1);
	suspicion_heard(&cluster.suspicions, n2->suspicion,
	    (int64_t)uv_now(&loop));
	liveness_check_nodes(&cluster, 0);
	CU_ASSERT_EQUAL(n2->found, DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(n2->woken_ms, 0);
	config_free(config);
	end();
}

static void
undisputed_roster_ends_dialing(void)
{
	begin();
	CU_ASSERT_PTR_NOT_NULL_FATAL(peers_add(&cluster.peers, "n3"));
	cluster.rosters.saved = json_pack("{s:[{s:s, s:s}, {s:s, s:s}]}",
	    "members", "name", "n2", "address", "", "name", "n3", "address",
	    "");
	cluster.rosters.current = json_pack("{s:[{s:s, s:s}]}", "members",
	    "name", "n2", "address", "");
	n2->roster = json_incref(cluster.rosters.current);
	cluster.rosters.unopposed_ms = uv_now(&loop);
	cluster_roster_poll(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "");
	cluster.rosters.unopposed_ms -= 3600000;
	cluster_roster_poll(&cluster);
	CU_ASSERT_STRING_EQUAL(called, "unwant n3");
	end();
}

static const struct suite_test tests[] = {
	{ "a subscription waits until the log is open",
	    subscription_waits_for_log },
	{ "an invalid view cancels the subscription",
	    invalid_view_cancels_subscription },
	{ "a former leader notices that a node woke",
	    former_leader_notices_waking },
	{ "an undisputed roster ends the dialing of former members",
	    undisputed_roster_ends_dialing },
};

SUITE_MAIN("core-peers", tests)
