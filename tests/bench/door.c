/*
 * Measure commands end to end: the request on drover-core's UNIX socket, the
 * log entry, the rules, the state database and the response.  Commands are
 * sent sequentially and over 64 connections at once.  The baselines run in
 * alternation with it, on the same disk:
 *
 *	sqlite	rows of the same size, one per transaction, in WAL mode
 *		with synchronous=FULL
 *	etcd	see etcd.h; skipped with a message if it is not installed
 *
 * The ratio is value/peer for times and peer/value for throughputs, so smaller
 * is always better.  Each result is from the round with the median ratio.
 * Arguments: [--smoke] [DIRECTORY], by default TMPDIR.
 *
 * With --cluster RUNTIME_DIRECTORY, commands go to that running leader of
 * three nodes, and the baseline is a three-member etcd on the same disk.
 */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <sqlite3.h>

#include "etcd.h"
#include "samples.h"

#define OUTSTANDING	64
#define ROUNDS		7
#define ANSWER_BYTES	8192
/* Roughly what a command stores: an audit row, a request id and an account. */
#define ROW_BYTES	600

enum figure { P50, P99, RATE, FIGURES };
enum side { DOOR, SQLITE, ETCD, SIDES };

static double measured[ROUNDS][SIDES][FIGURES];
static char directory[256];
static char runtime[300];	/* the core's runtime directory */
static bool clustered;
static struct samples samples;
static sqlite3 *db;

static void
die(const char *what)
{
	fprintf(stderr, "bench-door: %s\n", what);
	exit(1);
}

static pid_t
start_core(void)
{
	char run[300], state[300];
	pid_t child;

	snprintf(run, sizeof(run), "%s/run", directory);
	snprintf(state, sizeof(state), "%s/state", directory);
	if (mkdir(run, 0700) != 0 || mkdir(state, 0700) != 0)
		die("cannot make a directory");
	child = fork();
	if (child != 0)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (freopen("/dev/null", "w", stderr) == NULL ||
	    freopen("/dev/null", "w", stdout) == NULL)
		_exit(127);
	execlp("drover-core", "drover-core", "-r", run, "-s", state,
	    (char *)NULL);
	_exit(127);
}

static int
dial(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int peer = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if ((size_t)snprintf(address.sun_path, sizeof(address.sun_path),
	    "%s/core.sock", runtime) >= sizeof(address.sun_path))
		die("the directory has too long a name for a socket");
	if (connect(peer, (struct sockaddr *)&address,
	    sizeof(address)) == 0)
		return peer;
	close(peer);
	return -1;
}

/* Toggle an account's role, so that every command changes the state. */
static void
act_send(int peer, int account)
{
	static unsigned int acts, turns[OUTSTANDING];
	char request[512], body[200];
	int length;

	acts++;
	length = snprintf(body, sizeof(body),
	    "{\"role\":\"%s\",\"request\":\"bench-%u\"}",
	    turns[account]++ % 2 == 0 ? "viewer" : "operator", acts);
	length = snprintf(request, sizeof(request),
	    "PUT /api/v1/accounts/bench-%d HTTP/1.1\r\nHost: localhost\r\n"
	    "Content-Type: application/json\r\nContent-Length: %d\r\n\r\n"
	    "%s", account, length, body);
	if (write(peer, request, (size_t)length) != length)
		die("the core does not take a request");
}

/* Read a response.  Returns its reply code, or 0 on failure. */
static int
act_receive(int peer)
{
	char answer[ANSWER_BYTES];
	const char *body, *number;
	size_t all = 0;
	ssize_t got;

	do {
		got = read(peer, answer + all, sizeof(answer) - 1 - all);
		if (got <= 0)
			return 0;
		all += (size_t)got;
		answer[all] = '\0';
		body = strstr(answer, "\r\n\r\n");
	} while (body == NULL || strstr(body, "}\n") == NULL);
	number = strstr(answer, "Drover-Reply: ");
	return number == NULL ? 0 : atoi(number + 14);
}

