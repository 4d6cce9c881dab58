/* Test the records that the reader makes of undisturbed exchanges. */
#include <math.h>
#include <stdlib.h>

#include "lib/util.h"
#include "tests/unit/capture/tap.h"
#include "tests/unit/suite.h"

#define DELTA(text)	"data: {\"choices\":[{\"index\":0,\"delta\":"	\
			"{\"content\":\"" text "\"},"			\
			"\"finish_reason\":null}]}\n\n"
#define STOP		"data: {\"choices\":[{\"index\":0,\"delta\":{}," \
			"\"finish_reason\":\"stop\"}]}\n\n"
#define ERROR(text)	"{\"error\":\"" text "\"}"
#define CRASH		"llama runner process has terminated: signal: killed"
#define KEY		"sk-proj-Zq81Lw0pXe5Tn3Vb7Ky2Hd9Rf4Ms6Ja"

static struct tap tap;
static struct tap_link peer;

static void
start(const char *path, const char *body)
{
	tap_close(&tap);
	tap_open(&tap);
	peer = tap_connect(&tap, 40000);
	tap_send(&peer, TAP_CLIENT, tap_request(path, "", body));
}

static void
stream(const char *text)
{
	tap_send(&peer, TAP_SERVER, tap_chunk(text));
}

static void
respond(int status, const char *type, const char *body)
{
	tap_send(&peer, TAP_SERVER, tap_response(status, type, body));
}

static void
start_stream(void)
{
	start("/api/chat", TAP_CHAT);
	tap_send(&peer, TAP_SERVER, TAP_LINES);
	stream(TAP_TOKEN("a"));
	stream(TAP_TOKEN("b"));
}

static void
expect(enum report_outcome result, int status)
{
	CU_ASSERT_EQUAL_FATAL(tap.ended_count, 1);
	CU_ASSERT_EQUAL(tap_last(&tap)->result, result);
	CU_ASSERT_EQUAL(tap_last(&tap)->status, status);
}

static void
a_stream_is_listed_and_measured(void)
{
	const struct request_report *running = tap.running, *ended = tap.ended;

	start("/api/chat?token=hunter2", TAP_CHAT);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL_FATAL(tap.running_count, 1);
	CU_ASSERT_STRING_EQUAL(running->model, "tiny");
	CU_ASSERT_STRING_EQUAL(running->client, "192.0.2.7");
	CU_ASSERT_STRING_EQUAL(running->program, "editor");
	CU_ASSERT(running->is_streamed && running->status == 0);
	CU_ASSERT(isnan(running->first_token_ms));
	tap_send(&peer, TAP_SERVER, TAP_LINES);
	stream(TAP_TOKEN("a"));
	tap_wait(&tap, 250);
	stream(TAP_TOKEN("b"));
	tap_wait(&tap, 250);
	stream(TAP_TOKEN("c"));
	stream(TAP_TOKEN("d"));
	tap_wait(&tap, 500);
	CU_ASSERT_EQUAL(running->output_tokens, 4);
	CU_ASSERT_DOUBLE_EQUAL(running->speed, 6, 1e-6);
	stream(TAP_DONE);
	stream("");
	expect(REPORT_SERVED, 200);
	CU_ASSERT_EQUAL(ended->id, running->id);
	CU_ASSERT_STRING_EQUAL(report_get_path(ended), "/api/chat");
	CU_ASSERT_EQUAL(ended->first_token_ms, 1000);
	CU_ASSERT_EQUAL(ended->duration_ms, 2000);
	CU_ASSERT_EQUAL(ended->prompt_tokens, 21);
	/* The server reports only three tokens, which give no speed. */
	CU_ASSERT(ended->generation_ms == 600 && isnan(ended->speed));
	CU_ASSERT(ended->is_complete && !ended->is_estimated);
	CU_ASSERT_EQUAL(tap_wait(&tap, 1000), -1);
	CU_ASSERT_EQUAL(tap.running_count, 0);
}

