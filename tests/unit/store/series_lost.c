/*
 * Check that no rows are lost when the drover-rrd helper is killed, either
 * before it receives a request or after it executes one but before the
 * response is read.  The rows must equal those of an undisturbed run.
 */
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <drover/rows.h>

#include "process/program.h"
#include "recorder/rrd_process.h"
#include "store/series.h"
#include "store/series_file.h"
#include "store/series_rrd.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"

#define SECOND_NS	INT64_C(1000000000)
#define STEPS		360
#define FILE_NAME	"/n00/disk-sda.rrd"
#define ROWS_BYTES	8192

/* Kill the helper at the first request with this verb for FILE_NAME. */
static struct doom {
	enum { NEVER, UNHEARD, UNANSWERED } when;
	enum series_rrd_verb	verb;
} doom;
static int complaints, heartbeats;

ssize_t	__real_send(int socket, const void *bytes, size_t length, int flags);
ssize_t	__wrap_send(int socket, const void *bytes, size_t length, int flags);

int
program_path(const char *directory, const char *program, char *path)
{
	(void)directory;
	snprintf(path, PROGRAM_PATH_BYTES, DROVER_BIN "/%s", program);
	return 0;
}

/* Kill the helper and wait for it to die, but let the tested code reap it. */
static void
kill_child(void)
{
	FILE *children = fopen("/proc/thread-self/children", "re");
	siginfo_t ended;
	int pid;

	CU_ASSERT_PTR_NOT_NULL_FATAL(children);
	CU_ASSERT_EQUAL_FATAL(fscanf(children, "%d", &pid), 1);
	fclose(children);
	CU_ASSERT_EQUAL(kill(pid, SIGKILL), 0);
	CU_ASSERT_EQUAL(waitid(P_PID, (id_t)pid, &ended, WEXITED | WNOWAIT), 0);
	doom.when = NEVER;
}

ssize_t
__wrap_send(int socket, const void *bytes, size_t length, int flags)
{
	const struct rrd_request *request = bytes;
	bool is_doomed = doom.when != NEVER && request->verb == doom.verb &&
	    strstr((const char *)(request + 1), FILE_NAME) != NULL;
	char answer[SERIES_DIAGNOSTIC_BYTES];
	ssize_t sent;

	if (is_doomed && doom.when == UNHEARD)
		kill_child();
	sent = __real_send(socket, bytes, length, flags);
	if (is_doomed && doom.when == UNANSWERED) {
		CU_ASSERT_EQUAL(recv(socket, answer, sizeof(answer),
		    MSG_WAITALL), (ssize_t)sizeof(answer));
		CU_ASSERT_STRING_EQUAL(answer, "");
		kill_child();
	}
	return sent;
}

static int64_t
far_ahead(void *context)
{
	(void)context;
	return MOMENTS_START_NS + 86400 * SECOND_NS;
}

static void
note_complaint(void *context, int error, const char *file, const char *what)
{
	(void)context;
	(void)file;
	complaints += error != 0 && strstr(what, "killed by signal 9") != NULL;
}

/*
 * Sort the rows, because a file created later orders its sources differently.
 */
static void
read_rows(const char *directory, char rows[ROWS_BYTES])
{
	char command[sizeof(DROVER_SOURCE) + SCRATCH_BYTES + 64];
	FILE *stream;

	snprintf(command, sizeof(command), "'%s/tests/check/rrdrows' %s"
	    FILE_NAME " | sort", DROVER_SOURCE, directory);
	stream = popen(command, "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	rows[fread(rows, 1, ROWS_BYTES - 1, stream)] = '\0';
	CU_ASSERT_TRUE(feof(stream));
	CU_ASSERT_EQUAL(pclose(stream), 0);
}

/* Halfway through, the disk gains a metric, which adds a source to its file. */
static void
record(char rows[ROWS_BYTES])
{
	char directory[SCRATCH_BYTES];
	const struct series_options options = { .directory = directory,
		.node = "n00", .batch = 12, .devices = true,
		.now_ns = far_ahead, .complain = note_complaint };
	struct drover_device_row *row;
	struct series_set *set = NULL;
	struct moments moments;

	scratch_make(directory, "series-lost");
	complaints = 0;
	CU_ASSERT_EQUAL_FATAL(series_open(&set, &options), 0);
	moments_begin(&moments, 7, 1, SECOND_NS);
	moments.mild = true;
	while (moments.step < STEPS) {
		free(moments_next(&moments));
		row = (void *)flight_row(
		    &moments.now.tables[DROVER_TABLE_DEVICE], 0);
		row->queue = moments.step > STEPS / 2 ? 42 : NAN;
		series_add_image(set, &moments.now);
	}
	CU_ASSERT_EQUAL(series_flush(set, NULL), 0);
	series_close(set);
	rrd_process_end();
	moments_end(&moments);
	read_rows(directory, rows);
	scratch_remove(directory);
}

static int
count_heartbeat(void)
{
	return ++heartbeats;
}

static void
no_row_lost_when_drover_rrd_killed(void)
{
	static const struct doom dooms[] = {
		{ UNANSWERED, SERIES_RRD_CREATE },
		{ UNANSWERED, SERIES_RRD_TUNE },
		{ UNHEARD, SERIES_RRD_UPDATE },
		{ UNANSWERED, SERIES_RRD_UPDATE },
	};
	char whole[ROWS_BYTES], rows[ROWS_BYTES];
	size_t i;

	rrd_process_watch(count_heartbeat);
	record(whole);
	CU_ASSERT(heartbeats > 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(whole, " queue "));
	CU_ASSERT_EQUAL(complaints, 0);
	for (i = 0; i < sizeof(dooms) / sizeof(dooms[0]); i++) {
		doom = dooms[i];
		record(rows);
		CU_ASSERT_EQUAL(complaints, 1);
		CU_ASSERT_STRING_EQUAL(rows, whole);
	}
}

/*
 * A metric is added by renaming a spare source.  If the response is lost, the
 * rename must be detected, because a name can be used only once.
 */
static void
a_source_that_was_renamed_is_found(void)
{
	static const char *const names[] = { "busy" };
	static struct series_file file;
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + sizeof(FILE_NAME)];

	scratch_make(directory, "series-lost");
	snprintf(path, sizeof(path), "%s/n00", directory);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s" FILE_NAME, directory);
	CU_ASSERT_EQUAL_FATAL(series_file_open(&file, path, SERIES_OTHER, names,
	    1, MOMENTS_START_NS / SECOND_NS, NULL), 0);
	doom = (struct doom){ UNANSWERED, SERIES_RRD_TUNE };
	CU_ASSERT_TRUE(series_file_add(&file, "queue") < 0);
	CU_ASSERT_EQUAL(series_file_find(&file, "queue"), 1);
	CU_ASSERT_EQUAL(series_file_add(&file, "in"), 2);
	rrd_process_end();
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "no row is lost when drover-rrd is killed",
	    no_row_lost_when_drover_rrd_killed },
	{ "a source that was renamed is found",
	    a_source_that_was_renamed_is_found },
};

SUITE_MAIN("series-lost", tests)
