/* Test how responses are classified, using the output of real servers. */
#include <stdio.h>
#include <string.h>

#include "router/outcome.h"
#include "router/shape.h"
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
a_server_that_says_what_is_wrong_works(void)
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
a_long_error_is_one_though_its_end_is_cut(void)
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
another_backend_may_have_what_one_lacks(void)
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
a_stream_has_an_end(void)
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
an_error_after_tokens_counts_unless_it_is_the_requests(void)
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

/*
 * Each API ends its streams differently, and a final event that contains the
 * whole response can be longer than the tail.
 */
static void
streams_for_agents_have_ends(void)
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
the_first_bytes_may_be_an_error_or_nonsense(void)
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
the_words_of_the_server_are_one_line(void)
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
	return shape_of("/api/chat", body, strlen(body));
}

static void
requests_of_one_kind_have_one_shape(void)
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

static const struct suite_test tests[] = {
	{ "a server that says what is wrong works",
	    a_server_that_says_what_is_wrong_works },
	{ "a long error is one though its end is cut",
	    a_long_error_is_one_though_its_end_is_cut },
	{ "another backend may have what one lacks",
	    another_backend_may_have_what_one_lacks },
	{ "spacing does not change the outcome",
	    spacing_does_not_change_the_outcome },
	{ "a stream has an end", a_stream_has_an_end },
	{ "an error after tokens counts, unless it is the request's",
	    an_error_after_tokens_counts_unless_it_is_the_requests },
	{ "streams for agents have ends", streams_for_agents_have_ends },
	{ "a model that repeats itself is no failure",
	    a_model_that_repeats_itself_is_no_failure },
	{ "the first bytes may be an error, or nonsense",
	    the_first_bytes_may_be_an_error_or_nonsense },
	{ "the words of the server are one line",
	    the_words_of_the_server_are_one_line },
	{ "requests of one kind have one shape",
	    requests_of_one_kind_have_one_shape },
};

SUITE_MAIN("router-outcome", tests)
