/* The driver for llama-server. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "collect/backend_driver.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"

static enum verdict
take_health(struct backend_watch *watch, const struct http_result *result)
{
	(void)watch;
	return backend_verdict(llama_parse_health(result->body,
	    result->body_bytes));
}

/* Sum the metrics, since each model has its own server and counters. */
static void
add_metrics(struct backend_watch *watch, const struct server_metrics *more)
{
	struct server_metrics *sum = &watch->metrics;

	if (!watch->metrics_known) {
		*sum = *more;
		return;
	}
	sum->tokens_predicted_total += more->tokens_predicted_total;
	sum->prompt_tokens_total += more->prompt_tokens_total;
	sum->requests_processing += more->requests_processing;
	sum->requests_deferred += more->requests_deferred;
	sum->steps += more->steps;
}

/* Return true if c needs no escaping in a URL query. */
static bool
is_url_safe(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	    (c >= '0' && c <= '9') || strchr("-._~/", c) != NULL;
}

/*
 * Build the path of a request about one model.  Such a request normally loads
 * the model, which may evict a busy one, so autoload is turned off.  Returns
 * false if the path does not fit.
 */
static bool
format_model_path(char path[HTTP_PATH_BYTES], const char *about,
    const char *model)
{
	int error = str_build(path, HTTP_PATH_BYTES, "%s?autoload=false&model=",
	    about);

	for (; error == 0 && *model != '\0'; model++)
		error = str_extend(path, HTTP_PATH_BYTES,
		    is_url_safe(*model) ? "%c" : "%%%02X",
		    (unsigned char)*model);
	return error == 0;
}

/* Return the nth loaded model, and the path of a request about it, or NULL. */
static const struct backend_model *
find_nth_model(const struct backend_watch *watch, const char *about, size_t nth,
    char path[HTTP_PATH_BYTES])
{
	const struct backend_model *model = watch->loaded.models;

	for (size_t i = 0; i < watch->loaded.count; i++, model++)
		if (model->state == DROVER_MODEL_STATE_LOADED &&
		    format_model_path(path, about, backend_model_id(model)) &&
		    nth-- == 0)
			return model;
	return NULL;
}

static bool
nth_model_path(const struct backend_watch *watch, const char *about, size_t nth,
    char path[HTTP_PATH_BYTES])
{
	if (watch->props.several)
		return find_nth_model(watch, about, nth, path) != NULL;
	str_set(path, HTTP_PATH_BYTES, about);
	return nth == 0;
}

static bool
metrics_path(const struct backend_watch *watch, size_t nth,
    char path[HTTP_PATH_BYTES])
{
	return nth_model_path(watch, "/metrics", nth, path);
}

static enum verdict
take_metrics(struct backend_watch *watch, const struct http_result *result)
{
	struct server_metrics metrics;
	char path[HTTP_PATH_BYTES];

	watch->answers++;
	if (llama_parse_metrics(result->body, result->body_bytes,
	    &metrics) != 0)
		return VERDICT_FAILED;
	if (!watch->metrics_known)
		watch->summed.metrics = 0;
	if (metrics_path(watch, watch->round.asked, path))
		watch->summed.metrics += hash_string(HASH_START, path);
	add_metrics(watch, &metrics);
	watch->metrics_known = true;
	return VERDICT_NEXT;
}

static bool
slots_path(const struct backend_watch *watch, size_t nth,
    char path[HTTP_PATH_BYTES])
{
	return nth_model_path(watch, "/slots", nth, path);
}

/*
 * Unlike the other endpoints, /metrics and /slots wake llama-server and keep
 * it awake, so they are polled only while it is in use.
 */
static bool
metrics_wanted(const struct backend_watch *watch)
{
	return !watch->props.sleeping &&
	    (!watch->use_reported || watch->in_use);
}

static bool
slots_wanted(const struct backend_watch *watch)
{
	if (!metrics_wanted(watch))
		return false;
	if (!watch->props.can_sleep || !watch->metrics_known)
		return true;
	return !(watch->metrics.requests_processing == 0);
}

/* Only the slots show which of several models has direct clients. */
static void
note_model_use(struct backend_watch *watch)
{
	char path[HTTP_PATH_BYTES];
	const struct backend_model *model = find_nth_model(watch, "/slots",
	    watch->round.asked, path);

	if (model != NULL && !watch->canary.counted &&
	    !canary_is_pending(watch->canary.sender))
		backend_watch_lift_canary_limits(watch, model->name);
}

