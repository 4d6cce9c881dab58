/* Test parsing the responses of old and new servers, and hostile input. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "backend/backend_json.h"
#include "backend/backend_llama.h"
#include "backend/backend_ollama.h"
#include "backend/store_path.h"
#include "collect/backend_driver.h"
#include "collect/backend_progress.h"
#include "collect/backend_watch.h"

static void
check_clean(const char *from, const char *wanted)
{
	char to[64];

	CU_ASSERT_EQUAL(backend_text_clean(to, sizeof(to), from,
	    strlen(from)), strlen(wanted));
	CU_ASSERT_STRING_EQUAL(to, wanted);
}

static void
test_control_characters_removed_from_text(void)
{
	check_clean("llama3.2:8b", "llama3.2:8b");
	check_clean("Caf\xc3\xa9 \xe6\xa8\xa1 \xf0\x9f\xa6\x99",
	    "Caf\xc3\xa9 \xe6\xa8\xa1 \xf0\x9f\xa6\x99");
	check_clean("a\x1b[31mb\r\n\tc\x7f", "a?[31mb???c?");
	check_clean("\xc2\x9b" "31m", "?31m");
	/* Right-to-left override, zero-width space and byte order mark. */
	check_clean("a\xe2\x80\xae" "b\xe2\x80\x8b" "c\xef\xbb\xbf", "a?b?c?");
	/*
	 * Invalid UTF-8: overlong, surrogate, out of range, truncated, stray.
	 */
	check_clean("\xc0\x80\xed\xa0\x80\xf4\x90\x80\x80\xe6\xa8\xff",
	    "????????????");
}

static void
test_text_truncated_at_character_boundary(void)
{
	char to[4];

	CU_ASSERT_EQUAL(backend_text_clean(to, sizeof(to),
	    "ab\xc3\xa9", 4), 2);
	CU_ASSERT_STRING_EQUAL(to, "ab");
	CU_ASSERT_EQUAL(backend_text_clean(to, 1, "ab", 2), 0);
	CU_ASSERT_STRING_EQUAL(to, "");
}

/* Return "[[],[],...,0]" with count empty arrays, not NUL-terminated. */
static char *
many_values(size_t count)
{
	char *text = malloc(3 * count + 3);
	size_t i;

	text[0] = '[';
	for (i = 0; i < count; i++)
		memcpy(text + 1 + 3 * i, "[],", 3);
	memcpy(text + 1 + 3 * count, "0]", 2);
	return text;
}

static void
test_json_that_needs_too_much_memory_rejected(void)
{
	size_t few = BACKEND_JSON_VALUES_MAX / 2 - 8, length;
	char *text = many_values(few);
	json_t *root = backend_json_parse(text, 3 * few + 3);

	CU_ASSERT_EQUAL(json_array_size(root), few + 1);
	json_decref(root);
	free(text);
	text = many_values(few + 16);
	CU_ASSERT_PTR_NULL(backend_json_parse(text, 3 * few + 3 * 16 + 3));
	free(text);
	/* Depth is bounded too. */
	length = 100000;
	text = malloc(length);
	memset(text, '[', length / 2);
	memset(text + length / 2, ']', length / 2);
	CU_ASSERT_PTR_NULL(backend_json_parse(text, length));
	free(text);
}

static void
test_ollama_models_listed_once_by_name(void)
{
	const char *body = "{\"models\":[{\"name\":\"z\",\"size\":2},"
	    "{\"name\":\"a\",\"size\":1,\"digest\":\"sha256:0123456789"
	    "abcdef0123456789abcdef\",\"details\":{\"quantization_level\":"
	    "\"Q4_K_M\",\"parameter_size\":\"8.0B\"}},{\"name\":\"z\"},"
	    "{\"model\":\"m\",\"size\":-1},{\"name\":7},null,[]]}";
	struct model_list list = { 0 };

	CU_ASSERT_EQUAL(ollama_parse_tags(body, strlen(body), &list), 0);
	CU_ASSERT_EQUAL_FATAL(list.count, 3);
	CU_ASSERT_EQUAL(list.seen, 3);
	CU_ASSERT_STRING_EQUAL(list.models[0].name, "a");
	CU_ASSERT_STRING_EQUAL(list.models[0].digest,
	    "0123456789abcdef0123456");
	CU_ASSERT_STRING_EQUAL(list.models[0].quantization, "Q4_K_M");
	CU_ASSERT_STRING_EQUAL(list.models[0].parameters, "8.0B");
	CU_ASSERT_STRING_EQUAL(list.models[1].name, "m");
	CU_ASSERT_TRUE(isnan(list.models[1].size_bytes));
	CU_ASSERT_STRING_EQUAL(list.models[2].name, "z");
	model_list_free(&list);
}

