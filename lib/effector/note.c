#include "effector/note.h"

#include "lib/json_get.h"
#include "text/text.h"

static void
drop_one(struct note_list *list)
{
	size_t dropped = list->count - 1;

	for (size_t i = 0; i < list->count; i++)
		if (!list->notes[i].is_notable)
			dropped = i;
	list->count--;
	memmove(&list->notes[dropped], &list->notes[dropped + 1],
	    (list->count - dropped) * sizeof(*list->notes));
}

struct server_note *
note_add(struct note_list *list, const char *topic, bool is_notable)
{
	struct server_note *note;

	if (list->count == NOTES_MAX)
		drop_one(list);
	note = &list->notes[list->count++];
	*note = (struct server_note){ .is_notable = is_notable };
	text_clean(note->topic, sizeof(note->topic), topic);
	return note;
}

json_t *
note_list_to_json(const struct note_list *list)
{
	const struct server_note *note = list->notes;
	json_t *array = json_array();
	struct server_note clean;

	for (; note < list->notes + list->count; note++) {
		text_clean(clean.text, sizeof(clean.text), note->text);
		text_clean(clean.advice, sizeof(clean.advice), note->advice);
		(void)json_array_append_new(array, json_pack("{ss ss ss ss}",
		    "topic", note->topic, "notable", note->is_notable ? "yes" :
		    "no", "text", clean.text, "advice", clean.advice));
	}
	return array;
}

void
note_list_add_json(struct note_list *list, const json_t *array)
{
	struct server_note *note;
	json_t *row;
	size_t i;

	json_array_foreach(array, i, row) {
		note = note_add(list, json_get_text(row, "topic"),
		    strcmp(json_get_text(row, "notable"), "yes") == 0);
		text_clean(note->text, sizeof(note->text),
		    json_get_text(row, "text"));
		text_clean(note->advice, sizeof(note->advice),
		    json_get_text(row, "advice"));
	}
}
