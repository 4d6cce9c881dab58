#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/publish/table_image.h"
#include "lib/str.h"
#include "replica/name.h"

void
table_image_init(struct table_image *image, uint32_t table,
    const struct segment_table *schema)
{
	memset(image, 0, sizeof(*image));
	image->table = table;
	image->row_bytes = schema->row_bytes;
	image->rows_max = schema->rows_max;
	image->slots_max = schema->rows_max * segment_tables_of(table);
}

void
table_image_free(struct table_image *image)
{
	size_t slot;

	for (slot = 0; slot < image->slots; slot++)
		free(image->rows[slot].row);
	free(image->rows);
	free(image->buckets);
	memset(image, 0, sizeof(*image));
}

void
table_image_begin(struct table_image *image)
{
	size_t slot;

	for (slot = 0; slot < image->slots; slot++)
		image->rows[slot].named = false;
	image->next = 0;
	image->left_out = 0;
}

static uint32_t *
bucket_of(const struct table_image *image, const char *key)
{
	assert(image->slots > 0);
	return &image->buckets[name_hash(key, strlen(key)) % image->slots];
}

static void
link_slot(struct table_image *image, size_t slot)
{
	struct table_image_row *row = &image->rows[slot];
	uint32_t *bucket = bucket_of(image, row->key);

	row->next = *bucket;
	*bucket = (uint32_t)slot + 1;
	image->looked++;
}

static void
unlink_slot(struct table_image *image, size_t slot)
{
	uint32_t *link = bucket_of(image, image->rows[slot].key);

	for (; *link != slot + 1; link = &image->rows[*link - 1].next)
		image->looked++;
	*link = image->rows[slot].next;
}

static bool
slot_holds(struct table_image *image, size_t slot, const char *key)
{
	image->looked++;
	return image->rows[slot].row != NULL &&
	    strcmp(image->rows[slot].key, key) == 0;
}

/*
 * Rows are set in nearly the same order every time, so try the slot after the
 * previous match first.
 */
static struct table_image_row *
find_row(struct table_image *image, const char *key)
{
	size_t slot = image->next;
	uint32_t link;

	if (image->slots == 0)
		return NULL;
	if (slot >= image->slots || !slot_holds(image, slot, key)) {
		link = *bucket_of(image, key);
		while (link != 0 && !slot_holds(image, link - 1, key))
			link = image->rows[link - 1].next;
		if (link == 0)
			return NULL;
		slot = link - 1;
	}
	image->next = slot + 1;
	return &image->rows[slot];
}

const void *
table_image_row(struct table_image *image, const char *key)
{
	struct table_image_row *row;
	size_t next;

	next = image->next;
	row = find_row(image, key);
	image->next = next;
	return row == NULL ? NULL : row->row;
}

static int
grow_slots(struct table_image *image)
{
	struct table_image_row *rows;
	uint32_t *buckets;
	size_t slots, slot;

	slots = image->slots == 0 ? 8 : image->slots * 2;
	if (slots > image->slots_max)
		slots = image->slots_max;
	if (slots <= image->slots)
		return -ENOSPC;
	buckets = calloc(slots, sizeof(*buckets));
	rows = buckets == NULL ? NULL :
	    reallocarray(image->rows, slots, sizeof(*rows));
	if (rows == NULL) {
		free(buckets);
		return -ENOMEM;
	}
	memset(rows + image->slots, 0, (slots - image->slots) * sizeof(*rows));
	free(image->buckets);
	image->rows = rows;
	image->buckets = buckets;
	image->slots = slots;
	for (slot = 0; slot < slots; slot++)
		if (rows[slot].row != NULL)
			link_slot(image, slot);
	return 0;
}

static int
allocate_slot(struct table_image *image, const char *key,
    struct table_image_row **taken)
{
	struct table_image_row *row;
	size_t slot;
	int error;

