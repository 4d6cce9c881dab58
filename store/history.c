#include "store/history.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/counts.h"
#include "store/flight_reader.h"
#include "store/series_header.h"
#include "store/series_traffic.h"

#define RECENT_S	7200	/* longer than any write batch is delayed */
#define RATE_WINDOW_S	10	/* of the rates in the queue table */
#define MINUTE_S	60
/* A longer pause between samples is a gap, unless all pauses are that long. */
#define GAP_S		5
#define INTERVAL_MAX_S	75	/* exceeds the limit of collect.interval */

/* The location of a metric in the rows of an image. */
struct metric_place {
	uint64_t	schema_hash;
	int		table;		/* -1 if the metric does not exist */
	uint32_t	value;
	uint32_t	name;
	uint32_t	node;
	bool		counter;
};

/* Accumulates the time-weighted mean of one column. */
struct history_sum {
	double	sum;
	double	weight;
};

struct counting {
	double		last;
	int64_t		last_ns;
};

/* Follows the samples in the flight log, to learn their interval. */
struct sampling {
	const char	*node;		/* or NULL for the local one */
	bool		remote;		/* its samples arrive in reports */
	bool		interrupted;	/* by a gap since the last sample */
	int64_t		writer_ns;	/* when the local core started */
	int64_t		sampled_ns;
	int64_t		last_s;		/* when that sample was published */
	int64_t		pause_s;	/* between the last two samples */
	int64_t		interval_s;	/* 0 unless pauses were equal */
};

/* Return how many seconds of a column lie between from_s and to_s. */
static double
overlap_seconds(const struct history_curve *curve, int64_t column,
    int64_t from_s, int64_t to_s)
{
	int64_t start = curve->start_s + column * curve->column_s;
	int64_t end = MIN(start + curve->column_s, to_s);

	start = MAX(start, from_s);
	return end > start ? (double)(end - start) : 0;
}

static void
history_add(struct history_curve *curve, struct history_sum *sums,
    int64_t from_s, int64_t to_s, const struct history_column *what)
{
	int64_t first = (from_s - curve->start_s) / curve->column_s;
	int64_t last = (to_s - 1 - curve->start_s) / curve->column_s;
	struct history_column *column;
	int64_t i;
	double weight;

	if (isnan(what->mean) || to_s <= curve->start_s)
		return;
	for (i = first < 0 ? 0 : first; i <= last && i < curve->count; i++) {
		weight = overlap_seconds(curve, i, from_s, to_s);
		if (weight <= 0)
			continue;
		column = &curve->columns[i];
		sums[i].sum += what->mean * weight;
		sums[i].weight += weight;
		column->min = fmin(column->min, isnan(what->min) ?
		    what->mean : what->min);
		column->max = fmax(column->max, isnan(what->max) ?
		    what->mean : what->max);
	}
}

static void
history_finish(struct history_curve *curve, const struct history_sum *sums)
{
	int i;

	for (i = 0; i < curve->count; i++)
		if (sums[i].weight > 0)
			curve->columns[i].mean = sums[i].sum / sums[i].weight;
}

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
			*there = *there || series_traffic_lists(image, model);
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

	if (series_traffic_model(query->object) != NULL)
		return read_traffic(query, image, there);
	if (place->table < 0)
		return NAN;
	table = &image->tables[place->table];
	wanted = name_in_table(query, &ignored);
	FLIGHT_EACH(row, table) {
		if (strncmp((const char *)row + place->name, wanted, 64) != 0 ||
		    strncmp((const char *)row + place->node, query->node,
		    64) != 0)
			continue;
		memcpy(&value, row + place->value, sizeof(value));
		*there = true;
		break;
	}
	return value;
}

/* Return when the followed node was sampled, or 0 if that is not known. */
static int64_t
find_sampled_ns(struct sampling *sampling, const struct flight_image *image)
{
	const struct flight_table *table = flight_table_get(image, "node", 0);
	const struct drover_node_row *row;

	FLIGHT_EACH(row, table) {
		if (sampling->node == NULL ? !row->here :
		    strncmp(row->name, sampling->node, sizeof(row->name)) != 0)
			continue;
		sampling->remote = !row->here;
		return row->sampled;
	}
	return 0;
}

