#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/view.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "text/offload_join.h"
#include "text/segment_json.h"

#define ATTEMPTS		8

int
api_view_init(struct api_view *view, const char *directory, const char *name)
{
	memset(view, 0, sizeof(*view));
	return str_build(view->path, sizeof(view->path), "%s/%s", directory,
	    name);
}

void
view_close(struct api_view *view)
{
	drover_segment_detach(view->segment);
	view->segment = NULL;
}

uint64_t
view_instance(const struct drover_segment *segment)
{
	struct drover_segment_info info;

	drover_segment_info(segment, &info);
	return info.instance;
}

/* Reattach if a new writer has replaced the segment. */
static void
renew(struct api_view *view)
{
	struct drover_segment *other;

	if (drover_segment_attach(&other, view->path) != 0)
		return;
	if (view_instance(other) == view_instance(view->segment)) {
		drover_segment_detach(other);
		return;
	}
	drover_segment_detach(view->segment);
	view->segment = other;
	view->liveness = drover_segment_liveness(other, 0);
}

int
view_refresh(struct api_view *view)
{
	int error;

	if (view->segment != NULL) {
		view->liveness = drover_segment_liveness(view->segment, 0);
		if (view->liveness != DROVER_WRITER_ALIVE &&
		    view->liveness != DROVER_WRITER_HUNG)
			renew(view);
		return 0;
	}
	error = drover_segment_attach(&view->segment, view->path);
	if (error == 0)
		view->liveness = drover_segment_liveness(view->segment, 0);
	return error;
}

/* A copy of a table with its column descriptions. */
struct copy {
	const struct drover_segment	*segment;
	struct drover_table		 table;
	struct drover_column		*columns;
	unsigned char			*rows;
	uint32_t			 slots;
};

static void
copy_free(struct copy *copy)
{
	free(copy->columns);
	free(copy->rows);
}

static int
copy_columns(struct copy *copy)
{
	uint32_t i;
	int error = 0;

	copy->columns = calloc(copy->table.columns + 1, sizeof(*copy->columns));
	if (copy->columns == NULL)
		return -ENOMEM;
	for (i = 0; error == 0 && i < copy->table.columns; i++)
		error = drover_column_describe(copy->segment,
		    copy->table.index, i, &copy->columns[i]);
	return error;
}

/* Append a table's rows to the copy, retrying if the table grows. */
static int
copy_rows(struct copy *copy, uint32_t table)
{
	const size_t row_bytes = copy->table.row_bytes;
	struct drover_snapshot snapshot;
	int64_t slots = -EAGAIN;
	unsigned char *rows;
	uint32_t capacity;
	int attempt, error;

	for (attempt = 0; attempt < ATTEMPTS; attempt++) {
		error = drover_snapshot_begin(copy->segment, &snapshot);
		if (error != 0)
			return error;
		capacity = drover_rows(&snapshot, table) + 16;
		rows = reallocarray(copy->rows, copy->slots + capacity,
		    row_bytes);
		if (rows == NULL)
			return -ENOMEM;
		copy->rows = rows;
		slots = drover_table_copy(copy->segment, table,
		    rows + copy->slots * row_bytes, capacity, NULL);
		if (slots >= 0) {
			copy->slots += (uint32_t)slots;
			return 0;
		}
		if (slots != -ENOSPC && slots != -EAGAIN)
			return (int)slots;
	}
	return -EAGAIN;
}

static int
copy_table(struct copy *copy, const struct drover_segment *segment,
    const char *name)
{
	int index, error;

	memset(copy, 0, sizeof(*copy));
	copy->segment = segment;
	index = drover_table_find(segment, name);
	if (index < 0)
		return index;
	error = drover_table_describe(segment, (uint32_t)index, &copy->table);
	if (error == 0)
		error = copy_columns(copy);
	for (; error == 0 && index >= 0; index = drover_table_more(segment,
	    (uint32_t)index))
		error = copy_rows(copy, (uint32_t)index);
	if (error != 0)
		copy_free(copy);
	return error;
}

