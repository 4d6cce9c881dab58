#include <errno.h>
#include <string.h>

#include "input/input.h"

/*
 * Unquote one word and advance *at. Returns -EINVAL if a quote is not closed.
 */
static int
parse_word(char **at)
{
	char *from = *at, *to = *at, quote = 0;

	for (; *from != '\0'; from++) {
		if (quote == 0 && (*from == ' ' || *from == '\t'))
			break;
		if (*from == quote && quote != 0)
			quote = 0;
		else if (quote == 0 && (*from == '\'' || *from == '"'))
			quote = *from;
		else if (*from == '\\' && quote != '\'' && from[1] != '\0')
			*to++ = *++from;
		else
			*to++ = *from;
	}
	*at = *from != '\0' ? from + 1 : from;
	*to = '\0';
	return quote == 0 ? 0 : -EINVAL;
}

int
words_split(char *line, char **words, int most)
{
	int count = 0;

	for (line += strspn(line, " \t"); *line != '\0';
	    line += strspn(line, " \t")) {
		if (count == most)
			return -E2BIG;
		words[count++] = line;
		if (parse_word(&line) != 0)
			return -EINVAL;
	}
	return count;
}
