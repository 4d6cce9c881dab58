/*
 * Test resuming a response on another backend: the output to the client, and
 * the request to the second backend.  process-router-resume and
 * process-router-resume-ollama test the same with real servers.
 */
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "protocol/resume.h"

#define CHAT	"/v1/chat/completions"
#define TEXT(id, text)	"data: {\"choices\":[{\"finish_reason\":null," \
	"\"index\":0,\"delta\":{\"content\":\"" text "\"}}],\"id\":\"" id \
	"\"}\n\n"
#define FIRST(id)	"data: {\"choices\":[{\"finish_reason\":null," \
	"\"index\":0,\"delta\":{\"role\":\"assistant\"," \
	"\"content\":null}}],\"id\":\"" id "\"}\n\n"
#define END(id, prompt, answer)	"data: {\"choices\":[{\"finish_reason\":" \
	"\"stop\",\"index\":0,\"delta\":{}}],\"id\":\"" id "\"}\n\n" \
	"data: {\"choices\":[],\"id\":\"" id "\",\"usage\":{" \
	"\"completion_tokens\":" answer ",\"prompt_tokens\":" prompt \
	",\"total_tokens\":20}}\n\ndata: [DONE]\n\n"
#define ASKED	"{\"messages\":[{\"role\":\"user\",\"content\":\"hi\"}]," \
	"\"stream\":true}"

/* The output that the client has received. */
struct client {
	char	text[8192];
	size_t	length;
};

/* Pass backend output to the client, step bytes at a time. */
static void
say(struct client *client, struct resume *resume, const char *bytes,
    size_t step)
{
	size_t length = strlen(bytes), part;
	const char *said;

	for (; length > 0; length -= step, bytes += step) {
		if (step > length)
			step = length;
		part = step;
		said = resume_part(resume, bytes, &part);
		CU_ASSERT_PTR_NOT_NULL_FATAL(said);
		CU_ASSERT_FATAL(client->length + part <
		    sizeof(client->text));
		memcpy(client->text + client->length, said, part);
		client->length += part;
	}
	client->text[client->length] = '\0';
}

/* Return the request for the next backend, or NULL if it cannot resume. */
static char *
ask(struct resume *resume, const char *body)
{
	size_t length;
	char *request = resume_request(resume, (struct json_part){ body,
	    strlen(body) }, &length);
	char *text = request == NULL ? NULL : strndup(request, length);

	free(request);
	return text;
}

static void
asks(struct resume *resume, const char *body, const char *expected)
{
	char *text = ask(resume, body);

	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	CU_ASSERT_STRING_EQUAL(text, expected);
	free(text);
}

static void
two_responses_joined_into_one(void)
{
	static const char whole[] = FIRST("a") TEXT("a", "one\\n")
	    TEXT("a", " \\\"two\\\"") TEXT("a", " three")
	    END("a", "8", "12");
	struct client client;
	struct resume *resume;
	size_t step;

	for (step = 1; step < 400; step += 7) {
		client.length = 0;
		resume = resume_make(CHAT);
		CU_ASSERT_PTR_NOT_NULL_FATAL(resume);
		say(&client, resume, FIRST("a") TEXT("a", "one\\n")
		    TEXT("a", " \\\"two\\\"") "data: {\"choi", step);
		asks(resume, ASKED, "{\"messages\":[{\"role\":\"user\","
		    "\"content\":\"hi\"},{\"role\":\"assistant\","
		    "\"content\":\"one\\n \\\"two\\\"\"}],\"stream\":true}");
		say(&client, resume, FIRST("bcd") TEXT("bcd", " three")
		    END("bcd", "10", "10"), step);
		CU_ASSERT_STRING_EQUAL(client.text, whole);
		resume_free(resume);
	}
}

