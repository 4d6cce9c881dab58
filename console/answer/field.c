#include "field.h"
#include "lib/util.h"

#include <stdio.h>
#include <string.h>

#include "text.h"

static const struct {
	const char	*table;
	const char	*column;
} shown[] = {
#define SHOWN(table, column)	{ table, column },
#include <drover/tables/shown.def>
#undef SHOWN
};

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
	return NULL;
}

const struct segment_column *
field_shown(const char *table, unsigned int index)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(shown); i++)
		if (strcmp(shown[i].table, table) == 0 && index-- == 0)
			return field_find(table, shown[i].column);
	return NULL;
}

bool
field_is_number(const struct segment_column *field)
{
	return field != NULL &&
	    (field->type == DROVER_TYPE_F64 || field->type == DROVER_TYPE_I64);
}

static bool
is_time(const struct segment_column *field)
{
	return field != NULL && strcmp(field->unit, "ns") == 0;
}

static void
format_plain(char text[FIGURE_BYTES], const json_t *value)
{
	if (json_is_boolean(value))
		strcpy(text, json_is_true(value) ? "yes" : "no");
	else if (json_is_integer(value))
		snprintf(text, FIGURE_BYTES, "%" JSON_INTEGER_FORMAT,
		    json_integer_value(value));
	else if (json_is_real(value))
		figure_digits(text, json_real_value(value));
	else if (json_is_string(value))
		text_clean(text, FIGURE_BYTES, json_string_value(value));
	else
		text[0] = '\0';
	if (text[0] == '\0')
		strcpy(text, "-");
}

void
field_short(char text[FIGURE_BYTES], const struct segment_column *field,
    const json_t *value)
{
	if (json_is_integer(value) && is_time(field))
		figure_time(text, json_integer_value(value));
	else if (json_is_number(value) && field_is_number(field) &&
	    strcmp(field->unit, "none") != 0)
		figure_short(text, field->unit, field->semantics ==
		    DROVER_SEMANTICS_COUNTER || field->semantics ==
		    DROVER_SEMANTICS_BUCKET, json_number_value(value));
	else
		format_plain(text, value);
}

void
field_exact(char text[FIGURE_BYTES], const struct segment_column *field,
    const json_t *value)
{
	if (json_is_number(value) && field_is_number(field) && !is_time(field))
		figure_exact(text, field->unit, json_number_value(value));
	else
		field_short(text, field, value);
}
