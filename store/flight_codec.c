/*
 * Delta encoding between two images.  A changed value takes about two bytes.
 * The encoding is lossless, including for NaN and -0.
 *
 * Numbers that are exact with a few decimal places are stored as the
 * difference between two scaled integers.  Other numbers are XORed with their
 * previous value, as in Pelkonen et al., "Gorilla: A Fast, Scalable, In-Memory
 * Time Series Database", VLDB 2015, section 4.1.  The codec keeps no state
 * between calls: decoding needs only the previous rows and the encoded bytes.
 */
#include "store/flight_record.h"

#include <endian.h>
#include <errno.h>
#include <math.h>
#include <stdint.h>
#include <string.h>

#include "store/bits.h"

static inline uint64_t
flight_zigzag(int64_t value)
{
	return (uint64_t)value << 1 ^ (uint64_t)(value >> 63);
}

static inline int64_t
flight_unzigzag(uint64_t value)
{
	return (int64_t)(value >> 1) ^ -(int64_t)(value & 1);
}

/* Number of columns that share one "changed" bit. */
#define GROUP	8u

/*
 * Number encodings for the flight log: variable-length 64-bit integers, and
 * doubles that are encoded relative to their previous value.
 */

/*
 * The maximum number of decimal places to try; drover displays no more than
 * that.  Integers up to 2^53 are exact as doubles, and dividing one by a power
 * of ten always gives the same result.
 */
#define DECIMALS	5
#define EXACT_LIMIT	0x1p51

/* Width in bits of each size class.  A 3-bit class precedes each number. */
static const unsigned int class_width[8] = { 0, 3, 6, 9, 13, 19, 32, 64 };
static const double power[DECIMALS + 1] = { 1, 10, 100, 1e3, 1e4, 1e5 };

static void
flight_put_number(struct bits_writer *bits, uint64_t value)
{
	unsigned int class = 0;

	while (class < 7 && value >> class_width[class] != 0)
		class++;
	bits_put(bits, class, 3);
	bits_put_wide(bits, value, class_width[class]);
}

static uint64_t
flight_get_number(struct bits_reader *bits)
{
	return bits_get_wide(bits, class_width[bits_get(bits, 3)]);
}

static double
as_double(uint64_t word)
{
	double value;

	memcpy(&value, &word, sizeof(value));
	return value;
}

static uint64_t
as_word(double value)
{
	uint64_t word;

	memcpy(&word, &value, sizeof(word));
	return word;
}

/* Check whether the double is exactly equal to *integer / 10^decimals. */
static bool
is_exact_at_scale(uint64_t word, unsigned int decimals, int64_t *integer)
{
	double product = as_double(word) * power[decimals];

	if (!(fabs(product) < EXACT_LIMIT))
		return false;
	*integer = llrint(product);
	return as_word((double)*integer / power[decimals]) == word;
}

static bool
find_scale(uint64_t word, unsigned int *decimals, int64_t *integer)
{
	for (*decimals = 0; *decimals <= DECIMALS; ++*decimals)
		if (is_exact_at_scale(word, *decimals, integer))
			return true;
	*decimals = 0;
	*integer = 0;
	return false;
}

/* Scale the previous value, rounding if it is not exact at this scale. */
static int64_t
rescale(uint64_t word, unsigned int decimals)
{
	double product = as_double(word) * power[decimals];

	return fabs(product) < EXACT_LIMIT ? llrint(product) : 0;
}

static void
put_raw(struct bits_writer *bits, uint64_t different)
{
	unsigned int leading, trailing;

	leading = different == 0 ? 63 : (unsigned int)__builtin_clzll(
	    different);
	trailing = different == 0 ? 0 : (unsigned int)__builtin_ctzll(
	    different);
	bits_put(bits, 3, 2);
	bits_put(bits, leading, 6);
	bits_put(bits, trailing, 6);
	bits_put_wide(bits, different >> trailing, 64 - leading - trailing);
}

static uint64_t
get_raw(struct bits_reader *bits)
{
	unsigned int leading, trailing;

	leading = (unsigned int)bits_get(bits, 6);
	trailing = (unsigned int)bits_get(bits, 6);
	if (leading + trailing > 63) {
		bits->failed = true;
		return 0;
	}
	return bits_get_wide(bits, 64 - leading - trailing) << trailing;
}

