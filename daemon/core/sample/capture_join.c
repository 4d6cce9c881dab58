#include "core/sample/capture_join.h"

#include <math.h>
#include <stdlib.h>

#include "config/backend_kind.h"
#include "core/replicas/sources.h"
#include "lib/secret.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "serverlog/log_path.h"

/* A captured request waits this long for the log's account of it. */
#define HOLD_MS		4000
/* It is then kept, so that a late account is not counted again. */
#define KEEP_MS		10000
/* That account comes only at the end of a response that capture has lost. */
#define KEEP_LOST_MS	600000
/* An orphan's tokens are remembered this long; see direct_streams.c. */
#define ORPHAN_MS	60000
/* The times in a log can be this late, or this early. */
#define LATE_NS		(2 * NS_PER_S)
#define EARLY_NS	(250 * NS_PER_MS)
/* Both sources give a request this nearly the same duration. */
#define SLACK_MS	100
/* Ollama cuts longer durations to whole seconds. */
#define PRECISE_MS	60000
/* Ollama reports a shorter load even for a model that was loaded. */
#define LOAD_MIN_MS	1000
/* This bounds the requests that one is compared with, even in a flood. */
#define NEIGHBOURS_MAX	256
#define STATUS_NOT_FOUND	404
#define STATUS_LEFT		499

