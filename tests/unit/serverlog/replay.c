/*
 * Replay the logs of real servers, which tests/real/record-log.py has recorded,
 * and compare the records with what the clients saw.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/str.h"
#include "lib/util.h"
#include "serverlog/log_splitter.h"
#include "tests/unit/suite.h"

#define ENTRIES_MAX	32
#define START_S		1798761600	/* 2027-01-01 */

struct observation {
	char	situation[32], result[16], model[32], prompt[8], output[8];
};

static struct observation seen[ENTRIES_MAX];
static struct log_entry entries[ENTRIES_MAX];
static size_t seen_count, entry_count;
static struct log_tracker tracker;
/* Omit the lines that a runner logs about its tasks. */
static bool is_quiet;

static void
collect(void *context, const struct log_entry *entry)
{
	json_t *report = log_wire_pack_entry(entry);

	(void)context;
	CU_ASSERT_FATAL(entry_count < ENTRIES_MAX);
	CU_ASSERT(log_wire_read_entry(&entries[entry_count++], report));
	json_decref(report);
}

static void
feed(struct log_splitter *splitter, const char *line)
{
	char header[8] = { 2 }, text[8300], *message;
	long ms = strtol(line, &message, 10);

	message++;
	if (is_quiet && (str_has_prefix(message, "slot ") ||
	    str_has_prefix(message, "srv ")))
		return;
	if (splitter->framing == LOG_FRAMING_FILE) {
		splitter->position.ns = START_S * NS_PER_S + ms * NS_PER_MS;
		str_set(text, sizeof(text), message);
	} else if (splitter->framing == LOG_FRAMING_JOURNAL)
		str_setf(text, sizeof(text), "%ld.%03ld000 server[7]: %s",
		    START_S + ms / 1000, ms % 1000, message);
	else {
		str_setf(text, sizeof(text), "2027-01-01T00:00:%02ld.%03ldZ %s",
		    ms / 1000, ms % 1000, message);
		header[6] = (char)(strlen(text) >> 8);
		header[7] = (char)strlen(text);
		log_splitter_add(splitter, header, sizeof(header));
	}
	for (size_t at = 0, end = strlen(text); at < end; at += 61)
		log_splitter_add(splitter, text + at, MIN(61, end - at));
}

