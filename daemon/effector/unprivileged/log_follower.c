/* Reads a log as it grows, at a bounded rate.  This runs only without root. */
#include "effector/logs/log_follow.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/unprivileged/runner_poll.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/util.h"

/* The log is read in rounds, so that one wakeup serves many lines. */
#define ROUND_MS	250
/* A slot shows a task's ID only until the next task. */
#define HASTE_MS	50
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
/* The time in which journalctl starts to deliver old lines. */
#define JOURNAL_START_MS 1000

/* Reads one part of the log. */
struct part_reader {
	int			 file;
	struct log_splitter	 splitter;
	/* The bytes from "start" to "end" have yet to reach the splitter. */
	char			 bytes[16384];
	size_t			 start, end;
	bool			 is_drained;	/* in this round */
	/* A file's name, and the bytes that were last taken from it. */
	char			 name[PATH_MAX], last[64];
	size_t			 last_bytes;
	struct timespec		 changed, written;
};

struct log_follower {
	const struct log_follower_input	*input;
	int			 error;
	int64_t			 budget;	/* bytes left in this round */
	/* These times are in CLOCK_MONOTONIC. */
	int64_t			 read_ms, lagging_ms, status_ms;
	int64_t			 round_ns;	/* UNIX time */
	bool			 is_rotated;
	int			 changes;	/* see watch_file() */
	struct part_reader	 readers[LOG_OUTPUTS];
	/* The reports of a round are sent together, so that more fit. */
	struct buf		 reports;
	/* The last status had is_holding set, so another must follow. */
	bool			 was_holding;
	struct runner_polls	 polls;
	struct log_tracker	 tracker;
};

static void
flush_reports(struct log_follower *follower)
{
	struct buf *reports = &follower->reports;

	if (follower->error == 0 && reports->length > 0)
		follower->error = file_write_all(follower->input->core,
		    reports->text, reports->length);
	reports->length = 0;
}

