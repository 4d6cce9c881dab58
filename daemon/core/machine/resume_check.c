#include "core/machine/resume_check.h"

#include <math.h>

#include <drover/rows.h>

#include "core/replicas/record.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/name.h"

/* The share varies by this many points with the context and other models. */
#define SHARE_SLACK	10
#define NAME_BYTES	22

#define CONCLUDE(result, OUTCOME, ...) do {				\
	(result)->outcome = RESUME_##OUTCOME;				\
	str_fmt((result)->text, sizeof((result)->text), __VA_ARGS__);	\
} while (0)

/* One model of one backend in the present sample. */
struct resume_subject {
	const struct backend_status	*backend;
	const char			*model;
	bool				 loaded;
	double				 share;
	enum drover_cpu_reason		 reason;
};

void
resume_check_start(struct resume_check *check, int64_t now_ms)
{
	struct resume_replica *replica = check->replicas;

	check->woke_ms = now_ms;
	check->silent_ms = 0;
	check->gpus_reported = check->gpus == 0;
	check->awaits_load = true;
	for (; replica < check->replicas + RESUME_REPLICAS_MAX; replica++) {
		replica->survivor = replica->loaded;
		replica->suspect_ms = 0;
		/* A model that does not use a GPU has nothing to prove. */
		replica->reported = replica->loaded && (isnan(replica->share) ?
		    check->gpus == 0 : replica->share == 0);
	}
}

static bool
is_recent(const struct resume_check *check, int64_t now_ms)
{
	return check->woke_ms != 0 &&
	    now_ms - check->woke_ms < RESUME_WINDOW_MS;
}

bool
resume_check_is_busy(const struct resume_check *check, int64_t now_ms)
{
	const struct resume_replica *replica = check->replicas;

	if (check->woke_ms == 0)
		return false;
	for (; replica < check->replicas + RESUME_REPLICAS_MAX; replica++)
		if (replica->suspect_ms != 0 ?
		    now_ms - replica->suspect_ms <= 2 * RESUME_GRACE_MS :
		    replica->survivor && !replica->reported &&
		    is_recent(check, now_ms))
			return true;
	return !check->gpus_reported || check->silent_ms != 0;
}

static uint64_t
find_responding(const struct resume_input *input)
{
	const double *value;
	uint64_t gpus = 0;

	for (size_t i = 0; i < MIN(input->gpu_count, (size_t)64); i++) {
		value = input->gpus[i].value;
		if (value[DEVICE_METRIC_lost] != 1 &&
		    value[DEVICE_METRIC_missing] != 1 &&
		    (!isnan(value[DEVICE_METRIC_used]) ||
		    !isnan(value[DEVICE_METRIC_busy])))
			gpus |= UINT64_C(1) << i;
	}
	return gpus;
}

static void
check_gpus(struct resume_check *check, const struct resume_input *input,
    struct resume_result *result)
{
	uint64_t responding = find_responding(input);
	uint64_t silent = check->gpus & ~responding;

	if (check->woke_ms == 0 || (check->gpus_reported &&
	    check->silent_ms == 0 && !is_recent(check, input->now_ms))) {
		check->gpus = responding | (input->suspending ? silent : 0);
		return;
	}
	if (silent == 0)
		check->silent_ms = 0;
	else if (check->silent_ms == 0)
		check->silent_ms = input->now_ms;
	if (silent != 0 &&
	    input->now_ms - check->silent_ms >= RESUME_GRACE_MS)
		CONCLUDE(result, FAILED, "gpu/%d did not respond",
		    __builtin_ctzll(silent));
	else if (silent == 0 && !check->gpus_reported &&
	    input->now_ms - check->woke_ms >= input->stale_ms) {
		check->gpus_reported = true;
		CONCLUDE(result, PASSED, "the GPUs respond after the "
		    "suspension; the next model to run will test them");
	}
}

static struct resume_subject
describe_model(const struct resume_input *input,
    const struct backend_status *backend, const struct backend_model *model)
{
	struct resume_subject subject = { .backend = backend,
		.model = model->name, .share = NAN,
		.loaded = model->state == DROVER_MODEL_STATE_LOADED };
	const struct drover_offload_row *row;

	if (subject.loaded && model->memory_bytes > 0)
		subject.share = 100 * model->memory_gpu_bytes /
		    model->memory_bytes;
	if (!subject.loaded)
		return subject;
	TABLE_IMAGE_EACH(row, input->offload)
		if (strcmp(row->backend, backend->name) == 0 &&
		    model_name_same(row->model, model->name)) {
			subject.share = row->gpu_share;
			subject.reason = row->cpu_reason;
		}
	return subject;
}

/* A model that is loaded replaces the one that was loaded longest ago. */
static struct resume_replica *
find_replica(struct resume_check *check, const struct resume_subject *subject)
{
	uint64_t key = hash_string(name_hash_model(subject->model),
	    subject->backend->name);
	struct resume_replica *replica = check->replicas, *oldest = replica;

	for (; replica < check->replicas + RESUME_REPLICAS_MAX; replica++) {
		if (replica->key == key)
			return replica;
		if (replica->seen_ms < oldest->seen_ms)
			oldest = replica;
	}
	if (!subject->loaded)
		return NULL;
	*oldest = (struct resume_replica){ .key = key, .share = NAN };
	return oldest;
}

/* Return true once the replica has looked broken for the grace period. */
static bool
stays_suspect(struct resume_replica *replica, int64_t now_ms)
{
	if (replica->suspect_ms == 0)
		replica->suspect_ms = now_ms;
	return now_ms - replica->suspect_ms >= RESUME_GRACE_MS;
}

