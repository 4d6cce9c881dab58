#include "shm/table_rows.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int
table_rows_bind(struct table_rows *rows,
    const struct drover_segment *segment, enum drover_core_table table)
{
	int error = drover_binding_make(&rows->binding, segment, table);

	if (error != 0)
		rows->binding.table = UINT32_MAX;
	return error;
}

static int
reserve_rows(struct table_rows *rows, size_t more)
{
	size_t capacity = rows->count + more;
	unsigned char *grown;

	if (capacity <= rows->capacity)
		return 0;
	grown = reallocarray(rows->rows, capacity, rows->binding.row_bytes);
	if (grown == NULL)
		return -ENOMEM;
	rows->rows = grown;
	rows->capacity = capacity;
	return 0;
}

void *
table_rows_append(struct table_rows *rows)
{
	return reserve_rows(rows, 1) != 0 ? NULL :
	    rows->rows + rows->count++ * rows->binding.row_bytes;
}

static int
add_part(struct table_rows *rows, const struct drover_snapshot *snapshot,
    uint32_t table, uint32_t max)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	const void *source;
	unsigned char *row;

	if (slots > max)
		slots = max;
	if (reserve_rows(rows, slots) != 0)
		return -ENOMEM;
	for (slot = 0; slot < slots; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL)
			continue;
		row = rows->rows + rows->count++ * rows->binding.row_bytes;
		drover_binding_decode(&rows->binding, source, row);
		memset(row, 0, sizeof(struct drover_row_header));
	}
	return 0;
}

int
table_rows_add(struct table_rows *rows,
    const struct drover_snapshot *snapshot, uint32_t max)
{
	int table = (int)rows->binding.table, error = 0;

	while (error == 0 && table >= 0) {
		error = add_part(rows, snapshot, (uint32_t)table, max);
		table = drover_table_more(snapshot->segment, (uint32_t)table);
	}
	return error;
}

void *
table_rows_at(const struct table_rows *rows, size_t i)
{
	return i < rows->count ?
	    rows->rows + i * rows->binding.row_bytes : NULL;
}

void
table_rows_free(struct table_rows *rows)
{
	free(rows->rows);
	rows->rows = NULL;
	rows->count = rows->capacity = 0;
}
