/*
 * Measure the longest time for which the shared state keeps the event loop
 * busy, at the usual size of the state and at ten times that size:
 *
 *	write	a leader applies entries, checkpoints its database, takes a
 *		snapshot and deletes old log segments
 *	join	it sends the snapshot to a new member, which installs it and
 *		applies the entries after it
 *
 * Both servers share one loop, so an iteration can contain the work of both.
 * The value is the elapsed time of the longest iteration, without the wait for
 * events.  The peer is the highest CPU time of an iteration.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/clock.h"
#include "lib/util.h"
#include "raft/membership.h"
#include "tests/unit/cluster/cable.h"
#include "tests/unit/core/node.h"

#define USUAL_ENTRIES	10000
#define OUTSTANDING	32

static struct server {
	struct node	node;
	struct cable	cable;
} servers[2];
static struct shared *const leader = &servers[0].node.own;
static uv_loop_t loop;
static int64_t longest_ns, longest_cpu_ns;
static int proposed, applied, wanted;
static bool changed;

static void
must(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "bench-stalls: cannot %s\n", what);
	exit(1);
}

static void
ignore_event(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)context, (void)id, (void)object, (void)text;
}

static void
ignore_change(void *context)
{
	(void)context;
}

static void
open_server(struct server *server, const char *name, int usual)
{
	static const struct event_sink sink = { ignore_event, NULL, NULL };
	struct shared *shared = &server->node.own;

	node_make(&server->node);
	cable_make(&server->cable, name);
	*shared = (struct shared){ .loop = &loop, .node = name, .sink = &sink,
		.directory = server->node.directory, .changed = ignore_change,
		.snapshot_threshold = usual < USUAL_ENTRIES ? usual / 2 : 0 };
	must(shared_start(shared) == 0, "start a server");
	shared->transport = &server->cable.transport;
	shared->joins = shared != leader;
	shared_open(shared);
}

static void
on_applied(void *context, const struct rules_result *result)
{
	(void)context;
	must(result->reply == REPLY_OK || result->reply == REPLY_BUSY,
	    "apply an entry");
	applied++;
}

/* Change the role of an account, which adds a row to the audit log. */
static void
propose(void)
{
	char request[32], account[32];
	struct entry entry;

	snprintf(request, sizeof(request), "bench-%d", proposed);
	snprintf(account, sizeof(account), "bench-%d", proposed % 63);
	node_begin(&entry, ENTRY_ACCOUNT_PUT, request);
	entry_add_target(&entry, account);
	entry_add_number(&entry, ARGUMENT_ROLE, proposed++ % 2 == 0 ?
	    ROLE_VIEWER : ROLE_OPERATOR);
	shared_propose(leader, &entry, on_applied, NULL);
}

static void
run_once(void)
{
	int64_t idle_ns = (int64_t)uv_metrics_idle_time(&loop);
	int64_t cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID);
	int64_t busy_ns = clock_ns(CLOCK_MONOTONIC);

	while (proposed < wanted && proposed - applied < OUTSTANDING)
		propose();
	uv_run(&loop, UV_RUN_ONCE);
	busy_ns = clock_ns(CLOCK_MONOTONIC) - busy_ns;
	cpu_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID) - cpu_ns;
	busy_ns -= (int64_t)uv_metrics_idle_time(&loop) - idle_ns;
	longest_ns = MAX(longest_ns, busy_ns);
	longest_cpu_ns = MAX(longest_cpu_ns, cpu_ns);
}

static void
write_entries(int count)
{
	for (wanted += count; applied < wanted;)
		run_once();
}

static void
on_changed(void *context, int status)
{
	(void)context;
	must(status == 0, "change the members");
	changed = true;
}

static void
await_change(int error)
{
	must(error == 0, "propose a change of members");
	for (changed = false; !changed;)
		run_once();
}

static void
report(const char *what, const char *size)
{
	struct stat status;

	must(stat(node_file(&servers[0].node, "state.db"), &status) == 0,
	    "find state.db");
	printf("{\"name\":\"stall_%s_%s\",\"value\":%.2f,\"unit\":\"ms\","
	    "\"peer\":%.2f,\"ratio\":null,\"state_mib\":%.1f}\n", what, size,
	    (double)longest_ns / 1e6, (double)longest_cpu_ns / 1e6,
	    (double)status.st_size / 1048576);
	longest_ns = longest_cpu_ns = 0;
}

static void
measure(const char *size, int usual, int times)
{
	struct shared *joiner = &servers[1].node.own;
	struct entry entry;
	uint64_t id;
	size_t i;

	uv_loop_init(&loop);
	uv_loop_configure(&loop, UV_METRICS_IDLE_TIME);
	cables_begin(&loop);
	open_server(&servers[0], "n1", usual);
	open_server(&servers[1], "n2", usual);
	while (!shared_leads(leader) || joiner->phase != SHARED_READY)
		run_once();
	node_begin_level(&entry);
	proposed++;
	shared_propose(leader, &entry, on_applied, NULL);
	write_entries(1);
	write_entries(usual * (times - 1) + 1);
	longest_ns = longest_cpu_ns = 0;
	write_entries(usual);
	report("write", size);
	must(shared_identify(joiner, &id) == 0, "read the server ID");
	await_change(consensus_add(leader->consensus, id, "n2", on_changed,
	    NULL));
	await_change(consensus_assign(leader->consensus, id,
	    CONSENSUS_SEAT_STANDBY, on_changed, NULL));
	while (shared_applied(joiner) < shared_applied(leader))
		run_once();
	report("join", size);
	for (i = 0; i < ARRAY_SIZE(servers); i++) {
		shared_stop(&servers[i].node.own);
		cable_unplug(&servers[i].cable);
	}
	cables_end();
	uv_run(&loop, UV_RUN_DEFAULT);
	for (i = 0; i < ARRAY_SIZE(servers); i++) {
		shared_free(&servers[i].node.own);
		node_remove(&servers[i].node);
	}
	uv_loop_close(&loop);
}

int
main(int argc, char **argv)
{
	signal(SIGPIPE, SIG_IGN);
	if (argc > 1 && strcmp(argv[1], "--smoke") == 0) {
		measure("small", 200, 1);
		return 0;
	}
	measure("usual", USUAL_ENTRIES, 1);
	measure("tenfold", USUAL_ENTRIES, 10);
	return 0;
}
