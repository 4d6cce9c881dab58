/*
 * Test extracting the model, session, prompt size and other routing fields
 * from a JSON request.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "../suite.h"
#include "protocol/json_index.h"
#include "protocol/request_fields.h"

static struct request_fields
read_fields(const char *body)
{
	struct request_fields fields;
	const char *why;

	CU_ASSERT_EQUAL(fields_read(&fields, body, strlen(body), &why), 0);
	return fields;
}

static int
refusal(const char *body)
{
	struct request_fields fields;
	const char *why = NULL;
	int status = fields_read(&fields, body, strlen(body), &why);

	CU_ASSERT_PTR_NOT_NULL(why);
	return status;
}

static void
reads_the_model(void)
{
	CU_ASSERT_STRING_EQUAL(read_fields("{\"prompt\":\"{\\\"model\\\":1}\","
	    "\"model\":\"qwen3:0.6b\"}").model, "qwen3:0.6b");
	CU_ASSERT_STRING_EQUAL(read_fields("{\"Model\":\"t\\u0069ny\"}").model,
	    "tiny");
}

/* The request may be meant for the only model that exists. */
static void
request_without_model_accepted(void)
{
	CU_ASSERT_STRING_EQUAL(read_fields("{\"prompt\":\"hi\"}").model, "");
	CU_ASSERT_STRING_EQUAL(read_fields("{\"model\":null}").model, "");
	CU_ASSERT_STRING_EQUAL(read_fields("{\"model\":\"\"}").model, "");
}

static void
invalid_model_field_rejected(void)
{
	char body[512];

	CU_ASSERT_EQUAL(refusal(""), 400);
	CU_ASSERT_EQUAL(refusal("nonsense"), 400);
	CU_ASSERT_EQUAL(refusal("{\"model\":[]}"), 400);
	CU_ASSERT_EQUAL(refusal("{\"model\":[\"tiny\"]}"), 400);
	CU_ASSERT_EQUAL(refusal("{\"model\":\"a\\nb\"}"), 400);
	CU_ASSERT_EQUAL(refusal("{\"model\":\"\xff\"}"), 400);
	CU_ASSERT_EQUAL(refusal("{\"model\":\"a\",\"model\":\"b\"}"), 400);
	snprintf(body, sizeof(body), "{\"model\":\"%0*d\"}", 256, 0);
	CU_ASSERT_EQUAL(refusal(body), 404);
}

#define INSTRUCTION "{\"role\":\"system\",\"content\":\"Be brief.\"}"
#define CHAT(rest)							\
	"{\"model\":\"m\",\"messages\":[" INSTRUCTION "," rest "]}"
#define ASKS(what)	"{\"role\":\"user\",\"content\":\"" what "\"}"

/* All turns of a chat should reach one backend; other chats need not. */
static void
chat_identified_by_beginning(void)
{
	uint64_t first = read_fields(CHAT(ASKS("Why?"))).prefix;

	CU_ASSERT_NOT_EQUAL(first, 0);
	CU_ASSERT_EQUAL(first, read_fields(CHAT(ASKS("Why?")
	    ",{\"role\":\"assistant\",\"content\":\"So.\"}," ASKS("And?")))
	    .prefix);
	CU_ASSERT_NOT_EQUAL(first, read_fields(CHAT(ASKS("How?"))).prefix);
	CU_ASSERT_EQUAL(read_fields("{\"model\":\"m\",\"input\":\"x\"}")
	    .prefix, 0);
}

static void
prompts_identified_by_first_kilobyte(void)
{
	char one[4096], other[4096];

	snprintf(one, sizeof(one), "{\"model\":\"m\",\"prompt\":\"%02000d "
	    "one\"}", 7);
	snprintf(other, sizeof(other), "{\"model\":\"m\",\"prompt\":\"%02000d "
	    "other\"}", 7);
	CU_ASSERT_EQUAL(read_fields(one).prefix, read_fields(other).prefix);
}

