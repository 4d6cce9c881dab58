#include "tests/unit/capacity/recorded.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "store/series_file.h"

#define DAY_S	86400
#define STEP_S	60

static void
fill(const struct recorded *recorded, int64_t time_s,
    double values[OUTLOOK_RESOURCES])
{
	double days = (double)(time_s - RECORDED_NOW_S) / DAY_S;
	double busy = (recorded->busy + recorded->growth * days) *
	    (0.6 + 0.4 * sin(2 * M_PI * days));

	values[OUTLOOK_REQUESTS] = 2 * busy;
	values[OUTLOOK_TOKENS] = 50 * busy;
	values[OUTLOOK_SLOTS] = busy;
	values[OUTLOOK_MEMORY] = 50;
	values[OUTLOOK_GPU_MEMORY] = NAN;
	values[OUTLOOK_DISK] = 100 - recorded->disk - recorded->filling * days;
}

static int
write_rows(struct series_file *file, const struct recorded *recorded,
    int64_t first_s)
{
	size_t count = (size_t)(RECORDED_NOW_S - first_s -
	    (int64_t)(recorded->to * DAY_S)) / STEP_S, i;
	double *values = calloc(count * file->count, sizeof(*values));
	struct series_row *rows = calloc(count, sizeof(*rows));
	int error = values == NULL || rows == NULL ? -ENOMEM : 0;

	for (i = 0; error == 0 && i < count; i++) {
		rows[i].time = first_s + (int64_t)(i + 1) * STEP_S;
		rows[i].values = &values[i * file->count];
		fill(recorded, rows[i].time, &values[i * file->count]);
	}
	if (error == 0)
		error = series_file_update(file, rows, count);
	free(values);
	free(rows);
	return error;
}

int
recorded_write(const char *directory, const struct recorded *recorded,
    struct outlook_node *node)
{
	int64_t first_s = (RECORDED_NOW_S - (int64_t)(recorded->from * DAY_S)) /
	    STEP_S * STEP_S;
	const char *names[OUTLOOK_RESOURCES];
	static struct series_file file;
	char path[PATH_MAX];
	bool undone;
	int error, i;

	for (i = 0; i < OUTLOOK_RESOURCES; i++) {
		names[i] = outlook_kinds[i].metric;
		node->size[i] = NAN;
	}
	snprintf(node->name, sizeof(node->name), "%s", recorded->name);
	fill(recorded, RECORDED_NOW_S, node->now);
	node->serving = true;
	node->size[OUTLOOK_SLOTS] = 4;
	node->size[OUTLOOK_MEMORY] = 64 * RECORDED_GIB;
	node->size[OUTLOOK_DISK] = 1000 * RECORDED_GIB;
	snprintf(path, sizeof(path), "%s/%s", directory, recorded->name);
	if (mkdir(path, 0700) != 0)
		return -errno;
	snprintf(path, sizeof(path), "%s/%s/node.rrd", directory,
	    recorded->name);
	error = series_file_open(&file, path, SERIES_OTHER, names,
	    OUTLOOK_RESOURCES, first_s, &undone);
	return error != 0 ? error : write_rows(&file, recorded, first_s);
}
