#include "effect.h"

#include "list_rows.h"

const char *
effect_line(const json_t *effect, char line[EFFECT_BYTES])
{
	char object[LIST_WORD_BYTES], old[LIST_WORD_BYTES];
	char new[LIST_WORD_BYTES];

	list_word(effect, "object", object);
	list_word(effect, "old", old);
	list_word(effect, "new", new);
	snprintf(line, EFFECT_BYTES, "%.128s: %.440s%s%.440s", object, old,
	    old[0] != '\0' ? " -> " : "", new[0] != '\0' ? new : "none");
	return line;
}
