#include "core/replicas/sources.h"
#include "core/sample/router_reader.h"

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "shm/sigbus.h"

#define ATTEMPTS	4
#define TERMINATE(text)	((text)[sizeof(text) - 1] = '\0')

/* The rows to read: the failing ones, or those of a backend. */
struct row_query {
	const char	*backend;
	const char	*model;		/* NULL for all */
	bool		 failing;
};

/* Return the table's index, or -1 if it is missing or has another layout. */
static int
find_table(const struct drover_segment *segment)
{
	int table = drover_table_find(segment, PROGRESS_TABLE_NAME);
	struct drover_column last;

	return table >= 0 && drover_column_find(segment, (uint32_t)table,
	    "last_quotation", &last) == 0 && last.offset ==
	    offsetof(struct progress_row, last_error.quotation) &&
	    last.width == sizeof(((struct error_facts *)NULL)->quotation) ?
	    table : -1;
}

static bool
is_wanted(const struct progress_row *row, const struct row_query *selection)
{
	if (selection->failing)
		return row->error[0] != '\0';
	return strncmp(row->backend, selection->backend,
	    sizeof(row->backend)) == 0 && (selection->model == NULL ||
	    model_name_same(CLIP(row->model, sizeof(row->model) - 1),
	    selection->model));
}

static int64_t
last_outcome_ns(const struct progress_row *row)
{
	return MAX(row->served, row->failed);
}

/* Return the least recent of the rows if it is older than "row", or NULL. */
static struct progress_row *
find_older(struct progress_row *rows, int count, const struct progress_row *row)
{
	struct progress_row *oldest = rows;

	for (int i = 1; i < count; i++)
		if (last_outcome_ns(&rows[i]) < last_outcome_ns(oldest))
			oldest = &rows[i];
	return last_outcome_ns(oldest) < last_outcome_ns(row) ? oldest : NULL;
}

static int
copy_rows(const struct drover_snapshot *snapshot, uint32_t table,
    const struct row_query *selection, struct progress_row *rows, int max)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	const struct progress_row *source;
	struct progress_row *row, copy;
	int count = 0;

	for (slot = 0; slot < slots && slot < PROGRESS_ROWS_MAX; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL || !is_wanted(source, selection))
			continue;
		copy = *source;
		if (count < max)
			row = &rows[count++];
		else if ((row = find_older(rows, count, &copy)) == NULL)
			continue;
		*row = copy;
		TERMINATE(row->model);
		TERMINATE(row->backend);
		TERMINATE(row->error);
		TERMINATE(row->error_name);
		TERMINATE(row->last_error.name);
		TERMINATE(row->last_error.quotation);
	}
	return count;
}

/*
 * Copy the selected rows.  Returns their number, or -1 if no consistent
 * snapshot could be read.  A table that is missing or has another layout counts
 * as empty.
 */
static int
read_rows(const struct drover_segment *segment,
    const struct row_query *selection, struct progress_row *rows, int max)
{
	struct drover_snapshot snapshot;
	int attempt, table, count = -1;

	if (segment == NULL)
		return 0;
	sigbus_endure(true);
	table = find_table(segment);
	if (table < 0)
		count = 0;
	for (attempt = 0; count < 0 && attempt < ATTEMPTS; attempt++) {
		if (drover_snapshot_begin(segment, &snapshot) != 0)
			continue;
		count = copy_rows(&snapshot, (uint32_t)table, selection, rows,
		    max);
		if (!drover_snapshot_valid(&snapshot))
			count = -1;
	}
	sigbus_endure(false);
	return count;
}

bool
router_progress_read(const struct router_reader *reader, const char *backend,
    const char *model, struct progress_row *row)
{
	const struct row_query selection = { .backend = backend,
		.model = model };

	return read_rows(reader->segment, &selection, row, 1) == 1;
}

static bool
read_route(const struct router_reader *reader,
    const struct drover_route_row *route, struct progress_row *row)
{
	return router_progress_read(reader, route->backend, route->model, row);
}

double
router_progress_blamed(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return route->failures > 0 && read_route(reader, route, &row) ?
	    (double)row.blamed : route->failures;
}

int64_t
router_progress_ns(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return route->in_flight >= 1 && read_route(reader, route, &row) ?
	    row.last : 0;
}

bool
router_progress_is_abandoned(const struct router_reader *reader,
    const struct drover_route_row *route)
{
	struct progress_row row;

	return read_route(reader, route, &row) && row.abandoned != 0;
}

int64_t
router_progress_gpu_layers(const struct router_reader *reader,
    const char *backend, const char *model, int64_t since_ns)
{
	struct progress_row row;

	return router_progress_read(reader, backend, model, &row) &&
	    MAX(row.last, last_outcome_ns(&row)) >= since_ns ?
	    row.gpu_layers - 1 : -1;
}

int
router_progress_failing(const struct router_reader *reader,
    struct progress_row *rows, int max)
{
	return read_rows(reader->segment,
	    &(struct row_query){ .failing = true }, rows, max);
}

/* Only the latest routes are read, so that their records all stay. */
void
router_progress_report(const struct router_reader *reader, const char *backend,
    struct replica_records *records)
{
	struct progress_row rows[REPLICA_RECORDS_MAX / 4];
	int count = read_rows(reader->segment,
	    &(struct row_query){ .backend = backend }, rows, ARRAY_SIZE(rows));
	const struct drover_route_row *route;

	for (int i = 0; i < count; i++)
		sources_add_routed(records, &rows[i]);
	ROUTER_READER_EACH(route, reader, ROUTE)
		if (reader->lives && strcmp(route->backend, backend) == 0)
			sources_add_routing(records, route->model,
			    route->in_flight);
}
