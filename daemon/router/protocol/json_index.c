#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "router/protocol/json_index.h"

#define WORD_BYTES	32

const struct json_index *
json_index_build(struct json_index *index, struct json_part json)
{
	struct json_part key, value;
	struct json_scan scan;
	int more;

	index->json = json;
	index->valid = false;
	index->count = index->text_bytes = 0;
	if (json.at == NULL || json_scan_begin(&scan, json, '{') != 0)
		return index;
	while ((more = json_scan_next(&scan, &key, &value)) > 0) {
		if (index->count == JSON_INDEX_MEMBERS)
			continue;
		index->keys[index->count] = key;
		index->values[index->count++] = value;
		index->rest = scan;
	}
	index->text_bytes = scan.text_bytes;
	index->valid = more == 0 && json_scan_alone(&scan);
	return index;
}

const struct json_index *
json_index_reuse(const struct json_index *known, struct json_part json,
    struct json_index *spare)
{
	return known != NULL && known->json.at == json.at &&
	    known->json.length == json.length ? known :
	    json_index_build(spare, json);
}

/* Store a member if it has one of the names.  Returns true for a duplicate. */
static bool
match_member(struct json_part key, struct json_part value,
    const char *const *names, struct json_part *values, size_t count)
{
	char name[WORD_BYTES];
	bool duplicate;
	size_t i = 0;

	/* Most keys can be rejected by their first letter, without decoding. */
	if (key.at[1] != '\\')
		while (i < count && (key.at[1] | ' ') != names[i][0])
			i++;
	if (i == count || json_part_text(key, name, sizeof(name)) < 0)
		return false;
	for (; i < count; i++)
		if ((name[0] | ' ') == names[i][0] &&
		    strcasecmp(name, names[i]) == 0) {
			duplicate = values[i].at != NULL;
			values[i] = value;
			return duplicate;
		}
	return false;
}

int
json_index_members(const struct json_index *index, const char *const *names,
    struct json_part *values, size_t count)
{
	struct json_part key, value;
	struct json_scan scan;
	bool duplicate = false;
	size_t i;

	memset(values, 0, count * sizeof(*values));
	if (!index->valid)
		return -EBADMSG;
	for (i = 0; i < index->count; i++)
		duplicate |= match_member(index->keys[i], index->values[i],
		    names, values, count);
	if (index->count == JSON_INDEX_MEMBERS)
		for (scan = index->rest;
		    json_scan_next(&scan, &key, &value) > 0;)
			duplicate |= match_member(key, value, names, values,
			    count);
	return duplicate ? -EEXIST : 0;
}

struct json_part
json_index_get(const struct json_index *index, const char *name)
{
	struct json_part value;

	(void)json_index_members(index, &name, &value, 1);
	return value;
}

struct json_part
json_index_exact(const struct json_index *index, const char *name)
{
	struct json_part key, value, found = { 0 };
	struct json_scan scan;
	size_t i;

	if (!index->valid)
		return found;
	for (i = 0; i < index->count; i++)
		if (json_part_is(index->keys[i], name))
			found = index->values[i];
	if (index->count == JSON_INDEX_MEMBERS)
		for (scan = index->rest;
		    json_scan_next(&scan, &key, &value) > 0;)
			if (json_part_is(key, name))
				found = value;
	return found;
}

struct json_part
json_part_get(struct json_part object, const char *name)
{
	struct json_index index;

	return json_index_get(json_index_build(&index, object), name);
}

bool
json_part_is(struct json_part part, const char *word)
{
	char text[WORD_BYTES];

	return json_part_text(part, text, sizeof(text)) >= 0 &&
	    strcmp(text, word) == 0;
}

bool
json_scan_element(struct json_scan *scan, struct json_part *element)
{
	struct json_part none;

	return scan->at != NULL && json_scan_next(scan, &none, element) > 0;
}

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
