/* Reads the table "trouble" of router.seg; see shm/finding_table.h. */
#include <string.h>

#include "core/sample/router_reader.h"
#include "shm/sigbus.h"
#include "text/stored/legacy_text.h"

#define TERMINATE(text)	((text)[sizeof(text) - 1] = '\0')

static bool
column_ends_at(const struct drover_segment *segment, int table,
    const char *name, size_t end)
{
	struct drover_column column;

	return drover_column_find(segment, (uint32_t)table, name,
	    &column) == 0 && (size_t)column.offset + column.width == end;
}

/*
 * Return the table's index, or -1 if it is missing or has another layout.
 * *row_bytes is set to the part of struct finding_row that its rows have.
 */
static int
find_table(const struct drover_segment *segment, size_t *row_bytes)
{
	int table = drover_table_find(segment, FINDING_TABLE_NAME);

	*row_bytes = offsetof(struct finding_row, flags);
	if (table < 0 || !column_ends_at(segment, table, "text", *row_bytes))
		return -1;
	if (column_ends_at(segment, table, "advice",
	    offsetof(struct finding_row, error)))
		*row_bytes = offsetof(struct finding_row, error);
	if (column_ends_at(segment, table, "context_to",
	    sizeof(struct finding_row)))
		*row_bytes = sizeof(struct finding_row);
	return table;
}

static void
copy_rows(const struct drover_snapshot *snapshot, uint32_t table,
    size_t row_bytes, struct finding_list *list)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	struct finding_row rows[FINDING_ROWS_MAX], *row;
	const void *source;
	size_t count = 0;

	for (slot = 0; slot < slots && slot < FINDING_ROWS_MAX; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL)
			continue;
		row = memset(&rows[count++], 0, sizeof(*row));
		memcpy(row, source, row_bytes);
		TERMINATE(row->device);
		TERMINATE(row->node);
		TERMINATE(row->backend);
		TERMINATE(row->text);
		TERMINATE(row->explanation);
		TERMINATE(row->advice);
		TERMINATE(row->error.name);
		TERMINATE(row->error.quotation);
		TERMINATE(row->model);
		TERMINATE(row->endpoint);
		TERMINATE(row->client);
		TERMINATE(row->rival);
		legacy_recover_finding(row);
	}
	if (!drover_snapshot_valid(snapshot))
		return;
	memcpy(list->rows, rows, count * sizeof(rows[0]));
	list->count = count;
}

void
router_findings_read(const struct router_reader *reader,
    struct finding_list *list)
{
	struct drover_snapshot snapshot;
	size_t row_bytes = 0;
	int table;

	sigbus_endure(true);
	table = reader->segment != NULL && reader->lives ?
	    find_table(reader->segment, &row_bytes) : -1;
	if (table < 0)
		list->count = 0;
	else if (drover_snapshot_begin(reader->segment, &snapshot) == 0)
		copy_rows(&snapshot, (uint32_t)table, row_bytes, list);
	sigbus_endure(false);
}

bool
router_is_overloaded(const struct router_reader *reader)
{
	struct finding_list list;
	size_t i;

	list.count = 0;
	router_findings_read(reader, &list);
	for (i = 0; i < list.count; i++)
		if (strcmp(list.rows[i].device, FINDING_OVERLOAD) == 0)
			return true;
	return false;
}
