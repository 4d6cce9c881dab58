/* Test separating <think> reasoning from the text of a response. */
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "translate/chat.h"

/* Split text into reasoning and answer, feeding size bytes at a time. */
static void
split(const char *text, size_t size, char thoughts[64], char answer[64])
{
	struct thought thought = { .phase = REASONING_UNKNOWN };
	size_t length = strlen(text), at, more;
	struct reasoning_piece piece;

	thoughts[0] = answer[0] = '\0';
	for (at = 0; at < length; at += more) {
		more = length - at < size ? length - at : size;
		reasoning_add(&thought, text + at, more);
		while (reasoning_next(&thought, at + more == length, &piece)) {
			CU_ASSERT_TRUE(piece.length > 0);
			strncat(piece.thinks ? thoughts : answer, piece.bytes,
			    piece.length);
		}
	}
	json_writer_free(&thought.held);
}

static void
reasoning_separated_from_text(void)
{
	static const struct {
		const char	*text, *thoughts, *answer;
	} cases[] = {
		{ "hello", "", "hello" },
		{ " <think>\nhm < </thin \n</think>\n\n a <think>",
		    "hm < </thin \n", "a <think>" },
		{ "<think></think>a", "", "a" },
		{ "<think>\n\n</think>\n\na", "", "a" },
		/* The output ends before the closing tag. */
		{ "<think>hm</thi", "hm</thi", "" },
		{ "<think>", "", "" },
		/* These contain no reasoning. */
		{ " <thin", "", " <thin" },
		{ "\n a", "", "\n a" },
		{ "a <think>b</think>", "", "a <think>b</think>" },
	};
	char thoughts[64], answer[64];
	size_t i, size;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		for (size = 1; size <= strlen(cases[i].text); size++) {
			split(cases[i].text, size, thoughts, answer);
			CU_ASSERT_STRING_EQUAL(thoughts, cases[i].thoughts);
			CU_ASSERT_STRING_EQUAL(answer, cases[i].answer);
		}
}

static void
reasoning_emitted_as_early_as_possible(void)
{
	struct thought thought = { .phase = REASONING_UNKNOWN };
	struct reasoning_piece piece;

	reasoning_add(&thought, "<think>a", 8);
	CU_ASSERT_TRUE(reasoning_next(&thought, false, &piece));
	CU_ASSERT_TRUE(piece.thinks && piece.length == 1);
	CU_ASSERT_FALSE(reasoning_next(&thought, false, &piece));
	reasoning_add(&thought, "b<", 2);
	CU_ASSERT_TRUE(reasoning_next(&thought, false, &piece));
	CU_ASSERT_TRUE(piece.length == 1 && piece.bytes[0] == 'b');
	CU_ASSERT_FALSE(reasoning_next(&thought, false, &piece));
	json_writer_free(&thought.held);
}

static const struct suite_test tests[] = {
	{ "reasoning is separated from the text",
	    reasoning_separated_from_text },
	{ "reasoning is emitted as early as possible",
	    reasoning_emitted_as_early_as_possible },
};

SUITE_MAIN("router thought", tests)