static void
replay(const char *name, enum log_framing framing)
{
	static const char head[] = "HTTP/1.0 200 OK\r\nServer: Docker\r\n\r\n";
	struct log_splitter splitter = { .framing = framing,
		.tracker = &tracker };
	struct observation next = { .situation = "" };
	char line[8192];
	FILE *file;

	tracker = (struct log_tracker){ .emit = collect, .slack_ms = 20,
		.is_ollama = str_has_prefix(name, "ollama") };
	seen_count = entry_count = 0;
	str_setf(line, sizeof(line), "%s/%s.txt", RECORDINGS, name);
	file = fopen(line, "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	if (framing == LOG_FRAMING_ENGINE)
		log_splitter_add(&splitter, head, strlen(head));
	while (fgets(line, sizeof(line), file) != NULL) {
		if (sscanf(line, "# %31[^\n]", next.situation) == 1)
			continue;
		if (sscanf(line, "= %15s %31s %7s %7s", next.result, next.model,
		    next.prompt, next.output) != 4)
			feed(&splitter, line);
		/* Only its lack of a task shows that this is no inference. */
		else if (strcmp(next.situation, "unload") != 0 ||
		    !tracker.status.has_tokens)
			seen[seen_count++] = next;
	}
	fclose(file);
	log_tracker_advance(&tracker, INT64_MAX);
	CU_ASSERT_FATAL(entry_count == seen_count && seen_count > 0);
}

static const struct log_entry *
find(const char *situation)
{
	size_t i = 0;

	while (i < seen_count && strcmp(seen[i].situation, situation) != 0)
		i++;
	CU_ASSERT_FATAL(i < seen_count);
	return &entries[i];
}

/* Without tasks, these ends look like others; see docs/dev/server-logs.md. */
static const char *
get_visible_result(const struct observation *client, bool has_tasks)
{
	if (!has_tasks && str_has_suffix(client->situation, " stream"))
		return "served";
	if (!has_tasks && (str_has_suffix(client->situation, " response") ||
	    strcmp(client->situation, "invalid format") == 0))
		return "unknown";
	return client->result;
}

static bool
has_count(double count, const char *wanted, bool has_tasks)
{
	if (!has_tasks)
		return isnan(count);
	return wanted[0] == '-' || count == strtod(wanted, NULL);
}

static void
check_entry(size_t i, bool has_tasks)
{
	static const char *const results[] = { "served", "cancelled", "refused",
		"failed", "unknown" };
	const struct request_report *record = &entries[i].record;
	const char *situation = seen[i].situation;

	if (strcmp(results[record->result],
	    get_visible_result(&seen[i], has_tasks)) != 0 ||
	    !has_count(record->prompt_tokens, seen[i].prompt, has_tasks) ||
	    !has_count(record->output_tokens, seen[i].output, has_tasks) ||
	    record->has_server_error !=
	    (strcmp(situation, "failed load") == 0 ||
	    (has_tasks && str_has_prefix(situation, "killed "))) ||
	    record->is_truncated != (tracker.is_ollama &&
	    strcmp(situation, "long prompt") == 0)) {
		printf("%s: %s, %g and %g tokens\n", situation,
		    results[record->result], record->prompt_tokens,
		    record->output_tokens);
		CU_FAIL("a record differs from what its client saw");
	}
	for (size_t j = 0; j < i && entries[i].blob != 0; j++)
		CU_ASSERT(entries[j].blob == 0 ||
		    (entries[j].blob == entries[i].blob) ==
		    (strcmp(seen[j].model, seen[i].model) == 0));
}

static void
check_recording(const char *name, bool has_tasks)
{
	for (int framing = 0; framing <= LOG_FRAMING_ENGINE; framing++) {
		replay(name, (enum log_framing)framing);
		for (size_t i = 0; i < entry_count; i++)
			check_entry(i, has_tasks);
	}
	CU_ASSERT_FALSE(find("cached prompt")->record.is_concurrent);
	CU_ASSERT(find("concurrent")[2].record.is_concurrent);
	CU_ASSERT(!has_tasks ||
	    find("cached prompt")->record.cached_tokens == 6);
	if (!tracker.is_ollama)
		return;
	CU_ASSERT(find("first request")->record.load_ms >= 250);
	CU_ASSERT(find("cached prompt")->record.load_ms == 0);
	CU_ASSERT(find("cached prompt")->blob != 0);
	CU_ASSERT(find("cached prompt")->name == (tracker.status.has_tokens ?
	    log_event_hash_name("tiny:latest") : 0));
	CU_ASSERT(find("long prompt")->record.sent_tokens == 9902);
	CU_ASSERT_STRING_EQUAL(find("forwarded")->record.client, "2001:db8::7");
	CU_ASSERT(find("failed load")->blob != 0);
	CU_ASSERT_PTR_NOT_NULL(find("failed load")->record.error);
	CU_ASSERT(find("failed pull")->record.kind == REPORT_OF_PULL);
	CU_ASSERT(find("failed pull")->record.pull_error ==
	    pull_error_match("connect: connection refused"));
}

static void
older_ollama(void)
{
	check_recording("ollama-0.9", false);
	check_recording("ollama-0.24", false);
}

static void
current_ollama(void)
{
	check_recording("ollama-0.33", true);
	CU_ASSERT_DOUBLE_EQUAL(entries[1].record.prompt_ms, 2.05, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(entries[1].record.generation_ms, 2.6, 1e-6);
}

/* Ollama's pull request 17913 proposes to lower the runner's verbosity. */
static void
quiet_runner(void)
{
	struct log_entry running[LOG_RUNNING_MAX];
	const struct request_report *record;

	is_quiet = true;
	replay("ollama-0.33", LOG_FRAMING_JOURNAL);
	is_quiet = false;
	CU_ASSERT(log_tracker_list_running(&tracker, running) == 0);
	CU_ASSERT(!tracker.status.has_tokens && !tracker.status.has_progress);
	for (size_t i = 0; i < entry_count; i++) {
		record = &entries[i].record;
		CU_ASSERT(record->result != REPORT_FAILED ||
		    strcmp(seen[i].result, "failed") == 0);
		CU_ASSERT(record->result == REPORT_SERVED ||
		    strcmp(seen[i].result, "served") != 0);
		CU_ASSERT(isnan(record->prompt_tokens) &&
		    isnan(record->output_tokens));
	}
}

/* Nothing in the log tells a stop for repetition from a cancellation. */
static void
stopped_responses(void)
{
	bool is_invalid;

	for (int framing = 0; framing <= LOG_FRAMING_ENGINE; framing++) {
		replay("ollama-0.33-stopped", (enum log_framing)framing);
		for (size_t i = 0; i < entry_count; i++) {
			is_invalid = str_has_prefix(seen[i].situation,
			    "invalid ");
			CU_ASSERT(is_invalid ==
			    (strcmp(seen[i].result, "failed") == 0));
			CU_ASSERT(is_invalid ==
			    (entries[i].record.result == REPORT_FAILED));
			CU_ASSERT(is_invalid ==
			    entries[i].record.has_server_error);
			CU_ASSERT(entries[i].blob != 0);
		}
	}
}

static void
llama_server(void)
{
	check_recording("llama-server-9222", true);
	check_recording("llama-server-11669", true);
}

static const struct suite_test tests[] = {
	{ "Ollama without tasks", older_ollama },
	{ "Ollama with tasks", current_ollama },
	{ "Ollama whose runner logs no tasks", quiet_runner },
	{ "responses that Ollama stops", stopped_responses },
	{ "llama-server", llama_server },
};

SUITE_MAIN("server-log-replay", tests)
