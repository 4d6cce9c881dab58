/*
 * Test translating POST /v1/responses for a server that has only POST
 * /v1/chat/completions.  process-router-newer compares the responses with
 * those of a server that implements the endpoint.
 */
#include <stdio.h>

#include "translating.h"

static const char path[] = "/v1/responses";

static json_t *
request_of(const char *body, bool ollama)
{
	const char *why = NULL;
	json_t *request = ask(path, body, ollama, &why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(request);
	return request;
}

static void
items_become_messages(void)
{
	static const char body[] = "{\"instructions\":\"Be brief.\","
	    "\"store\":true,\"input\":["
	    "{\"role\":\"developer\",\"content\":\"No jokes.\"},"
	    "{\"role\":\"user\",\"content\":[{\"type\":\"input_text\","
	    "\"text\":\"a\"},{\"type\":\"input_text\",\"text\":\"b\"}]},"
	    "{\"type\":\"reasoning\",\"summary\":[]},"
	    "{\"type\":\"reasoning\",\"summary\":[{\"text\":\"h\"}]},"
	    "{\"type\":\"reasoning\",\"summary\":[{\"text\":\"brief\"}],"
	    "\"content\":[{\"text\":\"m\"}]},"
	    "{\"type\":\"message\",\"role\":\"assistant\",\"content\":["
	    "{\"type\":\"output_text\",\"text\":\"Well.\"}]},"
	    "{\"role\":\"assistant\",\"content\":\"So.\"},"
	    "{\"type\":\"function_call\",\"call_id\":\"c1\",\"name\":\"sum\","
	    "\"arguments\":\"{}\"},"
	    "{\"type\":\"function_call\",\"call_id\":\"c2\",\"name\":\"sum\","
	    "\"arguments\":\"{}\"},"
	    "{\"type\":\"function_call_output\",\"call_id\":\"c1\","
	    "\"output\":\"3\"}]}";
	static const char calls[] = "\"tool_calls\":["
	    "{\"id\":\"c1\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"sum\",\"arguments\":\"{}\"}},"
	    "{\"id\":\"c2\",\"type\":\"function\",\"function\":"
	    "{\"name\":\"sum\",\"arguments\":\"{}\"}}]";
	static const char begin[] =
	    "[{\"role\":\"system\",\"content\":\"Be brief.\"},"
	    "{\"role\":\"system\",\"content\":\"No jokes.\"},"
	    "{\"role\":\"user\",\"content\":\"ab\"},";
	static const char end[] = "{\"role\":\"tool\","
	    "\"tool_call_id\":\"c1\",\"content\":\"3\"}]";
	char wanted[2048];
	json_t *request = request_of(body, false);

	snprintf(wanted, sizeof(wanted), "%s{\"role\":\"assistant\","
	    "\"reasoning_content\":\"h\\nm\","
	    "\"content\":\"Well.\\nSo.\",%s},%s", begin, calls, end);
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"), wanted));
	CU_ASSERT_TRUE(is(json_object_get(request, "stream"), "true"));
	CU_ASSERT_TRUE(is(json_object_get(request, "stream_options"),
	    "{\"include_usage\":true}"));
	json_decref(request);
	translator_free(translator);
	/*
	 * Ollama reads tool calls only from a message without text, and merges
	 * the following message into it.
	 */
	request = request_of(body, true);
	snprintf(wanted, sizeof(wanted), "%s{\"role\":\"assistant\","
	    "\"reasoning\":\"h\\nm\",\"reasoning_content\":\"h\\nm\","
	    "\"content\":null,%s},{\"role\":\"assistant\","
	    "\"content\":\"Well.\\nSo.\"},%s", begin, calls, end);
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"), wanted));
	json_decref(request);
	translator_free(translator);
}

static void
members_renamed(void)
{
	json_t *request = request_of("{\"input\":[{\"role\":\"user\","
	    "\"content\":[{\"type\":\"input_text\",\"text\":\"a\"},"
	    "{\"type\":\"input_image\",\"image_url\":\"data:b\"}]}],"
	    "\"max_output_tokens\":9,\"top_p\":null,\"temperature\":0.5,"
	    "\"reasoning\":{\"effort\":\"minimal\"},"
	    "\"text\":{\"format\":{\"type\":\"json_schema\",\"name\":\"x\","
	    "\"schema\":{\"type\":\"object\"}}},"
	    "\"tools\":[{\"type\":\"web_search\"},{\"type\":\"function\","
	    "\"name\":\"sum\",\"description\":null,\"parameters\":{}}],"
	    "\"tool_choice\":{\"type\":\"function\",\"name\":\"sum\"}}",
	    false);

	json_object_del(request, "stream");
	json_object_del(request, "stream_options");
	CU_ASSERT_TRUE(is(request, "{\"model\":\"tiny\",\"messages\":["
	    "{\"role\":\"user\",\"content\":[{\"type\":\"text\","
	    "\"text\":\"a\"},{\"type\":\"image_url\",\"image_url\":"
	    "{\"url\":\"data:b\"}}]}],\"max_tokens\":9,\"temperature\":0.5,"
	    "\"reasoning_effort\":\"low\",\"response_format\":"
	    "{\"type\":\"json_schema\",\"json_schema\":{\"name\":\"x\","
	    "\"schema\":{\"type\":\"object\"}}},\"tools\":["
	    "{\"type\":\"function\",\"function\":{\"name\":\"sum\","
	    "\"parameters\":{}}}],\"tool_choice\":{\"type\":\"function\","
	    "\"function\":{\"name\":\"sum\"}}}"));
	json_decref(request);
	translator_free(translator);
	request = request_of("{\"instructions\":\"a\"}", false);
	CU_ASSERT_TRUE(is(json_object_get(request, "messages"),
	    "[{\"role\":\"system\",\"content\":\"a\"}]"));
	json_decref(request);
	translator_free(translator);
	request = request_of("{\"input\":\"a\",\"tool_choice\":\"none\","
	    "\"tools\":[{\"type\":\"function\",\"name\":\"sum\"}]}", false);
	CU_ASSERT_PTR_NULL(json_object_get(request, "tools"));
	json_decref(request);
	translator_free(translator);
}

static void
errors_name_rejected_input(void)
{
	static const struct {
		const char	*body, *name;
	} wrong[] = {
		{ "[]", "JSON object" },
		{ "{}", "input" },
		{ "{\"instructions\":\"a\",\"input\":1}", "input" },
		{ "{\"input\":\"a\",\"previous_response_id\":\"resp_1\"}",
		    "previous_response_id" },
		{ "{\"input\":\"a\",\"conversation\":\"conv_1\"}",
		    "conversation" },
		{ "{\"input\":\"a\",\"background\":true}", "background" },
		{ "{\"input\":\"a\",\"include\":"
		    "[\"message.output_text.logprobs\"]}", "logprobs" },
		{ "{\"input\":\"a\",\"prompt\":{\"id\":\"p\"}}", "prompt" },
		{ "{\"input\":[1]}", "input.role" },
		{ "{\"input\":[{\"type\":\"item_reference\"}]}",
		    "input.type" },
		{ "{\"input\":[{\"type\":\"function_call\"}]}", "call_id" },
		{ "{\"input\":[{\"type\":\"function_call_output\"}]}",
		    "call_id" },
		{ "{\"input\":[{\"role\":\"user\"}]}", "input.content" },
		{ "{\"input\":[{\"role\":\"user\",\"content\":["
		    "{\"type\":\"input_file\"}]}]}", "input.content.type" },
		{ "{\"input\":[{\"role\":\"user\",\"content\":["
		    "{\"type\":\"input_image\",\"file_id\":\"f\"}]}]}",
		    "image_url" },
		{ "{\"input\":\"a\",\"tools\":[{\"type\":\"mcp\"}]}",
		    "tools.type" },
		{ "{\"input\":\"a\",\"tool_choice\":\"required\"}",
		    "tool_choice" },
		{ "{\"input\":\"a\",\"tool_choice\":{\"type\":\"function\","
		    "\"name\":\"b\"}}", "tool_choice" },
		{ "{\"input\":\"a\",\"text\":{\"format\":"
		    "{\"type\":\"json_schema\"}}}", "text.format" },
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

static const char several[] = ": a comment\n"
    DELTA("{\"reasoning\":\"hm\"}") DELTA("{\"content\":\"a\\u0000b\"}")
    DELTA("{\"content\":\"c\"}")
    DELTA("{\"tool_calls\":[{\"index\":0,\"id\":\"c1\",\"function\":"
    "{\"name\":\"sum\",\"arguments\":\"{\\\"a\\\"\"}}]}")
    DELTA("{\"tool_calls\":[{\"index\":0,\"function\":"
    "{\"arguments\":\":2}\"}}]}")
    /* Ollama gives every call the index 0. */
    DELTA("{\"tool_calls\":[{\"index\":0,\"id\":\"c2\",\"function\":"
    "{\"name\":\"sum\",\"arguments\":\"{}\"}}]}")
    END("tool_calls");

static void
events_are_in_order(void)
{
	char *said;
	json_t *events, *event;
	size_t size, i;

	json_decref(request_of("{\"input\":\"a\",\"stream\":true}", true));
	for (size = 1; size < 2000; size = size * 5 + 2) {
		said = answer(200, several, size);
		events = events_of(said);
		CU_ASSERT_TRUE(are(events, "response.created "
		    "response.in_progress response.output_item.added "
		    "response.reasoning_summary_part.added "
		    "response.reasoning_summary_text.delta "
		    "response.reasoning_summary_text.done "
		    "response.reasoning_summary_part.done "
		    "response.output_item.done response.output_item.added "
		    "response.content_part.added response.output_text.delta "
		    "response.output_text.delta response.output_text.done "
		    "response.content_part.done response.output_item.done "
		    "response.output_item.added "
		    "response.function_call_arguments.delta "
		    "response.function_call_arguments.delta "
		    "response.function_call_arguments.done "
		    "response.output_item.done response.output_item.added "
		    "response.function_call_arguments.delta "
		    "response.function_call_arguments.done "
		    "response.output_item.done response.completed "));
		json_array_foreach(events, i, event)
			CU_ASSERT_EQUAL(json_integer_value(json_object_get(
			    event, "sequence_number")), (json_int_t)i);
		CU_ASSERT_EQUAL(json_string_length(GET(events, "12",
		    "text")), 4);
		CU_ASSERT_TRUE(is(GET(events, "18", "arguments"),
		    "\"{\\\"a\\\":2}\""));
		CU_ASSERT_TRUE(is(GET(events, "20", "output_index"), "3"));
		CU_ASSERT_TRUE(is(GET(events, "20", "item", "call_id"),
		    "\"c2\""));
		/* The last event contains all completed items. */
		CU_ASSERT_TRUE(json_equal(GET(events, "24", "response",
		    "output", "1"), GET(events, "14", "item")));
		CU_ASSERT_TRUE(json_equal(GET(events, "24", "response",
		    "output", "2"), GET(events, "19", "item")));
		CU_ASSERT_TRUE(is(GET(events, "24", "response", "usage",
		    "total_tokens"), "7"));
		json_decref(events);
		free(said);
	}
	CU_ASSERT_STRING_EQUAL(translator_type(translator),
	    "text/event-stream");
	translator_free(translator);
}

static void
non_streaming_client_gets_one_response(void)
{
	char *said;
	json_t *response;

	json_decref(request_of("{\"input\":\"a\",\"instructions\":\"b\","
	    "\"max_output_tokens\":9}", false));
	said = answer(200, several, 11);
	response = json_loads(said, JSON_ALLOW_NUL, NULL);
	CU_ASSERT_STRING_EQUAL(translator_type(translator),
	    "application/json");
	CU_ASSERT_EQUAL(json_array_size(GET(response, "output")), 4);
	CU_ASSERT_TRUE(is(GET(response, "status"), "\"completed\""));
	CU_ASSERT_TRUE(is(GET(response, "instructions"), "\"b\""));
	CU_ASSERT_TRUE(is(GET(response, "max_output_tokens"), "9"));
	CU_ASSERT_TRUE(is(GET(response, "output", "2", "arguments"),
	    "\"{\\\"a\\\":2}\""));
	json_decref(response);
	free(said);
	/* The response contains a message even if there is no text. */
	said = answer(200, END("stop"), 100);
	response = json_loads(said, 0, NULL);
	CU_ASSERT_TRUE(is(GET(response, "output", "0", "content", "0",
	    "text"), "\"\""));
	json_decref(response);
	free(said);
	translator_free(translator);
}

static void
errors_translated(void)
{
	static const char *const broken[] = {
		DELTA("{\"content\":\"a\"}"),
		DELTA("{\"content\":\"a\"}")
		    EVENT("{\"error\":{\"message\":\"no\"}}"),
		DELTA("{\"content\":\"a\"}")
		    "error: {\"code\":500,\"message\":\"no\"}\n\n",
	};
	char *said;
	json_t *events;
	size_t i;

	json_decref(request_of("{\"input\":\"a\",\"stream\":true}", false));
	said = answer(404, "{\"error\":{\"message\":\"gone\"}}", 9);
	CU_ASSERT_STRING_EQUAL(said, "{\"error\":{\"message\":\"gone\","
	    "\"type\":\"invalid_request_error\",\"param\":null,"
	    "\"code\":\"model_not_found\"}}");
	CU_ASSERT_EQUAL(translator_status(translator), 404);
	free(said);
	/* An error before the first output can still set the HTTP status. */
	said = answer(200, EVENT("{\"error\":{\"code\":503,"
	    "\"message\":\"busy\"}}"), 9);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "\"busy\""));
	CU_ASSERT_EQUAL(translator_status(translator), 503);
	CU_ASSERT_STRING_EQUAL(translator_type(translator),
	    "application/json");
	free(said);
	for (i = 0; i < sizeof(broken) / sizeof(broken[0]); i++) {
		said = answer(200, broken[i], 9);
		events = events_of(said);
		CU_ASSERT_TRUE(are(events, "response.created "
		    "response.in_progress response.output_item.added "
		    "response.content_part.added response.output_text.delta "
		    "error response.failed "));
		CU_ASSERT_TRUE(is(GET(events, "6", "response", "status"),
		    "\"failed\""));
		CU_ASSERT_TRUE(is(GET(events, "6", "response", "error",
		    "message"), i == 0 ?
		    "\"the model's response was interrupted\"" : "\"no\""));
		CU_ASSERT_EQUAL(translator_status(translator), 200);
		json_decref(events);
		free(said);
	}
	/* A retry on another backend succeeds. */
	said = answer(200, DELTA("{\"content\":\"a\"}") END("stop"), 9);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, "event: response.completed"));
	free(said);
	translator_free(translator);
}

