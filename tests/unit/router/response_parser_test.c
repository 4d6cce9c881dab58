/* Test the incremental parsing of backend responses and their token counts. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "http/http_response.h"
#include "protocol/token_count.h"
#include "tests/unit/suite.h"

struct heard {
	int	status;
	long	length;
	char	type[64];
	char	lines[256];
	char	body[256];
	bool	busy, no_backend;
};

static void
on_head(void *context, const struct http_response_head *head)
{
	struct heard *heard = context;

	heard->status = head->status;
	heard->length = (long)head->length;
	heard->busy = head->busy;
	heard->no_backend = head->no_backend;
	snprintf(heard->type, sizeof(heard->type), "%s", head->type);
	snprintf(heard->lines, sizeof(heard->lines), "%.*s",
	    (int)head->lines_bytes, head->lines_bytes > 0 ? head->lines : "");
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct heard *heard = context;

	strncat(heard->body, bytes, length);
}

/*
 * Feed text in pieces, followed by EOF if end is set.  Returns the reader's
 * result, or 2 if the response is complete and the connection is reusable.
 */
static int
hear(const char *text, size_t piece, bool end, struct heard *heard)
{
	static const struct http_response_events events = { on_head, on_part };
	size_t at, count, length = strlen(text);
	struct http_response reader;
	int result = 0;

	memset(heard, 0, sizeof(*heard));
	reader = (struct http_response){ .events = &events };
	http_response_reset(&reader, heard);
	for (at = 0; result == 0 && at < length; at += count) {
		count = length - at < piece ? length - at : piece;
		result = http_response_feed(&reader, text + at, count);
	}
	if (result == 0 && end)
		result = http_response_finish(&reader);
	if (result == 1 && reader.keep)
		result = 2;
	http_response_free(&reader);
	return result;
}

static void
responses_parsed_in_pieces(void)
{
	static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n"
	    "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\n"
	    "X-A: b\r\nConnection: keep-alive\r\nDrover-Busy: down\r\n"
	    "Transfer-Encoding: chunked\r\n\r\n"
	    "3\r\nabc\r\n4\r\ndefg\r\n0\r\n\r\n";
	struct heard heard;
	size_t piece;

	for (piece = 1; piece < sizeof(text); piece++) {
		CU_ASSERT_EQUAL(hear(text, piece, false, &heard), 2);
		CU_ASSERT_EQUAL(heard.status, 200);
		CU_ASSERT_EQUAL(heard.length, -1);
		CU_ASSERT(heard.busy && heard.no_backend);
		CU_ASSERT_STRING_EQUAL(heard.type, "application/x-ndjson");
		CU_ASSERT_STRING_EQUAL(heard.lines, "Content-Type: "
		    "application/x-ndjson\r\nX-A: b\r\n");
		CU_ASSERT_STRING_EQUAL(heard.body, "abcdefg");
	}
}

/* See RFC 9110, 7.6.1.  Connection may follow the headers that it names. */
static void
connection_headers_not_forwarded(void)
{
	static const char text[] = "HTTP/1.1 200 OK\r\nX-Hop: 1\r\nX-End: 1\r\n"
	    "Connection: keep-alive, x-hop\r\nX-Hops: 1\r\nX-Next: 1\r\n"
	    "connection: X-Next ,Content-Type\r\nContent-Type: a/b\r\n"
	    "Content-Length: 0\r\n\r\n";
	struct heard heard;
	size_t piece;

	for (piece = 1; piece < sizeof(text); piece++) {
		CU_ASSERT_EQUAL(hear(text, piece, false, &heard), 2);
		CU_ASSERT_STRING_EQUAL(heard.lines,
		    "X-End: 1\r\nX-Hops: 1\r\n");
	}
}

static void
completion_distinguished_from_truncation(void)
{
	struct heard heard;

	CU_ASSERT_EQUAL(hear("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nabc",
	    9, false, &heard), 2);
	CU_ASSERT_EQUAL(heard.length, 3);
	CU_ASSERT_EQUAL(hear("HTTP/1.1 200 OK\r\n\r\nabc", 9, true, &heard),
	    1);
	CU_ASSERT_EQUAL(hear("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nab",
	    9, true, &heard), -EPIPE);
	CU_ASSERT_EQUAL(hear("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked"
	    "\r\n\r\n3\r\nabc\r\n", 9, true, &heard), -EPIPE);
	CU_ASSERT_EQUAL(hear("SSH-2.0-x\r\n", 9, false, &heard), -EBADMSG);
	CU_ASSERT_EQUAL(hear("HTTP/1.1 101 Up\r\nUpgrade: x\r\n\r\n", 99,
	    false, &heard), -EBADMSG);
	/* Extra bytes after a response make the connection unusable. */
	CU_ASSERT_EQUAL(hear("HTTP/1.1 204 No\r\n\r\nHTTP/1.1 200 OK\r\n",
	    99, false, &heard), 1);
}

static struct tokens
read_counts(const char *response, size_t length)
{
	struct token_meter meter = { 0 };

	token_meter_scan(&meter, response, length);
	return token_meter_reported(&meter);
}

