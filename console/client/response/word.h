/* Converts the words in a response back to the values of a dictionary. */
#ifndef DROVER_CLIENT_WORD_H
#define DROVER_CLIENT_WORD_H

#include <stdint.h>
#include <string.h>

#include <drover/enums.h>

#include "lib/json_get.h"

struct dictionary_word {
	const char	*text;		/* NULL terminates the array */
	uint8_t		 value;
};

static inline uint8_t
word_find(const struct dictionary_word *word, const char *text)
{
	for (; text != NULL && word->text != NULL; word++)
		if (strcmp(word->text, text) == 0)
			return word->value;
	return 0;
}

#define WORD_ENTRY(dictionary, NAME, value, text)	{ text, value },
/* Return a member's value in a dictionary of enums.def, or 0 if unknown. */
#define WORD_READ(object, member, DICTIONARY)				\
	word_find((const struct dictionary_word[]){			\
	    DROVER_DICTIONARY_##DICTIONARY(WORD_ENTRY) { NULL, 0 } },	\
	    json_get_string(object, member))

#endif