static void
namespace_and_custom_tools_translated(void)
{
	json_t *value = request_of("{\"tools\":[{\"type\":\"namespace\","
	    "\"name\":\"ns\",\"tools\":[{\"type\":\"function\","
	    "\"name\":\"f\"}]},{\"type\":\"custom\",\"name\":\"patch\"}],"
	    "\"tool_choice\":{\"type\":\"function\",\"name\":\"f\"},"
	    "\"input\":[{\"type\":\"function_call\",\"call_id\":\"a\","
	    "\"namespace\":\"ns\",\"name\":\"f\",\"arguments\":\"{}\"},"
	    "{\"type\":\"custom_tool_call\",\"call_id\":\"b\","
	    "\"name\":\"patch\",\"input\":\"x \\\" y\\n\"},"
	    "{\"type\":\"custom_tool_call_output\",\"call_id\":\"b\","
	    "\"output\":\"ok\"}]}", false);
	const json_t *calls = GET(value, "messages", "0", "tool_calls");
	char *said;

	CU_ASSERT(is(GET(value, "tools", "0", "function", "name"),
	    "\"ns__f\""));
	CU_ASSERT(is(GET(value, "tool_choice", "function", "name"),
	    "\"ns__f\""));
	CU_ASSERT(is(GET(value, "tools", "1", "function", "parameters",
	    "required"), "[\"input\"]"));
	CU_ASSERT(is(GET(calls, "0", "function", "name"), "\"ns__f\""));
	CU_ASSERT_STRING_EQUAL(json_string_value(GET(calls, "1", "function",
	    "arguments")), "{\"input\":\"x \\\" y\\n\"}");
	CU_ASSERT(is(GET(value, "messages", "1", "content"), "\"ok\""));
	json_decref(value);
	said = answer(200, DELTA("{\"tool_calls\":[{\"index\":0,\"function\":"
	    "{\"name\":\"ns__f\",\"arguments\":\"{}\"}},{\"index\":1,"
	    "\"function\":{\"name\":\"patch\",\"arguments\":"
	    "\"{\\\"input\\\":\\\"z\\\"}\"}}]}") END("tool_calls"), 9);
	value = json_loads(said, 0, NULL);
	CU_ASSERT(is(GET(value, "output", "0", "name"), "\"f\""));
	CU_ASSERT(is(GET(value, "output", "0", "namespace"), "\"ns\""));
	CU_ASSERT(is(GET(value, "output", "1", "type"),
	    "\"custom_tool_call\""));
	CU_ASSERT(is(GET(value, "output", "1", "input"), "\"z\""));
	json_decref(value);
	free(said);
	translator_free(translator);
}

