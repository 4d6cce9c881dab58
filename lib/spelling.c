#include "lib/spelling.h"

#include <string.h>

#include "lib/util.h"

#define WORD_LETTERS_MAX	40

unsigned int
spelling_distance(const char *left, const char *right)
{
	unsigned int row[3][WORD_LETTERS_MAX + 1], *swap, *before = row[0],
	    *last = row[1], *now = row[2];
	size_t n = strlen(left), m = strlen(right), i, j;

	if (n > WORD_LETTERS_MAX || m > WORD_LETTERS_MAX)
		return SPELLING_UNLIKE;
	for (j = 0; j <= m; j++)
		last[j] = before[j] = (unsigned int)j;
	for (i = 1; i <= n; i++) {
		now[0] = (unsigned int)i;
		for (j = 1; j <= m; j++) {
			now[j] = MIN(MIN(last[j], now[j - 1]) + 1,
			    last[j - 1] + (left[i - 1] != right[j - 1]));
			if (i > 1 && j > 1 && left[i - 1] == right[j - 2] &&
			    left[i - 2] == right[j - 1])
				now[j] = MIN(now[j], before[j - 2] + 1);
		}
		swap = before;
		before = last;
		last = now;
		now = swap;
	}
	return last[m];
}

unsigned int
spelling_typos(const char *typed, const char *word)
{
	unsigned int distance = spelling_distance(typed, word);

	return distance <= MIN(strlen(typed) / 3, 2) ? distance :
	    SPELLING_UNLIKE;
}
