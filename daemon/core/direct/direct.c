#include "core/direct/direct.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "config/backend_kind.h"
#include "core/faults/direct_failures.h"
#include "core/history/usage_records.h"
#include "core/publish/row_text.h"
#include "core/sample/direct_counts.h"
#include "core/sample/router_reader.h"
#include "core/timings/timings.h"
#include "detect/requests/request_notes.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "text/request_routine.h"

/* Each file of the spool costs a transaction of the usage database. */
#define SPOOL_MS	2000
#define NETWORKS_MS	10000
#define MODELS_NAMED	3

/* The counters of a remote server also include other routers' requests. */
static enum drover_coverage
get_coverage(const struct backend_entry *entry,
    const struct backend_status *status)
{
	switch (entry->log.state) {
	case SERVER_LOG_FOLLOWED:
		if (!backend_traits(status->kind)->ollama_api)
			return DROVER_COVERAGE_TASKS;
		return entry->log.has_tokens ||
		    !entry->direct_traffic.has_served ?
		    DROVER_COVERAGE_FULL : DROVER_COVERAGE_REQUESTS;
	case SERVER_LOG_UNREADABLE:
		return DROVER_COVERAGE_UNREADABLE;
	case SERVER_LOG_NOT_UNDERSTOOD:
	case SERVER_LOG_FLOODED:
		return DROVER_COVERAGE_INCOMPLETE;
	case SERVER_LOG_NONE:
		return status->listens &&
		    !isnan(status->value[BACKEND_METRIC_tokens_total]) ?
		    DROVER_COVERAGE_COUNTERS : DROVER_COVERAGE_NONE;
	default:
		return DROVER_COVERAGE_NONE;
	}
}

static void
update_networks(struct direct_counts *counts)
{
	if (counts->now_ms - counts->networks_ms < NETWORKS_MS)
		return;
	counts->networks_ms = counts->now_ms;
	networks_read(&counts->networks);
}

static void
sample_backend(struct direct *direct, size_t which)
{
	struct backends *backends = direct->core->backends;
	const struct backend_status *status = &backends->statuses[which];
	struct backend_entry *entry = backends_get_entry(backends, which);
	struct direct_traffic *traffic = &entry->direct_traffic;
	const struct request_report *record;
	struct direct_failures *failures = direct->failures;

	/* The server has been restarted or stopped. */
	if (traffic->listener != backends->counts[which].listener_inode)
		tracker_doubt_streaks(&failures->tracker, status->name,
		    failures->now_ms);
	traffic->listener = backends->counts[which].listener_inode;
	RECORD_EACH_ENDED(record, status) {
		update_networks(direct->counts);
		if (direct_counts_add(direct->counts, traffic, status->name,
		    record))
			direct_failures_record(failures, status, record);
	}
	direct_failures_check(failures, traffic, status);
	/* A restart clears has_tokens, so only later requests are evidence. */
	if (entry->log.has_tokens)
		traffic->has_served = false;
	traffic->coverage = get_coverage(entry, status);
	if (traffic->coverage == DROVER_COVERAGE_COUNTERS)
		direct_counts_add_excess(direct->counts, entry, status);
}

static void
write_usage(void *state)
{
	struct direct *direct = state;

	if (direct->counts == NULL || direct->counts->usage == NULL)
		return;
	direct->spooled_ms = direct->counts->now_ms;
	usage_records_write(&direct->counts->usage,
	    direct->core->options->state_directory, "direct");
}

static void
direct_sample(void *state)
{
	struct direct *direct = state;
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	direct->failures->now_ms = now_ms;
	direct_counts_begin(direct->counts, now_ms,
	    direct->core->sample->wall_ns);
	for (size_t i = 0; i < direct->core->backends->published; i++)
		sample_backend(direct, i);
	direct_counts_end(direct->counts);
	if (now_ms - direct->spooled_ms >= SPOOL_MS)
		write_usage(direct);
}

void
direct_add_findings(const struct direct *direct, struct finding_list *list)
{
	direct_failures_report(direct->failures, list);
}

void
direct_fill_coverage(const struct direct *direct, struct table_image *image)
{
	const struct backends *backends = direct->core->backends;
	const struct backend_entry *entry;
	struct drover_bypass_row *row;

	TABLE_IMAGE_EACH(row, image)
		for (size_t i = 0; i < backends->published; i++) {
			if (strcmp(backends->statuses[i].name,
			    row->backend) != 0)
				continue;
			entry = backends_get_entry(backends, i);
			row->coverage = (uint8_t)entry->direct_traffic.coverage;
			COPY(row->problem, entry->log.problem);
		}
}

static int
add_note(const struct direct *direct, struct table_image *image,
    const char *backend, struct drover_server_note_row *note)
{
	const struct drover_server_note_row *other;
	char key[TABLE_IMAGE_KEY_BYTES];

	COPY(note->node, direct->core->name);
	COPY(note->backend, backend);
	COPY(note->topic, REQUEST_NOTES_TOPIC);
	note->notable = true;
	note->position = 1;
	TABLE_IMAGE_EACH(other, image)
		note->position += strcmp(other->backend, note->backend) == 0;
	str_setf(key, sizeof(key), "%s/%s/%d", note->backend, note->topic,
	    (int)note->position);
	return table_image_name(image, key, note);
}

