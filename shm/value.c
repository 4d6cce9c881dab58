/* Accessors that read one column of a row. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/utf8.h"
#include "shm/access.h"
#include "shm/reader.h"

static uint64_t
load_word(const struct drover_column *column, const void *row)
{
	uint64_t word = 0;
	uint8_t byte;

	if (column->width == sizeof(word))
		memcpy(&word, (const char *)row + column->offset, sizeof(word));
	else if (column->width == sizeof(byte)) {
		memcpy(&byte, (const char *)row + column->offset, 1);
		word = byte;
	}
	return word;
}

static double
as_double(uint64_t word)
{
	double value;

	memcpy(&value, &word, sizeof(value));
	return value;
}

int64_t
drover_get_i64(const struct drover_column *column, const void *row)
{
	double value;

	switch (column->type) {
	case DROVER_TYPE_I64:
	case DROVER_TYPE_ENUM8:
		return (int64_t)load_word(column, row);
	case DROVER_TYPE_F64:
		value = as_double(load_word(column, row));
		if (isnan(value))
			return 0;
		if (value >= 0x1p63)
			return INT64_MAX;
		return value < -0x1p63 ? INT64_MIN : (int64_t)value;
	case DROVER_TYPE_CHAR:
		break;
	}
	return 0;
}

double
drover_get_f64(const struct drover_column *column, const void *row)
{
	if (column->width == 0)
		return NAN;
	switch (column->type) {
	case DROVER_TYPE_F64:
		return as_double(load_word(column, row));
	case DROVER_TYPE_I64:
		return (double)(int64_t)load_word(column, row);
	case DROVER_TYPE_ENUM8:
		return (double)load_word(column, row);
	case DROVER_TYPE_CHAR:
		break;
	}
	return NAN;
}

/* Copy a string, truncating it at a UTF-8 character boundary if necessary. */
static size_t
copy_string(char *text, size_t size, const char *from, size_t length)
{
	length = strnlen(from, length);
	if (length >= size)
		length = utf8_boundary(from, size - 1);
	memcpy(text, from, length);
	text[length] = '\0';
	return length;
}

size_t
drover_get_str(const struct drover_segment *segment,
    const struct drover_column *column, const void *row, char *text,
    size_t size)
{
	const char *word;
	char number[32];

	if (size == 0)
		return 0;
	text[0] = '\0';
	if (column->width == 0)
		return 0;
	switch (column->type) {
	case DROVER_TYPE_CHAR:
		return copy_string(text, size,
		    (const char *)row + column->offset, column->width);
	case DROVER_TYPE_ENUM8:
		word = drover_word(segment, column->dictionary,
		    (unsigned int)load_word(column, row));
		return copy_string(text, size, word, strlen(word));
	case DROVER_TYPE_I64:
		snprintf(number, sizeof(number), "%" PRId64,
		    drover_get_i64(column, row));
		return copy_string(text, size, number, sizeof(number));
	case DROVER_TYPE_F64:
		snprintf(number, sizeof(number), "%.10g",
		    drover_get_f64(column, row));
		return copy_string(text, size, number, sizeof(number));
	}
	return 0;
}
