#include "core/sample/direct_counts.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "core/publish/row_text.h"
#include "core/sample/direct_rows.h"
#include "lib/json_get.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/client_name.h"
#include "text/request_routine.h"
#include "text/request_time.h"
#include "text/token_speed.h"
#include "text/utc.h"

/* Older requests ended while droverd was not running. */
#define CURRENT_NS	(120 * NS_PER_S)
/* A diagnosis explains the failures that have ended within this time. */
#define EXPLAINED_NS	(60 * NS_PER_S)
/* A client's repeated request without a model is listed once in this time. */
#define POLL_NS		(600 * NS_PER_S)
/* A model's rates are published for this long after its last request. */
#define LISTED_MS	900000
/* Ticks are not exactly one second apart. */
#define STEP_MS		900
/* Counters can show a direct request this long before its client is noticed. */
#define EXCESS_MS	20000
/* Clients can forge their addresses, and the spool may be unwritable. */
#define USAGE_CLIENTS_MAX 256
#define USAGE_RECORDS_MAX 4096

void
direct_counts_begin(struct direct_counts *counts, int64_t now_ms,
    int64_t now_ns)
{
	counts->now_ms = now_ms;
	counts->now_ns = now_ns;
	counts->running_count = counts->routed_count = 0;
	for (size_t i = 0; i < counts->tally.count; i++)
		counts->tally.models[i].in_flight = 0;
	counts->tally.offset_ns = now_ns - now_ms * NS_PER_MS;
	/* The rates cover a number of steps, which slow ticks would stretch. */
	for (int64_t ms = pace_get_skipped_ms(); ms > 0; ms -= MS_PER_S)
		tally_step(&counts->tally, now_ms - ms);
}

/* The record lacks the member "keyed", so it counts for no key's budget. */
static json_t *
get_usage(struct direct_counts *counts, const char *client, const char *model,
    int64_t ended_ns)
{
	char id[256], shortened[MODEL_NAME_BYTES];
	size_t length = model_name_key(&model, shortened);
	int64_t minute = ended_ns / NS_PER_S / 60;

	if (counts->usage == NULL)
		counts->usage = json_object();
	if (json_object_size(counts->usage) >= USAGE_CLIENTS_MAX)
		client = "(other)";
	str_setf(id, sizeof(id), "%" PRId64 " %s %s", minute, client, model);
	if (json_object_get(counts->usage, id) == NULL &&
	    json_object_size(counts->usage) < USAGE_RECORDS_MAX)
		json_object_set_new(counts->usage, id, json_pack(
		    "{s:I, s:I, s:s, s:s%}", "minute", (json_int_t)minute,
		    "day", (json_int_t)utc_day(ended_ns), "key", client,
		    "model", model, length));
	return json_object_get(counts->usage, id);
}

static void
add_usage(json_t *usage, const char *counter, double amount)
{
	if (usage != NULL && amount > 0)
		json_object_set_new(usage, counter, json_integer(
		    json_get_integer(usage, counter) + llround(amount)));
}

static void
count_usage(json_t *usage, const struct drover_request_row *row,
    const struct tally_ending *ending, const struct request_report *record)
{
	enum report_outcome result = record->result;

	add_usage(usage, "requests", 1);
	add_usage(usage, "errors", report_is_error(record));
	add_usage(usage, "client_errors", result == REPORT_CLIENT_ERROR);
	add_usage(usage, "abandoned", ending->is_abandoned);
	add_usage(usage, "unknown_results", result == REPORT_UNKNOWN ||
	    result == REPORT_STOPPED);
	if (!record->is_estimated || ending->has_response)
		add_usage(usage, "prompt_tokens", row->prompt_tokens);
	add_usage(usage, "cached_tokens", record->cached_tokens);
	add_usage(usage, "output_tokens", row->tokens);
	if (record->is_estimated && ending->has_response)
		add_usage(usage, "estimated_tokens",
		    fmax(row->prompt_tokens, 0) + fmax(row->tokens, 0));
	add_usage(usage, "unmetered", ending->is_unmetered);
	add_usage(usage, "waits", row->wait >= 0);
	add_usage(usage, "wait_sum_ms", row->wait);
	if (result != REPORT_SERVED || isnan(row->duration))
		return;
	add_usage(usage, "completed", 1);
	add_usage(usage, "untimed", isnan(row->ttft) != 0);
	add_usage(usage, "ttft_sum_ms", row->ttft);
	add_usage(usage, "duration_sum_ms", row->duration);
}