/* Chats must be distinguished even if they share a long system prompt. */
static void
turns_of_chat_identified(void)
{
	static char first[3000], next[4000], other[3000];
	struct request_fields one;

	snprintf(first, sizeof(first), "{\"model\":\"m\",\"messages\":["
	    "{\"role\":\"system\",\"content\":\"%02000d\"},"
	    "{\"role\":\"user\",\"content\":\"Why?\"}", 1);
	snprintf(next, sizeof(next), "%s,{\"role\":\"assistant\","
	    "\"content\":\"So.\"},{\"role\":\"user\",\"content\":"
	    "\"How?\"}]}", first);
	snprintf(other, sizeof(other), "{\"model\":\"m\",\"messages\":["
	    "{\"role\":\"system\",\"content\":\"%02000d\"},"
	    "{\"role\":\"user\",\"content\":\"Who?\"}]}", 1);
	strcat(first, "]}");
	one = read_fields(first);
	CU_ASSERT_NOT_EQUAL(one.chat, 0);
	CU_ASSERT_FALSE(one.goes_on);
	CU_ASSERT_EQUAL(read_fields(next).chat, one.chat);
	CU_ASSERT_TRUE(read_fields(next).goes_on);
	CU_ASSERT_NOT_EQUAL(read_fields(other).chat, one.chat);
	CU_ASSERT_EQUAL(read_fields(other).prefix, one.prefix);
}

static void
sessions_identified(void)
{
	uint64_t one = read_fields("{\"model\":\"m\",\"user\":\"a\"}").session;

	CU_ASSERT_NOT_EQUAL(one, 0);
	CU_ASSERT_EQUAL(one, read_fields("{\"user\":\"a\",\"model\":\"n\"}")
	    .session);
	CU_ASSERT_NOT_EQUAL(one, read_fields("{\"model\":\"m\",\"user\":\"a\","
	    "\"prompt_cache_key\":\"k\"}").session);
	CU_ASSERT_EQUAL(read_fields("{\"model\":\"m\"}").session, 0);
}

/* Four bytes count as one token, and an image of any size as a thousand. */
static void
estimates_the_length_of_a_prompt(void)
{
	const size_t size = (size_t)4 << 20;
	char *body = malloc(size + 256);
	uint32_t tokens;
	int head;

	CU_ASSERT_PTR_NOT_NULL_FATAL(body);
	tokens = read_fields("{\"model\":\"m\",\"prompt\":\"four words "
	    "of text, no more than that are in here, I hope\"}")
	    .prompt_tokens;
	CU_ASSERT(tokens >= 12 && tokens < 24);
	head = sprintf(body, "{\"model\":\"m\",\"messages\":[{\"role\":"
	    "\"user\",\"content\":\"What is it?\",\"images\":[\"");
	memset(body + head, 'A', size);
	strcpy(body + (size_t)head + size, "\"]}]}");
	tokens = read_fields(body).prompt_tokens;
	CU_ASSERT(tokens > 1000 && tokens < 1200);
	free(body);
}

static void
multiple_prompts_distinguished_from_one(void)
{
	CU_ASSERT(read_fields("{\"model\":\"m\",\"prompt\":[\"a\", \"b\"]}")
	    .several);
	CU_ASSERT(read_fields("{\"model\":\"m\",\"prompt\":[[1,2],[3]]}")
	    .several);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\",\"prompt\":[\"a\"]}")
	    .several);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\",\"prompt\":[1,2]}")
	    .several);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\",\"prompt\":\"a\"}")
	    .several);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\"}").several);
}

