#include "store/series.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/enums.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "store/coverage.h"
#include "store/series_header.h"
#include "store/series_parts.h"

#define ROW_NAME_MAX	63	/* a peer's row may lack the terminator */
#define BATCH		60u
/* The rows of another node are written once it has been silent this long. */
#define SILENT_S	90
#define SILENT_CHECK_S	30

/*
 * Aggregate the samples of one RRD step into a row: the mean for a gauge, or
 * the rate for a counter.  This part does no I/O.
 */

/* Return the step for a sample time.  A step includes its end time. */
static int64_t
number_of(const struct series_bin *bin, int64_t wall_ns)
{
	return (wall_ns + bin->step_s * NS_PER_S - 1) /
	    (bin->step_s * NS_PER_S);
}

/* A counter that decreased was reset, so its rate is unknown. */
static double
rate_of(const struct series_cell *cell)
{
	if (cell->samples == 0 || cell->before_ns == 0 ||
	    cell->last_ns <= cell->before_ns || cell->last < cell->before)
		return NAN;
	return (cell->last - cell->before) * (double)NS_PER_S /
	    (double)(cell->last_ns - cell->before_ns);
}

static double
close_cell(struct series_cell *cell, bool counter)
{
	double value = counter ? rate_of(cell) : cell->samples == 0 ? NAN :
	    cell->sum / cell->samples;

	/* Do not compute a rate across a step that had no samples. */
	cell->before = cell->last;
	cell->before_ns = cell->samples == 0 ? 0 : cell->last_ns;
	cell->sum = 0;
	cell->samples = 0;
	return value;
}

/*
 * Advance to the step that contains wall_ns.  Call this before adding the
 * samples for that time.  If a step has ended, returns true, stores its row in
 * values, and sets *ended to its end time in seconds.  If the clock was set
 * back to an earlier step, or more than "held" steps were skipped, the bin is
 * reset.
 */
static bool
series_bin_turn(struct series_bin *bin, int64_t wall_ns, int64_t held,
    double *values, const bool *counters, int64_t *ended)
{
	int64_t number = number_of(bin, wall_ns);
	bool over = bin->number != 0 && number > bin->number;
	size_t i;

	if (over) {
		*ended = bin->number * bin->step_s;
		for (i = 0; i < bin->count; i++)
			values[i] = close_cell(&bin->cells[i], counters[i]);
	}
	if (number < bin->number || number > bin->number + 1 + held)
		memset(bin->cells, 0, bin->count * sizeof(*bin->cells));
	bin->number = number;
	return over;
}

/* Manage the set of series. */

int64_t
series_now_s(const struct series_set *set)
{
	return (set->options.now_ns != NULL ?
	    set->options.now_ns(set->options.context) :
	    clock_ns(CLOCK_REALTIME)) / NS_PER_S;
}

void
series_complain(const struct series_set *set, struct series *series, int error)
{
	const char *what = error == -EREMOTEIO ? series_file_diagnostic() :
	    error == -EFBIG ? "not created, because store.size is too small" :
	    strerror(-error);

	if (series->complained == (error != 0))
		return;
	series->complained = error != 0;
	if (set->options.complain != NULL)
		set->options.complain(set->options.context, error,
		    series->key, error == 0 ? "writes have resumed" : what);
}

int
series_path_of(const struct series_set *set, const struct series *series,
    char path[PATH_MAX])
{
	const char *slash = strchr(series->key, '/');
	char node[SERIES_KEY_BYTES];

	str_setf(node, sizeof(node), "%.*s", (int)(slash - series->key),
	    series->key);
	return series_path(set->directory, node, slash + 1, path, PATH_MAX);
}