/* Return whether an image has a new sample, or has no time of sampling. */
static bool
note_sample(struct sampling *sampling, const struct flight_image *image)
{
	int64_t wall_s = image->moment.wall_ns / NS_PER_S;
	int64_t pause_s = wall_s - sampling->last_s;
	int64_t sampled_ns = find_sampled_ns(sampling, image);

	if (sampling->last_s != 0 &&
	    sampling->writer_ns != image->moment.writer_started_ns)
		sampling->interrupted = true;
	sampling->writer_ns = image->moment.writer_started_ns;
	if (sampled_ns != 0 && sampled_ns == sampling->sampled_ns)
		return false;
	if (pause_s <= INTERVAL_MAX_S && !sampling->interrupted &&
	    (sampling->pause_s == 0 || llabs(pause_s - sampling->pause_s) <= 1))
		sampling->interval_s = pause_s;
	sampling->pause_s = sampling->last_s != 0 && !sampling->interrupted ?
	    pause_s : 0;
	sampling->sampled_ns = sampled_ns;
	/* The first image may have been published between two samples. */
	sampling->last_s = sampling->last_s == 0 && sampled_ns != 0 ?
	    MIN(sampled_ns / NS_PER_S, wall_s) : wall_s;
	return true;
}

/* Return the longest pause between two samples that is not a gap. */
static int64_t
longest_pause_s(const struct sampling *sampling)
{
	return MAX(sampling->interval_s, 1) + (sampling->remote ? GAP_S : 1);
}

static double
rate_of(struct counting *counting, double value, int64_t wall_ns,
    int64_t gap_s)
{
	double rate = NAN;

	if (isnan(value))
		return NAN;
	if (counting->last_ns != 0 && wall_ns > counting->last_ns &&
	    wall_ns - counting->last_ns < gap_s * NS_PER_S &&
	    value >= counting->last)
		rate = (value - counting->last) * (double)NS_PER_S /
		    (double)(wall_ns - counting->last_ns);
	counting->last = value;
	counting->last_ns = wall_ns;
	return rate;
}

/*
 * Add the value of an image.  A new sample stands for the time since the last
 * one, unless that was a gap.  The last report of another node stays in the
 * images after that node has stopped, so it counts only once.  "counting" is
 * NULL for a gauge.
 */
static void
add_sample(struct history_curve *curve, struct history_sum *sums,
    struct sampling *sampling, struct counting *counting,
    const struct flight_image *image, double value)
{
	int64_t wall_s = image->moment.wall_ns / NS_PER_S, from_s = wall_s;
	int64_t last_s = sampling->last_s;
	bool is_new = note_sample(sampling, image);

	if (sampling->remote && !is_new) {
		sampling->interrupted |= isnan(value) != 0;
		return;
	}
	if (sampling->remote)
		from_s = wall_s = sampling->last_s;
	if (is_new && wall_s > last_s && !sampling->interrupted &&
	    wall_s - last_s <= longest_pause_s(sampling))
		from_s = last_s + 1;
	if (is_new)
		sampling->interrupted = sampling->remote && isnan(value);
	is_new = is_new && wall_s != last_s;
	if (counting != NULL)
		value = !is_new ? NAN : rate_of(counting, value,
		    image->moment.wall_ns, sampling->interval_s + GAP_S);
	history_add(curve, sums, from_s, wall_s + 1,
	    &(struct history_column){ value, value, value });
}

/*
 * Read a curve from the flight log.  If "whole" is set, return -ENOENT unless
 * the log covers the first column.  Except in an incident, at most the last
 * hour of the range is read.
 */
static int
history_read_flight(const struct history_query *query,
    struct history_curve *curve, bool whole)
{
	int64_t end_s = query->start_s + query->columns * query->column_s;
	struct history_sum *sums = calloc((size_t)query->columns,
	    sizeof(*sums));
	struct counting counting = { 0 };
	struct sampling sampling = { .node =
		series_traffic_model(query->object) == NULL ? query->node :
		NULL };
	struct metric_place place = { .table = -1 };
	const struct flight_image *image;
	struct flight_reader *reader;
	char path[PATH_MAX];
	int64_t from_s = clock_ns(CLOCK_REALTIME) / NS_PER_S;
	bool there = false;
	double value;
	int error;

