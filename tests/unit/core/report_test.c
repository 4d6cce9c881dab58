/*
 * Test that node reports are transferred correctly as deltas, and are merged
 * with the reports of other nodes.
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/publish.h"
#include "core/publish/report.h"
#include "lib/str.h"
#include "shm/schema.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

static struct table_image tables[DROVER_TABLES];
static struct report report;
static struct reported reported;

static void
begin(void)
{
	uint32_t table;

	for (table = 0; table < DROVER_TABLES; table++)
		table_image_init(&tables[table], table,
		    &segment_core_schema.tables[table]);
	CU_ASSERT_EQUAL_FATAL(report_init(&report), 0);
	reported_init(&reported, &report.now);
}

static void
end(void)
{
	uint32_t table;

	reported_free(&reported);
	report_free(&report);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_free(&tables[table]);
}

static void
name_node(const char *name, double in_flight)
{
	table_image_begin(&tables[DROVER_TABLE_NODE]);
	rows_name_node(&tables[DROVER_TABLE_NODE], name,
	    DROVER_NODE_STATE_UP, in_flight);
	table_image_end(&tables[DROVER_TABLE_NODE], NULL, NULL);
}

/* Deliver the next delta and return the result, or 1 if nothing changed. */
static int
take_step(void)
{
	struct flight_record *record;
	int error;

	CU_ASSERT_EQUAL_FATAL(report_capture(&report, tables, 1), 0);
	record = report_step(&report);
	if (record == NULL)
		return 1;
	error = reported_apply(&reported, record, record->bytes);
	free(record);
	return error;
}

static int
take_key(void)
{
	uint32_t part, parts = report_parts(&report);
	struct flight_record *record;
	int error = 0;

	for (part = 0; part < parts && error == 0; part++) {
		record = report_part(&report, part, false);
		CU_ASSERT_PTR_NOT_NULL_FATAL(record);
		error = reported_apply(&reported, record, record->bytes);
		free(record);
	}
	return error;
}

static const struct drover_node_row *
node(void)
{
	const struct flight_table *table =
	    &reported.rows.tables[DROVER_TABLE_NODE];

	CU_ASSERT_EQUAL_FATAL(table->used, 1);
	return (const void *)flight_row(table, 0);
}

static void
rows_arrive_as_deltas(void)
{
	begin();
	name_node("n1", 3);
	CU_ASSERT_EQUAL(take_step(), -EBADMSG);
	CU_ASSERT_EQUAL(take_key(), 0);
	CU_ASSERT_EQUAL(node()->in_flight, 3);
	CU_ASSERT_EQUAL(take_step(), 1);
	name_node("n1", 4);
	CU_ASSERT_EQUAL(take_step(), 0);
	CU_ASSERT_STRING_EQUAL(node()->name, "n1");
	CU_ASSERT_EQUAL(node()->in_flight, 4);
	end();
}

static void
out_of_sequence_delta_rejected(void)
{
	begin();
	name_node("n1", 3);
	(void)take_step();
	CU_ASSERT_EQUAL(take_key(), 0);
	reported.step += 1;
	name_node("n1", 4);
	CU_ASSERT_EQUAL(take_step(), -EBADMSG);
	CU_ASSERT_EQUAL(take_key(), 0);
	CU_ASSERT_EQUAL(node()->in_flight, 4);
	end();
}

static bool
is_leftover(struct flight_record *record, bool foreign)
{
	bool leftover;

	CU_ASSERT_PTR_NOT_NULL_FATAL(record);
	leftover = reported_is_leftover(&reported, record, record->bytes,
	    foreign);
	free(record);
	return leftover;
}

static void
leftovers_of_a_stream_are_skipped(void)
{
	begin();
	name_node("n1", 3);
	CU_ASSERT_EQUAL_FATAL(report_capture(&report, tables, 1), 0);
	CU_ASSERT(is_leftover(report_step(&report), false));
	CU_ASSERT(is_leftover(report_part(&report, 0, false), true));
	CU_ASSERT_FALSE(is_leftover(report_part(&report, 0, false), false));
	CU_ASSERT_FALSE(is_leftover(report_schema(&report, false), true));

	CU_ASSERT_EQUAL(take_key(), 0);
	name_node("n1", 4);
	CU_ASSERT_EQUAL_FATAL(report_capture(&report, tables, 1), 0);
	CU_ASSERT_FALSE(is_leftover(report_step(&report), false));
	end();
}

static void
apply(struct flight_record *record)
{
	CU_ASSERT_PTR_NOT_NULL_FATAL(record);
	CU_ASSERT_EQUAL(reported_apply(&reported, record, record->bytes), 0);
	free(record);
}

static void
name_fault(int64_t incident)
{
	struct drover_fault_row row = { .incident = incident, .change = "new" };

	str_setf(row.summary, sizeof(row.summary), "%d", (int)incident);
	CU_ASSERT_EQUAL(table_image_name(&tables[DROVER_TABLE_FAULT], "1",
	    &row), 0);
	CU_ASSERT_EQUAL_FATAL(report_capture(&report, tables, 1), 0);
}