/* The client has an event's data line but not the blank line after it. */
static void
an_event_is_ended_by_the_next_backend(void)
{
	static const char begun[] = FIRST("a") TEXT("a", "one");
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);
	char part[sizeof(begun)];

	memcpy(part, begun, sizeof(begun));
	part[sizeof(begun) - 2] = '\0';
	say(&client, resume, part, sizeof(part));
	free(ask(resume, ASKED));
	say(&client, resume, FIRST("a") TEXT("a", " two"), 1000);
	CU_ASSERT_STRING_EQUAL(client.text, FIRST("a") TEXT("a", "one")
	    TEXT("a", " two"));
	resume_free(resume);
}

/* The client has seen the first backend's ID, although no token yet. */
static void
response_id_preserved(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);

	say(&client, resume, FIRST("a"), 1000);
	free(ask(resume, ASKED));
	say(&client, resume, FIRST("b") TEXT("b", "one"), 1000);
	CU_ASSERT_STRING_EQUAL(client.text, FIRST("a") TEXT("a", "one"));
	resume_free(resume);
}

/* The first backend fails after its finish reason; the next sends another. */
static void
finish_reason_sent_once(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);

	say(&client, resume, FIRST("a") TEXT("a", "one") "data: {\"choices\":"
	    "[{\"finish_reason\":\"length\",\"delta\":{}}]}\n\n", 1000);
	asks(resume, "{\"messages\":[{\"role\":\"user\"}],\"max_tokens\":1}",
	    "{\"messages\":[{\"role\":\"user\"},{\"role\":\"assistant\","
	    "\"content\":\"one\"}],\"max_tokens\":1}");
	/*
	 * The second backend must generate one token, which exceeds the limit.
	 */
	say(&client, resume, FIRST("b") TEXT("b", " two")
	    END("b", "9", "1"), 1000);
	CU_ASSERT_PTR_NULL(strstr(client.text, "two"));
	CU_ASSERT_PTR_NOT_NULL(strstr(client.text, "\"completion_tokens\":1,"
	    "\"prompt_tokens\":8,\"total_tokens\":19}"));
	resume_free(resume);
}

/* A finish reason completes the response even if "[DONE]" is missing. */
static void
finish_reason_completes_response(void)
{
	static const char end[] = "data: {\"choices\":[{\"finish_reason\":"
	    "\"stop\",\"delta\":{}}]}\n\n", error[] = "data: {\"error\":{"
	    "\"message\":\"x\"}}\n\n";
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);
	const char *rest;
	size_t length;

	say(&client, resume, TEXT("a", "one"), 1000);
	CU_ASSERT_FALSE(resume_is_complete(resume));
	say(&client, resume, end, 1000);
	CU_ASSERT_TRUE(resume_is_complete(resume));
	rest = resume_rest(resume, &length);
	CU_ASSERT_EQUAL_FATAL(length, sizeof(end) - 1);
	CU_ASSERT_NSTRING_EQUAL(rest, end, length);
	say(&client, resume, error, 1000);
	CU_ASSERT_FALSE(resume_is_complete(resume));
	resume_free(resume);
}

#define LINE(text)	"{\"message\":{\"role\":\"assistant\"," \
	"\"content\":\"" text "\"},\"done\":false}\n"

static void
ollama_response_resumed_after_error(void)
{
	static const char error[] = "{\"error\":\"unexpected EOF\"}\n";
	struct client client = { .length = 0 };
	struct resume *resume = resume_make("/api/chat");

	say(&client, resume, LINE("a") LINE(" b"), 1000);
	say(&client, resume, error, 5);
	CU_ASSERT_STRING_EQUAL(client.text, LINE("a") LINE(" b"));
	CU_ASSERT_EQUAL(resume->error.length, sizeof(error) - 1);
	asks(resume, "{\"options\":{\"num_predict\":5},\"messages\":["
	    "{\"role\":\"user\"}]}", "{\"options\":{\"num_predict\":3},"
	    "\"messages\":[{\"role\":\"user\"},{\"role\":\"assistant\","
	    "\"content\":\"a b\"}]}");
	say(&client, resume, LINE(" c") "{\"message\":{\"content\":\"\"},"
	    "\"done\":true,\"total_duration\":5,\"prompt_eval_count\":9,"
	    "\"eval_count\":3}\n", 1000);
	CU_ASSERT_STRING_EQUAL(client.text, LINE("a") LINE(" b") LINE(" c")
	    "{\"message\":{\"content\":\"\"},\"done\":true,"
	    "\"prompt_eval_count\":7,"
	    "\"eval_count\":5}\n");
	resume_free(resume);
}