static void
unload_requests_recognized(void)
{
	CU_ASSERT(read_fields("{\"model\":\"m\",\"keep_alive\":0}").unloads);
	CU_ASSERT(read_fields("{\"model\":\"m\",\"keep_alive\":\"0s\","
	    "\"messages\":[]}").unloads);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\",\"keep_alive\":\"10m\"}")
	    .unloads);
	CU_ASSERT(read_fields("{\"keep_alive\":0.0}").unloads);
	CU_ASSERT(read_fields("{\"keep_alive\":\"0.0s\"}").unloads);
	CU_ASSERT_FALSE(read_fields("{\"keep_alive\":0.5}").unloads);
	CU_ASSERT_FALSE(read_fields("{\"keep_alive\":null}").unloads);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\"}").unloads);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"m\",\"keep_alive\":0,"
	    "\"prompt\":\"hi\"}").unloads);
}

static void
legacy_model_field_accepted(void)
{
	char model[SCHEDULE_MODEL_BYTES];
	const char *why;

	CU_ASSERT_EQUAL(fields_model(model, "{\"name\":\"a\"}", 12, &why), 0);
	CU_ASSERT_STRING_EQUAL(model, "a");
	CU_ASSERT_EQUAL(fields_model(model, "{\"name\":\"a\",\"model\":\"b\"}",
	    24, &why), 0);
	CU_ASSERT_STRING_EQUAL(model, "b");
	CU_ASSERT_EQUAL(fields_model(model, "{}", 2, &why), 400);
}

/* Otherwise a malformed request would cause a model to be loaded. */
static void
empty_and_malformed_requests_distinguished(void)
{
	CU_ASSERT_TRUE(read_fields("{\"model\":\"a\"}").empty);
	CU_ASSERT_TRUE(read_fields("{\"model\":\"a\",\"prompt\":\"\"}").empty);
	CU_ASSERT_TRUE(read_fields("{\"model\":\"a\",\"messages\":[]}").empty);
	CU_ASSERT_FALSE(read_fields("{\"model\":\"a\",\"prompt\":[]}").empty);
	CU_ASSERT_FALSE(read_fields(
	    "{\"model\":\"a\",\"messages\":\"\"}").empty);
}

#define INPUT(key, rest)						\
	"{\"instructions\":\"Be brief.\",\"prompt_cache_key\":" key	\
	",\"input\":[" rest "]}"

static void
responses_conversation_identified(void)
{
	const struct request_fields first = read_fields(INPUT("null",
	    ASKS("Why?"))), next = read_fields(INPUT("null", ASKS("Why?")
	    ",{\"type\":\"function_call\"}," ASKS("And?")));

	CU_ASSERT(first.chat != 0 && !first.goes_on);
	CU_ASSERT(next.chat == first.chat && next.goes_on);
	CU_ASSERT(next.prefix != 0 && next.prefix == first.prefix);
	CU_ASSERT(first.replies == 0 && next.replies == 1);
	CU_ASSERT_EQUAL(read_fields(INPUT("null", ASKS("Why?")
	    ",{\"type\":\"reasoning\"},{\"type\":\"function_call\"},"
	    "{\"output\":\"\"},{\"role\":\"assistant\"},"
	    ASKS("And?"))).replies, 2);
	CU_ASSERT(first.own_tokens > 0 && first.own_tokens < next.own_tokens &&
	    next.own_tokens < next.prompt_tokens);
	CU_ASSERT_NOT_EQUAL(read_fields(INPUT("null", ASKS("How?"))).chat,
	    first.chat);
	CU_ASSERT_NOT_EQUAL(read_fields(INPUT("\"a\"", ASKS("Why?"))).chat,
	    read_fields(INPUT("\"b\"", ASKS("Why?"))).chat);
	CU_ASSERT_EQUAL(read_fields("{\"input\":[\"a\",\"b\"]}").prefix, 0);
}

