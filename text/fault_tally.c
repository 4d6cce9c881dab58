#include "text/fault_tally.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"

/* Further classes are only counted. */
#define NAMED_CLASSES	3

void
fault_tally_add(struct fault_tally *tally, const char *class)
{
	struct fault_tally_class *classes = tally->classes, moved;
	size_t i = 0;

	tally->total++;
	while (i < tally->class_count && strcmp(classes[i].name, class) != 0)
		i++;
	if (i == FAULT_TALLY_CLASSES || strlen(class) >= sizeof(moved.name))
		return;
	if (i == tally->class_count) {
		tally->class_count++;
		str_set(classes[i].name, sizeof(classes[i].name), class);
	}
	classes[i].count++;
	moved = classes[i];
	for (; i > 0 && classes[i - 1].count < moved.count; i--)
		classes[i] = classes[i - 1];
	classes[i] = moved;
}

const char *
fault_tally_format(const struct fault_tally *tally, const char *shared,
    char *text, size_t size)
{
	size_t rest = tally->total;

	text[0] = '\0';
	for (size_t i = 0; i < tally->class_count && i < NAMED_CLASSES; i++) {
		str_add(text, size, "%s%zu %s", i > 0 ? ", " : "",
		    tally->classes[i].count, tally->classes[i].name);
		rest -= tally->classes[i].count;
	}
	if (rest > 0)
		str_add(text, size, ", %zu more", rest);
	if (shared[0] != '\0')
		str_add(text, size, " (%s)", shared);
	return text;
}