static void
truncated_response_is_incomplete(void)
{
	json_t *events;
	char *said;

	json_decref(request_of("{\"input\":\"a\",\"stream\":true}", false));
	said = answer(200, DELTA("{\"content\":\"a\"}") END("length"), 9);
	events = events_of(said);
	CU_ASSERT(is(GET(events, "8", "type"), "\"response.incomplete\""));
	CU_ASSERT(is(GET(events, "8", "response", "incomplete_details"),
	    "{\"reason\":\"max_output_tokens\"}"));
	CU_ASSERT(is(GET(events, "8", "response", "usage", "total_tokens"),
	    "7"));
	json_decref(events);
	free(said);
	translator_free(translator);
}

static void
empty_finish_reason_is_no_end(void)
{
#define TEXT(text)	EVENT("{\"choices\":[{\"delta\":{\"content\":\"" \
	text "\"},\"finish_reason\":\"\"}]}")
	json_t *response;
	char *said;

	json_decref(request_of("{\"input\":\"a\"}", false));
	free(answer(200, TEXT("a"), 9));
	CU_ASSERT_EQUAL(translator_status(translator), 502);
	said = answer(200, TEXT("<th") TEXT("ink>a</think>") TEXT("b")
	    "data: [DONE]\n\n", 9);
	response = json_loads(said, 0, NULL);
	CU_ASSERT(is(GET(response, "status"), "\"completed\""));
	CU_ASSERT(is(GET(response, "output", "1", "content", "0", "text"),
	    "\"b\""));
	json_decref(response);
	free(said);
	translator_free(translator);