#define LIST_EACH(item, list)						\
	for (size_t item##_index = 0; item##_index < (list)->count &&	\
	    ((item) = &(list)->items[item##_index]) != NULL; item##_index++)

/* Return the requests around a time.  They are nearly in order. */
static struct joined_list
get_neighbours(const struct joined_list *ended, int64_t ns)
{
	size_t low = 0, high = ended->count, middle;

	if (ended->count <= NEIGHBOURS_MAX)
		return *ended;
	while (low < high) {
		middle = low + (high - low) / 2;
		if (ended->items[middle].report.ended_ns < ns)
			low = middle + 1;
		else
			high = middle;
	}
	low = MIN(low - MIN(low, NEIGHBOURS_MAX / 2),
	    ended->count - NEIGHBOURS_MAX);
	return (struct joined_list){ ended->items + low, NEIGHBOURS_MAX, 0 };
}

static struct joined_request *
append(struct joined_list *list, const struct request_report *report)
{
	struct joined_request *item = vec_append(&list->items, &list->count,
	    &list->capacity);

	if (item != NULL)
		item->report = *report;
	return item;
}

/* Remove a request, and return whether it has been listed as running. */
static bool
remove_id(struct joined_list *list, int64_t id)
{
	struct joined_request *item;
	bool was_listed = false;
	size_t left = 0;

	LIST_EACH(item, list)
		if (item->report.id != id)
			list->items[left++] = *item;
		else
			was_listed = item->was_listed;
	list->count = left;
	return was_listed;
}

void
capture_join_add_entry(struct capture_join *join,
    const struct capture_entry *entry)
{
	struct joined_request *item;
	bool was_listed;

	(void)remove_id(&join->announced, entry->record.id);
	if (entry->is_running) {
		if (join->announced.count < CAPTURE_RUNNING_MAX)
			(void)append(&join->announced, &entry->record);
		return;
	}
	was_listed = remove_id(&join->running, entry->record.id);
	if ((item = append(&join->ended, &entry->record)) != NULL)
		item->was_listed = was_listed;
	if (entry->record.result == REPORT_FAILED)
		join->failed_ns = entry->record.ended_ns;
}

static void
end_period(struct capture_join *join)
{
	/* Entries arrive in order, so a failure shows as much as a status. */
	if (join->is_live)
		join->periods[0].through_ns = MAX(join->periods[0].through_ns,
		    join->failed_ns);
	join->is_live = false;
}

void
capture_join_add_status(struct capture_join *join,
    const struct capture_status *status)
{
	struct joined_list previous = join->running;
	struct joined_request *item;

	/* The log may count a request that the reader has missed. */
	if (status->lost_ns > join->periods[0].since_ns)
		end_period(join);
	if (!join->is_live)
		memmove(join->periods + 1, join->periods,
		    sizeof(join->periods) - sizeof(join->periods[0]));
	join->is_live = true;
	join->since_ns = status->since_ns;
	join->periods[0] = (struct capture_period){
		MAX(status->since_ns, status->lost_ns), status->through_ns };
	LIST_EACH(item, &join->announced)
		item->was_listed = remove_id(&previous, item->report.id);
	join->running = join->announced;
	join->announced = previous;
	join->announced.count = 0;
}

void
capture_join_close(struct capture_join *join)
{
	const struct joined_request *item;

	LIST_EACH(item, &join->running)
		if (item->was_listed &&
		    join->orphans.count < CAPTURE_RUNNING_MAX)
			(void)append(&join->orphans, &item->report);
	end_period(join);
	join->running.count = join->announced.count = 0;
}

/* A client can send its key in the place of a model's name. */
static void
remove_secrets(struct request_report *report, bool is_listed)
{
	char text[MODEL_ID_BYTES];

	secret_remove(report->endpoint, sizeof(report->endpoint), NULL,
	    SECRET_MARK);
	if (is_listed)
		return;
	str_clip(text, sizeof(text), report->model);
	secret_remove(text, sizeof(text), NULL, SECRET_MARK);
	if (strstr(text, SECRET_MARK) == NULL)
		return;
	secret_remove_key(report->quotation, sizeof(report->quotation),
	    report->model);
	model_name_shorten(report->model, SECRET_MARK);
}

/* Use the server's spelling.  llama-server accepts any name, or none. */
static void
name_model(struct request_report *report, const struct backend_status *status)
{
	const struct backend_traits *traits = backend_traits(status->kind);
	const struct backend_model *listed = backend_status_find(status,
	    report->model);
	bool is_accepted = report->status / 100 == 2;
	/* The list can be older than a pull. */
	bool exists = is_accepted || (report->has_server_error &&
	    known_error_implies_model(report->error));

	if (listed == NULL && status->model_count == 1 &&
	    report->status != STATUS_NOT_FOUND && (traits->llama_api ||
	    (!traits->ollama_api && is_accepted)))
		listed = status->models;
	if (listed != NULL)
		model_name_shorten(report->model, listed->name);
	/* A server that has died may list nothing. */
	report->is_unlisted = listed == NULL && !exists &&
	    report->model[0] != '\0' && (report->status == STATUS_NOT_FOUND ||
	    record_find(status, report->model) == NULL);
	remove_secrets(report, listed != NULL ||
	    record_find(status, report->model) != NULL);
}

static int64_t
get_start_ns(const struct request_report *logged)
{
	return logged->started_ns != 0 ? logged->started_ns : logged->ended_ns -
	    llround(fmax(logged->duration_ms, 0) * NS_PER_MS);
}

static bool
may_be_same(const struct request_report *captured,
    const struct request_report *logged)
{
	return get_start_ns(logged) >= captured->started_ns - EARLY_NS &&
	    (logged->path[0] == '\0' ||
	    strcmp(logged->path, captured->path) == 0) &&
	    (logged->client[0] == '\0' ||
	    strcmp(logged->client, captured->client) == 0);
}

/* A task of llama-server has no status, and omits its wait for a slot. */
static bool
has_same_duration(const struct request_report *captured,
    const struct request_report *logged)
{
	return logged->status == 0 || fabs(captured->duration_ms -
	    logged->duration_ms) <= SLACK_MS +
	    (logged->duration_ms >= PRECISE_MS ? MS_PER_S : 0);
}

static void
take_figures(struct request_report *report, const struct request_report *logged)
{
	bool is_exact = !report->is_estimated && !isnan(report->output_tokens);

	/* The log can give a request the task of a concurrent one. */
	if (isnan(logged->prompt_tokens) || (is_exact ?
	    report->output_tokens != logged->output_tokens :
	    logged->is_concurrent))
		return;
	if (!is_exact) {
		report->prompt_tokens = logged->prompt_tokens;
		report->output_tokens = logged->output_tokens;
		report->is_estimated = false;
	}
	if (isnan(report->cached_tokens) &&
	    report->prompt_tokens == logged->prompt_tokens)
		report->cached_tokens = logged->cached_tokens;
	if (isnan(report->prompt_ms))
		report->prompt_ms = logged->prompt_ms;
	if (isnan(report->generation_ms))
		report->generation_ms = logged->generation_ms;
}

static void
take_error(struct request_report *report, const struct request_report *logged)
{
	if (!report_is_error(report) || logged->result != report->result)
		return;
	if (known_error_outranks(logged->error, report->error))
		report->error = logged->error;
	report->has_server_error |= logged->has_server_error;
	if (logged->is_truncated)
		return;
	report->sent_tokens = logged->sent_tokens;
	report->kept_tokens = logged->kept_tokens;
}

/* Add what only the log knows.  The result and the model remain the port's. */
static void
take_details(struct request_report *report, const struct request_report *logged)
{
	take_figures(report, logged);
	take_error(report, logged);
	report->wait_ms = logged->wait_ms;
	if (logged->status == STATUS_LEFT)
		report->load_ms = report->duration_ms;
	else if (!isnan(logged->load_ms))
		report->load_ms = logged->load_ms;
	if (!logged->is_truncated)
		return;
	report->is_truncated = true;
	report->sent_tokens = logged->sent_tokens;
	report->kept_tokens = logged->kept_tokens;
}

static double
get_distance_ms(const struct request_report *captured,
    const struct request_report *logged)
{
	/* A line's time is less precise than the duration in its text. */
	return fabs(captured->duration_ms - logged->duration_ms) +
	    (double)llabs(captured->ended_ns - logged->ended_ns) /
	    NS_PER_MS / 4;
}

/*
 * The start stands in for an end that the reader has missed.  A later error is
 * not joined, because it would then remain unreported.
 */
static bool
is_simultaneous(const struct request_report *captured,
    const struct request_report *logged)
{
	return llabs(captured->ended_ns - logged->ended_ns) <= LATE_NS ||
	    (captured->result == REPORT_UNKNOWN && !report_is_error(logged) &&
	    llabs(captured->started_ns - get_start_ns(logged)) <= LATE_NS);
}

/* Join a logged request with the captured one that is nearest to it, if any. */
static bool
match_ended(struct capture_join *join, const struct request_report *logged)
{
	struct joined_request *item, *best = NULL;
	const char *model = NULL;
	bool is_ambiguous = false;
	const struct joined_list near = get_neighbours(&join->ended,
	    logged->ended_ns);

	LIST_EACH(item, &near) {
		if (item->has_logged ||
		    !is_simultaneous(&item->report, logged) ||
		    !may_be_same(&item->report, logged))
			continue;
		if (best == NULL || get_distance_ms(&item->report, logged) <
		    get_distance_ms(&best->report, logged))
			best = item;
		if (!has_same_duration(&item->report, logged))
			continue;
		is_ambiguous |= model != NULL &&
		    !model_name_same(model, item->report.model);
		model = item->report.model;
	}
	if (best == NULL)
		return false;
	best->has_logged = true;
	best->report.task_id = logged->id;
	if (has_same_duration(&best->report, logged) && (!is_ambiguous ||
	    model_name_same(logged->model, best->report.model)))
		take_details(&best->report, logged);
	return true;
}

/* Check whether a reader must have seen a request that has no match. */
static bool
is_covered(const struct capture_join *join, const struct request_report *logged)
{
	const struct capture_period *period = join->periods;
	int64_t start_ns = get_start_ns(logged), end_ns = logged->ended_ns;
	int64_t cut_ns;

	/* The log shows the server's exit only at its next start. */
	if (logged->started_ns != 0 && start_ns <= join->failed_ns + LATE_NS)
		end_ns = start_ns;
	/* A reader ends with its server, but the log's times can be later. */
	cut_ns = logged->result != REPORT_SERVED &&
	    end_ns <= join->failed_ns + LATE_NS ?
	    MIN(end_ns, join->failed_ns) : end_ns;
	for (size_t i = 0; i < CAPTURE_PERIODS; i++, period++)
		if (start_ns >= period->since_ns + EARLY_NS &&
		    (i == 0 && join->is_live ? end_ns : cut_ns) <=
		    period->through_ns)
			return true;
	return false;
}

/*
 * Let the log continue a request whose reader has ended.  Its ID ensures that
 * its tokens are not counted again.
 */
static void
adopt_orphan(struct capture_join *join, struct request_report *logged,
    int64_t now_ms)
{
	struct joined_request *item, *best = NULL;
	int64_t start_ns = get_start_ns(logged);

	LIST_EACH(item, &join->orphans) {
		if (item->report.task_id != 0 &&
		    item->report.task_id == logged->id) {
			best = item;
			break;
		}
		if (item->report.task_id == 0 && !item->is_counted &&
		    may_be_same(&item->report, logged) &&
		    (start_ns <= item->report.started_ns + LATE_NS ||
		    start_ns <= item->report.advanced_ns) && (best == NULL ||
		    item->report.started_ns > best->report.started_ns))
			best = item;
	}
	if (best == NULL)
		return;
	best->seen_ms = now_ms;
	best->is_counted = true;
	logged->task_id = best->report.task_id = logged->id;
	logged->id = best->report.id;
}

/* Count the log's requests that no reader has reported, or will report. */
static void
report_logged(struct capture_join *join, const struct capture_join_input *input)
{
	const struct server_log *log = input->log;
	struct joined_request *item;
	size_t left = 0;

	for (size_t i = 0; i < log->count; i++)
		if (log->records[i].kind == REPORT_OF_REQUEST)
			(void)append(&join->logged, &log->records[i]);
	LIST_EACH(item, &join->logged) {
		if (match_ended(join, &item->report) ||
		    is_covered(join, &item->report))
			continue;
		if (join->is_live &&
		    item->report.ended_ns > join->periods[0].through_ns) {
			join->logged.items[left++] = *item;
			continue;
		}
		adopt_orphan(join, &item->report, input->records->now_ms);
		sources_add_logged(input->records, input->status,
		    input->listener, &item->report);
	}
	join->logged.count = left;
}

static bool
overlaps(const struct joined_list *list, const struct request_report *report,
    int64_t after_ns)
{
	const struct joined_request *item;

	LIST_EACH(item, list)
		if (item->report.id != report->id &&
		    item->report.started_ns < report->ended_ns &&
		    item->report.ended_ns > after_ns &&
		    item->report.result != REPORT_CLIENT_ERROR)
			return true;
	return false;
}

/* Derive the figures that neither the response nor the log has stated. */
static void
complete_request(const struct capture_join *join, struct joined_request *item)
{
	struct request_report *report = &item->report;
	const struct joined_list near = get_neighbours(&join->ended,
	    report->ended_ns);

	report->is_concurrent = overlaps(&join->running, report, 0) ||
	    overlaps(&near, report, report->started_ns);
	if (report->result == REPORT_CANCELLED && report->status == 0)
		report->status = STATUS_LEFT;
	if (report->is_wrong_path && report->error == NULL)
		report->error = known_error_find("unknown_endpoint");
	if (isnan(report->generation_ms) && report->is_streamed &&
	    report->duration_ms > report->first_token_ms)
		report->generation_ms = report->duration_ms -
		    report->first_token_ms;
	if (isnan(report->wait_ms) && report->is_concurrent &&
	    report->prompt_ms >= 0 && report->generation_ms >= 0)
		report->wait_ms = fmax(report->duration_ms - report->prompt_ms -
		    report->generation_ms - fmax(report->load_ms, 0), 0);
}

/* Only Ollama's log adds anything to a successful response. */
static bool
awaits_log(const struct joined_request *item,
    const struct capture_join_input *input)
{
	const struct request_report *report = &item->report;

	if (item->has_logged || input->log->state != SERVER_LOG_FOLLOWED ||
	    input->records->now_ms - item->seen_ms >= HOLD_MS ||
	    report->status == STATUS_NOT_FOUND || report->is_wrong_path)
		return false;
	return backend_traits(input->status->kind)->ollama_api ?
	    log_path_find(report->path) != NULL :
	    report->result != REPORT_SERVED;
}

static void
prepare_ended(struct capture_join *join, const struct capture_join_input *input)
{
	struct joined_request *item;

	LIST_EACH(item, &join->ended) {
		if (item->seen_ms != 0)
			continue;
		item->seen_ms = input->records->now_ms;
		name_model(&item->report, input->status);
		if (item->report.load_ms < LOAD_MIN_MS)
			item->report.load_ms = 0;
	}
}

static bool
is_kept(const struct joined_request *item, size_t older, int64_t now_ms)
{
	bool is_lost = item->report.result == REPORT_UNKNOWN &&
	    !item->has_logged && older < NEIGHBOURS_MAX;

	return !item->is_counted ||
	    now_ms - item->seen_ms < (is_lost ? KEEP_LOST_MS : KEEP_MS);
}

/* The order is kept, because a success ends the failures before it. */
static void
report_ended(struct capture_join *join, const struct capture_join_input *input)
{
	struct joined_request *item;
	bool is_held = false;
	size_t left = 0;

	LIST_EACH(item, &join->ended) {
		if (item->is_counted)
			continue;
		is_held |= awaits_log(item, input);
		if (is_held) {
			/* The request must not vanish from the screens. */
			if (item->was_listed)
				sources_add_captured_running(input->records,
				    &item->report);
			continue;
		}
		item->is_counted = true;
		complete_request(join, item);
		sources_add_captured(input->records, &item->report);
	}
	LIST_EACH(item, &join->ended)
		if (is_kept(item, left, input->records->now_ms))
			join->ended.items[left++] = *item;
	join->ended.count = left;
}

static bool
may_run(const struct request_report *captured,
    const struct request_report *task)
{
	return may_be_same(captured, task) && !captured->is_unlisted &&
	    (task->model[0] == '\0' ||
	    model_name_same(task->model, captured->model));
}

/* Return the only request that can have a task, and no other one, or NULL. */
static struct request_report *
find_owner(struct capture_join *join, const struct server_log *log,
    const struct request_report *task)
{
	struct request_report *owner = NULL, *writer = NULL;
	struct joined_request *item;
	size_t owners = 0, writers = 0, tasks = 0;

	LIST_EACH(item, &join->running) {
		if (!may_run(&item->report, task))
			continue;
		owners++;
		owner = &item->report;
		if (!isnan(owner->first_token_ms) && writers++ == 0)
			writer = owner;
	}
	/* The other requests are waiting behind one that has output. */
	if (owners > 1)
		owner = writers == 1 ? writer : NULL;
	for (size_t i = 0; owner != NULL && i < log->running_count; i++)
		tasks += may_run(owner, &log->running[i]);
	return tasks == 1 ? owner : NULL;
}

static void
take_progress(struct request_report *report, const struct request_report *task)
{
	if (!isnan(task->prompt_tokens))
		report->prompt_tokens = task->prompt_tokens;
	report->cached_tokens = task->cached_tokens;
	report->read_tokens = task->read_tokens;
	report->read_share = task->read_share;
	report->context_tokens = task->context_tokens;
	if (!isnan(report->first_token_ms))
		return;
	report->advanced_ns = task->advanced_ns;
	report->output_tokens = task->output_tokens;
	report->generation_ms = task->generation_ms;
	report->speed = task->speed;
}

/*
 * The log's tasks are always reported, because only they show what the engine
 * has begun.  A captured request may be waiting for a slot or a load.
 */
static void
report_running(struct capture_join *join,
    const struct capture_join_input *input)
{
	const struct server_log *log = input->log;
	struct request_report task, *owner;
	struct joined_request *item;

	LIST_EACH(item, &join->running)
		name_model(&item->report, input->status);
	for (size_t i = 0; i < log->running_count; i++) {
		task = log->running[i];
		adopt_orphan(join, &task, input->records->now_ms);
		owner = task.task_id == 0 ? find_owner(join, log, &task) : NULL;
		if (owner != NULL) {
			take_progress(owner, &task);
			model_name_shorten(task.model, owner->model);
		}
		task.is_duplicate = owner != NULL || (join->is_live &&
		    task.task_id == 0 &&
		    task.started_ns >= join->since_ns - EARLY_NS);
		sources_add_logged_running(input->records, &task, 1, false);
	}
	sources_add_logged_running(input->records, NULL, 0,
	    log->has_progress && log->state == SERVER_LOG_FOLLOWED);
	LIST_EACH(item, &join->running) {
		item->was_listed = true;
		sources_add_captured_running(input->records, &item->report);
	}
}

static void
forget_old(struct capture_join *join, const struct replica_records *records)
{
	struct joined_request *item;
	size_t left = 0;

	LIST_EACH(item, &join->orphans) {
		if (item->seen_ms == 0)
			item->seen_ms = records->now_ms;
		if (records->now_ms - item->seen_ms < ORPHAN_MS)
			join->orphans.items[left++] = *item;
	}
	join->orphans.count = left;
	/* The clock has been set back, so new requests would seem covered. */
	for (size_t i = 0; i < CAPTURE_PERIODS; i++)
		if (join->periods[i].through_ns > records->now_ns + LATE_NS)
			join->periods[i] = (struct capture_period){ 0 };
}

void
capture_join_report(struct capture_join *join,
    const struct capture_join_input *input)
{
	forget_old(join, input->records);
	prepare_ended(join, input);
	report_logged(join, input);
	report_ended(join, input);
	report_running(join, input);
}

struct capture_period
capture_join_get_counted(const struct capture_join *join)
{
	struct capture_period period = join->periods[0];
	const struct joined_request *item;

	LIST_EACH(item, &join->ended)
		if (!item->is_counted)
			period.through_ns = MIN(period.through_ns,
			    item->report.ended_ns - NS_PER_MS);
	return period;
}

void
capture_join_free(struct capture_join *join)
{
	free(join->announced.items);
	free(join->running.items);
	free(join->ended.items);
	free(join->orphans.items);
	free(join->logged.items);
}
