/*
 * Test translating llama-server responses into Ollama's format.
 * process-router-conformance-llama checks the result with real clients.
 */
#include "translation.h"

#define EVENT(json)	"data: " json "\n\n"

/*
 * Translate a response in pieces of size bytes.  The caller frees the output.
 */
static char *
answer(int status, const char *events, size_t size)
{
	char *all = calloc(1, 8192);
	const char *said;
	size_t at, length, left = strlen(events);

	translation_begin(translation, status);
	for (at = 0; left > 0; at += length, left -= length) {
		size_t got = 0;

		length = left < size ? left : size;
		said = translation_part(translation, events + at, length,
		    &got);
		strncat(all, said, got);
	}
	said = translation_end(translation, &length);
	strncat(all, said, length);
	return all;
}

static void
begin(const char *path, const char *body, const char *target)
{
	json_decref(ask(path, body, target));
}

static void
tool_calls_emitted_complete(void)
{
	char *said;
	json_t *whole;

	begin("/api/chat", "{\"stream\":false,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}]}",
	    "/v1/chat/completions");
	said = answer(200,
	    EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"id\":\"x1\",\"function\":{\"name\":\"sum\","
	    "\"arguments\":\"{\\\"a\\\"\"}}]}}]}")
	    EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"function\":{\"arguments\":\":2}\"}}]}}]}")
	    "data: [DONE]\n\n", 7);
	whole = json_loads(said, 0, NULL);
	CU_ASSERT_TRUE(is(json_object_get(json_object_get(whole, "message"),
	    "tool_calls"), "[{\"id\":\"x1\",\"function\":{\"index\":0,"
	    "\"name\":\"sum\",\"arguments\":{\"a\":2}}}]"));
	CU_ASSERT_TRUE(is(json_object_get(whole, "done"), "true"));
	json_decref(whole);
	free(said);
	translation_free(translation);
}

/* Some servers give every call index 0, so only the ID tells them apart. */
static void
calls_with_equal_indexes_kept_apart(void)
{
	char *said;
	json_t *whole;

	begin("/api/chat", "{\"stream\":false,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}]}",
	    "/v1/chat/completions");
	said = answer(200,
	    EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"id\":\"x\",\"function\":{\"name\":\"f\","
	    "\"arguments\":\"{\\\"a\\\":1}\"}}]}}]}")
	    EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"id\":\"y\",\"function\":{\"name\":\"g\","
	    "\"arguments\":\"{\\\"b\\\"\"}}]}}]}")
	    EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"function\":{\"arguments\":\":2}\"}}]}}]}")
	    "data: [DONE]\n\n", 7);
	whole = json_loads(said, 0, NULL);
	CU_ASSERT_TRUE(is(json_object_get(json_object_get(whole, "message"),
	    "tool_calls"), "[{\"id\":\"x\",\"function\":{\"index\":0,"
	    "\"name\":\"f\",\"arguments\":{\"a\":1}}},"
	    "{\"id\":\"y\",\"function\":{\"index\":1,"
	    "\"name\":\"g\",\"arguments\":{\"b\":2}}}]"));
	json_decref(whole);
	free(said);
	translation_free(translation);
}

#define CALL(json)	EVENT("{\"choices\":[{\"delta\":{\"tool_calls\":[" \
	json "]}}]}")

/* Check the member of the message that a non-streaming client gets. */
static bool
message_has(const char *events, const char *member, const char *expected)
{
	char *said;
	json_t *whole;
	bool same;

	begin("/api/chat", "{\"stream\":false,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}]}",
	    "/v1/chat/completions");
	said = answer(200, events, 7);
	whole = json_loads(said, JSON_ALLOW_NUL, NULL);
	free(said);
	said = json_dumps(json_object_get(json_object_get(whole, "message"),
	    member), JSON_COMPACT | JSON_ENCODE_ANY);
	same = said != NULL && strcmp(said, expected) == 0;
	free(said);
	json_decref(whole);
	translation_free(translation);
	return same;
}

