/* Test how responses are classified, using the output of real servers. */
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "protocol/outcome.h"
#include "protocol/request_fields.h"
#include "tests/unit/suite.h"

#define OLLAMA "{\"model\":\"m\",\"created_at\":\"2026-12-23T15:43:49Z\","
#define SAYS(text) OLLAMA "\"response\":\"" text "\",\"done\":false}\n"
#define CHUNK(text) "data: {\"choices\":[{\"index\":0,\"delta\":" \
    "{\"content\":\"" text "\"},\"finish_reason\":null}]}\n\n"

static enum ticket_outcome
of_error(int status, const char *body)
{
	return outcome_of_error(status, body, strlen(body));
}

static enum ticket_outcome
of_stream(const char *tail)
{
	return outcome_of_stream(tail, strlen(tail));
}

static void
structured_errors_classified_by_content(void)
{
	CU_ASSERT_EQUAL(of_error(500, "{\"error\":\"option \\\"num_predict\\\""
	    " must be of type integer\"}"), TICKET_ERROR);
	CU_ASSERT_EQUAL(of_error(501, "{\"error\":{\"code\":501,\"message\":"
	    "\"This server does not support embeddings.\"}}\n"),
	    TICKET_UNABLE);
	CU_ASSERT_EQUAL(of_error(503, "{\"object\":\"error\",\"message\":"
	    "\"the queue is full\",\"code\":503}"), TICKET_BUSY);
	CU_ASSERT_EQUAL(of_error(503, "{\"message\":\"no upstream\"}"),
	    TICKET_FAILED);
	CU_ASSERT_EQUAL(of_error(503, "{\"error\":{\"code\":503,\"message\":"
	    "\"Loading model\"}}"), TICKET_BUSY);
	CU_ASSERT_EQUAL(of_error(502, "<html>Bad Gateway</html>"),
	    TICKET_FAILED);
	CU_ASSERT_EQUAL(of_error(500, ""), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_error(500, "{\"error\":\"half of"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_error(500, "{\"error\":null}"), TICKET_FAILED);
}

/* An error may quote the whole request. */
static void
truncated_error_still_recognized(void)
{
	static char body[OUTCOME_BYTES_MAX + 1];

	memset(body, 'a', sizeof(body) - 1);
	memcpy(body, "{\"error\":\"", 10);
	CU_ASSERT_EQUAL(of_error(500, body), TICKET_ERROR);
	body[0] = '[';
	CU_ASSERT_EQUAL(of_error(500, body), TICKET_FAILED);
}

/* Ollama returns these errors if a model's file is missing or corrupt. */
static void
missing_model_file_allows_retry_elsewhere(void)
{
	CU_ASSERT_EQUAL(of_error(400, "{\"error\":\"\\\"tiny\\\" does not "
	    "support generate\"}"), TICKET_ERROR);
	CU_ASSERT_EQUAL(of_error(400, "{\"error\":{\"message\":\"\\\"tiny\\\" "
	    "does not support chat\",\"type\":\"invalid_request_error\"}}"),
	    TICKET_ERROR);
	CU_ASSERT_EQUAL(of_error(404, "{\"error\":\"model 'tiny' not found\"}"),
	    TICKET_UNABLE);
	CU_ASSERT_EQUAL(of_error(400, "{\"error\":\"missing request body\"}"),
	    TICKET_NEUTRAL);
	CU_ASSERT_EQUAL(of_error(400, ""), TICKET_NEUTRAL);
}

static void
end_of_stream_recognized(void)
{
	static char tail[900];

	CU_ASSERT_EQUAL(of_stream(SAYS("a") OLLAMA "\"response\":\"\","
	    "\"done\":true,\"done_reason\":\"stop\",\"eval_count\":3}\n"),
	    TICKET_DONE);
	/* Python puts a space after the colon. */
	CU_ASSERT_EQUAL(of_stream(SAYS("a") "{\"done\": true}\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") "data: [DONE]\n\n"),
	    TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream(SAYS("a") SAYS("b") SAYS("c")),
	    TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") CHUNK("b") CHUNK("c")),
	    TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream(""), TICKET_FAILED);
	/* The last line is longer than the tail that the router keeps. */
	memset(tail, '1', sizeof(tail));
	strcpy(tail + 700, "],\"total_duration\":9,\"eval_count\":2}\n");
	CU_ASSERT_EQUAL(of_stream(tail), TICKET_DONE);
}

