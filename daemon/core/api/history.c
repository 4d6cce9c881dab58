/*
 * Serves the history of a metric.  The node that the metric belongs to is asked
 * first, and the members fill its gaps.  Local files are read in the thread
 * pool, one request at a time to leave threads free for the Raft log.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/gather.h"
#include "core/api/history_merge.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/coverage.h"
#include "store/counts.h"
#include "store/history.h"
#include "store/recorder_message.h"
#include "store/series_traffic.h"

/* Latest accepted time, chosen so that it fits in 64 bits as nanoseconds. */
#define TIME_MAX	9000000000ULL

struct history_job {
	struct api_job		 queued;
	struct gather_source	*source;
	char			 directory[API_PATH_BYTES];
	char			 node[ENTRY_NAME_MAX + 1], object[128];
	char			 metric[32], suffix[ENTRY_NAME_MAX + 32];
	struct history_query	 query;
	bool			 local;		/* no other node is asked */
	json_t			*body;
	int			 error;
};

static int
encode_curve(const struct history_query *query, json_t *body)
{
	struct history_curve curve;
	int error = history_read(query, &curve);
	json_t *values;

	if (error != 0)
		return error;
	values = json_array();
	/* json_real() returns NULL for NaN, which "o?" turns into null. */
	for (int i = 0; i < curve.count; i++)
		json_array_append_new(values, json_pack("[o?, o?, o?]",
		    json_real(curve.columns[i].mean),
		    json_real(curve.columns[i].min),
		    json_real(curve.columns[i].max)));
	json_object_update_new(body, json_pack("{s:s, s:I, s:o*, s:o}",
	    "source", curve.flight ? "flight" : "series", "source_step_s",
	    (json_int_t)curve.step_s, "whole", json_real(curve.whole), "values",
	    values));
	history_free(&curve);
	return 0;
}

/* Return the buckets of one column, or null if no router was observed. */
static json_t *
encode_buckets(const struct history_counts *counts, int column)
{
	const double *values = counts->values + (size_t)column * COUNTS_BUCKETS;
	bool known = counts->observed[column] > 0;
	json_t *buckets;

	for (size_t i = 0; i < COUNTS_BUCKETS; i++)
		known = known || values[i] > 0;
	if (!known)
		return json_null();
	buckets = json_array();
	/* Most buckets are empty, and an integer is shorter. */
	for (size_t i = 0; i < COUNTS_BUCKETS; i++)
		json_array_append_new(buckets, values[i] > 0 ?
		    json_real(values[i]) : json_integer(0));
	return buckets;
}

static int
encode_histogram(const struct history_query *query, json_t *body)
{
	struct history_counts counts;
	int error = history_read_counts(query, &counts);
	json_t *bounds, *columns;

	if (error != 0)
		return error;
	bounds = json_array();
	columns = json_array();
	for (size_t i = 0; i < COUNTS_BUCKETS; i++)
		json_array_append_new(bounds, json_real(counts_bound_ms(i)));
	for (int i = 0; i < counts.count; i++)
		json_array_append_new(columns, encode_buckets(&counts, i));
	json_object_update_new(body, json_pack("{s:s, s:I, s:o, s:o}", "source",
	    counts.flight ? "flight" : "series", "source_step_s",
	    (json_int_t)counts.step_s, "bounds_ms", bounds, "counts", columns));
	history_counts_free(&counts);
	return 0;
}

static void
add_coverage(const struct history_query *query, json_t *body)
{
	int64_t step_s = json_get_integer(body, "source_step_s");
	double *shares = calloc((size_t)query->columns, sizeof(*shares));
	char directory[API_PATH_BYTES + 8];
	json_t *list = json_array();

	json_object_set_new(body, "coverage", list);
	if (shares == NULL)
		return;
	str_setf(directory, sizeof(directory), "%s/rrd", query->directory);
	coverage_read(&(struct coverage_query){ directory, query->start_s,
	    query->column_s, query->columns, step_s }, shares);
	for (int i = 0; i < query->columns; i++)
		json_array_append_new(list, isnan(shares[i]) ? json_null() :
		    json_real(shares[i]));
	free(shares);
	json_object_set_new(body, "silent_since_s",
	    json_integer(coverage_silent_since(directory)));
}

