/*
 * Test that a report larger than a link's buffer arrives complete and in
 * order.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/report.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

#define MODELS	100000

static struct table_image tables[DROVER_TABLES];
static struct report report;
static struct reported reported;
static struct report_stream telling;
static const struct report_stream_link the_link = { NULL, "n2", 1, false };
static size_t waiting;		/* bytes queued on the link */
static unsigned int frames;

/*
 * Replacement for cluster/links.c.  One frame fills the link until the test
 * empties it.
 */
int
links_send(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	(void)links;
	(void)node;
	(void)type;
	frames++;
	waiting = LINKS_WAITING_BYTES_MAX / 2;
	CU_ASSERT_EQUAL(reported_apply(&reported, bytes, length), 0);
	return 0;
}

int
links_offer(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	return waiting > LINKS_OFFER_BYTES ? -ENOBUFS :
	    links_send(links, node, type, bytes, length);
}

size_t
links_waiting(const struct links *links, const char *node)
{
	(void)links;
	(void)node;
	return waiting;
}

/* Make a long pseudorandom name that does not compress. */
static void
make_name(char name[90], uint64_t number)
{
	size_t i;

	for (i = 0; i < 89; i++) {
		number = number * UINT64_C(6364136223846793005) + 1;
		name[i] = (char)('a' + (number >> 33) % 26);
	}
	name[i] = '\0';
}

static void
name_rows(double in_flight)
{
	char name[90];
	unsigned int i;

	table_image_begin(&tables[DROVER_TABLE_NODE]);
	rows_name_node(&tables[DROVER_TABLE_NODE], "n1",
	    DROVER_NODE_STATE_UP, in_flight);
	table_image_end(&tables[DROVER_TABLE_NODE], NULL, NULL);
	table_image_begin(&tables[DROVER_TABLE_MODEL]);
	for (i = 0; i < MODELS; i++) {
		make_name(name, i);
		rows_name_model(&tables[DROVER_TABLE_MODEL], "n1", "b1",
		    name, DROVER_MODEL_STATE_STORED);
	}
	table_image_end(&tables[DROVER_TABLE_MODEL], NULL, NULL);
	CU_ASSERT_EQUAL_FATAL(report_capture(&report, tables, 1), 0);
}

static unsigned int
models_there(void)
{
	const struct flight_table *table;
	unsigned int count = 0;
	uint32_t part, slot;

	for (part = 0; part < segment_tables_of(DROVER_TABLE_MODEL);
	    part++) {
		table = &reported.rows.tables[segment_table_part(
		    DROVER_TABLE_MODEL, part)];
		for (slot = 0; slot < table->used; slot++)
			count += flight_generation(flight_row(table,
			    slot)) != 0;
	}
	return count;
}

static void
begin(void)
{
	uint32_t i;

	for (i = 0; i < DROVER_TABLES; i++)
		table_image_init(&tables[i], i,
		    &segment_core_schema.tables[i]);
	CU_ASSERT_EQUAL_FATAL(report_init(&report), 0);
	reported_init(&reported, &report.now);
	name_rows(1);
	free(report_step(&report));
}

static void
end(void)
{
	uint32_t i;

	reported_free(&reported);
	report_free(&report);
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_free(&tables[i]);
}

static void
large_report_arrives_as_link_drains(void)
{
	struct report_stream_full all = { .count = 0 };
	struct report_stream_record *step;
	const struct drover_node_row *node;
	unsigned int parts;

	begin();
	parts = report_parts(&report);
	CU_ASSERT_TRUE(parts > 2);
	waiting = LINKS_OFFER_BYTES + 1;
	CU_ASSERT_EQUAL(report_stream_start(&telling, &the_link, &report, &all),
	    -ENOBUFS);
	CU_ASSERT_EQUAL(frames, 0);
	waiting = 0;
	CU_ASSERT_EQUAL(report_stream_start(&telling, &the_link, &report, &all),
	    0);
	report_stream_release_full(&all);
	CU_ASSERT_EQUAL(frames, 1);
	CU_ASSERT_TRUE(reported.partial);
	/* Changes made during the transfer are sent after it. */
	name_rows(2);
	step = report_stream_wrap(report_step(&report));
	CU_ASSERT_PTR_NOT_NULL_FATAL(step);
	CU_ASSERT_EQUAL(report_stream_send(&telling, &the_link, step), 0);
	report_stream_release(step);
	CU_ASSERT_EQUAL(frames, 1);
	while (telling.first < telling.next && frames <= parts) {
		waiting = 0;
		CU_ASSERT_EQUAL(report_stream_send(&telling, &the_link, NULL),
		    0);
	}
	CU_ASSERT_EQUAL(frames, parts + 1);
	CU_ASSERT_FALSE(reported.partial);
	CU_ASSERT_EQUAL(models_there(), MODELS);
	node = (const void *)flight_row(&reported.rows.tables[
	    DROVER_TABLE_NODE], 0);
	CU_ASSERT_EQUAL(node->in_flight, 2);
	end();
}

static const struct suite_test tests[] = {
	{ "a large report arrives as the link drains",
	    large_report_arrives_as_link_drains },
};

SUITE_MAIN("telling of many rows", tests)