static void
a_stream_without_usage_is_estimated(void)
{
	start("/v1/chat/completions", TAP_CHAT);
	tap_send(&peer, TAP_SERVER, TAP_EVENTS);
	stream(DELTA("a") DELTA("b") STOP "data: [DONE]\n\n");
	stream("");
	expect(REPORT_SERVED, 200);
	CU_ASSERT_EQUAL(tap.ended->output_tokens, 2);
	CU_ASSERT(tap.ended->is_estimated);
}

static void
a_client_that_leaves_has_cancelled(void)
{
	start_stream();
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_CANCELLED, 200);
	CU_ASSERT_EQUAL(tap.ended->output_tokens, 2);

	/* Ollama responds to the departure with an error. */
	start("/api/chat", TAP_CHAT);
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	respond(500, TAP_JSON, ERROR("context canceled"));
	expect(REPORT_CANCELLED, 500);
	CU_ASSERT(tap.ended->prompt_tokens > 0 && tap.ended->is_estimated);
	CU_ASSERT_FALSE(tap.ended->has_server_error);

	/* A server that hangs does not respond at all. */
	start("/api/chat", TAP_CHAT);
	tap_wait(&tap, 30000);
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	CU_ASSERT_EQUAL(tap_wait(&tap, 2000), -1);
	expect(REPORT_CANCELLED, 0);
	CU_ASSERT_EQUAL(tap.ended->duration_ms, 30000);
}

static void
a_client_may_leave_after_the_last_line(void)
{
	start_stream();
	stream(TAP_DONE);
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	expect(REPORT_SERVED, 200);

	start("/v1/messages", TAP_CHAT);
	tap_send(&peer, TAP_SERVER, TAP_EVENTS);
	stream("event: message_stop\ndata: {\"type\":\"message_stop\"}\n\n");
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_SERVED, 200);

	start_stream();
	stream(ERROR(CRASH) "\n");
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_FAILED, 200);

	start("/api/chat", TAP_CHAT);
	tap_send(&peer, TAP_SERVER,
	    "HTTP/1.1 500 Error\r\nContent-Length: 20\r\n\r\n");
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_FAILED, 500);
}

static void
a_half_closed_client_is_served_if_it_receives(void)
{
	const char *text = tap_response(200, TAP_JSON, TAP_DONE);

	start("/api/chat", TAP_CHAT);
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	tap_send(&peer, TAP_SERVER, text);
	expect(REPORT_SERVED, 200);

	start_stream();
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	text = tap_chunk(TAP_DONE);
	tap_show(&peer, tap_prepare(&peer, TAP_SERVER, text, strlen(text), 0));
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_CANCELLED, 200);

	/* docker-proxy still acknowledges the bytes for a client that left. */
	start_stream();
	tap_signal(&peer, TAP_CLIENT, TH_FIN);
	stream(ERROR("context canceled") "\n");
	stream("");
	expect(REPORT_CANCELLED, 200);
}

static void
a_server_that_breaks_off_has_failed(void)
{
	start_stream();
	stream(ERROR(CRASH) "\n");
	stream("");
	expect(REPORT_FAILED, 200);
	CU_ASSERT(tap.ended->has_server_error && tap.ended->error != NULL);
	CU_ASSERT_PTR_NOT_NULL(strstr(tap.ended->quotation, "terminated"));

	start_stream();
	stream("");
	expect(REPORT_FAILED, 200);
	CU_ASSERT_FALSE(tap.ended->has_server_error);

	start_stream();
	tap_signal(&peer, TAP_SERVER, TH_FIN);
	expect(REPORT_FAILED, 200);

	start("/api/chat", TAP_CHAT);
	tap_signal(&peer, TAP_SERVER, TH_RST);
	expect(REPORT_FAILED, 0);

	start("/api/chat", TAP_CHAT);
	respond(500, TAP_JSON, ERROR(CRASH));
	expect(REPORT_FAILED, 500);
	CU_ASSERT_STRING_EQUAL(tap.ended->quotation, CRASH);

	start("http://gpu:11434/api/%63hat", TAP_CHAT);
	respond(503, TAP_JSON, ERROR("server busy, please try again"));
	expect(REPORT_FAILED, 503);
	CU_ASSERT_FALSE(tap.ended->has_server_error);
}