static void
narrow_receiver_gets_the_first_columns(void)
{
	const struct drover_fault_row *row;
	struct flight_record *schema;
	struct flight_image image;

	begin();
	name_fault(7);
	free(report_step(&report));
	schema = report_schema(&report, true);
	CU_ASSERT_EQUAL_FATAL(flight_image_init(&image, flight_payload(schema),
	    schema->payload_bytes), 0);
	for (uint32_t i = 0; i < image.table_count; i++)
		CU_ASSERT(image.tables[i].rows_max <=
		    4096 * (2048 / image.tables[i].row_bytes));
	flight_image_free(&image);
	apply(schema);
	apply(report_part(&report, 0, true));
	name_fault(8);
	apply(report_narrow_step(&report));
	row = (const void *)flight_row(
	    &reported.rows.tables[DROVER_TABLE_FAULT], 0);
	CU_ASSERT_EQUAL(row->incident, 8);
	CU_ASSERT_STRING_EQUAL(row->summary, "");
	end();
}

static bool
hide_idle(void *context, enum drover_core_table table, void *row)
{
	struct drover_node_row *it = row;

	(void)context;
	CU_ASSERT_EQUAL(table, DROVER_TABLE_NODE);
	it->severity = DROVER_SEVERITY_MAJOR;
	return it->in_flight > 0;
}

static void
reports_of_several_nodes_merged(void)
{
	struct publisher publisher = { .node = "n1" };
	struct table_image *nodes = &publisher.tables[DROVER_TABLE_NODE];
	const struct drover_node_row *row;
	uint32_t table;

	begin();
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_init(&publisher.tables[table], table,
		    &segment_core_schema.tables[table]);
	name_node("n1", 3);
	CU_ASSERT_EQUAL(report_capture(&report, tables, 1), 0);
	merge_begin(&publisher);
	CU_ASSERT_EQUAL(merge_add(&publisher, "n1", &report.now, NULL, NULL),
	    0);
	CU_ASSERT_EQUAL(merge_add(&publisher, "n2", &report.now, hide_idle,
	    NULL), 0);
	merge_end(&publisher);
	CU_ASSERT_EQUAL(table_image_count(nodes), 2);
	row = (const void *)nodes->rows[1].row;
	CU_ASSERT_EQUAL(row->severity, DROVER_SEVERITY_MAJOR);
	CU_ASSERT_EQUAL(row->here, DROVER_FLAG_YES);
	CU_ASSERT_EQUAL(row->header.generation, 0);
	merge_begin(&publisher);
	CU_ASSERT_EQUAL(merge_add(&publisher, "n2", &report.now, NULL, NULL),
	    0);
	merge_end(&publisher);
	CU_ASSERT_EQUAL(table_image_count(nodes), 1);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_free(&publisher.tables[table]);
	end();
}

static void
name_models(unsigned int count)
{
	struct table_image *image = &tables[DROVER_TABLE_MODEL];
	struct drover_model_row row = { .state = DROVER_MODEL_STATE_STORED,
		.size = 4661224676, .memory = NAN, .memory_gpu = NAN,
		.context = NAN, .parameters = "8.0B", .quantization = "Q4_0" };
	char key[80];
	unsigned int i;

	table_image_begin(image);
	for (i = 0; i < count; i++) {
		snprintf(row.name, sizeof(row.name), "model%u:latest", i);
		snprintf(row.backend, sizeof(row.backend), "ollama%u", i % 4);
		snprintf(row.node, sizeof(row.node), "node%u", i % 50);
		snprintf(row.digest, sizeof(row.digest), "%023x",
		    i * 2654435761u);
		snprintf(key, sizeof(key), "%u", i);
		CU_ASSERT_EQUAL(table_image_name(image, key, &row), 0);
	}
	table_image_end(image, NULL, NULL);
}

/* The rows exceed both the size of one frame and the capacity of one table. */
static void
all_models_of_a_large_cluster_arrive(void)
{
	struct publisher publisher = { .node = "n1" };
	uint32_t table;

	begin();
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_init(&publisher.tables[table], table,
		    &segment_core_schema.tables[table]);
	name_models(100000);
	name_node("n1", 3);
	(void)take_step();
	CU_ASSERT_EQUAL(take_key(), 0);
	CU_ASSERT_TRUE(report_parts(&report) > 1);
	CU_ASSERT_FALSE(reported.partial);
	merge_begin(&publisher);
	CU_ASSERT_EQUAL(merge_add(&publisher, "n1", &reported.rows, NULL,
	    NULL), 0);
	merge_end(&publisher);
	CU_ASSERT_EQUAL(table_image_count(
	    &publisher.tables[DROVER_TABLE_MODEL]), 100000);
	CU_ASSERT_EQUAL(table_image_count(
	    &publisher.tables[DROVER_TABLE_NODE]), 1);
	/* Later changes arrive as ordinary deltas. */
	name_node("n1", 4);
	CU_ASSERT_EQUAL(take_step(), 0);
	CU_ASSERT_EQUAL(node()->in_flight, 4);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_free(&publisher.tables[table]);
	end();
}

