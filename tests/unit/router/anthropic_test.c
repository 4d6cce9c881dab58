/*
 * Test translating Anthropic's POST /v1/messages for a server that has only
 * the OpenAI API.  process-router-newer compares the responses with those of a
 * server that implements the endpoint.
 */
#include <stdio.h>

#include "translating.h"

static const char path[] = "/v1/messages";
static const char plain[] = "{\"max_tokens\":9,\"stream\":true,\"messages\":["
    "{\"role\":\"user\",\"content\":\"a\"}]}";

static json_t *
request_of(const char *body, bool ollama)
{
	const char *why = NULL;
	json_t *request = ask(path, body, ollama, &why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(request);
	return request;
}

static void
blocks_become_messages(void)
{
	static const char body[] = "{\"max_tokens\":9,\"system\":["
	    "{\"type\":\"text\",\"text\":\"Be brief.\",\"cache_control\":{}}],"
	    "\"messages\":[{\"role\":\"user\",\"content\":["
	    "{\"type\":\"text\",\"text\":\"a\"},{\"type\":\"image\","
	    "\"source\":{\"type\":\"base64\",\"media_type\":\"image/png\","
	    "\"data\":\"AAA=\"}}]},"
	    "{\"role\":\"assistant\",\"content\":["
	    "{\"type\":\"thinking\",\"thinking\":\"hm\"},"
	    "{\"type\":\"text\",\"text\":\"Well.\"}]},"
	    "{\"role\":\"assistant\",\"content\":["
	    "{\"type\":\"tool_use\",\"id\":\"t1\",\"name\":\"sum\","
	    "\"input\":{\"a\":1}}]},"
	    "{\"role\":\"user\",\"content\":[{\"type\":\"text\","
	    "\"text\":\"and?\"},{\"type\":\"tool_result\","
	    "\"tool_use_id\":\"t1\",\"content\":[{\"type\":\"text\","
	    "\"text\":\"3\"}]}]}]}";
	static const char begin[] =
	    "[{\"role\":\"system\",\"content\":\"Be brief.\"},"
	    "{\"role\":\"user\",\"content\":[{\"type\":\"text\","
	    "\"text\":\"a\"},{\"type\":\"image_url\",\"image_url\":"
	    "{\"url\":\"data:image/png;base64,AAA=\"}}]},";
	static const char calls[] = "\"tool_calls\":["
	    "{\"id\":\"t1\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"sum\",\"arguments\":\"{\\\"a\\\":1}\"}}]";
	/* A tool result must directly follow its call. */
	static const char end[] = "{\"role\":\"tool\","
	    "\"tool_call_id\":\"t1\",\"content\":\"3\"},"
	    "{\"role\":\"user\",\"content\":\"and?\"}]";
	char wanted[2048];
	json_t *request = request_of(body, false);

	snprintf(wanted, sizeof(wanted), "%s{\"role\":\"assistant\","
	    "\"reasoning_content\":\"hm\","
	    "\"content\":\"Well.\",%s},%s", begin, calls, end);
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"), wanted));
	json_decref(request);
	translator_free(translator);
	request = request_of(body, true);
	snprintf(wanted, sizeof(wanted), "%s{\"role\":\"assistant\","
	    "\"reasoning\":\"hm\",\"reasoning_content\":\"hm\","
	    "\"content\":null,%s},{\"role\":\"assistant\","
	    "\"content\":\"Well.\"},%s", begin, calls, end);
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"), wanted));
	json_decref(request);
	translator_free(translator);
}

static void
document_has_own_lines(void)
{
	json_t *request = request_of("{\"max_tokens\":9,\"messages\":["
	    "{\"role\":\"user\",\"content\":["
	    "{\"type\":\"text\",\"text\":\"Add\"},"
	    "{\"type\":\"document\",\"source\":"
	    "{\"type\":\"text\",\"data\":\"12\"}},"
	    "{\"type\":\"document\",\"source\":"
	    "{\"type\":\"text\",\"data\":\"34\"}},"
	    "{\"type\":\"text\",\"text\":\"Be brief.\"}]}]}", false);

	CU_ASSERT_TRUE(is(json_object_get(request, "messages"),
	    "[{\"role\":\"user\",\"content\":\"Add\\n12\\n34\\nBe brief.\"}]"));
	json_decref(request);
	translator_free(translator);
}

static void
members_renamed(void)
{
	json_t *request = request_of("{\"max_tokens\":9,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}],\"top_k\":3,"
	    "\"stop_sequences\":[\"b\"],\"metadata\":{\"user_id\":\"c\"},"
	    "\"thinking\":{\"type\":\"disabled\"},"
	    "\"tools\":[{\"type\":\"web_search_20250305\"},"
	    "{\"name\":\"sum\",\"input_schema\":{\"type\":\"object\"}}],"
	    "\"tool_choice\":{\"type\":\"any\","
	    "\"disable_parallel_tool_use\":true}}", false);

	CU_ASSERT_TRUE(is(request, "{\"model\":\"tiny\",\"stream\":true,"
	    "\"stream_options\":{\"include_usage\":true},\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}],\"max_tokens\":9,"
	    "\"top_k\":3,\"stop\":[\"b\"],\"chat_template_kwargs\":"
	    "{\"enable_thinking\":false},\"tools\":[{\"type\":\"function\","
	    "\"function\":{\"name\":\"sum\",\"parameters\":"
	    "{\"type\":\"object\"}}}],\"tool_choice\":\"required\","
	    "\"parallel_tool_calls\":false}"));
	json_decref(request);
	translator_free(translator);
}

static void
errors_name_rejected_input(void)
{
#define SAYS(content)	"{\"max_tokens\":1,\"messages\":[{\"role\":\"user\"," \
	"\"content\":" content "}]}"
	static const struct {
		const char	*body, *name;
	} wrong[] = {
		{ "{", "JSON object" },
		{ "{\"max_tokens\":1}", "messages" },
		{ "{\"messages\":[{\"role\":\"user\",\"content\":\"a\"}]}",
		    "max_tokens" },
		{ "{\"max_tokens\":1,\"messages\":[{\"role\":\"tool\","
		    "\"content\":\"a\"}]}", "messages.role" },
		{ "{\"max_tokens\":1,\"system\":[1],\"messages\":["
		    "{\"role\":\"user\",\"content\":\"a\"}]}", "system" },
		{ SAYS("1"), "messages.content" },
		{ SAYS("[{\"type\":\"text\"}]"), "messages.content.text" },
		{ SAYS("[{\"type\":\"image\",\"source\":{\"type\":\"file\"}}]"),
		    "messages.content.source" },
		{ SAYS("[{\"type\":\"document\",\"source\":"
		    "{\"type\":\"base64\"}}]"), "documents" },
		{ SAYS("[{\"type\":\"tool_result\"}]"), "tool_use_id" },
		{ SAYS("[{\"type\":\"tool_use\",\"id\":\"a\","
		    "\"name\":\"b\"}]"), "tool_use" },
		{ SAYS("[{\"type\":\"search_result\"}]"),
		    "messages.content.type" },
		{ "{\"max_tokens\":1,\"messages\":[{\"role\":\"user\","
		    "\"content\":\"a\"}],\"tools\":["
		    "{\"type\":\"bash_20250124\"}]}", "tools.type" },
		{ "{\"max_tokens\":1,\"messages\":[{\"role\":\"user\","
		    "\"content\":\"a\"}],\"tool_choice\":"
		    "{\"type\":\"tool\",\"name\":\"b\"}}", "tool_choice" },
	};
	const char *why;
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		why = NULL;
		CU_ASSERT_PTR_NULL(ask(path, wrong[i].body, false, &why));
		CU_ASSERT_PTR_NOT_NULL_FATAL(why);
		CU_ASSERT_PTR_NOT_NULL(strstr(why, wrong[i].name));
	}
}

