#include "detect/requests/tracker.h"

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"

/* "is_repeated" means that the request also counts for another subject. */
static bool
record_for(struct request_tracker *tracker, const char *subject,
    const struct request_record *request, bool is_repeated, int64_t now_ms)
{
	enum outage_effect effect = OUTAGE_NONE;

	/* A log does not show how long a response normally takes to start. */
	if (!request->is_logged || !request_result_is_timeout(request->result))
		effect = outages_record(&tracker->outages, subject, request,
		    now_ms);
	if (!is_repeated)
		streaks_record(&tracker->streaks, subject, request,
		    effect != OUTAGE_NONE, now_ms);
	if (request->result == RESULT_SERVED) {
		if (tracker->rejections.count > 0)
			rejections_record_success(&tracker->rejections, subject,
			    request);
		return false;
	}
	/* A model that has disappeared is not the client's mistake. */
	if (effect == OUTAGE_NONE || request->result != RESULT_NO_MODEL)
		rejections_record_failure(&tracker->rejections, subject,
		    request, now_ms);
	return effect == OUTAGE_REPORTED;
}

static bool
record_for_backend(struct request_tracker *tracker,
    const struct request_record *request, int64_t now_ms)
{
	char name[MODEL_ID_BYTES], subject[MODEL_NAME_BYTES];
	struct request_record copy = *request;

	copy.model = copy.alias = NULL;
	str_setf(name, sizeof(name), FINDING_BACKEND "%s/%s", request->node,
	    request->backend);
	model_name_shorten(subject, name);
	tracker->has_unknown_models = true;
	return record_for(tracker, subject, &copy, request->model != NULL,
	    now_ms);
}

bool
tracker_record(struct request_tracker *tracker,
    const struct request_record *request, int64_t now_ms)
{
	if (request->model == NULL)
		return record_for_backend(tracker, request, now_ms);
	/* A source may learn the model only when a request succeeds. */
	if (tracker->has_unknown_models && request->result == RESULT_SERVED)
		(void)record_for_backend(tracker, request, now_ms);
	return record_for(tracker, request->model, request, false, now_ms);
}

void
tracker_report(struct request_tracker *tracker, const char *router,
    struct finding_list *list, int64_t now_ms)
{
	outages_report(&tracker->outages, router, list, now_ms);
	rejections_report(&tracker->rejections, list, now_ms);
	streaks_report(&tracker->streaks, list, now_ms);
}

void
tracker_report_untested(const struct request_tracker *tracker,
    struct finding_list *list, int64_t now_ms)
{
	outages_report_untested(&tracker->outages, list, now_ms);
	streaks_report_others(&tracker->streaks, list, now_ms);
}

void
tracker_doubt_streaks(struct request_tracker *tracker, const char *backend,
    int64_t now_ms)
{
	outages_doubt_streaks(&tracker->outages, backend, now_ms);
}

void
tracker_clear(struct request_tracker *tracker)
{
	free(tracker->outages.models);
	memset(tracker, 0, sizeof(*tracker));
}