/* Wait until the core accepts commands, and return the connection. */
static int
await_core(pid_t child)
{
	struct timespec pause = { .tv_nsec = 20000000 };
	int tries, peer;

	for (tries = 0; tries < 500; tries++) {
		if (child > 0 && waitpid(child, NULL, WNOHANG) == child)
			die("no drover-core in PATH");
		peer = dial();
		if (peer != -1) {
			act_send(peer, 0);
			if (act_receive(peer) == 1000)
				return peer;
			close(peer);
		}
		nanosleep(&pause, NULL);
	}
	die("the core takes no acts");
	return -1;
}

static void
one_after_the_other(int peer, uint32_t count)
{
	double start;
	int reply;

	while (count-- > 0) {
		start = samples_now_us();
		act_send(peer, (int)(count % OUTSTANDING));
		reply = act_receive(peer);
		if (reply != 1000)
			die("an act was not taken");
		samples_keep(&samples, samples_now_us() - start);
	}
}

static double
many_at_a_time(uint32_t count)
{
	struct pollfd peers[OUTSTANDING];
	uint32_t sent = 0, received = 0;
	double start;
	int i, reply;

	for (i = 0; i < OUTSTANDING; i++) {
		peers[i].fd = dial();
		peers[i].events = POLLIN;
		if (peers[i].fd == -1)
			die("the core takes no connection");
	}
	start = samples_now_us();
	for (i = 0; i < OUTSTANDING && sent < count; i++, sent++)
		act_send(peers[i].fd, i);
	while (received < count) {
		poll(peers, OUTSTANDING, -1);
		for (i = 0; i < OUTSTANDING; i++) {
			if ((peers[i].revents & POLLIN) == 0)
				continue;
			reply = act_receive(peers[i].fd);
			if (reply != 1000)
				die("an act was not taken");
			received++;
			if (sent++ < count)
				act_send(peers[i].fd, i);
		}
	}
	start = count / (samples_now_us() - start) * 1e6;
	for (i = 0; i < OUTSTANDING; i++)
		close(peers[i].fd);
	return start;
}

static void
sql(const char *text)
{
	if (sqlite3_exec(db, text, NULL, NULL, NULL) != SQLITE_OK)
		die(sqlite3_errmsg(db));
}

static void
open_sqlite(void)
{
	char path[300];

	snprintf(path, sizeof(path), "%s/alone.db", directory);
	if (sqlite3_open(path, &db) != SQLITE_OK)
		die("cannot make a database");
	sql("PRAGMA journal_mode = WAL");
	sql("PRAGMA synchronous = FULL");
	sql("CREATE TABLE act (id INTEGER PRIMARY KEY, bytes BLOB) STRICT");
}

static double
put_in_sqlite(uint32_t count)
{
	double begin = samples_now_us(), start;
	sqlite3_stmt *insert;
	uint32_t i;

	if (sqlite3_prepare_v2(db, "INSERT INTO act (bytes) VALUES "
	    "(zeroblob(?))", -1, &insert, NULL) != SQLITE_OK)
		die(sqlite3_errmsg(db));
	sqlite3_bind_int(insert, 1, ROW_BYTES);
	for (i = 0; i < count; i++) {
		start = samples_now_us();
		if (sqlite3_step(insert) != SQLITE_DONE)
			die(sqlite3_errmsg(db));
		sqlite3_reset(insert);
		samples_keep(&samples, samples_now_us() - start);
	}
	sqlite3_finalize(insert);
	return count / (samples_now_us() - begin) * 1e6;
}

struct pair {
	double	value, peer, ratio;
};

static int
compare_pairs(const void *one, const void *other)
{
	const struct pair *a = one, *b = other;

	return (a->ratio > b->ratio) - (a->ratio < b->ratio);
}