static const char several[] =
    DELTA("{\"reasoning_content\":\"hm\"}") DELTA("{\"content\":\"a\"}")
    DELTA("{\"content\":\"b\"}")
    DELTA("{\"tool_calls\":[{\"index\":0,\"id\":\"c1\",\"function\":"
    "{\"name\":\"sum\",\"arguments\":\"{\\\"a\\\"\"}}]}")
    DELTA("{\"tool_calls\":[{\"index\":0,\"function\":"
    "{\"arguments\":\":2}\"}}]}")
    END("tool_calls");

static void
events_are_in_order(void)
{
	char *said, *same;
	json_t *events;
	size_t size;

	json_decref(request_of(plain, true));
	said = answer(200, several, sizeof(several));
	events = events_of(said);
	CU_ASSERT_TRUE(are(events, "message_start content_block_start "
	    "content_block_delta content_block_stop content_block_start "
	    "content_block_delta content_block_delta content_block_stop "
	    "content_block_start content_block_delta content_block_delta "
	    "content_block_stop message_delta message_stop "));
	CU_ASSERT_TRUE(is(GET(events, "0", "message", "usage"),
	    "{\"input_tokens\":7,\"output_tokens\":0}"));
	CU_ASSERT_TRUE(is(GET(events, "2", "delta"),
	    "{\"type\":\"thinking_delta\",\"thinking\":\"hm\"}"));
	CU_ASSERT_TRUE(is(GET(events, "6"), "{\"type\":"
	    "\"content_block_delta\",\"index\":1,\"delta\":"
	    "{\"type\":\"text_delta\",\"text\":\"b\"}}"));
	CU_ASSERT_TRUE(is(GET(events, "8"), "{\"type\":"
	    "\"content_block_start\",\"index\":2,\"content_block\":"
	    "{\"type\":\"tool_use\",\"id\":\"c1\",\"name\":\"sum\","
	    "\"input\":{}}}"));
	CU_ASSERT_TRUE(is(GET(events, "10", "delta"), "{\"type\":"
	    "\"input_json_delta\",\"partial_json\":\":2}\"}"));
	CU_ASSERT_TRUE(is(GET(events, "12"), "{\"type\":\"message_delta\","
	    "\"delta\":{\"stop_reason\":\"tool_use\","
	    "\"stop_sequence\":null},\"usage\":{\"input_tokens\":5,"
	    "\"output_tokens\":2}}"));
	for (size = 1; size < 40; size += 13) {
		same = answer(200, several, size);
		CU_ASSERT_STRING_EQUAL(same, said);
		free(same);
	}
	json_decref(events);
	free(said);
	translator_free(translator);
}

