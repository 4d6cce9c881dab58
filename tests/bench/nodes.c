/*
 * Simulate many non-member nodes for a real droverd.  Each joins with the
 * token, connects, and reports its rows once per second like a core.  The
 * program prints "up" when all are connected, and runs until it is killed.
 *
 *	bench-nodes TOKEN DIRECTORY COUNT
 */
#include <errno.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/links.h"
#include "core/cluster/cluster.h"
#include "core/publish/peers.h"
#include "core/publish/report.h"
#include "core/sample/rows.h"
#include "join/join.h"
#include "join/settle.h"
#include "lib/version.h"
#include "tls/context.h"
#include "tls/token.h"

#define DEVICES		12
#define DETAIL_BYTES	512

struct node {
	char		 name[32];
	struct links	*links;
	bool		 up;
	bool		 told;
};

static struct node *nodes;
static unsigned int count, ups;
static uv_loop_t loop;
static struct table_image tables[DROVER_TABLES];
static struct report report;
static struct token token;

static void
require(int condition, const char *what)
{
	if (condition)
		return;
	fprintf(stderr, "%s: %s\n", what, strerror(errno));
	exit(1);
}

static void
join(const char *directory, const char *name, SSL_CTX *context)
{
	char path[256], request[PEM_BYTES], detail[DETAIL_BYTES];
	char router[PEM_BYTES];
	struct join_question question = { name, token.secret, request, "",
		router };
	struct settled settled;
	struct identity identity;
	struct join_response answer;
	char *text, *asked;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	require(mkdir(path, 0700) == 0, path);
	require(stage_request(path, token.fingerprint, request,
	    detail) == 0, detail);
	require(stage_request_router(path, router, detail) == 0, detail);
	asked = question_write(&question);
	require(asked != NULL && join_request(token.addresses[0], context,
	    asked, &text, detail) == 0, detail);
	require(answer_read(text, &answer, detail) == 0, detail);
	require(stage_commit(path, name, token.fingerprint, &answer.stage,
	    &identity, detail) == 0, detail);
	require(join_settle(path, &settled) == 0, path);
	answer_free(&answer);
	free(text);
	free(asked);
}

static bool
on_admit(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	(void)reason;
	(void)context;
	(void)identity;
	(void)detail;
	return true;
}

static void
on_up(void *context, const char *name, uint64_t server, const char *hello)
{
	struct node *node = context;

	(void)name;
	(void)server;
	(void)hello;
	node->up = true;
	node->told = false;
	ups++;
}

static void
on_down(void *context, const char *name, const char *why,
    const struct link_reason *reason)
{
	struct node *node = context;

	(void)reason;
	(void)name;
	(void)why;
	node->up = false;
	ups--;
}

static void
on_heard(void *context, const char *name)
{
	(void)context;
	(void)name;
}

static void
on_came(void *context, const char *name, uint16_t type, const void *bytes,
    size_t length)
{
	struct node *node = context;

	(void)name;
	(void)bytes;
	(void)length;
	if (type == MESSAGE_ROWS_ANEW)
		node->told = false;
}

static void
link_node(struct node *node, const char *directory, const char *member)
{
	struct hello about = { .version = DROVER_VERSION,
		.level = FEATURE_NEWEST, .server = 1,
		.schema = report.now.schema_hash };
	char path[256], detail[LINKS_DETAIL_BYTES];
	char *hello = hello_encode(&about);
	const char *address = token.addresses[0];
	struct links_options options = { .loop = &loop, .directory = path,
		.hello = hello, .events = { .context = node,
		.admit = on_admit, .up = on_up, .down = on_down,
		.heard = on_heard, .received = on_came } };

	snprintf(path, sizeof(path), "%s/%s/cluster", directory, node->name);
	require(links_start(&node->links, &options, detail) == 0, detail);
	require(links_want(node->links, member, &address, 1) == 0, address);
	free(hello);
}

