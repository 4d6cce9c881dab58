/*
 * Replay the logs of real servers, which tests/real/record-log.py has recorded,
 * and compare the records with what the clients saw.
 */
#include "lib/str.h"
#include "serverlog/log_event.h"
#include "tests/unit/serverlog/chain.h"

#define ENTRIES_MAX	32
#define START_S		1798761600L	/* 2027-01-01 */

struct observation {
	char	situation[32], result[16], model[32], prompt[8], output[8];
};

static struct observation seen[ENTRIES_MAX];
static size_t seen_count;
static const struct backend_model models[] = {
	{ .name = "tiny:latest", .blob = 0x3cb9e225 },
	{ .name = "other:latest", .blob = 0x350c50d8 },
	{ .name = "vectors:latest", .blob = 0x212fa07e },
	{ .name = "broken:latest", .blob = 0x21c6d4e2 } };
/* Omit the lines that a runner logs about its tasks. */
static bool is_quiet;

static void
feed(const char *line)
{
	char header[8] = { 2 }, text[8300], *message;
	long ms = strtol(line, &message, 10);

	message++;
	if (is_quiet && (str_has_prefix(message, "slot ") ||
	    str_has_prefix(message, "srv ")))
		return;
	pass(MAX(START_S * MS_PER_S + ms - chain.now_ms, 0));
	if (splitter.framing == LOG_FRAMING_FILE)
		str_set(text, sizeof(text), message);
	else if (splitter.framing == LOG_FRAMING_JOURNAL)
		str_setf(text, sizeof(text), "%ld.%03ld000 server[7]: %s",
		    START_S + ms / 1000, ms % 1000, message);
	else {
		str_setf(text, sizeof(text),
		    "2027-01-01T00:%02ld:%02ld.%03ldZ %s", ms / 60000,
		    ms / 1000 % 60, ms % 1000, message);
		header[6] = (char)(strlen(text) >> 8);
		header[7] = (char)strlen(text);
		add_bytes(header, sizeof(header));
	}
	for (size_t at = 0, end = strlen(text); at < end; at += 61)
		add_bytes(text + at, MIN(61, end - at));
}

static void
replay(const char *name, enum log_framing framing)
{
	static const char head[] = "HTTP/1.0 200 OK\r\nServer: Docker\r\n\r\n";
	struct observation next = { .situation = "" };
	char line[8192];
	FILE *file;

	begin_server(str_has_prefix(name, "ollama") ?
	    DROVER_BACKEND_KIND_OLLAMA : DROVER_BACKEND_KIND_LLAMA_SERVER,
	    framing, START_S * MS_PER_S);
	chain.status.models = models;
	chain.status.model_count = tracker.is_ollama ? ARRAY_SIZE(models) : 1;
	seen_count = 0;
	str_setf(line, sizeof(line), "%s/%s.txt", RECORDINGS, name);
	file = fopen(line, "r");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	if (framing == LOG_FRAMING_ENGINE)
		add_bytes(head, strlen(head));
	while (fgets(line, sizeof(line), file) != NULL) {
		if (sscanf(line, "# %31[^\n]", next.situation) == 1)
			continue;
		if (sscanf(line, "= %15s %31s %7s %7s", next.result, next.model,
		    next.prompt, next.output) != 4)
			feed(line);
		/* Only its lack of a task shows that this is no inference. */
		else if (strcmp(next.situation, "unload") != 0 ||
		    !tracker.status.has_tokens)
			seen[seen_count++] = next;
	}
	fclose(file);
	CU_ASSERT_FATAL(finish() == seen_count && seen_count > 0);
	/* The pull is the last request, but is not held back as others are. */
	for (size_t i = 1; i < count; i++)
		if (records[i - 1].kind == REPORT_OF_PULL) {
			struct request_report pull = records[i - 1];

			records[i - 1] = records[i];
			records[i] = pull;
		}
}

static const struct request_report *
find(const char *situation)
{
	size_t i = 0;

	while (i < seen_count && strcmp(seen[i].situation, situation) != 0)
		i++;
	CU_ASSERT_FATAL(i < seen_count);
	return &records[i];
}

/* These ends look like others; see docs/dev/server-logs.md. */
static const char *
get_visible_result(const struct observation *client, bool has_tasks)
{
	const char *situation = client->situation;

	if (!has_tasks && str_has_suffix(situation, " stream"))
		return "served";
	if (!has_tasks && (str_has_suffix(situation, " response") ||
	    strcmp(situation, "invalid format") == 0))
		return "unknown";
	if (tracker.is_ollama && str_has_prefix(situation, "cancelled ") &&
	    strcmp(situation, "cancelled load") != 0)
		return "stopped";
	return client->result;
}