static void
token_counts_parsed(void)
{
	static const char ollama[] = "{\"response\":\"\\\"eval_count\\\":9\","
	    "\"context\":[1],\"prompt_eval_count\":26,\"eval_count\":298}\n",
	    openai[] = "data: {\"usage\":{\"prompt_tokens\": 7,"
	    "\"completion_tokens\": 11,\"total_tokens\":18}}\n\n"
	    "data: [DONE]\n\n",
	    llama[] = "data: {\"choices\":[],\"timings\":{\"cache_n\":900,"
	    "\"prompt_n\":7,\"prompt_ms\":0.7,\"predicted_n\":4,"
	    "\"predicted_ms\":0.5}}\n\ndata: [DONE]\n\n";
	static const char responses[] = "event: response.completed\ndata: "
	    "{\"response\":{\"usage\":{\"input_tokens\":7,"
	    "\"input_tokens_details\":{\"cached_tokens\":2},"
	    "\"output_tokens\":11}},\"type\":\"response.completed\"}\n\n",
	    messages[] = "{\"usage\":{\"cache_read_input_tokens\":16,"
	    "\"input_tokens\":1,\"output_tokens\":4}}";
	struct tokens said = read_counts(ollama, strlen(ollama));

	CU_ASSERT_EQUAL(said.prompt, 26);
	CU_ASSERT_EQUAL(said.generated, 298);
	said = read_counts(openai, strlen(openai));
	CU_ASSERT_EQUAL(said.prompt, 7);
	CU_ASSERT_EQUAL(said.generated, 11);
	said = read_counts(llama, strlen(llama));
	CU_ASSERT_EQUAL(said.prompt, 907);
	CU_ASSERT_EQUAL(said.generated, 4);
	said = read_counts(responses, strlen(responses));
	CU_ASSERT_EQUAL(said.prompt, 7);
	CU_ASSERT_EQUAL(said.generated, 11);
	said = read_counts(messages, strlen(messages));
	CU_ASSERT_EQUAL(said.prompt, 17);
	CU_ASSERT_EQUAL(said.generated, 4);
	said = read_counts("{}", 2);
	CU_ASSERT_EQUAL(said.prompt + said.generated, 0);
}

static void
prompt_speed_parsed(void)
{
	static const char ollama[] = "{\"done\":true,"
	    "\"prompt_eval_count\":600,"
	    "\"prompt_eval_duration\":2400000000,\"eval_count\":2}\n",
	    llama[] = "data: {\"timings\":{\"prompt_n\":64,"
	    "\"prompt_ms\":250.5,\"prompt_per_second\":255.48}}\n\n",
	    cached[] = "{\"timings\":{\"cache_n\":900,\"prompt_n\":1,"
	    "\"prompt_ms\":25.1,\"prompt_per_second\":39.8}}";

	CU_ASSERT_DOUBLE_EQUAL(read_counts(ollama,
	    strlen(ollama)).prompt_speed, 250, 0.1);
	CU_ASSERT_EQUAL(read_counts(llama, strlen(llama)).prompt_speed,
	    255);
	CU_ASSERT_EQUAL(read_counts(cached,
	    strlen(cached)).prompt_speed, 0);
	CU_ASSERT_EQUAL(read_counts("{}", 2).prompt_speed, 0);
}

/* Content-Length describes a body that is not sent. */
static void
response_to_head_has_no_body(void)
{
	static const char text[] = "HTTP/1.1 404 Not Found\r\n"
	    "Content-Length: 9\r\n\r\n";
	static const struct http_response_events events = { on_head, on_part };
	struct http_response reader;
	struct heard heard = { 0 };

	reader = (struct http_response){ .events = &events };
	http_response_reset(&reader, &heard);
	reader.bare = true;
	CU_ASSERT_EQUAL(http_response_feed(&reader, text, strlen(text)), 1);
	CU_ASSERT_EQUAL(heard.status, 404);
	CU_ASSERT(reader.keep);
	http_response_free(&reader);
}

/* Check whether the connection is reusable after a response with a header. */
static bool
is_reusable(const char *header)
{
	struct heard heard = { 0 };
	char text[256];

	snprintf(text, sizeof(text),
	    "HTTP/1.1 200 OK\r\n%s\r\nContent-Length: 0\r\n\r\n", header);
	return hear(text, 3, false, &heard) == 2;
}

static void
connection_that_holds_thread_not_reused(void)
{
	CU_ASSERT_FALSE(is_reusable("Keep-Alive: timeout=5, max=100"));
	/* These are Apache, Node.js, and a proxy in front of llama-server. */
	CU_ASSERT(is_reusable("Keep-Alive: timeout=5, max=100\r\n"
	    "Connection: Keep-Alive"));
	CU_ASSERT(is_reusable("Keep-Alive: timeout=5"));
	CU_ASSERT(is_reusable("Server: llama.cpp"));
}

static const struct suite_test tests[] = {
	{ "a connection that holds a thread is not reused",
	    connection_that_holds_thread_not_reused },
	{ "responses are parsed in pieces", responses_parsed_in_pieces },
	{ "connection headers are not forwarded",
	    connection_headers_not_forwarded },
	{ "completion is distinguished from truncation",
	    completion_distinguished_from_truncation },
	{ "a response to HEAD has no body", response_to_head_has_no_body },
	{ "token counts are parsed", token_counts_parsed },
	{ "prompt speed is parsed", prompt_speed_parsed },
};

SUITE_MAIN("router-response_parser", tests)