static void
test_converted_copy_is_not_stored_model(void)
{
#define HEX	"0123456789abcdef"
#define COPY	"llamacpp:" HEX HEX HEX HEX
	const char *body = "{\"models\":[{\"name\":\"" COPY "\"},"
	    "{\"name\":\"" COPY "-q4\"},{\"name\":\"llamacpp:8b\"}]}";
	struct model_list list = { 0 };

	CU_ASSERT_EQUAL(ollama_parse_tags(body, strlen(body), &list), 0);
	CU_ASSERT_EQUAL(list.count, 2);
	CU_ASSERT_PTR_NULL(backend_model_find(list.models, list.count, COPY));
	CU_ASSERT_EQUAL(ollama_parse_ps(body, strlen(body), &list), 0);
	CU_ASSERT_EQUAL(list.count, 3);
	model_list_free(&list);
}

static void
test_only_null_may_replace_empty_list(void)
{
	static const char *const bad[] = {
		"", "{}", "[]", "null", "{\"models\":{}}", "{\"models\":1}",
		"{\"models\":[}", "<html>", "{\"models\":[]} x",
		"{\"models\":[{\"name\":\"a\\u0000b\"}]}",
	};
	struct model_list list = { 0 };
	size_t i;

	CU_ASSERT_EQUAL(ollama_parse_ps("{\"models\":null}", 15, &list), 0);
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CU_ASSERT_EQUAL(ollama_parse_ps(bad[i], strlen(bad[i]),
		    &list), -EBADMSG);
	CU_ASSERT_EQUAL(list.count, 0);
	model_list_free(&list);
}

static void
test_models_beyond_limit_counted(void)
{
	size_t i, used, size = 64 * (BACKEND_MODELS_MAX + 100);
	struct model_list list = { 0 };
	char *body = malloc(size);

	used = (size_t)snprintf(body, size, "{\"models\":[{\"name\":\"0\"}");
	for (i = 1; i < BACKEND_MODELS_MAX + 100; i++)
		used += (size_t)snprintf(body + used, size - used,
		    ",{\"name\":\"%zu\"}", i);
	used += (size_t)snprintf(body + used, size - used, "]}");
	CU_ASSERT_EQUAL(ollama_parse_tags(body, used, &list), 0);
	CU_ASSERT_EQUAL(list.count, BACKEND_MODELS_MAX);
	CU_ASSERT_EQUAL(list.seen, BACKEND_MODELS_MAX + 100);
	model_list_free(&list);
	free(body);
}

static void
test_slots_of_old_and_new_servers_are_read(void)
{
	const char *body = "[{\"id\":0,\"id_task\":5,\"n_ctx\":100,"
	    "\"is_processing\":true,\"n_prompt_tokens\":40,"
	    "\"next_token\":[{\"n_decoded\":9}]},"
	    "{\"id\":1,\"task_id\":4,\"state\":1,"
	    "\"next_token\":{\"n_decoded\":8}},"
	    "{\"id\":2,\"is_processing\":false},{\"state\":0}]";
	struct llama_slots slots;

	CU_ASSERT_EQUAL(llama_parse_slots(body, strlen(body), &slots), 0);
	CU_ASSERT_EQUAL_FATAL(slots.count, 4);
	CU_ASSERT_EQUAL(slots.busy, 2);
	CU_ASSERT_EQUAL(slots.slot[0].task, 5);
	CU_ASSERT_EQUAL(slots.slot[0].decoded, 9);
	CU_ASSERT_EQUAL(slots.slot[0].used, 40);
	CU_ASSERT_EQUAL(slots.slot[1].task, 4);
	CU_ASSERT_EQUAL(slots.slot[1].decoded, 8);
	CU_ASSERT_EQUAL(slots.slot[2].task, -1);
	CU_ASSERT_TRUE(isnan(slots.slot[2].decoded));
	CU_ASSERT_EQUAL(llama_parse_slots("{}", 2, &slots), -EBADMSG);
	CU_ASSERT_EQUAL(llama_parse_slots("[1]", 3, &slots), -EBADMSG);
}

