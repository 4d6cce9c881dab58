/*
 * Test that the router requests usage data from Ollama and removes it from the
 * response again.  process-router-answers checks with real servers that the
 * client sees no difference.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "indexed.h"
#include "patched.h"
#include "protocol/token_count.h"

#define PLAIN	"{\"choices\":[{\"text\":\"a \\\"usage\\\":{}\"}]," \
	"\"model\":\"m\"}"
#define ZERO	"{\"choices\":[{\"text\":\"a\"}],\"model\":\"m\"," \
	"\"usage\":{\"prompt_tokens\":0}}"
#define LAST	"{\"choices\":[],\"usage\":{\"prompt_tokens\":6}}"
#define EVENT(json)	"data: " json "\n\n"

/* Return the request body as the server would receive it. */
static const char *
asked(const char *body)
{
	struct json_patch patch = { .text = NULL };
	bool changed = usage_request(indexed(body), &patch);

	return patched(body, changed, &patch);
}

static void
usage_requested_for_streams(void)
{
	static const char *const requests[][2] = {
		{ " {\"stream\":true, \"seed\":1.50}",
		  " {\"stream_options\":{\"include_usage\":true},"
		  "\"stream\":true, \"seed\":1.50}" },
		{ "{\"stream\":true,\"stream_options\":null,\"n\":1}",
		  "{\"stream\":true,\"stream_options\":"
		  "{\"include_usage\":true},\"n\":1}" },
		{ "{\"stream_options\": { },\"stream\":true}",
		  "{\"stream_options\": {\"include_usage\":true },"
		  "\"stream\":true}" },
		{ "{\"stream_options\":{\"a\":1},\"stream\":true}",
		  "{\"stream_options\":{\"include_usage\":true,\"a\":1},"
		  "\"stream\":true}" },
		{ "{\"stream\":true,\"stream_options\":"
		  "{\"include_usage\":false}}",
		  "{\"stream\":true,\"stream_options\":"
		  "{\"include_usage\":true}}" },
	};
	size_t i;

	for (i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
		CU_ASSERT_STRING_EQUAL(asked(requests[i][0]),
		    requests[i][1]);
}

static void
other_requests_unchanged(void)
{
	static const char *const requests[] = {
		"{\"prompt\":\"a\"}", "{\"stream\":false}",
		"{\"stream\":\"true\"}", "{\"stream\":true", "[]", "",
		"{\"stream\":true,\"stream_options\":"
		"{\"include_usage\":true}}",
		"{\"stream\":true,\"stream_options\":"
		"{\"include_usage\":\"no\"}}",
		"{\"stream\":true,\"stream_options\":7}",
		"{\"stream\":true,\"stream_options\":null,"
		"\"stream_options\":{}}",
	};
	size_t i;

	for (i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
		CU_ASSERT_PTR_EQUAL(asked(requests[i]), requests[i]);
}

/* Return the client's output for a response that arrives in pieces. */
static const char *
given(const char *answer, size_t piece)
{
	struct usage_filter filter = { 0 };
	size_t at, length, said, used = 0, left = strlen(answer);
	static char text[1024];
	const char *part;

	for (at = 0; left > 0; at += length, left -= length) {
		length = left < piece ? left : piece;
		said = length;
		part = usage_remove(&filter, answer + at, &said);
		CU_ASSERT_PTR_NOT_NULL_FATAL(part);
		memcpy(text + used, part, said);
		used += said;
	}
	part = usage_rest(&filter, &length);
	CU_ASSERT_PTR_NOT_NULL_FATAL(part);
	memcpy(text + used, part, length);
	text[used + length] = '\0';
	usage_free(&filter);
	return text;
}

static void
client_gets_usage_only_if_it_asked(void)
{
	static const char answer[] = EVENT(PLAIN) EVENT(ZERO)
	    "data: {\"usage\":{},\"choices\":[1]}\r\n\r\n"
	    EVENT(LAST) EVENT("[DONE]") "data: " LAST "\r\n\r\n: end",
	    wanted[] = EVENT(PLAIN)
	    EVENT("{\"choices\":[{\"text\":\"a\"}],\"model\":\"m\"}")
	    "data: {\"choices\":[1]}\r\n\r\n" EVENT("[DONE]") ": end";
	size_t piece;

	for (piece = 1; piece <= sizeof(answer); piece++)
		CU_ASSERT_STRING_EQUAL(given(answer, piece), wanted);
}

/* SGLang sends its extensions in an event without choices. */
static void
event_with_null_usage_kept(void)
{
	static const char response[] =
	    EVENT("{\"choices\":[],\"usage\":null,\"sglext\":{\"a\":1}}")
	    EVENT(LAST) EVENT("[DONE]");

	CU_ASSERT_STRING_EQUAL(given(response, sizeof(response)),
	    EVENT("{\"choices\":[],\"sglext\":{\"a\":1}}") EVENT("[DONE]"));
}

/* An event without usage data is passed on without copying. */
static void
tokens_forwarded_without_copying(void)
{
	static const char token[] = EVENT(PLAIN);
	struct usage_filter filter = { 0 };
	size_t length = sizeof(token) - 1;

	CU_ASSERT_PTR_EQUAL(usage_remove(&filter, token, &length), token);
	CU_ASSERT_EQUAL(length, sizeof(token) - 1);
	CU_ASSERT_PTR_NULL(filter.output.bytes);
	usage_free(&filter);
}

/* A server must not be able to make the router buffer unlimited data. */
static void
unterminated_line_not_buffered(void)
{
	static char part[USAGE_LINE_BYTES_MAX];
	struct usage_filter filter = { 0 };
	size_t length, all = 0;
	int i;

	memset(part, 'a', sizeof(part));
	for (i = 0; i < 8; i++) {
		length = sizeof(part);
		CU_ASSERT_PTR_NOT_NULL(usage_remove(&filter, part, &length));
		all += length;
	}
	CU_ASSERT_EQUAL(all, 8 * sizeof(part));
	length = 1;
	(void)usage_remove(&filter, "\n", &length);
	length = sizeof(EVENT(LAST)) - 1;
	(void)usage_remove(&filter, EVENT(LAST), &length);
	CU_ASSERT_EQUAL(length, 0);
	usage_free(&filter);
}

static const struct suite_test tests[] = {
	{ "usage is requested for streams", usage_requested_for_streams },
	{ "other requests are unchanged", other_requests_unchanged },
	{ "the client gets usage only if it asked",
	    client_gets_usage_only_if_it_asked },
	{ "an event with null usage is kept", event_with_null_usage_kept },
	{ "tokens are forwarded without copying",
	    tokens_forwarded_without_copying },
	{ "an unterminated line is not buffered",
	    unterminated_line_not_buffered },
};

SUITE_MAIN("router-usage_filter", tests)
