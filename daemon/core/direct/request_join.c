#include "core/direct/request_join.h"

#include <math.h>
#include <stdlib.h>

#include "config/backend_kind.h"
#include "core/replicas/sources.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "protocol/answer.h"
#include "serverlog/log_path.h"

#define LATE_NS		(LOG_LATE_MS * NS_PER_MS)
/* A request from the port, and one from the log, waits at most this long. */
#define PORT_HOLD_MS	4000
#define LOG_HOLD_MS	15000
/* An ended request stays listed as running this long while its task is due. */
#define LISTED_MS	1500
/* A reported item is kept this long, because a late task can be its own. */
#define KEEP_MS		12000
/* The log is taken to be late for this long after a sign, and after proof. */
#define UNEVEN_MS	7000
#define PROVEN_MS	60000
/* Under load, no pair can prove it, but so many signs at once do. */
#define SIGNS_MAX	12
/* This bounds the work of a tick.  Beyond it, nothing waits. */
#define ITEMS_MAX	2048
/* A record waits for a new list of models until the first tick after this. */
#define UNNAMED_MS	1500
/* The exit of a runner is seen this close to the end of its request. */
#define EXIT_LAG_NS	(3 * NS_PER_S)
/* It is known to be a death within this time; see deaths.h. */
#define VERDICT_NS	(7 * NS_PER_S)
/* Ollama rejects invalid options sooner than it can fail a load. */
#define FAILED_LOAD_MS	100
/* A slot passes from one task to the next within this time. */
#define HANDOVER_NS	(JOIN_SLACK_NS / 2)
#define STATUS_LEFT	499

static struct pair_item *
add_item(struct request_join *join, const struct join_input *input,
    const struct log_entry *entry)
{
	struct pairing *ended = &join->ended;
	struct pair_item *item = vec_append(&ended->items, &ended->count,
	    &ended->capacity);

	if (item != NULL)
		*item = (struct pair_item){ .entry = *entry,
			.read_ms = input->records->now_ms,
			.probes = input->status->value[BACKEND_METRIC_probes] };
	return item;
}

static void
add_captured(struct request_join *join, const struct join_input *input,
    const struct request_report *captured)
{
	const struct request_report *running = running_join_find(join,
	    captured->id);
	struct pair_item *item = add_item(join, input,
	    &(struct log_entry){ .record = *captured });
	struct request_report *report;

	if (item == NULL)
		return;
	report = &item->entry.record;
	report->is_read = true;
	port_requests_name(report, input->status);
	pairing_set_weights(item, input->status);
	if (report->load_ms < ANSWER_LOAD_MIN_MS)
		report->load_ms = 0;
	item->needs_partner = report->result == REPORT_SERVED &&
	    !report->is_estimated && report->output_tokens > 0;
	item->is_excluded = report->is_wrong_path || report->is_unlisted;
	if (running == NULL)
		return;
	item->was_listed = true;
	report->task_id = running->task_id;
	report->is_concurrent = running->is_concurrent;
	if (running->progress.phase == REPORT_LOADING &&
	    report->result == REPORT_CANCELLED)
		report->load_ms = report->duration_ms;
}

static void
add_logged(struct request_join *join, const struct join_input *input)
{
	const struct log_watch *log = input->log;
	const struct log_entry *entry = log->entries;
	struct request_report *pull;
	struct pair_item *item;

	for (size_t i = 0; i < log->ready; i++, entry++) {
		if (entry->record.kind == REPORT_OF_PULL) {
			if (!entry->is_marked && (pull = vec_append(
			    &join->pulls.items, &join->pulls.count,
			    &join->pulls.capacity)) != NULL)
				*pull = entry->record;
			continue;
		}
		if ((item = add_item(join, input, entry)) == NULL)
			return;
		item->before = i > 0 ? entry[-1].position : log->before;
		/* A sum of inputs that was split can have several requests. */
		item->needs_partner = pair_is_task(item) &&
		    !(entry->record.path[0] != '\0' &&
		    entry->record.is_estimated);
		if (entry->is_marked && !pair_is_task(item)) {
			join->marked++;
			join->marked_errors += entry->record.has_server_error ||
			    entry->record.result == REPORT_CLIENT_ERROR ||
			    entry->record.status > 502;
		}
	}
}