int
series_open(struct series_set **set, const struct series_options *options)
{
	struct series_set *made = calloc(1, sizeof(*made));

	if (made == NULL)
		return -ENOMEM;
	made->options = *options;
	if (made->options.batch == 0)
		made->options.batch = BATCH;
	if (str_copy(made->directory, sizeof(made->directory),
	    options->directory) != 0) {
		free(made);
		return -ENAMETOOLONG;
	}
	str_set(made->node, sizeof(made->node), options->node);
	if (mkdir(made->directory, 0750) != 0 && errno != EEXIST) {
		free(made);
		return -errno;
	}
	*set = made;
	return 0;
}

static void
free_metrics(struct series_set *set)
{
	size_t i;

	for (i = 0; i < OF_TABLES; i++)
		series_metrics_free(&set->metrics[i]);
	series_metrics_free(&set->remote_devices);
	series_metrics_free(&set->remote_backends);
	free(set->scratch);
	set->scratch = NULL;
	set->ready = false;
}

void
series_free(struct series *series)
{
	size_t i;

	for (i = 0; i < series->waiting_count; i++)
		free(series->waiting[i].values);
	free(series->waiting);
	free(series->bin.cells);
	free(series->places);
	free(series->seen);
	free(series->file);
	free(series);
}

static void
free_all_series(struct series_set *set)
{
	size_t i;

	for (i = 0; i < set->count; i++)
		series_free(set->series[i]);
	free(set->series);
	set->series = NULL;
	set->count = set->capacity = set->next = 0;
	memset(set->models, 0, sizeof(set->models));
	free_metrics(set);
}

void
series_close(struct series_set *set)
{
	size_t i;

	if (set == NULL)
		return;
	for (i = 0; i < set->count; i++)
		if (set->series[i]->file != NULL &&
		    set->series[i]->kind != SERIES_REMOTE)
			(void)series_write(set, set->series[i]);
	counts_store_close(set);
	free_all_series(set);
	free(set);
}

static int
list_key_metrics(struct series_metrics *metrics,
    const struct flight_image *image, const char *table)
{
	int error = series_metrics_list(metrics, image, table);
	size_t count = 0;

	for (size_t i = 0; error == 0 && i < metrics->count; i++) {
		if (!metrics->keys[i])
			continue;
		metrics->columns[count] = metrics->columns[i];
		metrics->counters[count] = metrics->counters[i];
		metrics->keys[count++] = true;
	}
	metrics->count = count;
	return error;
}

/* Adopt the image's schema.  If it has changed, flush complete rows first. */
static int
adopt_schema(struct series_set *set, const struct flight_image *image)
{
	static const char *const names[OF_TABLES] = { "node", "device",
		"backend", "queue" };
	int error = 0;
	size_t i;

	if (set->ready && set->schema_hash == image->schema_hash)
		return 0;
	if (set->ready)
		(void)series_flush(set, NULL);
	free_all_series(set);
	for (i = 0; error == 0 && i < OF_TABLES; i++)
		error = series_metrics_list(&set->metrics[i], image, names[i]);
	if (error == 0)
		error = list_key_metrics(&set->remote_devices, image, "device");
	if (error == 0)
		error = list_key_metrics(&set->remote_backends, image,
		    "backend");
	set->scratch = calloc(SERIES_SOURCES_MAX, sizeof(*set->scratch));
	if (error == 0 && set->scratch == NULL)
		error = -ENOMEM;
	set->schema_hash = image->schema_hash;
	set->ready = error == 0;
	if (error != 0)
		free_metrics(set);
	return error;
}

void
series_set_aside(const struct series_set *set, struct series *series,
    const char *path, const char *why)
{
	char aside[PATH_MAX];

	if (file_set_aside(path, "damaged", aside) == 0 &&
	    set->options.complain != NULL)
		set->options.complain(set->options.context, -EUCLEAN,
		    series->key, why);
}