	if (sums == NULL)
		return -ENOMEM;
	error = str_build(path, sizeof(path), "%s/flight", query->directory);
	if (error == 0)
		error = flight_reader_open(&reader, path);
	if (error != 0) {
		free(sums);
		return error;
	}
	from_s = (from_s < end_s && from_s > query->start_s ? from_s : end_s) -
	    (strstr(path, HISTORY_INCIDENT) != NULL ? end_s : HISTORY_SCAN_S);
	error = flight_reader_seek(reader, NS_PER_S *
	    (from_s > query->start_s ? from_s : query->start_s));
	if (error == -ENOENT && !whole)
		error = flight_reader_next(reader) == 1 ? 0 : -ENOENT;
	while (error == 0 || error == 1) {
		image = flight_reader_image(reader);
		/* The first sample after the range may apply to its end. */
		if (sampling.last_s >= end_s || image->moment.wall_ns /
		    NS_PER_S >= end_s + longest_pause_s(&sampling))
			break;
		if (place.schema_hash != image->schema_hash)
			locate_metric(query, image, &place);
		value = read_metric(query, image, &place, &there);
		add_sample(curve, sums, &sampling, place.counter ? &counting :
		    NULL, image, value);
		error = flight_reader_next_until(reader, end_s * MS_PER_S);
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

/*
 * Read metric history from the RRD files.  This does not use librrd, whose
 * dependencies would take more memory than the core itself.
 */

struct rrd_source {
	struct series_header	header;
	int			file;
	size_t			index;		/* of the data source */
	int64_t			step_s;		/* of the chosen archives */
	int64_t			until_s;	/* later rows are ignored */
};

/*
 * Among the archives that reach back far enough, choose the coarsest that still
 * fills every column.  Returns its step, or 0 if there is no archive.
 */
static int64_t
choose_step(const struct series_header *header,
    const struct history_query *query)
{
	static const int64_t steps[] = { 10, 60, 600, 3600 };
	struct series_archive archive;
	bool reaches = false;
	int64_t step_s = 0;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(steps); i++) {
		if ((reaches && steps[i] > query->column_s) ||
		    series_header_archive(header, "AVERAGE",
		    (uint64_t)steps[i], &archive) != 0)
			continue;
		step_s = steps[i];
		reaches = header->last - (int64_t)archive.rows * step_s <=
		    query->start_s;
	}
	return step_s;
}

/* Return the value that many rows before the newest one, or NaN. */
static double
read_value(const struct rrd_source *source, const char *consolidation,
    size_t age)
{
	struct series_archive archive;
	double value;
	size_t row;

	if (series_header_archive(&source->header, consolidation,
	    (uint64_t)source->step_s, &archive) != 0 || age >= archive.rows)
		return NAN;
	row = (archive.newest + archive.rows - age) % archive.rows;
	return pread(source->file, &value, sizeof(value),
	    (off_t)(archive.offset + (row * source->header.source_count +
	    source->index) * sizeof(value))) == sizeof(value) ? value : NAN;
}

static int
read_source(struct rrd_source *source, const struct history_query *query,
    struct history_curve *curve)
{
	int64_t step_s = source->step_s = choose_step(&source->header, query);
	int64_t end_s = query->start_s + query->columns * query->column_s;
	struct series_archive archive;
	struct history_sum *sums;
	int64_t to_s;
	size_t age;

	if (series_header_archive(&source->header, "AVERAGE", (uint64_t)step_s,
	    &archive) != 0 || step_s == 0)
		return -EUCLEAN;
	sums = calloc((size_t)query->columns, sizeof(*sums));
	if (sums == NULL)
		return -ENOMEM;
	to_s = source->header.last / step_s * step_s;
	for (age = 0; age < archive.rows && to_s > query->start_s;
	    age++, to_s -= step_s)
		if (to_s - step_s < end_s && to_s <= source->until_s)
			history_add(curve, sums, to_s - step_s, to_s,
			    &(struct history_column){
			    read_value(source, "MIN", age),
			    read_value(source, "AVERAGE", age),
			    read_value(source, "MAX", age) });
	history_finish(curve, sums);
	free(sums);
	curve->step_s = step_s;
	curve->flight = false;
	return 0;
}

static int
history_read_rrd(const struct history_query *query, int64_t until_s,
    struct history_curve *curve)
{
	char names[SERIES_SOURCES_MAX][SERIES_NAME_BYTES];
	char directory[PATH_MAX], path[PATH_MAX];
	struct rrd_source source = { .until_s = until_s };
	size_t count = 0;
	int error;

