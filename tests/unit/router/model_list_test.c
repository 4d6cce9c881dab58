/* Test merging the model lists of several backends into one response. */
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "router/catalog/catalog.h"
#include "router/catalog/model_list.h"
#include "schedule/schedule.h"

#define TAG(name, when, digest)						\
	"{\"name\":\"" name "\",\"model\":\"" name "\","		\
	"\"modified_at\":\"" when "\",\"size\":9007199254740993,"	\
	"\"digest\":\"" digest "\"}"
#define LLAMA(id)							\
	"{\"object\":\"list\",\"data\":[{\"id\":\"" id "\",\"object\":"	\
	"\"model\",\"created\":1700000000,\"owned_by\":\"llamacpp\","	\
	"\"meta\":{\"n_params\":1500000000,\"size\":3000}}]}"

static json_t *
read_list(enum merge_list list, unsigned int kind, const char *body)
{
	json_t *entries = model_list_parse(list, kind, body, strlen(body));

	CU_ASSERT_PTR_NOT_NULL(entries);
	return entries;
}

/* Merge the lists and release them.  The caller frees the returned text. */
static char *
merge(enum merge_list list, json_t **given, size_t count)
{
	json_t *entries = model_list_entries(list, given, count);
	size_t i, length;
	char *text = model_list_text(list, entries, &length);

	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	CU_ASSERT_EQUAL(length, strlen(text));
	json_decref(entries);
	for (i = 0; i < count; i++)
		json_decref(given[i]);
	return text;
}

static void
backend_entries_preserved_verbatim(void)
{
	const char *body = "{\"models\":["
	    TAG("b:latest", "2025-02-01T10:00:00.5+02:00", "bb") ","
	    TAG("a:latest", "2025-02-01T07:59:59Z", "aa") "]}";
	json_t *given = read_list(MERGE_TAGS, SCHEDULE_OLLAMA, body);
	char *text = merge(MERGE_TAGS, &given, 1);

	CU_ASSERT_STRING_EQUAL(text, body);
	free(text);
}

static void
models_listed_once_newest_first(void)
{
	json_t *given[3] = {
		read_list(MERGE_TAGS, SCHEDULE_OLLAMA, "{\"models\":["
		    TAG("b:latest", "2025-02-01T08:00:00Z", "b1") "]}"),
		NULL,
		read_list(MERGE_TAGS, SCHEDULE_OLLAMA, "{\"models\":["
		    TAG("c:7b", "2025-02-01T09:00:00Z", "c3") ","
		    TAG("b:latest", "2025-02-01T10:00:00Z", "b3") "]}"),
	};
	char *text = merge(MERGE_TAGS, given, 3);

	CU_ASSERT_STRING_EQUAL(text, "{\"models\":["
	    TAG("c:7b", "2025-02-01T09:00:00Z", "c3") ","
	    TAG("b:latest", "2025-02-01T08:00:00Z", "b1") "]}");
	free(text);
}

static void
llama_server_models_become_ollama_entries(void)
{
	json_t *given[2] = {
		read_list(MERGE_TAGS, SCHEDULE_OLLAMA, "{\"models\":["
		    TAG("a:latest", "2025-02-01T08:00:00Z", "a1") "]}"),
		read_list(MERGE_TAGS, SCHEDULE_LLAMA_SERVER,
		    LLAMA("/srv/models/qwen.gguf")),
	};
	char *text = merge(MERGE_TAGS, given, 2);

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "{\"name\":\"qwen.gguf:latest\","
	    "\"model\":\"qwen.gguf:latest\",\"modified_at\":"
	    "\"2023-11-14T22:13:20Z\",\"size\":3000,\"digest\":\"0000"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\"parameter_size\":\"1.5B\""));
	free(text);
}

/* A llama-server keeps its model loaded until it exits. */
static void
llama_server_models_listed_as_loaded(void)
{
	struct catalog_loaded loaded = { .id = "tiny", .size_bytes = 3000,
		.context_tokens = 4096 };
	const struct catalog catalog = { .loaded = &loaded, .loaded_count = 1 };
	json_t *given = model_list_of_catalog(MERGE_PS, &catalog);
	char *text = merge(MERGE_PS, &given, 1), *marked;

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "{\"models\":[{\"name\":"
	    "\"tiny:latest\",\"model\":\"tiny:latest\",\"size\":3000,"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\"expires_at\":"
	    "\"2262-01-01T00:00:00Z\",\"context_length\":4096}]}"));
	marked = model_list_mark_unknown(text);
	CU_ASSERT_PTR_NOT_NULL(strstr(marked, "\"size_vram\":3001}]}"));
	free(marked);
	free(text);
}