/* A foreign schema, with a smaller node table and an unknown table. */
static const struct segment_column other_columns[] = {
	{ .name = "in_flight", .unit = "count", .help = "in flight",
	    .type = DROVER_TYPE_F64, .semantics = DROVER_SEMANTICS_GAUGE,
	    .offset = 8, .width = 8 },
	{ .name = "name", .unit = "none", .help = "name",
	    .type = DROVER_TYPE_CHAR, .semantics = DROVER_SEMANTICS_ID,
	    .offset = 16, .width = 16 },
	{ .name = "mood", .unit = "none", .help = "not known here",
	    .type = DROVER_TYPE_I64, .semantics = DROVER_SEMANTICS_STATE,
	    .offset = 32, .width = 8 },
};
static const struct segment_table other_tables[] = {
	{ .name = "mood", .help = "not known here", .columns = other_columns,
	    .column_count = 3, .row_bytes = 40, .rows_max = 8 },
	{ .name = "node", .help = "nodes", .columns = other_columns,
	    .column_count = 3, .row_bytes = 40, .rows_max = 8 },
};
static const struct segment_schema other_schema = { .tables = other_tables,
	.table_count = 2 };

static void
take_other(struct flight_image *image, enum flight_kind kind)
{
	struct bits_writer bits = { .bytes = NULL };
	struct flight_record *record = kind == FLIGHT_SCHEMA ?
	    flight_record_make(kind, NULL, 0, image->schema,
	    image->schema_bytes) : flight_record_key(image, 7, &bits);

	CU_ASSERT_PTR_NOT_NULL_FATAL(record);
	CU_ASSERT_EQUAL(reported_apply(&reported, record, record->bytes), 0);
	free(record);
	free(bits.bytes);
}

/*
 * Receive rows in the foreign schema, call between(), then receive rows from
 * the same node in the current schema.
 */
static void
hear_another_version(void (*between)(void))
{
	size_t bytes = segment_schema_bytes(&other_schema);
	void *schema = malloc(bytes);
	struct flight_image image;
	unsigned char *row;
	double value = 5;

	begin();
	CU_ASSERT_PTR_NOT_NULL_FATAL(schema);
	segment_schema_store(&other_schema, schema);
	CU_ASSERT_EQUAL_FATAL(flight_image_init(&image, schema, bytes), 0);
	CU_ASSERT_EQUAL_FATAL(flight_table_reserve(&image.tables[1], 1), 0);
	image.tables[1].used = 1;
	row = flight_row(&image.tables[1], 0);
	row[0] = 1;
	memcpy(row + 8, &value, sizeof(value));
	memcpy(row + 16, "n9", 3);
	take_other(&image, FLIGHT_SCHEMA);
	take_other(&image, FLIGHT_KEY);
	CU_ASSERT_STRING_EQUAL(node()->name, "n9");
	CU_ASSERT_EQUAL(node()->in_flight, 5);
	CU_ASSERT_TRUE(isnan(node()->memory_total));
	between();
	name_node("n9", 3);
	(void)take_step();
	CU_ASSERT_EQUAL(take_key(), 0);
	CU_ASSERT_STRING_EQUAL(node()->name, "n9");
	CU_ASSERT_EQUAL(node()->in_flight, 3);
	name_node("n9", 4);
	CU_ASSERT_EQUAL(take_step(), 0);
	CU_ASSERT_EQUAL(node()->in_flight, 4);
	flight_image_free(&image);
	free(schema);
	end();
}

static void
begin_another_link(void)
{
	reported_begin(&reported);
}

static void
rows_of_another_version_are_translated_by_name(void)
{
	hear_another_version(begin_another_link);
}

static void
upgrade_leaves_no_stale_rows(void)
{
	begin();
	name_node("n9", 5);
	(void)take_step();
	take_other(&report.now, FLIGHT_SCHEMA);
	CU_ASSERT_EQUAL(take_key(), 0);
	table_image_forget(&tables[DROVER_TABLE_NODE], "n9");
	CU_ASSERT_EQUAL(take_step(), 0);
	/* The node now has our schema, so its rows are decoded in place. */
	reported_begin(&reported);
	name_node("n9", 3);
	(void)take_step();
	CU_ASSERT_EQUAL(take_key(), 0);
	CU_ASSERT_EQUAL(node()->in_flight, 3);
	end();
}

static const struct suite_test tests[] = {
	{ "a narrow receiver gets the first columns",
	    narrow_receiver_gets_the_first_columns },
	{ "rows arrive as deltas", rows_arrive_as_deltas },
	{ "an out-of-sequence delta is rejected",
	    out_of_sequence_delta_rejected },
	{ "the leftovers of a stream are skipped",
	    leftovers_of_a_stream_are_skipped },
	{ "reports of several nodes are merged",
	    reports_of_several_nodes_merged },
	{ "all models of a large cluster arrive",
	    all_models_of_a_large_cluster_arrive },
	{ "rows of another version are translated by name",
	    rows_of_another_version_are_translated_by_name },
	{ "an upgrade leaves no stale rows", upgrade_leaves_no_stale_rows },
};

SUITE_MAIN("what nodes say of themselves", tests)
