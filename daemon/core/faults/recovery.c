#include "core/faults/recovery.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "core/faults/faults_parts.h"
#include "core/publish/row_text.h"
#include "core/replicas/record.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/fault.h"
#include "rules/line.h"

/* A detector can notice a valid response this late. */
#define LAG_MS	5000

/* The latest results of requests and canaries for a recovering replica. */
struct results {
	int64_t	served_ms, failed_ms;
	int64_t	passed_ms;	/* of a canary */
	bool	canary_fails;
};

static bool
concerns_backend(enum fault_class class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK ||
	    class == FAULT_BACKEND_BADOUTPUT;
}

static bool
concerns_model(enum fault_class class)
{
	return class == FAULT_MODEL_FAILING || class == FAULT_MODEL_DAMAGED;
}

/* Return the index of a finding's recovery, or the number of recoveries. */
static size_t
find_recovery(const struct recoveries *all,
    const struct finding_standing *standing)
{
	const struct retest *one = all->list;
	size_t i;

	for (i = 0; i < all->count; i++, one++)
		if (one->class == standing->class &&
		    strcmp(one->place.object, standing->place.object) == 0 &&
		    strcmp(one->place.device, standing->place.device) == 0)
			break;
	return i;
}

bool
recovery_has_begun(const struct faults *faults,
    const struct finding_standing *standing)
{
	return find_recovery(&faults->recoveries, standing) <
	    faults->recoveries.count;
}

bool
recovery_begin(struct faults *faults, struct finding_standing *standing)
{
	struct recoveries *all = &faults->recoveries;
	const struct faults_object *backend = faults_find_object(faults,
	    standing->place.object, "");
	struct retest *one;

	if (recovery_has_begun(faults, standing))
		return true;
	if ((!concerns_backend(standing->class) &&
	    !concerns_model(standing->class)) || backend == NULL ||
	    !backend->seen || all->count == RECOVERY_MAX)
		return false;
	one = &all->list[all->count++];
	*one = (struct retest){ .place = standing->place,
		.class = standing->class, .since_ms = standing->since_ms,
		.ended_ms = faults->checked_ms,
		.ready_ms = faults->checked_ms };
	if (concerns_model(one->class))
		COPY(one->model, one->place.device);
	else if (one->class != FAULT_BACKEND_CRASH)
		COPY(one->model, backend->suspect);
	standing->recovering = true;
	faults->findings.revision++;
	return true;
}

void
recovery_cancel(struct faults *faults, struct finding_standing *standing)
{
	struct recoveries *all = &faults->recoveries;
	size_t index = find_recovery(all, standing);

	if (index == all->count)
		return;
	all->list[index] = all->list[--all->count];
	standing->recovering = false;
	faults->findings.revision++;
}

/* The models of a server with one engine all work or fail together. */
static bool
covers(const struct retest *one, const struct backend_status *status,
    const char *model)
{
	const struct backend_traits *traits = backend_traits(status->kind);

	return one->model[0] == '\0' || model_name_same(one->model, model) ||
	    (status->model_count == 1 && !traits->has_engines &&
	    !traits->swaps_models);
}

static bool
can_send_canary(const struct retest *one, const struct backend_status *status)
{
	return status->canaries && !one->needs_client &&
	    (one->model[0] != '\0' ? backend_status_serves(status, one->model) :
	    !(status->value[BACKEND_METRIC_models_loaded] < 1));
}

/* Return the time after which a valid response shows the recovery. */
static int64_t
get_start_ms(const struct retest *one)
{
	const struct fault_kind *kind = fault_kind_find(one->class);

	/* A damaged model can respond until its files have been replaced. */
	if (one->class == FAULT_MODEL_DAMAGED)
		return one->ended_ms;
	return MAX(one->since_ms,
	    one->ended_ms - policy_time(kind->clear_ms) - LAG_MS);
}