static void
mid_stream_errors(void)
{
	CU_ASSERT_EQUAL(of_stream(SAYS("a") "{\"error\":\"an error was "
	    "encountered while running the model: unexpected EOF\"}\n"),
	    TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") "data: {\"error\":{\"code\":500,"
	    "\"message\":\"x\",\"type\":\"server_error\"}}\n\n"
	    "data: [DONE]\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") "data: {\"error\":{\"code\":400,"
	    "\"message\":\"the context is full\"}}\n\n"), TICKET_NEUTRAL);
	/* An error object inside the generated text is not a server error. */
	CU_ASSERT_EQUAL(of_stream(SAYS("{\\\"error\\\":1}") OLLAMA
	    "\"response\":\"\",\"done\":true}\n"), TICKET_DONE);
}

static bool
reached_limit(const char *tail)
{
	return outcome_reached_limit(tail, strlen(tail));
}

static void
token_limit_recognized(void)
{
	CU_ASSERT(reached_limit("\"done_reason\":\"length\"}"));
	CU_ASSERT(reached_limit("\"finish_reason\": \"length\"}"));
	CU_ASSERT(reached_limit("\"stop_reason\":\"max_tokens\"}"));
	CU_ASSERT_FALSE(reached_limit("\"done_reason\":\"stop\"}"));
	CU_ASSERT_FALSE(reached_limit(
	    SAYS("\\\"done_reason\\\":\\\"length\\\"")));
}

/*
 * Each API ends its streams differently, and a final event that contains the
 * whole response can be longer than the tail.
 */
