/* Read metric history from the flight log, at one-second resolution. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/clock.h"
#include "lib/util.h"
#include "schedule/model_name.h"
#include "store/flight_reader.h"
#include "store/history.h"
#include "store/series_traffic.h"

#define SCAN_S		3600
/* A counter has no rate across a longer interval without samples. */
#define GAP_NS		(5 * NS_PER_S)

/* The location of a metric in the rows of an image. */
struct metric_place {
	uint64_t	schema_hash;
	int		table;		/* -1 if the metric does not exist */
	uint32_t	value;
	uint32_t	name;
	uint32_t	node;
	bool		counter;
};

struct counting {
	double		last;
	int64_t		last_ns;
};

/* Map an object to its table and row name, e.g. "backend/NAME" to NAME. */
static const char *
name_in_table(const struct history_query *query, const char **table)
{
	*table = "device";
	if (strcmp(query->object, "node") == 0) {
		*table = "node";
		return query->node;
	}
	if (strncmp(query->object, "backend/", 8) != 0)
		return query->object;
	*table = "backend";
	return query->object + 8;
}

static void
locate_metric(const struct history_query *query,
    const struct flight_image *image, struct metric_place *place)
{
	const struct flight_column *column;
	const struct flight_table *table;
	const char *name;
	bool found = false;
	uint32_t i;

	place->schema_hash = image->schema_hash;
	(void)name_in_table(query, &name);
	place->table = flight_table_find(image, name);
	if (place->table < 0)
		return;
	table = &image->tables[place->table];
	for (i = 0; i < table->column_count; i++) {
		column = &table->columns[i];
		if (column->type == DROVER_TYPE_F64 &&
		    strcmp(column->name, query->metric) == 0) {
			place->value = column->offset;
			place->counter = column->counter;
			found = true;
		}
		if (strcmp(column->name, "name") == 0)
			place->name = place->node = column->offset;
	}
	for (i = 0; i < table->column_count; i++)
		if (strcmp(table->columns[i].name, "node") == 0)
			place->node = table->columns[i].offset;
	if (!found)
		place->table = -1;
}

/* Both the model table and the queue table start with a model's name. */
static bool
lists_model(const struct flight_image *image, const char *table_name,
    const char *model)
{
	int number = flight_table_find(image, table_name);
	const struct drover_model_row *row;
	uint32_t slot;

	for (slot = 0; number >= 0 && slot < image->tables[number].used;
	    slot++) {
		row = (const void *)flight_row(&image->tables[number], slot);
		if (row->header.generation != 0 &&
		    model_name_same(row->name, model))
			return true;
	}
	return false;
}

static double
read_traffic(const struct history_query *query,
    const struct flight_image *image, bool *there)
{
	const char *model = series_traffic_model(query->object);
	double values[TRAFFIC_METRICS];
	size_t i;

	series_traffic_read(image, model, values);
	for (i = 0; i < TRAFFIC_METRICS; i++)
		if (strcmp(series_traffic_names[i], query->metric) == 0) {
			*there = *there || strcmp(model, TRAFFIC_TOTAL) == 0 ||
			    lists_model(image, "queue", model) ||
			    lists_model(image, "model", model);
			return values[i];
		}
	return NAN;
}

/* Return the metric's value.  Set *there if the object exists at all. */
static double
read_metric(const struct history_query *query, const struct flight_image *image,
    const struct metric_place *place, bool *there)
{
	const struct flight_table *table;
	const char *wanted, *ignored;
	const unsigned char *row;
	double value = NAN;
	uint32_t slot;

	if (series_traffic_model(query->object) != NULL)
		return read_traffic(query, image, there);
	if (place->table < 0)
		return NAN;
	table = &image->tables[place->table];
	wanted = name_in_table(query, &ignored);
	for (slot = 0; slot < table->used; slot++) {
		row = flight_row(table, slot);
		if (flight_generation(row) == 0 ||
		    strncmp((const char *)row + place->name, wanted,
		    64) != 0 ||
		    strncmp((const char *)row + place->node, query->node,
		    64) != 0)
			continue;
		memcpy(&value, row + place->value, sizeof(value));
		*there = true;
		break;
	}
	return value;
}

static double
rate_of(struct counting *counting, double value, int64_t wall_ns)
{
	double rate = NAN;

	if (isnan(value))
		return NAN;
	if (counting->last_ns != 0 && wall_ns > counting->last_ns &&
	    wall_ns - counting->last_ns < GAP_NS && value >= counting->last)
		rate = (value - counting->last) * (double)NS_PER_S /
		    (double)(wall_ns - counting->last_ns);
	counting->last = value;
	counting->last_ns = wall_ns;
	return rate;
}

int
history_read_flight(const struct history_query *query,
    struct history_curve *curve, bool whole)
{
	int64_t end_s = query->start_s + query->columns * query->column_s;
	struct history_sum *sums = calloc((size_t)query->columns,
	    sizeof(*sums));
	struct counting counting = { 0 };
	struct metric_place place = { .table = -1 };
	const struct flight_image *image;
	struct flight_reader *reader;
	char path[PATH_MAX];
	int64_t wall_s, last_s = 0;
	int64_t from_s = clock_ns(CLOCK_REALTIME) / NS_PER_S;
	bool there = false;
	double value;
	int error;

	if (sums == NULL)
		return -ENOMEM;
	snprintf(path, sizeof(path), "%.4000s/flight", query->directory);
	error = flight_reader_open(&reader, path);
	if (error != 0) {
		free(sums);
		return error;
	}
	from_s = (from_s < end_s && from_s > query->start_s ? from_s : end_s) -
	    SCAN_S;
	error = flight_reader_seek(reader, NS_PER_S *
	    (from_s > query->start_s ? from_s : query->start_s));
	if (error == -ENOENT && !whole)
		error = flight_reader_next(reader) == 1 ? 0 : -ENOENT;
	while (error == 0 || error == 1) {
		image = flight_reader_image(reader);
		if (image->moment.wall_ns >= end_s * NS_PER_S)
			break;
		if (place.schema_hash != image->schema_hash)
			locate_metric(query, image, &place);
		wall_s = image->moment.wall_ns / NS_PER_S;
		value = read_metric(query, image, &place, &there);
		/* Compute a counter's rate at most once per second. */
		if (place.counter && wall_s != last_s)
			value = rate_of(&counting, value,
			    image->moment.wall_ns);
		else if (place.counter)
			value = NAN;
		/* A second that a late sample skipped is not a gap. */
		history_add(curve, sums, wall_s - (wall_s == last_s + 2),
		    wall_s + 1,
		    &(struct history_column){ value, value, value });
		last_s = wall_s;
		error = flight_reader_next(reader);
		if (error == 0)
			break;
	}
	flight_reader_close(reader);
	if (error >= 0)
		history_finish(curve, sums);
	free(sums);
	curve->step_s = 1;
	curve->flight = true;
	if (error < 0)
		return error;
	return there ? 0 : -ENOENT;
}