void
request_join_add_routed(struct request_join *join, const char *id,
    const struct request_report *task)
{
	struct routed_task *routed = vec_append(&join->routed,
	    &join->routed_count, &join->routed_capacity);

	if (routed == NULL)
		return;
	str_set(routed->id, sizeof(routed->id), id);
	routed->task = *task;
}

static enum port_coverage
get_coverage(const struct pair_item *item, const struct join_input *input)
{
	const struct request_report *report = &item->entry.record;

	/* A reader ends with its server, but the log's times can be later. */
	return port_requests_cover(input->port, pairing_get_start_ns(report),
	    pair_is_task(item) && report->result != REPORT_SERVED ? LATE_NS :
	    item->is_unseen ? 0 : JOIN_SLACK_NS);
}

static bool
started_near(const struct request_report *captured, int64_t start_ns)
{
	return captured->is_read &&
	    llabs(captured->started_ns - start_ns) <= JOIN_SLACK_NS;
}

/*
 * A line that starts just after a reader's last status may be of a request that
 * it has seen.  If it has reported none at that time, it may have stalled.
 */
static bool
is_unseen(const struct request_join *join, const struct pair_item *item,
    const struct port_requests *port)
{
	int64_t start_ns = pairing_get_start_ns(&item->entry.record);
	int64_t after_ns = start_ns - port->periods[0].through_ns;
	const struct pair_item *each;

	if (!item->is_unseen && (pair_is_task(item) || !port->is_live ||
	    after_ns <= 0 || after_ns > JOIN_SLACK_NS))
		return false;
	PAIRING_EACH(each, &join->ended)
		if (started_near(&each->entry.record, start_ns))
			return false;
	PAIRING_EACH(each, &join->running)
		if (started_near(&each->entry.record, start_ns))
			return false;
	return true;
}

/* Without tasks, only the line of a request shows that its prompt was cut. */
static void
keep_truncation(struct pair_item *item)
{
	const struct request_report line = item->entry.record;
	struct request_report *task = &item->entry.record;

	*task = log_wire_empty_record();
	task->kind = REPORT_OF_TASK;
	task->result = REPORT_UNKNOWN;
	task->started_ns = pairing_get_start_ns(&line);
	task->advanced_ns = task->ended_ns = line.ended_ns;
	task->is_truncated = item->needs_partner = true;
	task->sent_tokens = line.sent_tokens;
	task->kept_tokens = line.kept_tokens;
}

static bool
is_fresh(const struct pair_item *item, const struct join_input *input)
{
	return input->status->state == DROVER_BACKEND_STATE_UP &&
	    input->status->value[BACKEND_METRIC_probes] > item->probes;
}

static const char *
find_model(const struct pair_item *item, const struct join_input *input)
{
	return log_model_find(&input->log->models, input->status, &item->entry,
	    is_fresh(item, input));
}

/* While a port is read, the access lines of its requests are ignored. */
static void
prepare_logged(struct pair_item *item, const struct join_input *input)
{
	struct request_report *report = &item->entry.record;
	enum port_coverage coverage = get_coverage(item, input);

	if (pair_is_task(item)) {
		if (report->model[0] == '\0')
			model_name_shorten(report->model,
			    find_model(item, input));
		pairing_set_weights(item, input->status);
		return;
	}
	if (item->entry.is_marked)
		return;
	if (coverage == PORT_COVERED && report->is_truncated) {
		keep_truncation(item);
		item->is_excluded = false;
		return;
	}
	item->is_excluded = coverage != PORT_UNCOVERED;
	item->is_done = coverage == PORT_COVERED;
	input->port->is_behind |= coverage == PORT_UNDECIDED;
	item->has_exit |= input->exited_ns > report->ended_ns - NS_PER_S &&
	    input->exited_ns < report->ended_ns + EXIT_LAG_NS &&
	    (input->exited_model[0] == '\0' || item->entry.blob == 0 ||
	    model_name_same(input->exited_model, find_model(item, input)));
}

static int64_t
get_horizon_ns(const struct join_input *input)
{
	return input->log != NULL ? input->log->horizon_ns : INT64_MAX;
}

