/* Gives each running request its task's progress, and its phase. */
#include "core/direct/request_join.h"

#include <math.h>
#include <stdlib.h>

#include "collect/ollama_slots.h"
#include "config/backend_kind.h"
#include "core/replicas/sources.h"
#include "lib/hash.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "serverlog/log_path.h"

/* Every source lists a new request or task within this time. */
#define LISTED_NS	(1500 * NS_PER_MS)

static const struct pair_item *
find_request(const struct pairing *running, int64_t id)
{
	const struct pair_item *item;

	PAIRING_EACH(item, running)
		if (!pair_is_task(item) && item->entry.record.id == id)
			return item;
	return NULL;
}

const struct request_report *
running_join_find(const struct request_join *join, int64_t id)
{
	const struct pair_item *item = find_request(&join->running, id);

	return item != NULL ? &item->entry.record : NULL;
}

static struct pair_item *
add_item(struct pairing *running, const struct log_entry *entry)
{
	struct pair_item *item = vec_append(&running->items, &running->count,
	    &running->capacity);

	if (item != NULL) {
		item->entry = *entry;
		item->entry.record.stage = REQUEST_STARTED;
	}
	return item;
}

/* A pair lasts as long as its task, although others may fit by then. */
static void
add_request(struct pairing *running, const struct pairing *previous,
    const struct log_entry *entry, int64_t now_ns)
{
	const struct pair_item *before = find_request(previous,
	    entry->record.id);
	struct pair_item *item = add_item(running, entry), *task;

	if (item == NULL)
		return;
	/* A request with output has a task, which is listed a little later. */
	item->needs_partner = item->is_settled = (double)(now_ns - LISTED_NS -
	    entry->record.started_ns) / NS_PER_MS >
	    entry->record.first_token_ms;
	/* The router can still list a request after its task has ended. */
	item->is_taskless = before == NULL || before->is_taskless ||
	    entry->record.is_read;
	if (before == NULL)
		return;
	item->entry.record.is_concurrent = before->entry.record.is_concurrent;
	PAIRING_EACH(task, running)
		if (pair_is_task(task) &&
		    task->entry.record.id == before->entry.record.task_id) {
			item->entry.record.task_id = task->entry.record.id;
			item->is_excluded = task->is_excluded = true;
		}
}

static struct log_entry
describe_routed(const struct drover_request_row *row)
{
	struct log_entry entry = { log_wire_empty_record(), .is_marked = true };

	entry.record.id = (int64_t)hash_string(HASH_START, row->id);
	entry.record.started_ns = row->given;
	if (row->early && row->tokens > 0)
		entry.record.first_token_ms = row->ttft;
	model_name_shorten(entry.record.model, row->model);
	return entry;
}

static void
list_items(struct pairing *running, const struct pairing *previous,
    const struct join_input *input)
{
	const struct port_requests *port = input->port;
	int64_t now_ns = input->records->now_ns;
	bool sees_own = !input->has_plan && !input->status->canary_pending &&
	    !(input->status->routed > (double)input->routed_count);
	const struct log_entry *task;
	struct pair_item *item;
	struct log_entry entry;

	for (size_t i = 0; input->log != NULL && i < input->log->running.count;
	    i++) {
		task = &input->log->running.list[i];
		if ((item = add_item(running, task)) == NULL)
			return;
		/* A task can be forced on a request only if all are listed. */
		item->needs_partner = (sees_own || !task->is_marked) &&
		    (port->is_live ?
		    port->running.count < CAPTURE_RUNNING_MAX &&
		    task->record.started_ns >= port->periods[0].since_ns :
		    !input->has_clients && task->is_marked);
		item->is_settled = !task->is_marked ||
		    now_ns - task->record.started_ns >= LISTED_NS;
	}
	for (size_t i = 0; i < port->running.count; i++) {
		entry = (struct log_entry){ .record = port->running.items[i] };
		entry.record.is_read = true;
		port_requests_name(&entry.record, input->status);
		add_request(running, previous, &entry, now_ns);
	}
	for (size_t i = 0; i < input->routed_count; i++) {
		entry = describe_routed(input->routed[i]);
		add_request(running, previous, &entry, now_ns);
	}
}