/*
 * Doubles are passed as their 64-bit patterns.  The prefix selects the
 * encoding: 0 is a delta at the previous value's scale, 10 is a delta at a new
 * scale, and 11 is an XOR of the raw bits.
 */
static void
flight_put_double(struct bits_writer *bits, uint64_t before, uint64_t after)
{
	unsigned int decimals, wanted;
	int64_t from, to;

	(void)find_scale(before, &decimals, &from);
	if (is_exact_at_scale(after, decimals, &to)) {
		bits_put(bits, 0, 1);
	} else if (find_scale(after, &wanted, &to)) {
		from = rescale(before, wanted);
		bits_put(bits, 1, 2);
		bits_put(bits, wanted, 3);
	} else {
		put_raw(bits, before ^ after);
		return;
	}
	flight_put_number(bits, flight_zigzag(to - from));
}

static uint64_t
flight_get_double(struct bits_reader *bits, uint64_t before)
{
	unsigned int decimals;
	int64_t from;

	if (bits_get(bits, 1) == 0) {
		(void)find_scale(before, &decimals, &from);
	} else if (bits_get(bits, 1) == 0) {
		decimals = (unsigned int)bits_get(bits, 3);
		if (decimals > DECIMALS) {
			bits->failed = true;
			return 0;
		}
		from = rescale(before, decimals);
	} else {
		return before ^ get_raw(bits);
	}
	return as_word((double)(int64_t)((uint64_t)from +
	    (uint64_t)flight_unzigzag(flight_get_number(bits))) /
	    power[decimals]);
}

/* Encode and decode the differences between images. */

static uint64_t
word_at(const unsigned char *row, const struct flight_column *column)
{
	uint64_t word;

	memcpy(&word, row + column->offset, sizeof(word));
	return word;
}

static void
put_bytes(struct bits_writer *bits, const unsigned char *bytes, size_t count)
{
	size_t i;

	flight_put_number(bits, count);
	for (i = 0; i < count; i++)
		bits_put(bits, bytes[i], 8);
}

static void
get_bytes(struct bits_reader *bits, unsigned char *bytes, size_t capacity)
{
	uint64_t count = flight_get_number(bits), i;
	uint32_t word;

	if (count > capacity) {
		bits->failed = true;
		return;
	}
	for (i = 0; i + sizeof(word) <= count; i += sizeof(word)) {
		word = htole32((uint32_t)bits_get(bits, 32));
		memcpy(bytes + i, &word, sizeof(word));
	}
	for (; i < count; i++)
		bytes[i] = (unsigned char)bits_get(bits, 8);
	memset(bytes + count, 0, capacity - count);
}

/* Return the length without trailing zero bytes. */
static size_t
trimmed_length(const unsigned char *bytes, size_t capacity)
{
	while (capacity > 0 && bytes[capacity - 1] == 0)
		capacity--;
	return capacity;
}

static void
put_column(struct bits_writer *bits, const struct flight_column *column,
    const unsigned char *before, const unsigned char *after)
{
	switch (column->type) {
	case DROVER_TYPE_F64:
		flight_put_double(bits, word_at(before, column),
		    word_at(after, column));
		break;
	case DROVER_TYPE_I64:
		flight_put_number(bits, flight_zigzag((int64_t)
		    (word_at(after, column) - word_at(before, column))));
		break;
	default:
		put_bytes(bits, after + column->offset,
		    trimmed_length(after + column->offset, column->width));
	}
}

static void
get_column(struct bits_reader *bits, const struct flight_column *column,
    unsigned char *row)
{
	uint64_t word = 0;

	if (column->type == DROVER_TYPE_F64)
		word = flight_get_double(bits, word_at(row, column));
	else if (column->type == DROVER_TYPE_I64)
		word = word_at(row, column) +
		    (uint64_t)flight_unzigzag(flight_get_number(bits));
	else {
		get_bytes(bits, row + column->offset, column->width);
		return;
	}
	memcpy(row + column->offset, &word, sizeof(word));
}

static bool
column_differs(const struct flight_column *column, const unsigned char *before,
    const unsigned char *after)
{
	if (column->width == 8)
		return word_at(before, column) != word_at(after, column);
	return memcmp(before + column->offset, after + column->offset,
	    column->width) != 0;
}