/* Open the file if it exists, so that we can skip rows it already has. */
static void
open_existing(struct series_set *set, struct series *series,
    const struct series_metrics *metrics)
{
	char path[PATH_MAX];
	bool undone = false;
	int error;

	if (series_path_of(set, series, path) != 0 || access(path, F_OK) != 0)
		return;
	series->file = calloc(1, sizeof(*series->file));
	if (series->file == NULL)
		return;
	error = series_file_open(series->file, path, series->kind, NULL, 0,
	    0, &undone);
	if (error == 0) {
		series_metrics_place(series, metrics);
		if (undone && set->options.complain != NULL)
			set->options.complain(set->options.context, 0,
			    series->key, "rolled back an unfinished batch; "
			    "rewriting it from the flight log");
		return;
	}
	free(series->file);
	series->file = NULL;
	if (error == -EUCLEAN)
		series_set_aside(set, series, path,
		    "not a valid RRD file; renamed with suffix .damaged");
	else
		series_complain(set, series, error);
}

static struct series *
make_series(struct series_set *set, const char *key, enum series_kind kind,
    const struct series_metrics *metrics)
{
	struct series *series;
	size_t i;

	if (vec_reserve(&set->series, &set->capacity, set->count + 1) != 0 ||
	    (series = calloc(1, sizeof(*series))) == NULL)
		return NULL;
	str_set(series->key, sizeof(series->key), key);
	series->kind = kind;
	series->metrics = metrics;
	series->places = calloc(metrics->count + 1, sizeof(int));
	series->seen = calloc(metrics->count + 1, sizeof(bool));
	series->bin = (struct series_bin){ .step_s = series_step_s(kind),
		.cells = calloc(metrics->count + 1, sizeof(struct series_cell)),
		.count = metrics->count };
	if (series->places == NULL || series->seen == NULL ||
	    series->bin.cells == NULL) {
		series_free(series);
		return NULL;
	}
	/* Hash the key, so that the files are not all due at once. */
	series->due = set->options.batch / 2 + 1 +
	    hash_mix(hash_string(HASH_START, key)) % set->options.batch;
	series_metrics_place(series, metrics);
	/* The file of a node is created with all of its data sources. */
	for (i = 0; i < metrics->count; i++)
		series->seen[i] = kind == SERIES_NODE ||
		    (kind == SERIES_OTHER && metrics->keys[i]);
	series_clock_restore(set, series);
	open_existing(set, series, metrics);
	set->series[set->count++] = series;
	return series;
}

struct series *
series_find(struct series_set *set, const char *key, enum series_kind kind,
    const struct series_metrics *metrics)
{
	size_t i, at;

	for (i = 0; i < set->count; i++) {
		at = (set->next + i) % set->count;
		if (strcmp(set->series[at]->key, key) == 0) {
			set->next = at + 1;
			return set->series[at];
		}
	}
	set->next = 0;
	return make_series(set, key, kind, metrics);
}

static void
buffer_row(struct series *series, int64_t ended, const double *values,
    size_t count)
{
	struct waiting_row *grown, *row;

	/* If the clock was set back, the new row replaces any later ones. */
	while (series->waiting_count > 0 && ended <=
	    series->waiting[series->waiting_count - 1].time)
		free(series->waiting[--series->waiting_count].values);
	if (series->file != NULL && ended <= series->file->last)
		return;
	grown = reallocarray(series->waiting, series->waiting_count + 1,
	    sizeof(*grown));
	if (grown == NULL)
		return;
	series->waiting = grown;
	row = &grown[series->waiting_count];
	row->values = malloc((count + 1) * sizeof(double));
	if (row->values == NULL)
		return;
	memcpy(row->values, values, count * sizeof(double));
	row->time = (time_t)ended;
	series->waiting_count++;
}

void
series_set_interval(struct series_set *set, int64_t interval_ms)
{
	set->options.interval_ms = interval_ms;
}

/*
 * Buffer the row of a step that has ended before wall_ns.  If the samples are
 * further apart than the steps, it also applies to the steps between them.
 */