static struct results
collect_results(const struct retest *one, const struct backend_status *status)
{
	const struct replica_record *record;
	struct results results = { .served_ms = 0 };
	struct request_history clients;

	RECORD_EACH(record, status) {
		if (!covers(one, status, record->model))
			continue;
		clients = record_get_history(status, record->model,
		    OF_CLIENTS | OF_TRUSTED);
		results.served_ms = MAX(results.served_ms, clients.served_ms);
		/* One broken model does not keep its server's fault open. */
		if (one->model[0] != '\0' || status->model_count == 1 ||
		    backend_status_serves(status, record->model))
			results.failed_ms = MAX(results.failed_ms,
			    clients.failed_ms);
	}
	if (!covers(one, status, status->canary_model))
		return results;
	if (status->canary == CANARY_OUTCOME_GOOD)
		results.passed_ms = status->canary_ms;
	else if (status->canary != CANARY_OUTCOME_NONE)
		results.canary_fails = can_send_canary(one, status) &&
		    (status->canary_late || status->canary_ms >= one->ready_ms);
	return results;
}

static bool
is_verified(struct retest *one, const struct results *results)
{
	int64_t valid_ms = results->served_ms;

	/* A raw prompt cannot show a defect in a template, for example. */
	if (one->class == FAULT_MODEL_FAILING &&
	    results->passed_ms > one->since_ms - RECOVERY_FAILURE_MS &&
	    results->passed_ms > results->served_ms &&
	    results->passed_ms < results->failed_ms)
		one->needs_client = true;
	if (!one->needs_client)
		valid_ms = MAX(valid_ms, results->passed_ms);
	return valid_ms > get_start_ms(one) &&
	    (valid_ms >= results->failed_ms || valid_ms > one->ended_ms);
}

static void
find_direct_success(struct faults *faults, struct retest *one,
    const struct backend_status *status)
{
	const struct replica_record *record;

	/* A log does not show whether the output was garbled. */
	if (one->has_direct_success || one->class == FAULT_BACKEND_BADOUTPUT)
		return;
	RECORD_EACH(record, status)
		if (covers(one, status, record->model) &&
		    record_get_history(status, record->model,
		    OF_DIRECT).completed_ms > get_start_ms(one))
			one->has_direct_success = true;
	faults->findings.revision += one->has_direct_success;
}

/* Check whether the state of the server is another fault's business. */
static bool
is_superseded(const struct faults *faults, const struct retest *one,
    const struct backend_status *status)
{
	if (status->wants_key || backend_state_sleeps(status->state))
		return true;
	return one->class != FAULT_BACKEND_CRASH &&
	    concerns_backend(one->class) &&
	    status->state == DROVER_BACKEND_STATE_DOWN &&
	    findings_find(&faults->findings, FAULT_BACKEND_CRASH,
	    one->place.object, "") != NULL;
}

static enum recovery_state
judge_recovery(const struct faults *faults, struct retest *one,
    const struct backend_status *status)
{
	struct results results = collect_results(one, status);
	int64_t now_ms = faults->checked_ms, limit_ms = 0;
	bool failed_lately = results.failed_ms != 0 &&
	    now_ms - results.failed_ms < RECOVERY_FAILURE_MS;

	one->canary_fails = results.canary_fails &&
	    status->state == DROVER_BACKEND_STATE_UP;
	if (is_verified(one, &results))
		return RECOVERY_OVER;
	if (one->state == RECOVERY_UNVERIFIED)
		return now_ms - one->ready_ms < FAULT_QUIET_MS ?
		    RECOVERY_UNVERIFIED : RECOVERY_OVER;
	if (is_superseded(faults, one, status))
		return RECOVERY_UNVERIFIED;
	if (status->state != DROVER_BACKEND_STATE_UP) {
		one->ready_ms = now_ms;
		return status->state == DROVER_BACKEND_STATE_ERROR ?
		    RECOVERY_FAILING : RECOVERY_PENDING;
	}
	if (results.canary_fails ||
	    (failed_lately && results.failed_ms > one->ready_ms))
		return RECOVERY_FAILING;
	if (can_send_canary(one, status) || status->routed >= 1 ||
	    status->first_round)
		limit_ms = RECOVERY_PATIENCE_MS;
	else if (failed_lately && one->class != FAULT_MODEL_DAMAGED)
		limit_ms = RECOVERY_CLIENTS_MS;
	return now_ms - one->ready_ms < limit_ms ? RECOVERY_PENDING :
	    RECOVERY_UNVERIFIED;
}

