/*
 * "drover-learn STATE NODE" computes baselines for a node and its backends
 * from the last week of its series, for a core that has none yet (see
 * core/faults/anomalies.h).  It is a separate program because librrd is large.
 */
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <rrd.h>

#include "detect/anomaly/baselines.h"
#include "lib/str.h"
#include "store/series_header.h"
#include "store/usual_file.h"

/* The range of the one-minute archives in series_archives.def. */
#define ROW_S		60
#define WEEK_S		(10078 * ROW_S)
#define BACKEND		"backend-"

struct fetched {
	time_t		  start, end;
	unsigned long	  step, sources;
	char		**names;
	rrd_value_t	 *values;
};

/* Return a metric's data source index, or archive->sources if it has none. */
static unsigned long
source_of(const struct fetched *archive, const char *metric)
{
	unsigned long i = 0;

	while (i < archive->sources && strcmp(archive->names[i], metric) != 0)
		i++;
	return i;
}

/* Counters are recorded as rates, so integrate them back into totals. */
static void
learn_rows(struct baselines *baselines, const char *backend,
    const struct fetched *archive)
{
	static unsigned long sources[USUAL_METRICS_MAX];
	static double row[USUAL_METRICS_MAX], sums[USUAL_METRICS_MAX];
	const rrd_value_t *values = archive->values;
	const time_t step = (time_t)archive->step;
	struct usual_verdict verdict;
	size_t count, known, i;
	const struct usual_metric *metrics = baseline_metrics(backend, &count);
	time_t at;

	for (i = 0; i < count; i++)
		sources[i] = source_of(archive, metrics[i].name);
	for (at = archive->start + step; at <= archive->end; at += step) {
		for (i = 0, known = 0; i < count; i++) {
			row[i] = sources[i] < archive->sources ?
			    values[sources[i]] : NAN;
			known += !isnan(row[i]);
			if (metrics[i].counter && !isnan(row[i]))
				row[i] = sums[i] += row[i] * (double)step;
		}
		if (known > 0)
			(void)baselines_step(baselines, backend,
			    (int64_t)at * 1000, row, &verdict);
		values += archive->sources;
	}
}

static void
learn_file(struct baselines *baselines, const char *backend, const char *path)
{
	struct fetched archive = { .end = time(NULL) / ROW_S * ROW_S,
		.step = ROW_S };

	archive.start = archive.end - WEEK_S;
	if (rrd_fetch_r(path, "AVERAGE", &archive.start, &archive.end,
	    &archive.step, &archive.sources, &archive.names,
	    &archive.values) != 0) {
		fprintf(stderr, "%s\n", rrd_get_error());
		rrd_clear_error();
		return;
	}
	learn_rows(baselines, backend, &archive);
	while (archive.sources > 0)
		free(archive.names[--archive.sources]);
	free(archive.names);
	free(archive.values);
}

static void
learn_backends(struct baselines *baselines, const char *pattern)
{
	char name[BASELINE_NAME_BYTES];
	const char *file;
	glob_t found;
	size_t i;

	if (glob(pattern, 0, NULL, &found) != 0)
		return;
	for (i = 0; i < found.gl_pathc; i++) {
		file = strrchr(found.gl_pathv[i], '/') + 1 + strlen(BACKEND);
		if (str_build(name, sizeof(name), "%.*s",
		    (int)(strlen(file) - strlen(".rrd")), file) == 0)
			learn_file(baselines, name, found.gl_pathv[i]);
	}
	globfree(&found);
}

int
main(int argc, char **argv)
{
	static struct baselines baselines;
	char directory[PATH_MAX], path[PATH_MAX];
	size_t length;
	void *bytes;
	int error;

	if (argc != 3) {
		fputs("usage: drover-learn state_directory node\n", stderr);
		return 64;
	}
	if (str_build(directory, sizeof(directory), "%s/rrd", argv[1]) != 0) {
		fprintf(stderr, "%s: the directory's path is too long\n",
		    argv[0]);
		return 2;
	}
	if (series_path(directory, argv[2], "node", path, sizeof(path)) == 0)
		learn_file(&baselines, "", path);
	if (series_path(directory, argv[2], BACKEND "?*", path,
	    sizeof(path)) == 0)
		learn_backends(&baselines, path);
	bytes = baselines_save(&baselines, &length);
	error = bytes == NULL ? -ENOMEM : usual_file_write(argv[1], argv[2],
	    USUAL_FILE_LEARNED, bytes, length);
	if (error != 0)
		fprintf(stderr, "%s\n", strerror(-error));
	free(bytes);
	baselines_free(&baselines);
	return error != 0;
}