/* This must hold wherever the stream is split. */
static void
tool_call_passes_unchanged(void)
{
	static const char whole[] = FIRST("a") "data: {\"choices\":[{"
	    "\"delta\":{\"reasoning_content\":\"hm\"}}]}\n\n"
	    "data: {\"choices\":[{\"delta\":{\"tool_calls\":[{}]}}]}\n\n"
	    TEXT("a", "one") TEXT("a", "two") END("a", "8", "12");
	struct client client;
	struct resume *resume;
	size_t step;

	for (step = 1; step < sizeof(whole); step++) {
		client.length = 0;
		resume = resume_make(CHAT);
		CU_ASSERT_PTR_NOT_NULL_FATAL(resume);
		say(&client, resume, whole, step);
		CU_ASSERT_STRING_EQUAL(client.text, whole);
		CU_ASSERT_PTR_NULL(ask(resume, ASKED));
		resume_free(resume);
	}
}

/* Return whether the request can be resumed after the output in "begin". */
static bool
is_fit(const char *path, const char *begin, const char *body)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(path);
	char *request;

	CU_ASSERT_PTR_NOT_NULL_FATAL(resume);
	say(&client, resume, begin, 1000);
	CU_ASSERT_STRING_EQUAL(client.text, begin);
	request = ask(resume, body);
	free(request);
	resume_free(resume);
	return request != NULL;
}

static void
only_free_text_resumed(void)
{
#define USER	"\"messages\":[{\"role\":\"user\",\"content\":\"a\"}]"
	static const struct {
		const char	*path, *begin, *body;
		bool		 fit;
	} cases[] = {
		{ CHAT, TEXT("a", "b"), "{" USER "}", true },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"tools\":[],\"n\":1,"
		    "\"stop\":null,\"logprobs\":false,"
		    "\"response_format\":{\"type\":\"text\"}}", true },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"tools\":[{}]}", true },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"tool_choice\":\"auto\"}",
		    true },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"tool_choice\":"
		    "\"required\"}", false },
		{ CHAT, FIRST("a"), "{" USER ",\"stop\":\"c\"}", true },
		{ CHAT, FIRST("a"), "{" USER ",\"n\":2}", false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"stop\":\"c\"}", false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"n\":2}", false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"n_cmpl\":1}", true },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"n_cmpl\":2}", false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"guided_regex\":\"b+\"}",
		    false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"structured_outputs\":"
		    "{\"regex\":\"b+\"}}", false },
		{ CHAT, TEXT("a", "b"), "{" USER ",\"response_format\":"
		    "{\"type\":\"json_object\"}}", false },
		{ CHAT, TEXT("a", "b"), "{\"messages\":[{\"role\":\"user\","
		    "\"content\":[{\"type\":\"image_url\"}]}]}", false },
		{ CHAT, TEXT("a", "b"), "{\"messages\":[{\"role\":"
		    "\"assistant\",\"content\":\"a\"}]}", false },
		{ CHAT, "data: {\"choices\":[{\"delta\":{"
		    "\"reasoning_content\":\"b\"}}]}\n\n", "{" USER "}",
		    false },
		{ "/api/chat", LINE("b"), "{\"messages\":[{\"role\":\"user\","
		    "\"images\":[ ]},{\"role\":\"user\",\"images\":null,"
		    "\"content\":\"images\"}]}", true },
		{ "/api/chat", LINE("b"), "{\"messages\":[{\"images\":[]},"
		    "{\"role\":\"user\",\"images\": [ \"AAAA\"]}]}", false },
		{ "/api/chat", LINE("b"), "{" USER ",\"think\":true}", true },
		{ "/api/generate", "{\"thinking\":\"a\"}\n"
		    "{\"response\":\"b\"}\n", "{\"prompt\":\"a\",\"raw\":true}",
		    false },
		{ "/api/chat", LINE("b"), "{" USER ",\"options\":"
		    "{\"stop\":[\"c\"]}}", false },
		{ "/api/generate", "{\"response\":\"b\"}\n",
		    "{\"prompt\":\"a\",\"raw\":true}", true },
		{ "/api/generate", "{\"response\":\"b\"}\n",
		    "{\"prompt\":\"a\"}", false },
		{ "/v1/completions", "data: {\"text\":\"b\"}\n\n",
		    "{\"prompt\":\"a\"}", true },
		{ "/v1/completions", "data: {\"text\":\"b\"}\n\n",
		    "{\"prompt\":[\"a\"]}", false },
		{ "/v1/completions", "data: {\"text\":\"b\"}\n\n",
		    "{\"prompt\":\"a\",\"best_of\":1}", true },
		{ "/v1/completions", "data: {\"text\":\"b\"}\n\n",
		    "{\"prompt\":\"a\",\"logprobs\":1}", false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(is_fit(cases[i].path, cases[i].begin,
		    cases[i].body), cases[i].fit);
	CU_ASSERT_PTR_NULL(resume_make("/v1/embeddings"));
}