#undef TEXT
}

static void
tool_search_omitted(void)
{
	const char *why;
	json_t *request = ask(path, "{\"input\":\"a\",\"tools\":["
	    "{\"type\":\"tool_search\"},{\"type\":\"function\",\"name\":\"f\","
	    "\"defer_loading\":true}]}", false, &why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(request);
	CU_ASSERT(is(GET(request, "tools"),
	    "[{\"type\":\"function\",\"function\":{\"name\":\"f\"}}]"));
	json_decref(request);
	translator_free(translator);
}

static void
missing_arguments_are_object(void)
{
	json_t *events;
	char *said;

	json_decref(request_of("{\"input\":\"a\",\"stream\":true}", false));
	said = answer(200, DELTA("{\"tool_calls\":[{\"index\":0,\"function\":"
	    "{\"name\":\"f\",\"arguments\":\"\"}}]}") END("tool_calls"), 9);
	events = events_of(said);
	CU_ASSERT(is(GET(events, "3", "delta"), "\"{}\""));
	CU_ASSERT(is(GET(events, "5", "item", "arguments"), "\"{}\""));
	json_decref(events);
	free(said);
	translator_free(translator);
}

static const struct suite_test tests[] = {
	{ "missing arguments become an empty object",
	    missing_arguments_are_object },
	{ "tool search is omitted", tool_search_omitted },
	{ "an empty finish reason is not the end",
	    empty_finish_reason_is_no_end },
	{ "namespace and custom tools are translated",
	    namespace_and_custom_tools_translated },
	{ "a truncated response is incomplete",
	    truncated_response_is_incomplete },
	{ "items become messages", items_become_messages },
	{ "members are renamed", members_renamed },
	{ "errors name the rejected input", errors_name_rejected_input },
	{ "events are in order", events_are_in_order },
	{ "a non-streaming client gets one response",
	    non_streaming_client_gets_one_response },
	{ "errors are translated", errors_translated },
};

SUITE_MAIN("router translate responses", tests)