static void
requirements_recognized(void)
{
#define PARTS(parts)	"{\"role\":\"user\",\"content\":[" parts "]}"
	static const char *const with[] = {
		"{\"images\":[\"AAAA\"]}",
		CHAT("{\"images\":[ \"AAAA\"]}"),
		CHAT(PARTS("{\"type\":\"image_url\"}")),
		CHAT(PARTS("{\"content\":[{\"type\":\"image\"}]}")),
		INPUT("null", PARTS("{\"type\":\"input_image\"}")),
		INPUT("null", "{\"output\":[{\"type\":\"input_image\"}]}"),
	}, *const without[] = {
		"{\"images\":[ ]}", CHAT("{\"images\":null}"),
		CHAT(ASKS("image")),
		CHAT(PARTS("{\"input\":{\"type\":\"image\"}}")),
	};
	size_t i;

	for (i = 0; i < sizeof(with) / sizeof(with[0]); i++)
		CU_ASSERT(read_fields(with[i]).has_images);
	for (i = 0; i < sizeof(without) / sizeof(without[0]); i++)
		CU_ASSERT_FALSE(read_fields(without[i]).has_images);
	CU_ASSERT(read_fields("{\"input\":\"a\",\"dimensions\":8}")
	    .has_dimensions);
	CU_ASSERT_FALSE(read_fields("{\"input\":\"a\",\"dimensions\":null}")
	    .has_dimensions);
}

static void
members_beyond_the_index_found(void)
{
	char body[512] = "{\"user\":\"a\",";
	int i;

	for (i = 0; i < 2 * JSON_INDEX_MEMBERS; i++)
		strcat(body, "\"x\":1,");
	strcat(body, "\"model\":\"m\"}");
	CU_ASSERT_STRING_EQUAL(read_fields(body).model, "m");
	strcpy(strrchr(body, '}'), ",\"USER\":\"b\"}");
	CU_ASSERT_EQUAL(refusal(body), 400);
}

static void
syntax_errors_have_a_position(void)
{
	static const char body[] = "{\"model\":\"\xc3\xa9\",\n \"\xc3\xa9\" 1}";
	struct request_fields fields;
	const char *why = "";

	CU_ASSERT_EQUAL(fields_read(&fields, body, strlen(body), &why), 400);
	CU_ASSERT_STRING_EQUAL(why,
	    "invalid JSON at line 2, column 6 (offset 21): expected ':'");
}

/* Change bytes of a valid text at random, and compare with jansson. */
static void
syntax_check_agrees_with_a_parser(void)
{
	static const char valid[] = "{\"a\":[1,-0.5e+1,true,null,{}],\"b\":"
	    "\"\\n\\u1234\xe2\x82\xac\xf0\x9f\x98\x80\",\"c\":[[],false]}",
	    bytes[] = "{}[]\",:\\ 01-.eu\n\x80\xa0\xc0\xe0\xed\xf4";
	char text[sizeof(valid)];
	unsigned int seed = 1, i, k;
	json_error_t error;
	json_t *value;
	size_t length;

	for (i = 0; i < 20000; i++) {
		memcpy(text, valid, sizeof(valid));
		length = sizeof(valid) - 1;
		for (k = 0; k < i % 3; k++)
			text[(size_t)rand_r(&seed) % length] =
			    bytes[(size_t)rand_r(&seed) % (sizeof(bytes) - 1)];
		if (i % 7 == 0)
			length = (size_t)rand_r(&seed) % length;
		value = json_loadb(text, length, JSON_DECODE_ANY, &error);
		if (value != NULL ||
		    json_error_code(&error) != json_error_numeric_overflow)
			CU_ASSERT_EQUAL_FATAL(value != NULL, json_syntax_error(
			    (struct json_part){ text, length }) == NULL);
		json_decref(value);
	}
}

/* Return the estimate for a string that repeats a pattern. */
static uint32_t
tokens_of_repeated(const char *pattern)
{
	static char body[200000];
	char *at = stpcpy(body, "{\"prompt\":\"");

	while (at < body + sizeof(body) - 200)
		at = stpcpy(at, pattern);
	strcpy(at, "\"}");
	return read_fields(body).prompt_tokens;
}