/*
 * Assert that any server can take over before the first text, and check which
 * ones can after it.
 */
static void
must_suit(const char *path, const char *begin,
    enum drover_backend_kind server, bool suits)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(path);

	CU_ASSERT_PTR_NOT_NULL_FATAL(resume);
	CU_ASSERT_TRUE(resume_is_supported(resume, server));
	say(&client, resume, begin, 1000);
	CU_ASSERT_EQUAL(resume_is_supported(resume, server), suits);
	resume_free(resume);
}

/* A server that applies a template would reply to the text, not continue it. */
static void
resuming_needs_server_that_continues_text(void)
{
	static const char text[] = "data: {\"text\":\"b\"}\n\n",
	    raw[] = "{\"response\":\"b\"}\n";

	must_suit("/v1/completions", text, DROVER_BACKEND_KIND_LLAMA_SERVER,
	    true);
	must_suit("/v1/completions", text, DROVER_BACKEND_KIND_OLLAMA, false);
	must_suit("/v1/completions", text, DROVER_BACKEND_KIND_UNKNOWN, false);
	must_suit("/api/generate", raw, DROVER_BACKEND_KIND_OLLAMA, true);
	must_suit(CHAT, TEXT("a", "b"), DROVER_BACKEND_KIND_OLLAMA, true);
	must_suit(CHAT, TEXT("a", "b"), DROVER_BACKEND_KIND_VLLM, false);
}

/* Check a probe that a kind of server gets for a chat. */
static void
probes(enum resume_probe which, enum drover_backend_kind server,
    const char *path, const char *expected)
{
	static const char request[] = "{\"messages\":[1],\"max_tokens\":3}";
	struct resume *resume = resume_make(CHAT);
	const char *target = CHAT;
	size_t length;
	char *probe = resume_probe_make(resume, which, server,
	    (struct json_part){ request, strlen(request) }, &target, &length);

	CU_ASSERT_PTR_NOT_NULL_FATAL(probe);
	CU_ASSERT_EQUAL(length, strlen(expected));
	CU_ASSERT_NSTRING_EQUAL(probe, expected, length);
	CU_ASSERT_STRING_EQUAL(target, path);
	free(probe);
	resume_free(resume);
}

static void
probe_suits_its_server(void)
{
	probes(RESUME_PROBE_ORIGINAL, DROVER_BACKEND_KIND_OLLAMA, CHAT,
	    "{\"messages\":[1],\"max_tokens\":3,\"stream\":false,"
	    "\"max_tokens\":1,\"_debug_render_only\":true}");
	probes(RESUME_PROBE_MARKUP, DROVER_BACKEND_KIND_LLAMA_SERVER,
	    "/apply-template", "{\"messages\":[{\"role\":\"user\","
	    "\"content\":\"drover-probe\"}],\"max_tokens\":3}");
}

