/*
 * Kill a Raft server repeatedly while it proposes and applies entries, takes
 * snapshots and starts up.  No acknowledged entry may be lost.
 *
 * The state machine is not persistent, so every start must recover everything
 * from the log.  Segments and snapshot intervals are small, so that the kills
 * hit all of C-Raft's operations.  Set DROVER_KILLS=N for more kills.
 */
#include "tests/unit/cluster/server.h"

#include <sys/wait.h>

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tests/unit/killing.h"
#include "tests/unit/suite.h"

#define KILLS		25
#define CALLS		25
/*
 * Number of ptrace stops, at two per system call, that cover startup alone and
 * startup followed by proposals and snapshots.
 */
#define STOPS_OF_START	600
#define STOPS		4000
#define OUTSTANDING	16
#define COMMAND_BYTES	200

/* A progress report that the proposer writes to its pipe. */
struct report {
	enum {
		REPORT_STARTED,		/* with the recovered state */
		REPORT_ACKNOWLEDGED	/* includes all earlier entries */
	} kind;
	uint64_t	count;
	uint64_t	chain;
};

static struct server server;
static int report_pipe = -1;

static void
report(int kind, uint64_t count, uint64_t chain)
{
	struct report line = { .count = count, .chain = chain };

	line.kind = kind;
	if (write(report_pipe, &line, sizeof(line)) != sizeof(line))
		_exit(3);
}

static void
propose_for_ever(void)
{
	uint32_t known;

	if (server_start(&server) != 0) {
		fprintf(stderr, "%s\n", server.complaint.text);
		_exit(2);
	}
	report(REPORT_STARTED, server.ledger.state.count,
	    server.ledger.state.chain);
	for (;;) {
		known = server.acknowledged;
		while (server.sent - server.answered < OUTSTANDING &&
		    server_propose(&server, server.ledger.state.count +
		    server.sent - server.answered + 1, COMMAND_BYTES) == 0)
			continue;
		uv_run(&server.loop, UV_RUN_ONCE);
		if (server.fatal[0] != '\0')
			_exit(CONSENSUS_EXIT_FATAL);
		if (server.acknowledged > known)
			report(REPORT_ACKNOWLEDGED,
			    server.ledger.state.count, server.chain);
	}
}

/* Fork the proposer.  If traced, it waits for killing_follow(). */
static pid_t
run_proposer(int *reports, bool traced)
{
	int ends[2];
	pid_t child;

	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	child = fork();
	CU_ASSERT_FATAL(child != -1);
	if (child == 0) {
		close(ends[0]);
		report_pipe = ends[1];
		if (traced)
			killing_offer();
		propose_for_ever();
	}
	close(ends[1]);
	*reports = ends[0];
	return child;
}

/* Read the pipe until EOF and keep the last report of each kind. */
static void
read_reports(int reports, struct report *started,
    struct report *acknowledged)
{
	struct report line;

	started->count = UINT64_MAX;
	acknowledged->count = 0;
	while (read(reports, &line, sizeof(line)) == sizeof(line))
		*(line.kind == REPORT_STARTED ? started : acknowledged) =
		    line;
	close(reports);
}

static void
wait_until_started_or(int reports, int ms)
{
	struct pollfd waiting = { .fd = reports, .events = POLLIN };

	(void)poll(&waiting, 1, ms);
}

/* Kill the proposer at a random time, possibly during startup. */
static void
kill_somewhere(pid_t child, int reports, int number)
{
	struct timespec delay = { .tv_nsec = rand() % 20000000 };
	int status;

	/* One in four kills does not wait for startup to finish. */
	if (number % 4 != 0)
		wait_until_started_or(reports, 10000);
	nanosleep(&delay, NULL);
	kill(child, SIGKILL);
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &status, 0), child);
	/* The proposer must not have exited on its own. */
	CU_ASSERT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

/* Results accumulated over all runs of the proposer. */
struct history {
	uint64_t	sure;		/* entries acknowledged or recovered */
	uint64_t	starts;
};

static void
judge(struct history *history, int reports)
{
	struct report started, acknowledged;

	read_reports(reports, &started, &acknowledged);
	if (started.count == UINT64_MAX)
		return;
	history->starts++;
	/* All acknowledged entries must be present and intact. */
	CU_ASSERT_TRUE(started.count >= history->sure);
	CU_ASSERT_EQUAL(started.chain,
	    server_chain(started.count, COMMAND_BYTES));
	history->sure = acknowledged.count > started.count ?
	    acknowledged.count : started.count;
}

static void
make_small_steps(void)
{
	unsigned int seed = (unsigned int)time(NULL);

	srand(seed);
	printf("seed %u, ", seed);
	server_make(&server);
	server.options.segment_bytes = 64 * 1024;
	server.options.snapshot_threshold = 50;
	server.options.snapshot_trailing = 20;
	server.options.disk_retry_ms = 20;
}

/*
 * On a busy machine every planned kill may come before the first entry is
 * written.  Continue until one is, with a limit in case none ever is.
 */
static bool
needs_another_kill(const struct history *history, int done, int planned)
{
	return done < planned || (history->sure == 0 && done < planned + 500);
}

static void
end_history(const struct history *history, int kills)
{
	printf("%d kills, %llu starts, %llu entries ", kills,
	    (unsigned long long)history->starts,
	    (unsigned long long)history->sure);
	CU_ASSERT_TRUE(history->sure > 0 && history->starts > 0);
	server_remove(&server);
}

static void
nothing_acknowledged_is_lost(void)
{
	struct history history = { 0, 0 };
	int kills = killing_count(KILLS), i, reports;
	pid_t child;

	make_small_steps();
	for (i = 0; needs_another_kill(&history, i, kills); i++) {
		child = run_proposer(&reports, false);
		kill_somewhere(child, reports, i);
		judge(&history, reports);
	}
	end_history(&history, i);
}

static void
nothing_is_lost_at_any_system_call(void)
{
	struct history history = { 0, 0 };
	struct killing killing = { .points = KILLING_AT_STOPS };
	int kills = killing_count(CALLS), i, reports;
	enum killing_end end;
	pid_t child;

	make_small_steps();
	for (i = 0; needs_another_kill(&history, i, kills); i++) {
		child = run_proposer(&reports, true);
		killing.at = 1 + rand() %
		    (i % 2 == 0 ? STOPS : STOPS_OF_START);
		end = killing_follow(child, &killing);
		if (end == KILLING_UNTRACED) {
			suite_skip("cannot trace a child process");
			history.sure = history.starts = 1;
			break;
		}
		/* The proposer must not have exited on its own. */
		CU_ASSERT_EQUAL(end, KILLING_KILLED);
		judge(&history, reports);
	}
	end_history(&history, i);
}

static const struct suite_test tests[] = {
	{ "nothing acknowledged is lost", nothing_acknowledged_is_lost },
	{ "nothing is lost at any system call",
	    nothing_is_lost_at_any_system_call },
};

SUITE_MAIN("cluster killed", tests)