static void
invalid_json_is_the_error_of_the_client(void)
{
	static const char *const bodies[] = { "", "'{model:tiny}'",
		"{\"model\":\"tiny\",}", "{\"model\":\"tiny\",\"n\":1x}" };

	for (size_t i = 0; i < ARRAY_SIZE(bodies); i++) {
		start("/v1/chat/completions", bodies[i]);
		respond(500, TAP_JSON, "{\"error\":{\"code\":500,\"message\":"
		    "\"[json.exception.parse_error.101] parse error\"}}");
		expect(REPORT_CLIENT_ERROR, 500);
	}
	CU_ASSERT_STRING_EQUAL(tap.ended->model, "tiny");
}

static void
wrong_paths_differ_from_missing_models(void)
{
	static const struct {
		const char	*path, *body, *error;
		int		 wrong;		/* or -1 without a record */
	} cases[] = {
		{ "/api/chat", TAP_CHAT, ERROR("model 'tiny' not found"), 0 },
		{ "/api/chat", "{\"model\":\"<model>\"}",
		    ERROR("model '\\u003cmodel\\u003e' not found"), 0 },
		{ "/chat/completions", TAP_CHAT, "404 page not found", 1 },
		{ "/ollama/api/chat", TAP_CHAT, "404 page not found", 1 },
		{ "/api/chat", TAP_CHAT, "{\"detail\":\"Not Found\"}", 1 },
		{ "/api/show", TAP_CHAT, ERROR("model 'tiny' not found"), -1 },
		{ "/cgi-bin/login", "user=admin", "404 page not found", -1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		start(cases[i].path, cases[i].body);
		respond(404, TAP_JSON, cases[i].error);
		CU_ASSERT_EQUAL(tap.ended_count, cases[i].wrong >= 0);
		if (cases[i].wrong < 0)
			continue;
		expect(REPORT_CLIENT_ERROR, 404);
		CU_ASSERT_EQUAL(tap.ended->is_wrong_path, cases[i].wrong);
		CU_ASSERT_STRING_EQUAL(report_get_path(tap.ended),
		    cases[i].path);
	}
	tap_send(&peer, TAP_CLIENT, "GET /api/tags HTTP/1.1\r\nHost: a\r\n\r\n"
	    "GET /v1/api/tags HTTP/1.1\r\nHost: a\r\n\r\n");
	respond(200, TAP_JSON, "{\"models\":[]}");
	respond(404, "text/plain", "404 page not found");
	expect(REPORT_CLIENT_ERROR, 404);
	CU_ASSERT_STRING_EQUAL(report_get_path(tap.ended), "/v1/api/tags");
}

static void
expect_absent(const char *text)
{
	CU_ASSERT_EQUAL(tap.ended_count, 1);
	CU_ASSERT_PTR_NULL(memmem(&tap, sizeof(tap), text, strlen(text)));
}

static void
records_have_no_data_of_the_client(void)
{
	start("/api/chat?key=wombatlantern", TAP_CHAT);
	respond(400, TAP_JSON, ERROR("invalid quinceharbour in wombatlantern"));
	CU_ASSERT_STRING_EQUAL(tap.ended->quotation, "invalid [...]");
	expect_absent("wombatlantern");
	expect_absent("alice");

	start_stream();
	stream(ERROR("failed at ottermeadow") "\n");
	stream("");
	expect_absent("ottermeadow");

	start("/api/chat", "{\"model\":\"" KEY "\",\"prompt\":\"x\"}");
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 1);
	respond(404, TAP_JSON, ERROR("model '" KEY "' not found"));
	expect_absent("Zq81Lw0p");

	start("/api/show", TAP_CHAT);
	respond(200, TAP_JSON, "{}");
	tap_send(&peer, TAP_CLIENT, tap_request("/v1/responses",
	    "Content-Encoding: zstd\r\n", "\x28\xb5\x2f\xfd"));
	respond(400, TAP_JSON, ERROR("unknown input type: quinceharbour"));
	expect_absent("quinceharbour");

	start("/" KEY "/api/chat", TAP_CHAT);
	respond(404, "text/plain", "404 page not found");
	expect_absent("Zq81Lw0p");
}

