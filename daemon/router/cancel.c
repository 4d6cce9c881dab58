/*
 * Finds the requests to cancel in core.seg.  A plan names one in a running step
 * (see on_poll() in proxy/forward.c), and an operator in an audit row (see
 * client_sweep()).  The workers check for both at each sweep.
 */
#include <string.h>

#include "lib/clock.h"
#include "lib/util.h"
#include "router/routing_table.h"

/* The steps are many, so they are read only while a repair is running. */
static bool
is_healing(const struct core_image *image)
{
	const struct drover_fault_row *fault;
	size_t i;

	for (i = 0; (fault = table_rows_at(&image->faults, i)) != NULL; i++)
		if (fault->state == DROVER_FAULT_STATE_HEALING)
			return true;
	return false;
}

/* If several steps are running, the others get their turn afterwards. */
static uint64_t
find_request(const struct table_rows *steps)
{
	const struct drover_step_row *step;
	size_t i;

	for (i = 0; (step = table_rows_at(steps, i)) != NULL; i++)
		if (step->state == DROVER_STEP_STATE_RUNNING &&
		    strcmp(step->operation, "request.cancel") == 0)
			return router_cancel_key(step->node, step->operand);
	return 0;
}

/*
 * Pass a cancellation to the workers, unless it was refused or names another
 * node.  apply_request_cancel() describes the row.  A new router reads old rows
 * too, so the time limit must exclude later requests that reuse the ID.
 */
static void
add_cancellation(struct router *router, const struct drover_audit_row *row)
{
	struct router_cancellation *next = &router->cancellations[
	    router->cancellation_count % ROUTER_CANCELLATIONS];

	if (strcmp(row->verb, "request.cancel") != 0 || row->after[0] == '\0' ||
	    (row->before[0] != '\0' && strcmp(row->before, router->node) != 0))
		return;
	next->key = (uint64_t)row->need;
	next->until_ns = row->have != 0 ? row->have :
	    MIN(clock_ns(CLOCK_REALTIME), row->time);
	router->cancellation_count++;
}

/* Return the ID of the latest audit row, without copying the table. */
static int64_t
find_latest_action(const struct drover_segment *segment,
    const struct drover_snapshot *snapshot)
{
	int table = drover_table_find(segment, "audit");
	struct drover_column id;
	int64_t latest = 0;
	const void *row;

	if (table < 0 || drover_column_find(segment, table, "id", &id) != 0)
		return 0;
	for (uint32_t slot = drover_rows(snapshot, table); slot-- > 0;)
		if ((row = drover_row(snapshot, table, slot)) != NULL)
			latest = MAX(latest, drover_get_i64(&id, row));
	return latest;
}

static void
read_new_actions(struct table *table)
{
	struct table_rows rows = { .rows = NULL };
	const struct drover_audit_row *row;
	struct drover_snapshot snapshot;
	int64_t latest;

	if (drover_snapshot_begin(table->segment, &snapshot) != 0)
		return;
	latest = find_latest_action(table->segment, &snapshot);
	if (latest != 0 && latest != table->audit_id &&
	    table_rows_bind(&rows, table->segment, DROVER_TABLE_AUDIT) == 0 &&
	    table_rows_add(&rows, &snapshot, UINT32_MAX) == 0 &&
	    drover_snapshot_valid(&snapshot)) {
		for (size_t i = 0; (row = table_rows_at(&rows, i)) != NULL; i++)
			if (row->id > table->audit_id)
				add_cancellation(table->router, row);
		table->audit_id = latest;
	}
	table_rows_free(&rows);
}

void
cancel_update(struct table *table)
{
	struct table_rows steps = { .rows = NULL };
	struct drover_snapshot snapshot;
	uint64_t key = 0;

	if (is_healing(&table->image) &&
	    table_rows_bind(&steps, table->segment, DROVER_TABLE_STEP) == 0 &&
	    drover_snapshot_begin(table->segment, &snapshot) == 0 &&
	    table_rows_add(&steps, &snapshot, UINT32_MAX) == 0 &&
	    drover_snapshot_valid(&snapshot))
		key = find_request(&steps);
	table_rows_free(&steps);
	atomic_store(&table->router->cancelled, key);
	read_new_actions(table);
}