static void
end_step(struct series_set *set, struct series *series, int64_t wall_ns)
{
	struct series_bin *bin = &series->bin;
	int64_t held = set->options.interval_ms * 3 / 2 / MS_PER_S /
	    bin->step_s;
	int64_t ended, skipped;

	if (!series_bin_turn(bin, wall_ns, held, set->scratch,
	    series->metrics->counters, &ended))
		return;
	series_clock_check(set, series, ended);
	skipped = bin->number - ended / bin->step_s - 1;
	for (int64_t i = 0; i <= (skipped <= held ? skipped : 0); i++)
		buffer_row(series, ended + i * bin->step_s, set->scratch,
		    bin->count);
}

/*
 * Count the samples before wall_ns that the idle mode has left out of the
 * current step.  Without them, the busy seconds would outweigh the idle ones.
 */
static uint32_t
count_omitted(const struct series *series, int64_t interval_ns, int64_t wall_ns)
{
	const struct series_bin *bin = &series->bin;
	int64_t end_ns = bin->number * bin->step_s * NS_PER_S, count;
	int64_t start_ns = end_ns - bin->step_s * NS_PER_S;

	/* The nodes of a cluster are never idle. */
	if (interval_ns <= 0 || series->heard_ns != 0 ||
	    wall_ns - bin->last_ns > PACE_IDLE_MS * NS_PER_MS + interval_ns)
		return 0;
	count = (MIN(wall_ns - interval_ns / 2, end_ns) - bin->last_ns) /
	    interval_ns - MAX(start_ns - bin->last_ns, 0) / interval_ns;
	return (uint32_t)MAX(count, 0);
}

static void
repeat_gauges(struct series *series, uint32_t count)
{
	struct series_cell *cell = series->bin.cells;

	for (size_t i = 0; count > 0 && i < series->bin.count; i++, cell++) {
		if (series->metrics->counters[i] ||
		    cell->last_ns != series->bin.last_ns)
			continue;
		cell->sum += cell->last * count;
		cell->samples += count;
	}
}

void
series_add_row(struct series_set *set, struct series *series,
    const struct series_metrics *metrics, const unsigned char *row,
    int64_t wall_ns)
{
	struct series_cell *cells = series->bin.cells;
	int64_t number = series->bin.number;
	int64_t interval_ns = set->options.interval_ms * NS_PER_MS;
	bool is_slow = wall_ns - series->bin.last_ns >=
	    PACE_IDLE_MS * NS_PER_MS - interval_ns / 2;
	uint32_t omitted = 0;
	double value;
	size_t i;

	repeat_gauges(series, count_omitted(series, interval_ns, wall_ns));
	end_step(set, series, wall_ns);
	if (series->bin.number > number)
		omitted = count_omitted(series, interval_ns, wall_ns);
	/*
	 * Fill the start of a new step with the previous values after a
	 * wake-up, and with the new ones after a slow tick.
	 */
	if (!is_slow)
		repeat_gauges(series, omitted);
	series->bin.last_ns = wall_ns;
	if (series->bin.number > number && series->waiting_count >=
	    series->due && !pace_defers_writes())
		(void)series_write(set, series);
	for (i = 0; i < metrics->count; i++) {
		memcpy(&value, row + metrics->columns[i].offset, sizeof(value));
		if (isnan(value))
			continue;
		if (series->kind == SERIES_DEVICE ||
		    series->kind == SERIES_REMOTE)
			series->seen[i] = true;
		cells[i].sum += value;
		cells[i].samples++;
		cells[i].last = value;
		cells[i].last_ns = wall_ns;
	}
	if (is_slow)
		repeat_gauges(series, omitted);
}

/* Members store the backends, GPUs and file systems that have a key metric. */
static bool
is_stored_remotely(const struct series_metrics *metrics, const char *prefix,
    const unsigned char *row)
{
	const char *name = (const char *)row + metrics->name_offset;
	double value = NAN;

	if (prefix[0] == '\0' && !str_has_prefix(name, "gpu/") &&
	    !str_has_prefix(name, "filesystem/"))
		return false;
	for (size_t i = 0; i < metrics->count && isnan(value); i++)
		memcpy(&value, row + metrics->columns[i].offset, sizeof(value));
	return !isnan(value);
}