/* Tasks that end within milliseconds of each other can remain unpaired. */
static bool
has_count(const struct request_report *record, double tokens,
    const char *wanted, bool has_tasks)
{
	if (!has_tasks || record->is_pooled)
		return isnan(tokens);
	return wanted[0] == '-' || tokens == strtod(wanted, NULL);
}

static void
check_record(size_t i, bool has_tasks)
{
	static const char *const results[] = { "served", "cancelled", "refused",
		"failed", "unknown", "stopped" };
	const struct request_report *record = &records[i];
	const char *situation = seen[i].situation;

	if (strcmp(results[record->result],
	    get_visible_result(&seen[i], has_tasks)) != 0 ||
	    !has_count(record, record->prompt_tokens, seen[i].prompt,
	    has_tasks) || !has_count(record, record->output_tokens,
	    seen[i].output, has_tasks) ||
	    (record->model[0] != '\0' &&
	    !model_name_same(record->model, seen[i].model)) ||
	    record->has_server_error !=
	    (strcmp(situation, "failed load") == 0 ||
	    (has_tasks && str_has_prefix(situation, "killed "))) ||
	    record->is_truncated != (tracker.is_ollama &&
	    strcmp(situation, "long prompt") == 0)) {
		printf("%s: %s, %s, %g and %g tokens\n", situation,
		    results[record->result], record->model,
		    record->prompt_tokens, record->output_tokens);
		CU_FAIL("a record differs from what its client saw");
	}
}

/* The output of the served requests is counted, whether or not it is paired. */
static void
check_pooled_tokens(void)
{
	double tokens = 0;

	for (size_t i = 0; i < count; i++)
		if (records[i].is_pooled)
			tokens += strtod(seen[i].output, NULL);
	for (size_t i = 0; i < lone_count; i++)
		tokens -= lone_tasks[i].output_tokens;
	CU_ASSERT(tokens == 0);
}

static void
check_recording(const char *name, bool has_tasks)
{
	for (int framing = 0; framing <= LOG_FRAMING_ENGINE; framing++) {
		replay(name, (enum log_framing)framing);
		for (size_t i = 0; i < count; i++)
			check_record(i, has_tasks);
		check_pooled_tokens();
	}
	CU_ASSERT_FALSE(find("cached prompt")->is_concurrent);
	CU_ASSERT(!has_tasks || find("first request")->cached_tokens == 0);
	CU_ASSERT_STRING_EQUAL(find("cached prompt")->model, "tiny:latest");
	if (!tracker.is_ollama)
		return;
	CU_ASSERT(find("first request")->load_ms >= 250);
	CU_ASSERT(find("cached prompt")->load_ms == 0);
	CU_ASSERT(find("long prompt")->sent_tokens == 9902);
	CU_ASSERT_STRING_EQUAL(find("forwarded")->client, "2001:db8::7");
	CU_ASSERT(!has_tasks || find("forwarded")->output_tokens == 8);
	CU_ASSERT_PTR_NOT_NULL(find("failed load")->error);
	CU_ASSERT(find("failed pull")->kind == REPORT_OF_PULL);
	CU_ASSERT(find("failed pull")->pull_error ==
	    pull_error_match("connect: connection refused"));
}

static void
older_ollama(void)
{
	check_recording("ollama-0.9", false);
	check_recording("ollama-0.24", false);
	CU_ASSERT_STRING_EQUAL(find("failed load")->model, "broken:latest");
}

static void
current_ollama(void)
{
	check_recording("ollama-0.33", true);
	CU_ASSERT_DOUBLE_EQUAL(records[1].prompt_ms, 2.05, 1e-6);
	CU_ASSERT_DOUBLE_EQUAL(records[1].generation_ms, 2.6, 1e-6);
}

/* Ollama's pull request 17913 proposes to lower the runner's verbosity. */
static void
quiet_runner(void)
{
	const struct request_report *record = records;

	is_quiet = true;
	replay("ollama-0.33", LOG_FRAMING_JOURNAL);
	is_quiet = false;
	CU_ASSERT(chain.records.running_count == 0);
	CU_ASSERT(!tracker.status.has_tokens && !tracker.status.has_progress);
	for (size_t i = 0; i < count; i++, record++) {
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
		for (size_t i = 1; i < count; i++) {
			is_invalid = str_has_prefix(seen[i].situation,
			    "invalid ");
			CU_ASSERT(is_invalid ==
			    (strcmp(seen[i].result, "failed") == 0));
			CU_ASSERT(records[i].result ==
			    (is_invalid ? REPORT_FAILED : REPORT_STOPPED));
			CU_ASSERT(is_invalid == records[i].has_server_error);
			CU_ASSERT_STRING_EQUAL(records[i].model, "tiny:latest");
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
