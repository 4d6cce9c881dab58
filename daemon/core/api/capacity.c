/*
 * The capacity forecast.  It takes milliseconds per node, so it runs in the
 * thread pool, one request at a time to leave threads free for the Raft log.
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "core/capacity/outlook.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "store/series_header.h"

#define USUAL_S		(7ULL * 86400)
#define AHEAD_MAX_S	(SEASON_AHEAD_MAX * (unsigned long long)SERIES_HOUR_S)

struct capacity_job {
	struct api_job		 queued;
	struct api_exchange	*exchange;
	struct api_view		 view; /* used only by the worker thread */
	/* Node name, or "" for all nodes. */
	char			 node[ROUTE_NAME_BYTES];
	bool			 curves;
	struct outlook_query	 query;
	json_t			*gpus; /* GPU memory in bytes, by node */
	json_t			*body;
	int			 error;
};

static bool
is_of_gpu(const struct drover_column *column)
{
	return strcmp(column->name, "node") == 0 ||
	    strcmp(column->name, "kind") == 0 ||
	    strcmp(column->name, "size") == 0;
}

static void
add_device(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	struct capacity_job *job = context;
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	const char *node = json_get_text(row, "node");

	(void)slot;
	(void)generation;
	if (strcmp(json_get_text(row, "kind"), "gpu") == 0 &&
	    json_get_number(row, "size") > 0)
		(void)json_object_set_new(job->gpus, node, json_real(
		    json_get_number(row,
		    "size") + json_number_value(json_object_get( job->gpus,
		    node))));
	json_decref(row);
}

/* Fill in a node's state.  A node that is down has only its history. */
static void
fill_node(struct outlook_node *node, const json_t *row, const json_t *gpus)
{
	const char *state = json_get_text(row, "state");
	double free_share = json_get_number(row, "store_free_share");
	bool down = strcmp(state, "down") == 0;
	size_t i;

	str_set(node->name, sizeof(node->name), json_get_text(row, "name"));
	node->serving = !down && strcmp(state, "quarantine") != 0 &&
	    json_get_number(row, "drain_since") == 0 && json_get_number(row,
	    "backends_up") > 0;
	for (i = 0; i < OUTLOOK_RESOURCES; i++) {
		node->now[i] = down ? NAN : json_get_number(row,
		    outlook_kinds[i].metric);
		node->size[i] = NAN;
	}
	node->size[OUTLOOK_SLOTS] = json_get_number(row, "slots_total");
	node->size[OUTLOOK_MEMORY] = json_get_number(row, "memory_total");
	node->size[OUTLOOK_GPU_MEMORY] = json_get_number(gpus, node->name);
	if (free_share > 0)
		node->size[OUTLOOK_DISK] = json_get_number(row,
		    "store_free") * 100 / free_share;
}

static void
add_node(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	struct capacity_job *job = context;
	struct outlook_query *query = &job->query;
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	struct outlook_node *nodes;

	(void)slot;
	(void)generation;
	if (query->whole || strcmp(json_get_text(row, "name"),
	    job->node) == 0) {
		nodes = row == NULL ? NULL : reallocarray(query->nodes,
		    query->count + 1, sizeof(*nodes));
		if (nodes == NULL) {
			job->error = -ENOMEM;
		} else {
			query->nodes = nodes;
			fill_node(&nodes[query->count++], row, job->gpus);
		}
	}
	json_decref(row);
}

static int
read_nodes(struct capacity_job *job)
{
	int error = view_refresh(&job->view);

	job->gpus = json_object();
	if (error == 0)
		error = view_each(&job->view, "device", is_of_gpu, add_device,
		    job);
	if (error == 0)
		error = view_each(&job->view, "node", NULL, add_node, job);
	json_decref(job->gpus);
	view_close(&job->view);
	return error != 0 ? error : job->error;
}

/*
 * Compute the forecast in a worker thread.  The time series are found through a
 * link that the recorder creates next to the segments.
 */
static void
on_work(void *context)
{
	struct capacity_job *job = context;
	const char *path = job->view.path;
	char directory[sizeof(job->view.path) + 8];
	struct outlook *outlook = NULL;

	str_setf(directory, sizeof(directory), "%.*s/rrd",
	    (int)(strrchr(path, '/') - path), path);
	job->query.directory = directory;
	job->query.now_s = clock_ns(CLOCK_REALTIME) / 1000000000;
	job->error = read_nodes(job);
	if (job->error == 0 && job->query.count > 0)
		job->error = outlook_make(&job->query, &outlook);
	if (outlook != NULL &&
	    (job->body = outlook_json(outlook, job->curves)) == NULL)
		job->error = -ENOMEM;
	job->query.directory = NULL;
	outlook_free(outlook);
	free(job->query.nodes);
}

static void
on_done(void *context, bool ran)
{
	struct capacity_job *job = context;

	if (!ran)
		job->error = -ECANCELED;
	if (job->body != NULL)
		exchange_reply(job->exchange, REPLY_OK, job->body);
	else if (job->error == 0 && !job->query.whole)
		exchange_refuse(job->exchange, REPLY_NO_NODE, job->node);
	else if (job->error == 0 || job->error == -ECANCELED)
		exchange_refuse(job->exchange, REPLY_STARTING, "");
	else
		exchange_refuse(job->exchange, REPLY_INTERNAL,
		    strerror(-job->error));
	free(job);
}

/* Parse the query.  Returns false after refusing the request. */
static bool
parse_query(struct api_exchange *exchange, struct capacity_job *job)
{
	unsigned long long in_s;
	char word[8] = "", detail[64];
	int error = route_query(&exchange->request, "curves", word,
	    sizeof(word));

	job->curves = strcmp(word, "yes") == 0;
	if (error != -ENOENT && !job->curves) {
		exchange_refuse(exchange, REPLY_BAD_FIELD, "curves=yes");
		return false;
	}
	if (route_query_number(&exchange->request, "in", 1, AHEAD_MAX_S,
	    USUAL_S, &in_s) != 0) {
		str_fmt(detail, sizeof(detail), "in: at most %llu days (%llu "
		    "seconds)", AHEAD_MAX_S / 86400, AHEAD_MAX_S);
		exchange_refuse(exchange, REPLY_BAD_FIELD, detail);
		return false;
	}
	job->query.hours = (in_s + SERIES_HOUR_S - 1) / SERIES_HOUR_S;
	return resource_asked_node(exchange, job->node);
}

void
resource_capacity(struct api_exchange *exchange)
{
	struct api *api = exchange->api;
	struct capacity_job asked = { .exchange = exchange }, *job;

	if (!parse_query(exchange, &asked))
		return;
	job = malloc(sizeof(*job));
	if (job != NULL) {
		*job = asked;
		job->queued = (struct api_job){ .context = job, .run = on_work,
			.done = on_done, .exchange = exchange };
		job->query.whole = job->node[0] == '\0';
		memcpy(job->view.path, api->view.path, sizeof(job->view.path));
		if (api_job_add(api, API_QUEUE_CAPACITY, &job->queued))
			return;
	}
	free(job);
	exchange_refuse(exchange, REPLY_BUSY, "");
}
