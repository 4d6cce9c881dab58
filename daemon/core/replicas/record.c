#include "core/replicas/record.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>

#include "lib/util.h"
#include "lib/vec.h"

/* Work that is this old counts about a third. */
#define WORK_DECAY_MS	120000

static const unsigned int source_traits[REQUEST_SOURCES] = {
#define SOURCE(NAME, traits)	[SOURCE_##NAME] = (traits),
#include "serverlog/request_sources.def"
#undef SOURCE
};

static bool
has_traits(size_t source, unsigned int traits)
{
	return (source_traits[source] & traits) == traits;
}

static bool
is_unknown(const char *model)
{
	return model[0] == '\0';
}

static void
end_streak(struct request_history *history)
{
	history->failures = history->errors = 0;
	history->failing_ms = 0;
}

void
records_begin(struct replica_records *records, struct backend_status *status,
    int64_t now_ms, int64_t now_ns)
{
	double decay = exp((double)MIN(records->now_ms - now_ms, 0) /
	    WORK_DECAY_MS);
	struct request_history *history;

	for (size_t i = 0; i < records->count; i++)
		records->list[i].work_s *= decay;
	records->now_ms = now_ms;
	records->now_ns = now_ns;
	records->ended_count = records->running_count = records->task_count = 0;
	records->shows_progress = false;
	for (size_t i = 0; i < records->count; i++)
		for (size_t source = 0; source < REQUEST_SOURCES; source++) {
			history = &records->list[i].sources[source];
			history->running = 0;
			if (now_ms - history->failed_ms >= RECORD_KEEP_MS)
				end_streak(history);
		}
	status->records = records;
}

static void
add_history(struct request_history *sum, const struct request_history *one)
{
	sum->seen_ms = MAX(sum->seen_ms, one->seen_ms);
	sum->served_ms = MAX(sum->served_ms, one->served_ms);
	sum->completed_ms = MAX(sum->completed_ms, one->completed_ms);
	sum->running += one->running;
	if (one->failures > 0 &&
	    (sum->failures == 0 || one->failing_ms < sum->failing_ms))
		sum->failing_ms = one->failing_ms;
	sum->failures += one->failures;
	sum->errors += one->errors;
	if (one->failed_ms <= sum->failed_ms)
		return;
	sum->failed_ms = one->failed_ms;
	sum->timed_out = one->timed_out;
	sum->status = one->status;
	sum->error = one->error;
}

static struct request_history
join_sources(const struct replica_record *record, unsigned int traits)
{
	struct request_history sum = { 0 };

	for (size_t source = 0; source < REQUEST_SOURCES; source++)
		if (has_traits(source, traits))
			add_history(&sum, &record->sources[source]);
	assert(sum.errors <= sum.failures);
	assert(sum.completed_ms <= sum.served_ms);
	return sum;
}

static struct request_history
join_records(const struct replica_records *records, unsigned int traits)
{
	struct request_history sum = { 0 }, one;

	for (size_t i = 0; i < records->count; i++)
		sum.served_ms = MAX(sum.served_ms,
		    join_sources(&records->list[i], traits).served_ms);
	for (size_t i = 0; i < records->count; i++) {
		one = join_sources(&records->list[i], traits);
		if (one.failed_ms < sum.served_ms)
			end_streak(&one);
		add_history(&sum, &one);
	}
	return sum;
}

static size_t
find_index(const struct replica_records *records, const char *model)
{
	size_t i = 0;

	while (i < records->count &&
	    !model_name_same(records->list[i].model, model))
		i++;
	return i;
}

static size_t
find_idlest(const struct replica_records *records)
{
	size_t idlest = 0;

	for (size_t i = 1; i < records->count; i++)
		if (join_sources(&records->list[i], OF_ANY).seen_ms <
		    join_sources(&records->list[idlest], OF_ANY).seen_ms)
			idlest = i;
	return idlest;
}