static void
test_loading_distinguished_from_other_errors(void)
{
	const char *new = "{\"error\":{\"code\":503,\"message\":"
	    "\"Loading model\",\"type\":\"unavailable_error\"}}";
	const char *old = "{\"status\":\"loading model\"}";
	const char *full = "{\"status\":\"no slot available\"}";

	CU_ASSERT_TRUE(llama_is_loading(new, strlen(new)));
	CU_ASSERT_TRUE(llama_is_loading(old, strlen(old)));
	CU_ASSERT_FALSE(llama_is_loading(full, strlen(full)));
	CU_ASSERT_FALSE(llama_is_loading("Loading model", 13));
	CU_ASSERT_FALSE(llama_is_loading("", 0));
}

static void
test_model_router_reports_loaded_models(void)
{
	const char *body = "{\"data\":[{\"id\":\"a\",\"status\":{\"value\":"
	    "\"unloaded\"}},{\"id\":\"b\",\"status\":{\"value\":\"loaded\"}},"
	    "{\"id\":\"/srv/models/c-Q8_0.gguf\",\"owned_by\":\"llamacpp\","
	    "\"meta\":{\"n_params\":8030261312}},{\"id\":\"d\",\"status\":"
	    "{\"value\":\"sleeping\"}}]}";
	struct model_list list = { 0 };

	CU_ASSERT_EQUAL(llama_parse_models(body, strlen(body), &list), 0);
	CU_ASSERT_EQUAL_FATAL(list.count, 4);
	CU_ASSERT_EQUAL(list.models[0].state, DROVER_MODEL_STATE_STORED);
	CU_ASSERT_EQUAL(list.models[1].state, DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_STRING_EQUAL(list.models[2].name, "c-Q8_0.gguf");
	CU_ASSERT_EQUAL(list.models[2].state, DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_STRING_EQUAL(list.models[2].parameters, "8.0B");
	CU_ASSERT_EQUAL(list.models[3].state, DROVER_MODEL_STATE_STORED);
	model_list_free(&list);
}

static void
test_metrics_found_among_unrelated_ones(void)
{
	const char *body = "# HELP llamacpp:tokens_predicted_total x\n"
	    "# TYPE llamacpp:tokens_predicted_total counter\n"
	    "llamacpp:tokens_predicted_total{model=\"a}\\\" b\"} 12 1700\n"
	    "llamacpp:tokens_predicted_total{model=\"b\"} 30\r\n"
	    "llamacpp:prompt_tokens_total 1e3\n"
	    "llamacpp:prompt_tokens_totally 5\n"
	    "llamacpp:requests_deferred NaN\n"
	    "llamacpp:requests_processing -1\n"
	    "llamacpp:kv_cache_usage_ratio 0.25";
	struct server_metrics metrics;

	CU_ASSERT_EQUAL(llama_parse_metrics(body, strlen(body), &metrics),
	    0);
	CU_ASSERT_EQUAL(metrics.tokens_predicted_total, 42);
	CU_ASSERT_EQUAL(metrics.prompt_tokens_total, 1000);
	CU_ASSERT_TRUE(isnan(metrics.requests_deferred));
	CU_ASSERT_TRUE(isnan(metrics.requests_processing));
	CU_ASSERT_EQUAL(metrics.kv_cache_usage_ratio, 0.25);
}

static void
test_metrics_of_another_program_are_refused(void)
{
	struct server_metrics metrics;
	const char *other = "process_cpu_seconds_total 7\n\n\n";

	CU_ASSERT_EQUAL(llama_parse_metrics(other, strlen(other), &metrics),
	    -EBADMSG);
	CU_ASSERT_EQUAL(llama_parse_metrics("", 0, &metrics), -EBADMSG);
	CU_ASSERT_EQUAL(llama_parse_metrics("llamacpp:requests_deferred{",
	    27, &metrics), -EBADMSG);
}

#define S	UINT64_C(1000000000)

static struct server_metrics
counted(double predicted, double processing)
{
	struct server_metrics metrics = {
		.tokens_predicted_total = predicted,
		.prompt_tokens_total = NAN,
		.requests_processing = processing,
		.requests_deferred = NAN,
		.kv_cache_usage_ratio = NAN,
	};

	return metrics;
}

static struct llama_slots
slot(int64_t task, bool busy, double decoded)
{
	struct llama_slots slots = { .count = 1, .seen = 1, .busy = busy };

	slots.slot[0].task = task;
	slots.slot[0].busy = busy;
	slots.slot[0].decoded = decoded;
	return slots;
}

static void
test_long_request_shows_steady_progress(void)
{
	static const struct {
		double	predicted;
		bool	busy;
		double	decoded;
		double	rate;
	} steps[] = {
		{ 1000, false, 0, NAN }, { 1000, true, 10, 10 },
		{ 1000, true, 30, 20 }, { 1000, true, 60, 30 },
		/* The request finishes between the two queries of one poll. */
		{ 1000, false, 0, 0 }, { 1070, false, 0, 10 },
		{ 1070, false, 0, 0 },
		/* The server has restarted. */
		{ 5, false, 0, NAN }, { 10, false, 0, 5 },
	};
	struct backend_progress progress;
	struct server_metrics metrics;
	struct backend_rates rates;
	struct llama_slots slots;
	size_t i;

	backend_progress_reset(&progress);
	for (i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		metrics = counted(steps[i].predicted, NAN);
		slots = slot(1, steps[i].busy, steps[i].decoded);
		backend_progress_step(&progress, (i + 1) * S, &metrics,
		    &slots, &rates);
		if (isnan(steps[i].rate))
			CU_ASSERT_TRUE(isnan(rates.tokens_per_s))
		else
			CU_ASSERT_DOUBLE_EQUAL(rates.tokens_per_s,
			    steps[i].rate, 1e-9);
	}
	CU_ASSERT_EQUAL(rates.tokens_total, 10);
}

static void
test_slots_alone_yield_token_and_request_rates(void)
{
	struct backend_progress progress;
	struct backend_rates rates;
	struct llama_slots slots;

	backend_progress_reset(&progress);
	slots = slot(1, true, 100);
	backend_progress_step(&progress, S, NULL, &slots, &rates);
	CU_ASSERT_TRUE(isnan(rates.tokens_per_s));
	slots = slot(1, true, 150);
	backend_progress_step(&progress, 2 * S, NULL, &slots, &rates);
	CU_ASSERT_EQUAL(rates.tokens_per_s, 50);
	CU_ASSERT_EQUAL(rates.requests_per_s, 0);
	/* The slot has started its next request. */
	slots = slot(2, true, 20);
	backend_progress_step(&progress, 3 * S, NULL, &slots, &rates);
	CU_ASSERT_EQUAL(rates.tokens_per_s, 20);
	CU_ASSERT_EQUAL(rates.requests_per_s, 1);
	/* That request has finished, and so has another one. */
	slots = slot(3, false, NAN);
	backend_progress_step(&progress, 4 * S, NULL, &slots, &rates);
	CU_ASSERT_EQUAL(rates.requests_per_s, 2);
	CU_ASSERT_TRUE(isnan(rates.tokens_total));
	/* This poll returns no data. */
	backend_progress_step(&progress, 5 * S, NULL, NULL, &rates);
	CU_ASSERT_TRUE(isnan(rates.tokens_per_s));
}

static void
test_unpolled_slots_of_idle_server_free(void)
{
	struct backend_progress progress;
	struct backend_rates rates;
	struct server_metrics metrics = counted(0, 1);
	struct llama_slots slots = slot(1, true, 40);

	backend_progress_reset(&progress);
	backend_progress_step(&progress, S, &metrics, &slots, &rates);
	metrics = counted(60, 0);
	backend_progress_step(&progress, 2 * S, &metrics, NULL, &rates);
	CU_ASSERT_EQUAL(rates.tokens_per_s, 20);
	CU_ASSERT_EQUAL(rates.requests_per_s, 1);
	/*
	 * The server is busy but /slots did not respond, so the rate is
	 * unknown.
	 */
	metrics = counted(60, 1);
	backend_progress_step(&progress, 3 * S, &metrics, NULL, &rates);
	CU_ASSERT_TRUE(isnan(rates.tokens_per_s));
}

static void
test_messages_are_one_clean_line(void)
{
	struct backend_question asked = { .path = "/health",
	    .authority = "h:1", .timeout_ms = 3000 };
	const char *body = "{\"error\":\"bad\\u001b[2J\\nthing\"}";
	struct http_result result = { .phase = HTTP_PHASE_ANSWER,
	    .status = 500, .body = body, .body_bytes = strlen(body),
	    .location = "" };
	char message[96];

	backend_message(message, sizeof(message), &asked, &result);
	CU_ASSERT_STRING_EQUAL(message, "/health: 500: bad?[2J?thing");
	result.status = 301;
	result.body = "";
	result.body_bytes = 0;
	result.location = "http://x/\x1b]0;";
	backend_message(message, sizeof(message), &asked, &result);
	CU_ASSERT_STRING_EQUAL(message, "/health redirects to "
	    "http://x/?]0;");
	result.error = UV_EAI_NONAME;
	result.phase = HTTP_PHASE_RESOLVE;
	backend_message(message, sizeof(message), &asked, &result);
	CU_ASSERT_STRING_EQUAL(message, "cannot resolve h:1: "
	    "Name or service not known");
	CU_ASSERT_EQUAL(backend_failure_state(&result),
	    DROVER_BACKEND_STATE_DOWN);
}

/* After a model is replaced, Ollama lists its runner under the old digest. */
static void
model_has_digest_of_stored_copy(void)
{
	struct backend_model stored = { .name = "a", .digest = "new" };
	struct backend_model loaded = { .name = "a", .digest = "former",
		.state = DROVER_MODEL_STATE_LOADED };
	struct model_list merged = { 0 };

	CU_ASSERT_EQUAL_FATAL(model_list_merge(&merged, &(struct model_list){
	    &stored, 1, 1, 1 }, &(struct model_list){ &loaded, 1, 1, 1 }), 0);
	CU_ASSERT_EQUAL(merged.models[0].state, DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_STRING_EQUAL(merged.models[0].digest, "new");
	model_list_free(&merged);
}

static void
test_model_details_parsed(void)
{
	static const char show[] = "{\"modelfile\":\"# FROM a\\n"
	    "FROM /m/sha256-00000a1ff\\nADAPTER /m/sha256-0000100ff\\n"
	    "TEMPLATE x\\nFROM sha256-1\",\"parameters\":\"num_ctx   512\","
	    "\"capabilities\":[\"completion\",\"tools\"],\"model_info\":"
	    "{\"general.architecture\":\"x\",\"x.context_length\":8192}}";
	struct backend_model model;
	size_t length;

	/* A truncated response provides no information. */
	for (length = 0; length < sizeof(show); length++) {
		backend_model_init(&model, DROVER_MODEL_STATE_STORED);
		ollama_parse_show(show, length, &model,
		    (char[MANIFEST_STORE_BYTES]){ "" });
		CU_ASSERT_EQUAL(model.unsupported != 0,
		    length == sizeof(show) - 1);
	}
	CU_ASSERT_STRING_EQUAL(model.weights, "00001a1");
	CU_ASSERT_EQUAL(model.supports, MODEL_TOOLS);
	CU_ASSERT(model.unsupported & MODEL_VISION);
	CU_ASSERT_EQUAL(model.context_limit, 512);
}

#define HAS_STORE(text, home, expected) do {				\
	char path[32];							\
									\
	CU_ASSERT_EQUAL(store_path_of_environment(path, sizeof(path),	\
	    text, sizeof(text), home), (expected)[0] != '\0');		\
	CU_ASSERT_STRING_EQUAL(path, expected);				\
} while (0)

static void
store_path_follows_environment(void)
{
	HAS_STORE("HOME=/h\0OLLAMA_MODELS=/m", NULL, "/m");
	HAS_STORE("OLLAMA_MODELS=\0HOME=/h", "/root", "/h/.ollama/models");
	HAS_STORE("OLLAMA_MODELS=\"/m n\"", NULL, "/m n");
	HAS_STORE("OLLAMA_MODELS= '/m'\r", NULL, "/m");
	HAS_STORE("OLLAMA_MODELS=\"\"\0HOME=/h", NULL, "/h/.ollama/models");
	HAS_STORE("HOME=/", NULL, "/.ollama/models");
	HAS_STORE("HOMES=/h", "/d", "/d/.ollama/models");
	HAS_STORE("", NULL, "");
	/* Ollama does not fall back to the home directory here. */
	HAS_STORE("HOME=/h\0OLLAMA_MODELS=models", NULL, "");
	HAS_STORE("HOME=/a/path/that/is/too/long", NULL, "");
}

static void
no_prefix_of_a_model_is_polled(void)
{
	static struct backend_model models[] = {
		{ .name = "long", .state = DROVER_MODEL_STATE_LOADED },
		{ .name = "a:b", .state = DROVER_MODEL_STATE_LOADED } };
	static struct backend_watch watch = { .props.several = true,
		.loaded = { .models = models, .count = 2 } };
	const struct backend_endpoint *endpoint =
	    backend_driver(DROVER_BACKEND_KIND_LLAMA_SERVER)->endpoints;
	char path[HTTP_PATH_BYTES];

	/* Each of these bytes needs three in a path. */
	memset(models[0].id, '+', HTTP_PATH_BYTES / 3);
	while (endpoint->question == NULL)
		endpoint++;
	CU_ASSERT_TRUE(endpoint->question(&watch, 0, path));
	CU_ASSERT_STRING_EQUAL(path, "/metrics?autoload=false&model=a%3Ab");
	CU_ASSERT_FALSE(endpoint->question(&watch, 1, path));
}

static void
canary_finds_another_spelling_of_the_suspect(void)
{
	static struct backend_model models[] = {
		{ .name = "a:latest", .state = DROVER_MODEL_STATE_LOADED },
		{ .name = "b:latest", .state = DROVER_MODEL_STATE_LOADED } };
	static struct backend_watch watch = {
		.status.kind = DROVER_BACKEND_KIND_OLLAMA,
		.models = { .models = models, .count = 2 },
		.canary = { .model = "B", .question.model = "b:latest" } };

	backend_canary_question(&watch);
	CU_ASSERT_STRING_EQUAL(watch.canary.question.model, "b:latest");
}

static const struct suite_test tests[] = {
	{ "a canary finds another spelling of the suspect",
	    canary_finds_another_spelling_of_the_suspect },
	{ "no prefix of a model is polled", no_prefix_of_a_model_is_polled },
	{ "the store's path follows the environment",
	    store_path_follows_environment },
	{ "the details of a model are parsed", test_model_details_parsed },
	{ "control characters are removed from text",
	    test_control_characters_removed_from_text },
	{ "text is truncated at a character boundary",
	    test_text_truncated_at_character_boundary },
	{ "JSON that needs too much memory is rejected",
	    test_json_that_needs_too_much_memory_rejected },
	{ "Ollama models are listed once by name",
	    test_ollama_models_listed_once_by_name },
	{ "a converted copy is not a stored model",
	    test_converted_copy_is_not_stored_model },
	{ "only null may replace an empty list",
	    test_only_null_may_replace_empty_list },
	{ "models beyond the limit are counted",
	    test_models_beyond_limit_counted },
	{ "slots of old and new servers are read",
	    test_slots_of_old_and_new_servers_are_read },
	{ "loading is distinguished from other errors",
	    test_loading_distinguished_from_other_errors },
	{ "a model router reports its loaded models",
	    test_model_router_reports_loaded_models },
	{ "metrics are found among unrelated ones",
	    test_metrics_found_among_unrelated_ones },
	{ "metrics of another program are refused",
	    test_metrics_of_another_program_are_refused },
	{ "a long request shows steady progress",
	    test_long_request_shows_steady_progress },
	{ "slots alone yield token and request rates",
	    test_slots_alone_yield_token_and_request_rates },
	{ "unpolled slots of an idle server are free",
	    test_unpolled_slots_of_idle_server_free },
	{ "messages are one clean line", test_messages_are_one_clean_line },
	{ "a model has the digest of its stored copy",
	    model_has_digest_of_stored_copy },
};

SUITE_MAIN("backend-parse", tests)
