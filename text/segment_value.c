#include "segment_value.h"

#include <string.h>

bool
column_is_time(const struct drover_column *column)
{
	return column->type == DROVER_TYPE_I64 &&
	    strcmp(column->unit, "ns") == 0;
}

bool
column_is_text(const struct drover_column *column)
{
	return column->type != DROVER_TYPE_F64 &&
	    column->type != DROVER_TYPE_I64;
}

struct value
segment_value_read(const struct drover_segment *segment,
    const struct drover_column *column, const void *row,
    char buffer[VALUE_BYTES])
{
	struct value value = { 0 };

	if (column_is_time(column)) {
		value.type = VALUE_TIME;
		value.time_ns = drover_get_i64(column, row);
	} else if (column->type == DROVER_TYPE_I64) {
		value.type = VALUE_INTEGER;
		value.integer = drover_get_i64(column, row);
	} else if (column->type == DROVER_TYPE_F64) {
		value.type = VALUE_REAL;
		value.real = drover_get_f64(column, row);
		value.unit = value_find_unit(column->unit);
		value.unit_name = column->unit;
		value.counter = column->semantics >= DROVER_SEMANTICS_COUNTER;
	} else {
		drover_get_str(segment, column, row, buffer, VALUE_BYTES);
		value.type = VALUE_TEXT;
		value.text = buffer;
	}
	return value;
}