#define RENDERED(text)	"{\"_debug_info\":{\"rendered_template\":\"" text "\"}}"
#define APPLIED(text)	"{\"prompt\":\"" text "\"}"

/* Judge the responses to the probes, after the client has received "b". */
static bool
confirms(const char *original, const char *continued)
{
	const char *const responses[RESUME_PROBES] = {
		RENDERED("<u>drover-probe<a><r>"), original, continued };
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);
	bool result = true;

	say(&client, resume, TEXT("a", "b"), 1000);
	for (int i = 0; i < RESUME_PROBES; i++)
		for (const char *at = responses[i]; *at != '\0'; at++)
			result = result && resume_probe_part(resume, i, at, 1);
	result = result && resume_probe_confirm(resume);
	resume_free(resume);
	return result;
}

static void
server_must_see_same_conversation(void)
{
	static const char asked[] = APPLIED("<u>1<a>2<u>3<a><r>");

	CU_ASSERT_TRUE(confirms(asked, APPLIED("<u>1<a>2<u>3<a><r>b")));
	CU_ASSERT_TRUE(confirms(asked, RENDERED("<u>1<a>2<u>3<a>b")));
	/* The message is closed, or followed by a new one. */
	CU_ASSERT_FALSE(confirms(asked, APPLIED("<u>1<a>2<u>3<a>b\\n")));
	CU_ASSERT_FALSE(confirms(asked, APPLIED("<u>1<a>2<u>3<a>b<a><r>")));
	/* Earlier messages or the question have been dropped. */
	CU_ASSERT_FALSE(confirms(asked, APPLIED("<u>3<a><r>thoughts</r>b")));
	CU_ASSERT_FALSE(confirms(APPLIED("<u>3<a><r>"), APPLIED("<a><r>b")));
	/* The text is only a part of the question. */
	CU_ASSERT_FALSE(confirms(APPLIED("<u>b<a><r>"), APPLIED("<u>b")));
	CU_ASSERT_FALSE(confirms(APPLIED("<a><r>"), APPLIED("<a><r>b")));
	CU_ASSERT_FALSE(confirms("{}", APPLIED("<u>3<a>b")));
	CU_ASSERT_FALSE(confirms(asked, "{\"prompt\":1}"));
	CU_ASSERT_FALSE(confirms(asked, APPLIED("<u>1<a>2<u>3<a>b") "\n "));
}

static void
raw_prompt_is_not_truncated(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make("/api/generate");

	say(&client, resume, "{\"response\":\"b\"}\n", 1000);
	asks(resume, "{\"prompt\":\"a\",\"raw\":true}\n",
	    "{\"prompt\":\"ab\",\"raw\":true,\"truncate\":false}\n");
	resume_free(resume);
}

/* Forwarding a token must not require a copy. */
static void
tokens_forwarded_without_copying(void)
{
	static const char token[] = TEXT("a", "b") TEXT("a", "c");
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);
	size_t length = sizeof(token) - 1;

	say(&client, resume, FIRST("a") TEXT("a", "b"), 1000);
	CU_ASSERT_PTR_EQUAL(resume_part(resume, token, &length), token);
	CU_ASSERT_EQUAL(length, sizeof(token) - 1);
	CU_ASSERT_EQUAL(resume->tokens, 3);
	resume_free(resume);
}

/* Otherwise the next backend would repeat text that the client has. */
static void
text_is_kept_with_any_spacing(void)
{
	struct resume *resume = resume_make(CHAT);
	struct client client = { .length = 0 };
	char *request;

	CU_ASSERT_PTR_NOT_NULL_FATAL(resume);
	say(&client, resume, "data: {\"delta\": {\"content\": \"one\"}}\n\n"
	    "data: {\"delta\": {\"content\" : \" two\"}}\n\n", 7);
	request = ask(resume, ASKED);
	CU_ASSERT(request != NULL && strstr(request, "\"one two\"") != NULL);
	free(request);
	resume_free(resume);
}