static struct request_report *
find_task(const struct pairing *running, int64_t id)
{
	struct pair_item *item;

	PAIRING_EACH(item, running)
		if (pair_is_task(item) && item->entry.record.id == id)
			return &item->entry.record;
	return NULL;
}

/* Ollama holds back a tool call, so the runner can be ahead of the client. */
static void
take_progress(struct request_report *request, const struct request_report *task)
{
	if (!isnan(task->prompt_tokens)) {
		request->prompt_tokens = task->prompt_tokens;
		request->is_estimated = task->is_estimated;
	}
	request->cached_tokens = task->cached_tokens;
	request->progress = task->progress;
	request->context_tokens = task->context_tokens;
	if (!isnan(request->first_token_ms) &&
	    !(task->output_tokens > request->output_tokens))
		return;
	request->advanced_ns = MAX(request->advanced_ns, task->advanced_ns);
	request->output_tokens = task->output_tokens;
	request->generation_ms = task->generation_ms;
	request->speed = task->speed;
}

static bool
is_loading(const struct join_input *input, const char *model, bool is_alone)
{
	const struct backend_model *listed = backend_status_find(input->status,
	    model);
	struct log_entry load = { .record = log_wire_empty_record() };

	if (!input->is_followed || input->log->log.missing[0] != '\0' ||
	    !input->log->is_ollama)
		return listed != NULL && !listed->elsewhere && (listed->state ==
		    DROVER_MODEL_STATE_LOADING || (is_alone &&
		    listed->state != DROVER_MODEL_STATE_LOADED &&
		    backend_traits(input->status->kind)->has_engines));
	load.blob = input->log->status.loading_blob;
	load.name = input->log->status.loading_name;
	return model[0] != '\0' && model_name_same(model,
	    log_model_find(&input->log->models, input->status, &load, false));
}

/* Check whether a task for the request would be listed by now. */
static bool
would_show_task(const struct pair_item *item, const struct join_input *input)
{
	return input->is_followed && !item->is_excluded &&
	    input->log->running.count > 0 &&
	    input->log->running.count < LOG_RUNNING_MAX &&
	    input->records->now_ns - item->entry.record.started_ns >= LISTED_NS;
}

static double
count_slots(const struct backend_status *status,
    const struct backend_model *model)
{
	return model != NULL && ollama_slots_is_single(status->version, model) ?
	    1 : fmax(status->value[BACKEND_METRIC_slots_total], 1);
}

/*
 * A request that no task fits waits if all slots of its model are taken; with a
 * free one, the server may still be preparing the prompt.  If the model is not
 * loaded, the request waits for those that hold the memory.  The server may
 * reorder requests that arrive together, so only one that it serves is named.
 */