static void
put_group(struct bits_writer *bits, const struct flight_table *table,
    uint32_t first, const unsigned char *before, const unsigned char *after)
{
	uint32_t end = MIN(first + GROUP, table->column_count), i;
	uint64_t different = 0;

	for (i = first; i < end; i++)
		if (column_differs(&table->columns[i], before, after))
			different |= UINT64_C(1) << (i - first);
	bits_put(bits, different != 0, 1);
	if (different == 0)
		return;
	bits_put(bits, different, end - first);
	for (i = first; i < end; i++)
		if ((different >> (i - first) & 1) != 0)
			put_column(bits, &table->columns[i], before, after);
}

static void
get_group(struct bits_reader *bits, const struct flight_table *table,
    uint32_t first, unsigned char *row)
{
	uint32_t end = MIN(first + GROUP, table->column_count);
	uint64_t different;

	if (bits_get(bits, 1) == 0)
		return;
	different = bits_get(bits, end - first);
	for (; different != 0 && !bits->failed; different &= different - 1)
		get_column(bits, &table->columns[first +
		    (uint32_t)__builtin_ctzll(different)], row);
}

static void
put_row(struct bits_writer *bits, const struct flight_table *table,
    const unsigned char *before, const unsigned char *after)
{
	uint32_t generation = flight_generation(after), i;

	bits_put(bits, generation != flight_generation(before), 1);
	if (generation != flight_generation(before))
		flight_put_number(bits, generation);
	if (generation == 0)
		return;
	for (i = 0; i < table->column_count; i += GROUP)
		put_group(bits, table, i, before, after);
}

static void
get_row(struct bits_reader *bits, const struct flight_table *table,
    unsigned char *row)
{
	struct drover_row_header header = { 0 };
	uint32_t i;

	memcpy(&header, row, sizeof(header));
	if (bits_get(bits, 1) != 0)
		header.generation = (uint32_t)flight_get_number(bits);
	if (header.generation == 0) {
		memset(row, 0, table->row_bytes);
		return;
	}
	memcpy(row, &header, sizeof(header));
	for (i = 0; i < table->column_count && !bits->failed; i += GROUP)
		get_group(bits, table, i, row);
}

/* An all-zero row of the maximum size. */
static const uint64_t no_row[DROVER_ROW_BYTES_MAX / 8];

static const unsigned char *
row_or_none(const struct flight_table *table, uint32_t slot)
{
	return table == NULL || slot >= table->used ?
	    (const unsigned char *)no_row : flight_row(table, slot);
}

static bool
row_differs(const struct flight_table *before,
    const struct flight_table *after, uint32_t slot)
{
	return memcmp(row_or_none(before, slot), row_or_none(after, slot),
	    after->row_bytes) != 0;
}

/* Tables are numbered from 1 within their root block, and 0 ends the list. */
#define TABLE_BITS	5

/* Encode changed slots as gaps from the previous one, terminated by 0. */
static bool
put_table(struct bits_writer *bits, uint32_t number,
    const struct flight_table *before, const struct flight_table *after)
{
	uint32_t used = before == NULL ? 0 : before->used;
	uint32_t slot = 0, end = after->used, last = 0;

	if (before != NULL && used == after->used) {
		slot = before->same_first;
		end -= before->same_last;
	}
	while (slot < end && !row_differs(before, after, slot))
		slot++;
	if (slot >= end && used == after->used)
		return false;
	bits_put(bits, number + 1, TABLE_BITS);
	flight_put_number(bits, after->used);
	for (; slot < end; slot++) {
		if (!row_differs(before, after, slot))
			continue;
		flight_put_number(bits, slot + 1 - last);
		last = slot + 1;
		put_row(bits, after, row_or_none(before, slot),
		    row_or_none(after, slot));
	}
	flight_put_number(bits, 0);
	return true;
}

static int
get_table(struct bits_reader *bits, struct flight_table *table)
{
	uint64_t used = flight_get_number(bits), gap, slot = 0;
	int error;

	if (used > table->rows_max)
		return -EBADMSG;
	table->edits++;
	table->edited_first = used == table->used ? table->used : 0;
	table->edited_end = used == table->used ? 0 : (uint32_t)used;
	error = flight_table_resize(table, (uint32_t)used);
	if (error != 0)
		return error;
	while (!bits->failed && (gap = flight_get_number(bits)) != 0) {
		slot += gap;
		if (slot > used || gap > used)
			return -EBADMSG;
		table->edited_first = MIN(table->edited_first,
		    (uint32_t)slot - 1);
		table->edited_end = MAX(table->edited_end, (uint32_t)slot);
		get_row(bits, table, flight_row(table, (uint32_t)slot - 1));
	}
	return 0;
}

