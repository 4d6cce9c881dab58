#include "core/replicas/probe.h"

#include "lib/util.h"
#include "replica/verdict.h"

/* A model that can get no canary holds up the others for this long. */
#define TURN_MS		10000

/* The failures of clients that a replica may have caused. */
struct doubt {
	struct request_history	clients;
	/* None of the failed requests is known to have been for this model. */
	bool			is_shared;
};

/*
 * A log can be forged, and it also shows some of the clients' own mistakes as
 * failures.  It therefore needs several of them, for this or for any models.
 */
static bool
find_doubt(const struct backend_status *status, const char *model,
    struct doubt *doubt)
{
	struct request_history *clients = &doubt->clients;

	*clients = record_get_history(status, model, OF_CLIENTS);
	doubt->is_shared = clients->failures == 0;
	if (doubt->is_shared)
		*clients = record_get_history(status, RECORD_UNKNOWN_MODEL,
		    OF_CLIENTS);
	if (clients->failures == 0)
		return false;
	return clients->failures >= VERDICT_FAILURES ||
	    record_sum_history(status, OF_CLIENTS).failures >=
	    VERDICT_FAILURES || record_get_history(status, model,
	    OF_CLIENTS | OF_TRUSTED).failures > 0;
}

static bool
is_canary_due(const struct backend_status *status, const char *model,
    const struct doubt *doubt)
{
	const struct request_history *clients = &doubt->clients;
	struct request_history canaries = record_get_history(status, model,
	    OF_CANARIES);
	int64_t rested_ms = status->records->now_ms - canaries.seen_ms;
	int64_t rest_ms = PROBE_REST_MS;

	/* A request that has not ended may be the next to time out. */
	if (clients->timed_out && status->routed >= 1)
		return false;
	if (canaries.seen_ms == 0)
		return true;
	/* Confirm an error at once, and then watch for the recovery. */
	if (canaries.failures > 0 && canaries.failed_ms == canaries.seen_ms)
		return rested_ms >= rest_ms || (!canaries.timed_out &&
		    canaries.errors > 0 && canaries.errors < PROBE_CANARIES);
	/* The pauses of a model that may be innocent keep doubling. */
	if (doubt->is_shared)
		rest_ms = MAX(rest_ms, canaries.seen_ms - clients->failing_ms);
	return clients->failed_ms > canaries.seen_ms && rested_ms >= rest_ms;
}

const char *
probe_find_model(const struct backend_status *status, bool *urgent)
{
	const struct backend_model *model = status->models;
	struct {
		const char	*model;
		bool		 is_urgent;
	} due[REPLICA_RECORDS_MAX];
	struct doubt doubt;
	size_t count = 0, turn;

	*urgent = false;
	for (size_t i = 0; i < status->model_count && count < ARRAY_SIZE(due);
	    i++, model++) {
		if (model->state != DROVER_MODEL_STATE_LOADED ||
		    !find_doubt(status, model->name, &doubt) ||
		    !is_canary_due(status, model->name, &doubt))
			continue;
		due[count].model = model->name;
		/* An engine that responds cannot block the other models. */
		due[count++].is_urgent = !doubt.clients.timed_out &&
		    doubt.clients.errors >= VERDICT_FAILURES;
	}
	if (count == 0)
		return NULL;
	turn = (size_t)(status->records->now_ms / TURN_MS) % count;
	*urgent = due[turn].is_urgent;
	return due[turn].model;
}

bool
probe_confirms_failure(const struct backend_status *status, const char *model)
{
	struct request_history canaries = record_get_history(status, model,
	    OF_CANARIES);
	struct doubt doubt;

	return canaries.errors >= PROBE_CANARIES && !canaries.timed_out &&
	    canaries.failed_ms == canaries.seen_ms &&
	    status->state == DROVER_BACKEND_STATE_UP &&
	    backend_status_serves(status, model) &&
	    find_doubt(status, model, &doubt) &&
	    !doubt.clients.timed_out && canaries.failed_ms >
	    record_get_history(status, model,
	    OF_CLIENTS | OF_TRUSTED).served_ms;
}

/* Reading the files is expensive, and waits until errors have repeated. */
int64_t
probe_find_damage(const struct backend_status *status, const char **model)
{
	struct request_history latest = { 0 }, one, canaries;
	const struct replica_record *record;

	*model = "";
	RECORD_EACH(record, status) {
		one = record_get_history(status, record->model, OF_CLIENTS);
		if (one.failures > 0 && !one.timed_out &&
		    one.failed_ms > latest.failed_ms) {
			latest = one;
			*model = record->model;
		}
	}
	canaries = record_get_history(status, *model, OF_CANARIES);
	if (latest.errors < VERDICT_FAILURES ||
	    (canaries.served_ms > canaries.failed_ms &&
	    backend_status_serves(status, *model)))
		*model = "";
	return latest.failed_ms;
}