/* A request with a stream keeps its ID from its first report to its end. */
static void
name_request(struct direct_counts *counts, struct drover_request_row *row,
    struct direct_stream *stream, const struct request_report *record)
{
	if (stream != NULL && stream->row_id[0] != '\0') {
		COPY(row->id, stream->row_id);
		return;
	}
	str_setf(row->id, sizeof(row->id), "%s-d%08x%04x",
	    CLIP(counts->node, 40), (unsigned int)(record->ended_ns / NS_PER_S),
	    ++counts->named & 0xffff);
	if (stream != NULL)
		COPY(stream->row_id, row->id);
}

/* A status above 400 explains a refusal, so it needs no diagnosis. */
bool
direct_counts_lacks_reason(const struct direct_counts *counts, size_t index)
{
	const struct drover_request_row *row = &counts->requests[index];

	return !counts->has_error[index] &&
	    (row->state == DROVER_REQUEST_STATE_FAILED ||
	    (row->state == DROVER_REQUEST_STATE_REFUSED &&
	    row->status <= 400)) &&
	    counts->now_ns - request_end_ns(row) < EXPLAINED_NS;
}

/* Add a request to the history, unless it is already there. */
static void
release_request(struct direct_counts *counts, size_t index)
{
	if (counts->is_held[index])
		request_batch_add(&counts->finished, &counts->requests[index],
		    counts->now_ms);
	counts->is_held[index] = false;
}

void
direct_counts_explain(struct direct_counts *counts, size_t index,
    const char *reason)
{
	COPY(counts->requests[index].why, reason);
	release_request(counts, index);
}

void
direct_counts_release_all(struct direct_counts *counts)
{
	for (size_t i = 0; i < DIRECT_REQUESTS; i++)
		release_request(counts, i);
}

static struct drover_request_row *
add_request(struct direct_counts *counts, const char *backend,
    const struct request_report *record)
{
	struct drover_request_row *row = counts->requests;

	if (record->result == REPORT_FAILED)
		row += ROUTER_REQUESTS_MAX +
		    counts->failed++ % ROUTER_REQUESTS_MAX;
	else
		row += counts->served++ % ROUTER_REQUESTS_MAX;
	release_request(counts, (size_t)(row - counts->requests));
	counts->has_error[row - counts->requests] =
	    direct_rows_get_error(record) != NULL;
	direct_rows_describe_ended(counts, row, backend, record);
	return row;
}

/* Add a new row to the history, unless it must wait for its reason. */
static void
hold_request(struct direct_counts *counts, const struct drover_request_row *row)
{
	size_t index = (size_t)(row - counts->requests);

	counts->is_held[index] = true;
	if (!direct_counts_lacks_reason(counts, index))
		release_request(counts, index);
}

/* A front end that polls a wrong path would fill the list. */
static bool
repeats_poll(const struct direct_counts *counts, const char *backend,
    const struct request_report *record)
{
	const struct drover_request_row *row = counts->requests;

	if (record->model[0] != '\0')
		return false;
	for (size_t i = 0; i < ROUTER_REQUESTS_MAX; i++, row++)
		if (record->ended_ns - row->started < POLL_NS &&
		    strcmp(row->backend, backend) == 0 &&
		    strcmp(row->key, record->client) == 0 &&
		    strcmp(row->endpoint, report_get_path(record)) == 0)
			return true;
	return false;
}

void
direct_counts_list(struct direct_counts *counts, const char *backend,
    const struct request_report *record)
{
	struct drover_request_row *row;

	if (repeats_poll(counts, backend, record))
		return;
	row = add_request(counts, backend, record);
	name_request(counts, row, NULL, record);
	hold_request(counts, row);
}

static void
count_ending(struct direct_counts *counts, struct direct_traffic *traffic,
    struct direct_stream *stream, struct drover_request_row row,
    const struct tally_ending *ending, const struct request_report *record)
{
	/* A request with an ID had a task, so its log does show tokens. */
	traffic->has_served |= ending->has_response && record->id == 0 &&
	    !record->is_pooled;
	traffic->logged[BACKEND_COUNT_REQUESTS]++;
	traffic->logged[BACKEND_COUNT_TOKENS] += stream == NULL ?
	    fmax(row.tokens, 0) : direct_stream_add(stream, record, row.model);
	if (stream != NULL)
		row.tokens = 0;
	/*
	 * tally_count() adds no model for a refused request, because a client
	 * could invent any number of names.  This row has only a name that the
	 * server knows, so add its model first.
	 */
	tally_add(&counts->tally, row.model, &(struct tally_counts){ 0 },
	    counts->now_ms);
	tally_count(&counts->tally, &row, ending, counts->now_ms);
}

