/* Write the buffered rows of a series to its RRD file. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"
#include "store/series_header.h"
#include "store/series_parts.h"

/* Maximum rows to buffer while writes fail.  Older rows are dropped. */
#define WAITING_MAX	360u

/* Create the file, with a data source for each metric seen so far. */
static int
create_file(struct series_set *set, struct series *series,
    const struct series_metrics *metrics)
{
	const char *names[SERIES_SOURCES_MAX];
	char path[PATH_MAX], parent[PATH_MAX], victim[PATH_MAX] = "";
	size_t count = 0, i;
	int error = series_path_of(set, series, path);

	if (error != 0)
		return error;
	str_setf(parent, sizeof(parent), "%.*s",
	    (int)(strrchr(path, '/') - path), path);
	if (mkdir(parent, 0750) != 0 && errno != EEXIST)
		return -errno;
	if (metrics == &set->metrics[OF_MODEL] && access(path, F_OK) != 0)
		(void)series_models_admit(parent, "model-*.rrd",
		    SERIES_MODELS_MAX, INT64_MAX, victim);
	for (i = 0; i < metrics->count; i++)
		if (series->seen[i])
			names[count++] = metrics->columns[i].name;
	/* The local node's file has the first claim on the available space. */
	for (i = 0; series->kind != SERIES_NODE && i < set->count; i++)
		if (set->series[i]->kind == SERIES_NODE &&
		    set->series[i]->file == NULL)
			(void)series_write(set, set->series[i]);
	if (set->options.reserve != NULL && access(path, F_OK) != 0 &&
	    !set->options.reserve(set->options.context,
	    series_file_bytes(series->kind, count)))
		return -EFBIG;
	if (victim[0] != '\0')
		(void)unlink(victim);
	series->file = calloc(1, sizeof(*series->file));
	if (series->file == NULL)
		return -ENOMEM;
	error = series_file_open(series->file, path, series->kind, names,
	    count, series->waiting[0].time -
	    (time_t)series_step_s(series->kind), NULL);
	if (error != 0) {
		free(series->file);
		series->file = NULL;
	}
	return error;
}

/* Add data sources for new metrics, e.g. after an upgrade. */
static int
add_sources(struct series *series, const struct series_metrics *metrics)
{
	int place;
	size_t i;

	for (i = 0; i < metrics->count; i++) {
		if (!series->seen[i] || series->places[i] >= 0)
			continue;
		place = series_file_find(series->file,
		    metrics->columns[i].name);
		if (place < 0)
			place = series_file_add(series->file,
			    metrics->columns[i].name);
		if (place < 0)
			return place;
		series->places[i] = place;
	}
	return 0;
}

static void
arrange_values(const struct series *series, const struct waiting_row *row,
    size_t metric_count, double *values)
{
	size_t i;

	for (i = 0; i < series->file->count; i++)
		values[i] = NAN;
	for (i = 0; i < metric_count; i++)
		if (series->places[i] >= 0)
			values[series->places[i]] = row->values[i];
}

static void
drop_waiting(struct series *series, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		free(series->waiting[i].values);
	memmove(series->waiting, series->waiting + count,
	    (series->waiting_count - count) * sizeof(*series->waiting));
	series->waiting_count -= count;
}

/*
 * After a gap, insert an unknown row before the first real one.  Otherwise
 * librrd treats the real row as part of the gap.
 */
static size_t
make_rows(const struct series *series, size_t count, size_t metric_count,
    struct series_row *rows, double *values, const double *unknown)
{
	time_t step = (time_t)series_step_s(series->kind);
	time_t last = series->file->last;
	size_t i, n = 0;

	for (i = 0; i < count; i++) {
		if (series->waiting[i].time > last + step) {
			rows[n].time = series->waiting[i].time - step;
			rows[n++].values = unknown;
		}
		arrange_values(series, &series->waiting[i], metric_count,
		    values);
		rows[n].time = last = series->waiting[i].time;
		rows[n++].values = values;
		values += series->file->count;
	}
	return n;
}

static int
write_rows(struct series_set *set, struct series *series, size_t count,
    size_t metric_count)
{
	size_t sources = series->file->count, i, n;
	struct series_row *rows = calloc(2 * count, sizeof(*rows));
	double *values = calloc((count + 1) * sources, sizeof(*values));
	double *unknown;
	int error;

	if (rows == NULL || values == NULL) {
		free(rows);
		free(values);
		return -ENOMEM;
	}
	unknown = values + count * sources;
	for (i = 0; i < sources; i++)
		unknown[i] = NAN;
	n = make_rows(series, count, metric_count, rows, values, unknown);
	series_leap_save(set, series->file->path, series->file->last,
	    rows[n - 1].time);
	error = series_file_update(series->file, rows, n);
	if (error == 0)
		set->rows += count;
	free(rows);
	free(values);
	return error;
}

/* Drop rows with future times, which were recorded while the clock was fast. */
static size_t
drop_future(const struct series_set *set, struct series *series)
{
	int64_t now = series_now_s(set);
	size_t count = series->waiting_count;

	while (count > 0 && series->waiting[count - 1].time >
	    now + SERIES_FUTURE_S)
		free(series->waiting[--count].values);
	series->waiting_count = count;
	return count;
}

/* Forget a removed or corrupt file and return true, so that it is recreated. */
static bool
forget_lost_file(struct series_set *set, struct series *series)
{
	struct series_header header;
	char path[PATH_MAX];
	int error;

	if (series_path_of(set, series, path) != 0)
		return false;
	error = series_header_read(path, &header);
	if (error == 0)
		series_header_free(&header);
	if (error != -EUCLEAN && (error != -ENOENT || series->file == NULL))
		return false;
	/* The undo file no longer applies. */
	(void)series_header_disarm(path);
	if (error == -EUCLEAN)
		series_set_aside(set, series, path,
		    "not a valid RRD file; renamed with suffix .damaged");
	free(series->file);
	series->file = NULL;
	return true;
}

static bool
has_sources(const struct series *series)
{
	for (size_t i = 0; i < series->metrics->count; i++)
		if (series->seen[i])
			return true;
	return false;
}

static int
write_waiting(struct series_set *set, struct series *series, size_t count)
{
	const struct series_metrics *metrics = series->metrics;
	int error = 0;

	if (series->file == NULL) {
		/* A file needs a data source, and these rows have no values. */
		if (!has_sources(series))
			return 0;
		error = create_file(set, series, metrics);
		if (error == 0)
			series_metrics_place(series, metrics);
	}
	if (error == 0)
		error = add_sources(series, metrics);
	return error != 0 ? error :
	    write_rows(set, series, count, metrics->count);
}

int
series_write(struct series_set *set, struct series *series)
{
	size_t count = drop_future(set, series);
	int error;

	if (count == 0)
		return 0;
	error = write_waiting(set, series, count);
	if (error != 0 && forget_lost_file(set, series))
		error = write_waiting(set, series, count);
	series_complain(set, series, error);
	if (error == 0)
		drop_waiting(series, count);
	else if (count > WAITING_MAX)
		drop_waiting(series, count - WAITING_MAX);
	series->due = (unsigned int)series->waiting_count + set->options.batch;
	return error;
}