static void
put_event(struct bits_writer *bits, const struct drover_event *event)
{
	flight_put_number(bits, (uint64_t)event->time_ns);
	bits_put(bits, (uint64_t)event->severity, 3);
	put_bytes(bits, (const unsigned char *)event->node,
	    strlen(event->node));
	put_bytes(bits, (const unsigned char *)event->kind,
	    strlen(event->kind));
	put_bytes(bits, (const unsigned char *)event->object,
	    strlen(event->object));
	put_bytes(bits, (const unsigned char *)event->text,
	    strlen(event->text));
}

/* The last byte of each string is left as the terminating NUL. */
static void
get_event(struct bits_reader *bits, struct drover_event *event)
{
	memset(event, 0, sizeof(*event));
	event->time_ns = (int64_t)flight_get_number(bits);
	event->severity = (enum drover_severity)bits_get(bits, 3);
	if (event->severity > DROVER_SEVERITY_CRITICAL)
		bits->failed = true;
	get_bytes(bits, (unsigned char *)event->node, sizeof(event->node) - 1);
	get_bytes(bits, (unsigned char *)event->kind, sizeof(event->kind) - 1);
	get_bytes(bits, (unsigned char *)event->object,
	    sizeof(event->object) - 1);
	get_bytes(bits, (unsigned char *)event->text, sizeof(event->text) - 1);
}

/* Encode the changed tables of one root block.  Returns false if none are. */
static bool
put_tables(struct bits_writer *bits, const struct flight_image *before,
    const struct flight_image *after, uint32_t root)
{
	uint32_t first = root * SEGMENT_ROOT_TABLES;
	uint32_t end = MIN(first + SEGMENT_ROOT_TABLES, after->table_count);
	bool changed = false;

	for (uint32_t i = first; i < end; i++)
		if (put_table(bits, i - first,
		    before == NULL ? NULL : &before->tables[i],
		    &after->tables[i]))
			changed = true;
	bits_put(bits, 0, TABLE_BITS);
	return changed;
}

static int
get_tables(struct bits_reader *bits, struct flight_image *image, uint32_t root)
{
	uint64_t number;
	int error = 0;

	while (error == 0 && (number = bits_get(bits, TABLE_BITS)) != 0) {
		number += root * SEGMENT_ROOT_TABLES;
		if (number > image->table_count)
			return -EBADMSG;
		error = get_table(bits, &image->tables[number - 1]);
	}
	return error;
}

/* A version that knows fewer tables omits their list when it encodes a KEY. */
static bool
has_more_tables(const struct bits_reader *bits)
{
	struct bits_reader ahead = *bits;

	(void)bits_get(&ahead, TABLE_BITS);
	return !ahead.failed;
}

int
flight_encode(const struct flight_image *before,
    const struct flight_image *after, const struct drover_event *events,
    size_t event_count, struct bits_writer *bits, bool *changed)
{
	uint32_t root, roots = segment_root_count(after->table_count);
	size_t i;

	*changed = put_tables(bits, before, after, 0) || event_count > 0;
	flight_put_number(bits, event_count);
	for (i = 0; i < event_count; i++)
		put_event(bits, &events[i]);
	/* Versions before 0.7.0 stop reading here. */
	for (root = 1; root < roots; root++)
		if (put_tables(bits, before, after, root))
			*changed = true;
	bits_end(bits);
	return bits->failed ? -ENOMEM : 0;
}

int
flight_decode(struct flight_image *image, const void *bytes, size_t length)
{
	struct bits_reader bits = { .bytes = bytes, .length = length };
	uint32_t root, roots = segment_root_count(image->table_count);
	struct drover_event event;
	uint64_t count;
	int error = get_tables(&bits, image, 0);

	if (error != 0)
		return error;
	count = flight_get_number(&bits);
	for (; count > 0 && !bits.failed; count--) {
		get_event(&bits, &event);
		if (!bits.failed)
			flight_image_event(image, &event);
	}
	for (root = 1; root < roots && has_more_tables(&bits); root++) {
		error = get_tables(&bits, image, root);
		if (error != 0)
			return error;
	}
	return bits.failed ? -EBADMSG : 0;
}
