/* Test the splitting of a configured command into words. */
#include <errno.h>
#include <stdlib.h>

#include "process/command_line.h"
#include "tests/unit/suite.h"

static void
commands_split_into_words(void)
{
	static const struct {
		const char	*line;
		int		 count;
		const char	*last;
	} cases[] = {
		{ "a", 1, "a" }, { "  a   b ", 2, "b" },
		{ "a 'b c'", 2, "b c" }, { "a \"b c\"d", 2, "b cd" },
		{ "a b\\ c", 2, "b c" }, { "a ''", 2, "" },
		{ "a '\\'", 2, "\\" }, { "a $HOME *", 3, "*" },
		{ "", -EINVAL, NULL }, { "   ", -EINVAL, NULL },
		{ "a 'b", -EINVAL, NULL }, { "a \\", -EINVAL, NULL },
	};
	char *words[COMMAND_WORDS_MAX + 1];
	size_t i;
	int count;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		count = command_split(cases[i].line, words);
		CU_ASSERT_EQUAL_FATAL(count, cases[i].count);
		if (count < 0)
			continue;
		CU_ASSERT_STRING_EQUAL(words[count - 1], cases[i].last);
		CU_ASSERT_PTR_NULL(words[count]);
		free(words[0]);
	}
}

static const struct suite_test tests[] = {
	{ "commands are split into words", commands_split_into_words },
};

SUITE_MAIN("command line", tests)