/* An item's partner may be yet to come, or may have been forgotten. */
static void
settle(struct request_join *join, int64_t slack_ns, int64_t horizon_ns)
{
	const struct request_report *report;
	struct pair_item *item;

	join->ended.slack_ns = slack_ns;
	PAIRING_EACH(item, &join->ended) {
		report = &item->entry.record;
		item->is_settled = report->ended_ns + slack_ns < horizon_ns &&
		    (pair_is_task(item) ? report->advanced_ns :
		    report->ended_ns) - slack_ns > join->forgotten_ns;
	}
}

/*
 * One of the log's outputs can be late, which would shift every pair.  That
 * leaves requests or tasks over, and so the slack is widened for a while.
 */
static void
choose_slack(struct request_join *join, const struct join_input *input)
{
	struct pairing *ended = &join->ended;
	int64_t now_ms = input->records->now_ms;
	const struct pair_item *item;
	size_t signs = 0;

	settle(join, JOIN_SLACK_NS, get_horizon_ns(input));
	PAIRING_EACH(item, ended)
		signs += signs < SIGNS_MAX && now_ms >= join->late_ms &&
		    item->is_settled && !item->is_excluded &&
		    input->log->log.has_tokens &&
		    (!item->is_done || now_ms - item->read_ms < UNEVEN_MS) &&
		    pairing_survey(ended, item).is_uneven;
	if (signs == SIGNS_MAX)
		join->late_ms = now_ms + PROVEN_MS;
	if (signs > 0 || now_ms < join->late_ms)
		settle(join, LATE_NS, get_horizon_ns(input));
}

static void
pair_ended(struct request_join *join, const struct join_input *input)
{
	struct pairing *ended = &join->ended;
	struct pair_item *item, *task;

	PAIRING_EACH(item, ended) {
		if (item->is_done || item->is_paired ||
		    item->entry.record.is_read)
			continue;
		item->is_unseen = is_unseen(join, item, input->port);
		prepare_logged(item, input);
	}
	choose_slack(join, input);
	pairing_solve(ended);
	PAIRING_EACH(item, ended) {
		if ((task = item->partner) == NULL || pair_is_task(item))
			continue;
		item->partner = task->partner = NULL;
		if (task->entry.record.result == REPORT_SERVED &&
		    task->entry.record.path[0] == '\0' &&
		    item->entry.record.result == REPORT_SERVED &&
		    llabs(task->entry.record.ended_ns -
		    item->entry.record.ended_ns) > 3 * JOIN_SLACK_NS / 2)
			join->late_ms = input->records->now_ms + PROVEN_MS;
		if (item->entry.is_marked)
			request_join_add_routed(join, "", &task->entry.record);
		/* A late task still counts, for the request's client. */
		if (item->is_done || item->entry.is_marked) {
			task->is_done |= item->entry.is_marked ||
			    item->entry.record.is_read;
			task->is_paired = true;
			task->entry.is_marked = false;
			str_set(task->entry.record.client, LOG_CLIENT_BYTES,
			    item->entry.record.client);
			continue;
		}
		request_result_adopt(item, task);
		if (task < item)
			item->before = task->before;
		item->is_paired = task->is_paired = task->is_done = true;
	}
}

/* Check whether a task or a request that fits the item can still arrive. */
static bool
awaits_partner(const struct pairing *ended, const struct pair_item *item,
    const struct join_input *input)
{
	return !item->is_paired && get_horizon_ns(input) <=
	    item->entry.record.ended_ns + MAX(LATE_NS, 2 * ended->slack_ns);
}

/* Derive the figures that neither the response nor a task has stated. */
static void
report_captured(struct request_join *join, const struct join_input *input,
    struct pair_item *item)
{
	struct request_report *report = &item->entry.record;
	const struct request_report *other;
	const struct pair_item *each;

