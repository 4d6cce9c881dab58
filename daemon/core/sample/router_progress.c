#include "core/sample/router_progress.h"

#include <stddef.h>
#include <string.h>

#include "shm/progress_table.h"
#include "shm/sigbus.h"

#define ATTEMPTS	4

/* Return the table's index, or -1 if it is missing or has another layout. */
static int
find_table(const struct drover_segment *segment)
{
	int table = drover_table_find(segment, PROGRESS_TABLE_NAME);
	struct drover_column last;

	if (table < 0 ||
	    drover_column_find(segment, (uint32_t)table, "last", &last) != 0 ||
	    last.offset != offsetof(struct progress_row, last) ||
	    last.width != sizeof(int64_t))
		return -1;
	return table;
}

static int64_t
find_time(const struct drover_snapshot *snapshot, uint32_t table,
    const struct drover_route_row *route)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	struct progress_row row;
	const void *source;

	for (slot = 0; slot < slots && slot < PROGRESS_ROWS_MAX; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL)
			continue;
		memcpy(&row, source, sizeof(row));
		if (strncmp(row.model, route->model, sizeof(row.model)) == 0 &&
		    strncmp(row.backend, route->backend,
		    sizeof(row.backend)) == 0)
			return row.last;
	}
	return 0;
}

static int64_t
read_time(const struct drover_segment *segment,
    const struct drover_route_row *route)
{
	struct drover_snapshot snapshot;
	int attempt, table = find_table(segment);
	int64_t last_ns;

	for (attempt = 0; table >= 0 && attempt < ATTEMPTS; attempt++) {
		if (drover_snapshot_begin(segment, &snapshot) != 0)
			continue;
		last_ns = find_time(&snapshot, (uint32_t)table, route);
		if (drover_snapshot_valid(&snapshot))
			return last_ns;
	}
	return 0;
}

int64_t
router_progress_ns(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	int64_t last_ns;

	if (reader->segment == NULL || !(route->in_flight >= 1))
		return 0;
	sigbus_endure(true);
	last_ns = read_time(reader->segment, route);
	sigbus_endure(false);
	return last_ns;
}
