/* Check that rows and images pass between versions with different tables. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/util.h"
#include "shm/build.h"
#include "shm/schema.h"
#include "store/flight_record.h"
#include "tests/unit/shm/toy.h"
#include "tests/unit/suite.h"

#define TABLES	(SEGMENT_WIDE_TABLES + 6)
/* ABI 1.0 readers reject a schema whose header counts more tables. */
#define RELEASED_TABLES	31

static struct segment_writer *writer;
static struct drover_segment *segment;

static void
enter(void)
{
	const struct segment_options options = { .pool_bytes = 1 << 20 };
	struct segment_schema schema = segment_wide_schema;
	struct segment_table tables[TABLES];
	char names[TABLES][16];

	memcpy(tables, schema.tables, schema.table_count * sizeof(tables[0]));
	for (uint32_t i = schema.table_count; i < TABLES; i++) {
		snprintf(names[i], sizeof(names[i]), "future%u", i);
		tables[i] = tables[DROVER_TABLE_NOTE];
		tables[i].name = names[i];
	}
	schema.tables = tables;
	schema.table_count = TABLES;
	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(segment_create(&writer, toy_path(),
	    &schema, &options), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, toy_path()), 0);
}

static void
leave(void)
{
	drover_segment_detach(segment);
	segment_close(writer);
	toy_leave();
}

/*
 * A program built today must work with a future library that has more columns.
 */
static void
row_gets_only_columns_that_fit(void)
{
	struct drover_route_row now = { .tpot_p90 = 2, .prompt_speed = 3 };
	struct drover_route_row row;
	struct drover_binding binding;

	enter();
	memset(&row, 0x5a, sizeof(row));
	CU_ASSERT_EQUAL_FATAL(drover_binding_fit(&binding, segment,
	    DROVER_TABLE_ROUTE, offsetof(struct drover_route_row,
	    prompt_speed)), 0);
	drover_binding_decode(&binding, &now, &row);
	CU_ASSERT_EQUAL(row.tpot_p90, 2);
	CU_ASSERT_EQUAL(row.nonsense, 0x5a5a5a5a5a5a5a5a);
	CU_ASSERT_EQUAL_FATAL(drover_binding_fit(&binding, segment,
	    DROVER_TABLE_ROUTE, drover_row_bytes(DROVER_TABLE_ROUTE)), 0);
	drover_binding_decode(&binding, &now, &row);
	CU_ASSERT_EQUAL(row.prompt_speed, 3);
	CU_ASSERT_EQUAL(row.nonsense, 0);
	leave();
}

/* Store a row whose first byte after the header is "mark". */
static void
put_mark(uint32_t table, uint32_t mark)
{
	unsigned char row[DROVER_ROW_BYTES_MAX] = { 0 };

	row[sizeof(struct drover_row_header)] = (unsigned char)mark;
	CU_ASSERT_EQUAL(segment_put(writer, table, 0, row), 0);
}

static uint32_t
get_mark(const struct drover_snapshot *snapshot, uint32_t table)
{
	const unsigned char *row = drover_row(snapshot, table, 0);

	return row == NULL ? 0 : row[sizeof(struct drover_row_header)];
}

static void
mark_all_tables(void)
{
	for (uint32_t i = 0; i < TABLES; i++)
		put_mark(i, i + 1);
	CU_ASSERT_EQUAL(segment_publish(writer), 0);
}

/* Check that the first "marked" tables have their rows, and no others. */
static void
check_image(const void *bytes, size_t length, uint32_t marked)
{
	struct drover_snapshot snapshot;
	struct drover_segment *image;

	CU_ASSERT_FATAL(drover_segment_attach_image(&image, bytes,
	    length) == 0);
	CU_ASSERT_EQUAL(drover_snapshot_begin(image, &snapshot), 0);
	for (uint32_t i = 0; i < TABLES; i++) {
		CU_ASSERT_EQUAL(get_mark(&snapshot, i), i < marked ? i + 1 : 0);
		CU_ASSERT_EQUAL(drover_rows(&snapshot, i), i < marked);
	}
	drover_segment_detach(image);
}

static void
snapshots_span_root_blocks(void)
{
	struct drover_snapshot before, after;

	enter();
	mark_all_tables();
	CU_ASSERT_EQUAL(drover_snapshot_begin(segment, &before), 0);
	put_mark(TABLES - 1, 100);
	CU_ASSERT_EQUAL(segment_publish(writer), 0);
	put_mark(TABLES - 1, 101);
	segment_abandon(writer);
	CU_ASSERT_EQUAL(get_mark(&before, TABLES - 1), TABLES);
	/* Reuse every free block, without touching the second root block. */
	for (uint32_t i = 0; i < 1000; i++) {
		put_mark(0, i);
		CU_ASSERT_EQUAL(segment_publish(writer), 0);
	}
	CU_ASSERT_FALSE(drover_snapshot_valid(&before));
	CU_ASSERT_EQUAL(drover_snapshot_begin(segment, &after), 0);
	CU_ASSERT_EQUAL(get_mark(&after, TABLES - 1), 100);
	leave();
}

