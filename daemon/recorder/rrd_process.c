#include "recorder/rrd_process.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/program.h"
#include "store/series_rrd.h"

/*
 * Idle timeout of the helper process.  It applies only if the helper was
 * restarted within this time of its last use, as happens in large clusters.
 * Otherwise the helper is stopped after each batch.
 */
#define OFTEN_MS	30000
#define PROGRESS_MS	1000
/* A helper that needs more CPU time for one call is looping. */
#define CALL_CPU_MS	30000

static struct {
	pid_t	pid;		/* 0 if not running */
	int	socket;
	int64_t	used_ms;	/* 0 if never used */
	bool	stays;
	int	(*on_progress)(void);	/* may be NULL */
	int64_t	progress_ms;
} process;

void
rrd_process_watch(int (*on_progress)(void))
{
	process.on_progress = on_progress;
}

static void
report_progress(void)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (process.on_progress == NULL ||
	    now_ms - process.progress_ms < PROGRESS_MS)
		return;
	process.progress_ms = now_ms;
	(void)process.on_progress();
}

static void
await_response(void)
{
	struct pollfd slot = { process.socket, POLLIN, 0 };
	int64_t first_ms = clock_cpu_ns(process.pid) / NS_PER_MS;
	int64_t last_ms = first_ms, cpu_ms;

	while (poll(&slot, 1, PROGRESS_MS) != 1) {
		cpu_ms = clock_cpu_ns(process.pid) / NS_PER_MS;
		if (cpu_ms > last_ms && cpu_ms - first_ms < CALL_CPU_MS)
			report_progress();
		last_ms = cpu_ms;
	}
	report_progress();
}

/* Start the helper.  Returns 0 or a positive errno. */
static int
start_helper(void)
{
	char path[PROGRAM_PATH_BYTES], *words[] = { path, NULL };
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return errno;
	program_path(NULL, RRD_PROGRAM, path);
	pid = spawn_program(&(struct spawn_options){ .argv = words }, ends[1],
	    SPAWN_INHERIT, SPAWN_INHERIT);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return -pid;
	}
	process.pid = pid;
	process.socket = ends[0];
	process.stays = process.used_ms != 0 &&
	    clock_ms(CLOCK_MONOTONIC) - process.used_ms < OFTEN_MS;
	return 0;
}

/* Stop the helper, so that it writes no more, and return its wait status. */
static int
stop_helper(void)
{
	int status = 0;

	close(process.socket);
	while (waitpid(process.pid, &status, 0) == -1 && errno == EINTR)
		continue;
	process.pid = 0;
	return status;
}

static bool
transfer_bytes(char *bytes, size_t length, bool out)
{
	ssize_t moved;

	if (!out)
		await_response();
	while (length > 0) {
		moved = out ? send(process.socket, bytes, length,
		    MSG_NOSIGNAL) : recv(process.socket, bytes, length, 0);
		if (moved == -1 && errno == EINTR)
			continue;
		if (moved <= 0)
			return false;
		bytes += moved;
		length -= (size_t)moved;
	}
	return true;
}

static char *
make_request(const struct series_rrd_call *call, size_t *length)
{
	struct rrd_request request = { call->verb, call->step_s, call->start_s,
		(uint32_t)call->count, (uint32_t)strlen(call->path) + 1 };
	char *bytes, *at;
	size_t i;

	for (i = 0; i < call->count; i++)
		request.bytes += (uint32_t)strlen(call->words[i]) + 1;
	*length = sizeof(request) + request.bytes;
	bytes = malloc(*length);
	if (bytes == NULL)
		return NULL;
	at = mempcpy(bytes, &request, sizeof(request));
	at = mempcpy(at, call->path, strlen(call->path) + 1);
	for (i = 0; i < call->count; i++)
		at = mempcpy(at, call->words[i], strlen(call->words[i]) + 1);
	return bytes;
}

static void
describe_exit(int status, char diagnostic[SERIES_DIAGNOSTIC_BYTES])
{
	if (WIFSIGNALED(status))
		str_fmt(diagnostic, SERIES_DIAGNOSTIC_BYTES, RRD_PROGRAM
		    " was killed by signal %d", WTERMSIG(status));
	else
		/* Status 127 means that a shared library is missing. */
		str_fmt(diagnostic, SERIES_DIAGNOSTIC_BYTES, RRD_PROGRAM
		    " exited with status %d%s", WEXITSTATUS(status),
		    WEXITSTATUS(status) == 127 ?
		    ": a shared library is missing" : "");
}

bool
series_rrd(const struct series_rrd_call *call,
    char diagnostic[SERIES_DIAGNOSTIC_BYTES])
{
	size_t length;
	char *request = make_request(call, &length);
	int error = request == NULL ? ENOMEM : process.pid == 0 ?
	    start_helper() : 0;

	if (error != 0)
		str_fmt(diagnostic, SERIES_DIAGNOSTIC_BYTES,
		    "cannot start " RRD_PROGRAM ": %s", strerror(error));
	else if (!transfer_bytes(request, length, true) ||
	    !transfer_bytes(diagnostic, SERIES_DIAGNOSTIC_BYTES, false))
		describe_exit(stop_helper(), diagnostic);
	free(request);
	process.used_ms = clock_ms(CLOCK_MONOTONIC);
	diagnostic[SERIES_DIAGNOSTIC_BYTES - 1] = '\0';
	return diagnostic[0] == '\0';
}

void
rrd_process_rest(void)
{
	if (!process.stays ||
	    clock_ms(CLOCK_MONOTONIC) - process.used_ms >= OFTEN_MS)
		rrd_process_end();
}

void
rrd_process_end(void)
{
	if (process.pid != 0)
		(void)stop_helper();
}
