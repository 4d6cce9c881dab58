/* Lines of a server's log, for the fixture in chain.h. */
#ifndef DROVER_TESTS_SERVERLOG_LINES_H
#define DROVER_TESTS_SERVERLOG_LINES_H

#include "tests/unit/serverlog/chain.h"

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

#define ALONE	MESSAGE("INFO", "sched.go", "\"loaded runners\" count=1")
#define CANCEL(task)	"srv stop: cancel task, id_task = " #task "\n"
#define PROMPT(task, tokens)	SLOT(task, "new prompt, n_ctx_slot = 4096, " \
	"n_keep = 4, task.n_tokens = " #tokens)

/* Parse a log that is a file.  Returns the number of its requests. */
static inline size_t
parse(const char *text)
{
	begin(LOG_FRAMING_FILE);
	add(0, text);
	return finish();
}

#endif