static void
on_work(void *context)
{
	struct history_job *job = context;
	bool shared = history_merge_is_shared(&job->query);

	if (history_needs_flush(&job->query))
		(void)recorder_flush_node(job->directory, shared ?
		    TRAFFIC_NODE : job->node, HISTORY_FLUSH_MS);
	job->body = json_object();
	if (shared && counts_measure_find(job->metric) != COUNTS_HISTOGRAMS)
		job->error = encode_histogram(&job->query, job->body);
	else
		job->error = encode_curve(&job->query, job->body);
	if (shared)
		add_coverage(&job->query, job->body);
}

static void
on_done(void *context, bool ran)
{
	struct history_job *job = context;

	(void)ran;
	if (job->error == -ENOENT || job->error == -EINVAL)
		job->error = 0;
	if (job->error != 0)
		json_decref(job->body);
	gather_deliver(job->source, job->error == 0 ? job->body : NULL);
}

static void
read_local(struct gather_source *source)
{
	struct history_job *job = source->gather->context;

	job->source = source;
	job->queued = (struct api_job){ .context = job, .run = on_work,
		.done = on_done };
	if (api_job_add(source->gather->api, API_QUEUE_HISTORY, &job->queued))
		return;
	job->error = -EBUSY;
	gather_deliver(source, NULL);
}

/* Return true if the source is the first one that could have responded. */
static bool
is_preferred(const struct gather_source *source)
{
	const struct gather_source *other = source->gather->sources;

	while (other < source && (other->role == GATHER_DELEGATE ||
	    other->state == GATHER_UNREACHABLE))
		other++;
	return other == source;
}

static void
respond(struct gather *gather)
{
	const struct history_job *job = gather->context;
	bool found;
	json_t *body = history_merge(&job->query, gather->sources,
	    gather->count, clock_ns(CLOCK_REALTIME) / NS_PER_S, &found);

	/* Other nodes need the values as they are, and their coverage. */
	if (job->local) {
		json_decref(body);
		body = json_incref(gather->sources[0].body);
	}
	if (!found && job->error != 0) {
		json_decref(body);
		exchange_refuse(gather->exchange, job->error == -EBUSY ?
		    REPLY_BUSY : REPLY_INTERNAL, strerror(-job->error));
	} else {
		exchange_reply_detail(gather->exchange, found ? REPLY_OK :
		    REPLY_NO_MOMENT, found ? "" : job->metric, body);
	}
}

static bool
accept_response(struct gather_source *source,
    const struct passed_response *response)
{
	struct gather *gather = source->gather;
	const struct history_job *job = gather->context;

	if (source->role == GATHER_DELEGATE) {
		exchange_relay(gather->exchange, response);
		return true;
	}
	if (!is_preferred(source) || !history_merge_is_complete(&job->query,
	    source->body, clock_ns(CLOCK_REALTIME) / NS_PER_S))
		return false;
	/* The remaining sources are not needed, so they are not missing. */
	while (++source < gather->sources + gather->count)
		source->state = GATHER_IDLE;
	respond(gather);
	return true;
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

void
resource_history(struct api_exchange *exchange)
{
	static const struct gather_calls calls = { read_local, accept_response,
		respond };
	struct history_job *job = calloc(1, sizeof(*job));
	char own[ENTRY_NAME_MAX + 1], named[ENTRY_NAME_MAX + 1], local[4] = "";
	struct gather *gather;
	bool shared;

	if (job == NULL) {
		exchange_refuse(exchange, REPLY_BUSY, "");
		return;
	}
	trace_own_node(exchange, own);
	str_set(job->node, sizeof(job->node), own);
	str_set(job->object, sizeof(job->object), "node");
	if (!parse_query(&exchange->request, job, local)) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    exchange->match.route->query);
		free(job);
		return;
	}
	str_set(job->directory, sizeof(job->directory),
	    exchange->api->view.path);
	*strrchr(job->directory, '/') = '\0';
	job->local = local[0] != '\0';
	shared = history_merge_is_shared(&job->query);
	gather = gather_create(exchange, &calls, job);
	if (gather == NULL)
		return;
	if (!job->local) {
		/* Without "node", each source would describe itself. */
		if (route_query(&exchange->request, "node", named,
		    sizeof(named)) == 0)
			str_set(job->suffix, sizeof(job->suffix),
			    "&local=yes");
		else
			str_setf(job->suffix, sizeof(job->suffix),
			    "&local=yes&node=%s", own);
		gather->suffix = job->suffix;
		if (shared || strcmp(job->node, own) != 0)
			gather_add_delegate(gather);
		if (!shared)
			gather_add_node(gather, job->node, GATHER_OWNER);
		gather_add_members(gather, true);
	}
	gather_add_self(gather);
	gather_start(gather);
}