	for (slot = image->taken; slot < image->slots; slot++) {
		image->looked++;
		if (image->rows[slot].row == NULL)
			break;
	}
	image->taken = slot;
	if (slot == image->slots && (error = grow_slots(image)) != 0)
		return error;
	row = &image->rows[slot];
	row->row = calloc(1, image->row_bytes);
	if (row->row == NULL)
		return -ENOMEM;
	str_set(row->key, sizeof(row->key), key);
	row->filled++;
	link_slot(image, slot);
	image->next = image->taken = slot + 1;
	*taken = row;
	return 0;
}

static void
mark_dirty(struct table_image *image, size_t slot)
{
	if (image->touched_to == 0 || slot < image->touched_from)
		image->touched_from = slot;
	if (slot >= image->touched_to)
		image->touched_to = slot + 1;
}

int
table_image_name(struct table_image *image, const char *key,
    const void *row)
{
	struct table_image_row *kept;
	int error;

	kept = find_row(image, key);
	if (kept == NULL) {
		error = allocate_slot(image, key, &kept);
		if (error == -ENOSPC)
			image->left_out++;
		if (error != 0)
			return error == -ENOSPC ? 0 : error;
	}
	memcpy(kept->row, row, image->row_bytes);
	kept->named = true;
	mark_dirty(image, (size_t)(kept - image->rows));
	return 0;
}

static void
free_slot(struct table_image *image, size_t slot)
{
	struct table_image_row *row = &image->rows[slot];

	unlink_slot(image, slot);
	if (slot < image->taken)
		image->taken = slot;
	free(row->row);
	row->row = NULL;
	row->key[0] = '\0';
	mark_dirty(image, slot);
}

void
table_image_forget(struct table_image *image, const char *key)
{
	const struct table_image_row *row = find_row(image, key);

	if (row != NULL)
		free_slot(image, (size_t)(row - image->rows));
}

void
table_image_end(struct table_image *image,
    void (*gone)(void *context, const void *row), void *context)
{
	struct table_image_row *row;
	size_t slot;

	for (slot = 0; slot < image->slots; slot++) {
		row = &image->rows[slot];
		if (row->row == NULL || row->named)
			continue;
		if (gone != NULL)
			gone(context, row->row);
		free_slot(image, slot);
		/* An omitted row can use this slot next time. */
		if (image->left_out > 0)
			image->left_out--;
	}
}

static int
write_slot(const struct table_image *image, struct segment_writer *writer,
    uint32_t slot)
{
	const unsigned char *row = image->rows[slot].row;
	uint32_t part = slot / image->rows_max;
	uint32_t table = image->table;

	/* Only the wide schema has continuation tables. */
	if (segment_table_count(writer) == SEGMENT_WIDE_TABLES)
		table = segment_table_part(table, part);
	else if (part > 0)
		return row != NULL ? -ENOSPC : 0;
	slot %= image->rows_max;
	return row != NULL ? segment_put(writer, table, slot, row) :
	    segment_remove(writer, table, slot);
}

int
table_image_write(const struct table_image *image,
    struct segment_writer *writer, uint32_t max, bool all)
{
	size_t slot = all ? 0 : image->touched_from;
	size_t to = all ? image->slots : image->touched_to;
	int error = 0;

	for (; error == 0 && slot < to && slot < max; slot++)
		error = write_slot(image, writer, (uint32_t)slot);
	return error;
}

void
table_image_written(struct table_image *image)
{
	image->touched_from = image->touched_to = 0;
}

uint32_t
table_image_used(const struct table_image *image)
{
	uint32_t used = (uint32_t)image->slots;

	while (used > 0 && image->rows[used - 1].row == NULL)
		used--;
	return used;
}

uint32_t
table_image_count(const struct table_image *image)
{
	uint32_t count = 0;
	size_t slot;

	for (slot = 0; slot < image->slots; slot++)
		count += image->rows[slot].row != NULL;
	return count;
}
