/*
 * Decode the rows of a segment of any version into the structs of rows.h,
 * matching columns by name.
 */
#include <errno.h>
#include <math.h>
#include <stddef.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/utf8.h"
#include "shm/reader.h"
#include "shm/writer.h"

static void
bind_column(struct drover_bound *bound,
    const struct drover_segment *segment, uint32_t table,
    const struct segment_column *wanted)
{
	bound->offset = wanted->offset;
	bound->width = wanted->width;
	bound->type = wanted->type;
	if (drover_column_find(segment, table, wanted->name,
	    &bound->source) != 0 || bound->source.type != wanted->type)
		bound->source.width = 0;
}

int
drover_binding_fit(struct drover_binding *binding,
    const struct drover_segment *segment, enum drover_core_table table,
    uint32_t row_bytes)
{
	const struct segment_column *column;
	const struct segment_table *wanted;
	uint32_t i;
	int index;

	if ((uint32_t)table >= segment_core_schema.table_count)
		return -ENOENT;
	wanted = &segment_core_schema.tables[table];
	if (wanted->column_count > DROVER_BINDING_COLUMNS_MAX)
		return -E2BIG;
	index = drover_table_find(segment, wanted->name);
	if (index < 0)
		return index;
	/* Clear only the entries in use, so the rest need not be paged in. */
	memset(binding->bound, 0,
	    wanted->column_count * sizeof(binding->bound[0]));
	binding->table = (uint32_t)index;
	binding->row_bytes = row_bytes == 0 ? wanted->row_bytes : row_bytes;
	for (i = 0; i < wanted->column_count; i++) {
		column = &wanted->columns[i];
		if (column->offset + column->width > binding->row_bytes)
			break;
		bind_column(&binding->bound[i], segment, binding->table,
		    column);
	}
	binding->columns = i;
	return 0;
}

static void
decode_column(const struct drover_bound *bound, const unsigned char *source,
    unsigned char *row)
{
	const double missing = NAN;
	size_t width = bound->source.width;

	if (width == 0) {
		/* The row is already zeroed, so only NaN must be stored. */
		if (bound->type == DROVER_TYPE_F64)
			memcpy(row + bound->offset, &missing, sizeof(missing));
		return;
	}
	if (bound->type == DROVER_TYPE_CHAR && width >= bound->width)
		width = utf8_boundary((const char *)source +
		    bound->source.offset, bound->width - 1);
	memcpy(row + bound->offset, source + bound->source.offset, width);
}

void
drover_binding_decode(const struct drover_binding *binding,
    const void *source, void *row)
{
	uint32_t i;

	memset(row, 0, binding->row_bytes);
	memcpy(row, source, sizeof(struct drover_row_header));
	for (i = 0; i < binding->columns; i++)
		decode_column(&binding->bound[i], source, row);
}