static void
own_requests_and_loads_have_no_record(void)
{
	static const char *const marks[][2] = { { "/api/chat?drover", "" },
		{ "/api/chat", "Drover-Routed: 1\r\n" },
		{ "/api/chat", "Drover-Intercepted: n1\r\n" },
		{ "/api/chat", "User-Agent: drover/1.0\r\n" },
		{ "/api/pull", "" } };

	start("/api/generate", "{\"model\":\"tiny\",\"keep_alive\":0}");
	respond(200, TAP_JSON, "{\"done\":true,\"done_reason\":\"unload\"}");
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
		tap_send(&peer, TAP_CLIENT, tap_request(marks[i][0],
		    marks[i][1], TAP_CHAT));
		tap_wait(&tap, 1000);
		CU_ASSERT_EQUAL(tap.running_count, 0);
		respond(200, TAP_JSON, TAP_DONE);
	}
	CU_ASSERT_EQUAL(tap.ended_count, 0);
	tap_send(&peer, TAP_CLIENT, tap_request("/api/generate",
	    "X-Forwarded-For: 198.51.100.4, 10.0.0.1\r\n",
	    "{\"model\":\"tiny\"}"));
	respond(500, TAP_JSON, ERROR(CRASH));
	expect(REPORT_FAILED, 500);
	CU_ASSERT_STRING_EQUAL(tap.ended->client, "198.51.100.4");
}

static void
a_large_body_keeps_its_model(void)
{
	const size_t size = (size_t)5 << 20;
	char *body = malloc(size + 100), *end;

	CU_ASSERT_PTR_NOT_NULL_FATAL(body);
	end = stpcpy(body, "{\"images\":[\"");
	memset(end, 'A', size);
	stpcpy(end + size, "\"],\"prompt\":\"x\",\"model\":\"tiny\"}");
	start("/api/generate", body);
	free(body);
	respond(200, TAP_JSON, TAP_DONE);
	expect(REPORT_SERVED, 200);
	CU_ASSERT_STRING_EQUAL(tap.ended->model, "tiny");
}

static void
options_are_known_from_the_start(void)
{
	static const struct {
		const char	*path, *members;
		double		 tokens, context;
		bool		 has_tools;
	} cases[] = {
		{ "/api/chat", "\"options\":{\"num_predict\":7,\"num_ctx\":"
		    "8192},\"tools\":[{}]", 7, 8192, true },
		{ "/api/generate", "\"options\":{\"num_predict\":-1,"
		    "\"num_ctx\":\"x\"},\"tools\":[]", 0, 0, false },
		{ "/v1/chat/completions", "\"max_completion_tokens\":8,"
		    "\"options\":{\"num_ctx\":8192}", 8, 0, false },
		{ "/v1/messages", "\"max_tokens\":9,\"tools\":[{}]", 9, 0,
		    true },
		{ "/v1/responses", "\"max_output_tokens\":10", 10, 0, false },
		{ "/completion", "\"n_predict\":11", 11, 0, false },
	};
	const struct request_report *const both[] = { tap.running, tap.ended };
	char body[256];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		str_setf(body, sizeof(body), "{\"model\":\"tiny\",\"prompt\":"
		    "\"Hello there\",%s}", cases[i].members);
		start(cases[i].path, body);
		tap_wait(&tap, 1000);
		CU_ASSERT_EQUAL_FATAL(tap.running_count, 1);
		CU_ASSERT(tap.running->prompt_tokens > 0);
		CU_ASSERT(tap.running->is_estimated);
		CU_ASSERT_FALSE(tap.running->is_empty);
		respond(500, TAP_JSON, ERROR(CRASH));
		for (size_t j = 0; j < ARRAY_SIZE(both); j++) {
			CU_ASSERT_EQUAL(both[j]->asked.tokens, cases[i].tokens);
			CU_ASSERT_EQUAL(both[j]->asked.context,
			    cases[i].context);
			CU_ASSERT_EQUAL(both[j]->asked.has_tools,
			    cases[i].has_tools);
			CU_ASSERT_EQUAL(both[j]->finish, REPORT_FINISH_UNKNOWN);
		}
	}
}

