#include "collect/prompt_cache.h"

#include <math.h>
#include <stdlib.h>

#include "collect/process_limits.h"
#include "config/backend_kind.h"

#define DEFAULT_MIB	8192
/* The heap and the other buffers add to a full cache. */
#define OVERHEAD	1.25
/* This usage counts as exhausted in trends.def. */
#define FULL_PERCENT	95

/* A negative number removes the limit, and 0 disables the cache. */
static double
parse_limit(const char *option, const char *variable)
{
	const char *text = option[0] != '\0' ? option : variable;
	char *end;
	long mib = strtol(text, &end, 10);

	if (end == text)
		mib = DEFAULT_MIB;
	return mib < 0 ? INFINITY : (double)mib * 0x1p20;
}

const struct backend_model *
prompt_cache_find_model(const struct work_member *member,
    const struct backend_status *status)
{
	const struct backend_model *model, *found = NULL;
	size_t matches = 0;

	if (!backend_traits(status->kind)->has_engines)
		return status->model_count == 1 ? status->models : NULL;
	for (size_t i = 0; i < status->model_count; i++) {
		model = &status->models[i];
		if (model->blob == 0 || model->blob != member->program.blob)
			continue;
		if (model->state == DROVER_MODEL_STATE_LOADED)
			return model;
		found = model;
		matches++;
	}
	return matches == 1 ? found : NULL;
}

static void
measure_growth(struct work_member *member, const struct backend_model *model)
{
	struct prompt_cache *cache = &member->cache;
	double reported_bytes = model->memory_bytes - model->memory_gpu_bytes;
	double bytes = process_limits_private("", member->pid);

	/* Keep the last size of a process that is exiting. */
	if (bytes == 0)
		return;
	if (cache->base_bytes == 0 || bytes < cache->base_bytes)
		cache->base_bytes = bytes;
	/* The model's own buffers become resident only when they are used. */
	cache->bytes = fmax(fmin(bytes - cache->base_bytes,
	    cache->resident_bytes - reported_bytes), 0);
}

void
prompt_cache_sample(struct work *work, const char *setting,
    struct backend_status *status)
{
	struct prompt_cache_sum *sum = &status->prompt_cache;
	struct work_member *member = work->members;
	const struct backend_model *model;

	*sum = (struct prompt_cache_sum){
		.group_bytes = work->memory_limit_bytes };
	for (; member < work->members + work->count; member++) {
		if (!backend_traits(member->program.kind)->llama_options)
			continue;
		model = prompt_cache_find_model(member, status);
		if (status->state == DROVER_BACKEND_STATE_UP && model != NULL &&
		    model->state == DROVER_MODEL_STATE_LOADED)
			measure_growth(member, model);
		if (member->cache.base_bytes == 0)
			continue;
		member->cache.limit_bytes = parse_limit(
		    member->program.cache_ram, setting);
		sum->bytes += member->cache.bytes;
		sum->limit_bytes += member->cache.limit_bytes;
	}
}

bool
prompt_cache_explains(double bytes, double limit_bytes)
{
	return bytes >= PROMPT_CACHE_MIN_BYTES &&
	    bytes <= OVERHEAD * limit_bytes;
}

bool
prompt_cache_fits(const struct prompt_cache_sum *sum, double total_bytes,
    double used_percent)
{
	return !(used_percent + 100 * fmax(sum->limit_bytes - sum->bytes, 0) /
	    total_bytes >= FULL_PERCENT);
}
