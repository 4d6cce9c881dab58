/* JSON output. The format is described under JSON OUTPUT in droverstat(1). */
#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include <jansson.h>

#include "droverstat.h"
#include "lib/version.h"
#include "segment_json.h"
#include "text.h"
#include "segment_value.h"

/* Escape non-ASCII characters so that they cannot control a terminal. */
#define JSON_FLAGS	(JSON_ENSURE_ASCII | JSON_REAL_PRECISION(15))

static int
print_document(FILE *stream, json_t *document, size_t flags)
{
	int error = -ENOMEM;

	if (document != NULL) {
		/* The caller detects write errors on the stream. */
		json_dumpf(document, stream, flags | JSON_FLAGS);
		fputc('\n', stream);
		error = 0;
	}
	json_decref(document);
	return error;
}

static json_t *
encode_value(const struct drover_segment *segment,
    const struct drover_column *column, const void *row)
{
	char text[SEGMENT_JSON_TEXT_BYTES];
	double number;

	switch (column->type) {
	case DROVER_TYPE_F64:
		/* JSON cannot represent NaN or infinity. */
		number = drover_get_f64(column, row);
		return isfinite(number) ? json_real(number) : json_null();
	case DROVER_TYPE_I64:
		return json_integer(drover_get_i64(column, row));
	default:
		drover_get_str(segment, column, row, text, sizeof(text));
		return segment_json_string(text);
	}
}

static json_t *
row_object(const struct drover_segment *segment,
    const struct selection_table *table, const void *row)
{
	json_t *object = json_object();
	char name[VALUE_BYTES];
	uint32_t i;

	for (i = 0; object != NULL && i < table->count; i++) {
		text_valid(name, sizeof(name), table->columns[i].name);
		json_object_set_new(object, name,
		    encode_value(segment, &table->columns[i], row));
	}
	return object;
}

static json_t *
table_array(const struct drover_segment *segment,
    const struct drover_snapshot *snapshot,
    const struct selection_table *table)
{
	json_t *array = json_array();
	const void **rows;
	uint32_t i, count;

	rows = selection_rows(table, snapshot, &count);
	for (i = 0; array != NULL && i < count; i++)
		json_array_append_new(array,
		    row_object(segment, table, rows[i]));
	free(rows);
	return array;
}

int
output_json(FILE *stream, const struct stat_source *source,
    const struct stat_selection *selection, bool one_line)
{
	struct drover_snapshot snapshot;
	json_t *tables, *document;
	char name[VALUE_BYTES];
	uint32_t i;
	int error;

	error = drover_snapshot_begin(source->image, &snapshot);
	if (error != 0)
		return error;
	tables = json_object();
	for (i = 0; tables != NULL && i < selection->count; i++) {
		text_valid(name, sizeof(name), selection->tables[i].table.name);
		json_object_set_new(tables, name, table_array(source->image,
		    &snapshot, &selection->tables[i]));
	}
	document = json_pack("{s:i, s:s}", "format", OUTPUT_JSON_FORMAT,
	    "droverstat", DROVER_VERSION);
	(void)segment_json_frame(&(struct segment_json){
		.path = source->path, .info = source->info,
		.liveness = source->liveness,
		.silent_seconds = source->silent_seconds,
		.time_ns = source->time_ns }, document);
	(void)json_object_set_new(document, "tables", tables);
	return print_document(stream, document, one_line ? JSON_COMPACT :
	    JSON_INDENT(2));
}

int
output_event_json(FILE *stream, const struct drover_event *event)
{
	return print_document(stream, segment_json_event(event), JSON_COMPACT);
}

static const char *
semantics_word(enum drover_semantics semantics)
{
	switch (semantics) {
#define WORD(dictionary, NAME, value, text)				\
	case DROVER_SEMANTICS_##NAME: return text;
	DROVER_DICTIONARY_SEMANTICS(WORD)
#undef WORD
	}
	return "?";
}

static json_t *
column_schema(const struct drover_column *column)
{
	json_t *schema = json_pack("{s:o, s:o, s:s}",
	    "description", segment_json_string(column->help),
	    "x-unit", segment_json_string(column->unit),
	    "x-semantics", semantics_word(column->semantics));

	if (schema == NULL)
		return NULL;
	if (column->type == DROVER_TYPE_F64)
		json_object_set_new(schema, "type",
		    json_pack("[s, s]", "number", "null"));
	else
		json_object_set_new(schema, "type", json_string(
		    column->type == DROVER_TYPE_I64 ? "integer" : "string"));
	return schema;
}

static json_t *
table_schema(const struct selection_table *table)
{
	json_t *columns = json_object(), *required = json_array();
	char name[VALUE_BYTES];
	uint32_t i;

	for (i = 0; i < table->count; i++) {
		text_valid(name, sizeof(name), table->columns[i].name);
		json_object_set_new(columns, name,
		    column_schema(&table->columns[i]));
		json_array_append_new(required, json_string(name));
	}
	return json_pack("{s:o, s:s, s:{s:s, s:o, s:o}}",
	    "description", segment_json_string(table->table.help),
	    "type", "array",
	    "items",
	    "type", "object",
	    "properties", columns,
	    "required", required);
}

/* The fixed part of the JSON schema. output_schema() adds the tables. */
static const char frame_schema[] =
    "{\"$schema\": \"https://json-schema.org/draft/2020-12/schema\","
    " \"title\": \"droverstat -j\", \"type\": \"object\","
    " \"required\": [\"format\", \"droverstat\", \"time\", \"time_ns\","
    "  \"segment\", \"writer\", \"tables\"],"
    " \"properties\": {"
    "  \"format\": {\"const\": 1},"
    "  \"droverstat\": {\"type\": \"string\"},"
    "  \"time\": {\"type\": \"string\"},"
    "  \"time_ns\": {\"type\": \"integer\"},"
    "  \"segment\": {\"type\": \"object\","
    "   \"required\": [\"path\", \"version\", \"instance\", \"schema\","
    "    \"size_bytes\"],"
    "   \"properties\": {"
    "    \"path\": {\"type\": \"string\"},"
    "    \"version\": {\"type\": \"integer\"},"
    "    \"instance\": {\"type\": \"string\"},"
    "    \"schema\": {\"type\": \"string\"},"
    "    \"size_bytes\": {\"type\": \"integer\"}}},"
    "  \"writer\": {\"type\": \"object\","
    "   \"required\": [\"state\", \"pid\", \"started_ns\", \"started\","
    "    \"silent_seconds\"],"
    "   \"properties\": {"
    "    \"state\": {\"enum\": [\"alive\", \"hung\", \"dead\", \"closed\","
    "     \"superseded\", \"image\"]},"
    "    \"pid\": {\"type\": \"integer\"},"
    "    \"started_ns\": {\"type\": \"integer\"},"
    "    \"started\": {\"type\": [\"string\", \"null\"]},"
    "    \"silent_seconds\": {\"type\": [\"number\", \"null\"]}}},"
    "  \"tables\": {\"type\": \"object\", \"properties\": {}}}}";

int
output_schema(FILE *stream, const struct stat_selection *selection)
{
	json_t *document = json_loads(frame_schema, 0, NULL), *tables;
	char name[VALUE_BYTES];
	uint32_t i;

	tables = json_object_get(json_object_get(json_object_get(document,
	    "properties"), "tables"), "properties");
	for (i = 0; tables != NULL && i < selection->count; i++) {
		text_valid(name, sizeof(name), selection->tables[i].table.name);
		json_object_set_new(tables, name,
		    table_schema(&selection->tables[i]));
	}
	return print_document(stream, document, JSON_INDENT(2));
}