static void
find_phase(const struct pairing *running, struct pair_item *item,
    const struct join_input *input)
{
	struct request_report *request = &item->entry.record;
	const struct backend_model *model = backend_status_find(input->status,
	    request->model);
	const struct request_report *other, *oldest = NULL;
	unsigned int ahead = 0, tasks = 0;
	const struct pair_item *each;
	bool is_loaded, is_blocked, is_served;

	PAIRING_EACH(each, running)
		tasks += pair_is_task(each) &&
		    pairing_shares_runner(each, item);
	is_loaded = tasks > 0 ||
	    backend_status_serves(input->status, request->model);
	PAIRING_EACH(each, running) {
		other = &each->entry.record;
		if (pair_is_task(each) || each == item ||
		    (is_loaded && !pairing_shares_runner(each, item)))
			continue;
		is_served = !isnan(other->first_token_ms) ||
		    find_task(running, other->task_id) != NULL;
		ahead += is_served ||
		    other->started_ns < request->started_ns - JOIN_SLACK_NS;
		if (is_served && (oldest == NULL ||
		    other->started_ns < oldest->started_ns))
			oldest = other;
	}
	if (is_loading(input, request->model, ahead == 0)) {
		request->progress.phase = REPORT_LOADING;
		return;
	}
	if (!item->is_taskless || !would_show_task(item, input) ||
	    (model != NULL && model->elsewhere))
		return;
	/* The list of models may not show a load that has just ended. */
	is_blocked = ahead > 0 || (model != NULL && input->log->is_ollama &&
	    input->log->status.launched_ms < request->started_ns / NS_PER_MS);
	if (is_loaded ? MAX(tasks, ahead) < count_slots(input->status, model) :
	    !is_blocked)
		return;
	request->progress.phase = REPORT_WAITING;
	/* Only capture lists all the requests. */
	if (request->is_read && ahead > 0) {
		request->progress.ahead = ahead;
		request->progress.behind_id = oldest != NULL &&
		    oldest->is_read ? oldest->id : 0;
	}
}

static void
report_routed(struct request_join *join, const struct pairing *running,
    struct pair_item *item, const struct drover_request_row *row,
    const struct join_input *input)
{
	const struct request_report *request = &item->entry.record,
	    *task = find_task(running, request->task_id);
	const char *path = log_path_find(row->endpoint);

	if (task == NULL && path != NULL && !log_path_embeds(path) &&
	    !(row->tokens > 0) && strcmp(path, LOG_PATH_PULL) != 0)
		find_phase(running, item, input);
	if (task != NULL || request->progress.phase == REPORT_WAITING)
		request_join_add_routed(join, row->id,
		    task != NULL ? task : request);
}

static void
report_task(const struct pair_item *item, const struct join_input *input)
{
	const struct request_report *task = &item->entry.record;

	if (item->entry.is_marked)
		return;
	sources_add_task(input->records, task);
	if (!item->is_excluded && port_requests_cover(input->port,
	    task->started_ns, JOIN_SLACK_NS) == PORT_UNCOVERED)
		sources_add_logged_running(input->records, task);
}

void
running_join_update(struct request_join *join, const struct join_input *input)
{
	struct pairing running = { .slack_ns = JOIN_SLACK_NS };
	const struct drover_request_row *const *row = input->routed;
	struct request_report *request, *task;
	struct pair_item *item;

	list_items(&running, &join->running, input);
	PAIRING_EACH(item, &running)
		pairing_set_weights(item, input->status);
	pairing_solve(&running);
	PAIRING_EACH(item, &running) {
		if (pair_is_task(item) || item->partner == NULL)
			continue;
		item->entry.record.task_id = item->partner->entry.record.id;
	}
	input->records->shows_progress |= input->is_followed &&
	    input->log->log.has_progress;
	PAIRING_EACH(item, &running) {
		request = &item->entry.record;
		if (pair_is_task(item))
			continue;
		task = find_task(&running, request->task_id);
		item->is_taskless = item->is_taskless && task == NULL &&
		    pairing_survey(&running, item).count == 0;
		if (!request->is_read) {
			report_routed(join, &running, item, *row++, input);
			continue;
		}
		if (task != NULL)
			take_progress(request, task);
		if (task != NULL && task->model[0] == '\0')
			model_name_shorten(task->model,
			    report_get_model(request));
		if (request->output_tokens > 0)
			request->progress.phase = REPORT_WRITING;
		else if (task == NULL)
			find_phase(&running, item, input);
		request->is_concurrent |= input->port->running.count +
		    input->routed_count > 1;
		sources_add_captured_running(input->records, request);
	}
	PAIRING_EACH(item, &running)
		if (pair_is_task(item))
			report_task(item, input);
	free(join->running.items);
	join->running = running;
}