static void
escaped_base64_is_not_text(void)
{
#define LINE "QUJDREVGR0hJSktMTU5PUFFSU1RVVldYWVowMTIzNDU2Nzg5YWJjZGVmZ2hp"
	CU_ASSERT(tokens_of_repeated("QUJD\\/REVG") < 1100);
	CU_ASSERT(tokens_of_repeated("QUJD\\u002BREVG\\u002f") < 1100);
	CU_ASSERT(tokens_of_repeated(LINE "\\n") < 1100);
	CU_ASSERT(tokens_of_repeated(LINE "\\r\\n") < 1100);
	CU_ASSERT(tokens_of_repeated("word\\n") > 40000);
	CU_ASSERT(tokens_of_repeated("\\u5929\\u6c14") > 10000);
}

static void
marks_show_shared_prefix(void)
{
	static char text[20000], body[sizeof(text) + 100];
	struct prompt_marks marks[2];
	int i;

	for (i = 0; i < 2; i++) {
		memset(text, 'a', sizeof(text) - 1);
		text[5000] = (char)('a' + i);
		snprintf(body, sizeof(body), "{\"seed\":%d,\"prompt\":\"%s\"}",
		    100 * i, text);
		marks[i] = read_fields(body).marks;
		CU_ASSERT_EQUAL(marks[i].count, 9);
	}
	for (i = 0; i < 9; i++)
		CU_ASSERT_EQUAL(marks[0].hashes[i] == marks[1].hashes[i],
		    PROMPT_MARK_BYTES(i) < 5000);
	CU_ASSERT_EQUAL(read_fields("{\"prompt\":\"a\"}").marks.count, 0);
}

static void
escapes_count_as_utf8(void)
{
	static const char escaped[] = "\\u003c\\u0437\\u4E2D\\ud83d\\uDE00";

	CU_ASSERT_EQUAL(json_text_bytes((struct json_part){ escaped,
	    sizeof(escaped) - 1 }), 1 + 2 + 3 + 4);
	CU_ASSERT_EQUAL(json_text_bytes((struct json_part){ "\\\\u0437", 7 }),
	    7);
	CU_ASSERT_EQUAL(read_fields(
	    "{\"prompt\":\"\\u0437\\u0437\"}").prompt_tokens,
	    read_fields("{\"prompt\":\"\xd0\xb7\xd0\xb7\"}").prompt_tokens);
}

static const struct suite_test tests[] = {
	{ "escapes do not make a prompt longer",
	    escapes_count_as_utf8 },
	{ "a Responses conversation is identified",
	    responses_conversation_identified },
	{ "requirements are recognized", requirements_recognized },
	{ "members beyond the index are found",
	    members_beyond_the_index_found },
	{ "syntax errors have a position", syntax_errors_have_a_position },
	{ "the syntax check agrees with a parser",
	    syntax_check_agrees_with_a_parser },
	{ "escaped base64 is not text", escaped_base64_is_not_text },
	{ "reads the model", reads_the_model },
	{ "a request without a model is accepted",
	    request_without_model_accepted },
	{ "an invalid model field is rejected", invalid_model_field_rejected },
	{ "a chat is identified by its beginning",
	    chat_identified_by_beginning },
	{ "prompts are identified by their first kilobyte",
	    prompts_identified_by_first_kilobyte },
	{ "the turns of a chat are identified", turns_of_chat_identified },
	{ "marks show a shared prefix", marks_show_shared_prefix },
	{ "sessions are identified", sessions_identified },
	{ "estimates the length of a prompt",
	    estimates_the_length_of_a_prompt },
	{ "multiple prompts are distinguished from one",
	    multiple_prompts_distinguished_from_one },
	{ "unload requests are recognized", unload_requests_recognized },
	{ "empty and malformed requests are distinguished",
	    empty_and_malformed_requests_distinguished },
	{ "the legacy model field is accepted", legacy_model_field_accepted },
};

SUITE_MAIN("fields", tests)