/* The output must not depend on the piece size, and reasoning is separate. */
static void
each_part_becomes_one_line(void)
{
	static const char events[] = ": a comment\n"
	    EVENT("{\"choices\":[{\"delta\":{\"reasoning_content\":\"hm\"}}]}")
	    EVENT("{\"choices\":[{\"delta\":{\"content\":\"a\\u0000b\"}}]}")
	    EVENT("{\"choices\":[{\"finish_reason\":\"length\",\"delta\":{}}]}")
	    EVENT("{\"choices\":[],\"usage\":{\"prompt_tokens\":5,"
	    "\"completion_tokens\":2},\"timings\":{\"prompt_ms\":1,"
	    "\"predicted_ms\":2.5}}")
	    "data: [DONE]\n\n";
	char *said, *same;
	size_t size;

	json_decref(ask("/api/chat", "{\"messages\":[{\"role\":\"user\","
	    "\"content\":\"a\"}]}", "/v1/chat/completions"));
	CU_ASSERT_STRING_EQUAL(translation_type(translation),
	    "application/x-ndjson");
	said = answer(200, events, sizeof(events));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"content\":\"\","
	    "\"thinking\":\"hm\"},\"done\":false}\n{"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"content\":\"a\\u0000b\"},"
	    "\"done\":false}\n{"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"done\":true,"
	    "\"done_reason\":\"length\",\"prompt_eval_count\":5,"
	    "\"eval_count\":2,\"total_duration\":3500000,"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said,
	    "\"prompt_eval_duration\":1000000,\"eval_duration\":2500000}"));
	for (size = 1; size < 40; size += 13) {
		same = answer(200, events, size);
		CU_ASSERT_EQUAL(strlen(same), strlen(said));
		free(same);
	}
	free(said);
	translation_free(translation);
}

static void
errors_use_ollama_format(void)
{
	char *said;

	json_decref(ask("/api/embed", "{\"input\":\"a\"}", "/v1/embeddings"));
	said = answer(500, "{\"error\":{\"code\":500,"
	    "\"message\":\"no \\\"x\\\"\",\"type\":\"server_error\"}}", 9);
	CU_ASSERT_STRING_EQUAL(said, "{\"error\":\"no \\\"x\\\"\"}");
	free(said);
	/* A retry on another backend succeeds. */
	said = answer(200, "{\"data\":[{\"embedding\":[0.5,1]}],"
	    "\"usage\":{\"prompt_tokens\":1}}", 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"embeddings\":[[0.5,1]]"));
	free(said);
	translation_free(translation);
}

static void
vectors_passed_on_unchanged(void)
{
	static const char several[] = "{\"object\":\"list\",\"data\":["
	    "{\"index\":0,\"embedding\":[0.10,-2e-3]},"
	    "{\"embedding\":[3],\"index\":1}],"
	    "\"usage\":{\"prompt_tokens\":7}}";
	char *said;

	json_decref(ask("/api/embed", "{\"input\":[\"a\",\"b\"]}",
	    "/v1/embeddings"));
	said = answer(200, several, 11);
	CU_ASSERT_PTR_NOT_NULL(strstr(said,
	    "\"embeddings\":[[0.10,-2e-3],[3]],"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"prompt_eval_count\":7}"));
	free(said);
	said = answer(200, "not JSON", 3);
	CU_ASSERT_STRING_EQUAL(said,
	    "{\"error\":\"the server's response has no vectors\"}");
	CU_ASSERT_EQUAL(translation_status(translation, 200), 502);
	free(said);
	translation_free(translation);
	json_decref(ask("/api/embeddings", "{\"prompt\":\"a\"}",
	    "/v1/embeddings"));
	said = answer(200, several, 500);
	CU_ASSERT_STRING_EQUAL(said, "{\"embedding\":[0.10,-2e-3]}");
	free(said);
	translation_free(translation);
}