static void
add_value(struct json_writer *text, const struct drover_segment *segment,
    const struct drover_column *column, const void *row)
{
	char value[SEGMENT_JSON_TEXT_BYTES];

	switch (column->type) {
	case DROVER_TYPE_F64:
		json_writer_real(text, drover_get_f64(column, row));
		break;
	case DROVER_TYPE_I64:
		json_writer_integer(text, drover_get_i64(column, row));
		break;
	default:
		drover_get_str(segment, column, row, value, sizeof(value));
		json_writer_string(text, value);
		break;
	}
}

static void
add_row(struct json_writer *text, const struct copy *copy, const void *row)
{
	uint32_t i;

	for (i = 0; i < copy->table.columns; i++) {
		json_writer_add(text, i == 0 ? "{" : ",", 1);
		json_writer_string(text, copy->columns[i].name);
		json_writer_add(text, ":", 1);
		add_value(text, copy->segment, &copy->columns[i], row);
	}
	json_writer_add(text, "}", 1);
}

struct filter {
	struct drover_column	 by;
	/* Value to match, or NULL for all rows. */
	const char		*value;
	bool			(*same)(const char *one, const char *other);
};

static bool
is_equal(const char *one, const char *other)
{
	return strcmp(one, other) == 0;
}

static bool
row_fits(const struct copy *copy, const struct filter *filter, const void *row)
{
	const struct drover_row_header *header = row;
	char text[SEGMENT_JSON_TEXT_BYTES];

	if (header->generation == 0)
		return false;
	if (filter->value == NULL)
		return true;
	drover_get_str(copy->segment, &filter->by, row, text, sizeof(text));
	return filter->same(text, filter->value);
}

static int
add_rows(const struct copy *copy, const struct filter *filter,
    struct json_writer *text)
{
	const unsigned char *row;
	int count = 0;
	uint32_t i;

	for (i = 0; i < copy->slots; i++) {
		row = copy->rows + (size_t)i * copy->table.row_bytes;
		if (!row_fits(copy, filter, row))
			continue;
		if (count++ > 0)
			json_writer_add(text, ",", 1);
		add_row(text, copy, row);
	}
	return text->failed ? -ENOMEM : count;
}

int
view_rows_where(const struct api_view *view, const char *table,
    const char *column, const char *value,
    bool (*same)(const char *one, const char *other), struct json_writer *text)
{
	struct filter filter = { .value = value,
		.same = same != NULL ? same : is_equal };
	struct copy copy;
	int result = copy_table(&copy, view->segment, table);

	if (result != 0)
		return result;
	if (value != NULL)
		result = drover_column_find(view->segment, copy.table.index,
		    column, &filter.by);
	if (result == 0)
		result = add_rows(&copy, &filter, text);
	copy_free(&copy);
	return result;
}

int
view_rows(const struct api_view *view, const char *table, const char *node,
    struct json_writer *text)
{
	int result = view_rows_where(view, table, "node", node, is_equal, text);

	return result == -ENOENT && node != NULL ? view_rows_where(view,
	    table, "name", node, is_equal, text) : result;
}

/* Replace the model rows and their columns with the joined ones. */
static int
join_offloads(struct copy *copy, struct offload_join *join,
    const struct copy *offloads)
{
	const struct filter all = { .value = NULL };
	struct drover_column *columns = reallocarray(copy->columns,
	    copy->table.columns + OFFLOAD_JOIN_COLUMNS, sizeof(*columns));
	const unsigned char *row;
	unsigned char *rows;

	if (columns == NULL)
		return -ENOMEM;
	copy->columns = columns;
	for (size_t i = 0; i < offloads->slots; i++) {
		row = offloads->rows + i * offloads->table.row_bytes;
		if (row_fits(offloads, &all, row) &&
		    offload_join_add(join, row) != 0)
			return -ENOMEM;
	}
	if ((rows = calloc(copy->slots + 1, join->row_bytes)) == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < copy->slots; i++)
		offload_join_fill(join, copy->rows + i * copy->table.row_bytes,
		    rows + i * join->row_bytes);
	free(copy->rows);
	copy->rows = rows;
	copy->table.row_bytes = (uint32_t)join->row_bytes;
	memcpy(columns + copy->table.columns, join->columns,
	    sizeof(join->columns));
	copy->table.columns += (uint32_t)join->column_count;
	return 0;
}

int
view_replicas(const struct api_view *view, const char *node,
    struct json_writer *text)
{
	struct filter filter = { .value = node, .same = is_equal };
	struct offload_join join;
	struct copy copy, offloads;
	int result;