	PAIRING_EACH(each, &join->ended) {
		other = &each->entry.record;
		report->is_concurrent |= each != item && other->is_read &&
		    other->result != REPORT_CLIENT_ERROR &&
		    other->started_ns < report->ended_ns &&
		    other->ended_ns > report->started_ns;
	}
	for (size_t i = 0; i < input->port->running.count; i++)
		report->is_concurrent |=
		    input->port->running.items[i].started_ns < report->ended_ns;
	if (report->result == REPORT_CANCELLED && report->status == 0)
		report->status = STATUS_LEFT;
	if (report->is_wrong_path && report->error == NULL)
		report->error = known_error_find("unknown_endpoint");
	if (isnan(report->generation_ms) && report->is_streamed &&
	    report->duration_ms > report->first_token_ms)
		report->generation_ms = report->duration_ms -
		    report->first_token_ms;
	if (report->prompt_ms >= 0 && report->generation_ms >= 0)
		report->wait_ms = !report->is_concurrent ? 0 :
		    fmax(report->duration_ms - report->prompt_ms -
		    report->generation_ms - fmax(report->load_ms, 0), 0);
	if (!item->is_paired)
		report->task_id = 0;
	sources_add_captured(input->records, report);
}

/* Only Ollama's log adds anything to a response that has its figures. */
static bool
awaits_task(const struct pairing *ended, const struct pair_item *item,
    const struct join_input *input)
{
	const struct request_report *report = &item->entry.record;

	if (input->log == NULL || !input->is_followed || item->is_excluded ||
	    input->records->now_ms - item->read_ms >= PORT_HOLD_MS ||
	    (!input->log->is_ollama && report->result == REPORT_SERVED &&
	    !report->is_estimated))
		return false;
	if (!input->log->log.has_tokens)
		return input->log->is_ollama && get_horizon_ns(input) <=
		    report->ended_ns + 2 * ended->slack_ns;
	return awaits_partner(ended, item, input);
}

/* Ask for a new list of models.  Returns true while it is awaited. */
static bool
awaits_models(struct request_join *join, const struct join_input *input,
    struct pair_item *item)
{
	if (item->asked_ms == 0) {
		item->asked_ms = input->records->now_ms;
		join->wants_models = true;
	}
	return input->log->is_up && !is_fresh(item, input) &&
	    input->records->now_ms - item->asked_ms < UNNAMED_MS;
}

/*
 * Ollama logs status 500 for a cancellation only if the request has reached a
 * runner, so that status without a runner is a failure.  A canary cannot
 * confirm it, because no model is loaded.  Infer it only if the log lacks the
 * standard error, which would show the failed load.
 */
static bool
lacks_runner(const struct log_watch *log, const struct log_entry *entry)
{
	const struct request_report *record = &entry->record;

	return log->log.missing[0] != '\0' && record->status == 500 &&
	    record->result == REPORT_UNKNOWN && !entry->has_run &&
	    entry->loading_ms == 0 && record->duration_ms >= FAILED_LOAD_MS &&
	    log->models.was_listed && log->models.loaded_ms <
	    record->ended_ns / NS_PER_MS - (int64_t)record->duration_ms -
	    BACKEND_REST_MS;
}

/*
 * Check whether a request ended because its runner died.  The list of models
 * must be fresh: Ollama goes on listing the model of a runner that has died,
 * but not that of a runner that it has stopped after the response.
 */
static bool
has_runner_died(const struct join_input *input,
    const struct request_report *record)
{
	const char *model = record->model;

	if (llabs(input->died_ns - record->ended_ns) > EXIT_LAG_NS)
		return false;
	if (model[0] == '\0')
		model = input->dead_model;
	else if (input->dead_model[0] != '\0' &&
	    !model_name_identical(model, input->dead_model))
		return false;
	return backend_status_serves(input->status, model);
}

/* A request of a group may have no task, unless only one model can have run. */
static void
name_request(struct pair_item *item, const struct pair_survey *survey,
    const struct join_input *input)
{
	struct request_report *report = &item->entry.record;
	const char *model = find_model(item, input);

	if (survey->has_partner)
		model = survey->model;
	else if (survey->count > 0 && !log_path_embeds(report->path) &&
	    !model_name_identical(model, survey->model))
		model = "";
	if (report->model[0] == '\0')
		model_name_shorten(report->model, model);
}

/* Returns false if the request must wait, so it is judged on a copy. */
static bool
report_request(struct request_join *join, const struct join_input *input,
    struct pair_item *original, bool may_wait)
{
	struct pair_item item = *original;
	struct request_report *report = &item.entry.record;
	struct pair_survey survey = { .count = 0 };
	int64_t slack_ns = join->ended.slack_ns;
	bool is_fresh_list = is_fresh(&item, input);

