/* Test that a log is continued without losing or repeating a request. */
#include "serverlog/log_path.h"
#include "tests/unit/serverlog/lines.h"

static void
continued_stream(void)
{
	begin(LOG_FRAMING_JOURNAL);
	add(0, "1000.000000 ollama[7]: " CHAT(200, "1s")
	    "1000.000001 ollama[7]: " CHAT(404, "1s")
	    "1000.000002 systemd-journald[2]: Suppressed 9 messages from x\n");
	CU_ASSERT(tracker.status.position.ns < 1000 * NS_PER_S + 1000);
	CU_ASSERT(finish() == 1 && records[0].status == 404);
	CU_ASSERT(tracker.status.has_skipped);
	begin(LOG_FRAMING_ENGINE);
	add(0, "HTTP/1.0 200 OK\r\n\r\n2027-01-01T10:00:00Z " CHAT(200, "1s"));
	CU_ASSERT(finish() == 1);
}

static int64_t canary_ns;

static void
note_canary(void *context, const struct log_entry *entry)
{
	(void)context;
	CU_ASSERT(entry->is_marked);
	canary_ns = entry->record.started_ns;
}

/* Return the start that is recorded for a canary which was sent at 1000.5 s. */
static int64_t
date_canary(const char *stamp)
{
	begin(LOG_FRAMING_ENGINE);
	tracker.emit = note_canary;
	canary_ns = -1;
	add(0, "HTTP/1.0 200 OK\r\n\r\n");
	add(0, stamp);
	add(0, ACCESS(200, "1s",
	    "/api/generate" LOG_PATH_CANARY "1000500&" LOG_PATH_MARK));
	(void)finish();
	return canary_ns;
}

/* With whole seconds, the canary's task can be dated before it was sent. */
static void
whole_seconds(void)
{
	CU_ASSERT(date_canary("1970-01-01T00:16:41.5Z ") ==
	    1000500 * NS_PER_MS);
	CU_ASSERT(date_canary("1970-01-01T00:16:41Z ") == 0);
}

static void
replaced_follower(void)
{
	static const char log[] = LAUNCH(1) FINISH(1, 900, 5) CHAT(200, "1s");

	begin(LOG_FRAMING_FILE);
	add(0, log);
	CU_ASSERT(count == 0);
	CU_ASSERT(parse(log + tracker.status.position.offset) == 1);
	CU_ASSERT(records[0].output_tokens == 5);
	/* A task without a request does not hold the position for long. */
	CU_ASSERT(parse(LAUNCH(1) FINISH(1, 900, 5)) == 0);
	CU_ASSERT(tracker.status.position.offset == splitter.position.offset);
}

#define STAMPED(time)	"1970-01-01T00:" time ".0Z a line\n"

/* The stream continues after 16:40, and was opened at 17:00. */
static bool
has_gap(const char *lines)
{
	begin(LOG_FRAMING_ENGINE);
	splitter.backlog_lines = 2;
	splitter.opened_ns = 1020 * NS_PER_S;
	add(0, "HTTP/1.0 200 OK\r\n\r\n");
	add(0, lines);
	return tracker.status.has_skipped;
}

static void
full_backlog(void)
{
	CU_ASSERT(has_gap(STAMPED("16:50") STAMPED("16:51")));
	CU_ASSERT_FALSE(has_gap(STAMPED("16:40") STAMPED("16:50")
	    STAMPED("16:51")));
	CU_ASSERT_FALSE(has_gap(STAMPED("16:50") STAMPED("17:01")
	    STAMPED("17:02")));
}

static void
full_tables(void)
{
	begin(LOG_FRAMING_FILE);
	for (int i = 0; i < 1000; i++)
		add(0, LAUNCH(1) CHAT(404, "1s"));
	for (int i = 0; i < 1000; i++)
		add(0, "an endless line ");
	add(0, "\n" CHAT(404, "1s"));
	CU_ASSERT(finish() == 1001);
}

#define LOAD_FAILED	MESSAGE("INFO", "sched.go", "\"Load failed\" error=x")
#define AT(second, line) #second ".000000 ollama[7]: " line

/* journald has given the same time to several lines, and to two requests. */
static const char *const journal[] = {
	AT(1001, LISTENING), AT(1001, LOAD), AT(1002, LOAD_FAILED),
	AT(1002, CHAT(500, "1s")), AT(1002, LOAD_FAILED),
	AT(1002, CHAT(500, "1ms")), AT(1005, LOAD), AT(1009, LOADED(4)),
	AT(1009, LAUNCH(0)), AT(1010, SLOT(0, "eval time = 9 ms / 5 tokens")),
	AT(1010, RELEASE(0, 12)), AT(1010, CHAT(200, "5s")),
	AT(1010, CHAT(404, "1ms")), AT(1013, ACCESS(200, "1ms", "/api/show"))
};

static void
read_journal(size_t lines)
{
	for (size_t i = 0; i < lines; i++)
		add(MAX(MS_PER_S * strtol(journal[i], NULL, 10) - chain.now_ms,
		    0), journal[i]);
	log_tracker_advance(&tracker, tracker.now.ms);
}

/* Continue from the position, as the core reads it, with a new tracker. */
static void
replace_follower(void)
{
	json_t *position = log_wire_pack_position(&tracker.status.position);

	begin_follower(LOG_FRAMING_JOURNAL);
	CU_ASSERT(log_wire_read_position(&splitter.position, position));
	json_decref(position);
	tracker.status.position = tracker.position = splitter.position;
}

static void
replaced_after_any_line(void)
{
	for (size_t cut = 0; cut <= ARRAY_SIZE(journal); cut++) {
		begin(LOG_FRAMING_JOURNAL);
		read_journal(cut);
		replace_follower();
		read_journal(ARRAY_SIZE(journal));
		CU_ASSERT_FATAL(finish() == 4);
		CU_ASSERT(records[0].has_server_error);
		CU_ASSERT(records[1].has_server_error);
		CU_ASSERT(records[2].output_tokens == 5);
		CU_ASSERT(records[2].load_ms == 4000);
		CU_ASSERT(records[3].status == 404);
	}
}

static void
skipped_flood(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD_FAILED LAUNCH(1));
	tracker.position = (struct log_position){ .ns = 2000 * NS_PER_S };
	tracker.status.has_skipped = true;
	log_tracker_advance(&tracker, INT64_MAX);
	CU_ASSERT(tracker.status.position.ns == 2000 * NS_PER_S);
}

static const struct suite_test tests[] = {
	{ "the next follower does not return to a flood", skipped_flood },
	{ "a follower can be replaced after any line",
	    replaced_after_any_line },
	{ "a stream continues after its position", continued_stream },
	{ "a new follower finds a held request's tokens", replaced_follower },
	{ "whole seconds do not date a canary", whole_seconds },
	{ "an engine's full backlog is a gap", full_backlog },
	{ "full tables lose no request", full_tables },
};

SUITE_MAIN("server-log-positions", tests)