	if (str_build(directory, sizeof(directory), "%s/rrd",
	    query->directory) != 0)
		return -ENAMETOOLONG;
	error = series_path(directory, query->node, query->object, path,
	    sizeof(path));
	if (error != 0 ||
	    (error = series_header_read(path, &source.header)) != 0)
		return error;
	if (source.header.source_count <= SERIES_SOURCES_MAX) {
		count = source.header.source_count;
		series_header_names(&source.header, names);
	}
	while (source.index < count &&
	    strcmp(names[source.index], query->metric) != 0)
		source.index++;
	if (source.index == count) {
		error = -EINVAL;
	} else if ((source.file = open(path, O_RDONLY | O_CLOEXEC)) == -1) {
		error = -errno;
	} else {
		error = read_source(&source, query, curve);
		close(source.file);
	}
	series_header_free(&source.header);
	return error;
}

/* Choose the source of a curve. */

void
history_free(struct history_curve *curve)
{
	free(curve->columns);
	memset(curve, 0, sizeof(*curve));
}

bool
history_is_valid(const struct history_query *query)
{
	/* The limits on times keep them representable in nanoseconds. */
	return query->columns >= 1 && query->columns <= HISTORY_COLUMNS_MAX &&
	    query->column_s >= 1 && query->column_s <= INT64_C(1) << 32 &&
	    query->start_s >= -(INT64_C(1) << 33) &&
	    query->start_s <= INT64_C(1) << 33 && strlen(query->node) <= 63 &&
	    strchr(query->node, '/') == NULL && query->node[0] != '.';
}

int
history_init(const struct history_query *query, struct history_curve *curve)
{
	int i;

	memset(curve, 0, sizeof(*curve));
	curve->whole = NAN;
	if (!history_is_valid(query))
		return -EINVAL;
	curve->columns = calloc((size_t)query->columns,
	    sizeof(*curve->columns));
	if (curve->columns == NULL)
		return -ENOMEM;
	curve->count = query->columns;
	curve->start_s = query->start_s;
	curve->column_s = query->column_s;
	for (i = 0; i < curve->count; i++)
		curve->columns[i] = (struct history_column){ NAN, NAN, NAN };
	return 0;
}

bool
history_needs_flush(const struct history_query *query)
{
	int64_t span_s = query->columns * query->column_s;

	return query->start_s + span_s + RECENT_S > time(NULL) &&
	    span_s > HISTORY_FLIGHT_S;
}

/* Return the seconds before the first known value of a curve. */
static int64_t
leading_gap_s(const struct history_curve *curve)
{
	int i = 0;

	while (i < curve->count && isnan(curve->columns[i].mean))
		i++;
	return i * curve->column_s;
}

int
history_read_series(const struct history_query *query, int64_t until_s,
    struct history_curve *curve)
{
	int error = history_init(query, curve);

	if (error == 0)
		error = history_read_rrd(query, until_s, curve);
	if (error != 0)
		history_free(curve);
	return error;
}

/*
 * Replace an empty curve from the flight log, which may have lost a file, with
 * that from the series.  Their rows can extend into a real gap from either
 * side, so require a value in the middle, beyond the reach of such rows.
 */
static void
replace_empty_curve(const struct history_query *query,
    struct history_curve *curve)
{
	int middle = (query->columns - 1) / 2;
	struct history_curve stored;

