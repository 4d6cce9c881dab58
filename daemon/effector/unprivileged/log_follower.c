/* Reads a log as it grows, at a bounded rate.  This runs only without root. */
#include "effector/logs/log_follow.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/util.h"

/* The log is read in rounds, so that one wakeup serves many lines. */
#define ROUND_MS	250
#define ROUND_BYTES	1048576
/* A line and a record each cost about as much as this many bytes. */
#define LINE_BYTES	32
#define RECORD_BYTES	2048
/* After lagging for this long, the follower skips to the end of the log. */
#define FLOOD_MS	10000
/* The delays with which a line gets its time. */
#define FILE_SLACK_MS	(4 * ROUND_MS)
#define STAMP_SLACK_MS	250
/* A server may write to a rotated file for this long. */
#define ROTATION_S	60
/* An engine's last lines can include some that are newer than the request. */
#define BACKLOG_LINES	(LOG_SEARCH_LINES - LOG_SEARCH_LINES / 20)

struct log_follower {
	const struct log_follower_input	*input;
	int			 error;
	int64_t			 budget;	/* bytes left in this round */
	/* These times are in CLOCK_MONOTONIC. */
	int64_t			 read_ms, lagging_ms, status_ms;
	/* A file's name, and the bytes that were last read from it. */
	char			 name[PATH_MAX], last[64];
	size_t			 last_bytes;
	struct timespec		 changed;
	bool			 is_rotated;
	struct log_splitter	 splitter;
	struct log_tracker	 tracker;
};

static void
send_report(struct log_follower *follower, json_t *report)
{
	char text[LOG_REPORT_BYTES];
	size_t length = json_dumpb(report, text, sizeof(text), JSON_COMPACT);

	json_decref(report);
	if (follower->error != 0 || length == 0 || length >= sizeof(text))
		return;
	text[length] = '\n';
	follower->error = file_write_all(follower->input->core, text,
	    length + 1);
}

static void
send_entry(void *context, const struct log_entry *entry)
{
	struct log_follower *follower = context;

	follower->budget -= RECORD_BYTES;
	send_report(follower, log_wire_pack_entry(entry));
}

static void
send_status(struct log_follower *follower)
{
	struct log_status *status = &follower->tracker.status;
	struct log_entry running[LOG_RUNNING_MAX];
	size_t count = log_tracker_list_running(&follower->tracker, running);

	for (size_t i = 0; i < count; i++)
		send_report(follower, log_wire_pack_entry(&running[i]));
	send_report(follower, log_wire_pack_status(status));
	status->understood = status->marked = status->marked_errors = 0;
	status->has_skipped = follower->tracker.has_task_news = false;
	follower->status_ms = clock_ms(CLOCK_MONOTONIC);
}

static void
read_name(int file, char name[PATH_MAX])
{
	char path[32];
	ssize_t length;

	str_setf(path, sizeof(path), "/proc/self/fd/%d", file);
	length = readlink(path, name, PATH_MAX - 1);
	name[MAX(length, 0)] = '\0';
}

/* An unknown file is read from its start only if all its lines are new. */
static int
seek_file(struct log_follower *follower)
{
	struct log_position *position = &follower->splitter.position;
	int64_t since_ns = position->ns -
	    (position->inode != 0 ? ROTATION_S * NS_PER_S : 0);
	int file = follower->input->log;
	struct statx birth;
	struct stat status;

	if (fstat(file, &status) != 0)
		return -errno;
	if (position->inode != (int64_t)status.st_ino)
		position->offset = statx(file, "", AT_EMPTY_PATH, STATX_BTIME,
		    &birth) == 0 && (birth.stx_mask & STATX_BTIME) != 0 &&
		    birth.stx_btime.tv_sec > since_ns / NS_PER_S ? 0 :
		    status.st_size;
	position->inode = (int64_t)status.st_ino;
	read_name(file, follower->name);
	return 0;
}

/* Notice a rotation.  Returns true if the file has unread bytes. */
static bool
check_file(struct log_follower *follower)
{
	struct log_position *position = &follower->splitter.position;
	char name[PATH_MAX], last[sizeof(follower->last)];
	ssize_t length = (ssize_t)follower->last_bytes;
	int file = follower->input->log;
	struct stat status;
	off_t start;

	if (fstat(file, &status) != 0 || (status.st_size == position->offset &&
	    status.st_ctim.tv_sec == follower->changed.tv_sec &&
	    status.st_ctim.tv_nsec == follower->changed.tv_nsec))
		return false;
	follower->changed = status.st_ctim;
	read_name(file, name);
	follower->is_rotated = strcmp(name, follower->name) != 0;
	/* A truncated file may already have grown back. */
	if (status.st_size < position->offset ||
	    pread(file, last, (size_t)length, position->offset - length) !=
	    length || memcmp(last, follower->last, (size_t)length) != 0) {
		position->offset = 0;
		follower->splitter.length = follower->last_bytes = 0;
	}
	/* A writer that does not append leaves a hole after a truncation. */
	if (position->offset == 0 && (start = lseek(file, 0, SEEK_DATA)) > 0)
		position->offset = start;
	position->ns = clock_ns(CLOCK_REALTIME);
	return true;
}