	if (!item.is_paired) {
		survey = pairing_survey(&join->ended, original);
		if (may_wait && !survey.has_partner &&
		    awaits_partner(&join->ended, &item, input))
			return false;
		if (!request_result_deduce(&item, &survey, input->log,
		    !survey.has_partner && report->status / 100 != 4 &&
		    report->result != REPORT_CANCELLED &&
		    log_running_doubt(&input->log->running,
		    pairing_get_start_ns(report) - slack_ns +
		    (int64_t)fmax(report->load_ms, 0) * NS_PER_MS,
		    report->ended_ns + slack_ns)))
			return true;
	}
	name_request(&item, &survey, input);
	if (is_fresh_list && (lacks_runner(input->log, &item.entry) ||
	    (item.is_cut && has_runner_died(input, report)))) {
		report->result = REPORT_FAILED;
		report->has_server_error = true;
		if (item.is_cut)
			report->error = known_error_find("runner_exited");
	} else if (may_wait && item.is_cut && input->log->status.launched_ms *
	    NS_PER_MS < report->ended_ns - slack_ns) {
		if (awaits_models(join, input, original) || llabs(
		    input->records->now_ns - report->ended_ns) < VERDICT_NS)
			return false;
	} else if (may_wait && report->model[0] == '\0' &&
	    (item.entry.blob != 0 || item.entry.name != 0 ||
	    (item.entry.has_run && input->status->model_count <= 1) ||
	    /* Only a new list shows whether the model has just been removed. */
	    (report->status == 404 && report->error == NULL) ||
	    lacks_runner(input->log, &item.entry)) &&
	    awaits_models(join, input, original)) {
		return false;
	}
	sources_add_logged(input->records, input->status, input->listener,
	    report);
	return true;
}

/* llama-server logs no arrivals, and gives a waiting request a slot at once. */
static bool
may_have_waited(const struct request_join *join, const struct pair_item *task)
{
	int64_t started_ns = task->entry.record.started_ns;
	const struct pair_item *item;

	PAIRING_EACH(item, &join->ended)
		if (item != task && pair_is_task(item) && llabs(
		    item->entry.record.ended_ns - started_ns) < HANDOVER_NS)
			return true;
	/* The predecessor of a long task has been forgotten. */
	return join->forgotten_ns > started_ns - HANDOVER_NS;
}

/* Returns false if the task must wait. */
static bool
report_task(struct request_join *join, const struct join_input *input,
    struct pair_item *item, bool may_wait)
{
	struct request_report task = item->entry.record;
	struct pair_survey survey = { .count = item->is_paired,
		.client = item->entry.record.client };
	bool is_ollama = input->log->is_ollama;

	if (may_wait && is_ollama && awaits_partner(&join->ended, item, input))
		return false;
	if (!item->is_paired)
		survey = pairing_survey(&join->ended, item);
	if (survey.has_metered || (survey.count == 0 &&
	    (item->entry.is_marked ||
	    get_coverage(item, input) != PORT_UNCOVERED)))
		return true;
	/* A poll shows whether the server's exit has cut off the request. */
	if (may_wait && ((task.model[0] == '\0' && (item->entry.blob != 0 ||
	    item->entry.name != 0 || input->status->model_count <= 1)) ||
	    (survey.count == 0 && task.result != REPORT_SERVED)) && is_ollama &&
	    awaits_models(join, input, item))
		return false;
	if (is_ollama && (survey.count > 0 || task.result == REPORT_SERVED ||
	    !(item->entry.is_cut_off ||
	    input->log->exited_ns > task.started_ns))) {
		str_set(task.client, sizeof(task.client), survey.client);
		sources_add_task(input->records, &task);
		return true;
	}
	/* The task stands for a request that has no line. */
	task.kind = REPORT_OF_REQUEST;
	task.task_id = task.id;
	if (is_ollama)
		task.result = REPORT_FAILED;
	else if (task.result == REPORT_STOPPED)
		task.result = REPORT_CANCELLED;
	if (!is_ollama) {
		task.has_server_error &= task.error != NULL;
		task.started_ns = 0;
		if (may_have_waited(join, item))
			task.reason = "the times omit any wait for a slot";
	}
	sources_add_logged(input->records, input->status, input->listener,
	    &task);
	return true;
}