static void
non_streaming_client_gets_one_response(void)
{
	char *said;
	json_t *message;

	json_decref(request_of("{\"max_tokens\":9,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}]}", false));
	said = answer(200, several, 11);
	message = json_loads(said, 0, NULL);
	CU_ASSERT_TRUE(is(GET(message, "content"), "[{\"type\":\"thinking\","
	    "\"thinking\":\"hm\",\"signature\":\"\"},"
	    "{\"type\":\"text\",\"text\":\"ab\"},"
	    "{\"type\":\"tool_use\",\"id\":\"c1\",\"name\":\"sum\","
	    "\"input\":{\"a\":2}}]"));
	CU_ASSERT_TRUE(is(GET(message, "stop_reason"), "\"tool_use\""));
	json_decref(message);
	free(said);
	said = answer(200, DELTA("{\"content\":\"<think>hm</think>a\"}")
	    END("length"), 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"content\":["
	    "{\"type\":\"thinking\",\"thinking\":\"hm\",\"signature\":\"\"},"
	    "{\"type\":\"text\",\"text\":\"a\"}]"));
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"stop_reason\":\"max_tokens\""));
	free(said);
	translator_free(translator);
}

static void
errors_translated(void)
{
	char *said;
	json_t *events;

	json_decref(request_of(plain, false));
	said = answer(404, "{\"error\":\"gone\"}", 9);
	CU_ASSERT_STRING_EQUAL(said, "{\"type\":\"error\",\"error\":"
	    "{\"type\":\"not_found_error\",\"message\":\"gone\"}}");
	CU_ASSERT_EQUAL(translator_status(translator), 404);
	CU_ASSERT_STRING_EQUAL(translator_type(translator),
	    "application/json");
	free(said);
	said = answer(200, DELTA("{\"content\":\"a\"}")
	    EVENT("{\"error\":{\"message\":\"no\"}}"), 9);
	events = events_of(said);
	CU_ASSERT_TRUE(are(events, "message_start content_block_start "
	    "content_block_delta error "));
	CU_ASSERT_TRUE(is(GET(events, "3", "error"),
	    "{\"type\":\"api_error\",\"message\":\"no\"}"));
	json_decref(events);
	free(said);
	translator_free(translator);
}