/* Returns 0 or a negative errno. */
static int
read_round(struct log_follower *follower)
{
	const struct log_follower_input *input = follower->input;
	struct log_splitter *splitter = &follower->splitter;
	bool is_file = input->framing == LOG_FRAMING_FILE;
	char bytes[16384];
	uint64_t line;
	ssize_t length;

	follower->budget = ROUND_BYTES;
	if (is_file && !check_file(follower))
		return 0;
	while (follower->budget > 0) {
		length = is_file ? pread(input->log, bytes, sizeof(bytes),
		    splitter->position.offset) :
		    read(input->log, bytes, sizeof(bytes));
		if (length == 0)
			return is_file ? 0 : -EPIPE;
		if (length < 0)
			return errno == EAGAIN || errno == EINTR ? 0 : -errno;
		line = follower->tracker.now.line;
		log_splitter_add(splitter, bytes, (size_t)length);
		follower->budget -= length + LINE_BYTES *
		    (int64_t)(follower->tracker.now.line - line);
		follower->last_bytes = MIN((size_t)length,
		    sizeof(follower->last));
		memcpy(follower->last, bytes + length - follower->last_bytes,
		    follower->last_bytes);
		follower->read_ms = clock_ms(CLOCK_MONOTONIC);
	}
	return 0;
}

/* In a flood, journalctl or the engine can be slower than this process. */
static bool
is_flooded(struct log_follower *follower, int64_t now_ms)
{
	if (follower->budget == ROUND_BYTES || (follower->budget > 0 &&
	    clock_ms(CLOCK_REALTIME) - follower->tracker.now.ms < FLOOD_MS))
		follower->lagging_ms = 0;
	else if (follower->lagging_ms == 0)
		follower->lagging_ms = now_ms;
	return follower->lagging_ms != 0 &&
	    now_ms - follower->lagging_ms >= FLOOD_MS;
}

/* Returns false once the core has closed the connection. */
static bool
await_round(const struct log_follower *follower)
{
	struct pollfd files[] = { { follower->input->core, POLLIN, 0 },
		{ follower->input->log, POLLIN, 0 } };

	(void)poll(files, 1, ROUND_MS);
	if (follower->input->framing != LOG_FRAMING_FILE &&
	    follower->tracker.pending_count == 0)
		(void)poll(files, ARRAY_SIZE(files), LOG_STATUS_MS / 2);
	return files[0].revents == 0;
}

static int
follow(struct log_follower *follower)
{
	struct log_tracker *tracker = &follower->tracker;
	int64_t now_ms;
	int error;

	do {
		if ((error = read_round(follower)) != 0)
			return error;
		now_ms = clock_ms(CLOCK_MONOTONIC);
		if (is_flooded(follower, now_ms)) {
			tracker->position = (struct log_position){
				.ns = clock_ns(CLOCK_REALTIME) };
			tracker->status.has_skipped = true;
			break;
		}
		if (follower->budget <= 0)
			follower->read_ms = now_ms;
		else if (follower->is_rotated)
			break;
		/* The lines may be old, so the log has a clock of its own. */
		log_tracker_advance(tracker, tracker->now.ms + now_ms -
		    follower->read_ms);
		if (tracker->status.understood + tracker->status.marked > 0 ||
		    tracker->has_task_news ||
		    now_ms - follower->status_ms >= LOG_STATUS_MS / 2)
			send_status(follower);
	} while (follower->error == 0 && await_round(follower));
	return 0;
}

int
log_follower_run(const struct log_follower_input *input)
{
	struct log_follower *follower = calloc(1, sizeof(*follower));
	struct log_tracker *tracker;
	int error = 0;

	if (follower == NULL)
		return -ENOMEM;
	follower->input = input;
	follower->splitter.framing = input->framing;
	follower->splitter.tracker = tracker = &follower->tracker;
	tracker->is_ollama = input->is_ollama;
	tracker->emit = send_entry;
	tracker->context = follower;
	tracker->status.source = input->source;
	if (input->framing == LOG_FRAMING_FILE) {
		tracker->slack_ms = FILE_SLACK_MS;
		follower->splitter.position = input->position;
		error = seek_file(follower);
	} else {
		tracker->slack_ms = STAMP_SLACK_MS;
		follower->splitter.position.ns = input->position.ns;
		(void)fcntl(input->log, F_SETPIPE_SZ, ROUND_BYTES);
		(void)fcntl(input->log, F_SETFL, O_NONBLOCK);
	}
	if (input->framing == LOG_FRAMING_ENGINE) {
		follower->splitter.backlog_lines = BACKLOG_LINES;
		follower->splitter.opened_ns = clock_ns(CLOCK_REALTIME);
	}
	tracker->position = follower->splitter.position;
	if (error == 0)
		error = follow(follower);
	log_tracker_advance(tracker, INT64_MAX);
	send_status(follower);
	if (follower->splitter.http_status >= 400)
		error = follower->splitter.http_status == 404 ? -ENOENT :
		    -ENOTSUP;
	free(follower);
	return error;
}
