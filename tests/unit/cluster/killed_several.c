/*
 * Run three Raft servers as separate processes over TCP, and kill them
 * repeatedly while the leader proposes entries.  All must have the same state
 * at each log index, and no acknowledged entry may be lost.
 *
 * The state machines are not persistent, so each start reads the snapshot and
 * the log.  Set DROVER_KILLS=N for more kills.
 */
#include "tests/unit/cluster/group.h"

#include <sys/socket.h>
#include <sys/wait.h>

#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tests/unit/killing.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define SERVERS		3
#define KILLS		40
#define INDEXES		(1 << 20)
#define OUTSTANDING	8
#define PATIENCE_MS	30000

/* A progress report that a server writes to the shared pipe. */
struct report {
	int		server;
	int		acknowledged;	/* 0 if only applied */
	uint64_t	index;
	uint64_t	chain;
};

static struct report reports[4096 / sizeof(struct report)];
static uint64_t chains[INDEXES];	/* by index; 0 if not yet seen */
static uint64_t reached[SERVERS], acknowledged;
static pid_t children[SERVERS];
static int reports_in, reports_out;

/* Return a TCP port that is currently unused. */
static int
find_port(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);
	int port = 0, one = socket(AF_INET, SOCK_STREAM, 0);

	if (bind(one, (struct sockaddr *)&address, length) == 0 &&
	    getsockname(one, (struct sockaddr *)&address, &length) == 0)
		port = ntohs(address.sin_port);
	close(one);
	CU_ASSERT_NOT_EQUAL_FATAL(port, 0);
	return port;
}

static void
tell(int server, int kind, uint64_t index, uint64_t chain)
{
	const struct report report = { server, kind, index, chain };

	if (write(reports_out, &report, sizeof(report)) != sizeof(report))
		_exit(3);
}

static void
applied(struct ledger *ledger)
{
	tell(ledger->number, 0, ledger->state.index, ledger->state.chain);
}

static uint32_t outstanding;

static void
answered(void *context, const struct consensus_outcome *outcome)
{
	const struct member *member = context;
	uint64_t chain;

	outstanding--;
	if (outcome->status != 0)
		return;
	memcpy(&chain, outcome->result->bytes, sizeof(chain));
	tell(member->number, 1, outcome->index, chain);
}

/* Run one server until the process is killed. */
static void
serve(int number)
{
	struct member *member = &group[number];
	uint64_t command[16] = { (uint64_t)getpid() };
	struct raft_uv_transport transport = { .version = 1 };
	uv_loop_t loop;

	uv_loop_init(&loop);
	raft_uv_tcp_init(&transport, &loop);
	member->options.transport = &transport;
	member->ledger = (struct ledger) { .applied = applied,
		.number = number };
	if (group_start_on(number, &loop) != 0) {
		fprintf(stderr, "%s\n", member->complaint.text);
		_exit(2);
	}
	while (member->fatal[0] == '\0') {
		command[1]++;
		while (outstanding < OUTSTANDING && consensus_propose(
		    member->consensus, command, sizeof(command), answered,
		    member) == 0)
			outstanding++;
		uv_run(&loop, UV_RUN_ONCE);
	}
	fprintf(stderr, "%s\n", member->fatal);
	_exit(CONSENSUS_EXIT_FATAL);
}

static void
start_child(int number)
{
	fflush(stdout);
	children[number] = fork();
	CU_ASSERT_FATAL(children[number] != -1);
	if (children[number] == 0)
		serve(number);
}

static void
take(const struct report *report)
{
	CU_ASSERT_FATAL(report->index < INDEXES);
	if (chains[report->index] == 0)
		chains[report->index] = report->chain;
	CU_ASSERT_EQUAL(chains[report->index], report->chain);
	if (report->acknowledged && report->index > acknowledged)
		acknowledged = report->index;
	if (report->index > reached[report->server])
		reached[report->server] = report->index;
}

/* Wait up to ms for reports and process them.  Returns false on timeout. */
static bool
listen_for(int ms)
{
	struct pollfd pipe_end = { .fd = reports_in, .events = POLLIN };
	ssize_t length;
	size_t i;

	if (poll(&pipe_end, 1, ms) <= 0)
		return false;
	length = read(reports_in, reports, sizeof(reports));
	CU_ASSERT_FATAL(length > 0);
	for (i = 0; i < (size_t)length / sizeof(reports[0]); i++)
		take(&reports[i]);
	return true;
}

static int64_t
now_ms(void)
{
	struct timespec now;

	/* The loop clock does not count the time spent in poll(). */
	clock_gettime(CLOCK_MONOTONIC_RAW, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
kill_child(int number)
{
	int status;

	kill(children[number], SIGKILL);
	CU_ASSERT_EQUAL_FATAL(waitpid(children[number], &status, 0),
	    children[number]);
	/* The server must not have exited on its own. */
	CU_ASSERT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	reached[number] = 0;
}

/* Create the logs of three voters that know each other's TCP addresses. */
static void
make_logs(void)
{
	int i;

	group_make();
	for (i = 0; i < SERVERS; i++) {
		snprintf(group[i].address, sizeof(group[i].address),
		    "127.0.0.1:%d", find_port());
		group[i].options.segment_bytes = 64 * 1024;
		group[i].options.snapshot_threshold = 200;
		group[i].options.snapshot_trailing = 50;
		CU_ASSERT_EQUAL_FATAL(group_start(i), 0);
		if (i > 0)
			group_seat(i);
	}
	CU_ASSERT_TRUE(group_await(group_is_equal));
	for (i = 0; i < SERVERS; i++)
		group_stop(i);
}

static bool
all_reached(uint64_t index)
{
	int i;

	for (i = 0; i < SERVERS; i++)
		if (reached[i] < index)
			return false;
	return true;
}

/* Wait until all servers are 100 entries past the last acknowledged one. */
static void
await_progress(void)
{
	uint64_t wanted = acknowledged + 100;
	int64_t end_ms = now_ms() + PATIENCE_MS;

	while (!all_reached(wanted) && now_ms() < end_ms)
		(void)listen_for(100);
	CU_ASSERT_TRUE(all_reached(wanted));
}

static void
nothing_acknowledged_is_lost(void)
{
	int kills = killing_count(KILLS), ends[2], i, number;
	int64_t next_ms;

	srand((unsigned int)time(NULL));
	make_logs();
	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	reports_in = ends[0];
	reports_out = ends[1];
	for (i = 0; i < SERVERS; i++)
		start_child(i);
	await_progress();
	for (i = 0; i < kills; i++) {
		next_ms = now_ms() + rand() % 800;
		while (now_ms() < next_ms)
			(void)listen_for(10);
		number = rand() % SERVERS;
		kill_child(number);
		start_child(number);
	}
	await_progress();
	for (i = 0; i < SERVERS; i++)
		kill_child(i);
	while (listen_for(0))
		continue;
	printf("%d kills, %llu entries ", kills,
	    (unsigned long long)acknowledged);
	group_remove();
}

static const struct suite_test tests[] = {
	{ "nothing acknowledged is lost", nothing_acknowledged_is_lost },
};

SUITE_MAIN("cluster of several, killed", tests)