bool
direct_counts_add(struct direct_counts *counts, struct direct_traffic *traffic,
    const char *backend, const struct request_report *record)
{
	struct direct_stream *stream = direct_streams_open(&counts->streams,
	    backend, record->id, counts->now_ms);
	struct drover_request_row *row = add_request(counts, backend, record);
	struct tally_ending ending = { .ttft_ms = row->ttft,
		.tpot_ms = row->tokens >= SPEED_TOKENS_MIN ?
		    record->generation_ms / row->tokens : NAN,
		.is_error = record->result == REPORT_FAILED,
		.is_abandoned = record->result == REPORT_CANCELLED &&
		    record->status >= 400,
		.has_response = record->status < 400 &&
		    record->result != REPORT_CLIENT_ERROR };
	struct drover_request_row counted;
	char client[CLIENT_NAME_BYTES];

	/* A served request with only a prompt is an embedding. */
	ending.is_unmetered = ending.has_response && isnan(row->tokens) &&
	    !record->is_pooled &&
	    (record->result != REPORT_SERVED || isnan(row->prompt_tokens));
	name_request(counts, row, stream, record);
	hold_request(counts, row);
	counted = *row;
	if (record->is_unlisted)
		model_name_shorten(counted.model, COUNTS_UNKNOWN_MODEL);
	count_usage(get_usage(counts, client_identify(client, row->key,
	    row->program), counted.model, record->ended_ns), row, &ending,
	    record);
	if (counts->now_ns - record->ended_ns > CURRENT_NS)
		return false;
	count_ending(counts, traffic, stream, counted, &ending, record);
	return true;
}

void
direct_counts_add_running(struct direct_counts *counts,
    struct direct_traffic *traffic, const char *backend,
    const struct request_report *report)
{
	struct direct_stream *stream = direct_streams_open(&counts->streams,
	    backend, report->id, counts->now_ms);
	const char *model = report_get_model(report);
	struct direct_running *running;

	tally_add_in_flight(&counts->tally, model[0] != '\0' ? model :
	    COUNTS_UNKNOWN_MODEL, counts->now_ms);
	if (stream == NULL)
		return;
	traffic->logged[BACKEND_COUNT_TOKENS] += direct_stream_add(stream,
	    report, model);
	if (counts->running_count == ARRAY_SIZE(counts->running))
		return;
	running = &counts->running[counts->running_count++];
	direct_rows_describe_running(counts, running, backend, report);
	name_request(counts, &running->row, stream, report);
	COPY(running->progress.id, running->row.id);
}

void
direct_counts_add_routed(struct direct_counts *counts,
    const struct routed_task *routed)
{
	struct direct_running running;

	if (routed->task.stage == REQUEST_ENDED ||
	    counts->routed_count == ARRAY_SIZE(counts->routed))
		return;
	direct_rows_describe_running(counts, &running, "", &routed->task);
	COPY(running.progress.id, routed->id);
	counts->routed[counts->routed_count++] = running.progress;
}

void
direct_counts_add_task(struct direct_counts *counts,
    struct direct_traffic *traffic, const char *backend,
    const struct request_report *task)
{
	const char *model = task->model[0] != '\0' ? task->model :
	    COUNTS_UNKNOWN_MODEL;
	struct tally_counts work = { .tokens = fmax(task->output_tokens, 0) };
	char client[CLIENT_NAME_BYTES];
	struct drover_request_row row;
	struct direct_stream *stream;
	json_t *usage;

	direct_rows_describe_ended(counts, &row, backend, task);
	usage = get_usage(counts, client_identify(client, row.key, row.program),
	    model, task->ended_ns);
	add_usage(usage, "prompt_tokens", task->prompt_tokens);
	add_usage(usage, "cached_tokens", task->cached_tokens);
	add_usage(usage, "output_tokens", task->output_tokens);
	if (task->is_estimated && task->path[0] == '\0')
		add_usage(usage, "estimated_tokens", work.tokens +
		    fmax(task->prompt_tokens, 0));
	if (counts->now_ns - task->ended_ns > CURRENT_NS)
		return;
	stream = direct_streams_open(&counts->streams, backend, task->id,
	    counts->now_ms);
	if (stream == NULL)
		tally_add(&counts->tally, model, &work, counts->now_ms);
	traffic->logged[BACKEND_COUNT_TOKENS] += stream == NULL ? work.tokens :
	    direct_stream_add(stream, task, model);
}

