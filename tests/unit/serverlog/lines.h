/* Lines of a server's log, and a tracker that reads them. */
#ifndef DROVER_TESTS_SERVERLOG_LINES_H
#define DROVER_TESTS_SERVERLOG_LINES_H

#include "lib/util.h"
#include "serverlog/log_splitter.h"
#include "tests/unit/suite.h"

#define ACCESS(status, duration, target)				\
	"[GIN] 2027/01/01 - 10:00:00 | " #status " | " duration		\
	" | 127.0.0.1 | POST     \"" target "\"\n"
#define CHAT(status, duration)	ACCESS(status, duration, "/api/chat")
#define SLOT(task, text) "slot x: id  0 | task " #task " | " text "\n"
#define LAUNCH(task)	SLOT(task, "processing task, is_child = 0")
#define FINISH(task, ms, tokens)					\
	SLOT(task, "prompt eval time = 1.00 ms / 7 tokens")		\
	SLOT(task, "       eval time = " #ms " ms / " #tokens " tokens") \
	SLOT(task, "stop processing: n_tokens = 99, truncated = 0")
#define MESSAGE(level, file, rest)					\
	"time=2027-01-01T10:00:00Z level=" level " source=" file ":1 msg=" \
	rest "\n"
#define LOAD								\
	MESSAGE("INFO", "llama_server.go", "\"starting llama-server\" "	\
	"cmd=\"x --model /blobs/sha256-0123456789abcdef0123456789abcdef" \
	"0123456789abcdef0123456789abcdef\"")
#define LOADED(seconds)	MESSAGE("INFO", "llama_server.go",		\
	"\"llama-server started in " #seconds " seconds\"")
#define RELEASE(task, tokens)						\
	SLOT(task, "stop processing: n_tokens = " #tokens ", truncated = 0")
#define LISTENING	MESSAGE("INFO", "routes.go", "\"Listening on :11434\"")

static struct log_tracker tracker;
static struct log_splitter splitter;
static struct request_report records[4];
static size_t count, windows, blobs, awaiting;

static inline void
collect(void *context, const struct log_entry *entry)
{
	(void)context;
	windows += entry->window_ms != 0;
	awaiting += entry->awaits_exit;
	blobs += entry->blob != 0;
	records[count++ % ARRAY_SIZE(records)] = entry->record;
}

static inline void
begin(enum log_framing framing)
{
	tracker = (struct log_tracker){ .is_ollama = true, .slack_ms = 250,
		.emit = collect, .position.ns = 1000 * NS_PER_S };
	splitter = (struct log_splitter){ .framing = framing,
		.tracker = &tracker, .position.ns = 1000 * NS_PER_S };
	count = windows = blobs = awaiting = 0;
}

static inline void
add(int64_t delay_ms, const char *text)
{
	splitter.position.ns += delay_ms * NS_PER_MS;
	log_splitter_add(&splitter, text, strlen(text));
}

/* Return the number of records that exist three seconds later. */
static inline size_t
finish(void)
{
	log_tracker_advance(&tracker, tracker.now.ms + 3000);
	return count;
}

static inline size_t
parse(const char *text)
{
	begin(LOG_FRAMING_FILE);
	add(0, text);
	return finish();
}

#endif