/* Add the samples of a node's devices or backends. */
static void
add_object_samples(struct series_set *set, const struct flight_image *image,
    const struct series_metrics *metrics, const char *prefix, const char *node,
    int64_t wall_ns)
{
	bool own = strcmp(node, set->node) == 0;
	const struct flight_table *table;
	const unsigned char *row;
	struct series *series;
	char key[SERIES_KEY_BYTES];

	if (metrics->table < 0)
		return;
	table = &image->tables[metrics->table];
	FLIGHT_EACH(row, table) {
		if (strncmp((const char *)row + metrics->node_offset, node,
		    63) != 0 ||
		    !(own || is_stored_remotely(metrics, prefix, row)))
			continue;
		str_setf(key, sizeof(key), "%s/%s%.*s", node, prefix,
		    ROW_NAME_MAX, (const char *)row + metrics->name_offset);
		series = series_find(set, key, own ? SERIES_DEVICE :
		    SERIES_REMOTE, metrics);
		if (series == NULL)
			continue;
		series->sampled_ns = wall_ns;
		series->heard_ns = own ? 0 : image->moment.wall_ns;
		series_add_row(set, series, metrics, row, wall_ns);
	}
}

static void
add_node_samples(struct series_set *set, const struct flight_image *image,
    const unsigned char *row, bool member)
{
	const struct series_metrics *metrics = &set->metrics[OF_NODE];
	int64_t wall_ns = 0;
	char node[64], key[SERIES_KEY_BYTES];
	struct series *series;
	bool own;

	if (metrics->sampled_offset != UINT32_MAX)
		memcpy(&wall_ns, row + metrics->sampled_offset,
		    sizeof(wall_ns));
	str_setf(node, sizeof(node), "%.*s", ROW_NAME_MAX,
	    (const char *)row + metrics->name_offset);
	own = strcmp(node, set->node) == 0;
	if (!own && !(set->options.devices && member))
		return;
	str_setf(key, sizeof(key), "%s/node", node);
	series = series_find(set, key, own ? SERIES_NODE : SERIES_OTHER,
	    metrics);
	/* Skip a sample that was only published again. */
	if (series == NULL || wall_ns == 0 || wall_ns == series->sampled_ns)
		return;
	series->sampled_ns = wall_ns;
	series->heard_ns = own ? 0 : image->moment.wall_ns;
	series_add_row(set, series, metrics, row, wall_ns);
	if (!set->options.devices)
		return;
	add_object_samples(set, image, own ? &set->metrics[OF_DEVICE] :
	    &set->remote_devices, "", node, wall_ns);
	add_object_samples(set, image, own ? &set->metrics[OF_BACKEND] :
	    &set->remote_backends, "backend/", node, wall_ns);
	if (own && member)
		series_models_add(set, image, wall_ns);
	if (own)
		series_expire(set, wall_ns);
}

/*
 * No further sample completes the last step or the batch of a dead node, whose
 * last minutes are the ones that an operator needs most.
 */
static void
write_silent(struct series_set *set, int64_t now_s)
{
	struct series *series;

	if (llabs(now_s - set->settled_s) < SILENT_CHECK_S)
		return;
	set->settled_s = now_s;
	for (size_t i = 0; i < set->count; i++) {
		series = set->series[i];
		if (series->heard_ns == 0 ||
		    now_s - series->heard_ns / NS_PER_S < SILENT_S)
			continue;
		series->heard_ns = 0;
		end_step(set, series, series->sampled_ns +
		    series->bin.step_s * NS_PER_S);
		series->bin.number = 0;
		(void)series_write(set, series);
	}
}

static void
write_nearly_due(struct series_set *set)
{
	unsigned int left = set->options.along;
	struct series *series;
	size_t i;

	for (i = 0; i < set->count && left > 0; i++) {
		series = set->series[i];
		if (series->complained ||
		    2 * series->waiting_count < set->options.batch)
			continue;
		(void)series_write(set, series);
		left--;
	}
}

