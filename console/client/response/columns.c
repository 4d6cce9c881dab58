/* Print arrays of JSON objects as tables; see columns.def. */

#include <assert.h>
#include <string.h>

#include "answer.h"
#include "field.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "list.h"
#include "terminal_table.h"
#include "text/client_name.h"
#include "text/gpu_use.h"

#define COLUMNS(set)	static const struct column set##_array[] = {
#define LISTED(member, heading, format)					\
	{ .name = (member), .title = (heading), .style = STYLE_##format },
#define OPTIONAL(member, heading, format)				\
	{ .name = (member), .title = (heading), .style = STYLE_##format, \
	    .optional = true },
#define END_COLUMNS(set)						\
	};								\
	const struct column_set columns_##set =				\
	    { set##_array, ARRAY_SIZE(set##_array) };
#include "columns.def"

/* The source of a printed table. */
struct json_rows {
	const json_t			*rows;
	struct column_set		 columns;
	/* The schema of each column, or NULL if it is not in a segment. */
	const struct segment_column	*fields[LIST_COLUMNS_MAX];
	/* Scripts need plain numbers, and read the column "estimated". */
	bool				 is_terminal;
	char				 client[CLIENT_NAME_BYTES];
};

static bool
is_estimated(const json_t *object)
{
	return strcmp(json_get_text(object, "estimated"), "yes") == 0;
}

static struct value
get_cell(void *context, size_t row, int column)
{
	struct json_rows *source = context;
	const char *name = source->columns.column[column].name;
	const json_t *object = json_array_get(source->rows, row);
	const json_t *value = json_object_get(object, name);
	bool is_request = source->is_terminal &&
	    json_object_get(object, "endpoint") != NULL;
	struct value cell;

	if (source->fields[column] != NULL && json_is_string(value) &&
	    gpu_use_is_blank(name, json_string_value(value)))
		value = NULL;
	if (strcmp(name, "estimated") == 0 && json_is_string(value) &&
	    !is_estimated(object))
		value = NULL;
	/* On a terminal, a request's client stands for its key and program. */
	if (is_request && strcmp(name, "program") == 0)
		value = NULL;
	cell = field_read(source->fields[column], value);
	if (is_request && strcmp(name, "key") == 0 && cell.type == VALUE_TEXT)
		cell.text = client_name(source->client, json_get_text(object,
		    "key"), json_get_text(object, "program"));
	cell.is_estimate = source->is_terminal && cell.unit == UNIT_tokens &&
	    json_number_value(value) > 0 && is_estimated(object);
	return cell;
}

static void
print_rows(FILE *stream, const char *name, struct json_rows *source)
{
	struct placed placed[LIST_COLUMNS_MAX];
	struct text_table table = {
		.columns = source->columns,
		.row_count = json_array_size(source->rows),
		.get = get_cell,
		.source = source,
		.placed = placed,
	};

	assert(source->columns.count <= LIST_COLUMNS_MAX);
	source->is_terminal = list_is_terminal(stream);
	if (source->is_terminal)
		terminal_print_table(&(struct terminal){ stream,
		    terminal_get_width(stream), time(NULL) }, name, &table);
	else
		table_print(stream, &table);
}

void
list_rows(FILE *stream, const struct column_set *columns, const json_t *rows,
    const char *none)
{
	struct json_rows source = { .rows = rows, .columns = *columns };

	if (json_array_size(rows) == 0)
		fprintf(stream, "%s\n", none);
	else
		print_rows(stream, "", &source);
}

void
show_table(FILE *stream, const char *table, const json_t *rows)
{
	char titles[LIST_COLUMNS_MAX][TABLE_TITLE_BYTES];
	struct column columns[LIST_COLUMNS_MAX];
	struct json_rows source = { .rows = rows, .columns.column = columns };

	for (unsigned int i = 0; i < LIST_COLUMNS_MAX; i++) {
		const char *name = table_default_column(table, i);
		const struct segment_column *field;

		if (name == NULL || (field = field_find(table, name)) == NULL)
			break;
		source.fields[source.columns.count++] = field;
		columns[i] = (struct column){
			.name = name,
			.title = table_format_title(titles[i], table, name),
			.align = field_is_number(field) ? ALIGN_RIGHT :
			    ALIGN_LEFT,
			.style = field_style(field),
			.optional = true,
		};
	}
	print_rows(stream, table, &source);
}
