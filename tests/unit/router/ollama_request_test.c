/*
 * Test translating Ollama requests for a llama-server.  Invalid requests must
 * be rejected as Ollama rejects them.
 */
#include "translation.h"

static void
options_renamed(void)
{
	json_t *request = ask("/api/generate", "{\"model\":\"tiny\","
	    "\"prompt\":\"a\",\"system\":\"Be brief.\",\"format\":\"json\","
	    "\"options\":{\"num_predict\":12,\"top_k\":3,\"num_ctx\":9}}",
	    "/v1/chat/completions");

	CU_ASSERT_TRUE(is(json_object_get(request, "messages"),
	    "[{\"role\":\"system\",\"content\":\"Be brief.\"},"
	    "{\"role\":\"user\",\"content\":\"a\"}]"));
	CU_ASSERT_TRUE(is(json_object_get(request, "max_tokens"), "12"));
	CU_ASSERT_TRUE(is(json_object_get(request, "top_k"), "3"));
	CU_ASSERT_PTR_NULL(json_object_get(request, "num_ctx"));
	CU_ASSERT_TRUE(is(json_object_get(request, "response_format"),
	    "{\"type\":\"json_object\",\"schema\":{\"type\":\"object\"}}"));
	json_decref(request);
	translation_free(translation);
	request = ask("/api/generate", "{\"raw\":true,\"prompt\":\"a\","
	    "\"options\":{\"num_predict\":-1}}", "/v1/completions");
	CU_ASSERT_TRUE(is(json_object_get(request, "prompt"), "\"a\""));
	CU_ASSERT_PTR_NULL(json_object_get(request, "max_tokens"));
	json_decref(request);
	translation_free(translation);
}

static void
untranslatable_requests_rejected(void)
{
	static const char *const wrong[] = {
		"[]", "{", "{\"prompt\":\"a\",\"suffix\":\"b\"}",
		"{\"prompt\":\"a\",\"template\":\"{{ .Prompt }}\"}",
		"{\"prompt\":\"a\",\"raw\":true,\"system\":\"b\"}",
		"{\"prompt\":\"a\",\"raw\":true,\"images\":[\"aaaa\"]}",
		"{\"prompt\":\"a\",\"format\":\"xml\"}",
		"{\"prompt\":\"a\",\"tools\":[{}],\"logprobs\":true}",
	};
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_PTR_NULL(ask("/api/generate", wrong[i], ""));
}

/* The messages match Ollama's, except that they do not quote the input. */
static void
refuses_wrong_types(void)
{
	static const struct {
		const char	*path, *body, *why;
	} wrong[] = {
		{ "/api/generate", "{\"prompt\":5}", "json: cannot unmarshal "
		    "number into Go struct field GenerateRequest.prompt of "
		    "type string" },
		{ "/api/generate", "{\"prompt\":[\"a\"]}", "json: cannot "
		    "unmarshal array into Go struct field "
		    "GenerateRequest.prompt of type string" },
		{ "/api/generate", "{\"prompt\":\"a\",\"images\":\"x\"}",
		    "json: cannot unmarshal string into Go struct field "
		    "GenerateRequest.images of type []api.ImageData" },
		{ "/api/generate", "{\"prompt\":\"a\",\"images\":[\"%%\"]}",
		    "illegal base64 data" },
		{ "/api/generate", "{\"prompt\":\"a\",\"options\":5}", "json: "
		    "cannot unmarshal number into Go struct field "
		    "GenerateRequest.options of type map[string]interface {}" },
		{ "/api/generate", "{\"prompt\":\"a\",\"options\":"
		    "{\"num_predict\":\"four\"}}",
		    "option \"num_predict\" must be of type integer" },
		{ "/api/generate", "{\"prompt\":\"a\",\"options\":"
		    "{\"stop\":\"x\"}}",
		    "option \"stop\" must be of type array" },
		{ "/api/generate", "{\"prompt\":\"a\",\"keep_alive\":true}",
		    "Unsupported type: 'bool'" },
		{ "/api/generate", "{\"prompt\":\"a\",\"keep_alive\":\"5\"}",
		    "time: invalid duration of keep_alive" },
		{ "/api/generate", "{\"prompt\":\"a\",\"think\":\"x\"}",
		    "invalid think value (must be \"high\", \"medium\", "
		    "\"low\", \"max\", true, or false)" },
		{ "/api/chat", "{\"messages\":\"x\"}", "json: cannot unmarshal "
		    "string into Go struct field ChatRequest.messages of type "
		    "[]api.Message" },
		{ "/api/chat", "{\"messages\":[{\"content\":5}]}",
		    "json: cannot unmarshal number into Go struct field "
		    "ChatRequest.messages.content of type string" },
		{ "/api/chat", "{\"tools\":[{\"function\":{\"name\":5}}]}",
		    "json: cannot unmarshal number into Go struct field "
		    "ToolFunction.tools.function.name of type string" },
		{ "/api/chat", "{\"top_logprobs\":21}",
		    "top_logprobs must be between 0 and 20" },
		{ "/api/embed", "{\"input\":[5]}", "invalid input type" },
		{ "/api/embeddings", "{\"prompt\":5}", "json: cannot unmarshal "
		    "number into Go struct field EmbeddingRequest.prompt of "
		    "type string" },
	};
	const char *target = "", *why;
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		why = "";
		CU_ASSERT_PTR_NULL(translation_make(&translation,
		    wrong[i].path, indexed(wrong[i].body),
		    "tiny", &target, &why));
		CU_ASSERT_STRING_EQUAL(why, wrong[i].why);
	}
}