static void
ends_of_agent_api_streams_recognized(void)
{
	CU_ASSERT_EQUAL(of_stream("event: message_stop\ndata: {\"type\":"
	    "\"message_stop\"}\n\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream("ant\"}],\"usage\":{\"input_tokens\":3,"
	    "\"output_tokens\":2,\"total_tokens\":5}}}\n\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream("\"stop\"],\"timings\":{\"prompt_n\":1,"
	    "\"predicted_n\":2}}\n\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream("event: content_block_delta\ndata: {"
	    "\"type\":\"content_block_delta\",\"delta\":{\"text\":"
	    "\"a\"}}\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream("event: error\ndata: {\"type\":\"error\","
	    "\"error\":{\"type\":\"api_error\",\"message\":\"x\"}}\n\n"),
	    TICKET_FAILED);
}

/* Ollama stops such a model without sending the usual final line. */
static void
a_model_that_repeats_itself_is_no_failure(void)
{
	CU_ASSERT_EQUAL(of_stream("\"response\":\" v\",\"done\":false}\n"
	    SAYS(" v") SAYS(" v") SAYS(" v")), TICKET_NEUTRAL);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") CHUNK("a") CHUNK("a")),
	    TICKET_NEUTRAL);
	CU_ASSERT_EQUAL(of_stream(SAYS("a") SAYS("a")), TICKET_FAILED);
}

static void
first_bytes_may_be_error_or_garbage(void)
{
	CU_ASSERT_EQUAL(outcome_of_start(true, "{\"error\":\"x\"}\n", 14),
	    TICKET_ERROR);
	CU_ASSERT_EQUAL(outcome_of_start(false, "data: {\"error\":{}}\n", 19),
	    TICKET_ERROR);
	CU_ASSERT_EQUAL(outcome_of_start(true, " {\"model\"", 9),
	    TICKET_DONE);
	CU_ASSERT_EQUAL(outcome_of_start(true, "<html>", 6), TICKET_FAILED);
	CU_ASSERT_EQUAL(outcome_of_start(false, "<html>", 6), TICKET_DONE);
}

static void
server_message_reduced_to_one_line(void)
{
	static const char deep[] = "data: {\"error\":{\"code\":400,"
	    "\"message\":\"a\\nb\"}}", flat[] = "{\"error\":\"too long for "
	    "it\"}", late[] = SAYS("a") "{\"error\":\"gone\"}\n";
	char message[12];

	outcome_message(deep, strlen(deep), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "a b");
	outcome_message(flat, strlen(flat), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "too long fo");
	outcome_last_message(late, strlen(late), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "gone");
	outcome_message("<html>", 6, message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "");
}

static uint64_t
shape(const char *body)
{
	const struct json_part json = { body, strlen(body) };
	struct json_index index = { 0 };
	uint64_t scanned = fingerprint_of("/api/chat", json, &index);

	CU_ASSERT_EQUAL(fingerprint_of("/api/chat", json,
	    json_index_build(&index, json)), scanned);
	return scanned;
}

static void
similar_requests_have_same_shape(void)
{
	uint64_t plain = shape("{\"model\":\"m\",\"messages\":[{\"role\":"
	    "\"user\",\"content\":\"a\"}],\"options\":{\"seed\":1,"
	    "\"num_ctx\":9}}");

	CU_ASSERT_EQUAL(plain, shape("{\"options\":{\"num_ctx\":9,\"seed\":2},"
	    "\"messages\":[{\"role\":\"user\",\"content\":\"b\"},{\"content\":"
	    "\"c\",\"role\":\"assistant\"}],\"model\":\"m\"}"));
	CU_ASSERT_NOT_EQUAL(plain, shape("{\"model\":\"m\",\"messages\":[{"
	    "\"role\":\"user\",\"content\":\"a\"}],\"options\":{\"seed\":1,"
	    "\"num_ctx\":\"9\"}}"));
	CU_ASSERT_NOT_EQUAL(plain, shape("{\"model\":\"m\",\"messages\":[{"
	    "\"role\":\"user\",\"content\":\"a\",\"images\":[\"iVBO\"]}],"
	    "\"options\":{\"seed\":1,\"num_ctx\":9}}"));
	CU_ASSERT_NOT_EQUAL(plain, shape("{\"model\":\"m\",\"messages\":[{"
	    "\"role\":\"user\",\"content\":[{\"type\":\"image_url\"}]}],"
	    "\"options\":{\"seed\":1,\"num_ctx\":9}}"));
	CU_ASSERT_NOT_EQUAL(shape("{\"input\":\"a\"}"),
	    shape("{\"input\":{\"a\":1}}"));
	CU_ASSERT_NOT_EQUAL(shape("not JSON"), 0);
}

static uint64_t
shape_with_limit(const char *name, const char *value, bool is_option)
{
	char body[96];

	str_setf(body, sizeof(body), "{%s\"%s\":%s%s}",
	    is_option ? "\"options\":{" : "", name, value,
	    is_option ? "}" : "");
	return shape(body);
}

static void
token_limit_counts_by_magnitude(void)
{
	static const char *const names[] = { "num_predict", "n_predict",
		"max_tokens", "max_completion_tokens", "max_output_tokens" };
	static const char *const others[] = { "99", "1000", "-10", "\"1\"",
		"1.5", "1e9" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		uint64_t usual = shape_with_limit(names[i], "100", i == 0);

		CU_ASSERT_EQUAL(usual,
		    shape_with_limit(names[i], "999", i == 0));
		for (size_t j = 0; j < ARRAY_SIZE(others); j++)
			CU_ASSERT_NOT_EQUAL(usual,
			    shape_with_limit(names[i], others[j], i == 0));
	}
	CU_ASSERT_NOT_EQUAL(shape_with_limit("max_tokens", "0", false),
	    shape_with_limit("max_tokens", "1", false));
	CU_ASSERT_NOT_EQUAL(shape_with_limit("num_ctx", "100", true),
	    shape_with_limit("num_ctx", "999", true));
}

static void
text_of_other_endpoints_is_ignored(void)
{
	static const char *const pairs[][2] = {
		{ "{\"query\":\"a\",\"documents\":[\"b\"]}",
		    "{\"query\":\"c\",\"documents\":[\"d\",\"e\"]}" },
		{ "{\"texts\":[\"a\"]}", "{\"texts\":[\"b\"]}" },
		{ "{\"input_prefix\":\"a\",\"input_suffix\":\"b\"}",
		    "{\"input_prefix\":\"c\",\"input_suffix\":\"d\"}" },
		{ "{\"input_extra\":[{\"text\":\"a\"}]}",
		    "{\"input_extra\":[{\"text\":\"b\"}]}" },
		{ "{\"content\":\"a\"}", "{\"content\":\"b\"}" },
		{ "{\"instructions\":\"a\"}", "{\"instructions\":\"b\"}" },
		{ "{\"previous_response_id\":\"resp_1\"}",
		    "{\"previous_response_id\":\"resp_2\"}" },
		{ "{\"prompt\":[1,2]}", "{\"prompt\":[30,4]}" },
	};
	char large[4096];

	for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
		CU_ASSERT_EQUAL(shape(pairs[i][0]), shape(pairs[i][1]));
	CU_ASSERT_NOT_EQUAL(shape("{\"documents\":[\"a\"]}"),
	    shape("{\"documents\":[]}"));
	CU_ASSERT_NOT_EQUAL(shape("{\"prompt\":[1]}"),
	    shape("{\"prompt\":[-1]}"));
	snprintf(large, sizeof(large), "{\"documents\":[\"%4000s\"]}", "a");
	CU_ASSERT_NOT_EQUAL(shape("{\"documents\":[\"a\"]}"), shape(large));
}

static void
spacing_does_not_change_the_outcome(void)
{
	CU_ASSERT_EQUAL(of_stream(CHUNK("a") "data:[DONE]\n\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream("{\"done\" : true}\n"), TICKET_DONE);
	CU_ASSERT_EQUAL(of_stream(CHUNK("a")
	    "data: {\"error\": {\"code\": 400}}\n\n"), TICKET_NEUTRAL);
	CU_ASSERT_EQUAL(of_stream("data: {\"type\": \"error\"}\n\n"
	    "data: [DONE]\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream("{\"reasoning\": \"a\"}\n"
	    "{\"reasoning\": \"a\"}\n{\"reasoning\": \"a\"}\n"),
	    TICKET_NEUTRAL);
}

static void
failure_inside_event(void)
{
	CU_ASSERT_EQUAL(of_stream("data: {\"id\":\"1\",\"error\":{\"code\":502}"
	    "}\n\ndata: {\"usage\":{}}\n\ndata: [DONE]\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream("long\"},\"choices\":[{\"finish_reason\":"
	    "\"error\"}]}\n\ndata: [DONE]\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream("data: {\"type\":\"response.failed\","
	    "\"response\":{\"output_tokens\":1}}\n\n"), TICKET_FAILED);
	CU_ASSERT_EQUAL(of_stream(CHUNK("error") "data: {\"id\":\"1\","
	    "\"error\":null}\n\ndata: [DONE]\n\n"), TICKET_DONE);
}

static void
long_message_truncated(void)
{
	char body[4096], message[8];
	size_t length = (size_t)snprintf(body, sizeof(body),
	    "{\"error\":\"tiny does not support tools: %03000d\"}", 0);
	uint32_t demanded;

	outcome_message(body, length, message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "tiny do");
	CU_ASSERT_EQUAL(decline_parse(400, body, length, &demanded),
	    TICKET_DECLINED_CAPABILITY);
}

#define TOO_LONG	"\"message\":\"the request exceeds the context size\""

static void
error_in_stream_understood(void)
{
	static const char *const streams[] = {
		"data: {\"error\":{" TOO_LONG "}}\n\ndata: [DONE]\n\n",
		"error: {\"code\":400," TOO_LONG "}\n\ndata: [DONE]\n\n",
		"event: error\ndata: {\"type\":\"error\"," TOO_LONG "}\n\n",
		"event: response.failed\ndata: {\"type\":\"response.failed\","
		"\"response\":{\"error\":{" TOO_LONG "}}}\n\n",
	};
	char message[64];
	uint32_t demanded;
	size_t i, length;

	for (i = 0; i < sizeof(streams) / sizeof(streams[0]); i++) {
		length = strlen(streams[i]);
		CU_ASSERT_EQUAL(outcome_of_start(false, streams[i], length),
		    TICKET_ERROR);
		CU_ASSERT_EQUAL(decline_parse(200, streams[i], length,
		    &demanded), TICKET_DECLINED_CONTEXT);
		outcome_last_message(streams[i], length, message,
		    sizeof(message));
		CU_ASSERT_STRING_EQUAL(message,
		    "the request exceeds the context size");
	}
}

static void
ordinary_event_is_no_error(void)
{
	static const char stream[] = "event: message_start\ndata: {\"type\":"
	    "\"message_start\"," TOO_LONG ",\"response\":{\"error\":null}}\n\n";
	char message[64];

	CU_ASSERT_EQUAL(outcome_of_start(false, stream, strlen(stream)),
	    TICKET_DONE);
	outcome_message(stream, strlen(stream), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "");
}

static const struct suite_test tests[] = {
	{ "an error in a stream is understood", error_in_stream_understood },
	{ "an ordinary event is no error", ordinary_event_is_no_error },
	{ "a failure is found inside an ordinary event",
	    failure_inside_event },
	{ "structured errors are classified by their content",
	    structured_errors_classified_by_content },
	{ "a truncated error is still recognized",
	    truncated_error_still_recognized },
	{ "a missing model file allows a retry elsewhere",
	    missing_model_file_allows_retry_elsewhere },
	{ "spacing does not change the outcome",
	    spacing_does_not_change_the_outcome },
	{ "the end of a stream is recognized", end_of_stream_recognized },
	{ "a mid-stream error counts unless the request caused it",
	    mid_stream_errors },
	{ "the ends of agent API streams are recognized",
	    ends_of_agent_api_streams_recognized },
	{ "a model that repeats itself is no failure",
	    a_model_that_repeats_itself_is_no_failure },
	{ "the first bytes may be an error or garbage",
	    first_bytes_may_be_error_or_garbage },
	{ "a server's message is reduced to one line",
	    server_message_reduced_to_one_line },
	{ "similar requests have the same shape",
	    similar_requests_have_same_shape },
	{ "only the magnitude of a token limit changes the shape",
	    token_limit_counts_by_magnitude },
	{ "the text of other endpoints does not change the shape",
	    text_of_other_endpoints_is_ignored },
	{ "a token limit is recognized", token_limit_recognized },
	{ "a long message is truncated", long_message_truncated },
};

SUITE_MAIN("router-outcome", tests)
