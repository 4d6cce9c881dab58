#include "core/publish/publish.h"

#include <math.h>
#include <string.h>

#include "lib/util.h"
#include "store/flight_reader.h"

/* Return true for gauges that are settings, and so never go stale. */
static bool
is_kept(enum drover_core_table table, const char *name)
{
	if (table == DROVER_TABLE_MODEL)
		return strcmp(name, "size") == 0;
	if (table == DROVER_TABLE_MEMBER)
		return strcmp(name, "voters") == 0;
	return strcmp(name, "limit") == 0 || strcmp(name, "allowed") == 0 ||
	    strcmp(name, "tuned_limit") == 0 || strcmp(name, "slots") == 0;
}

void
gaps_clear(enum drover_core_table table, void *row, bool all)
{
	const struct segment_table *schema = &segment_core_schema.tables[table];
	const struct segment_column *column;
	const double unknown = NAN;
	size_t i;

	for (i = 0; i < schema->column_count; i++) {
		column = &schema->columns[i];
		if (column->type == DROVER_TYPE_F64 && (all ||
		    column->semantics == DROVER_SEMANTICS_GAUGE) &&
		    !is_kept(table, column->name))
			memcpy((char *)row + column->offset, &unknown,
			    sizeof(unknown));
	}
}

void
gaps_mask_tokens(struct drover_traffic_row *row)
{
	if (row->tokens == 0 && row->unmetered > 0)
		row->tokens = NAN;
}

void
gaps_silence(enum drover_core_table table, void *row, bool down)
{
	struct drover_backend_row *backend = row;
	struct drover_model_row *model = row;
	struct drover_process_row *process = row;

	if (table == DROVER_TABLE_ROUTE || table == DROVER_TABLE_QUEUE ||
	    table == DROVER_TABLE_WORKER || table == DROVER_TABLE_GPU_PROCESS ||
	    table == DROVER_TABLE_OFFLOAD || table == DROVER_TABLE_BYPASS ||
	    table == DROVER_TABLE_REQUEST_PROGRESS ||
	    table == DROVER_TABLE_MEMBER)
		gaps_clear(table, row, false);
	if (table == DROVER_TABLE_DEVICE || table == DROVER_TABLE_BACKEND ||
	    table == DROVER_TABLE_MODEL || table == DROVER_TABLE_PROCESS)
		gaps_clear(table, row, true);
	if (down && table == DROVER_TABLE_BACKEND)
		backend->state = DROVER_BACKEND_STATE_UNKNOWN;
	if (down && table == DROVER_TABLE_MODEL &&
	    model->state != DROVER_MODEL_STATE_STORED) {
		model->state = DROVER_MODEL_STATE_UNKNOWN;
		model->expires = 0;
	}
	if (down && table == DROVER_TABLE_DEVICE)
		((struct drover_device_row *)row)->processes[0] = '\0';
	if (down && table == DROVER_TABLE_PROCESS &&
	    process->state != DROVER_PROCESS_STATE_ABSENT)
		process->state = DROVER_PROCESS_STATE_UNKNOWN;
}

/* Columns never move, so the rows of another version differ only in length. */
static void
copy_table(struct flight_table *to, const struct flight_image *image)
{
	int number = flight_table_find(image, to->name);
	const struct flight_table *from;
	uint32_t slot;

	if (number < 0)
		return;
	from = &image->tables[number];
	if (flight_table_reserve(to, from->used) != 0)
		return;
	for (slot = 0; slot < from->used; slot++)
		memcpy(flight_row(to, slot), flight_row(from, slot),
		    MIN(to->row_bytes, from->row_bytes));
	to->used = from->used;
}

const struct flight_image *
gaps_recall(struct publisher *publisher, const struct flight_image *like)
{
	static const enum drover_core_table tables[] = { DROVER_TABLE_DEVICE,
		DROVER_TABLE_BACKEND, DROVER_TABLE_MODEL };
	struct flight_image *rows = &publisher->recalled;
	struct flight_reader *reader;
	char path[PATH_MAX];
	size_t i;

	if (rows->table_count > 0)
		return rows;
	/* The recorder may not have created the link to the flight log yet. */
	if (replay_directory(publisher->path, path, sizeof(path)) != 0 ||
	    flight_reader_open(&reader, path) != 0)
		return NULL;
	flight_image_init_like(rows, like);
	if (flight_reader_seek(reader, publisher->opened_ns) == 0)
		for (i = 0; i < ARRAY_SIZE(tables); i++)
			copy_table(&rows->tables[tables[i]],
			    flight_reader_image(reader));
	flight_reader_close(reader);
	return rows;
}
