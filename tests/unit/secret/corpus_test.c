/*
 * Run one corpus through every caller of the recogniser of secrets.  Each line
 * states what must disappear and what must remain; see corpus.txt.  The
 * variable DROVER_TEST_CORPUS names another file to measure.
 */
#include <stdlib.h>

#include "collect/backend_driver.h"
#include "console/ctl/act.h"
#include "console/incident/incident.h"
#include "effector/examine/examine.h"
#include "effector/settings/server_secrets.h"
#include "http/http_client.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/redact.h"
#include "router/transfer/pull.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define TEXT_BYTES	INCIDENT_TEXT_BYTES
#define FIELDS_MAX	16

static const char unit[] = "Environment=HF_TOKEN=swordfish-one "
    "\"OPTIONS=-c 2048 --api-key 4711\" OPENAI_API_KEY=ollama\n"
    "ExecStart={ path=/bin/x ; argv[]=/bin/x -m $MODEL --api-key $A ${B} "
    "$OPTIONS ; ignore_errors=no }\n";
static const char environment[] = "A=alpha-team-key bravo-team-key\n"
    "B=cherrystone,plumtree\n"
    "MODEL=Qwen/Qwen3-8B-Instruct\n"
    "https_proxy=http://ann:tangerine@proxy:3128\n"
    "TEAM=marmalade-from-a-script\n"
    "VLLM_EMBEDDING_KEY=embed-team-secret\n"
    "REDIS_PWD=correct-horse-battery\n"
    "PWD=workspace-one\n"
    "MODEL_URL=https://huggingface.co/org/model@main/file.gguf\n"
    "#API_KEY=last-years-key\n"
    "export TEAM_KEYS=gooseberry elderflower\n";

struct entry {
	bool		 is_error;
	const char	*message;
	const char	*fields[FIELDS_MAX];
	size_t		 count;
};

static struct examination exam;

static void
filter_log(char *text, const struct entry *entry)
{
	(void)entry;
	secret_remove(text, TEXT_BYTES, &exam.secrets, SECRET_MARK);
}

static void
filter_startup(char *text, const struct entry *entry)
{
	quote_make(text, entry->message, QUOTE_PLAIN, &exam);
}

static void
filter_message(char *text, const struct entry *entry)
{
	quote_make(text, entry->message, QUOTE_MESSAGE, &exam);
}

static void
filter_unknown(char *text, const struct entry *entry)
{
	quote_make(text, entry->message, QUOTE_UNKNOWN, &exam);
}

static void
filter_incident(char *text, const struct entry *entry)
{
	(void)entry;
	scrub_begin(false);
	scrub_filter("log", "raw", NULL, text);
}

/* The request consists of the parts that the entry marks as a prompt. */
static void
filter_router(char *text, const struct entry *entry)
{
	char body[TEXT_BYTES] = "{\"prompt\":\"";
	struct redact_request request = { .model = "tiny" };

	for (size_t i = 0; i < entry->count; i++)
		if (entry->fields[i][0] == '!' &&
		    strchr(entry->fields[i], ' ') == NULL)
			APPEND(body, "%s ", entry->fields[i] + 1);
	APPEND(body, "\"}");
	request.body = (struct json_part){ body, strlen(body) };
	redact_message(text, TEXT_BYTES, &request);
}

static void
filter_poll(char *text, const struct entry *entry)
{
	json_t *response = json_pack("{s:s}", "error", entry->message);
	char *body = json_dumps(response, 0);
	const struct backend_question question = { .path = "/health" };
	const struct http_result result = { .status = 500, .body = body,
		.body_bytes = strlen(body) };

	backend_message(text, TEXT_BYTES, &question, &result);
	free(body);
	json_decref(response);
}

static void
filter_pull(char *text, const struct entry *entry)
{
	json_t *response = json_pack("{s:s}", "error", entry->message);
	char *line = json_dumps(response, 0);
	struct progress progress = { .layer_count = 0 };
	size_t length = strlen(line);
	const char *rest = line;

	(void)progress_line(&progress, &rest, &length);
	CU_ASSERT_TRUE(progress_finish(&progress));
	snprintf(text, TEXT_BYTES, "%.1024s %s", progress.error,
	    progress.message);
	free(line);
	json_decref(response);
}