/* Shortened vectors are normalized again; others are left unchanged. */
static void
vectors_shortened_and_normalized(void)
{
	static const char whole[] = "{\"data\":[{\"embedding\":[3,4.0,12]}]}";
	char *said;

	begin("/api/embed", "{\"input\":\"a\",\"dimensions\":2}",
	    "/v1/embeddings");
	said = answer(200, whole, 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"embeddings\":[[0.6,0.8]],"));
	free(said);
	translation_free(translation);
	begin("/api/embed", "{\"input\":\"a\",\"dimensions\":3}",
	    "/v1/embeddings");
	said = answer(200, whole, 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"embeddings\":[[3,4.0,12]],"));
	free(said);
	translation_free(translation);
}

/* An empty request only loads the model; the server's output is discarded. */
static void
empty_request_only_loads_model(void)
{
	static const char vector[] = "{\"data\":[{\"embedding\":[1]}]}";
	char *said;

	begin("/api/chat", "{\"prompt\":\"a\"}", "/v1/completions");
	CU_ASSERT_STRING_EQUAL(translation_type(translation),
	    "application/json");
	said = answer(200, EVENT("{\"choices\":[{\"text\":\"m\","
	    "\"finish_reason\":\"length\"}]}") "data: [DONE]\n\n", 9);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"message\":{\"role\":"
	    "\"assistant\",\"content\":\"\"},\"done\":true,"
	    "\"done_reason\":\"load\"}"));
	CU_ASSERT_PTR_NULL(strchr(said, '\n'));
	free(said);
	translation_free(translation);
	begin("/api/embed", "{\"input\":[]}", "/v1/embeddings");
	said = answer(200, vector, 100);
	CU_ASSERT_STRING_EQUAL(said, "{\"model\":\"tiny\",\"embeddings\":[]}");
	free(said);
	translation_free(translation);
	begin("/api/embeddings", "{}", "/v1/embeddings");
	said = answer(200, vector, 100);
	CU_ASSERT_STRING_EQUAL(said, "{\"embedding\":[]}");
	free(said);
	translation_free(translation);
}

static void
log_probabilities_accompany_tokens(void)
{
	static const char events[] =
	    EVENT("{\"choices\":[{\"delta\":{\"content\":\"b\"},\"logprobs\":"
	    "{\"content\":[{\"id\":1,\"token\":\"b\",\"bytes\":[98],"
	    "\"logprob\":-0.5,\"top_logprobs\":[{\"id\":1,\"token\":\"b\","
	    "\"bytes\":[98],\"logprob\":-0.5}]}]}}]}")
	    "data: [DONE]\n\n";
	char *said;

	begin("/api/generate", "{\"prompt\":\"a\",\"logprobs\":true}",
	    "/v1/chat/completions");
	said = answer(200, events, 30);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"response\":\"b\","
	    "\"done\":false,\"logprobs\":[{\"token\":\"b\","
	    "\"logprob\":-0.5,\"bytes\":[98]}]}\n{"));
	free(said);
	translation_free(translation);
	begin("/api/generate", "{\"prompt\":\"a\",\"logprobs\":true,"
	    "\"top_logprobs\":1,\"stream\":false}", "/v1/chat/completions");
	said = answer(200, events, 30);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"bytes\":[98],"
	    "\"top_logprobs\":[{\"token\":\"b\",\"logprob\":-0.5,"
	    "\"bytes\":[98]}]}]"));
	free(said);
	translation_free(translation);
}

#define WORD	EVENT("{\"choices\":[{\"delta\":{\"content\":\"b\"}}]}")
#define FAILURE	"{\"code\":400,\"message\":\"too long\"}"

