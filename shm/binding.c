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

#define FAULT_TEXT_GROWTH	128

/*
 * The drover_binding_make() symbol, which is called by programs built against
 * the first release.  It uses the row sizes of that release's rows.h.
 */
int	released_binding_make(struct drover_binding *binding,
	    const struct drover_segment *segment,
	    enum drover_core_table table) __asm__("drover_binding_make");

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

/*
 * In the first release the text column of a fault was shorter.  Adjust its
 * width and the offsets of the columns that follow it.
 */
static void
shorten_text(struct drover_binding *binding)
{
	const uint32_t text = offsetof(struct drover_fault_row, text);
	struct drover_bound *bound;
	uint32_t i;

	for (i = 0; i < binding->columns; i++) {
		bound = &binding->bound[i];
		if (bound->offset == text)
			bound->width -= FAULT_TEXT_GROWTH;
		else if (bound->offset > text)
			bound->offset -= FAULT_TEXT_GROWTH;
	}
	binding->row_bytes -= FAULT_TEXT_GROWTH;
}

int
released_binding_make(struct drover_binding *binding,
    const struct drover_segment *segment, enum drover_core_table table)
{
	static const uint32_t row_bytes[DROVER_TABLES] = {
		[DROVER_TABLE_NODE] = 1520,
		[DROVER_TABLE_METRIC] = 216,
		[DROVER_TABLE_DEVICE] = 480,
		[DROVER_TABLE_BACKEND] = 592,
		[DROVER_TABLE_MODEL] = 336,
		[DROVER_TABLE_PROCESS] = 240,
		[DROVER_TABLE_MEMBER] = 584,
		[DROVER_TABLE_HOLD] = 296,
		[DROVER_TABLE_NOTE] = 408,
		[DROVER_TABLE_AUDIT] = 664,
		[DROVER_TABLE_FAULT] = 536 + FAULT_TEXT_GROWTH,
		[DROVER_TABLE_PREDICTION] = 448,
		[DROVER_TABLE_ACCURACY] = 120,
		[DROVER_TABLE_PLAN] = 1272,
		[DROVER_TABLE_STEP] = 504,
		[DROVER_TABLE_ARM] = 144,
		[DROVER_TABLE_ROUTE] = 416,
		[DROVER_TABLE_QUEUE] = 240,
		[DROVER_TABLE_REQUEST] = 720,
		[DROVER_TABLE_KEY] = 320,
		[DROVER_TABLE_USAGE] = 184,
		[DROVER_TABLE_TRANSFER] = 432,
		[DROVER_TABLE_WORKER] = 152,
		[DROVER_TABLE_LATENCY] = 360
	};
	int error;

	if ((uint32_t)table >= DROVER_TABLES)
		return -ENOENT;
	error = drover_binding_fit(binding, segment, table, row_bytes[table]);
	if (error == 0 && table == DROVER_TABLE_FAULT)
		shorten_text(binding);
	return error;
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
