/* Record the cluster-wide traffic of the models that are in use. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "schedule/model_name.h"
#include "store/series_parts.h"

#define KEY_PREFIX	TRAFFIC_NODE "/model/"
/* A model without requests is recorded as idle for this long. */
#define IDLE_NS		(86400 * NS_PER_S)

void
series_models_list(struct series_metrics *metrics)
{
	size_t i;

	for (i = 0; i < TRAFFIC_METRICS; i++) {
		str_copy(metrics->columns[i].name,
		    sizeof(metrics->columns[i].name), series_traffic_names[i]);
		metrics->columns[i].offset = (uint32_t)(i * sizeof(double));
	}
	metrics->count = TRAFFIC_METRICS;
}

static const char *
name_of(const struct series_model *model)
{
	return model->series->key + strlen(KEY_PREFIX);
}

/* Start or continue recording a model, unless all slots are in use. */
static void
mark_used(struct series_set *set, const char *name, int64_t wall_ns)
{
	struct series_model *model, *end = set->models + SERIES_MODELS_MAX;
	struct series_model *spare = NULL;
	char key[SERIES_KEY_BYTES];

	for (model = set->models; model < end; model++) {
		if (model->series != NULL &&
		    model_name_same(name, name_of(model))) {
			model->used_ns = wall_ns;
			return;
		}
		if (model->series == NULL && spare == NULL)
			spare = model;
	}
	if (spare == NULL)
		return;
	snprintf(key, sizeof(key), KEY_PREFIX "%.95s", name);
	*spare = (struct series_model){ series_find(set, key, SERIES_DEVICE,
	    &set->metrics[OF_MODEL]), wall_ns };
}

void
series_models_add(struct series_set *set, const struct flight_image *image,
    int64_t wall_ns)
{
	const struct flight_table *queues = series_traffic_queues(image);
	const struct drover_queue_row *row;
	double values[TRAFFIC_METRICS];
	struct series_model *model;
	uint32_t i;

	for (i = 0; queues != NULL && i < queues->used; i++) {
		row = (const void *)flight_row(queues, i);
		if (row->header.generation != 0 && (row->request_rate > 0 ||
		    row->token_rate > 0 || row->waiting > 0)) {
			mark_used(set, TRAFFIC_TOTAL, wall_ns);
			mark_used(set, row->model, wall_ns);
		}
	}
	for (i = 0; i < SERIES_MODELS_MAX; i++) {
		model = &set->models[i];
		if (wall_ns - model->used_ns > IDLE_NS)
			model->series = NULL;
		if (model->series == NULL)
			continue;
		series_traffic_read(image, name_of(model), values);
		series_add_row(set, model->series, &set->metrics[OF_MODEL],
		    (const unsigned char *)values, wall_ns);
	}
}

void
series_models_prune(const char *directory)
{
	char pattern[PATH_MAX + 16];
	const char *oldest = NULL;
	struct stat status;
	time_t oldest_s = 0;
	glob_t files;
	size_t i;

	snprintf(pattern, sizeof(pattern), "%s/model-*.rrd", directory);
	if (glob(pattern, GLOB_NOESCAPE, NULL, &files) != 0)
		return;
	for (i = 0; i < files.gl_pathc; i++)
		if (stat(files.gl_pathv[i], &status) == 0 &&
		    (oldest == NULL || status.st_mtime < oldest_s)) {
			oldest = files.gl_pathv[i];
			oldest_s = status.st_mtime;
		}
	if (oldest != NULL && files.gl_pathc >= SERIES_MODELS_MAX)
		(void)unlink(oldest);
	globfree(&files);
}
