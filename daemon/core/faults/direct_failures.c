#include "core/faults/direct_failures.h"

#include <math.h>

#include "config/backend_kind.h"
#include "core/publish/row_text.h"
#include "lib/str.h"
#include "lib/util.h"

static struct request_record
describe_request(const struct direct_failures *failures,
    const struct backend_status *status, const struct request_report *record)
{
	return (struct request_record){ .result = RESULT_SERVED,
		.node = failures->node, .backend = status->name,
		.endpoint = record->path, .caller = record->client,
		.model = record->model[0] != '\0' ? record->model : NULL };
}

/* A status alone proves nothing, since invalid requests can get 500 too. */
static void
track_failure(struct direct_failures *failures,
    const struct backend_status *status, const struct request_report *record,
    unsigned int streak)
{
	struct request_record request = describe_request(failures, status,
	    record);
	struct error_facts error = { .name = "" };
	const struct request_failure failure = { .status = record->status,
		.rejecter = REJECTED_BY_SERVER, .server = status->kind,
		.error = &error, .address = record->client, .direct = true,
		.confirmed = streak > 0, .streak = streak, .sent = true };

	if (record->error != NULL && record->result == REPORT_FAILED)
		COPY(error.name, record->error->name);
	request.failure = &failure;
	request.result = streak > 0 ? RESULT_BACKEND_ERROR :
	    record->status == 404 ? RESULT_NO_MODEL : RESULT_NEUTRAL;
	(void)tracker_record(&failures->tracker, &request, failures->now_ms);
}

static void
track_truncation(struct direct_failures *failures,
    const struct backend_status *status, const struct request_report *record)
{
	struct truncated_prompt prompt = { .model = record->model,
		.node = failures->node, .backend = status->name,
		.setting = backend_traits(status->kind)->ollama_api ?
		    "OLLAMA_CONTEXT_LENGTH or num_ctx" : "--ctx-size",
		.kept = (unsigned int)fmin(fmax(record->kept_tokens, 0),
		    UINT_MAX) };

	truncations_record(&failures->truncations, &prompt, failures->now_ms);
}

void
direct_failures_record(struct direct_failures *failures,
    const struct backend_status *status, const struct request_report *record)
{
	struct request_record request = describe_request(failures, status,
	    record);

	if (record->is_truncated)
		track_truncation(failures, status, record);
	if (record->result == REPORT_SERVED) {
		/* The request may have been for a model that was failing. */
		if (request.model == NULL)
			tracker_doubt_streaks(&failures->tracker, status->name,
			    failures->now_ms);
		(void)tracker_record(&failures->tracker, &request,
		    failures->now_ms);
	} else if (record->result == REPORT_FAILED) {
		track_failure(failures, status, record,
		    record->has_server_error ? record->streak : 0);
	} else if (record->result == REPORT_CLIENT_ERROR) {
		track_failure(failures, status, record, 0);
	}
}

void
direct_failures_check(struct direct_failures *failures,
    struct direct_traffic *traffic, const struct backend_status *status)
{
	int64_t failed_ms = record_sum_history(status, OF_DIRECT).failed_ms;
	const struct replica_record *record;
	struct request_history trusted;

	if (failed_ms == traffic->overruled_ms)
		return;
	RECORD_EACH(record, status) {
		if (record_get_history(status, record->model,
		    OF_DIRECT).failed_ms != failed_ms)
			continue;
		trusted = record->model[0] == '\0' ?
		    record_sum_history(status, OF_CLIENTS | OF_TRUSTED) :
		    record_get_history(status, record->model,
		    OF_CLIENTS | OF_TRUSTED);
		if (trusted.served_ms <= failed_ms)
			continue;
		traffic->overruled_ms = failed_ms;
		tracker_doubt_streaks(&failures->tracker, status->name,
		    failures->now_ms);
	}
}

/* Append a row, unless the list has a current one for the same finding. */
static void
merge_row(struct finding_list *list, const struct finding_row *row)
{
	struct finding_row *same = list->rows;

	while (same < list->rows + list->count && (same->class != row->class ||
	    !model_name_same(same->device, row->device)))
		same++;
	if (same == list->rows + list->count)
		list->count++;
	else if ((same->flags & FINDING_UNTESTED) == 0)
		return;
	memmove(same, row, sizeof(*row));
}

void
direct_failures_report(struct direct_failures *failures,
    struct finding_list *list)
{
	size_t routed = 0, all;

	/* The list is left unchanged while the router cannot be read. */
	for (size_t i = 0; i < list->count; i++)
		if ((list->rows[i].flags & FINDING_LOGGED) == 0)
			memmove(&list->rows[routed++], &list->rows[i],
			    sizeof(list->rows[i]));
	list->count = routed;
	tracker_report(&failures->tracker, NULL, list, failures->now_ms);
	truncations_report(&failures->truncations, list, failures->now_ms);
	tracker_report_untested(&failures->tracker, list, failures->now_ms);
	all = list->count;
	list->count = routed;
	for (size_t i = routed; i < all; i++) {
		/* One client can pose as several, so rejections stay minor. */
		list->rows[i].flags &= ~FINDING_MAJOR;
		list->rows[i].flags |= FINDING_LOGGED;
		merge_row(list, &list->rows[i]);
	}
}