static void
dropping_the_text_loses_no_output(void)
{
	static const char stream[] = TEXT("a", "one") TEXT("a", "two")
	    TEXT("a", "three") END("a", "1", "3");
	const size_t cut = 2 * strlen(TEXT("a", "one")) + 20;
	struct resume *resume = resume_make(CHAT);
	char *start = strndup(stream, cut), *request;
	struct client client = { 0 };

	/* The third line is incomplete, and is held back. */
	say(&client, resume, start, cut);
	resume_limit_text(resume, strlen("onetwo"));
	CU_ASSERT_EQUAL(resume->text.length, strlen("onetwo"));
	resume_limit_text(resume, strlen("one"));
	CU_ASSERT_EQUAL(resume->text.capacity, 0);
	request = ask(resume, ASKED);
	CU_ASSERT_PTR_NULL(request);
	say(&client, resume, stream + cut, 7);
	CU_ASSERT_STRING_EQUAL(client.text, stream);
	CU_ASSERT_EQUAL(resume->text.capacity, 0);
	free(request);
	free(start);
	resume_free(resume);
}

#define PIECE(text, reason)	"data: {\"choices\":[{\"delta\":{\"content\":" \
	"\"" text "\"},\"finish_reason\":" reason "}]}\n\n"

static void
finish_reason_beside_token_noticed(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);

	say(&client, resume, PIECE("one", "null"), 1000);
	say(&client, resume, PIECE(" two", "\"stop\""), 1000);
	CU_ASSERT_TRUE(resume_is_complete(resume));
	free(ask(resume, ASKED));
	say(&client, resume, PIECE(" too", "\"stop\"") "data: [DONE]\n\n",
	    1000);
	CU_ASSERT_STRING_EQUAL(client.text, PIECE("one", "null")
	    PIECE(" too", "\"stop\"") "data: [DONE]\n\n");
	resume_free(resume);

	/* A token beyond the limit is dropped, but its finish reason is not. */
	client.length = 0;
	resume = resume_make(CHAT);
	say(&client, resume, PIECE("one", "null"), 1000);
	free(ask(resume, "{\"messages\":[{\"role\":\"user\"}],"
	    "\"max_tokens\":1}"));
	say(&client, resume, PIECE(" two", "\"length\"") "data: [DONE]\n\n",
	    1000);
	CU_ASSERT_STRING_EQUAL(client.text, PIECE("one", "null")
	    PIECE("", "\"length\"") "data: [DONE]\n\n");
	resume_free(resume);
}

#define REFUSAL	"data: {\"error\":{\"code\":400,\"message\":\"too long\"}}\n\n"

/* Without the error, the client would take the truncated text as complete. */
static void
refusal_after_resuming_reaches_client(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);

	say(&client, resume, TEXT("a", "one"), 1000);
	free(ask(resume, ASKED));
	say(&client, resume, FIRST("b") TEXT("b", " two") REFUSAL
	    "data: [DONE]\n\n", 1000);
	CU_ASSERT_STRING_EQUAL(client.text, TEXT("a", "one") TEXT("a", " two")
	    REFUSAL "data: [DONE]\n\n");
	resume_free(resume);
}

static void
empty_finish_reason_is_no_end(void)
{
	struct client client = { .length = 0 };
	struct resume *resume = resume_make(CHAT);

	say(&client, resume, "data: {\"choices\":[{\"finish_reason\":\"\","
	    "\"delta\":{\"role\":\"assistant\",\"content\":\"\"}}]}\n\n"
	    TEXT("a", "one"), 1000);
	CU_ASSERT_FALSE(resume_is_complete(resume));
	resume_free(resume);
}

#define BOTH(text, more)	"{\"message\":{\"role\":\"assistant\"," \
	"\"content\":\"" text "\"," more "},\"done\":false}\n"
#define THOUGHT(text)	BOTH("", "\"thinking\":\"" text "\"")
#define COUNTS(prompt, answer)	"{\"done\":true,\"prompt_eval_count\":" \
	prompt ",\"eval_count\":" answer "}\n"