static void
send_report(struct log_follower *follower, json_t *report)
{
	char text[LOG_REPORT_BYTES];
	size_t length = json_dumpb(report, text, sizeof(text), JSON_COMPACT);

	json_decref(report);
	if (length == 0 || length >= sizeof(text))
		return;
	text[length] = '\n';
	buf_add(&follower->reports, text, length + 1);
	if (follower->reports.length >= 8 * LOG_REPORT_BYTES)
		flush_reports(follower);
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
	flush_reports(follower);
	follower->was_holding = status->is_holding;
	status->understood = 0;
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

static bool
is_file(const struct part_reader *reader)
{
	return reader->splitter.framing == LOG_FRAMING_FILE;
}

/*
 * Read an unknown file from its start if it was created after the position, and
 * otherwise from the offset that log_seek_time() finds.
 */
static int
seek_file(struct part_reader *reader)
{
	struct log_position *position = &reader->splitter.position;
	int64_t since_ns = position->ns -
	    (position->inode != 0 ? ROTATION_S * NS_PER_S : 0);
	struct statx birth;
	struct stat status;

	if (fstat(reader->file, &status) != 0)
		return -errno;
	if (position->inode != (int64_t)status.st_ino)
		position->offset = statx(reader->file, "", AT_EMPTY_PATH,
		    STATX_BTIME, &birth) == 0 &&
		    (birth.stx_mask & STATX_BTIME) != 0 &&
		    birth.stx_btime.tv_sec * NS_PER_S +
		    birth.stx_btime.tv_nsec > since_ns ? 0 :
		    log_seek_time(reader->file, &status, position->ns);
	position->inode = (int64_t)status.st_ino;
	read_name(reader->file, reader->name);
	return 0;
}

/* Notice a rotation.  Returns true if the file has unread bytes. */
static bool
check_file(struct log_follower *follower, struct part_reader *reader)
{
	struct log_position *position = &reader->splitter.position;
	char name[PATH_MAX], last[sizeof(reader->last)];
	ssize_t length = (ssize_t)reader->last_bytes;
	int file = reader->file;
	struct stat status;
	off_t start;

	/* The file may have been truncated since these bytes were read. */
	reader->start = reader->end = 0;
	if (fstat(file, &status) != 0 || (status.st_size == position->offset &&
	    status.st_ctim.tv_sec == reader->changed.tv_sec &&
	    status.st_ctim.tv_nsec == reader->changed.tv_nsec))
		return false;
	reader->changed = status.st_ctim;
	read_name(file, name);
	/*
	 * Two parts are always the server's own outputs, to which it still
	 * writes after a rename.  A pause in reading them could separate a
	 * request from its task.
	 */
	follower->is_rotated |= follower->input->part_count == 1 &&
	    strcmp(name, reader->name) != 0;
	/* A truncated file may already have grown back. */
	if (status.st_size < position->offset ||
	    pread(file, last, (size_t)length, position->offset - length) !=
	    length || memcmp(last, reader->last, (size_t)length) != 0) {
		position->offset = 0;
		reader->splitter.length = reader->last_bytes = 0;
	}
	/* A writer that does not append leaves a hole after a truncation. */
	if (position->offset == 0 && (start = lseek(file, 0, SEEK_DATA)) > 0)
		position->offset = start;
	position->ns = follower->round_ns;
	return true;
}

static void
start_round(struct log_follower *follower, struct part_reader *reader)
{
	reader->is_drained = is_file(reader) && !check_file(follower, reader);
}

/* Stop at the end of a line, so that the time of the next one is not cut. */
static ssize_t
read_file(struct part_reader *reader)
{
	ssize_t length = pread(reader->file, reader->bytes,
	    sizeof(reader->bytes), reader->splitter.position.offset);
	struct stat status;
	const char *end;

	if (length <= 0)
		return length;
	if (fstat(reader->file, &status) == 0)
		reader->written = status.st_mtim;
	end = memrchr(reader->bytes, '\n', (size_t)length);
	return end != NULL ? end + 1 - reader->bytes : length;
}

/* Refill an empty buffer.  Returns 0 or a negative errno. */
static int
fill_buffer(struct part_reader *reader)
{
	ssize_t length;

	if (reader->start < reader->end || reader->is_drained)
		return 0;
	length = is_file(reader) ? read_file(reader) :
	    read(reader->file, reader->bytes, sizeof(reader->bytes));
	reader->start = 0;
	reader->end = (size_t)MAX(length, 0);
	reader->is_drained = length <= 0;
	if (length < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	return length == 0 && !is_file(reader) ? -EPIPE : 0;
}

static int64_t
rank_next_line(const struct part_reader *reader)
{
	return log_merge_rank(reader->bytes + reader->start,
	    reader->end - reader->start,
	    is_file(reader) ? &reader->written : NULL);
}

/* Pass the buffer to the splitter, or only its first line. */
static void
split_buffer(struct log_follower *follower, struct part_reader *reader,
    bool one_line)
{
	const char *bytes = reader->bytes + reader->start;
	size_t length = reader->end - reader->start;
	const char *end = one_line ? memchr(bytes, '\n', length) : NULL;
	uint64_t line = follower->tracker.now.line;

	if (end != NULL)
		length = (size_t)(end + 1 - bytes);
	log_splitter_add(&reader->splitter, bytes, length);
	reader->start += length;
	follower->budget -= (int64_t)length + LINE_BYTES *
	    (int64_t)(follower->tracker.now.line - line);
	reader->last_bytes = MIN(length, sizeof(reader->last));
	memcpy(reader->last, bytes + length - reader->last_bytes,
	    reader->last_bytes);
	follower->read_ms = clock_ms(CLOCK_MONOTONIC);
}

/*
 * The first part usually has the access lines.  It is read first, so that the
 * errors which precede such a line are at hand.  Returns 0 or a negative errno.
 */
static int
read_round(struct log_follower *follower)
{
	struct part_reader *first = follower->readers, *second = first + 1;
	size_t count = follower->input->part_count;
	bool has_first, has_second;
	int error;

	follower->budget = ROUND_BYTES;
	follower->round_ns = clock_ns(CLOCK_REALTIME);
	for (size_t i = 0; i < count; i++)
		start_round(follower, &follower->readers[i]);
	while (follower->budget > 0) {
		if (first->start == first->end && !first->is_drained &&
		    second->is_drained)
			start_round(follower, second);
		if ((error = fill_buffer(first)) != 0 ||
		    (count > 1 && (error = fill_buffer(second)) != 0))
			return error;
		has_first = first->start < first->end;
		has_second = second->start < second->end;
		if (!has_first && !has_second)
			break;
		split_buffer(follower, !has_second || (has_first &&
		    rank_next_line(first) < rank_next_line(second)) ? first :
		    second, has_first && has_second);
	}
	return 0;
}

/* Return the offset of the first line that has not been passed on. */
static int64_t
get_line_offset(const struct log_splitter *splitter)
{
	return splitter->position.offset - (int64_t)splitter->length;
}

/* The lines of both parts get the time of their reading, as a file's do. */
static struct log_position
join_positions(const struct log_follower *follower)
{
	const struct log_splitter *first = &follower->readers[0].splitter;
	const struct log_splitter *second = &follower->readers[1].splitter;
	struct log_position position = { .ns = follower->round_ns,
		.inode = first->position.inode,
		.offset = get_line_offset(first) };

	if (second->framing == LOG_FRAMING_FILE) {
		position.second_inode = second->position.inode;
		position.second_offset = get_line_offset(second);
	} else {
		position.journal_ns = second->position.ns;
		position.number = second->position.number;
	}
	return position;
}

static void
add_joined_message(void *context, const char *message)
{
	struct log_follower *follower = context;
	struct log_position position = join_positions(follower);

	log_tracker_add(&follower->tracker, message, &position);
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

static bool
has_news(const struct log_follower *follower)
{
	return follower->tracker.status.understood > 0 ||
	    follower->tracker.has_task_news || follower->was_holding ||
	    follower->reports.length > 0;
}

/* Returns false once the core has closed the connection. */
static bool
await_round(const struct log_follower *follower)
{
	struct pollfd files[] = { { follower->input->core, POLLIN, 0 },
		{ is_file(&follower->readers[0]) ? follower->changes :
		    follower->readers[0].file, POLLIN, 0 } };
	const struct log_tracker *tracker = &follower->tracker;
	char events[1024];

	(void)poll(files, 1, log_runners_need_haste(&tracker->runners,
	    &tracker->tasks, clock_ms(CLOCK_REALTIME)) ? HASTE_MS : ROUND_MS);
	if (files[1].fd != -1 && !has_news(follower) &&
	    !tracker->status.is_holding && !follower->polls.is_active &&
	    (follower->changes == -1 || (follower->budget > 0 &&
	    !follower->is_rotated)))
		(void)poll(files, ARRAY_SIZE(files), LOG_STATUS_MS);
	if (follower->changes != -1)
		(void)!read(follower->changes, events, sizeof(events));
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
		runner_polls_step(&follower->polls, tracker);
		/* The lines may be old, so the log has a clock of its own. */
		log_tracker_advance(tracker, tracker->now.ms + now_ms -
		    follower->read_ms);
		if (now_ms - follower->status_ms >= (has_news(follower) ?
		    ROUND_MS - HASTE_MS : LOG_STATUS_MS / 2))
			send_status(follower);
	} while (follower->error == 0 && await_round(follower));
	return 0;
}

static int
start_reader(struct log_follower *follower, size_t index)
{
	const struct log_follower_input *input = follower->input;
	const struct log_position *start = &input->position;
	struct part_reader *reader = &follower->readers[index];
	struct log_splitter *splitter = &reader->splitter;

	reader->file = input->parts[index].file;
	splitter->framing = input->parts[index].framing;
	splitter->tracker = &follower->tracker;
	if (input->part_count > 1) {
		splitter->divert = add_joined_message;
		splitter->context = follower;
	}
	if (is_file(reader)) {
		splitter->position = (struct log_position){ .ns = start->ns,
			.inode = index == 0 ? start->inode :
			    start->second_inode,
			.offset = index == 0 ? start->offset :
			    start->second_offset };
		return seek_file(reader);
	}
	splitter->position.ns = log_follower_get_start_ns(input);
	splitter->position.number = start->number;
	(void)fcntl(reader->file, F_SETPIPE_SZ, ROUND_BYTES);
	(void)fcntl(reader->file, F_SETFL, O_NONBLOCK);
	if (splitter->framing == LOG_FRAMING_ENGINE) {
		splitter->backlog_lines = BACKLOG_LINES;
		splitter->opened_ns = clock_ns(CLOCK_REALTIME);
	}
	/* Otherwise, all old lines of the file would precede the journal's. */
	if (index > 0)
		(void)poll(&(struct pollfd){ reader->file, POLLIN, 0 }, 1,
		    JOURNAL_START_MS);
	return 0;
}

/*
 * Return a descriptor that reports changes to the only file, or -1.  It would
 * miss the lines of a server on another machine.
 */
static int
watch_file(const struct log_follower_input *input)
{
	char path[32];
	int fd;

	if (input->part_count > 1 || input->server == 0 ||
	    input->parts[0].framing != LOG_FRAMING_FILE ||
	    (fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK)) == -1)
		return -1;
	str_setf(path, sizeof(path), "/proc/self/fd/%d", input->parts[0].file);
	if (inotify_add_watch(fd, path, IN_MODIFY | IN_ATTRIB |
	    IN_MOVE_SELF) != -1)
		return fd;
	close(fd);
	return -1;
}

int
log_follower_run(const struct log_follower_input *input)
{
	struct log_follower *follower = calloc(1, sizeof(*follower));
	const struct log_splitter *splitter;
	struct log_tracker *tracker;
	int error = 0;

	if (follower == NULL)
		return -ENOMEM;
	follower->input = input;
	follower->round_ns = input->position.ns;
	follower->reports.grows = true;
	follower->changes = watch_file(input);
	runner_polls_start(&follower->polls, input->server, input->port);
	splitter = &follower->readers[0].splitter;
	tracker = &follower->tracker;
	tracker->is_ollama = input->is_ollama;
	tracker->emit = send_entry;
	tracker->context = follower;
	tracker->status.source = input->source;
	tracker->slack_ms = input->parts[0].framing == LOG_FRAMING_FILE ?
	    FILE_SLACK_MS : STAMP_SLACK_MS;
	for (size_t i = 0; error == 0 && i < input->part_count; i++)
		error = start_reader(follower, i);
	tracker->position = input->part_count > 1 ? join_positions(follower) :
	    splitter->position;
	if (error == 0)
		error = follow(follower);
	log_tracker_advance(tracker, INT64_MAX);
	send_status(follower);
	if (splitter->http_status >= 400)
		error = splitter->http_status == 404 ? -ENOENT : -ENOTSUP;
	runner_polls_stop(&follower->polls);
	if (follower->changes != -1)
		close(follower->changes);
	free(follower->reports.text);
	free(follower);
	return error;
}