/* In these responses, an apostrophe stands for a quotation mark. */
#define CHAT(message, reason)	"{'message':{'role':'assistant'," message \
				"},'done':true,'done_reason':'" reason "'}"
#define CHOICE(message, reason)	"{'choices':[{'message':{" message "},"	\
				"'finish_reason':'" reason "'}]}"
#define BLOCK(block, reason)	"{'type':'message','content':[{" block	\
				"}],'stop_reason':'" reason "'}"
#define ITEM(item, rest)	"{'output':[{'type':'reasoning','summary':" \
				"[{'type':'summary_text','text':'Hm'}]},{" \
				item "}],'usage':{'input_tokens':4," rest "}"
#define OUTPUT(text)		"'type':'message','content':[{'type':"	\
				"'output_text','text':'" text "'}]"
#define ANSWER(path, text, FINISH, is_empty)				\
	{ path, text, REPORT_FINISH_##FINISH, is_empty }

static const struct answer_case {
	const char		*path, *text;
	enum report_finish	 finish;
	bool			 is_empty;
} answers[] = {
	ANSWER("/api/chat", CHAT("'content':'ottermeadow'", "stop"), STOP,
	    false),
	ANSWER("/api/chat", CHAT("'content':'','thinking':'Hm'", "length"),
	    LIMIT, true),
	ANSWER("/api/chat", CHAT("'content':'','tool_calls':[{}]", "stop"),
	    TOOL, false),
	ANSWER("/api/chat", CHAT("'content':'\\'done_reason\\':\\'length\\''",
	    "stop"), STOP, false),
	ANSWER("/api/generate", "{'response':'','done_reason':'stop'}", STOP,
	    true),
	ANSWER("/v1/chat/completions", CHOICE("'content': 'a','tool_calls':[]",
	    "stop"), STOP, false),
	ANSWER("/v1/chat/completions", CHOICE("'content':null,"
	    "'reasoning_content':'Hm'", "length"), LIMIT, true),
	ANSWER("/v1/chat/completions", CHOICE("'tool_calls':[{}]",
	    "tool_calls"), TOOL, false),
	ANSWER("/v1/chat/completions", CHOICE("'tool_calls':[{}]", "length"),
	    LIMIT, false),
	ANSWER("/v1/chat/completions", CHOICE("'content':'a'",
	    "content_filter"), UNKNOWN, false),
	ANSWER("/v1/messages", BLOCK("'type':'text','text':'a'", "end_turn"),
	    STOP, false),
	ANSWER("/v1/messages", BLOCK("'type':'thinking','thinking':'Hm'",
	    "max_tokens"), LIMIT, true),
	ANSWER("/v1/messages", BLOCK("'type':'tool_use'", "tool_use"), TOOL,
	    false),
	ANSWER("/v1/responses", ITEM(OUTPUT("a"), "'output_tokens':2}"),
	    UNKNOWN, false),
	ANSWER("/v1/responses", ITEM(OUTPUT(""), "'output_tokens':5}"), LIMIT,
	    true),
	ANSWER("/v1/responses", ITEM(OUTPUT("a"), "'output_tokens':2},"
	    "'incomplete_details':{'reason':'max_output_tokens'}"), LIMIT,
	    false),
	ANSWER("/v1/responses", ITEM("'type':'function_call','call_id':'c'",
	    "'output_tokens':2}"), TOOL, false),
	ANSWER("/completion", "{'content':'a','stop_type':'limit'}", LIMIT,
	    false),
	ANSWER("/completion", "{'content':'','stop_type':'eos'}", STOP, true),
	ANSWER("/api/embed", "{'embeddings':[[0.5]]}", UNKNOWN, false),
	ANSWER("/v1/rerank", "{'results':[]}", UNKNOWN, false),
};

/* The padding moves the answer out of the tail, as Ollama's "context" does. */
static void
check_answer(const struct answer_case *answer, size_t piece)
{
	char text[6000], part[sizeof(text)];
	size_t length = strlen(answer->text);

	memset(text, ' ', sizeof(text));
	for (size_t i = 0; i < length; i++)
		text[i] = answer->text[i] == '\'' ? '"' : answer->text[i];
	text[sizeof(text) - 1] = '\0';
	start(answer->path, "{\"model\":\"tiny\",\"prompt\":\"x\","
	    "\"max_output_tokens\":5}");
	tap_send(&peer, TAP_SERVER, TAP_STREAM(TAP_JSON));
	for (size_t at = 0; at < sizeof(text) - 1; at += piece) {
		str_clip(part, piece + 1, text + at);
		stream(part);
	}
	stream("");
	expect(REPORT_SERVED, 200);
	CU_ASSERT_EQUAL(tap.ended->finish, answer->finish);
	CU_ASSERT_EQUAL(tap.ended->is_empty, answer->is_empty);
	expect_absent("ottermeadow");
}

static void
every_api_shows_how_its_answer_ends(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(answers); i++) {
		check_answer(&answers[i], 1);
		check_answer(&answers[i], 500);
	}
	start_stream();
	stream(TAP_DONE);
	stream("");
	CU_ASSERT_EQUAL(tap.ended->finish, REPORT_FINISH_STOP);
	CU_ASSERT_FALSE(tap.ended->is_empty);

	/* An answer that was cut off may have been about to start. */
	start("/v1/chat/completions", TAP_CHAT);
	tap_send(&peer, TAP_SERVER, TAP_EVENTS);
	stream(STOP);
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	CU_ASSERT_EQUAL(tap.ended->finish, REPORT_FINISH_UNKNOWN);
	CU_ASSERT_FALSE(tap.ended->is_empty);
}