static void
lists_models_as_openai_does(void)
{
	json_t *given[2], *entries;
	char *text;

	given[0] = read_list(MERGE_MODELS, SCHEDULE_OLLAMA,
	    "{\"object\":\"list\",\"data\":[{\"id\":\"tiny:latest\","
	    "\"created\":5}]}");
	given[1] = read_list(MERGE_MODELS, SCHEDULE_LLAMA_SERVER,
	    LLAMA("tiny"));
	entries = model_list_entries(MERGE_MODELS, given, 2);
	CU_ASSERT_PTR_EQUAL(model_list_find(MERGE_MODELS, entries, "tiny"),
	    json_array_get(given[0], 0));
	CU_ASSERT_PTR_NULL(model_list_find(MERGE_MODELS, entries, "tin"));
	json_decref(entries);
	text = merge(MERGE_MODELS, given, 2);
	CU_ASSERT_STRING_EQUAL(text, "{\"object\":\"list\",\"data\":["
	    "{\"id\":\"tiny:latest\",\"created\":5}]}");
	free(text);
}

static int64_t
last_year(void *context, const char *model, int64_t seconds)
{
	CU_ASSERT_EQUAL(seconds, 1700000000);
	CU_ASSERT_STRING_EQUAL(model, context);
	return seconds - 365 * 86400;
}

static void
model_dated_by_when_it_was_first_seen(void)
{
	json_t *entries = read_list(MERGE_TAGS, SCHEDULE_LLAMA_SERVER,
	    LLAMA("Tiny"));

	model_list_date(MERGE_TAGS, entries, last_year, "tiny");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(
	    json_array_get(entries, 0), "modified_at")),
	    "2022-11-14T22:13:20Z");
	json_decref(entries);
	entries = read_list(MERGE_MODELS, SCHEDULE_LLAMA_SERVER,
	    LLAMA("Tiny"));
	model_list_date(MERGE_MODELS, entries, last_year, "tiny");
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(json_array_get(
	    entries, 0), "created")), 1700000000 - 365 * 86400);
	json_decref(entries);
	model_list_date(MERGE_TAGS, NULL, last_year, "tiny");
}

static void
invalid_responses_rejected(void)
{
	static const char *const bodies[] = { "", "[]", "{}", "nonsense",
		"{\"models\":{}}", "{\"error\":\"loading\"}" };
	size_t i;

	for (i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		CU_ASSERT_PTR_NULL(model_list_parse(MERGE_TAGS, SCHEDULE_OLLAMA,
		    bodies[i], strlen(bodies[i])));
		CU_ASSERT_PTR_NULL(model_list_parse(MERGE_TAGS,
		    SCHEDULE_LLAMA_SERVER, bodies[i], strlen(bodies[i])));
	}
}

static void
list_empty_if_no_backend_responds(void)
{
	char *text = merge(MERGE_PS, NULL, 0);

	CU_ASSERT_STRING_EQUAL(text, "{\"models\":[]}");
	free(text);
}

/* This is the response of an Ollama that has no models. */
static void
null_is_empty_list(void)
{
	json_t *given = read_list(MERGE_MODELS, SCHEDULE_OLLAMA,
	    "{\"object\":\"list\",\"data\":null}");
	char *text = merge(MERGE_MODELS, &given, 1);

	CU_ASSERT_STRING_EQUAL(text, "{\"object\":\"list\",\"data\":[]}");
	free(text);
}

static void
unfinished_pull_not_listed(void)
{
	struct catalog_backend backend = { .asleep = true };
	struct catalog_model models[] = { { .name = "stored" },
		{ .name = "pulled", .transfer = "id" } };
	const struct catalog catalog = { .backends = &backend,
		.backend_count = 1, .models = models, .model_count = 2 };
	json_t *entries = model_list_of_catalog(MERGE_TAGS, &catalog);

	CU_ASSERT_PTR_NOT_NULL(model_list_find(MERGE_TAGS, entries, "stored"));
	CU_ASSERT_PTR_NULL(model_list_find(MERGE_TAGS, entries, "pulled"));
	json_decref(entries);
}

static void
converted_copy_listed_only_as_loaded(void)
{
#define HEX	"0123456789abcdef"
#define COPY	"llamacpp:" HEX HEX HEX HEX
	static const enum merge_list lists[] = { MERGE_TAGS, MERGE_PS,
		MERGE_MODELS };
	json_t *given;
	char *text;

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		given = json_pack("[{s:s, s:s}]", "name", COPY, "id", COPY);
		text = merge(lists[i], &given, 1);
		CU_ASSERT_EQUAL(strstr(text, COPY) != NULL,
		    lists[i] == MERGE_PS);
		free(text);
	}
}

static const struct suite_test tests[] = {
	{ "a backend's entries are preserved verbatim",
	    backend_entries_preserved_verbatim },
	{ "models are listed once, newest first",
	    models_listed_once_newest_first },
	{ "llama-server models become Ollama entries",
	    llama_server_models_become_ollama_entries },
	{ "llama-server models are listed as loaded",
	    llama_server_models_listed_as_loaded },
	{ "lists models as OpenAI does", lists_models_as_openai_does },
	{ "a model is dated by when it was first seen",
	    model_dated_by_when_it_was_first_seen },
	{ "invalid responses are rejected", invalid_responses_rejected },
	{ "the list is empty if no backend responds",
	    list_empty_if_no_backend_responds },
	{ "null is an empty list", null_is_empty_list },
	{ "an unfinished pull is not listed", unfinished_pull_not_listed },
	{ "a converted copy is listed only as loaded",
	    converted_copy_listed_only_as_loaded },
};

SUITE_MAIN("merge", tests)
