/* Test counting the identical tokens at the end of a response. */
#include <stdio.h>
#include <string.h>

#include "protocol/token_count.h"
#include "tests/unit/suite.h"

static struct repeats alike;

/* Feed line count times, with token replacing "%".  Returns the run length. */
static uint32_t
say(const char *line, const char *token, int count)
{
	int before = (int)strcspn(line, "%");
	char text[512];

	snprintf(text, sizeof(text), "%.*s%s%s", before, line, token,
	    line + before + 1);
	while (count-- > 0)
		token_repeat_in_lines(&alike, text, strlen(text));
	return alike.count;
}

static void
each_server_format_parsed(void)
{
	static const char *const lines[] = {
		"{\"model\":\"m\",\"response\":\"%\",\"done\":false}\n",
		"{\"model\":\"m\",\"message\":{\"role\":\"assistant\","
		"\"content\":\"%\"},\"done\":false}\n",
		"{\"model\":\"m\",\"message\":{\"role\":\"assistant\","
		"\"content\":\"\",\"thinking\":\"%\"},\"done\":false}\n",
		"data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":"
		"\"%\"}}],\"created\":1}\n\n",
		"data: {\"choices\":[{\"index\":0,\"delta\":{"
		"\"reasoning_content\":\"%\"}}],\"created\":1}\n\n",
		"data: {\"choices\":[{\"text\":\"%\"}]}\r\n\r\n",
		"event: response.output_text.delta\ndata: {\"type\":"
		"\"response.output_text.delta\",\"delta\":\"%\"}\n\n",
		"event: content_block_delta\ndata: {\"type\":"
		"\"content_block_delta\",\"index\":0,\"delta\":{\"type\":"
		"\"text_delta\",\"text\":\"%\"}}\n\n",
		"data: {\"choices\":[{\"delta\":{\"content\":\"\","
		"\"reasoning\":\"%\"}}]}\n\n",
		"data: {\"choices\": [{\"delta\": {\"content\": null, "
		"\"reasoning\": \"%\"}}]}\n\n",
		"{\"model\": \"m\", \"response\": \"%\", \"done\": false}\n",
		"{ \"type\" : \"text\" , \"text\"\t:  \"%\" }\n",
	};
	size_t i;

	for (i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		memset(&alike, 0, sizeof(alike));
		CU_ASSERT_EQUAL(say(lines[i], "a", 1), 1);
		CU_ASSERT_EQUAL(say(lines[i], "@", 1), 1);
		CU_ASSERT_EQUAL(say(lines[i], "@", 29), 30);
		/* A line without a token does not change the count. */
		CU_ASSERT_EQUAL(say(lines[i], "", 1), 30);
		CU_ASSERT_EQUAL(say("{\"done\":%}\n", "true", 1), 30);
		CU_ASSERT_EQUAL(say(lines[i], "\\\"", 2), 2);
		CU_ASSERT_EQUAL(say(lines[i], "b", 1), 1);
	}
}

/* The token's offset varies with the length of the timestamp before it. */
static void
a_line_may_be_longer_than_the_last(void)
{
	memset(&alike, 0, sizeof(alike));
	say("{\"created_at\":\"1.25Z\",\"response\":\"%\"}\n", "@", 2);
	CU_ASSERT_EQUAL(say("{\"created_at\":\"1.3Z\",\"response\":\"%\"}\n",
	    "@", 1), 3);
	CU_ASSERT_EQUAL(say("{\"created_at\":\"1.3111Z\",\"response\":"
	    "\"%\"}\n", "@", 1), 4);
}

/* Wherever the line is split, no other text may be mistaken for a token. */
static void
split_token_skipped(void)
{
	static const char line[] = "{\"response\":\"ab\",\"done\":false}\n";
	size_t cut;

	for (cut = 0; cut <= strlen(line); cut++) {
		memset(&alike, 0, sizeof(alike));
		token_repeat_in_lines(&alike, line, strlen(line));
		token_repeat_in_lines(&alike, line, cut);
		token_repeat_in_lines(&alike, line + cut, strlen(line) - cut);
		token_repeat_in_lines(&alike, line, strlen(line));
		CU_ASSERT(alike.count == 2 || alike.count == 3);
	}
}

/* The role, finish reason, usage and [DONE] are not tokens. */
static void
only_tokens_are_counted(void)
{
	static const char answer[] =
	    "data: {\"choices\":[{\"delta\":{\"role\":\"assistant\","
	    "\"content\":null}}]}\n\n"
	    "data: {\"choices\":[{\"delta\":{\"content\":\"a\"}}]}\n\n"
	    "data: {\"choices\":[{\"delta\":{\"content\":\"b\"}}]}\n\n"
	    "data: {\"choices\":[{\"delta\":{\"tool_calls\":[{\"index\":0,"
	    "\"function\":{\"arguments\":\"{\"}}]}}]}\n\n"
	    "data: {\"choices\":[{\"finish_reason\":\"stop\",\"delta\":{}}],"
	    "\"timings\":{\"prompt_n\":7}}\n\n"
	    "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":7}}\n\n"
	    "data: [DONE]\n\n";

	memset(&alike, 0, sizeof(alike));
	token_repeat_in_lines(&alike, answer, strlen(answer));
	CU_ASSERT_EQUAL(alike.tokens, 3);
	CU_ASSERT_EQUAL(alike.count, 1);
	CU_ASSERT_EQUAL(alike.ends, 1);
}

