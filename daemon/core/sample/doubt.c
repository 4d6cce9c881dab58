#include "core/sample/doubt.h"

#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/* Convert a UNIX time to CLOCK_BOOTTIME; 0 means never. */
static int64_t
convert_time(int64_t unix_ns, int64_t offset_ns)
{
	return unix_ns == 0 ? 0 : MAX((unix_ns - offset_ns) / NS_PER_MS, 1);
}

void
doubt_sample(struct backend_outcomes *outcomes,
    const struct router_reader *router, struct backend_status *status)
{
	int64_t offset_ns = clock_ns(CLOCK_REALTIME) - clock_ns(CLOCK_BOOTTIME);
	struct progress_row rows[BACKEND_OUTCOMES_MAX];
	int count = router_progress_latest(router, status->name, rows,
	    BACKEND_OUTCOMES_MAX);
	struct model_outcomes *one = outcomes->models;

	for (int i = 0; i < count; i++, one++) {
		str_set(one->model, sizeof(one->model), rows[i].model);
		one->served_ms = convert_time(rows[i].served, offset_ns);
		one->failed_ms = convert_time(rows[i].failed, offset_ns);
		one->failures = (unsigned int)rows[i].failures;
		one->timed_out = rows[i].timed_out != 0;
	}
	if (count >= 0)
		outcomes->count = (size_t)count;
	status->outcomes = outcomes->models;
	status->outcome_count = outcomes->count;
	status->routed = router_reader_in_flight(router, status->name);
}

bool
doubt_stands(const struct model_outcomes *outcomes, int64_t now_ms)
{
	return outcomes->failures > 0 &&
	    now_ms - outcomes->failed_ms < DOUBT_KEEP_MS;
}

static bool
is_canary_due(const struct backend_status *status,
    const struct model_outcomes *outcomes, int64_t now_ms)
{
	bool rested = now_ms - status->canary_ms >= DOUBT_REST_MS;
	bool failed_since = outcomes->failed_ms > status->canary_ms;

	if (status->canary == CANARY_OUTCOME_NONE)
		return failed_since;
	if (!model_name_same(status->canary_model, outcomes->model))
		return failed_since;
	if (status->canary == CANARY_OUTCOME_GOOD)
		return failed_since && rested;
	/* Confirm an error at once, and then watch for the recovery. */
	return rested || (status->canary_errors > 0 &&
	    status->canary_errors < DOUBT_CANARIES);
}

const char *
doubt_find_model(const struct backend_status *status, int64_t now_ms,
    bool *urgent)
{
	const struct model_outcomes *one, *latest = NULL;

	for (size_t i = 0; i < status->outcome_count; i++) {
		one = &status->outcomes[i];
		/* A request that has not ended may be the next to time out. */
		if (doubt_stands(one, now_ms) &&
		    !(one->timed_out && status->routed >= 1) &&
		    backend_status_serves(status, one->model) &&
		    is_canary_due(status, one, now_ms) &&
		    (latest == NULL || one->failed_ms > latest->failed_ms))
			latest = one;
	}
	/* An engine that responds cannot block the server's other models. */
	*urgent = latest != NULL && !latest->timed_out &&
	    latest->failures >= DOUBT_FAILURES;
	return latest != NULL ? latest->model : NULL;
}

const char *
doubt_find_failing(const struct backend_status *status, int64_t now_ms)
{
	const struct model_outcomes *one;

	if (status->canary_errors < DOUBT_CANARIES ||
	    status->state != DROVER_BACKEND_STATE_UP)
		return NULL;
	for (size_t i = 0; i < status->outcome_count; i++) {
		one = &status->outcomes[i];
		if (doubt_stands(one, now_ms) && !one->timed_out &&
		    one->served_ms < status->canary_ms &&
		    model_name_same(one->model, status->canary_model) &&
		    backend_status_serves(status, one->model))
			return one->model;
	}
	return NULL;
}
