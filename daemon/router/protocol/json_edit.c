#include "router/protocol/json_index.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Insert an edit in sorted position.  Returns NULL if the list is full. */
static struct edit *
insert(struct edits *edits, struct json_part old)
{
	struct edit *edit = edits->all + edits->count;

	if (edits->count == EDITS_MAX)
		return NULL;
	edits->count++;
	for (; edit > edits->all && edit[-1].old.at > old.at; edit--)
		edit[0] = edit[-1];
	memset(edit, 0, sizeof(*edit));
	edit->old = old;
	return edit;
}

void
json_edit_add(struct edits *edits, struct json_part old, struct json_part text)
{
	struct edit *edit = insert(edits, old);

	if (edit != NULL)
		edit->text = text;
}

void
json_edit_number(struct edits *edits, struct json_part old, int64_t number)
{
	struct edit *edit = insert(edits, old);

	if (edit != NULL)
		snprintf(edit->number, sizeof(edit->number), "%" PRId64,
		    number);
}

void
json_edit_write(const struct edits *edits, struct json_part json,
    struct json_writer *to)
{
	const char *at = json.at;
	const struct edit *edit;
	size_t i;

	for (i = 0; i < edits->count; i++) {
		edit = &edits->all[i];
		json_writer_add(to, at, (size_t)(edit->old.at - at));
		if (edit->text.at != NULL)
			json_writer_add(to, edit->text.at, edit->text.length);
		else
			json_writer_text(to, edit->number);
		at = edit->old.at + edit->old.length;
	}
	json_writer_add(to, at, (size_t)(json.at + json.length - at));
}
