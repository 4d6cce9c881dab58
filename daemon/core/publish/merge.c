#include "core/publish/publish.h"
#include "lib/str.h"
#include "lib/util.h"

#include <inttypes.h>
#include <string.h>

static const enum drover_core_table own[] = {
	DROVER_TABLE_NODE, DROVER_TABLE_DEVICE, DROVER_TABLE_BACKEND,
	DROVER_TABLE_MODEL, DROVER_TABLE_PROCESS, DROVER_TABLE_MEMBER,
	DROVER_TABLE_ROUTE, DROVER_TABLE_QUEUE, DROVER_TABLE_REQUEST,
	DROVER_TABLE_USAGE, DROVER_TABLE_TRANSFER, DROVER_TABLE_WORKER,
	DROVER_TABLE_PEER, DROVER_TABLE_GPU_PROCESS, DROVER_TABLE_TRAFFIC,
	DROVER_TABLE_SERVER_NOTE, DROVER_TABLE_REQUEST_PROGRESS,
	DROVER_TABLE_RESPONSE_TIME, DROVER_TABLE_OFFLOAD, DROVER_TABLE_BYPASS
};

static bool
is_own(enum drover_core_table table)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(own); i++)
		if (own[i] == table)
			return true;
	return false;
}

void
merge_begin(struct publisher *publisher)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(own); i++)
		table_image_begin(publisher_table(publisher, own[i]));
}

void
merge_end(struct publisher *publisher)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(own); i++)
		table_image_end(publisher_table(publisher, own[i]), NULL, NULL);
}

/*
 * Add the rows of a table, including those in its overflow tables.  A row's key
 * is its node, slot and generation, which changes when the slot is reused.
 */
static int
add_table(struct publisher *publisher, enum drover_core_table id,
    const char *node, const struct flight_image *rows, merge_look *filter,
    void *context)
{
	struct table_image *image = publisher_table(publisher, id);
	_Alignas(8) unsigned char row[DROVER_ROW_BYTES_MAX];
	struct drover_node_row *node_row = (void *)row;
	const struct flight_table *table;
	uint32_t part, slot, generation, base = 0;
	char key[TABLE_IMAGE_KEY_BYTES];
	int error = 0;

	for (part = 0; error == 0 && part < segment_tables_of(id); part++) {
		table = &rows->tables[segment_table_part(id, part)];
		for (slot = 0; error == 0 && slot < table->used; slot++) {
			generation = flight_generation(flight_row(table, slot));
			if (generation == 0)
				continue;
			memcpy(row, flight_row(table, slot), table->row_bytes);
			memset(row, 0, sizeof(struct drover_row_header));
			/* Each sender has marked its own node as local. */
			if (id == DROVER_TABLE_NODE)
				node_row->here = strcmp(node_row->name,
				    publisher->node) == 0;
			if (filter != NULL && !filter(context, id, row))
				continue;
			str_setf(key, sizeof(key), "%s#%" PRIu32 ".%" PRIu32,
			    node, base + slot, generation);
			error = table_image_name(image, key, row);
		}
		base += table->rows_max;
	}
	return error;
}

int
merge_add(struct publisher *publisher, const char *node,
    const struct flight_image *rows, merge_look *look, void *context)
{
	size_t i;
	int error = 0;

	for (i = 0; error == 0 && i < ARRAY_SIZE(own); i++)
		error = add_table(publisher, own[i], node, rows, look, context);
	return error;
}

int
merge_shared(struct publisher *publisher, const struct flight_image *rows)
{
	struct table_image *image;
	uint32_t table;
	int error = 0;

	for (table = 0; error == 0 && table < DROVER_TABLES; table++) {
		if (is_own(table) || table == DROVER_TABLE_METRIC)
			continue;
		image = publisher_table(publisher, table);
		table_image_begin(image);
		error = add_table(publisher, table, "", rows, NULL, NULL);
		table_image_end(image, NULL, NULL);
	}
	return error;
}