static const struct backend_status *
find_local_backend(const struct core_services *core,
    const struct drover_request_row *row)
{
	if (strcmp(row->backend_node, core->name) != 0)
		return NULL;
	for (size_t i = 0; i < core->backends->published; i++)
		if (strcmp(core->backends->statuses[i].name, row->backend) == 0)
			return &core->backends->statuses[i];
	return NULL;
}

/* The router keeps only the last error of each replica. */
static const struct known_error *
find_routed_error(const struct router_reader *router,
    const struct drover_request_row *refused)
{
	const struct drover_request_row *row;
	struct progress_row route;

	if (refused->outcome != DROVER_REQUEST_OUTCOME_BACKEND_ERROR)
		return NULL;
	ROUTER_READER_EACH(row, router, REQUEST)
		if (row->outcome == DROVER_REQUEST_OUTCOME_BACKEND_ERROR &&
		    row->started > refused->started &&
		    strcmp(row->backend, refused->backend) == 0 &&
		    model_name_same(row->model, refused->model))
			return NULL;
	return router_progress_read(router, refused->backend, refused->model,
	    &route) ? known_error_find(route.last_error.name) : NULL;
}

/* Returns false if the list is too long. */
static bool
list_models(const struct backend_status *status, char *text, size_t size)
{
	for (size_t i = 0; i < status->model_count; i++)
		if (i == MODELS_NAMED || str_extend(text, size, "%s%s",
		    i > 0 ? ", " : "", status->models[i].name) != 0)
			return false;
	return true;
}

static int
add_refusal(const struct direct *direct, struct table_image *image,
    const struct refusal_series *series)
{
	const struct drover_request_row *row = series->latest;
	const struct backend_status *status = find_local_backend(direct->core,
	    row);
	struct drover_server_note_row note;
	char models[160] = "";
	struct refusal_facts facts = { .models = models };

	if (status != NULL) {
		facts.kind = status->kind;
		facts.error = request_is_direct(row) ?
		    direct->counts->errors[row - direct->counts->requests] :
		    find_routed_error(direct->core->router, row);
		if (!list_models(status, models, sizeof(models)))
			models[0] = '\0';
		for (size_t i = 0; i < status->model_count; i++)
			facts.has_model |= model_name_same(row->model,
			    status->models[i].name);
	}
	memset(&note, 0, sizeof(note));
	request_notes_explain(&note, series, &facts);
	return add_note(direct, image, status != NULL ? status->name : "router",
	    &note);
}

static int
add_refusals(const struct direct *direct, struct table_image *image)
{
	const struct router_reader *router = direct->core->router;
	const struct drover_request_row *row, **rows = calloc(DIRECT_REQUESTS +
	    router->tables[ROUTER_TABLE_REQUEST].count,
	    sizeof(const struct drover_request_row *));
	struct refusal_series series[REQUEST_NOTES_MAX];
	size_t count = 0;
	int error = 0;

	if (rows == NULL)
		return -ENOMEM;
	ROUTER_READER_EACH(row, router, REQUEST)
		rows[count++] = row;
	for (size_t i = 0; i < DIRECT_REQUESTS; i++)
		rows[count++] = &direct->counts->requests[i];
	count = request_notes_find(rows, count, direct->core->sample->wall_ns,
	    series);
	free(rows);
	for (size_t i = 0; error == 0 && i < count; i++)
		error = add_refusal(direct, image, &series[i]);
	return error;
}

int
direct_add_notes(const struct direct *direct, struct table_image *image)
{
	const struct timings *timings = direct->core->timings;
	const struct timed_backend *backend = timings->backends;
	struct drover_server_note_row note;
	int error = direct->counts == NULL ? 0 : add_refusals(direct, image);

	for (; backend != NULL; backend = backend->next)
		for (size_t i = 0; error == 0 && i < backend->count; i++) {
			const struct timed_model *model = &backend->models[i];

			memset(&note, 0, sizeof(note));
			if (timings->now_ms - model->used_ms <=
			    REQUEST_NOTES_AGE_MS && request_notes_explain_limit(
			    &note, model->name, model->limited,
			    model->limited_tokens))
				error = add_note(direct, image, backend->name,
				    &note);
		}
	return error;
}

static int
direct_start(void *state)
{
	struct direct *direct = state;

	direct->counts = calloc(1, sizeof(*direct->counts));
	direct->failures = calloc(1, sizeof(*direct->failures));
	if (direct->counts == NULL || direct->failures == NULL)
		return -ENOMEM;
	direct->counts->node = direct->failures->node = direct->core->name;
	direct->core->router->direct = direct->counts;
	return 0;
}

static void
direct_free(void *state)
{
	struct direct *direct = state;

	direct->core->router->direct = NULL;
	if (direct->counts != NULL)
		direct_counts_free(direct->counts);
	if (direct->failures != NULL)
		tracker_clear(&direct->failures->tracker);
	free(direct->counts);
	free(direct->failures);
}

const struct core_module direct_module = {
	.start = direct_start,
	.sample = direct_sample,
	.stop = write_usage,
	.free = direct_free,
};