/* The client gets a single error object, with nothing after it. */
static void
error_ends_response(void)
{
	static const char *const errors[] = {
		EVENT("{\"error\":" FAILURE "}") WORD "data: [DONE]\n\n",
		"error: " FAILURE "\n\n",
		/*
		 * This error has no terminating newline, as when it is
		 * truncated.
		 */
		"data: {\"error\":" FAILURE "}",
	};
	char events[512], *said;
	size_t i;

	for (i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
		begin("/api/generate", "{\"prompt\":\"a\"}",
		    "/v1/chat/completions");
		said = answer(200, errors[i], 7);
		CU_ASSERT_STRING_EQUAL(said, "{\"error\":\"too long\"}");
		CU_ASSERT_EQUAL(translation_status(translation, 200), 400);
		CU_ASSERT_STRING_EQUAL(translation_type(translation),
		    "application/json");
		free(said);
		snprintf(events, sizeof(events), WORD "%s", errors[i]);
		said = answer(200, events, 7);
		CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"response\":\"b\","
		    "\"done\":false}\n{\"error\":\"too long\"}\n"));
		CU_ASSERT_PTR_NULL(strstr(said, "\"done\":true"));
		CU_ASSERT_EQUAL(translation_status(translation, 200), 200);
		free(said);
		translation_free(translation);
		begin("/api/generate", "{\"prompt\":\"a\",\"stream\":false}",
		    "/v1/chat/completions");
		said = answer(200, events, 7);
		CU_ASSERT_STRING_EQUAL(said, "{\"error\":\"too long\"}");
		CU_ASSERT_EQUAL(translation_status(translation, 200), 400);
		free(said);
		translation_free(translation);
	}
}

/* A response that the server did not finish must not look complete. */
static void
incomplete_response_error(void)
{
	char *said;

	begin("/api/generate", "{\"prompt\":\"a\",\"stream\":false}",
	    "/v1/chat/completions");
	said = answer(200, WORD, 7);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "{\"error\":"));
	CU_ASSERT_PTR_NULL(strstr(said, "\"done\":true"));
	CU_ASSERT_EQUAL(translation_status(translation, 200), 502);
	free(said);
	translation_free(translation);
}

static void
raw_logprobs_converted(void)
{
	char *said;
	json_t *whole;

	begin("/api/generate", "{\"stream\":false,\"raw\":true,\"prompt\":"
	    "\"a\",\"logprobs\":true,\"top_logprobs\":1}", "/v1/completions");
	said = answer(200, "data: {\"choices\":[{\"text\":\"b\",\"logprobs\":"
	    "{\"tokens\":[\"b\"],\"token_logprobs\":[-2],\"top_logprobs\":"
	    "[{\"b\":-2,\"c\":-1}]},\"finish_reason\":\"stop\"}]}\n\n", 7);
	whole = json_loads(said, 0, NULL);
	CU_ASSERT(is(json_object_get(whole, "logprobs"), "[{\"token\":\"b\","
	    "\"logprob\":-2,\"top_logprobs\":[{\"token\":\"c\","
	    "\"logprob\":-1}]}]"));
	json_decref(whole);
	free(said);
	translation_free(translation);
}

static void
unusual_fragments_merged(void)
{
	CU_ASSERT_TRUE(message_has(
	    CALL("{\"index\":0,\"function\":{\"name\":\"f\"}}")
	    CALL("{\"index\":0,\"function\":{\"name\":\"\","
	    "\"arguments\":\"{}\"}}") "data: [DONE]\n\n", "tool_calls",
	    "[{\"function\":{\"index\":0,\"name\":\"f\",\"arguments\":{}}}]"));
	CU_ASSERT_TRUE(message_has(
	    CALL("{\"index\":1,\"function\":{\"name\":\"f\"}}")
	    CALL("{\"index\":2,\"function\":{\"name\":\"g\"}}")
	    CALL("{\"index\":1,\"function\":{\"arguments\":\"{\\\"a\\\":1}\"}}")
	    "data: [DONE]\n\n", "tool_calls",
	    "[{\"function\":{\"index\":0,\"name\":\"f\","
	    "\"arguments\":{\"a\":1}}},"
	    "{\"function\":{\"index\":1,\"name\":\"g\",\"arguments\":{}}}]"));
	CU_ASSERT_TRUE(message_has(
	    CALL("{\"index\":0,\"function\":{\"name\":\"f\","
	    "\"arguments\":\"{\\\"a\\\":\\\"\\\\u0000\\\"}\"}}")
	    "data: [DONE]\n\n", "tool_calls", "[{\"function\":{\"index\":0,"
	    "\"name\":\"f\",\"arguments\":{\"a\":\"\\u0000\"}}}]"));
}

