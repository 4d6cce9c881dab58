#include "offload_join.h"

#include <math.h>
#include <string.h>

#include "gpu_use.h"
#include "lib/hash.h"

/* The columns from this one on also apply to a model that is not loaded. */
#define LASTING_COLUMN	4

static bool
find_table(const struct drover_segment *segment, const char *name,
    struct drover_table *table)
{
	int index = drover_table_find(segment, name);

	return index >= 0 &&
	    drover_table_describe(segment, (uint32_t)index, table) == 0;
}

static bool
find_column(const struct offload_join *join, const struct drover_table *table,
    const char *name, struct drover_column *column)
{
	return drover_column_find(join->segment, table->index, name,
	    column) == 0;
}

static bool
find_columns(struct offload_join *join)
{
	static const char *const keys[OFFLOAD_JOIN_KEYS][2] = {
	    { "name", "model" }, { "backend", "backend" }, { "node", "node" } };
	/* offload_join_fill() depends on this order. */
	static const char *const appended[OFFLOAD_JOIN_COLUMNS] = {
	    "gpu_share", "cpu_reason", "cpu_detail", "intended", "last_used",
	    "speed" };
	const struct drover_table *models = &join->models;

	for (size_t i = 0; i < OFFLOAD_JOIN_KEYS; i++)
		if (!find_column(join, models, keys[i][0],
		    &join->model_keys[i]) || !find_column(join, &join->offloads,
		    keys[i][1], &join->offload_keys[i]))
			return false;
	for (size_t i = 0; i < OFFLOAD_JOIN_COLUMNS; i++) {
		if (!find_column(join, &join->offloads, appended[i],
		    &join->columns[i]))
			break;
		join->columns[join->column_count++].offset += models->row_bytes;
	}
	return join->column_count >= LASTING_COLUMN &&
	    join->columns[0].type == DROVER_TYPE_F64 &&
	    join->columns[0].width == sizeof(double) &&
	    find_column(join, models, "state", &join->state) &&
	    find_column(join, models, "memory", &join->memory) &&
	    find_column(join, models, "memory_gpu", &join->memory_gpu);
}

bool
offload_join_init(struct offload_join *join,
    const struct drover_segment *segment)
{
	*join = (struct offload_join){ .segment = segment };
	if (!find_table(segment, "model", &join->models) ||
	    !find_table(segment, "offload", &join->offloads))
		return false;
	join->row_bytes = join->models.row_bytes + join->offloads.row_bytes;
	return find_columns(join);
}

/* One node writes both rows, so their names are spelled alike. */
static uint64_t
hash_keys(const struct offload_join *join, const struct drover_column *keys,
    const void *row)
{
	char text[DROVER_ROW_BYTES_MAX];
	uint64_t hash = HASH_START;

	for (size_t i = 0; i < OFFLOAD_JOIN_KEYS; i++) {
		drover_get_str(join->segment, &keys[i], row, text,
		    sizeof(text));
		hash = hash_add(hash_string(hash, text), '\0');
	}
	return hash_mix(hash);
}

int
offload_join_add(struct offload_join *join, const void *row)
{
	return map_add(&join->rows, hash_keys(join, join->offload_keys, row),
	    (void *)row);
}

void
offload_join_fill(const struct offload_join *join, const void *row,
    void *joined)
{
	unsigned char *bytes = joined;
	bool is_loaded = drover_get_i64(&join->state, row) ==
	    DROVER_MODEL_STATE_LOADED;
	size_t cursor = 0, base = join->models.row_bytes;
	const unsigned char *offload = map_next(&join->rows,
	    hash_keys(join, join->model_keys, row), &cursor);
	const struct drover_column *column = join->columns;
	double value;

	memset(joined, 0, join->row_bytes);
	memcpy(joined, row, base);
	for (size_t i = 0; i < join->column_count; i++, column++) {
		value = i > 0 || !is_loaded ? NAN : gpu_use_derive_share(
		    drover_get_f64(&join->memory, row),
		    drover_get_f64(&join->memory_gpu, row));
		if (offload != NULL && (is_loaded || i >= LASTING_COLUMN))
			memcpy(bytes + column->offset,
			    offload + (column->offset - base), column->width);
		else if (column->type == DROVER_TYPE_F64 &&
		    column->width == sizeof(value))
			memcpy(bytes + column->offset, &value, sizeof(value));
	}
}

void
offload_join_free(struct offload_join *join)
{
	map_free(&join->rows);
}