#define LIMITED(tokens, more)	"{\"options\":{\"num_predict\":" tokens "}," \
	"\"messages\":[{\"role\":\"user\"}" more "]}"

static void
text_continues_with_its_reasoning(void)
{
	static const char begun[] = THOUGHT("a") THOUGHT(" b")
	    BOTH("c", "\"thinking\":\".\"") LINE(" d");

	for (size_t step = 1; step < 400; step += 33) {
		struct resume *resume = resume_make("/api/chat");
		struct client client = { .length = 0 };

		say(&client, resume, begun, step);
		CU_ASSERT_STRING_EQUAL(client.text, begun);
		asks(resume, LIMITED("9", ""), LIMITED("5", ",{\"role\":"
		    "\"assistant\",\"thinking\":\"a b.\","
		    "\"content\":\"c d\"}"));
		client.length = 0;
		say(&client, resume, LINE(" e") COUNTS("14", "1"), step);
		CU_ASSERT_STRING_EQUAL(client.text,
		    LINE(" e") COUNTS("10", "5"));
		resume_free(resume);
	}
}

#define DELTA(members)	"data: {\"choices\":[{\"delta\":{" members "}}]}\n\n"

static void
reasoning_is_never_repeated(void)
{
	static const char *const streams[] = {
		DELTA("\"reasoning\":\"a\""),
		DELTA("\"reasoning\":\"\"")
		    DELTA("\"reasoning_content\":\"a\""),
		DELTA("\"content\":[{\"type\":\"thinking\"}]"),
		DELTA("\"reasoning_details\":[{}]"),
	};
	static const char *const restarts[] = { LINE("<think>"),
		LINE("\\n") LINE("\\u003cthink\\u003e") };

	CU_ASSERT_FALSE(is_fit("/api/chat", THOUGHT("a") THOUGHT("b"), ASKED));
	CU_ASSERT_FALSE(is_fit("/api/generate", "{\"thinking\":\"a\"}\n",
	    "{\"prompt\":\"a\"}"));
	for (size_t i = 0; i < sizeof(streams) / sizeof(streams[0]); i++)
		CU_ASSERT_FALSE(is_fit(CHAT, streams[i], ASKED));
	for (size_t i = 0; i < sizeof(restarts) / sizeof(restarts[0]); i++) {
		struct resume *resume = resume_make("/api/chat");
		struct client client = { .length = 0 };

		say(&client, resume, LINE("a"), 1000);
		free(ask(resume, ASKED));
		say(&client, resume, restarts[i], 1000);
		CU_ASSERT(resume->failed && resume->over);
		resume_free(resume);
	}
}

/* Check the last event after three tokens of reasoning and one of text. */
static void
ends_with(const char *prompt, const char *reported, const char *expected)
{
	const char *const responses[RESUME_PROBES] = {
		APPLIED("drover-probe<a>"), APPLIED("Hi<a>"), prompt };
	struct resume *resume = resume_make(CHAT);
	struct client client = { .length = 0 };

	say(&client, resume, DELTA("\"reasoning\":\"\\none\"")
	    DELTA("\"reasoning\":\" two\"") DELTA("\"reasoning\":\" more\\n\"")
	    DELTA("\"content\":\"b\""), 1000);
	free(ask(resume, ASKED));
	for (int i = 0; i < RESUME_PROBES; i++)
		(void)resume_probe_part(resume, i, responses[i],
		    strlen(responses[i]));
	CU_ASSERT_TRUE(resume_probe_confirm(resume));
	client.length = 0;
	say(&client, resume, reported, 1000);
	CU_ASSERT_STRING_EQUAL(client.text, expected);
	resume_free(resume);
}

#define USAGE(before, prompt, cached, answer, total, after)		\
	"data: {" before "\"finish_reason\":\"stop\",\"usage\":{"	\
	"\"prompt_tokens_details\":{\"cached_tokens\":" cached "},"	\
	"\"prompt_tokens\":" prompt ",\"completion_tokens\":" answer	\
	",\"total_tokens\":" total "}" after "}\n\ndata: [DONE]\n\n"

