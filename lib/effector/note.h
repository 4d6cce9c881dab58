/* Notes about a server: results of an examination that raise no fault. */
#ifndef DROVER_EFFECTOR_NOTE_H
#define DROVER_EFFECTOR_NOTE_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "lib/str.h"

#define NOTES_MAX	16

/* The members are those of server_note.def. */
struct server_note {
	char	topic[15];
	bool	is_notable;
	char	text[384];
	char	advice[448];
};

struct note_list {
	size_t			count;
	struct server_note	notes[NOTES_MAX];
};

/* Append to a text of a note, as far as it fits. */
#define NOTE_SAY(note, ...)						\
	str_add((note)->text, sizeof((note)->text), __VA_ARGS__)
#define NOTE_ADVISE(note, ...)						\
	str_add((note)->advice, sizeof((note)->advice), __VA_ARGS__)

/* Add a note without texts.  A full list drops its least important note. */
struct server_note *note_add(struct note_list *list, const char *topic,
	    bool is_notable);
/* Return a new array of the notes, in the form of the table's rows. */
json_t	*note_list_to_json(const struct note_list *list);
/* Add the notes of such an array, which may be NULL and is not trusted. */
void	note_list_add_json(struct note_list *list, const json_t *array);

#endif