/* Generate a typical sample, in which half of the values change. */
static void
sample(const char *name, unsigned int second)
{
	struct drover_node_row node = { .state = DROVER_NODE_STATE_UP };
	struct sample sampled = { .wall_ns = second * INT64_C(1000000000) };
	struct drover_device_row device;
	unsigned int i;

	for (i = 0; i < NODE_METRICS; i++)
		sampled.node[i] = i % 2 == 0 ? i : i + (second * (i + 7)) %
		    100;
	row_of_sample(&node, &sampled);
	snprintf(node.name, sizeof(node.name), "%s", name);
	table_image_begin(&tables[DROVER_TABLE_NODE]);
	table_image_name(&tables[DROVER_TABLE_NODE], "node", &node);
	table_image_end(&tables[DROVER_TABLE_NODE], NULL, NULL);
	table_image_begin(&tables[DROVER_TABLE_DEVICE]);
	for (i = 0; i < DEVICES; i++) {
		memset(&device, 0, sizeof(device));
		snprintf(device.name, sizeof(device.name), "disk/%u", i);
		snprintf(device.node, sizeof(device.node), "%s", name);
		device.busy = (second * (i + 3)) % 100;
		table_image_name(&tables[DROVER_TABLE_DEVICE], device.name,
		    &device);
	}
	table_image_end(&tables[DROVER_TABLE_DEVICE], NULL, NULL);
}

static void
send_record(struct node *node, const struct flight_record *record)
{
	node->told = record != NULL && links_offer(node->links, "n1",
	    MESSAGE_ROWS, record, record->bytes) == 0;
}

/* Send all rows, under the node's own name.  Later deltas are shared by all. */
static void
tell_all(struct node *node, unsigned int second)
{
	struct flight_record *record;

	sample(node->name, second);
	require(report_capture(&report, tables, 0) == 0, "report");
	free(report_step(&report));
	report.step = second + 1;
	record = report_part(&report, 0, false);
	send_record(node, record);
	free(record);
}

static void
tell(unsigned int second)
{
	struct flight_record *step;
	unsigned int i;

	/*
	 * Use the same name in both samples, so that the delta does not include
	 * it.
	 */
	sample("template", second - 1);
	require(report_capture(&report, tables, 0) == 0, "report");
	free(report_step(&report));
	report.step = second;
	sample("template", second);
	require(report_capture(&report, tables, 0) == 0, "report");
	step = report_step(&report);
	for (i = 0; i < count; i++)
		if (nodes[i].up && nodes[i].told)
			send_record(&nodes[i], step);
	free(step);
	for (i = 0; i < count; i++)
		if (nodes[i].up && !nodes[i].told)
			tell_all(&nodes[i], second);
}

static void
on_second(uv_timer_t *timer)
{
	unsigned int *second = timer->data;

	tell(++*second);
}

static void
start_all(const char *directory)
{
	char detail[DETAIL_BYTES];
	SSL_CTX *context = tls_join_context(token.fingerprint, detail);
	unsigned int i;

	require(context != NULL, detail);
	for (i = 0; i < count; i++) {
		snprintf(nodes[i].name, sizeof(nodes[i].name), "p%d-%u",
		    (int)getpid(), i);
		join(directory, nodes[i].name, context);
		/* The leader expects a heartbeat soon after the join. */
		link_node(&nodes[i], directory, "n1");
		uv_run(&loop, UV_RUN_NOWAIT);
	}
	SSL_CTX_free(context);
}

int
main(int argc, char **argv)
{
	unsigned int second = 0;
	uv_timer_t timer;
	uint32_t table;

	require(argc == 4 && token_decode(argv[1], &token) == 0,
	    "TOKEN DIRECTORY COUNT");
	count = (unsigned int)atoi(argv[3]);
	nodes = calloc(count, sizeof(*nodes));
	/* A link may be closed during a write. */
	signal(SIGPIPE, SIG_IGN);
	uv_loop_init(&loop);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_init(&tables[table], table,
		    &segment_core_schema.tables[table]);
	require(nodes != NULL && report_init(&report) == 0, "memory");
	uv_timer_init(&loop, &timer);
	timer.data = &second;
	uv_timer_start(&timer, on_second, 1000, 1000);
	start_all(argv[2]);
	while (ups < count)
		uv_run(&loop, UV_RUN_ONCE);
	printf("up\n");
	fflush(stdout);
	uv_run(&loop, UV_RUN_DEFAULT);
	return 0;
}
