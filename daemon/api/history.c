/*
 * Serves the history of a metric from the node that owns it.  The files are
 * read in the thread pool, one request at a time to leave threads free for the
 * Raft log.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/resources.h"
#include "api/server.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/history.h"
#include "store/recorder_message.h"
#include "store/series_traffic.h"

#define JOBS_MAX	32
/* Latest accepted time, chosen so that it fits in 64 bits as nanoseconds. */
#define TIME_MAX	9000000000ULL

struct history_job {
	uv_work_t		 work;
	struct history_job	*next;
	struct api_exchange	*exchange;
	char			 directory[API_PATH_BYTES];
	char			 node[ENTRY_NAME_MAX + 1], object[128];
	char			 metric[32];
	struct history_query	 query;
	struct history_curve	 curve;
	int			 error;
};

static void
on_work(uv_work_t *work)
{
	struct history_job *job = work->data;

	if (history_needs_flush(&job->query))
		(void)recorder_flush(job->directory, HISTORY_FLUSH_MS);
	job->error = history_read(&job->query, &job->curve);
}

static json_t *
encode_curve(const struct history_curve *curve)
{
	json_t *values = json_array();
	int i;

	/* json_real() returns NULL for NaN, which "o?" turns into null. */
	for (i = 0; i < curve->count; i++)
		json_array_append_new(values, json_pack("[o?, o?, o?]",
		    json_real(curve->columns[i].mean),
		    json_real(curve->columns[i].min),
		    json_real(curve->columns[i].max)));
	return json_pack("{s:s, s:I, s:o}", "source", curve->flight ? "flight" :
	    "series", "source_step_s", (json_int_t)curve->step_s, "values",
	    values);
}

static void
on_done(uv_work_t *work, int status)
{
	struct history_job *job = work->data;
	struct api *api = job->exchange->api;

	(void)status;
	api->history_jobs = job->next;
	if (job->next != NULL)
		(void)uv_queue_work(api->loop, &job->next->work, on_work,
		    on_done);
	if (job->error == 0)
		exchange_reply(job->exchange, REPLY_OK,
		    encode_curve(&job->curve));
	else if (job->error == -ENOENT || job->error == -EINVAL)
		exchange_refuse(job->exchange, REPLY_NO_MOMENT, job->metric);
	else
		exchange_refuse(job->exchange, REPLY_INTERNAL,
		    strerror(-job->error));
	history_free(&job->curve);
	free(job);
	api_handle_closed(api);
}

/*
 * Parse the query into the job, which holds the defaults.  Returns false if the
 * query is invalid.
 */
static bool
parse_query(const struct api_request *request, struct history_job *job,
    char local[4])
{
	unsigned long long start, step, columns;

	if (!route_query_optional(request, "node", job->node,
	    sizeof(job->node)) ||
	    !route_query_optional(request, "object", job->object,
	    sizeof(job->object)) ||
	    !route_query_optional(request, "local", local, 4) ||
	    route_query(request, "metric", job->metric,
	    sizeof(job->metric)) != 0 ||
	    route_query_number(request, "start", 1, TIME_MAX, 0, &start) != 0 ||
	    route_query_number(request, "step", 1, TIME_MAX, 60, &step) != 0 ||
	    route_query_number(request, "columns", 1, HISTORY_COLUMNS_MAX, 60,
	    &columns) != 0)
		return false;
	job->query = (struct history_query){ job->directory, job->node,
		job->object, job->metric, (int64_t)start, (int64_t)step,
		(int)columns };
	/* The node becomes a directory name, so it must not be a path. */
	return start != 0 && start + step * columns <= TIME_MAX &&
	    strchr(job->node, '/') == NULL && strcmp(job->node, "..") != 0 &&
	    (local[0] == '\0' || strcmp(local, "yes") == 0);
}

/* A host without droverd has no history but what the nodes have recorded. */
static bool
is_host(const struct api_exchange *exchange, const char *name)
{
	const struct row_node *node = exchange_find_node(exchange, name);

	return node != NULL && node->agentless;
}

void
resource_history(struct api_exchange *exchange)
{
	struct api *api = exchange->api;
	struct history_job *job = calloc(1, sizeof(*job));
	struct history_job **end = &api->history_jobs;
	char own[ENTRY_NAME_MAX + 1], local[4] = "";
	int waiting = 0;

	for (; *end != NULL; end = &(*end)->next)
		waiting++;
	if (job == NULL || waiting >= JOBS_MAX) {
		exchange_refuse(exchange, REPLY_BUSY, "");
		free(job);
		return;
	}
	trace_own_node(exchange, own);
	str_copy(job->node, sizeof(job->node), own);
	str_copy(job->object, sizeof(job->object), "node");
	if (!parse_query(&exchange->request, job, local)) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    exchange->match.route->query);
	} else if (local[0] == '\0' && strcmp(job->node, own) != 0 &&
	    series_traffic_model(job->object) == NULL &&
	    !is_host(exchange, job->node)) {
		if (!pass_to(exchange, job->node, REPLY_NO_LINK,
		    "local=yes returns what this node has recorded"))
			exchange_refuse(exchange, REPLY_NO_NODE, job->node);
	} else {
		str_copy(job->directory, sizeof(job->directory),
		    api->view.path);
		*strrchr(job->directory, '/') = '\0';
		job->exchange = exchange;
		job->work.data = *end = job;
		/* Keep the API alive until the job completes. */
		api->handles++;
		if (waiting == 0)
			(void)uv_queue_work(api->loop, &job->work, on_work,
			    on_done);
		return;
	}
	free(job);
}