static enum verdict
take_slots(struct backend_watch *watch, const struct http_result *result)
{
	struct llama_slots slots, *all = &watch->slots;
	size_t i;

	watch->answers++;
	if (llama_parse_slots(result->body, result->body_bytes, &slots) != 0)
		return VERDICT_FAILED;
	if (watch->props.several && slots.busy > 0)
		note_model_use(watch);
	if (watch->slots_known) {
		for (i = 0; i < slots.count &&
		    all->count < LLAMA_SLOTS_MAX; i++)
			all->slot[all->count++] = slots.slot[i];
		all->seen += slots.seen;
		all->busy += slots.busy;
	} else
		*all = slots;
	watch->slots_known = true;
	return VERDICT_NEXT;
}

/* A server with several models loads and unloads them at any time. */
static bool
models_wanted(const struct backend_watch *watch)
{
	return watch->slow_round || watch->props.several;
}

static enum verdict
take_models(struct backend_watch *watch, const struct http_result *result)
{
	watch->loaded_known = llama_parse_models(result->body,
	    result->body_bytes, &watch->loaded) == 0;
	return watch->loaded_known ? VERDICT_NEXT : VERDICT_FAILED;
}

/* Poll /props in slow rounds, or in every round if the server can sleep. */
static bool
props_wanted(const struct backend_watch *watch)
{
	return watch->slow_round || watch->props.can_sleep;
}

static enum verdict
take_props(struct backend_watch *watch, const struct http_result *result)
{
	uint64_t hash = hash_string(HASH_START, result->body);

	if (llama_parse_props(result->body, result->body_bytes,
	    &watch->props) != 0)
		return VERDICT_FAILED;
	/* The server may have been restarted with another model. */
	if (watch->rest_round && hash != watch->props.hash)
		watch->slow_next_ms = 0;
	watch->props.hash = hash;
	memcpy(watch->status.version, watch->props.version,
	    sizeof(watch->status.version));
	return VERDICT_NEXT;
}

/* Only the loaded ones of several models report their capabilities. */
static struct backend_model *
find_undescribed(const struct backend_watch *watch)
{
	struct backend_model *model = watch->models.models;

	for (size_t i = 0; watch->props.several && i < watch->models.count; i++)
		if (model[i].state == DROVER_MODEL_STATE_LOADED &&
		    !model[i].described)
			return &model[i];
	return NULL;
}

static bool
model_props_path(const struct backend_watch *watch, size_t nth,
    char path[HTTP_PATH_BYTES])
{
	const struct backend_model *model = find_undescribed(watch);

	return nth == 0 && model != NULL &&
	    format_model_path(path, "/props", backend_model_id(model));
}

static enum verdict
take_model_props(struct backend_watch *watch, const struct http_result *result)
{
	struct backend_model *model = find_undescribed(watch);
	struct llama_props props;

	(void)llama_parse_props(result->body, result->body_bytes, &props);
	if (model != NULL) {
		model->described = true;
		model->supports = props.supports;
		model->unsupported = props.unsupported;
	}
	return VERDICT_NEXT;
}

static const struct backend_endpoint llama_endpoints[] = {
	{ .path = "/health", .probe = true, .essential = true,
	    .take = take_health, .rest_turns = 1 },
	/* This is the first endpoint that requires the key. */
	{ .path = "/props", .essential = true, .wanted = props_wanted,
	    .take = take_props, .rest_turns = 2 },
	{ .path = "/v1/models", .wanted = models_wanted,
	    .take = take_models, .rest_turns = 3 },
	/* The order matters; see backend_progress.h. */
	{ .path = "/metrics", .question = metrics_path,
	    .wanted = metrics_wanted, .take = take_metrics },
	{ .path = "/slots", .question = slots_path, .wanted = slots_wanted,
	    .take = take_slots },
	{ .path = "/props", .question = model_props_path,
	    .take = take_model_props },
};

/*
 * Poll the endpoint that shows whether the models have fallen asleep.  One turn
 * in six notices that a server with several models has been replaced.
 */
static const struct backend_endpoint *
llama_at_rest(const struct backend_watch *watch)
{
	if (watch->props.several)
		return &llama_endpoints[watch->rest_turn % 6 == 0 ? 1 : 2];
	return watch->props.can_sleep ? &llama_endpoints[1] : NULL;
}

static void
conclude_llama_models(struct backend_watch *watch)
{
	static const struct model_list none;
	double *value = watch->status.value;
	struct backend_model *model, *now;
	size_t i, loaded = 0;

	if (!watch->loaded_known)
		return;
	/* After a load or an outage, a model may have another template. */
	for (i = 0; i < watch->models.count; i++) {
		model = &watch->models.models[i];
		now = model->described ? backend_model_find(
		    watch->loaded.models, watch->loaded.count, model->name) :
		    NULL;
		model->described = watch->props.several && now != NULL &&
		    (now->state == model->state ||
		    model->state == DROVER_MODEL_STATE_LOADED);
	}
	model_list_merge(&watch->models, &none, &watch->loaded);
	for (i = 0; i < watch->models.count; i++) {
		model = &watch->models.models[i];
		if (!model->described) {
			model->supports = watch->props.supports;
			model->unsupported = watch->props.unsupported;
		}
		if (watch->props.sleeping)
			model->state = DROVER_MODEL_STATE_STORED;
		if (model->state != DROVER_MODEL_STATE_LOADED)
			continue;
		loaded++;
		if (isnan(model->context_tokens))
			model->context_tokens = watch->props.context_tokens;
	}
	value[BACKEND_METRIC_models_stored] = (double)watch->loaded.seen;
	value[BACKEND_METRIC_models_loaded] = (double)loaded;
}

