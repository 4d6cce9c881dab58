/* Lookup in short arrays of words. */
#ifndef DROVER_LIB_WORDS_H
#define DROVER_LIB_WORDS_H

#include <string.h>

#include "lib/util.h"

/* Return the index of the first word that compares equal, or -1. */
static inline int
words_find(const char *const *words, size_t count, const char *word,
    int (*compare)(const char *, const char *))
{
	for (size_t i = 0; i < count; i++)
		if (compare(words[i], word) == 0)
			return (int)i;
	return -1;
}

/* Check whether an array has a word, exactly or in any letter case. */
#define WORDS_HAVE(array, word) \
	(words_find(array, ARRAY_SIZE(array), word, strcmp) >= 0)
#define WORDS_HAVE_NOCASE(array, word) \
	(words_find(array, ARRAY_SIZE(array), word, strcasecmp) >= 0)

#endif
