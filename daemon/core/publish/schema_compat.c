#include "core/publish/report.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

/* The position of a local column in the remote schema. */
struct source {
	uint32_t	offset;
	uint32_t	width;		/* 0 if the column is missing */
};

struct schema_compat {
	struct flight_image	image;
	/* Index of the matching table, or -ENOENT. */
	int			tables[SEGMENT_TABLES_MAX];
	struct source		*sources[SEGMENT_TABLES_MAX];
};

static const struct flight_column *
find_column(const struct flight_table *table,
    const struct flight_column *wanted)
{
	uint32_t i;

	for (i = 0; i < table->column_count; i++)
		if (strcmp(table->columns[i].name, wanted->name) == 0 &&
		    table->columns[i].type == wanted->type)
			return &table->columns[i];
	return NULL;
}

static int
match_table(struct schema_compat *compat, const struct flight_image *like,
    uint32_t number)
{
	const struct flight_table *own = &like->tables[number];
	const struct flight_column *column;
	int other = flight_table_find(&compat->image, own->name);
	struct source *sources;
	uint32_t i;

	compat->tables[number] = other;
	if (other < 0)
		return 0;
	sources = calloc(own->column_count + 1, sizeof(*sources));
	if (sources == NULL)
		return -ENOMEM;
	compat->sources[number] = sources;
	for (i = 0; i < own->column_count; i++) {
		column = find_column(&compat->image.tables[other],
		    &own->columns[i]);
		if (column != NULL)
			sources[i] = (struct source){ column->offset,
				column->width };
	}
	return 0;
}

struct schema_compat *
schema_compat_new(const void *schema, size_t bytes,
    const struct flight_image *like)
{
	struct schema_compat *compat = calloc(1, sizeof(*compat));
	uint32_t i;
	int error;

	if (compat == NULL)
		return NULL;
	error = flight_image_init(&compat->image, schema, bytes);
	for (i = 0; error == 0 && i < like->table_count; i++)
		error = match_table(compat, like, i);
	if (error == 0)
		return compat;
	schema_compat_free(compat);
	return NULL;
}

void
schema_compat_free(struct schema_compat *compat)
{
	size_t i;

	if (compat == NULL)
		return;
	for (i = 0; i < SEGMENT_TABLES_MAX; i++)
		free(compat->sources[i]);
	flight_image_free(&compat->image);
	free(compat);
}

/* Copy one column.  A longer remote string is truncated and terminated. */
static void
copy_column(const struct flight_column *column, const struct source *source,
    const unsigned char *from, unsigned char *to)
{
	const double unknown = NAN;
	uint32_t width = source->width < column->width ? source->width :
	    column->width;

	if (width > 0)
		memcpy(to + column->offset, from + source->offset, width);
	else if (column->type == DROVER_TYPE_F64)
		memcpy(to + column->offset, &unknown, sizeof(unknown));
	if (column->type == DROVER_TYPE_CHAR)
		to[column->offset + column->width - 1] = '\0';
}

static void
translate_row(const struct flight_table *own, const struct source *sources,
    const unsigned char *from, unsigned char *to)
{
	uint32_t i;

	memset(to, 0, own->row_bytes);
	if (flight_generation(from) == 0)
		return;
	memcpy(to, from, sizeof(struct drover_row_header));
	for (i = 0; i < own->column_count; i++)
		copy_column(&own->columns[i], &sources[i], from, to);
}

static int
translate_table(const struct schema_compat *compat, uint32_t number,
    struct flight_table *own)
{
	const struct flight_table *other;
	uint32_t slot, used;
	int error;

	/* Clear any rows left by a previous sender. */
	if (compat->tables[number] < 0)
		return flight_table_resize(own, 0);
	other = &compat->image.tables[compat->tables[number]];
	used = other->used < own->rows_max ? other->used : own->rows_max;
	error = flight_table_resize(own, used);
	if (error != 0)
		return error;
	for (slot = 0; slot < used; slot++)
		translate_row(own, compat->sources[number],
		    flight_row(other, slot), flight_row(own, slot));
	return 0;
}

int
schema_compat_apply(struct schema_compat *compat,
    const struct flight_record *record, struct flight_image *rows)
{
	int error = flight_record_apply(&compat->image, record);
	uint32_t i;

	for (i = 0; error == 0 && i < rows->table_count; i++)
		error = translate_table(compat, i, &rows->tables[i]);
	return error;
}