static void
a_decision_is_inference(void)
{
	start("/v1/systemone", "{\"model\":\"tiny\",\"state\":\"x\"}");
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 1);
	respond(200, TAP_JSON, "{\"answers\":{\"a\":{\"choice\":\"ottermeadow\""
	    "}},\"usage\":{\"input_tokens\":42,\"output_tokens\":0}}");
	expect(REPORT_SERVED, 200);
	CU_ASSERT_STRING_EQUAL(tap.ended->path, "/v1/systemone");
	CU_ASSERT_EQUAL(tap.ended->prompt_tokens, 42);
	CU_ASSERT_FALSE(tap.ended->is_estimated || tap.ended->is_empty);
	expect_absent("ottermeadow");
}

#define CONVERSATION	"X-Conversation-Id: wombatlantern\r\n"

/* The response to another request has named the server. */
static void
start_conversation(const char *server, const char *headers, bool streams)
{
	char head[128];

	start("/tokenize", "{}");
	str_setf(head, sizeof(head), "HTTP/1.1 200 OK\r\nServer: %s\r\n"
	    "Content-Length: 0\r\n\r\n", server);
	tap_send(&peer, TAP_SERVER, head);
	tap_send(&peer, TAP_CLIENT, tap_request("/v1/chat/completions", headers,
	    streams ? "{\"prompt\":\"x\",\"stream\":true}" : TAP_CHAT));
	if (!streams)
		return;
	tap_send(&peer, TAP_SERVER, TAP_EVENTS);
	stream(DELTA("a"));
}

