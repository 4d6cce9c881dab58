/* List the metrics of a table or model, and map them to RRD data sources. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "replica/model_name.h"
#include "store/series_parts.h"

void
series_metrics_free(struct series_metrics *metrics)
{
	free(metrics->columns);
	free(metrics->counters);
	free(metrics->keys);
	memset(metrics, 0, sizeof(*metrics));
}

/* Check whether a metric is a key metric, recorded for every node. */
static bool
is_key(const struct flight_image *image, const char *table_name,
    const char *name)
{
	enum drover_metric_scope scope = strcmp(table_name, "node") == 0 ?
	    DROVER_METRIC_SCOPE_NODE : strcmp(table_name, "device") == 0 ?
	    DROVER_METRIC_SCOPE_DEVICE : DROVER_METRIC_SCOPE_BACKEND;
	const struct flight_table *table = flight_table_get(image, "metric", 0);
	const struct drover_metric_row *row;

	if (table == NULL || table->row_bytes != sizeof(*row))
		return true;
	FLIGHT_EACH(row, table)
		if (row->scope == scope && strcmp(row->name, name) == 0)
			return row->key != 0;
	return false;
}

static uint32_t
offset_of(const struct flight_table *table, const char *name,
    enum drover_column_type type)
{
	uint32_t i;

	for (i = 0; i < table->column_count; i++)
		if (strcmp(table->columns[i].name, name) == 0 &&
		    table->columns[i].type == type)
			return table->columns[i].offset;
	return UINT32_MAX;
}

int
series_metrics_list(struct series_metrics *metrics,
    const struct flight_image *image, const char *name)
{
	const struct flight_table *table;
	uint32_t i;

	metrics->table = flight_table_find(image, name);
	if (metrics->table < 0)
		return 0;
	table = &image->tables[metrics->table];
	metrics->columns = calloc(table->column_count + 1,
	    sizeof(*metrics->columns));
	metrics->counters = calloc(table->column_count + 1, sizeof(bool));
	metrics->keys = calloc(table->column_count + 1, sizeof(bool));
	if (metrics->columns == NULL || metrics->counters == NULL ||
	    metrics->keys == NULL)
		return -ENOMEM;
	/* The metrics of a model replace those of the queue table. */
	if (strcmp(name, "queue") == 0) {
		if (table->column_count >= TRAFFIC_METRICS)
			metrics->count = TRAFFIC_METRICS;
		for (i = 0; i < metrics->count; i++) {
			str_set(metrics->columns[i].name,
			    sizeof(metrics->columns[i].name),
			    series_traffic_names[i]);
			metrics->columns[i].offset = i * sizeof(double);
		}
		return 0;
	}
	for (i = 0; i < table->column_count; i++) {
		if (table->columns[i].type != DROVER_TYPE_F64 ||
		    metrics->count == SERIES_SOURCES_MAX / 2)
			continue;
		metrics->columns[metrics->count] = table->columns[i];
		metrics->counters[metrics->count] = table->columns[i].counter;
		metrics->keys[metrics->count++] = is_key(image, name,
		    table->columns[i].name);
	}
	metrics->name_offset = offset_of(table, "name", DROVER_TYPE_CHAR);
	metrics->node_offset = strcmp(name, "node") == 0 ?
	    metrics->name_offset : offset_of(table, "node",
	    DROVER_TYPE_CHAR);
	metrics->sampled_offset = offset_of(table, "sampled", DROVER_TYPE_I64);
	if (metrics->name_offset == UINT32_MAX ||
	    metrics->node_offset == UINT32_MAX)
		metrics->table = -1;
	return 0;
}

void
series_metrics_place(struct series *series,
    const struct series_metrics *metrics)
{
	size_t i;

	for (i = 0; i < metrics->count; i++)
		series->places[i] = series->file == NULL ? -1 :
		    series_file_find(series->file,
		    metrics->columns[i].name);
}

/* Record the cluster-wide traffic of the models that are in use. */

#define KEY_PREFIX	TRAFFIC_NODE "/model/"
/* A model without requests is recorded as idle for this long. */
#define IDLE_NS		(86400 * NS_PER_S)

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
	str_setf(key, sizeof(key), KEY_PREFIX "%.*s", MODEL_NAME_BYTES - 1,
	    name);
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

	counts_store_add(set, image);
	FLIGHT_EACH(row, queues) {
		if (row->request_rate > 0 || row->token_rate > 0 ||
		    row->waiting > 0) {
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

bool
series_models_admit(const char *directory, const char *pattern, size_t limit,
    int64_t before_s, char victim[PATH_MAX])
{
	char whole[PATH_MAX + 32];
	struct stat status;
	glob_t files;
	bool full;

	victim[0] = '\0';
	str_setf(whole, sizeof(whole), "%s/%s", directory, pattern);
	if (glob(whole, GLOB_NOESCAPE, NULL, &files) != 0)
		return true;
	full = files.gl_pathc >= limit;
	for (size_t i = 0; full && i < files.gl_pathc; i++)
		if (stat(files.gl_pathv[i], &status) == 0 &&
		    status.st_mtime < before_s) {
			str_set(victim, PATH_MAX, files.gl_pathv[i]);
			before_s = status.st_mtime;
		}
	globfree(&files);
	return !full || victim[0] != '\0';
}