	if (history_read_series(query, INT64_MAX, &stored) != 0)
		return;
	if (middle * query->column_s < stored.step_s ||
	    isnan(stored.columns[middle].mean)) {
		history_free(&stored);
		return;
	}
	history_free(curve);
	*curve = stored;
}

static int
read_sampled(const struct history_query *query, struct history_curve *curve)
{
	int64_t span_s = query->columns * query->column_s;
	struct history_curve flight = { .count = 0 };
	int error = history_init(query, curve);

	if (error != 0)
		return error;
	if (span_s <= HISTORY_FLIGHT_S &&
	    history_read_flight(query, curve, true) == 0) {
		if (leading_gap_s(curve) == span_s)
			replace_empty_curve(query, curve);
		return 0;
	}
	error = history_read_rrd(query, INT64_MAX, curve);
	/* The flight log is finer, and has all metrics of all nodes. */
	if ((span_s <= HISTORY_FLIGHT_S || leading_gap_s(curve) == span_s) &&
	    history_init(query, &flight) == 0 &&
	    history_read_flight(query, &flight, false) == 0 &&
	    leading_gap_s(&flight) <= leading_gap_s(curve) + curve->step_s) {
		history_free(curve);
		*curve = flight;
		return 0;
	}
	history_free(&flight);
	if (error != 0)
		history_free(curve);
	return error;
}

/*
 * Raise the maxima of a curve to those of the routers' rates.  A rate lags
 * behind its requests, so its peak may belong to an earlier column.
 */
static void
raise_peaks(struct history_curve *curve, const struct history_curve *rates)
{
	int64_t from_s, at;
	double peak;

	for (int i = 0; i < rates->count; i++) {
		from_s = rates->start_s + i * rates->column_s - curve->start_s;
		at = (from_s + rates->column_s - 1) / curve->column_s;
		if (from_s < 0 || at >= curve->count)
			continue;
		while (at > 0 && !(curve->columns[at].mean > 0) &&
		    at * curve->column_s > from_s - RATE_WINDOW_S)
			at--;
		/* The series store the mean of each 10 s, so do the same. */
		peak = rates->flight ? rates->columns[i].mean :
		    rates->columns[i].max;
		if (curve->columns[at].mean > 0)
			curve->columns[at].max = fmax(curve->columns[at].max,
			    peak);
	}
}

/* Return a query for the given number of whole steps up to a time. */
static struct history_query
query_steps(const struct history_query *query, int64_t until_s, int64_t step_s,
    int steps)
{
	struct history_query recent = *query;

	recent.start_s = (until_s / step_s + 1 - steps) * step_s;
	recent.column_s = step_s;
	recent.columns = steps;
	return recent;
}

/*
 * The counts have a row for each minute, which hides short bursts.  Take the
 * peaks from the routers' rates, which are averaged over a shorter time.  A row
 * is stored only when it is complete, so the last hour is also read by the
 * minute, and the last minutes from the flight log.
 */
static void
add_peaks(const struct history_query *query, int64_t until_s,
    struct history_curve *curve)
{
	const struct history_query series[] = { *query,
		query_steps(query, until_s, MINUTE_S, 62) };
	struct history_query flight = query_steps(query, until_s, RATE_WINDOW_S,
	    15);
	struct history_curve rates;
	int metric = TRAFFIC_requests;

	while (metric <= TRAFFIC_errors &&
	    strcmp(series_traffic_names[metric], query->metric) != 0)
		metric++;
	if (metric > TRAFFIC_errors)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(series); i++) {
		if (history_read_series(&series[i], INT64_MAX, &rates) == 0)
			raise_peaks(curve, &rates);
		history_free(&rates);
	}
	if (history_init(&flight, &rates) == 0 &&
	    history_read_flight(&flight, &rates, false) == 0)
		raise_peaks(curve, &rates);
	history_free(&rates);
}

static int
read_counted(const struct history_query *query, struct history_curve *curve)
{
	struct history_counts counts;
	int error = history_read_counts(query, &counts);

	memset(curve, 0, sizeof(*curve));
	if (error == 0 || error == -ENOENT)
		error = history_from_counts(query, &counts, curve);
	/* In a short range, the flight log has supplied the peaks. */
	if (error == 0 && counts.until_ms != 0 && !(counts.flight &&
	    query->columns * query->column_s <= HISTORY_FLIGHT_S))
		add_peaks(query, MIN(counts.until_ms / MS_PER_S,
		    query->start_s + query->columns * query->column_s), curve);
	history_counts_free(&counts);
	return error;
}

int
history_read(const struct history_query *query, struct history_curve *curve)
{
	struct counts_metric metric;

	return series_traffic_model(query->object) != NULL &&
	    counts_metric_find(query->metric, &metric) ?
	    read_counted(query, curve) : read_sampled(query, curve);
}
