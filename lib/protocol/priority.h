/* The names of the priority classes: "batch", "normal" and "urgent". */
#ifndef DROVER_PROTOCOL_PRIORITY_H
#define DROVER_PROTOCOL_PRIORITY_H

#include <string.h>

#include <drover/rows.h>

#include "schedule/schedule.h"

static const char *const class_words[SCHEDULE_CLASSES] = {
#define WORD(dictionary, name, value, text)	[value] = text,
	DROVER_DICTIONARY_REQUEST_CLASS(WORD)
#undef WORD
};

/* Returns SCHEDULE_CLASSES for an unknown name. */
static inline enum schedule_class
class_find(const char *word)
{
	unsigned int class = 0;

	while (class < SCHEDULE_CLASSES &&
	    strcmp(class_words[class], word) != 0)
		class++;
	return (enum schedule_class)class;
}

#endif