/* act_bundle() filters the documents in place. */
static void
filter_bundle(char *text, const struct entry *entry)
{
	json_t *check = json_pack("{s:s}", "summary", entry->message);
	json_t *documents = json_pack("{s:o}", "doctor", check);
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 16];

	scratch_make(directory, "secret-corpus");
	snprintf(path, sizeof(path), "%s/bundle.tar.gz", directory);
	CU_ASSERT_EQUAL(act_bundle(path, documents, NULL), 0);
	str_clip(text, TEXT_BYTES, json_get_text(check, "summary"));
	json_decref(documents);
	scratch_remove(directory);
}

/* "rules" has the marks of the fields that apply to the caller. */
static void
check_entry(const struct entry *entry, const char *rules,
    void (*filter)(char *, const struct entry *))
{
	char text[TEXT_BYTES];
	const char *field;
	bool stays;

	str_clip(text, sizeof(text), entry->message);
	filter(text, entry);
	for (size_t i = 0; i < entry->count; i++) {
		field = entry->fields[i];
		stays = field[0] == '+' || field[0] == '~';
		CU_ASSERT_PTR_NOT_NULL(strchr("-=!+~", field[0]));
		CU_ASSERT_PTR_NOT_NULL(strstr(entry->message, field + 1));
		if (strchr(rules, field[0]) == NULL ||
		    (strstr(text, field + 1) != NULL) == stays)
			continue;
		printf("\n%s \"%s\": %s", stays ? "lost" : "leaked", field + 1,
		    text);
		CU_FAIL("the result differs from the corpus");
	}
}

static void
check_corpus(const char *rules, bool errors_only,
    void (*filter)(char *, const struct entry *))
{
	const char *other = getenv("DROVER_TEST_CORPUS");
	FILE *stream = fopen(other != NULL ? other : CORPUS, "r");
	char line[TEXT_BYTES], copy[sizeof(environment)], *rest;
	struct buf files = { .text = copy, .length = sizeof(copy) };
	struct entry entry;
	size_t count = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	memcpy(copy, environment, sizeof(copy));
	server_secrets_parse_unit(&exam.secrets, unit, &files);
	while ((rest = fgets(line, sizeof(line), stream)) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		if (line[0] == '#' || line[0] == '\0')
			continue;
		entry.is_error = strcmp(strsep(&rest, "\t"), "error") == 0;
		entry.message = strsep(&rest, "\t");
		for (entry.count = 0; rest != NULL && entry.count < FIELDS_MAX;)
			entry.fields[entry.count++] = strsep(&rest, "\t");
		if (errors_only && !entry.is_error)
			continue;
		check_entry(&entry, rules, filter);
		count++;
	}
	CU_ASSERT_TRUE(count > 0);
	secret_set_free(&exam.secrets);
	fclose(stream);
}

static void
logs(void)
{
	check_corpus("-=+~", false, filter_log);
}

static void
startup_diagnoses(void)
{
	check_corpus("-=+", false, filter_startup);
}

static void
structured_diagnoses(void)
{
	check_corpus("-=!+", true, filter_message);
}

static void
other_diagnoses(void)
{
	check_corpus("-=!+", false, filter_unknown);
}

static void
incidents(void)
{
	check_corpus("-+~", false, filter_incident);
}

static void
request_errors(void)
{
	check_corpus("-!+", true, filter_router);
}

/* The message is too short for the causes at the end of long errors. */
static void
poll_errors(void)
{
	check_corpus("-", true, filter_poll);
}

static void
pull_errors(void)
{
	check_corpus("-+~", true, filter_pull);
}

static void
bundles(void)
{
	check_corpus("-+~", true, filter_bundle);
}

static const struct suite_test tests[] = {
	{ "logs and step results", logs },
	{ "diagnoses of a start", startup_diagnoses },
	{ "diagnoses from a structured log", structured_diagnoses },
	{ "diagnoses from any other log", other_diagnoses },
	{ "incident files", incidents },
	{ "errors of requests", request_errors },
	{ "errors of polls", poll_errors },
	{ "errors of pulls", pull_errors },
	{ "support bundles", bundles },
};

SUITE_MAIN("secret-corpus", tests)