struct replica_record *
records_open(struct replica_records *records, const char *model)
{
	size_t index = find_index(records, model);

	if (index < records->count)
		return &records->list[index];
	index = index < REPLICA_RECORDS_MAX ? records->count++ :
	    find_idlest(records);
	records->list[index] = (struct replica_record){ .used_ns = 0 };
	model_name_shorten(records->list[index].model, model);
	return &records->list[index];
}

/* Check whether a success from one source ends the failures of another. */
static bool
overrules(size_t source, size_t other)
{
	return source == other || (has_traits(source, OF_CLIENTS) &&
	    (has_traits(source, OF_TRUSTED) || !has_traits(other, OF_TRUSTED)));
}

/* A request for an unknown model may have been one for any model. */
static void
end_streaks(struct replica_records *records,
    const struct request_report *report, int64_t at_ms)
{
	struct replica_record *record = records->list;

	for (size_t i = 0; i < records->count; i++, record++) {
		if (!is_unknown(report->model) && !is_unknown(record->model) &&
		    !model_name_same(record->model, report->model))
			continue;
		for (size_t other = 0; other < REQUEST_SOURCES; other++)
			if (overrules(report->source, other) &&
			    record->sources[other].failed_ms <= at_ms)
				end_streak(&record->sources[other]);
	}
}

static void
add_success(struct request_history *history,
    const struct request_report *report, int64_t at_ms)
{
	history->served_ms = MAX(history->served_ms, at_ms);
	if (report->is_complete)
		history->completed_ms = MAX(history->completed_ms, at_ms);
}

static void
add_failure(struct request_history *history,
    const struct request_report *report, int64_t at_ms)
{
	if (history->failures == 0)
		history->failing_ms = at_ms;
	history->failed_ms = MAX(history->failed_ms, at_ms);
	history->failures += report->count;
	if (report->has_server_error)
		history->errors += report->count;
	else if (has_traits(report->source, OF_CANARIES))
		history->errors = 0;
	history->timed_out = report->has_timed_out;
	history->status = report->status;
	history->error = report->error;
}

static void
add_use(struct replica_record *record, const struct request_report *report)
{
	if (!has_traits(report->source, OF_CLIENTS) ||
	    (report->stage == REQUEST_ENDED &&
	    report->result != REPORT_SERVED))
		return;
	record->used_ns = MAX(record->used_ns, report->ended_ns);
	/* The router reports no durations, but its requests in each tick. */
	if (report->stage == REQUEST_ENDED)
		record->work_s += fmax(report->duration_ms, 0) / MS_PER_S;
	else if (report->source == SOURCE_ROUTER)
		record->work_s += report->count;
	if (report->speed > 0)
		record->speed = report->speed;
}

/* Someone whose model fails will often try another one. */
static void
list_ended(struct replica_records *records, const struct replica_record *record,
    const struct request_report *report)
{
	struct request_report *copy = vec_append(&records->ended,
	    &records->ended_count, &records->ended_capacity);

	if (copy == NULL)
		return;
	*copy = *report;
	if (report->result == REPORT_FAILED)
		copy->streak = MAX(join_sources(record, OF_DIRECT).errors,
		    join_records(records, OF_DIRECT).errors);
}

static void
list_report(struct request_report **list, size_t *count, size_t *capacity,
    const struct request_report *report)
{
	struct request_report *copy = vec_append(list, count, capacity);

	if (copy != NULL)
		*copy = *report;
}

/* An unconfirmed error status is no failure, but calls for the same checks. */
static bool
casts_doubt(const struct request_report *report)
{
	return report->result == REPORT_FAILED ||
	    (report->result == REPORT_UNKNOWN && report->status >= 500);
}

