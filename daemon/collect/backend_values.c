/* Conversion of poll results into the values of metrics_backend.def. */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "collect/backend_driver.h"
#include "collect/backend_watch.h"
#include "config/backend_kind.h"
#include "lib/str.h"

static void
values_clear(struct backend_watch *watch)
{
	size_t i;

	for (i = 0; i < BACKEND_METRICS; i++)
		if (i != BACKEND_METRIC_probes &&
		    i != BACKEND_METRIC_probe_failures)
			watch->status.value[i] = NAN;
	watch->status.steps = NAN;
}

void
backend_forget(struct backend_watch *watch)
{
	values_clear(watch);
	watch->status.refuses = false;
	watch->status.wants_key = false;
	model_list_forget_state(&watch->models);
	model_list_clear(&watch->loaded);
	watch->loaded_known = false;
	watch->metrics_known = false;
	watch->slots_known = false;
	memset(&watch->props, 0, sizeof(watch->props));
	watch->props.slots_total = NAN;
	watch->props.context_tokens = NAN;
	backend_progress_reset(&watch->progress);
	watch->slow_next_ms = 0;
}

/*
 * Estimate the keep-alive time of a model as the longest remaining time seen
 * so far.  Round up to ten seconds, since users configure round values.
 */
static int64_t
estimate_keep_alive_s(const struct canary_question *before,
    const struct backend_model *model)
{
	int64_t left_s = model->expires_ns / 1000000000 - time(NULL);

	left_s = (left_s + 9) / 10 * 10;
	return strcmp(before->model, model->name) == 0 &&
	    before->stay_s > left_s ? before->stay_s : left_s;
}

/*
 * Return the suspect model if it is loaded, else the first loaded, or NULL.
 * Never choose a model that the server might have to swap in.
 */
static const struct backend_model *
select_canary_model(const struct backend_watch *watch)
{
	const struct backend_traits *traits =
	    backend_traits(watch->status.kind);
	const struct backend_model *model, *chosen = NULL;
	bool any = !traits->hides_states || watch->models.count == 1;
	size_t i;

	for (i = 0; i < watch->models.count; i++) {
		model = &watch->models.models[i];
		if (model->state == DROVER_MODEL_STATE_LOADING &&
		    traits->swaps_models)
			return NULL;
		if (model->state == DROVER_MODEL_STATE_LOADED &&
		    ((any && chosen == NULL) ||
		    strcmp(model->name, watch->canary_model) == 0))
			chosen = model;
	}
	return chosen;
}

void
backend_canary_question(struct backend_watch *watch)
{
	struct canary_question *question = &watch->canary_question;
	const struct canary_question before = *question;
	const struct backend_model *model = select_canary_model(watch);

	question->model[0] = '\0';
	question->kind = watch->status.kind;
	question->several = watch->props.several;
	if (model == NULL)
		return;
	str_copy(question->model, sizeof(question->model), model->name);
	str_copy(question->id, sizeof(question->id), backend_model_id(model));
	/* A rejection of canaries applied only to the previous model. */
	if (strcmp(before.model, question->model) != 0)
		canary_forget(watch->canary);
	question->context_tokens = model->context_tokens;
	question->expires_ns = model->expires_ns;
	question->stay_s = estimate_keep_alive_s(&before, model);
}

void
backend_status_conclude(struct backend_status *status, double connections,
    double idle, double routed)
{
	double *value = status->value;
	double busy = value[BACKEND_METRIC_slots_busy];
	double deferred = value[BACKEND_METRIC_requests_deferred];
	bool known = !isnan(busy);

	value[BACKEND_METRIC_connections] = connections;
	/* The server does not yet report requests that are in transit. */
	if (known)
		value[BACKEND_METRIC_in_flight] = fmax(routed,
		    busy + (isnan(deferred) ? 0 : deferred));
	else if (isnan(connections) && status->refuses)
		value[BACKEND_METRIC_in_flight] = 0;
	else
		value[BACKEND_METRIC_in_flight] = connections - idle + routed;
}

/*
 * Exclude our own canary from the load.  If it arrived while all slots were
 * busy, it is among the deferred requests.
 */
void
backend_exclude_canary(struct backend_watch *watch)
{
	double *value = watch->status.value;

	if (!watch->canary_counted || !canary_is_pending(watch->canary))
		return;
	if (value[BACKEND_METRIC_requests_deferred] >= 1)
		value[BACKEND_METRIC_requests_deferred]--;
	else if (value[BACKEND_METRIC_slots_busy] >= 1)
		value[BACKEND_METRIC_slots_busy]--;
}

void
backend_conclude(struct backend_watch *watch)
{
	values_clear(watch);
	watch->status.value[BACKEND_METRIC_probe_time] = watch->probe_ms;
	backend_driver_of(watch)->conclude(watch);
}
