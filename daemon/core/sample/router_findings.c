/* Reads the table "trouble" of router.seg; see shm/finding_table.h. */
#include <string.h>

#include "core/sample/router_reader.h"
#include "shm/sigbus.h"

#define TERMINATE(text)	((text)[sizeof(text) - 1] = '\0')

/* Return the table's index, or -1 if it is missing or has another layout. */
static int
find_table(const struct drover_segment *segment)
{
	int table = drover_table_find(segment, FINDING_TABLE_NAME);
	struct drover_column last;

	return table >= 0 && drover_column_find(segment, (uint32_t)table,
	    "context_to", &last) == 0 &&
	    last.offset == offsetof(struct finding_row, context_to) ? table :
	    -1;
}

static void
copy_rows(const struct drover_snapshot *snapshot, uint32_t table,
    struct finding_list *list)
{
	uint32_t slot, slots = drover_rows(snapshot, table);
	struct finding_row rows[FINDING_ROWS_MAX], *row;
	const void *source;
	size_t count = 0;

	for (slot = 0; slot < slots && slot < FINDING_ROWS_MAX; slot++) {
		source = drover_row(snapshot, table, slot);
		if (source == NULL)
			continue;
		row = memcpy(&rows[count++], source, sizeof(*row));
		TERMINATE(row->device);
		TERMINATE(row->node);
		TERMINATE(row->backend);
		TERMINATE(row->text);
		TERMINATE(row->error.name);
		TERMINATE(row->error.quotation);
		TERMINATE(row->model);
		TERMINATE(row->endpoint);
		TERMINATE(row->client);
		TERMINATE(row->rival);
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
	int table;

	sigbus_endure(true);
	table = reader->segment != NULL && reader->lives ?
	    find_table(reader->segment) : -1;
	if (table < 0)
		list->count = 0;
	else if (drover_snapshot_begin(reader->segment, &snapshot) == 0)
		copy_rows(&snapshot, (uint32_t)table, list);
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