static void
tool_calls_are_counted_with_any_spacing(void)
{
	static const char answer[] =
	    "data: {\"delta\": {\"tool_calls\": [ {\"index\": 0}]}}\n\n"
	    "data: {\"delta\": {\"function_call\": {\"name\": \"f\"}}}\n\n"
	    "data: {\"delta\": {\"partial_json\": \"{\"}}\n\n"
	    "data: {\"delta\": {\"partial_json\": \"\"}}\n\n"
	    "data: {\"delta\": {\"tool_calls\": []}}\n\n"
	    "data: {\"finish_reason\": \"\"}\n\n"
	    "data: {\"finish_reason\": \"tool_calls\"}\n\n";

	memset(&alike, 0, sizeof(alike));
	token_repeat_in_lines(&alike, answer, strlen(answer));
	CU_ASSERT_EQUAL(alike.tokens, 3);
	CU_ASSERT_EQUAL(alike.count, 0);
	CU_ASSERT_EQUAL(alike.ends, 1);
}

static uint32_t
tail(const char *text)
{
	return token_repeat_in_tail(text, strlen(text));
}

static void
non_streaming_response_judged_by_end(void)
{
	CU_ASSERT_EQUAL(tail("{\"response\":\"It is @@@@@@@@@@@@@@@@@@@@@@@@\","
	    "\"done\":true}"), 24);
	CU_ASSERT_EQUAL(tail("{\"choices\":[{\"message\":{\"content\":"
	    "\"GGGGGGGGGGGGGGGGGGGGGGGG\"}}],\"usage\":{}}"), 24);
	CU_ASSERT_EQUAL(tail("{\"response\":\"It is a good answer.\","
	    "\"done\":true}"), 1);
	CU_ASSERT_EQUAL(tail("{\"response\": \"@@@@@@@@@@@@@@@@@@@@@@@@\"}"),
	    24);
	/* Too short, no text at all, and text that starts before the tail. */
	CU_ASSERT_EQUAL(tail("{\"response\":\"yes\",\"done\":true}"), 0);
	CU_ASSERT_EQUAL(tail("{\"models\":[\"a\",\"a\",\"a\",\"a\"]}"), 0);
	CU_ASSERT_EQUAL(tail("!!!!!!!!!!!!!!!!!!!!!!!!\"}}],\"usage\":{}}"),
	    24);
	/* Arrays of numbers: Ollama's context tokens, and an embedding. */
	CU_ASSERT_EQUAL(tail(",7,31,31,31,31,31,31,31,31,31,31,31,31,31,31,31,"
	    "31,31,31,31,31],\"total_duration\":5}"), 0);
	CU_ASSERT_EQUAL(tail("0.1,0.25,0.125,0.5,0.1,0.75],\"usage\":{}}"),
	    0);
	CU_ASSERT_EQUAL(token_repeat_in_tail("", 0), 0);
}

/* Check the run that is reported for a text, with and without streaming. */
static void
check_run(const char *start, const char *token, uint32_t run)
{
	static const char line[] = "{\"response\":\"%\"}\n";
	char text[512];
	int i, at = snprintf(text, sizeof(text), "{\"response\":\"%s", start);

	for (i = 0; i < 30; i++)
		at += snprintf(text + at, sizeof(text) - (size_t)at, "%s%s",
		    token, i == 29 ? "\"}" : "");
	CU_ASSERT_EQUAL(tail(text), run);
	memset(&alike, 0, sizeof(alike));
	say(line, start, 1);
	CU_ASSERT_EQUAL(say(line, token, 30), run);
}

static void
layout_is_not_garbage(void)
{
	static const char *const tokens[] = { " ", "\\n", "\\t", "\\r\\n", "--",
		"=", "#", "0", ")", "AAAA", " |", "null, ", "- a\\n",
		"\xe2\x94\x80", "\\u2500" };
	size_t i;

	for (i = 0; i < sizeof(tokens) / sizeof(tokens[0]); i++)
		check_run("Here", tokens[i], 1);
	check_run("", "\\n", 1);
	check_run("", "#", 30);
	check_run("Here", "G", 30);
}

static const struct suite_test tests[] = {
	{ "padding, code, tables and lists are not garbage",
	    layout_is_not_garbage },
	{ "each server's format is parsed", each_server_format_parsed },
	{ "a line may be longer than the last",
	    a_line_may_be_longer_than_the_last },
	{ "a split token is skipped", split_token_skipped },
	{ "tool calls are counted with any spacing",
	    tool_calls_are_counted_with_any_spacing },
	{ "only tokens are counted", only_tokens_are_counted },
	{ "a non-streaming response is judged by its end",
	    non_streaming_response_judged_by_end },
};

SUITE_MAIN("router-token_repeat", tests)