/*
 * The server can count a routed response before the router does.  An excess
 * therefore counts only while no such response is running, or else after
 * EXCESS_MS.  Any error of that kind is deducted from the next excess.
 */
static bool
is_excess_due(struct direct_traffic *traffic,
    const struct backend_status *status, int64_t now_ms, bool has_clients)
{
	if (traffic->excess_ms == 0)
		traffic->excess_ms = now_ms;
	return (has_clients && !(status->routed > 0)) ||
	    now_ms - traffic->excess_ms >= EXCESS_MS;
}

void
direct_counts_add_excess(struct direct_counts *counts,
    struct backend_entry *entry, const struct backend_status *status)
{
	const char *model = status->model_count == 1 ? status->models[0].name :
	    COUNTS_UNKNOWN_MODEL;
	struct direct_traffic *traffic = &entry->direct_traffic;
	bool has_clients = entry->direct.period.since_ns != 0;
	double grown[BACKEND_COUNTS], excess;
	struct tally_counts work = { 0 };
	json_t *usage;

	/* The router's rows lag by a tick, so an excess must be seen twice. */
	for (size_t i = 0; i < BACKEND_COUNTS; i++) {
		excess = entry->throughput.counts[i].excess;
		grown[i] = fmax(fmin(excess, traffic->excess[i]) -
		    traffic->counted[i], 0);
		traffic->excess[i] = excess;
	}
	work.requests = grown[BACKEND_COUNT_REQUESTS];
	work.tokens = grown[BACKEND_COUNT_TOKENS];
	if (work.requests + work.tokens > 0 &&
	    !is_excess_due(traffic, status, counts->now_ms, has_clients))
		return;
	traffic->excess_ms = 0;
	for (size_t i = 0; i < BACKEND_COUNTS; i++)
		traffic->counted[i] += grown[i];
	if (!has_clients || work.requests + work.tokens == 0)
		return;
	tally_add(&counts->tally, model, &work, counts->now_ms);
	usage = get_usage(counts, REQUEST_UNKNOWN_CLIENT, model,
	    counts->now_ns);
	add_usage(usage, "requests", work.requests);
	add_usage(usage, "output_tokens", work.tokens);
	/* The prompts of routed and direct requests cannot be told apart. */
	add_usage(usage, "unmetered", work.requests);
}

void
direct_counts_skip_excess(struct backend_entry *entry)
{
	struct direct_traffic *traffic = &entry->direct_traffic;

	for (size_t i = 0; i < BACKEND_COUNTS; i++)
		traffic->counted[i] = traffic->excess[i] =
		    entry->throughput.counts[i].excess;
}

void
direct_counts_end(struct direct_counts *counts)
{
	int64_t elapsed_ms = counts->now_ms - counts->stepped_ms;

	direct_rows_link_waiting(counts);
	for (size_t i = 0; i < DIRECT_REQUESTS; i++)
		if (!direct_counts_lacks_reason(counts, i))
			release_request(counts, i);
	if (elapsed_ms < STEP_MS)
		return;
	direct_streams_release(&counts->streams, &counts->tally, elapsed_ms,
	    counts->now_ms);
	counts->stepped_ms = counts->now_ms;
	tally_step(&counts->tally, counts->now_ms);
}

/* Direct requests can wait unseen, and their tokens can be unknown. */
static void
merge_gauges(const struct tally_model *model, struct drover_queue_row *row)
{
	row->in_flight += model->in_flight;
	if (row->waiting == 0)
		row->waiting = row->longest = NAN;
	if (row->token_rate == 0 && model->is_unmetered)
		row->token_rate = NAN;
}

/* The counters stay the router's, because repairs are judged by them. */
void
direct_counts_merge_queue(struct direct_counts *counts,
    struct drover_queue_row *row)
{
	struct drover_queue_row direct = { .requests = 0 };
	const struct tally_model *model = tally_find(&counts->tally,
	    row->model);