void
records_report(struct replica_records *records,
    const struct request_report *report)
{
	struct replica_record *record = records_open(records,
	    report_get_model(report));
	struct request_history *history = &record->sources[report->source];
	int64_t at_ms = MAX(records->now_ms -
	    MAX(records->now_ns - report->ended_ns, 0) / NS_PER_MS, 1);

	assert(report->kind != REPORT_OF_PULL);
	history->seen_ms = MAX(history->seen_ms, at_ms);
	add_use(record, report);
	if (report->kind == REPORT_OF_TASK) {
		list_report(&records->tasks, &records->task_count,
		    &records->task_capacity, report);
		return;
	}
	if (report->stage != REQUEST_ENDED) {
		history->running += report->count;
		if (report->id != 0 && has_traits(report->source, OF_DIRECT))
			list_report(&records->running, &records->running_count,
			    &records->running_capacity, report);
		return;
	}
	assert(report->count > 0);
	if (report->result == REPORT_SERVED) {
		add_success(history, report, at_ms);
		end_streaks(records, report, at_ms);
	} else if (casts_doubt(report) &&
	    records->now_ms - at_ms < RECORD_KEEP_MS) {
		add_failure(history, report, at_ms);
	}
	if (has_traits(report->source, OF_DIRECT))
		list_ended(records, record, report);
}

void
records_free(struct replica_records *records)
{
	free(records->ended);
	free(records->running);
	free(records->tasks);
}

struct request_history
record_get_history(const struct backend_status *status, const char *model,
    unsigned int traits)
{
	const struct backend_model *listed = backend_status_find(status, model);
	struct request_history sum = { 0 }, one;
	const struct replica_record *record;

	RECORD_EACH(record, status)
		if (listed != NULL ? backend_model_has_name(listed,
		    record->model) : model_name_same(record->model, model)) {
			one = join_sources(record, traits);
			add_history(&sum, &one);
		}
	return sum;
}

struct request_history
record_sum_history(const struct backend_status *status, unsigned int traits)
{
	if (status->records == NULL)
		return (struct request_history){ 0 };
	return join_records(status->records, traits);
}

const struct replica_record *
record_find(const struct backend_status *status, const char *model)
{
	return status->records == NULL ? NULL :
	    record_at(status, find_index(status->records, model));
}

const struct replica_record *
record_at(const struct backend_status *status, size_t index)
{
	return status->records != NULL && index < status->records->count ?
	    &status->records->list[index] : NULL;
}

const struct request_report *
record_ended_at(const struct backend_status *status, size_t index)
{
	return status->records != NULL && index < status->records->ended_count ?
	    &status->records->ended[index] : NULL;
}

const struct request_report *
record_running_at(const struct backend_status *status, size_t index)
{
	return status->records != NULL &&
	    index < status->records->running_count ?
	    &status->records->running[index] : NULL;
}

const struct request_report *
record_task_at(const struct backend_status *status, size_t index)
{
	const struct replica_records *records = status->records;

	return records != NULL && index < records->task_count ?
	    &records->tasks[index] : NULL;
}

bool
record_shows_progress(const struct backend_status *status)
{
	return status->records != NULL && status->records->shows_progress;
}

/* Return the loaded model whose requests have recently run the longest. */
static const char *
find_busiest_model(const struct backend_status *status)
{
	const struct replica_record *record;
	const char *busiest = NULL;
	double max = -1, work_s;

	for (size_t i = 0; i < status->model_count; i++) {
		if (status->models[i].state != DROVER_MODEL_STATE_LOADED)
			continue;
		record = record_find(status, status->models[i].name);
		work_s = record != NULL ? record->work_s : 0;
		if (work_s > max) {
			busiest = status->models[i].name;
			max = work_s;
		}
	}
	return busiest;
}

const char *
record_find_main_model(const struct backend_status *statuses, size_t count)
{
	const char *busiest, *model;
	double max, tokens;
	size_t i;

	busiest = NULL;
	max = -1;
	for (i = 0; i < count; i++) {
		model = find_busiest_model(&statuses[i]);
		tokens = statuses[i].rate[BACKEND_COUNT_TOKENS];
		if (isnan(tokens))
			tokens = 0;
		if (model != NULL && tokens > max) {
			busiest = model;
			max = tokens;
		}
	}
	return busiest;
}