/* Like Ollama, the translation ignores the case of member names. */
static void
requests_that_ollama_accepts_accepted(void)
{
	static const char *const right[] = {
		"{\"prompt\":\"a\",\"keep_alive\":\"1h30m\"}",
		"{\"prompt\":\"a\",\"keep_alive\":-1,\"think\":null}",
		"{\"prompt\":\"a\",\"keep_alive\":\"5ms\",\"format\":\"\"}",
		"{\"prompt\":\"a\",\"nonsense\":{},\"suffix\":\"\"}",
		"{\"prompt\":\"a\",\"options\":{\"top_k\":null,\"x\":[]}}",
		"{\"Prompt\":\"a\",\"images\":[\"aGVs\\nbG8=\"]}",
		"{\"prompt\":\"a\",\"images\":[\"a\\/\\u002Bb\"]}",
	};
	json_t *request;
	size_t i;

	for (i = 0; i < sizeof(right) / sizeof(right[0]); i++) {
		request = ask("/api/generate", right[i],
		    "/v1/chat/completions");
		CU_ASSERT_PTR_NOT_NULL(request);
		json_decref(request);
		translation_free(translation);
	}
	request = ask("/api/chat", "{\"MESSAGES\":[{\"Role\":\"User\","
	    "\"Content\":\"a\"}]}", "/v1/chat/completions");
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"),
	    "[{\"role\":\"user\",\"content\":\"a\"}]"));
	json_decref(request);
	translation_free(translation);
}

/* Results are matched to calls by ID, otherwise by name, otherwise by order. */
static void
tool_results_matched_to_calls(void)
{
	json_t *request = ask("/api/chat", "{\"messages\":["
	    "{\"role\":\"assistant\",\"thinking\":\"hm\",\"tool_calls\":["
	    "{\"function\":{\"name\":\"sum\",\"arguments\":{\"a\":1}}},"
	    "{\"function\":{\"name\":\"look\"}},"
	    "{\"id\":\"x7\",\"function\":{\"name\":\"look\"}}]},"
	    "{\"role\":\"tool\",\"content\":\"7\",\"tool_call_id\":\"x7\"},"
	    "{\"role\":\"tool\",\"content\":\"1\",\"tool_name\":\"look\"},"
	    "{\"role\":\"tool\",\"content\":\"0\"}]}",
	    "/v1/chat/completions");

	CU_ASSERT_TRUE(is(json_object_get(request, "messages"),
	    "[{\"role\":\"assistant\",\"content\":\"\","
	    "\"reasoning_content\":\"hm\",\"tool_calls\":["
	    "{\"id\":\"call_0\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"sum\",\"arguments\":\"{\\\"a\\\":1}\"}},"
	    "{\"id\":\"call_1\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"look\",\"arguments\":\"{}\"}},"
	    "{\"id\":\"x7\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"look\",\"arguments\":\"{}\"}}]},"
	    "{\"role\":\"tool\",\"content\":\"7\",\"tool_call_id\":\"x7\"},"
	    "{\"role\":\"tool\",\"content\":\"1\",\"tool_call_id\":\"call_1\","
	    "\"name\":\"look\"},"
	    "{\"role\":\"tool\",\"content\":\"0\","
	    "\"tool_call_id\":\"call_0\"}]"));
	json_decref(request);
	translation_free(translation);
}