static void
print(uint32_t rounds, enum side side)
{
	static const char *const names[] = { "p50", "p99", "64_outstanding" };
	struct pair pairs[ROUNDS], *pair;
	enum figure figure;
	uint32_t i;

	for (figure = 0; figure < FIGURES; figure++) {
		for (i = 0, pair = pairs; i < rounds; i++, pair++) {
			pair->value = measured[i][DOOR][figure];
			pair->peer = measured[i][side][figure];
			pair->ratio = figure == RATE ?
			    pair->peer / pair->value : pair->value / pair->peer;
		}
		qsort(pairs, rounds, sizeof(*pairs), compare_pairs);
		pair = &pairs[rounds / 2];
		printf("{\"name\":\"%s_%s_%s\",\"value\":%.5g,\"unit\":\"%s\","
		    "\"peer\":%.5g,\"ratio\":%.3g}\n",
		    clustered ? "cluster" : "door", names[figure],
		    side == ETCD ? "etcd" : "sqlite", pair->value,
		    figure == RATE ? "1/s" : "us", pair->peer, pair->ratio);
	}
}

static void
take_samples(double figures[FIGURES])
{
	figures[P50] = samples_percentile(&samples, 0.5);
	figures[P99] = samples_percentile(&samples, 0.99);
	samples.count = 0;
}

static void
measure(double round[SIDES][FIGURES], uint32_t count, int peer,
    struct etcd *server)
{
	double start;
	uint32_t i;

	one_after_the_other(peer, count);
	take_samples(round[DOOR]);
	round[DOOR][RATE] = many_at_a_time(count * 5);
	if (!clustered) {
		round[SQLITE][RATE] = put_in_sqlite(count);
		take_samples(round[SQLITE]);
	}
	if (server == NULL)
		return;
	for (i = 0; i < count; i++) {
		start = samples_now_us();
		if (!etcd_put(server))
			die("etcd does not answer");
		samples_keep(&samples, samples_now_us() - start);
	}
	take_samples(round[ETCD]);
	round[ETCD][RATE] = etcd_put_many(count * 5, OUTSTANDING);
}

int
main(int argc, char **argv)
{
	bool smoke = argc > 1 && strcmp(argv[1], "--smoke") == 0, compared;
	const char *where = argc > 1 + smoke ? argv[1 + smoke] :
	    getenv("TMPDIR");
	uint32_t rounds = smoke ? 2 : ROUNDS, i;
	struct etcd server;
	char line[300];
	pid_t core;
	int peer;

	clustered = argc == 3 && strcmp(argv[1], "--cluster") == 0;
	if (clustered)
		where = getenv("TMPDIR");
	signal(SIGPIPE, SIG_IGN);
	snprintf(directory, sizeof(directory), "%.60s/drover-bench-XXXXXX",
	    where != NULL ? where : "/tmp");
	if (mkdtemp(directory) == NULL)
		die("cannot make a directory");
	snprintf(runtime, sizeof(runtime), "%s/run", directory);
	if (clustered)
		snprintf(runtime, sizeof(runtime), "%.290s", argv[2]);
	core = clustered ? 0 : start_core();
	peer = await_core(core);
	open_sqlite();
	compared = etcd_start(&server, directory, clustered ? 3 : 1);
	if (!compared)
		fprintf(stderr, "etcd is missing; skipping it\n");
	for (i = 0; i < rounds; i++)
		measure(measured[i], smoke ? 20 : 1000, peer,
		    compared ? &server : NULL);
	etcd_stop(&server);
	sqlite3_close(db);
	if (core > 0) {
		kill(core, SIGKILL);
		waitpid(core, NULL, 0);
	}
	snprintf(line, sizeof(line), "rm -rf -- '%s'", directory);
	if (system(line) != 0)
		fprintf(stderr, "%s remains\n", directory);
	if (!clustered)
		print(rounds, SQLITE);
	if (compared)
		print(rounds, ETCD);
	return 0;
}
