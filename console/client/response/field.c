#include "field.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"

const struct segment_column *
field_find(const char *table, const char *name)
{
	const struct segment_table *found;

	for (uint32_t i = 0; i < segment_core_schema.table_count; i++) {
		found = &segment_core_schema.tables[i];
		if (strcmp(found->name, table) != 0)
			continue;
		for (uint32_t j = 0; j < found->column_count; j++)
			if (strcmp(found->columns[j].name, name) == 0)
				return &found->columns[j];
	}
	/* list_served.c adds the progress of running requests to their rows. */
	if (strcmp(table, "request") == 0)
		return field_find("request_progress", name);
	/* The API appends columns of the offload table to the models. */
	return strcmp(table, "model") == 0 ? field_find("offload", name) : NULL;
}

static enum unit
get_unit(const struct segment_column *field)
{
	return field == NULL ? UNIT_none : value_find_unit(field->unit);
}

bool
field_is_number(const struct segment_column *field)
{
	return field != NULL && get_unit(field) != UNIT_ns &&
	    (field->type == DROVER_TYPE_F64 || field->type == DROVER_TYPE_I64);
}

struct value
field_read(const struct segment_column *field, const json_t *member)
{
	struct value value = { .unit = get_unit(field) };

	if (json_is_string(member)) {
		value.type = VALUE_TEXT;
		value.text = json_string_value(member);
	} else if (json_is_boolean(member)) {
		value.type = VALUE_BOOLEAN;
		value.boolean = json_is_true(member);
	} else if (json_is_integer(member) && value.unit == UNIT_ns) {
		value.type = VALUE_TIME;
		value.time_ns = json_integer_value(member);
	} else if (json_is_integer(member) && value.unit == UNIT_none) {
		value.type = VALUE_INTEGER;
		value.integer = json_integer_value(member);
	} else if (json_is_number(member)) {
		value.type = VALUE_REAL;
		value.real = json_number_value(member);
	}
	if (field != NULL) {
		value.unit_name = field->unit;
		value.counter = field->semantics >= DROVER_SEMANTICS_COUNTER;
	}
	return value;
}

enum value_style
field_style(const struct segment_column *field)
{
	return get_unit(field) == UNIT_none ? STYLE_EXACT : STYLE_ROUNDED;
}

void
field_short(char text[FIGURE_BYTES], const struct segment_column *field,
    const json_t *value)
{
	struct value typed = field_read(field, value);

	value_format(text, FIGURE_BYTES, &typed, field_style(field));
}

void
field_exact(char text[FIGURE_BYTES], const struct segment_column *field,
    const json_t *value)
{
	struct value typed = field_read(field, value);

	if (typed.type == VALUE_REAL && typed.unit == UNIT_count)
		str_fmt(text, FIGURE_BYTES, "%.15g", typed.real);
	else if (typed.type == VALUE_REAL && typed.unit == UNIT_percent)
		str_fmt(text, FIGURE_BYTES, "%.1f percent", typed.real);
	else
		value_format(text, FIGURE_BYTES, &typed, STYLE_EXACT);
}