static void
a_resumable_stream_may_outlive_its_connection(void)
{
	start_conversation("llama.cpp", CONVERSATION, true);
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	peer = tap_connect(&tap, 40001);
	tap_send(&peer, TAP_CLIENT, "GET /v1/stream?conv_id=wombatlantern&"
	    "from=0 HTTP/1.1\r\nHost: a\r\n\r\n");
	tap_send(&peer, TAP_SERVER, TAP_EVENTS);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 0);
	stream(DELTA("a") DELTA("b") STOP "data: [DONE]\n\n");
	stream("");
	expect(REPORT_UNKNOWN, 200);
	CU_ASSERT(isnan(tap.ended->output_tokens));
	CU_ASSERT_PTR_NOT_NULL(tap.ended->reason);
	expect_absent("wombatlantern");

	/* This is the effect of "DELETE /v1/stream". */
	start_conversation("llama.cpp", CONVERSATION, true);
	stream("");
	expect(REPORT_UNKNOWN, 200);
}

static void
a_stopped_stream_is_not_served(void)
{
	start("/api/chat", TAP_CHAT);
	tap_send(&peer, TAP_SERVER, TAP_LINES);
	for (int i = 0; i < 31; i++)
		stream(TAP_TOKEN("a"));
	stream("");
	expect(REPORT_STOPPED, 200);
}

static void
other_endings_of_conversations_are_known(void)
{
	start_conversation("llama.cpp", CONVERSATION, true);
	stream(STOP "data: [DONE]\n\n");
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_SERVED, 200);

	start_conversation("llama.cpp", CONVERSATION, true);
	stream("data: " ERROR(CRASH) "\n\n");
	stream("");
	expect(REPORT_FAILED, 200);

	start_conversation("llama.cpp", CONVERSATION, true);
	tap_signal(&peer, TAP_SERVER, TH_FIN);
	expect(REPORT_FAILED, 200);

	start_conversation("llama.cpp", CONVERSATION, false);
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_CANCELLED, 0);

	start_conversation("llama.cpp", "", true);
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_CANCELLED, 200);

	start_conversation("uvicorn", CONVERSATION, true);
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	expect(REPORT_CANCELLED, 200);
}

static const struct suite_test tests[] = {
	{ "a stopped stream is not served", a_stopped_stream_is_not_served },
	{ "a decision is inference", a_decision_is_inference },
	{ "a resumable stream may outlive its connection",
	    a_resumable_stream_may_outlive_its_connection },
	{ "other endings of conversations are known",
	    other_endings_of_conversations_are_known },
	{ "options are known from the start",
	    options_are_known_from_the_start },
	{ "every API shows how its answer ends",
	    every_api_shows_how_its_answer_ends },
	{ "a stream is listed and measured", a_stream_is_listed_and_measured },
	{ "a stream without usage is estimated",
	    a_stream_without_usage_is_estimated },
	{ "a client that leaves has cancelled",
	    a_client_that_leaves_has_cancelled },
	{ "a client may leave after the last line",
	    a_client_may_leave_after_the_last_line },
	{ "a half-closed client is served if it receives",
	    a_half_closed_client_is_served_if_it_receives },
	{ "a server that breaks off has failed",
	    a_server_that_breaks_off_has_failed },
	{ "invalid JSON is the error of the client",
	    invalid_json_is_the_error_of_the_client },
	{ "wrong paths differ from missing models",
	    wrong_paths_differ_from_missing_models },
	{ "records have no data of the client",
	    records_have_no_data_of_the_client },
	{ "own requests and loads have no record",
	    own_requests_and_loads_have_no_record },
	{ "a large body keeps its model", a_large_body_keeps_its_model },
};

SUITE_MAIN("capture-exchange", tests)