	COPY(direct.model, row->model);
	tally_fill(&counts->tally, &direct);
	row->request_rate += direct.request_rate;
	row->token_rate += direct.token_rate;
	row->error_rate += direct.error_rate;
	if (model != NULL && counts->now_ms - model->used_ms < LISTED_MS)
		merge_gauges(model, row);
	/* Percentiles cannot be added, so use those of the larger sample. */
	if (!(direct.ttft_samples > row->ttft_samples))
		return;
	row->ttft_samples = direct.ttft_samples;
	row->ttft_min = direct.ttft_min;
	row->ttft_p50 = direct.ttft_p50;
	row->ttft_p75 = direct.ttft_p75;
	row->ttft_p95 = direct.ttft_p95;
	row->ttft_max = direct.ttft_max;
}

/* The start of the key keeps it apart from those of the router's rows. */
static int
put_row(struct table_image *image, const struct tally_model *model,
    const char *measure, const void *row)
{
	char key[TABLE_IMAGE_KEY_BYTES];

	str_setf(key, sizeof(key), "\n%s\n%s", model->name, measure);
	return table_image_name(image, key, row);
}

static int
add_queue(struct direct_counts *counts, struct table_image *image,
    struct tally_model *model)
{
	struct drover_queue_row row;
	bool is_merged = model->filled;

	memset(&row, 0, sizeof(row));
	COPY(row.model, model->name);
	COPY(row.node, counts->node);
	row.wait_p90 = row.ttft_min = row.ttft_p50 = row.ttft_p75 =
	    row.ttft_p95 = row.ttft_max = NAN;
	direct_counts_merge_queue(counts, &row);
	/* The rows can be built more than once in a step. */
	model->filled = false;
	if (is_merged || counts->now_ms - model->used_ms >= LISTED_MS)
		return 0;
	return put_row(image, model, "", &row);
}

static int
add_counters(const struct direct_counts *counts, struct table_image *image,
    struct tally_model *model)
{
	if (model->counters.since == 0)
		return 0;
	COPY(model->counters.node, counts->node);
	COPY(model->counters.source, COUNTS_DIRECT);
	return put_row(image, model, "", &model->counters);
}

static int
add_histograms(const struct direct_counts *counts, struct table_image *image,
    struct tally_model *model)
{
	struct drover_response_time_row *row = model->histograms;
	int error = 0;

	for (size_t i = 0; error == 0 && i < COUNTS_HISTOGRAMS; i++, row++) {
		COPY(row->node, counts->node);
		/* This table has no column "source", so prefix the measure. */
		str_setf(row->measure, sizeof(row->measure),
		    COUNTS_DIRECT "_%s", counts_measures[i]);
		if (row->count > 0)
			error = put_row(image, model, row->measure, row);
	}
	return error;
}

int
direct_counts_add_rows(struct direct_counts *counts, struct table_image *image,
    size_t max)
{
	struct tally_model *model = counts->tally.models;
	int error = 0;

	if (image->table == DROVER_TABLE_RESPONSE_TIME)
		max /= COUNTS_HISTOGRAMS;
	max = MIN(max, counts->tally.count);
	for (size_t i = 0; error == 0 && i < max; i++, model++)
		if (image->table == DROVER_TABLE_QUEUE)
			error = add_queue(counts, image, model);
		else if (image->table == DROVER_TABLE_TRAFFIC)
			error = add_counters(counts, image, model);
		else if (image->table == DROVER_TABLE_RESPONSE_TIME)
			error = add_histograms(counts, image, model);
	return error;
}

int
direct_counts_set_progress(const struct direct_counts *counts,
    struct table_image *image, size_t max)
{
	const struct direct_running *running = counts->running;
	int error = 0;

	table_image_begin(image);
	for (size_t i = 0; error == 0 && i < MIN(max, counts->running_count);
	    i++, running++)
		error = table_image_name(image, running->progress.id,
		    &running->progress);
	for (size_t i = 0; error == 0 && i < counts->routed_count &&
	    counts->running_count + i < max; i++)
		error = table_image_name(image, counts->routed[i].id,
		    &counts->routed[i]);
	table_image_end(image, NULL, NULL);
	return error;
}

void
direct_counts_free(struct direct_counts *counts)
{
	free(counts->tally.models);
	client_names_free(&counts->names);
	json_decref(counts->usage);
	request_batch_free(&counts->finished);
}