static void
released_tables_stay_in_first_root(void)
{
	static uint64_t bytes[1 << 17];
	const struct segment_header *header = (void *)bytes;
	const struct segment_schema_head *head;
	struct segment_root *root;
	size_t length;

	enter();
	mark_all_tables();
	head = segment_schema_of(segment, &length);
	CU_ASSERT_EQUAL(head->tables, RELEASED_TABLES);
	CU_ASSERT_EQUAL(drover_table_find(segment, "model_2"), DROVER_TABLES);
	CU_ASSERT_FATAL(drover_segment_image(segment, bytes,
	    sizeof(bytes)) > 0);
	check_image(bytes, sizeof(bytes), TABLES);
	/* A released reader saves the whole schema, but only one root block. */
	root = (void *)((char *)bytes + header->pool_offset);
	root->next = 0;
	check_image(bytes, sizeof(bytes), RELEASED_TABLES);
	root->next = UINT64_MAX;
	check_image(bytes, sizeof(bytes), RELEASED_TABLES);
	leave();
}

/* Pass all rows between versions that know the given numbers of tables. */
static void
check_transfer(uint32_t sender_tables, uint32_t receiver_tables)
{
	struct flight_image sent, received;
	struct bits_writer bits = { 0 };
	size_t length;
	const void *schema = segment_schema_of(segment, &length);
	void *bytes = NULL;
	bool changed;

	CU_ASSERT_FATAL(flight_image_init(&sent, schema, length) == 0);
	CU_ASSERT_FATAL(flight_image_init_twin(&received, &sent) == 0);
	CU_ASSERT_EQUAL(flight_image_capture(&sent, segment, 1), 0);
	sent.table_count = sender_tables;
	received.table_count = receiver_tables;
	CU_ASSERT(flight_encode(NULL, &sent, NULL, 0, &bits, &changed) == 0);
	CU_ASSERT_EQUAL(flight_decode(&received, bits.bytes, bits.used), 0);
	received.table_count = TABLES;
	CU_ASSERT_EQUAL(flight_image_bytes(&received, &bytes, &length), 0);
	check_image(bytes, length, MIN(sender_tables, receiver_tables));
	free(bytes);
	free(bits.bytes);
	flight_image_free(&received);
	flight_image_free(&sent);
}

static void
flight_records_pass_between_versions(void)
{
	enter();
	mark_all_tables();
	check_transfer(TABLES, TABLES);
	check_transfer(TABLES, RELEASED_TABLES);
	check_transfer(RELEASED_TABLES, TABLES);
	leave();
}

/* Hash the names, offsets and widths of the first columns of a table. */
static uint32_t
hash_columns(const struct segment_table *table, uint32_t count)
{
	const struct segment_column *column = table->columns;
	uint32_t hash = 0;
	char text[64];

	for (; column < table->columns + count; column++) {
		snprintf(text, sizeof(text), "%s:%u:%u ", column->name,
		    column->offset, column->width);
		for (const char *at = text; *at != '\0'; at++)
			hash = hash * 31 + (unsigned char)*at;
	}
	return hash;
}

/* Compiled programs contain the numbers of tables and the layout of rows.h. */
static void
released_columns_keep_their_place(void)
{
	/*
	 * The number and hash of each table's columns in 0.18.0.  The backend
	 * row also has two later ones, which occupy its padding.
	 */
	static const uint32_t released[][2] = {
		{ 108, 0x57a9cb6e }, { 7, 0x2bea017f }, { 53, 0xde8d0405 },
		{ 43, 0x01712513 }, { 22, 0xc7f8f465 }, { 9, 0x460d2a5c },
		{ 29, 0x9bac187e }, { 7, 0x4a081de7 }, { 5, 0x58be4753 },
		{ 13, 0x8cf1968e }, { 32, 0xf2d18718 }, { 18, 0x219aeee1 },
		{ 11, 0xb44db103 }, { 53, 0x275c66ee }, { 18, 0xad94c09a },
		{ 11, 0x242cac40 }, { 28, 0xe3acb9be }, { 24, 0x69f1cb76 },
		{ 28, 0x4dc3e9d6 }, { 18, 0xd1d5c7f9 }, { 8, 0x46097c46 },
		{ 10, 0xbba0bf62 }, { 9, 0x0569cae7 }, { 19, 0xf90550ee },
		{ 13, 0xb478babc }, { 3, 0xbffa0e91 }, { 8, 0x58231415 },
		{ 3, 0x4690ed9e }, { 9, 0x94457ac9 }, { 108, 0xda8dc856 },
		{ 15, 0x7b571924 }, { 11, 0x49df1ee2 }, { 7, 0x5cd1b2cd },
		{ 9, 0xf21dad89 },
	};
	const struct segment_table *table = segment_core_schema.tables;

	for (size_t i = 0; i < ARRAY_SIZE(released); i++, table++) {
		CU_ASSERT_FATAL(table->column_count >= released[i][0]);
		CU_ASSERT_EQUAL(hash_columns(table, released[i][0]),
		    released[i][1]);
	}
}

static const struct suite_test tests[] = {
	{ "released columns keep their place",
	    released_columns_keep_their_place },
	{ "snapshots span root blocks", snapshots_span_root_blocks },
	{ "released tables stay in the first root block",
	    released_tables_stay_in_first_root },
	{ "flight records pass between versions",
	    flight_records_pass_between_versions },
	{ "a row gets only the columns that fit",
	    row_gets_only_columns_that_fit }
};

SUITE_MAIN("released", tests)
