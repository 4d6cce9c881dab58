#include "core/direct/pairing.h"

#include <math.h>

#include "lib/util.h"
#include "serverlog/log_path.h"

/* Nothing is concluded from the size of a larger group. */
#define GROUP_MAX	32

int64_t
pairing_get_start_ns(const struct request_report *report)
{
	return report->started_ns != 0 ? report->started_ns : report->ended_ns -
	    llround(fmax(report->duration_ms, 0) * NS_PER_MS);
}

int64_t
pairing_get_completion_ns(const struct pair_item *item)
{
	const struct request_report *task = &item->entry.record;

	return task->result == REPORT_SERVED && task->path[0] == '\0' &&
	    !item->entry.is_judged ? task->ended_ns : INT64_MAX;
}

bool
pairing_shares_runner(const struct pair_item *one,
    const struct pair_item *other)
{
	return (one->weights != 0 && one->weights == other->weights) ||
	    model_name_same(one->entry.record.model, other->entry.record.model);
}

void
pairing_set_weights(struct pair_item *item, const struct backend_status *status)
{
	const struct backend_model *listed = backend_status_find(status,
	    item->entry.record.model);

	item->weights = listed != NULL ? listed->blob : 0;
}

/* The inputs of neighbouring requests for embeddings are one task. */
static bool
fits_inputs(const struct request_report *request,
    const struct request_report *task, int64_t slack_ns)
{
	return log_path_embeds(request->path) &&
	    request->ended_ns >= task->started_ns - slack_ns &&
	    pairing_get_start_ns(request) <= task->ended_ns + slack_ns;
}

static bool
fits_result(const struct request_report *request,
    const struct request_report *task)
{
	if (log_path_embeds(request->path))
		return request->result != REPORT_SERVED &&
		    !(task->output_tokens > 0);
	if (task->result == REPORT_CLIENT_ERROR)
		return request->status >= 400 && request->status <= 500;
	/* Ollama has these statuses only for a request without a runner. */
	if (request->result == REPORT_CLIENT_ERROR ||
	    (!request->is_read && request->status >= 400 &&
	    request->status != 500))
		return false;
	/* Ollama logs status 200 for a task only after its first token. */
	if (task->result != REPORT_SERVED && request->status == 200 &&
	    (request->duration_ms < PAIRING_TOKEN_MS ||
	    (task->result == REPORT_CANCELLED && !request->is_read)))
		return false;
	if (request->result == REPORT_SERVED && !request->is_estimated &&
	    request->output_tokens != task->output_tokens &&
	    !isnan(request->output_tokens) && task->result == REPORT_SERVED)
		return false;
	/* A runner can finish a task whose client has left. */
	return isnan(task->generation_ms) || task->result != REPORT_SERVED ||
	    request->result == REPORT_CANCELLED ||
	    task->duration_ms <= request->duration_ms + 1 +
	    (request->duration_ms >= REPORT_PRECISE_MS ? MS_PER_S : 0);
}

static bool
fits_times(const struct request_report *request,
    const struct request_report *task, int64_t slack_ns)
{
	int64_t start_ns = pairing_get_start_ns(request);

	if (request->stage == REQUEST_ENDED &&
	    (request->ended_ns < task->advanced_ns - slack_ns ||
	    request->ended_ns > task->ended_ns + slack_ns))
		return false;
	/* Only a task without output can be launched after its request. */
	if (request->stage == REQUEST_ENDED && task->output_tokens > 0 &&
	    !task->is_estimated && task->result == REPORT_STOPPED &&
	    task->started_ns > request->ended_ns + slack_ns)
		return false;
	if (request->started_ns == 0 &&
	    request->duration_ms >= REPORT_PRECISE_MS)
		start_ns -= NS_PER_S;
	/* A canary's line has its start only if no line is dated early. */
	if (request->stage == REQUEST_ENDED && request->started_ns != 0 &&
	    !request->is_read)
		slack_ns = 0;
	return task->started_ns >= start_ns - slack_ns;
}

static bool
fits(const struct pairing *pairing, const struct pair_item *one,
    const struct pair_item *other)
{
	const struct request_report *request, *task;

	if (other->is_excluded || pair_is_task(one) == pair_is_task(other))
		return false;
	request = &(pair_is_task(one) ? other : one)->entry.record;
	task = &(pair_is_task(one) ? one : other)->entry.record;
	if (task->path[0] != '\0' ?
	    !fits_inputs(request, task, pairing->slack_ns) :
	    !fits_times(request, task, pairing->slack_ns) ||
	    (request->stage == REQUEST_ENDED && !fits_result(request, task)))
		return false;
	return (request->task_id == 0 || request->task_id == task->id ||
	    task->path[0] != '\0') && (request->model[0] == '\0' ||
	    task->model[0] == '\0' || pairing_shares_runner(one, other));
}

