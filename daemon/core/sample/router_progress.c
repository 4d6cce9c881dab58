#include "core/sample/router_reader.h"

#include <string.h>

#include "shm/sigbus.h"

#define ATTEMPTS	4

/* Check that a column exists and lies where struct progress_row has it. */
static bool
has_column(const struct drover_segment *segment, int table, const char *name,
    size_t offset, size_t width)
{
	struct drover_column column;

	return table >= 0 && drover_column_find(segment, (uint32_t)table, name,
	    &column) == 0 && column.offset == offset && column.width == width;
}

static bool
is_wanted(const struct progress_row *row, const struct drover_route_row *route)
{
	if (route == NULL)
		return row->error[0] != '\0';
	return strncmp(row->model, route->model, sizeof(row->model)) == 0 &&
	    strncmp(row->backend, route->backend, sizeof(row->backend)) == 0;
}

static int
copy_rows(const struct drover_snapshot *snapshot, uint32_t table,
    const struct drover_route_row *route, struct progress_row *rows, int max)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	const struct progress_row *source;
	struct progress_row *row;
	int count = 0;

	for (slot = 0; slot < slots && slot < PROGRESS_ROWS_MAX && count < max;
	    slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL || !is_wanted(source, route))
			continue;
		row = &rows[count++];
		memcpy(row, source, sizeof(*row));
		row->model[sizeof(row->model) - 1] = '\0';
		row->backend[sizeof(row->backend) - 1] = '\0';
		row->error[sizeof(row->error) - 1] = '\0';
	}
	return count;
}

/*
 * Copy the row of a route or, if route is NULL, the rows of the failing routes.
 * Returns the number of rows, or -1 if no consistent snapshot could be read.
 * A table that is missing or has another layout counts as empty.
 */
static int
read_rows(const struct drover_segment *segment,
    const struct drover_route_row *route, struct progress_row *rows, int max)
{
	struct drover_snapshot snapshot;
	int attempt, table, count = -1;

	if (segment == NULL)
		return 0;
	sigbus_endure(true);
	table = drover_table_find(segment, PROGRESS_TABLE_NAME);
	if (!has_column(segment, table, "abandoned",
	    offsetof(struct progress_row, abandoned), sizeof(int64_t)) ||
	    (route == NULL && !has_column(segment, table, "error",
	    offsetof(struct progress_row, error), sizeof(rows->error))))
		count = 0;
	for (attempt = 0; count < 0 && attempt < ATTEMPTS; attempt++) {
		if (drover_snapshot_begin(segment, &snapshot) != 0)
			continue;
		count = copy_rows(&snapshot, (uint32_t)table, route, rows, max);
		if (!drover_snapshot_valid(&snapshot))
			count = -1;
	}
	sigbus_endure(false);
	return count;
}

int64_t
router_progress_ns(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return route->in_flight >= 1 &&
	    read_rows(reader->segment, route, &row, 1) == 1 ? row.last : 0;
}

bool
router_progress_is_abandoned(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return read_rows(reader->segment, route, &row, 1) == 1 &&
	    row.abandoned != 0;
}

int
router_progress_failing(const struct router_reader *reader,
    struct progress_row *rows, int max)
{
	return read_rows(reader->segment, NULL, rows, max);
}
