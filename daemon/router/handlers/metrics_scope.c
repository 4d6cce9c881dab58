#include "router/handlers/metrics_scope.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Iterates over a table and its continuation tables. */
struct row_cursor {
	const struct drover_snapshot	*snapshot;
	int				 table;	/* negative at the end */
	uint32_t			 slot;
};

static size_t
count_slots(struct row_cursor rows)
{
	size_t slots = 0;

	for (; rows.table >= 0; rows.table = drover_table_more(
	    rows.snapshot->segment, (uint32_t)rows.table))
		slots += drover_rows(rows.snapshot, (uint32_t)rows.table);
	return slots;
}

/* Returns NULL after the last row. */
static const void *
next_row(struct row_cursor *rows)
{
	const void *row;

	while (rows->table >= 0) {
		while (rows->slot < drover_rows(rows->snapshot,
		    (uint32_t)rows->table)) {
			row = drover_row(rows->snapshot,
			    (uint32_t)rows->table, rows->slot++);
			if (row != NULL)
				return row;
		}
		rows->table = drover_table_more(rows->snapshot->segment,
		    (uint32_t)rows->table);
		rows->slot = 0;
	}
	return NULL;
}

static struct row_cursor
rows_of(const struct drover_snapshot *snapshot, const char *table)
{
	return (struct row_cursor){ snapshot,
		drover_table_find(snapshot->segment, table), 0 };
}

/* Check whether the named column of a row has the given text. */
static bool
is_word(const struct drover_segment *segment, int table, const char *name,
    const void *row, const char *word)
{
	struct drover_column column;
	char text[ROUTER_NODE_BYTES];

	if (drover_column_find(segment, (uint32_t)table, name, &column) != 0)
		return false;
	drover_get_str(segment, &column, row, text, sizeof(text));
	return strcmp(text, word) == 0;
}

static bool
is_leader(const struct drover_snapshot *snapshot, const char *node)
{
	const struct drover_segment *segment = snapshot->segment;
	struct row_cursor rows = rows_of(snapshot, "member");
	const void *row;

	while ((row = next_row(&rows)) != NULL)
		if (is_word(segment, rows.table, "name", row, node))
			return is_word(segment, rows.table, "role", row,
			    "leader");
	return false;
}

int
scope_find(struct scope *scope, const char *node,
    const struct drover_snapshot *snapshot)
{
	const struct drover_segment *segment = snapshot->segment;
	struct row_cursor rows = rows_of(snapshot, "node");
	struct drover_column name;
	size_t slots = count_slots(rows);
	const void *row;

	*scope = (struct scope){ .node = node };
	if (!is_leader(snapshot, node) || rows.table < 0 ||
	    drover_column_find(segment, (uint32_t)rows.table, "name",
	    &name) != 0)
		return 0;
	scope->down = calloc(slots + 1, sizeof(*scope->down));
	if (scope->down == NULL)
		return -ENOMEM;
	while ((row = next_row(&rows)) != NULL && scope->down_count < slots)
		if (is_word(segment, rows.table, "state", row, "down"))
			drover_get_str(segment, &name, row,
			    scope->down[scope->down_count++],
			    sizeof(*scope->down));
	return 0;
}

/* Find the column that names a row's node.  Returns false if there is none. */
static bool
find_node(const struct drover_segment *segment,
    const struct drover_table *table, struct drover_column *column)
{
	return drover_column_find(segment, table->index, "node", column) ==
	    0 || ((strcmp(table->name, "node") == 0 ||
	    strcmp(table->name, "member") == 0) &&
	    drover_column_find(segment, table->index, "name", column) == 0);
}

/* Check for a table that stays meaningful for a node that is down. */
static bool
is_of_cluster(const char *table)
{
	return strcmp(table, "node") == 0 || strcmp(table, "fault") == 0 ||
	    strcmp(table, "plan") == 0 || strcmp(table, "step") == 0;
}

static bool
is_down(const struct scope *scope, const char *node)
{
	size_t i;

	for (i = 0; i < scope->down_count; i++)
		if (strcmp(scope->down[i], node) == 0)
			return true;
	return false;
}

int
scope_rows(const struct scope *scope, const struct drover_snapshot *snapshot,
    struct openmetrics_table *table)
{
	const struct drover_segment *segment = snapshot->segment;
	struct row_cursor rows = { snapshot, (int)table->table->index, 0 };
	bool of_cluster = is_of_cluster(table->table->name);
	size_t slots = count_slots(rows);
	struct drover_column column;
	bool has_node = find_node(segment, table->table, &column);
	char name[ROUTER_NODE_BYTES] = "";
	const void *row;

	table->row_count = 0;
	table->rows = calloc(slots + 1, sizeof(*table->rows));
	if (table->rows == NULL)
		return -ENOMEM;
	while ((row = next_row(&rows)) != NULL && table->row_count < slots) {
		if (has_node)
			drover_get_str(segment, &column, row, name,
			    sizeof(name));
		if (name[0] == '\0' || strcmp(name, scope->node) == 0 ||
		    (of_cluster && is_down(scope, name)))
			table->rows[table->row_count++] = row;
	}
	return 0;
}