/* The symptom of a backend's finding is no longer what is wrong with it. */
static void
describe_failure(struct faults *faults, struct finding_standing *standing,
    const struct backend_status *status)
{
	char text[sizeof(standing->text)], whole[256];
	const char *reason = "its requests still fail";

	if (status->state == DROVER_BACKEND_STATE_ERROR)
		reason = status->message;
	else if (status->canary_errors > 0)
		reason = status->canary_error;
	else if (status->canary == CANARY_OUTCOME_WRONG)
		reason = "its output is garbled";
	else if (status->canary == CANARY_OUTCOME_FAILED)
		reason = "a canary got no response";
	str_fmt(whole, sizeof(whole),
	    "the server has given no valid response yet: %s", reason);
	COPY(text, whole);
	line_make(text);
	if (strcmp(standing->text, text) == 0)
		return;
	memcpy(standing->text, text, strlen(text) + 1);
	faults->findings.revision++;
}

static void
update_finding(struct faults *faults, const struct retest *one,
    const struct backend_status *status)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing = findings_find(findings, one->class,
	    one->place.object, one->place.device);

	if (standing == NULL)
		return;
	if (one->state >= RECOVERY_UNVERIFIED) {
		*standing = findings->standing[--findings->standing_count];
		return;
	}
	standing->recovering = one->state == RECOVERY_PENDING;
	if (one->state == RECOVERY_FAILING && concerns_backend(one->class))
		describe_failure(faults, standing, status);
}

void
recovery_add_unverified(struct faults *faults, enum fault_class class,
    const struct finding_place *place)
{
	struct findings *findings = &faults->findings;

	if (findings->unverified == NULL)
		findings->unverified = calloc(RECOVERY_MAX,
		    sizeof(*findings->unverified));
	if (findings->unverified != NULL &&
	    findings->unverified_count < RECOVERY_MAX)
		findings->unverified[findings->unverified_count++] =
		    (struct finding_unverified){ *place, class };
}

static void
list_unverified(struct faults *faults)
{
	const struct retest *one = faults->recoveries.list;

	faults->findings.unverified_count = 0;
	for (size_t i = 0; i < faults->recoveries.count; i++, one++)
		if (one->state == RECOVERY_UNVERIFIED &&
		    !one->has_direct_success)
			recovery_add_unverified(faults, one->class,
			    &one->place);
}

static bool
is_on_backend(const struct faults *faults, const struct retest *one,
    const char *backend)
{
	char object[TARGET_BYTES];

	target_of_backend(object, faults->node, backend);
	return strcmp(object, one->place.object) == 0;
}

void
recovery_step(struct faults *faults, const struct backend_status *backends,
    size_t count)
{
	struct recoveries *all = &faults->recoveries;
	const struct backend_status *status;
	enum recovery_state state;
	struct retest *one;

	for (size_t i = all->count; i-- > 0;) {
		one = &all->list[i];
		status = NULL;
		for (size_t k = 0; k < count; k++)
			if (is_on_backend(faults, one, backends[k].name))
				status = &backends[k];
		if (status != NULL)
			find_direct_success(faults, one, status);
		state = status == NULL ? RECOVERY_OVER :
		    judge_recovery(faults, one, status);
		faults->findings.revision += state != one->state;
		one->state = state;
		update_finding(faults, one, status);
		if (state == RECOVERY_OVER)
			*one = all->list[--all->count];
	}
	list_unverified(faults);
}

/* A finding that has ended is worth one canary, once that becomes possible. */
const char *
recovery_find_model(const struct faults *faults,
    const struct backend_status *status)
{
	const struct retest *one = faults->recoveries.list;

	for (size_t i = 0; i < faults->recoveries.count; i++, one++)
		if (is_on_backend(faults, one, status->name) &&
		    status->state == DROVER_BACKEND_STATE_UP &&
		    can_send_canary(one, status) &&
		    (one->state != RECOVERY_UNVERIFIED ||
		    status->canary_ms < one->ready_ms))
			return one->model;
	return NULL;
}

bool
recovery_is_failing(const struct faults *faults, const char *backend)
{
	const struct retest *one = faults->recoveries.list;

	for (size_t i = 0; i < faults->recoveries.count; i++, one++)
		if (one->state == RECOVERY_FAILING && one->canary_fails &&
		    concerns_backend(one->class) &&
		    is_on_backend(faults, one, backend))
			return true;
	return false;
}