static bool
has_served(const struct resume_subject *subject, int64_t since_ms)
{
	const struct backend_status *backend = subject->backend;

	return backend->nonsense_ms < since_ms && record_get_history(backend,
	    subject->model, OF_CLIENTS | OF_TRUSTED).served_ms >= since_ms;
}

/* The server reports a survivor as on the GPU even if its context is lost. */
static void
check_survivor(const struct resume_check *check, struct resume_replica *replica,
    const struct resume_subject *subject, int64_t now_ms,
    struct resume_result *result)
{
	const struct backend_status *backend = subject->backend;
	enum canary_outcome canary = backend->canary_ms >= check->woke_ms &&
	    model_name_same(backend->canary_model, subject->model) ?
	    backend->canary : CANARY_OUTCOME_NONE;
	bool failed = canary == CANARY_OUTCOME_FAILED;

	if (canary == CANARY_OUTCOME_GOOD ||
	    has_served(subject, check->woke_ms)) {
		replica->reported = true;
		replica->suspect_ms = 0;
		CONCLUDE(result, PASSED, "%s stayed loaded during the "
		    "suspension, and works", CLIP(subject->model, NAME_BYTES));
	} else if (canary == CANARY_OUTCOME_WRONG ||
	    backend->nonsense_ms >= check->woke_ms)
		CONCLUDE(result, FAILED, "%s produced garbage",
		    CLIP(subject->model, NAME_BYTES));
	/* A runner exits on a CUDA error.  Mere slowness gets more time. */
	else if (failed && (!subject->loaded || stays_suspect(replica, now_ms)))
		CONCLUDE(result, FAILED, "%s stopped working",
		    CLIP(subject->model, NAME_BYTES));
	else if (subject->loaded)
		result->probe_model = subject->model;
}

static bool
is_gpu_error(enum drover_cpu_reason reason)
{
	return reason == DROVER_CPU_REASON_GPU_ERROR ||
	    reason == DROVER_CPU_REASON_GPU_GONE;
}

/* Return true if a model has left the GPU without an innocent reason. */
static bool
has_fallen(const struct resume_replica *replica,
    const struct resume_subject *subject)
{
	if (is_gpu_error(subject->reason))
		return replica->share != 0;
	if (subject->reason == DROVER_CPU_REASON_UNEXPLAINED ||
	    subject->reason == DROVER_CPU_REASON_UNDETECTED ||
	    subject->reason == DROVER_CPU_REASON_NO_ACCESS)
		return subject->share < replica->share - SHARE_SLACK;
	return subject->reason == 0 && subject->share == 0 &&
	    replica->share > 0;
}

/* A suspect that is unloaded in the grace period remains one. */
static void
check_load(struct resume_check *check, struct resume_replica *replica,
    const struct resume_subject *subject, int64_t now_ms,
    struct resume_result *result)
{
	if (subject->loaded ? has_fallen(replica, subject) :
	    replica->suspect_ms != 0) {
		if (stays_suspect(replica, now_ms) ||
		    is_gpu_error(subject->reason))
			CONCLUDE(result, FAILED, "%s fell back to the CPU",
			    CLIP(subject->model, NAME_BYTES));
		return;
	}
	if (isnan(subject->share))
		return;
	/* The reason for a smaller share is found with a delay. */
	if (subject->reason == 0 &&
	    subject->share < replica->share - SHARE_SLACK &&
	    !stays_suspect(replica, now_ms))
		return;
	replica->suspect_ms = 0;
	if (subject->share == 0)
		return;
	check->awaits_load = false;
	CONCLUDE(result, PASSED, "%s has loaded with %.0f %% in GPU memory "
	    "after the suspension", CLIP(subject->model, NAME_BYTES),
	    subject->share);
}

static void
check_model(struct resume_check *check, const struct resume_subject *subject,
    int64_t now_ms, struct resume_result *result)
{
	struct resume_replica *replica = find_replica(check, subject);
	bool decides = result->outcome == RESUME_NOTHING;

	if (replica == NULL)
		return;
	replica->loaded = subject->loaded;
	if (subject->loaded)
		replica->seen_ms = now_ms;
	/* One sample has one outcome, and the others follow. */
	if (!decides)
		return;
	/* A restarted server has the same models, but perhaps on the CPU. */
	if (replica->survivor && subject->loaded &&
	    has_fallen(replica, subject))
		replica->survivor = false;
	if (replica->survivor && !replica->reported)
		check_survivor(check, replica, subject, now_ms, result);
	else if (!replica->survivor && check->awaits_load)
		check_load(check, replica, subject, now_ms, result);
	else
		replica->suspect_ms = 0;
	if (replica->survivor && !subject->loaded) {
		replica->survivor = false;
		replica->suspect_ms = 0;
	}
	if (!isnan(subject->share) && replica->suspect_ms == 0 &&
	    (subject->share > 0 || !check->awaits_load ||
	    isnan(replica->share)))
		replica->share = subject->share;
}

struct resume_result
resume_check_sample(struct resume_check *check,
    const struct resume_input *input)
{
	struct resume_result result = { .outcome = RESUME_NOTHING };
	const struct backend_status *backend = input->backends;
	struct resume_subject subject;
	const char *probed;

	check_gpus(check, input, &result);
	for (size_t i = 0; i < input->backend_count; i++, backend++) {
		probed = result.probe_model;
		for (size_t k = 0; !backend->hosted && k < backend->model_count;
		    k++) {
			subject = describe_model(input, backend,
			    &backend->models[k]);
			if (!backend->models[k].elsewhere)
				check_model(check, &subject, input->now_ms,
				    &result);
		}
		if (result.probe_model != probed)
			result.probe_backend = i;
	}
	return result;
}