static void
empty_member_hides_no_reasoning(void)
{
	CU_ASSERT_TRUE(message_has(EVENT("{\"choices\":[{\"delta\":"
	    "{\"reasoning\":\"\",\"reasoning_content\":\"hm\"}}]}")
	    "data: [DONE]\n\n", "thinking", "\"hm\""));
}

static void
generated_call_has_object_arguments(void)
{
	char *said;

	begin("/api/generate", "{\"prompt\":\"a\"}", "/v1/chat/completions");
	said = answer(200, CALL("{\"index\":0,\"function\":{\"name\":\"f\","
	    "\"arguments\":\"{\\\"a\\\":1}\"}}") "data: [DONE]\n\n", 7);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"arguments\":{\"a\":1}"));
	free(said);
	translation_free(translation);
}

static void
large_integer_in_arguments_kept(void)
{
	char *said;

	begin("/api/chat", "{\"messages\":[{\"role\":\"user\","
	    "\"content\":\"a\"}]}", "/v1/chat/completions");
	said = answer(200, CALL("{\"index\":0,\"function\":{\"name\":\"f\","
	    "\"arguments\":\"{\\\"a\\\":\\n123456789012345678901}\"}}")
	    CALL("{\"index\":1,\"function\":{\"name\":\"g\","
	    "\"arguments\":\"{\\\"a\\\":\"}}") "data: [DONE]\n\n", 7);
	CU_ASSERT_PTR_NOT_NULL(strstr(said,
	    "\"f\",\"arguments\":{\"a\":123456789012345678901}}}"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"g\",\"arguments\":{}}}"));
	free(said);
	translation_free(translation);
}

static void
empty_finish_reason_is_no_end(void)
{
	char *said;

	begin("/api/generate", "{\"prompt\":\"a\",\"stream\":false}",
	    "/v1/chat/completions");
	said = answer(200, EVENT("{\"choices\":[{\"delta\":{\"content\":\"a\"},"
	    "\"finish_reason\":\"\"}]}"), 7);
	CU_ASSERT_EQUAL(translation_status(translation, 200), 502);
	free(said);
	translation_free(translation);
}

static const struct suite_test tests[] = {
	{ "a call from /api/generate has an object as its arguments",
	    generated_call_has_object_arguments },
	{ "an empty finish reason is not the end",
	    empty_finish_reason_is_no_end },
	{ "a large integer in arguments is kept",
	    large_integer_in_arguments_kept },
	{ "the log probabilities of a raw prompt are converted",
	    raw_logprobs_converted },
	{ "tool calls are emitted complete", tool_calls_emitted_complete },
	{ "calls with equal indexes are kept apart",
	    calls_with_equal_indexes_kept_apart },
	{ "each part becomes one line", each_part_becomes_one_line },
	{ "log probabilities accompany their tokens",
	    log_probabilities_accompany_tokens },
	{ "an empty request only loads the model",
	    empty_request_only_loads_model },
	{ "vectors are passed on unchanged", vectors_passed_on_unchanged },
	{ "vectors are shortened and normalized",
	    vectors_shortened_and_normalized },
	{ "errors use Ollama's format", errors_use_ollama_format },
	{ "an error ends the response", error_ends_response },
	{ "an incomplete response is an error", incomplete_response_error },
	{ "unusual fragments of calls are merged", unusual_fragments_merged },
	{ "an empty member hides no reasoning",
	    empty_member_hides_no_reasoning },
};

SUITE_MAIN("router translate", tests)
