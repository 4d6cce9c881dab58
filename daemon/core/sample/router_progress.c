#include "core/sample/router_reader.h"

#include <string.h>

#include "shm/sigbus.h"

#define ATTEMPTS	4

/* Return the table's index, or -1 if it is missing or has another layout. */
static int
find_table(const struct drover_segment *segment)
{
	int table = drover_table_find(segment, PROGRESS_TABLE_NAME);
	struct drover_column last;

	if (table < 0 ||
	    drover_column_find(segment, (uint32_t)table, "abandoned",
	    &last) != 0 ||
	    last.offset != offsetof(struct progress_row, abandoned) ||
	    last.width != sizeof(int64_t))
		return -1;
	return table;
}

static bool
find_row(const struct drover_snapshot *snapshot, uint32_t table,
    const struct drover_route_row *route, struct progress_row *row)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	const void *source;

	for (slot = 0; slot < slots && slot < PROGRESS_ROWS_MAX; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL)
			continue;
		memcpy(row, source, sizeof(*row));
		if (strncmp(row->model, route->model,
		    sizeof(row->model)) == 0 && strncmp(row->backend,
		    route->backend, sizeof(row->backend)) == 0)
			return true;
	}
	return false;
}

static bool
read_row(const struct drover_segment *segment,
    const struct drover_route_row *route, struct progress_row *row)
{
	struct drover_snapshot snapshot;
	bool found = false, valid = false;
	int attempt, table;

	if (segment == NULL)
		return false;
	sigbus_endure(true);
	table = find_table(segment);
	for (attempt = 0; table >= 0 && !valid && attempt < ATTEMPTS;
	    attempt++) {
		if (drover_snapshot_begin(segment, &snapshot) != 0)
			continue;
		found = find_row(&snapshot, (uint32_t)table, route, row);
		valid = drover_snapshot_valid(&snapshot);
	}
	sigbus_endure(false);
	return found && valid;
}

int64_t
router_progress_ns(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return route->in_flight >= 1 && read_row(reader->segment, route, &row) ?
	    row.last : 0;
}

bool
router_progress_is_abandoned(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return read_row(reader->segment, route, &row) && row.abandoned != 0;
}

static int
copy_failing(const struct drover_snapshot *snapshot, uint32_t table,
    struct progress_row *rows, int max)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	const struct progress_row *source;
	struct progress_row *row;
	int count = 0;

	for (slot = 0; slot < slots && slot < PROGRESS_ROWS_MAX && count < max;
	    slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL || source->error[0] == '\0')
			continue;
		row = &rows[count++];
		memcpy(row, source, sizeof(*row));
		row->model[sizeof(row->model) - 1] = '\0';
		row->backend[sizeof(row->backend) - 1] = '\0';
		row->error[sizeof(row->error) - 1] = '\0';
	}
	return count;
}

static bool
has_error_column(const struct drover_segment *segment, int table)
{
	struct drover_column column;

	return table >= 0 && drover_column_find(segment, (uint32_t)table,
	    "error", &column) == 0 &&
	    column.offset == offsetof(struct progress_row, error) &&
	    column.width == sizeof(((struct progress_row *)NULL)->error);
}

int
router_progress_failing(const struct router_reader *reader,
    struct progress_row *rows, int max)
{
	struct drover_snapshot snapshot;
	int attempt, table, count = -1;

	if (reader->segment == NULL)
		return 0;
	sigbus_endure(true);
	table = find_table(reader->segment);
	if (!has_error_column(reader->segment, table))
		count = 0;
	for (attempt = 0; count < 0 && attempt < ATTEMPTS; attempt++) {
		if (drover_snapshot_begin(reader->segment, &snapshot) != 0)
			continue;
		count = copy_failing(&snapshot, (uint32_t)table, rows, max);
		if (!drover_snapshot_valid(&snapshot))
			count = -1;
	}
	sigbus_endure(false);
	return count;
}
