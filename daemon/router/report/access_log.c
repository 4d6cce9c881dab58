#include "lib/same_file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/report/access_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/json_writer.h"
#include "lib/vec.h"
#include "process/child.h"
#include "process/log.h"
#include "router/upstream/remote_clusters.h"

#define QUEUE_BYTES	(8 << 20)
#define LINE_BYTES	640	/* a little more than a typical line */
#define FLUSH_MS	5000
#define POLL_MS		3000

static const char *const outcome_words[] = {
#define WORD(dictionary, NAME, value, text)	[value] = text,
	DROVER_DICTIONARY_REQUEST_OUTCOME(WORD)
#undef WORD
};

#define WORD(dictionary, name, value, text)	[value] = text,
static const char *const states[] = { DROVER_DICTIONARY_REQUEST_STATE(WORD) };
static const char *const servers[] = { DROVER_DICTIONARY_BACKEND_KIND(WORD) };
#undef WORD

/* Open the log, or reopen it if it has been rotated.  Returns 0 or an errno. */
static int
open_file(struct access_log *log)
{
	struct stat ours, named;

	if (log->fd != -1) {
		if (fstat(log->fd, &ours) == 0 &&
		    stat(log->path, &named) == 0 && is_same_file(&named, &ours))
			return 0;
		close(log->fd);
	}
	log->fd = open(log->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC,
	    0640);
	return log->fd == -1 ? errno : 0;
}

static void
report_error(struct access_log *log, int error)
{
	if (error != log->error && error != 0)
		log_warnx("cannot write access log %s: %s", log->path,
		    strerror(error));
	log->error = error;
}

static void
rotate_if_full(struct access_log *log)
{
	uint64_t store_bytes = log->store_bytes;
	char previous[PATH_MAX + 4];

	if (lseek(log->fd, 0, SEEK_END) < CHILD_ACCESS_BYTES_MAX(store_bytes))
		return;
	str_setf(previous, sizeof(previous), "%s.1", log->path);
	(void)rename(log->path, previous);
	(void)open_file(log);
}

/* Undo a partial write, whose last line would run into the next entry. */
static int
write_lines(int fd, const struct line_batch *batch)
{
	off_t end = lseek(fd, 0, SEEK_END);
	int error = -file_write_all(fd, batch->text, batch->length);

	if (error != 0 && end != -1)
		(void)!ftruncate(fd, end);
	return error;
}

static void
write_queued(void *context)
{
	struct access_log *log = context;
	int error = open_file(log);
	struct line_batch batch = line_queue_drain(&log->queue);

	if (error == 0 && batch.length > 0) {
		error = write_lines(log->fd, &batch);
		rotate_if_full(log);
	}
	if (error != 0 || batch.length > 0)
		report_error(log, error);
	if (batch.dropped > 0)
		log_warnx("%zu requests were dropped from the access log: "
		    "the disk is too slow", batch.dropped);
	free(batch.text);
}

void
access_open(struct access_log *log, const char *directory)
{
	memset(log, 0, sizeof(*log));
	log->fd = -1;
	str_setf(log->path, sizeof(log->path), "%s/access.log", directory);
	line_queue_init(&log->queue, QUEUE_BYTES);
	io_thread_init(&log->writer, write_queued, log);
	(void)io_thread_wake(&log->writer);
}

void
access_poll(struct access_log *log, int64_t now_ms)
{
	if (now_ms - log->polled_ms < POLL_MS)
		return;
	log->polled_ms = now_ms;
	(void)io_thread_wake(&log->writer);
}

void
access_flush(struct access_log *log)
{
	(void)io_thread_finish(&log->writer, FLUSH_MS);
}

/* Like json_writer_text(), but a constant is copied without any call. */
static inline void
append(struct json_writer *text, const char *word)
{
	size_t length = strlen(word);

	if (text->capacity - text->length <= length) {
		json_writer_add(text, word, length);
		return;
	}
	memcpy(text->bytes + text->length, word, length);
	text->length += length;
}

/* Expands to a member name with its JSON punctuation. */
#define MEMBER(name)	",\"" name "\":"

static inline void
add_text(struct json_writer *text, const char *member, const char *value)
{
	if (value[0] == '\0')
		return;
	append(text, member);
	json_writer_string(text, value);
}

static void
add_quoted(struct json_writer *text, const char *word)
{
	append(text, "\"");
	append(text, word);
	append(text, "\"");
}

/* Add a text that cannot contain any character that needs an escape. */
static inline void
add_word(struct json_writer *text, const char *member, const char *word)
{
	if (word[0] == '\0')
		return;
	append(text, member);
	add_quoted(text, word);
}