static void
newer_members_translated(void)
{
	json_t *request = request_of("{\"max_tokens\":9,\"system\":["
	    "{\"text\":\"One.\"},{\"text\":\"Two.\"}],\"output_config\":"
	    "{\"effort\":\"max\",\"format\":{\"type\":\"json_schema\","
	    "\"schema\":{\"type\":\"object\"}}},\"messages\":["
	    "{\"role\":\"user\",\"content\":[{\"type\":\"tool_result\","
	    "\"tool_use_id\":\"t\",\"content\":["
	    "{\"type\":\"tool_reference\",\"tool_name\":\"a\"},"
	    "{\"type\":\"tool_reference\",\"tool_name\":\"b\"}]}]}]}", false);

	CU_ASSERT(is(GET(request, "messages", "0", "content"),
	    "\"One.\\nTwo.\""));
	CU_ASSERT(is(GET(request, "messages", "1", "content"), "\"a\\nb\""));
	CU_ASSERT(is(GET(request, "reasoning_effort"), "\"high\""));
	CU_ASSERT(is(GET(request, "response_format", "json_schema", "schema"),
	    "{\"type\":\"object\"}"));
	json_decref(request);
	translator_free(translator);
}

static void
long_call_id_kept(void)
{
#define LONG_ID	"call_0123456789012345678901234567890123456789"		\
	"0123456789012345678901234567890123456789"
	char *said;

	json_decref(request_of(plain, false));
	said = answer(200, DELTA("{\"tool_calls\":[{\"id\":\"" LONG_ID "\","
	    "\"function\":{\"name\":\"sum\"}}]}") END("tool_calls"), 100);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"" LONG_ID "\""));
	free(said);
	translator_free(translator);
}

/* The second fragment repeats the name, and is the first to have an ID. */
static void
call_keeps_large_integer(void)
{
	char *said;

	json_decref(request_of("{\"max_tokens\":9,\"messages\":["
	    "{\"role\":\"user\",\"content\":\"a\"}]}", false));
	said = answer(200, DELTA("{\"tool_calls\":[{\"function\":{\"name\":"
	    "\"f\",\"arguments\":\"{\\\"a\\\":\"}}]}")
	    DELTA("{\"tool_calls\":[{\"id\":\"c\",\"function\":{\"name\":\"f\","
	    "\"arguments\":\"123456789012345678901}\"}}]}") END("tool_calls"),
	    11);
	CU_ASSERT_PTR_NOT_NULL(strstr(said,
	    "\"input\":{\"a\":123456789012345678901}}]"));
	free(said);
	translator_free(translator);
}

static const struct suite_test tests[] = {
	{ "a call keeps its large integer and is not split",
	    call_keeps_large_integer },
	{ "newer members are translated", newer_members_translated },
	{ "blocks become messages", blocks_become_messages },
	{ "members are renamed", members_renamed },
	{ "a document is on lines of its own", document_has_own_lines },
	{ "errors name the rejected input", errors_name_rejected_input },
	{ "events are in order", events_are_in_order },
	{ "a non-streaming client gets one response",
	    non_streaming_client_gets_one_response },
	{ "errors are translated", errors_translated },
	{ "a long call ID is kept", long_call_id_kept },
};

SUITE_MAIN("router translate messages", tests)