static void
each_option_translated(void)
{
	static const struct {
		const char	*member, *name, *value;
	} said[] = {
		{ "\"think\":\"low\"", "chat_template_kwargs",
		    "{\"enable_thinking\":true,\"reasoning_effort\":\"low\"}" },
		{ "\"think\":false", "chat_template_kwargs",
		    "{\"enable_thinking\":false}" },
		{ "\"options\":{\"num_keep\":4}", "n_keep", "4" },
		{ "\"options\":{\"top_k\":4.7}", "top_k", "4" },
		{ "\"options\":{\"num_predict\":0}", "max_tokens", NULL },
		{ "\"options\":{\"num_predict\":1e300}", "max_tokens",
		    "2147483647" },
		{ "\"options\":{\"seed\":-1}", "seed", "-1" },
		{ "\"options\":{\"seed\":3000000000}", "seed", "852516352" },
		{ "\"options\":{\"seed\":3000000001}", "seed", "852516353" },
		{ "\"tools\":[{\"function\":{\"name\":\"b\"}}],"
		    "\"logprobs\":false", "tools", "[{\"type\":\"function\","
		    "\"function\":{\"name\":\"b\"}}]" },
		{ "\"tools\":[],\"logprobs\":true", "logprobs", "true" },
		{ "\"logprobs\":true,\"top_logprobs\":3", "top_logprobs",
		    "3" },
		{ "\"logprobs\":true", "logprobs", "true" },
		{ "\"top_logprobs\":3", "top_logprobs", NULL },
		{ "\"images\":[\"/9j/\"]", "messages", "[{\"role\":\"user\","
		    "\"content\":[{\"type\":\"text\",\"text\":\"a\"},"
		    "{\"type\":\"image_url\",\"image_url\":{\"url\":"
		    "\"data:image/jpeg;base64,/9j/\"}}]}]" },
		/* Ollama ignores line breaks; llama-server stops at one. */
		{ "\"images\":[\"/9j/\\r\\nn\\/rA\\u000aAAAA\\n\"]", "messages",
		    "[{\"role\":\"user\",\"content\":[{\"type\":\"text\","
		    "\"text\":\"a\"},{\"type\":\"image_url\",\"image_url\":"
		    "{\"url\":\"data:image/jpeg;base64,/9j/n/rAAAAA\"}}]}]" },
	};
	char body[256];
	json_t *request;
	size_t i;

	for (i = 0; i < sizeof(said) / sizeof(said[0]); i++) {
		snprintf(body, sizeof(body), "{\"prompt\":\"a\",%s}",
		    said[i].member);
		request = ask("/api/generate", body, "/v1/chat/completions");
		if (said[i].value == NULL)
			CU_ASSERT_PTR_NULL(json_object_get(request,
			    said[i].name))
		else
			CU_ASSERT_TRUE(is(json_object_get(request,
			    said[i].name), said[i].value));
		json_decref(request);
		translation_free(translation);
	}
	request = ask("/api/generate", "{\"prompt\":\"a\",\"raw\":true,"
	    "\"logprobs\":true}", "/v1/completions");
	CU_ASSERT_TRUE(is(json_object_get(request, "logprobs"), "1"));
	json_decref(request);
	translation_free(translation);
	request = ask("/api/embeddings", "{\"prompt\":\"a\"}",
	    "/v1/embeddings");
	CU_ASSERT_TRUE(is(json_object_get(request, "embd_normalize"), "-1"));
	json_decref(request);
	translation_free(translation);
}

static void
generated_call_ids_unique(void)
{
#define TURN(name)							\
	"{\"role\":\"assistant\",\"tool_calls\":[{\"function\":"	\
	"{\"name\":\"" name "\"}}]},{\"role\":\"tool\",\"content\":\"1\"}"
	json_t *request = ask("/api/chat", "{\"messages\":[" TURN("f") ","
	    TURN("g") "]}", "/v1/chat/completions");
	json_t *messages = json_object_get(request, "messages");

	CU_ASSERT_TRUE(is(json_object_get(json_array_get(messages, 1),
	    "tool_call_id"), "\"call_0\""));
	CU_ASSERT_TRUE(is(json_object_get(json_array_get(json_object_get(
	    json_array_get(messages, 2), "tool_calls"), 0), "id"),
	    "\"call_1\""));
	CU_ASSERT_TRUE(is(json_object_get(json_array_get(messages, 3),
	    "tool_call_id"), "\"call_1\""));
	json_decref(request);
	translation_free(translation);
}

static const struct suite_test tests[] = {
	{ "options are renamed", options_renamed },
	{ "untranslatable requests are rejected",
	    untranslatable_requests_rejected },
	{ "refuses wrong types", refuses_wrong_types },
	{ "requests that Ollama accepts are accepted",
	    requests_that_ollama_accepts_accepted },
	{ "tool results are matched to calls", tool_results_matched_to_calls },
	{ "each option is translated", each_option_translated },
	{ "generated call IDs are unique", generated_call_ids_unique },
};

SUITE_MAIN("router translate request", tests)
