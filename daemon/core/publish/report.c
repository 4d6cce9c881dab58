#include "core/publish/report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "shm/schema.h"
#include "store/flight_record.h"

/* First step number; larger than any number of parts. */
#define STEP_FIRST	1000

/* All reports share these schemas for the life of the process. */
static struct flight_image wide, narrow;

static int
init_image(struct flight_image *image, const struct segment_schema *source)
{
	size_t bytes = segment_schema_bytes(source);
	void *schema = malloc(bytes);
	int error;

	if (schema == NULL)
		return -ENOMEM;
	segment_schema_store(source, schema);
	error = flight_image_init(image, schema, bytes);
	free(schema);
	return error;
}

static int
init_narrow_image(void)
{
	struct segment_schema schema = segment_wide_schema;
	struct segment_table tables[SEGMENT_WIDE_TABLES], *table;
	const struct segment_column *last;
	uint32_t bytes;

	schema.tables = memcpy(tables, schema.tables, sizeof(tables));
	for (table = tables; table < tables + ARRAY_SIZE(tables); table++) {
		bytes = SEGMENT_LEAF_UNITS_1 * SEGMENT_UNIT_BYTES /
		    (1 + (table->rows_max - 1) / SEGMENT_LEAVES_MAX) / 8 * 8;
		table->row_bytes = MIN(table->row_bytes, bytes);
		for (last = table->columns + table->column_count - 1;
		    last->offset + last->width > table->row_bytes; last--)
			table->column_count--;
	}
	return init_image(&narrow, &schema);
}

/* Return a shallow copy of an image, without the columns that are not sent. */
static struct flight_image
narrow_image(const struct flight_image *image)
{
	struct flight_image copy = *image;

	for (uint32_t i = 0; i < copy.table_count; i++)
		copy.tables[i].column_count = narrow.tables[i].column_count;
	return copy;
}

int
report_init(struct report *report)
{
	int error;

	memset(report, 0, sizeof(*report));
	/* Leave lower step numbers free for the parts of a snapshot. */
	report->step = STEP_FIRST;
	error = wide.schema == NULL ? init_image(&wide, &segment_wide_schema) :
	    0;
	if (error == 0 && narrow.schema == NULL)
		error = init_narrow_image();
	if (error != 0)
		return error;
	flight_image_init_like(&report->now, &wide);
	flight_image_init_like(&report->sent, &wide);
	return 0;
}

void
report_free(struct report *report)
{
	flight_image_free(&report->sent);
	flight_image_free(&report->now);
	free(report->bits.bytes);
	memset(report, 0, sizeof(*report));
}

static void
copy_row(struct flight_table *table, uint32_t slot,
    const struct table_image_row *from)
{
	struct drover_row_header header = { .generation = from->filled };
	unsigned char *row = flight_row(table, slot);

	if (from->row == NULL) {
		memset(row, 0, table->row_bytes);
		return;
	}
	memcpy(row, from->row, table->row_bytes);
	memcpy(row, &header, sizeof(header));
}

/* Copy as many rows as one segment table holds, starting at slot first. */
static int
copy_table(struct flight_table *table, const struct table_image *from,
    size_t first)
{
	uint32_t used = 0, slot;
	int error;

	if (from->slots > first)
		used = (uint32_t)MIN(from->slots - first, from->rows_max);
	while (used > 0 && from->rows[first + used - 1].row == NULL)
		used--;
	error = flight_table_resize(table, used);
	if (error != 0)
		return error;
	for (slot = 0; slot < used; slot++)
		copy_row(table, slot, &from->rows[first + slot]);
	return 0;
}

int
report_capture(struct report *report, const struct table_image *tables,
    int64_t wall_ns)
{
	uint32_t i, part;
	int error = 0;

	for (i = 0; i < DROVER_TABLES; i++)
		for (part = 0; error == 0 && part < segment_tables_of(i);
		    part++)
			error = copy_table(&report->now.tables[
			    segment_table_part(i, part)], &tables[i],
			    (size_t)part * tables[i].rows_max);
	report->now.moment.wall_ns = wall_ns;
	return error;
}

/*
 * Mark the current rows as sent.  This is all or nothing, because the sender's
 * copy must match the receiver's.
 */
static int
mark_sent(struct report *report)
{
	const struct flight_table *now = report->now.tables;
	struct flight_table *sent = report->sent.tables;
	uint32_t i;
	int error = 0;

	for (i = 0; error == 0 && i < report->now.table_count; i++)
		error = flight_table_reserve(&sent[i], now[i].used);
	if (error != 0)
		return error;
	for (i = 0; i < report->now.table_count; i++) {
		(void)flight_table_resize(&sent[i], now[i].used);
		if (now[i].used > 0)
			memcpy(sent[i].rows, now[i].rows,
			    (size_t)now[i].used * now[i].row_bytes);
	}
	report->sent.moment = report->now.moment;
	return 0;
}

/*
 * Encode the difference between two images as a STEP.  Returns NULL if out of
 * memory, or if the images are equal and allow_empty is false.
 */
