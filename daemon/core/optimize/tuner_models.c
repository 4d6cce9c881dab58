/*
 * A setting of a server affects all of its models, while the gain of a trial is
 * measured for only one.  This file checks that none of them is harmed.
 */
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/regression.h"
#include "core/optimize/tuner_parts.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "text/gpu_use.h"

/* Requests that are needed on each side to compare speeds. */
#define REQUESTS_MIN	8
#define FAILURES_MIN	2
/* These models have no peers to cancel noise, so allow a wide margin. */
#define SPEED_KEPT	0.8
#define GPU_SHARE_KEPT	0.95
/* A direct request that began longer ago is not added to a baseline. */
#define DIRECT_AGE_MS	3600000

double
tuner_get_gpu_share(const struct tuner *tuner,
    const struct drover_model_row *replica)
{
	const struct drover_offload_row *row;

	if (tuner->tables.offloads != NULL)
		TABLE_IMAGE_EACH(row, tuner->tables.offloads)
			if (strcmp(row->node, replica->node) == 0 &&
			    strcmp(row->backend, replica->backend) == 0 &&
			    model_name_identical(row->model, replica->name))
				return row->gpu_share / 100;
	return gpu_use_derive_share(replica->memory, replica->memory_gpu) / 100;
}

double
tuner_count_failures(const struct tuner *tuner,
    const struct drover_route_row *route, bool is_loaded)
{
	const struct drover_offload_row *row;

	if (!(route->failures > 0) || tuner->tables.offloads == NULL)
		return route->failures;
	TABLE_IMAGE_EACH(row, tuner->tables.offloads)
		if (strcmp(row->node, route->node) == 0 &&
		    strcmp(row->backend, route->backend) == 0 &&
		    model_name_same(row->model, route->model))
			return isnan(row->blamed) ? route->failures :
			    row->blamed;
	/* The row disappears during a restart, which must not add failures. */
	return is_loaded ? route->failures : NAN;
}

static struct tuner_model *
get_model(struct tuner_track *track, const struct drover_route_row *route)
{
	struct tuner_model *model = track->models;

	for (; model < track->models + track->model_count; model++)
		if (model_name_same(model->name, route->model))
			return model;
	if (track->model_count == TUNER_MODELS_MAX)
		return NULL;
	track->model_count++;
	*model = (struct tuner_model){ .name = "" };
	str_set(model->name, sizeof(model->name), route->model);
	return model;
}

void
tuner_sample_models(const struct tuner *tuner, struct tuner_track *track,
    double step_s)
{
	const struct drover_model_row *replica;
	const struct drover_route_row *route;
	struct tuner_model_period *period;
	struct tuner_model *model;
	char target[TARGET_BYTES];
	double failures;

	TABLE_IMAGE_EACH(route, tuner->tables.routes) {
		target_of_backend(target, route->node, route->backend);
		if (strcmp(target, track->target) != 0)
			continue;
		replica = tuner_find_replica(tuner, target, route->model);
		if ((replica == NULL && !(route->requests > 0)) ||
		    (model = get_model(track, route)) == NULL)
			continue;
		period = track->plan == 0 ? &model->before : &model->after;
		failures = tuner_count_failures(tuner, route, replica != NULL);
		/* Skip the requests served while the plan was pending. */
		if (period->seconds <= 0)
			model->last = (struct tuner_counts){ route->tokens,
				route->requests, failures, 0 };
		period->seconds += step_s;
		period->sums.busy_s += fmax(route->in_flight, 0) * step_s;
		period->sums.tokens +=
		    fmax(route->tokens - model->last.tokens, 0);
		period->sums.requests +=
		    fmax(route->requests - model->last.requests, 0);
		period->sums.failures +=
		    fmax(failures - model->last.failures, 0);
		model->last = (struct tuner_counts){ route->tokens,
			route->requests, failures, route->in_flight };
		if (replica == NULL)
			continue;
		period->loaded = true;
		period->context = replica->context;
		period->gpu_share = tuner_get_gpu_share(tuner, replica);
	}
}

static bool
fails_more(const struct trial_side *before, const struct trial_side *after)
{
	return after->failures >= FAILURES_MIN &&
	    after->failures / fmax(after->requests, 1) >
	    2 * before->failures / fmax(before->requests, 1);
}

