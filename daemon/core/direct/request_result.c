/* Decides what the evidence proves; see docs/dev/server-logs.md. */
#include "core/direct/request_join.h"

#include <math.h>

#include "lib/util.h"
#include "serverlog/log_path.h"

/* Ollama needs less than this for a request without a prompt. */
#define EMPTY_MS	500
/* A runner that is stopped at once has a successor within this time. */
#define SWAP_MS		1000
/* The lines of a finished task can follow that of its request by this time. */
#define PIPE_NS		(100 * NS_PER_MS)

/* Ollama has the same statuses for an error and for a client that leaves. */
static void
require_evidence(struct request_report *request)
{
	if (request->has_server_error || request->result == REPORT_CANCELLED)
		return;
	if (request->status == 500 || request->status == 502 ||
	    (request->status == 400 && log_path_embeds(request->path)))
		request->result = REPORT_UNKNOWN;
}

/* Judge a logged request whose task has ended with this result. */
static void
apply_result(struct pair_item *item, enum report_outcome result,
    const struct known_error *error)
{
	struct request_report *request = &item->entry.record;

	if (item->entry.is_judged || request->result == REPORT_CANCELLED)
		return;
	switch (result) {
	case REPORT_SERVED:
		if (request->status >= 400) {
			require_evidence(request);
			return;
		}
		/* A crash beside it was that of another runner. */
		request->has_server_error = false;
		request->error = NULL;
		break;
	case REPORT_CANCELLED:
	case REPORT_STOPPED:
		if (request->has_server_error && request->status >= 400)
			return;
		request->has_server_error = false;
		request->error = NULL;
		break;
	case REPORT_UNKNOWN:
		if (request->has_server_error)
			return;
		item->is_cut = true;
		break;
	default:
		request->has_server_error = result == REPORT_FAILED;
		if (known_error_outranks(error, request->error))
			request->error = error;
		break;
	}
	request->result = result;
}

/* Status 500 after a complete answer means that Ollama has rejected it. */
static void
detect_rejection(struct request_report *request, int64_t completed_ns)
{
	if (request->result == REPORT_UNKNOWN && request->status == 500 &&
	    completed_ns <= request->ended_ns + PIPE_NS) {
		request->result = REPORT_FAILED;
		request->has_server_error = true;
	}
}

static void
judge_pair(struct pair_item *item, const struct pair_item *partner)
{
	const struct request_report *task = &partner->entry.record;
	struct request_report *request = &item->entry.record;

	apply_result(item, task->result, task->error);
	if (partner->entry.is_judged)
		return;
	/* Ollama stops a response only for its content. */
	if (request->result == REPORT_STOPPED && request->status >= 400 &&
	    !(task->output_tokens > 0))
		request->result = REPORT_CANCELLED;
	detect_rejection(request, pairing_get_completion_ns(partner));
}

static void
take_figures(struct request_report *request, const struct request_report *task)
{
	bool is_exact = !request->is_estimated &&
	    !isnan(request->output_tokens);

	if (!is_exact && !isnan(task->prompt_tokens) &&
	    (!task->is_estimated || !request->is_read)) {
		request->prompt_tokens = task->prompt_tokens;
		request->output_tokens = task->output_tokens;
		request->is_estimated = task->is_estimated;
	} else if (!request->is_read) {
		request->output_tokens = task->output_tokens;
		request->is_estimated = task->is_estimated;
	}
	if (isnan(request->cached_tokens) &&
	    request->prompt_tokens == task->prompt_tokens)
		request->cached_tokens = task->cached_tokens;
	if (isnan(request->prompt_ms))
		request->prompt_ms = task->prompt_ms;
	if (!isnan(task->generation_ms) || !request->is_read)
		request->generation_ms = task->generation_ms;
	if (isnan(request->speed))
		request->speed = task->speed;
	request->context_tokens = task->context_tokens;
}

/*
 * Only a runner's first task has its load, whichever request has caused that.
 * A request can arrive during the load.  The load that Ollama reports to
 * a client also covers the preparation for the runner's start, but it includes
 * any wait for another request to release the memory.
 */
static void
take_load(struct request_report *request, const struct request_report *task)
{
	double outside_ms = fmax(request->duration_ms -
	    fmax(task->duration_ms, 0), 0);

	if (request->is_read && request->load_ms > 0 &&
	    !request->is_concurrent && !task->is_concurrent)
		return;
	/* Ollama logs only the whole seconds of a long request. */
	if (!request->is_read && request->duration_ms >= REPORT_PRECISE_MS)
		outside_ms += MS_PER_S;
	if (task->load_ms > 0)
		request->load_ms = fmin(task->load_ms, outside_ms);
	else if (!(request->load_ms > 0))
		request->load_ms = 0;
	/* The load that a logged request spans can be another model's. */
	else if (!request->is_read)
		request->load_ms = request->load_ms > outside_ms ? 0 : NAN;
}