void
series_add_image(struct series_set *set, const struct flight_image *image)
{
	const struct flight_table *table;
	bool member = coverage_is_member(image, set->node);
	uint64_t rows = set->rows;
	const unsigned char *row;

	if (adopt_schema(set, image) != 0 || set->metrics[OF_NODE].table < 0)
		return;
	series_leap_check(set, image->moment.wall_ns / NS_PER_S);
	table = &image->tables[set->metrics[OF_NODE].table];
	FLIGHT_EACH(row, table)
		add_node_samples(set, image, row, member);
	write_silent(set, image->moment.wall_ns / NS_PER_S);
	if (set->rows != rows)
		write_nearly_due(set);
}

int
series_flush(struct series_set *set, const char *node)
{
	size_t length = node == NULL ? 0 : strlen(node), i;
	int error = 0, one;

	if (node == NULL || strcmp(node, TRAFFIC_NODE) == 0)
		error = counts_store_flush(set);
	for (i = 0; i < set->count; i++) {
		if (node != NULL && (strncmp(set->series[i]->key, node,
		    length) != 0 || set->series[i]->key[length] != '/'))
			continue;
		one = series_write(set, set->series[i]);
		if (one != 0)
			error = one;
	}
	return error;
}

/* Find the time from which the RRD files on disk are missing data. */

/* A file that is more out of date than this belongs to a removed device. */
#define STALE_S		86400

/* Return the oldest last update in a directory that is after "stale". */
static int64_t
oldest_end(const char *directory, int64_t stale, int64_t oldest)
{
	struct series_header header;
	struct dirent *entry;
	char path[PATH_MAX];
	DIR *opened = opendir(directory);

	while (opened != NULL && (entry = readdir(opened)) != NULL) {
		if (!str_has_suffix(entry->d_name, ".rrd") &&
		    !str_has_suffix(entry->d_name, ".rrd.undo"))
			continue;
		if (str_build(path, sizeof(path), "%s/%s", directory,
		    entry->d_name) != 0)
			continue;
		/* A rollback changes the time of the last update. */
		if (str_has_suffix(path, ".undo"))
			path[strlen(path) - strlen(".undo")] = '\0';
		(void)series_header_undo(path);
		if (series_header_read(path, &header) != 0)
			continue;
		if (header.last > stale &&
		    (oldest == 0 || header.last < oldest))
			oldest = header.last;
		series_header_free(&header);
	}
	if (opened != NULL)
		closedir(opened);
	return oldest;
}

int64_t
series_since(struct series_set *set)
{
	DIR *opened = opendir(set->directory);
	int64_t oldest = 0, now = series_now_s(set);
	struct series_header header;
	struct dirent *entry;
	char path[PATH_MAX];
	bool own;

	/* A long shutdown does not make the files stale. */
	if (series_path(set->directory, set->node, "node", path,
	    sizeof(path)) == 0 && series_header_read(path, &header) == 0) {
		now = MIN(now, header.last);
		series_header_free(&header);
	}
	while (opened != NULL && (entry = readdir(opened)) != NULL) {
		if (entry->d_name[0] == '.')
			continue;
		str_setf(path, sizeof(path), "%s/%s", set->directory,
		    entry->d_name);
		/* A dead node must not cause a whole day to be replayed. */
		own = strcmp(entry->d_name, set->node) == 0 ||
		    strcmp(entry->d_name, TRAFFIC_NODE) == 0;
		oldest = oldest_end(path, now - (own ? STALE_S :
		    2 * SERIES_BUFFERED_S), oldest);
	}
	if (opened != NULL)
		closedir(opened);
	if (oldest == 0)
		return 0;
	/* A new device has no file until its first batch; see make_series(). */
	oldest -= (int64_t)set->options.batch * 3 / 2 *
	    series_step_s(SERIES_DEVICE);
	/* Start earlier, because computing a rate needs the previous step. */
	return counts_store_since(set, (oldest - 120) * NS_PER_S);
}