/* Each source keeps its order, because a success ends earlier failures. */
static void
report_ended(struct request_join *join, const struct join_input *input)
{
	bool is_port_held = false, is_log_held = false, may_wait;
	struct pair_item *item;

	PAIRING_EACH(item, &join->ended) {
		if (item->is_done)
			continue;
		may_wait = join->ended.items + join->ended.count - item <
		    ITEMS_MAX / 2 &&
		    input->records->now_ms - item->read_ms < LOG_HOLD_MS;
		if (item->entry.record.is_read) {
			is_port_held |= may_wait &&
			    awaits_task(&join->ended, item, input);
			if (!is_port_held)
				report_captured(join, input, item);
			else if (item->was_listed && input->records->now_ms -
			    item->read_ms < LISTED_MS)
				sources_add_captured_held(input->records,
				    &item->entry.record);
			item->is_done = !is_port_held;
		} else if (input->log == NULL ||
		    (item->entry.is_marked && !pair_is_task(item))) {
			item->is_done = true;
		} else if (!item->is_paired &&
		    get_coverage(item, input) == PORT_UNDECIDED) {
			item->is_done = join->ended.count >= ITEMS_MAX;
		} else if (!is_log_held) {
			item->is_done = pair_is_task(item) ?
			    report_task(join, input, item, may_wait) :
			    report_request(join, input, item, may_wait);
			is_log_held = !item->is_done;
		}
	}
}

static void
forget_old(struct request_join *join, const struct replica_records *records)
{
	struct pairing *ended = &join->ended;
	struct pair_item *item;
	size_t left = 0;

	/* The clock has been set back. */
	if (join->forgotten_ns > records->now_ns)
		join->forgotten_ns = 0;
	PAIRING_EACH(item, ended)
		if (!item->is_done || (records->now_ms - item->read_ms <
		    KEEP_MS && (!item->is_excluded ||
		    item->entry.record.is_read) &&
		    ended->items + ended->count - item < ITEMS_MAX))
			ended->items[left++] = *item;
		else if (!item->is_excluded)
			join->forgotten_ns = MAX(join->forgotten_ns,
			    item->entry.record.ended_ns);
	ended->count = left;
}

void
request_join_update(struct request_join *join, const struct join_input *input)
{
	struct port_requests *port = input->port;

	join->marked = join->marked_errors = 0;
	join->pulls.count = join->routed_count = 0;
	join->wants_models = input->log != NULL &&
	    input->log->running.wants_models;
	port->is_behind = false;
	port_requests_check_clock(port, input->records->now_ns);
	forget_old(join, input->records);
	for (size_t i = 0; i < port->ended.count; i++)
		add_captured(join, input, &port->ended.items[i]);
	port->ended.count = 0;
	if (input->log != NULL) {
		add_logged(join, input);
		pair_ended(join, input);
	}
	report_ended(join, input);
	running_join_update(join, input);
}

const struct log_position *
request_join_get_position(const struct request_join *join,
    const struct log_watch *log)
{
	const struct pair_item *item;

	PAIRING_EACH(item, &join->ended)
		if (!item->is_done && !item->entry.record.is_read)
			return &item->before;
	return &log->position;
}

struct capture_period
request_join_get_counted(const struct request_join *join,
    const struct port_requests *port)
{
	struct capture_period period = port->periods[0];
	const struct request_report *report;
	const struct pair_item *item;

	PAIRING_EACH(item, &join->ended)
		if (!item->is_done && item->entry.record.is_read)
			period.through_ns = MIN(period.through_ns,
			    item->entry.record.started_ns - 2 * JOIN_SLACK_NS);
	/* The next droverd must count these from the log. */
	for (size_t i = 0; i < port->running.count + port->ended.count; i++) {
		report = i < port->running.count ? &port->running.items[i] :
		    &port->ended.items[i - port->running.count];
		period.through_ns = MIN(period.through_ns,
		    report->started_ns - 2 * JOIN_SLACK_NS);
	}
	return period;
}

void
request_join_free(struct request_join *join)
{
	free(join->pulls.items);
	free(join->routed);
	free(join->ended.items);
	free(join->running.items);
}