static inline void
add_number(struct json_writer *text, const char *member, double value)
{
	append(text, member);
	json_writer_integer(text, (int64_t)value);
}

static void
add_time(struct access_log *log, struct json_writer *text, int64_t time_ns)
{
	time_t second = time_ns / 1000000000;
	int ms = (int)(time_ns / 1000000 % 1000);
	char end[] = { '.', (char)('0' + ms / 100), (char)('0' + ms / 10 % 10),
	    (char)('0' + ms % 10), 'Z', '"' };
	struct tm tm;

	if (second != log->second) {
		gmtime_r(&second, &tm);
		strftime(log->when, sizeof(log->when), "%Y-%m-%dT%H:%M:%S",
		    &tm);
		log->second = second;
	}
	append(text, "{\"time\":\"");
	append(text, log->when);
	json_writer_add(text, end, sizeof(end));
}

static void
add_entry(struct access_log *log, struct json_writer *text,
    const struct journal_entry *entry)
{
	const struct drover_request_row *row = &entry->row;
	/* The node that received a request logs its caller and tokens. */
	bool forwarded = row->passed_by[0] != '\0';

	add_time(log, text, row->started);
	add_text(text, MEMBER("id"), row->id);
	add_word(text, MEMBER("trace"), entry->trace);
	add_word(text, MEMBER("parent"), entry->parent);
	add_word(text, MEMBER("address"), entry->address);
	add_text(text, MEMBER("key"), forwarded ? "" : row->key);
	add_text(text, MEMBER("passed_by"), row->passed_by);
	if (entry->http2)
		append(text, ",\"http\":\"2\"");
	add_text(text, MEMBER("method"), entry->method);
	add_text(text, MEMBER("path"), row->endpoint);
	add_text(text, MEMBER("model"), row->model);
	add_text(text, MEMBER("alias"), row->alias);
	add_text(text, MEMBER("passed_over"), row->passed_over);
	add_number(text, MEMBER("status"), (double)row->status);
	add_word(text, MEMBER("state"), states[row->state]);
	add_text(text, MEMBER("node"), row->backend_node);
	add_text(text, MEMBER("backend"), row->backend);
	/* A node running a newer version may report other kinds. */
	add_word(text, MEMBER("server"), row->backend[0] == CLUSTERS_MARK ?
	    "drover" : entry->server == DROVER_BACKEND_KIND_UNKNOWN ||
	    entry->server >= ARRAY_SIZE(servers) ? "" : servers[entry->server]);
	add_text(text, MEMBER("why"), row->why);
	if (row->outcome > DROVER_REQUEST_OUTCOME_NONE)
		add_word(text, MEMBER("outcome"), outcome_words[row->outcome]);
	add_text(text, MEMBER("excluded"), row->excluded);
	add_word(text, MEMBER("cache"), cache_words[entry->cache]);
	add_number(text, MEMBER("attempts"), row->attempts);
	if (entry->resumed > 0)
		add_number(text, MEMBER("resumed"), entry->resumed);
	add_number(text, MEMBER("wait_ms"), row->wait);
	if (entry->streams)
		append(text, ",\"stream\":true");
	if (row->ttft >= 0)
		add_number(text, MEMBER("ttft_ms"), row->ttft);
	add_number(text, MEMBER("duration_ms"), row->duration);
	if (row->cause != DROVER_DELAY_UNRECORDED)
		add_word(text, MEMBER("cause"), delay_words[row->cause]);
	if (row->cause > DROVER_DELAY_NONE)
		add_number(text, MEMBER("cause_ms"), row->cause_time);
	add_text(text, MEMBER("cause_detail"), row->cause_detail);
	if (!forwarded) {
		add_number(text, MEMBER("prompt_tokens"), row->prompt_tokens);
		add_number(text, MEMBER("tokens"), row->tokens);
		if (row->estimated == DROVER_SUPPORT_YES)
			append(text, ",\"estimated\":\"yes\"");
	}
	if (entry->truncation.happened)
		append(text, ",\"truncated\":true");
	add_number(text, MEMBER("received_bytes"), (double)entry->received);
	add_number(text, MEMBER("sent_bytes"), (double)entry->sent);
	append(text, "}\n");
}

void
access_write(struct access_log *log, const struct journal_ended *ended)
{
	struct json_writer text = { 0 };
	size_t i;

	if (ended->count == 0)
		return;
	(void)vec_reserve(&text.bytes, &text.capacity,
	    ended->count * LINE_BYTES);
	for (i = 0; i < ended->count; i++)
		add_entry(log, &text, &ended->entries[i]);
	line_queue_give(&log->queue, text.bytes, text.length, ended->count);
	(void)io_thread_wake(&log->writer);
}