static struct flight_record *
make_step(struct report *report, const struct flight_image *before,
    const struct flight_image *now, uint64_t step, bool allow_empty)
{
	bool changed = false;

	report->bits.used = 0;
	if (flight_encode(before, now, NULL, 0, &report->bits, &changed) != 0) {
		report->bits.failed = false;
		return NULL;
	}
	if (!changed && !allow_empty)
		return NULL;
	return flight_record_make(FLIGHT_STEP, &now->moment, step,
	    report->bits.bytes, report->bits.used);
}

struct flight_record *
report_step(struct report *report)
{
	struct flight_record *record = make_step(report, &report->sent,
	    &report->now, report->step + 1, false);

	if (record == NULL || mark_sent(report) != 0) {
		free(record);
		return NULL;
	}
	report->step++;
	return record;
}

struct flight_record *
report_narrow_step(struct report *report)
{
	struct flight_image now = narrow_image(&report->now);

	return make_step(report, &report->sent, &now, report->step + 1, false);
}

/*
 * The rows of a very large cluster do not fit in one record.  They are split
 * into a KEY with the first rows, followed by STEPs with the rest.
 */
#define PART_BYTES	((uint64_t)3 << 20)	/* size before encoding */

static uint64_t
table_bytes(const struct flight_table *table)
{
	return (uint64_t)table->used * table->row_bytes;
}

uint32_t
report_parts(struct report *report)
{
	uint64_t bytes = 0;
	uint32_t i;

	for (i = 0; i < report->sent.table_count; i++)
		bytes += table_bytes(&report->sent.tables[i]);
	return 1 + (uint32_t)(bytes / PART_BYTES);
}

/* Return a shallow copy of the first rows of the sent image. */
static struct flight_image
image_prefix(const struct report *report, uint64_t bytes)
{
	struct flight_image image = report->sent;
	struct flight_table *table;
	uint64_t of_table;
	uint32_t i;

	for (i = 0; i < image.table_count; i++) {
		table = &image.tables[i];
		of_table = table_bytes(table);
		if (of_table > bytes)
			table->used = (uint32_t)(bytes / table->row_bytes);
		bytes -= MIN(of_table, bytes);
	}
	return image;
}

struct flight_record *
report_part(struct report *report, uint32_t part, bool is_narrow)
{
	uint32_t left = report_parts(report) - 1 - part;
	struct flight_image before = image_prefix(report, part * PART_BYTES);
	struct flight_image now = left == 0 ? report->sent :
	    image_prefix(report, (part + 1) * PART_BYTES);
	struct flight_record *record;

	if (is_narrow)
		now = narrow_image(&now);
	record = part == 0 ? flight_record_key(&now, report->step - left,
	    &report->bits) : make_step(report, &before, &now,
	    report->step - left, true);
	if (record != NULL && left > 0)
		flight_record_set_left(record, left);
	return record;
}

struct flight_record *
report_schema(const struct report *report, bool is_narrow)
{
	const struct flight_image *image = is_narrow ? &narrow : &report->now;

	return flight_record_make(FLIGHT_SCHEMA, &report->now.moment,
	    report->step, image->schema, image->schema_bytes);
}

void
reported_init(struct reported *reported, const struct flight_image *like)
{
	reported->step = 0;
	reported->partial = false;
	reported->foreign = NULL;
	flight_image_init_like(&reported->rows, like);
}

void
reported_begin(struct reported *reported)
{
	schema_compat_free(reported->foreign);
	reported->foreign = NULL;
	reported->step = 0;
	reported->partial = false;
}

void
reported_free(struct reported *reported)
{
	reported_begin(reported);
	flight_image_free(&reported->rows);
}

bool
reported_is_leftover(const struct reported *reported, const void *bytes,
    size_t length, bool foreign)
{
	const struct flight_record *record = bytes;

	if (length < sizeof(*record) || record->kind == FLIGHT_SCHEMA)
		return false;
	/* Decoding it with the local schema would destroy the rows. */
	if (foreign && reported->foreign == NULL)
		return true;
	return record->kind == FLIGHT_STEP && reported->step == 0;
}

int
reported_apply(struct reported *reported, const void *bytes, size_t length)
{
	const struct flight_record *record = bytes;
	int error;

	if (length > REPORT_BYTES_MAX ||
	    flight_record_check(record, length) != 0 ||
	    record->bytes != length)
		return -EBADMSG;
	/* The sender's schema applies to all its later records. */
	if (record->kind == FLIGHT_SCHEMA) {
		reported_begin(reported);
		reported->foreign = schema_compat_new(flight_payload(record),
		    record->payload_bytes, &reported->rows);
		return reported->foreign == NULL ? -EBADMSG : 0;
	}
	if (record->kind == FLIGHT_STEP && (reported->step == 0 ||
	    record->step != reported->step + 1))
		return -EBADMSG;
	error = reported->foreign != NULL ?
	    schema_compat_apply(reported->foreign, record, &reported->rows) :
	    flight_record_apply(&reported->rows, record);
	reported->step = error == 0 ? record->step : 0;
	reported->partial = record->left > 0;
	return error;
}