	if (!offload_join_init(&join, view->segment))
		return view_rows(view, "model", node, text);
	if ((result = copy_table(&copy, view->segment, "model")) != 0)
		return result;
	if ((result = copy_table(&offloads, view->segment, "offload")) == 0) {
		result = join_offloads(&copy, &join, &offloads);
		copy_free(&offloads);
	}
	offload_join_free(&join);
	if (result == 0)
		result = drover_column_find(view->segment, copy.table.index,
		    "node", &filter.by);
	if (result == 0)
		result = add_rows(&copy, &filter, text);
	copy_free(&copy);
	return result;
}

int
view_each(const struct api_view *view, const char *table,
    bool (*wanted)(const struct drover_column *column),
    void (*take)(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *row), void *context)
{
	const struct filter all = { .value = NULL };
	struct json_writer text = { 0 };
	struct copy copy;
	const unsigned char *row;
	uint32_t i, columns = 0;
	int result = copy_table(&copy, view->segment, table);

	if (result != 0)
		return result;
	for (i = 0; i < copy.table.columns; i++)
		if (wanted == NULL || wanted(&copy.columns[i]))
			copy.columns[columns++] = copy.columns[i];
	copy.table.columns = columns;
	for (i = 0; i < copy.slots && !text.failed; i++) {
		row = copy.rows + (size_t)i * copy.table.row_bytes;
		if (!row_fits(&copy, &all, row))
			continue;
		text.length = 0;
		add_row(&text, &copy, row);
		if (!text.failed)
			take(context, i, ((const struct drover_row_header *)
			    row)->generation, &text);
	}
	result = text.failed ? -ENOMEM : 0;
	json_writer_free(&text);
	copy_free(&copy);
	return result;
}

int
view_numbers(const struct api_view *view, const char *table, const char *column,
    struct view_number **numbers)
{
	const struct filter all = { .value = NULL };
	struct drover_column id, value;
	const unsigned char *row;
	struct copy copy;
	int result = copy_table(&copy, view->segment, table);
	uint32_t i;

	*numbers = NULL;
	if (result != 0)
		return result;
	result = drover_column_find(view->segment, copy.table.index, "id", &id);
	if (result == 0)
		result = drover_column_find(view->segment, copy.table.index,
		    column, &value);
	if (result == 0 &&
	    (*numbers = calloc(copy.slots + 1, sizeof(**numbers))) == NULL)
		result = -ENOMEM;
	for (i = 0; *numbers != NULL && i < copy.slots; i++) {
		row = copy.rows + (size_t)i * copy.table.row_bytes;
		if (row_fits(&copy, &all, row) &&
		    !isnan(drover_get_f64(&value, row)))
			(*numbers)[result++] = (struct view_number){
			    drover_get_i64(&id, row),
			    drover_get_f64(&value, row) };
	}
	copy_free(&copy);
	return result;
}

double
view_silent_seconds(const struct api_view *view)
{
	struct drover_segment_info info;

	drover_segment_info(view->segment, &info);
	return clock_silence(info.heartbeat_ns);
}

int
view_frame(const struct api_view *view, json_t *object)
{
	struct segment_json segment = { .path = view->path,
		.liveness = view->liveness,
		.silent_seconds = view_silent_seconds(view),
		.time_ns = clock_ns(CLOCK_REALTIME) };

	drover_segment_info(view->segment, &segment.info);
	return segment_json_frame(&segment, object);
}

int
view_image(const struct api_view *view, void **bytes, size_t *length)
{
	int64_t needed, stored;
	int attempt;

	*bytes = NULL;
	for (attempt = 0; attempt < ATTEMPTS; attempt++) {
		needed = drover_segment_image(view->segment, NULL, 0);
		if (needed < 0)
			return (int)needed;
		free(*bytes);
		*bytes = malloc((size_t)needed);
		if (*bytes == NULL)
			return -ENOMEM;
		stored = drover_segment_image(view->segment, *bytes,
		    (size_t)needed);
		if (stored >= 0) {
			*length = (size_t)stored;
			return 0;
		}
		if (stored != -ENOSPC && stored != -EAGAIN)
			break;
	}
	free(*bytes);
	*bytes = NULL;
	return -EAGAIN;
}
