/* Test splitting an embedding request into parts and joining the responses. */
#include <errno.h>
#include <string.h>

#include "../suite.h"
#include "indexed.h"
#include "router/batch/batch.h"

static struct json_part
json(const char *text)
{
	return (struct json_part){ text, strlen(text) };
}

/* Assert the contents of text, and free it. */
static void
assert_text(struct json_writer *text, const char *wanted)
{
	json_writer_add(text, "", 1);
	CU_ASSERT_STRING_EQUAL(text->bytes, wanted);
	json_writer_free(text);
	*text = (struct json_writer){ 0 };
}

static void
counts_inputs(void)
{
	static const struct {
		const char	*body;
		size_t		 count;
	} rows[] = {
		{ "{\"input\": [\"a\", \"b,\\\"]\", \"\"]}", 3 },
		{ "{\"input\": [[1, 2], [3]]}", 2 },
		{ "{\"input\": [1, 2, 3]}", 0 },
		{ "{\"input\": [\"a\", 2, \"b\"]}", 0 },
		{ "{\"input\": [\"a\", null]}", 0 },
		{ "{\"input\": \"a, b\"}", 0 },
		{ "{\"input\": []}", 0 },
		{ "{\"input\": [\"a\", \"b\"", 0 },
		{ "{\"input\": [\"a\"], \"Input\": [\"b\"]}", 0 },
		{ "{}", 0 },
	};
	struct json_part inputs;
	size_t i;

	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		CU_ASSERT_EQUAL(split_count(indexed(rows[i].body), &inputs),
		    rows[i].count);
}

static void
each_input_is_in_one_request(void)
{
	static const char *const wanted[] = {
		"{\"input\": [\"a\" , [1,2]], \"dimensions\": 8}",
		"{\"input\": [\"c\",\"d\"], \"dimensions\": 8}",
		"{\"input\": [\"e\"], \"dimensions\": 8}",
	};
	const struct json_part body = json("{\"input\": [ \"a\" , [1,2],\n"
	    "\"c\",\"d\",\"e\" ], \"dimensions\": 8}");
	struct split_share shares[3];
	struct json_writer text = { 0 };
	struct json_part inputs;
	size_t i;

	CU_ASSERT_EQUAL_FATAL(split_count(indexed(body.at), &inputs), 5);
	split_shares(inputs, 5, shares, 3);
	for (i = 0; i < 3; i++) {
		CU_ASSERT_EQUAL(shares[i].first, 2 * i);
		split_request(&text, body, inputs, &shares[i]);
		assert_text(&text, wanted[i]);
	}
}

static void
openai_responses_joined(void)
{
	const struct json_part answer = json("{\"usage\":{\"prompt_tokens\":7,"
	    "\"total_tokens\":8},\"data\":["
	    "{\"index\":1,\"embedding\":\"AA==\"},"
	    "{\"embedding\":[1e-9],\"index\":0}],\"model\":\"m\"}");
	const struct split_share share = { .first = 99, .count = 2 };
	struct split_sums sums = { .prompt_tokens = 3, .total_tokens = 4 };
	struct json_writer text = { 0 };

	CU_ASSERT_EQUAL(split_append(&text, &sums, answer, &share), 0);
	assert_text(&text, "{\"embedding\":[1e-9],\"index\":99},"
	    "{\"index\":100,\"embedding\":\"AA==\"}");
	CU_ASSERT_EQUAL(split_frame(&text, answer, &sums), 56);
	assert_text(&text, "{\"usage\":{\"prompt_tokens\":10,"
	    "\"total_tokens\":12},\"data\":[],\"model\":\"m\"}");
}

static void
ollama_responses_joined(void)
{
	const struct json_part answer = json("{\"embeddings\":[[1],[2,3]],"
	    "\"total_duration\":5,\"load_duration\":2,"
	    "\"prompt_eval_count\":6}");
	const struct split_share share = { .first = 4, .count = 2 };
	struct split_sums sums = { .prompt_tokens = 4, .load_ns = 3,
		.took_ns = 70 };
	struct json_writer text = { 0 };

	CU_ASSERT_EQUAL(split_append(&text, &sums, answer, &share), 0);
	assert_text(&text, "[1],[2,3]");
	CU_ASSERT_EQUAL(split_frame(&text, answer, &sums), 15);
	assert_text(&text, "{\"embeddings\":[],\"total_duration\":70,"
	    "\"load_duration\":3,\"prompt_eval_count\":10}");
}

static void
invalid_responses_rejected(void)
{
	static const char *const answers[] = {
		"", "{}", "[]", "{\"data\":null}", "{\"embeddings\":[[1]]}",
		"{\"embeddings\":[[1],[2],[3]]}", "{\"embeddings\":[[1],[2]",
		"{\"data\":[{\"index\":0}]}", "{\"data\":[{\"index\":0},{}]}",
		"{\"data\":[{\"index\":0},{\"index\":0}]}",
		"{\"data\":[{\"index\":0},{\"index\":2}]}",
		"{\"data\":[{\"index\":0},{\"index\":-1}]}",
		"{\"data\":[{\"index\":0},1]}",
	};
	const struct split_share share = { .count = 2 };
	struct split_sums sums = { 0 };
	struct json_writer text = { 0 };
	size_t i;

	for (i = 0; i < sizeof(answers) / sizeof(answers[0]); i++)
		CU_ASSERT_EQUAL(split_append(&text, &sums, json(answers[i]),
		    &share), -EBADMSG);
	CU_ASSERT_EQUAL(text.length, 0);
}

static const struct suite_test tests[] = {
	{ "counts inputs", counts_inputs },
	{ "each input is in one request", each_input_is_in_one_request },
	{ "OpenAI responses are joined", openai_responses_joined },
	{ "Ollama responses are joined", ollama_responses_joined },
	{ "invalid responses are rejected", invalid_responses_rejected },
};

SUITE_MAIN("split", tests)