/* More slots slow each response, which is no harm if more is served. */
static bool
is_slower(const struct tuner_model *model)
{
	const struct trial_side *before = &model->before.sums;
	const struct trial_side *after = &model->after.sums;

	return before->requests >= REQUESTS_MIN &&
	    after->requests >= REQUESTS_MIN && before->busy_s > 0 &&
	    after->tokens * before->busy_s <
	    SPEED_KEPT * before->tokens * after->busy_s &&
	    SPEED_KEPT * after->tokens * model->before.seconds <
	    before->tokens * model->after.seconds;
}

static const char *
find_harm(const struct tuner_track *track, const struct tuner_model *model)
{
	const struct tuner_model_period *before = &model->before;
	const struct tuner_model_period *after = &model->after;

	if (after->context > 0 && after->context < before->context)
		return "has a smaller context";
	if (after->loaded &&
	    after->gpu_share < GPU_SHARE_KEPT * before->gpu_share)
		return "no longer fits in GPU memory";
	/* The trial's own model has a more exact test against its peers. */
	if (model_name_same(model->name, track->model))
		return NULL;
	if (fails_more(&before->sums, &after->sums))
		return "fails more often";
	return track->verdict == PLAN_VERDICT_HELPED && is_slower(model) ?
	    "is slower" : NULL;
}

void
tuner_judge_models(struct tuner_track *track)
{
	const char *harm;
	size_t i;

	for (i = 0; i < track->model_count; i++) {
		if ((harm = find_harm(track, &track->models[i])) == NULL)
			continue;
		track->verdict = PLAN_VERDICT_WORSE;
		str_fmt(track->why, sizeof(track->why), "%s %s",
		    CLIP(track->models[i].name, 95), harm);
		return;
	}
}

/*
 * Direct requests can be forged, so they neither end a trial early nor count
 * towards its gain.  Without a gain, the trial's plan restores the old value.
 */
void
tuner_judge_direct(const struct tuner *tuner, struct tuner_track *track,
    const struct row_plan *plan)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(tuner->healer, tuner->shared), track->target);
	struct direct_results *after = &track->direct_after;

	if (backend != NULL)
		regression_count_direct(plan == NULL ? &track->direct_before :
		    after, tuner->healer, backend, plan == NULL ?
		    DIRECT_AGE_MS : tuner->cluster_ms - plan->acted_ms);
	if (track->verdict != PLAN_VERDICT_HELPED ||
	    !regression_compare_direct(&track->direct_before, after))
		return;
	track->verdict = PLAN_VERDICT_NO_EFFECT;
	str_fmt(track->why, sizeof(track->why), "%" PRId64 " of %" PRId64
	    " direct requests failed after the change", after->failed,
	    after->served + after->failed);
}

bool
tuner_has_single_slot(const struct tuner *tuner,
    const struct tuner_track *track)
{
	const struct drover_route_row *route;
	char target[TARGET_BYTES];

	TABLE_IMAGE_EACH(route, tuner->tables.routes) {
		target_of_backend(target, route->node, route->backend);
		if (strcmp(target, track->target) == 0 &&
		    model_name_same(route->model, track->model))
			return route->single_slot;
	}
	return false;
}

double
tuner_largest_context(const struct tuner *tuner,
    const struct tuner_track *track)
{
	const struct service *service = healer_get_service(tuner->healer,
	    tuner->shared);
	const struct service_backend *backend = service_backend(service,
	    track->target);
	const struct drover_model_row *replica;
	double largest = 0, context;
	size_t j;

	if (backend == NULL)
		return NAN;
	REPLICA_EACH_ON_BACKEND(entry, backend->indexed) {
		replica = entry->row;
		/* A cloud model is never loaded, and has its own context. */
		if (replica->cloud == DROVER_FLAG_YES)
			continue;
		context = replica->state == DROVER_MODEL_STATE_LOADED ?
		    replica->context : NAN;
		for (j = 0; j < track->model_count; j++)
			if (model_name_same(track->models[j].name,
			    replica->name))
				context = fmax(context,
				    track->models[j].before.context);
		if (!(context > 0))
			return NAN;
		largest = fmax(largest, context);
	}
	return largest;
}