static void
figures_cover_whole_response_or_are_omitted(void)
{
	ends_with(APPLIED("Hi<a><r>one two more</r>b"),
	    USAGE("\"timings\":{}, ", "14", "13", "2", "16", ""),
	    USAGE(" ", "10", "10", "6", "16", ""));
	ends_with(APPLIED("Hi<a><r></r>b"),
	    USAGE("", "11", "5", "2", "13", ",\"timings\":{\"prompt_n\":6}"),
	    USAGE("", "10", "5", "6", "16", ""));
}

/* The server has begun a new message, or misreads the answer. */
static void
continuation_that_reasons_is_dropped(void)
{
	struct resume *resume = resume_make("/api/chat");
	struct client client = { .length = 0 };

	say(&client, resume, LINE("a"), 1000);
	free(ask(resume, ASKED));
	say(&client, resume, THOUGHT("b") LINE("c"), 1000);
	CU_ASSERT_STRING_EQUAL(client.text, LINE("a"));
	CU_ASSERT(resume->failed && resume->over);
	resume_free(resume);
}

static void
call_is_never_repeated(void)
{
#define CALL	"\"tool_calls\":[{\"function\":{}}]"
	static const char *const streams[] = {
		LINE("a") LINE("b") BOTH("c", CALL),
		LINE("a") BOTH("", CALL) LINE("b"),
		THOUGHT("a") THOUGHT("b") BOTH("", "\"thinking\":\"c\"," CALL),
	};

	for (size_t i = 0; i < sizeof(streams) / sizeof(streams[0]); i++)
		for (size_t step = 1; step < strlen(streams[i]); step++) {
			struct resume *resume = resume_make("/api/chat");
			struct client client = { .length = 0 };

			resume->has_tools = true;
			say(&client, resume, streams[i], step);
			CU_ASSERT_STRING_EQUAL(client.text, streams[i]);
			CU_ASSERT_PTR_NULL(ask(resume, ASKED));
			resume_free(resume);
		}
}

static const struct suite_test tests[] = {
	{ "text continues with its reasoning",
	    text_continues_with_its_reasoning },
	{ "reasoning is never repeated", reasoning_is_never_repeated },
	{ "figures cover the whole response or are omitted",
	    figures_cover_whole_response_or_are_omitted },
	{ "a continuation that reasons is dropped",
	    continuation_that_reasons_is_dropped },
	{ "a tool call is never repeated", call_is_never_repeated },
	{ "an empty finish reason is not the end",
	    empty_finish_reason_is_no_end },
	{ "a finish reason beside a token is noticed",
	    finish_reason_beside_token_noticed },
	{ "dropping the text loses no output",
	    dropping_the_text_loses_no_output },
	{ "two responses are joined into one", two_responses_joined_into_one },
	{ "an event is ended by the next backend",
	    an_event_is_ended_by_the_next_backend },
	{ "text is kept with any spacing", text_is_kept_with_any_spacing },
	{ "the response ID is preserved", response_id_preserved },
	{ "the finish reason is sent once", finish_reason_sent_once },
	{ "a finish reason completes a response",
	    finish_reason_completes_response },
	{ "an Ollama response is resumed after an error",
	    ollama_response_resumed_after_error },
	{ "a tool call passes unchanged", tool_call_passes_unchanged },
	{ "only unconstrained text is resumed", only_free_text_resumed },
	{ "resuming needs a server that continues the text",
	    resuming_needs_server_that_continues_text },
	{ "a probe suits its server", probe_suits_its_server },
	{ "the server must see the same conversation",
	    server_must_see_same_conversation },
	{ "a raw prompt is not truncated", raw_prompt_is_not_truncated },
	{ "tokens are forwarded without copying",
	    tokens_forwarded_without_copying },
	{ "a refusal after resuming reaches the client",
	    refusal_after_resuming_reaches_client },
};

SUITE_MAIN("router-resume", tests)