/* Return the only item that fits one that needs a partner, or NULL. */
static struct pair_item *
find_only(const struct pairing *pairing, const struct pair_item *item)
{
	struct pair_item *other, *only = NULL;

	if (item->is_excluded || !item->needs_partner)
		return NULL;
	PAIRING_EACH(other, pairing) {
		if (!fits(pairing, item, other))
			continue;
		if (only != NULL)
			return NULL;
		only = other;
	}
	/* A request for several decisions has a task for each. */
	return only != NULL && strcmp((pair_is_task(item) ? only :
	    item)->entry.record.path, "/v1/systemone") != 0 ? only : NULL;
}

/* If two items need the same one, a line is lost or late. */
static bool
has_rival(const struct pairing *pairing, const struct pair_item *item,
    const struct pair_item *partner)
{
	const struct pair_item *other;

	PAIRING_EACH(other, pairing)
		if (other != item && other->is_settled &&
		    fits(pairing, partner, other) &&
		    find_only(pairing, other) == partner)
			return true;
	return false;
}

void
pairing_solve(struct pairing *pairing)
{
	struct pair_item *item, *only;
	bool has_changed = true;

	while (has_changed) {
		has_changed = false;
		PAIRING_EACH(item, pairing) {
			if (!item->is_settled ||
			    (only = find_only(pairing, item)) == NULL ||
			    has_rival(pairing, item, only))
				continue;
			item->partner = only;
			only->partner = item;
			has_changed = item->is_excluded = only->is_excluded =
			    true;
		}
	}
}

static void
add_candidate(struct pair_survey *survey, const struct pair_item *item)
{
	const struct request_report *report = &item->entry.record;

	if (survey->count++ == 0) {
		survey->model = report->model;
		survey->client = report->client;
		survey->error = report->error;
		survey->load_ms = report->load_ms;
	}
	if (!model_name_identical(survey->model, report->model))
		survey->model = "";
	if (strcmp(survey->client, report->client) != 0)
		survey->client = "";
	if (survey->error != report->error)
		survey->error = NULL;
	if (survey->load_ms != report->load_ms)
		survey->load_ms = NAN;
	survey->results |= 1U << report->result;
	survey->completed_ns = MAX(survey->completed_ns,
	    pairing_get_completion_ns(item));
}

static bool
is_in_group(const struct pair_item *const *group, size_t count,
    const struct pair_item *item)
{
	while (count-- > 0)
		if (group[count] == item)
			return true;
	return false;
}

struct pair_survey
pairing_survey(const struct pairing *pairing, const struct pair_item *item)
{
	struct pair_survey survey = { .model = "", .client = "",
		.load_ms = NAN };
	const struct pair_item *group[GROUP_MAX] = { item }, *other;
	const struct request_report *report;
	size_t count = 1, tasks = 0, likely = 0, answered = 0;
	bool is_complete = true;

	/* A task's tokens depend on its own candidates, not on the group. */
	for (size_t i = 0; i < count; i++) {
		report = &group[i]->entry.record;
		tasks += pair_is_task(group[i]);
		likely += !pair_is_task(group[i]) && (report->status == 200 ||
		    (report->status == 500 && !report->has_server_error));
		answered += report->status == 200;
		is_complete &= group[i]->is_settled &&
		    !log_path_embeds(report->path);
		if (i > 0 && count == GROUP_MAX)
			break;
		PAIRING_EACH(other, pairing) {
			if (!fits(pairing, group[i], other))
				continue;
			if (i == 0)
				add_candidate(&survey, other);
			if (i == 0 || !pair_is_task(item))
				survey.has_metered |= other->entry.is_marked ||
				    other->entry.record.is_read;
			if (count < GROUP_MAX &&
			    !is_in_group(group, count, other))
				group[count++] = other;
		}
	}
	is_complete &= count < GROUP_MAX;
	survey.has_partner = is_complete && 2 * tasks == count;
	survey.is_uneven = is_complete && (2 * tasks > count || tasks < likely);
	survey.lacks_task = count < GROUP_MAX && tasks < answered;
	return survey;
}