void
request_result_adopt(struct pair_item *item, const struct pair_item *partner)
{
	struct request_report *request = &item->entry.record;
	const struct request_report *task = &partner->entry.record;
	bool embeds = task->path[0] != '\0';

	request->task_id = task->id;
	request->is_pooled = partner->is_done && !request->is_read;
	if (!request->is_pooled)
		take_figures(request, task);
	if (!embeds && !isnan(task->load_ms))
		take_load(request, task);
	request->is_concurrent |= task->is_concurrent;
	if (task->sent_tokens > task->kept_tokens || task->is_truncated) {
		request->is_truncated = task->is_truncated;
		request->sent_tokens = task->sent_tokens;
		request->kept_tokens = task->kept_tokens;
	}
	if (request->is_read) {
		if (request->result == task->result &&
		    known_error_outranks(task->error, request->error))
			request->error = task->error;
		return;
	}
	/* The task was listed in the request's place while it ran. */
	if (!request->is_pooled)
		request->id = task->id;
	request->wait_ms = task->is_concurrent || !(task->generation_ms >= 0) ||
	    isnan(request->load_ms) ? NAN : fmax(0, fmin(request->wait_ms,
	    request->duration_ms - request->load_ms - task->duration_ms));
	model_name_shorten(request->model, task->model);
	item->entry.blob = partner->entry.blob;
	item->entry.name = partner->entry.name;
	item->entry.has_run = true;
	judge_pair(item, partner);
}

/*
 * A request without a prompt has no task.  But Ollama loses a task's lines if
 * it stops the runner at once, to load another model.
 */
static bool
is_preload(const struct request_report *request, const struct log_watch *log)
{
	int64_t launch_ms = log->status.launched_ms -
	    request->ended_ns / NS_PER_MS;

	return (strcmp(request->path, "/api/generate") == 0 ||
	    strcmp(request->path, "/api/chat") == 0) &&
	    (request->duration_ms < EMPTY_MS || request->load_ms > 0) &&
	    (launch_ms < (request->load_ms > 0) || launch_ms > SWAP_MS ||
	    request->duration_ms < PAIRING_TOKEN_MS);
}

/* Judge a request by the tasks among which its own must be, if it has one. */
static void
judge_group(struct pair_item *item, const struct pair_survey *survey,
    bool has_stalled)
{
	struct request_report *request = &item->entry.record;
	enum report_outcome result = REPORT_SERVED;

	while ((survey->results >> result & 1) == 0)
		result++;
	if (survey->results == 1U << result && (survey->has_partner ||
	    (result == REPORT_SERVED && !has_stalled && !survey->lacks_task)))
		apply_result(item, result, survey->error);
	else if (request->status < 400 && !item->entry.is_judged)
		request->result = REPORT_UNKNOWN;
	else
		require_evidence(request);
	if (survey->has_partner)
		detect_rejection(request, survey->completed_ns);
	request->has_server_error &= request->result == REPORT_FAILED;
}

bool
request_result_deduce(struct pair_item *item, const struct pair_survey *survey,
    const struct log_watch *log, bool has_stalled)
{
	struct log_entry *entry = &item->entry;
	struct request_report *request = &entry->record;
	bool embeds = log_path_embeds(request->path);

	request->wait_ms = NAN;
	entry->has_tasks |= log->log.has_tokens;
	if (embeds || !entry->has_tasks) {
		request->is_pooled = entry->has_tasks && survey->count > 0 &&
		    !survey->has_metered;
		require_evidence(request);
		/* A stream that dies with its runner has status 200 too. */
		if (request->result == REPORT_SERVED && item->has_exit &&
		    !embeds)
			request->result = REPORT_UNKNOWN;
		return true;
	}
	if (survey->count > 0) {
		request->is_pooled = !survey->has_metered;
		request->load_ms = survey->load_ms == 0 ? 0 : NAN;
		judge_group(item, survey, has_stalled);
		return true;
	}
	if (has_stalled && ((request->status == 200 &&
	    request->duration_ms >= PAIRING_TOKEN_MS) ||
	    request->status == 500)) {
		apply_result(item, REPORT_UNKNOWN, NULL);
		return true;
	}
	if (request->result == REPORT_SERVED) {
		if (is_preload(request, log))
			return false;
		/* It was for a cloud model, or its task's lines are lost. */
		request->result = REPORT_UNKNOWN;
		entry->has_run = false;
		entry->blob = entry->name = 0;
	}
	require_evidence(request);
	return true;
}