/*
 * Estimate KV cache usage from the slots, if the server does not report it.
 * Each slot reports the whole of a shared context.  The server purges idle
 * slots when that is full, so their prompts do not add up.
 */
static double
slots_used_percent(const struct backend_watch *watch)
{
	const struct llama_slots *slots = &watch->slots;
	const struct llama_slot *slot = slots->slot;
	bool is_shared = !watch->props.several && slots->count > 0 &&
	    llama_context_is_shared(&watch->status.context,
	    (double)slots->seen, slot->context);
	double used = 0, capacity = 0, largest = NAN;

	for (; slot < slots->slot + slots->count; slot++) {
		capacity = slot->context + (is_shared ? 0 : capacity);
		largest = fmax(largest, slot->used);
		if (slot->busy || !is_shared)
			used += fmax(slot->used, 0);
	}
	return !isnan(largest) && capacity > 0 ?
	    fmin(100 * fmax(used, largest) / capacity, 100) : NAN;
}

static void
conclude_llama_slots(struct backend_watch *watch)
{
	double *value = watch->status.value;

	value[BACKEND_METRIC_slots_total] = watch->props.slots_total;
	if (watch->props.sleeping || watch->rests)
		value[BACKEND_METRIC_slots_busy] = 0;
	if (watch->metrics_known && !watch->rests) {
		value[BACKEND_METRIC_slots_busy] =
		    watch->metrics.requests_processing;
		value[BACKEND_METRIC_requests_deferred] =
		    watch->metrics.requests_deferred;
	}
	if (watch->slots_known) {
		if (!watch->rests)
			value[BACKEND_METRIC_slots_busy] =
			    (double)watch->slots.busy;
		value[BACKEND_METRIC_slots_total] = (double)watch->slots.seen;
		value[BACKEND_METRIC_kv_used] = slots_used_percent(watch);
	}
	if (watch->metrics_known && !isnan(watch->metrics.kv_cache_usage_ratio))
		value[BACKEND_METRIC_kv_used] =
		    100 * watch->metrics.kv_cache_usage_ratio;
}

static void
conclude_llama_rates(struct backend_watch *watch)
{
	const struct server_metrics *metrics = watch->metrics_known ?
	    &watch->metrics : NULL;
	const struct llama_slots *slots = watch->slots_known ?
	    &watch->slots : NULL;
	double *value = watch->status.value;
	struct backend_rates rates;

	/* Sums over different sets of models cannot be compared. */
	if (metrics != NULL && watch->summed.metrics != watch->summed.rates) {
		watch->summed.rates = watch->summed.metrics;
		watch->progress.tokens.high = watch->progress.prompt.high = NAN;
	}
	backend_progress_step(&watch->progress, uv_hrtime(), metrics, slots,
	    &rates);
	value[BACKEND_METRIC_tokens] = rates.tokens_per_s;
	value[BACKEND_METRIC_tokens_total] = rates.tokens_total;
	value[BACKEND_METRIC_prompt_tokens] = rates.prompt_per_s;
	value[BACKEND_METRIC_requests] = rates.requests_per_s;
	watch->status.steps = backend_progress_count_steps(&watch->progress,
	    metrics, slots, watch->answers);
}

static void
conclude_llama(struct backend_watch *watch)
{
	conclude_llama_models(watch);
	conclude_llama_slots(watch);
	conclude_llama_rates(watch);
	backend_exclude_canary(watch);
}

static int
llama_question(const struct canary_question *question, json_t **value)
{
	if (openai_question(question, value) != 0 ||
	    json_object_set_new(*value, "cache_prompt", json_false()) != 0)
		return -ENOMEM;
	return 0;
}

const struct backend_driver llama_driver = {
	.endpoints = llama_endpoints,
	.endpoint_count = ARRAY_SIZE(llama_endpoints),
	.has_slots = true,
	.is_loading = llama_is_loading,
	.at_rest = llama_at_rest,
	.conclude = conclude_llama,
	.canary_path = "/v1/completions",
	/* See format_model_path() for why autoload is turned off. */
	.canary_path_several = "/v1/completions?autoload=false",
	.canary = llama_question,
};
