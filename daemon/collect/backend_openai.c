#include "collect/backend_openai.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>

#include "backend/backend_json.h"
#include "config/backend_kind.h"

/* The id is kept whole, because requests must name the model by it. */
static void
take_model(struct backend_model *model, const json_t *entry)
{
	backend_model_init(model, llama_model_state(entry));
	backend_json_text(entry, "id", model->name, sizeof(model->name));
	model->context_tokens = backend_json_amount(entry, "max_model_len");
}

int
openai_parse_models(const char *body, size_t length,
    struct model_list *models)
{
	json_t *root = backend_json_parse(body, length);
	int error = model_list_read(models, json_object_get(root, "data"),
	    take_model);

	json_decref(root);
	return error;
}

void
openai_parse_owner(const char *body, size_t length, char *owner, size_t size)
{
	json_t *root = backend_json_parse(body, length);

	backend_json_text(json_array_get(json_object_get(root, "data"), 0),
	    "owned_by", owner, size);
	json_decref(root);
}

enum verdict
openai_handle_models(struct backend_watch *watch,
    const struct http_result *result)
{
	watch->loaded_known = openai_parse_models(result->body,
	    result->body_bytes, &watch->loaded) == 0;
	return watch->loaded_known ? VERDICT_NEXT : VERDICT_FAILED;
}

enum verdict
openai_handle_listing(struct backend_watch *watch,
    const struct http_result *result)
{
	char owner[64];
	size_t i;

	openai_parse_owner(result->body, result->body_bytes, owner,
	    sizeof(owner));
	if (owner[0] != '\0' &&
	    watch->status.proxy != backend_owner_is_proxy(owner)) {
		watch->status.proxy = !watch->status.proxy;
		watch->status.version[0] = '\0';
		watch->loaded_known = false;
		watch->absent = 0;
		model_list_clear(&watch->loaded);
	}
	if (!watch->status.proxy) {
		model_list_clear(&watch->stored);
		return openai_handle_models(watch, result);
	}
	watch->stored_known = openai_parse_models(result->body,
	    result->body_bytes, &watch->stored) == 0;
	/* See driver_llama_swap.c for why the listed status is not used. */
	for (i = 0; i < watch->stored.count; i++)
		watch->stored.models[i].state = DROVER_MODEL_STATE_STORED;
	return watch->stored_known ? VERDICT_NEXT : VERDICT_FAILED;
}

double
openai_count_loaded(const struct model_list *models)
{
	size_t count = models->seen, i;

	for (i = 0; i < models->count; i++)
		count -= models->models[i].state != DROVER_MODEL_STATE_LOADED;
	return (double)count;
}

/* A sleeping server must be woken explicitly, so hide its models. */
static void
conclude_models(struct backend_watch *watch)
{
	static const struct model_list none;
	bool sleeps = watch->props.sleeping;
	double *value = watch->status.value;

	if (!watch->loaded_known)
		return;
	model_list_merge(&watch->models, &none,
	    sleeps ? &none : &watch->loaded);
	value[BACKEND_METRIC_models_stored] = (double)watch->loaded.seen;
	value[BACKEND_METRIC_models_loaded] = sleeps ? 0 :
	    openai_count_loaded(&watch->loaded);
	if (sleeps)
		snprintf(watch->status.message, sizeof(watch->status.message),
		    "is asleep and gets no requests until it is woken");
}

static void
conclude_requests(struct backend_watch *watch)
{
	const struct server_metrics *metrics = &watch->metrics;
	double *value = watch->status.value;

	value[BACKEND_METRIC_slots_busy] = metrics->requests_processing;
	value[BACKEND_METRIC_requests_deferred] = metrics->requests_deferred;
	/* The metrics of an idle server may be stale. */
	if (watch->rests && !isnan(metrics->requests_processing)) {
		value[BACKEND_METRIC_slots_busy] = 0;
		value[BACKEND_METRIC_requests_deferred] = 0;
	}
	value[BACKEND_METRIC_kv_used] = 100 * metrics->kv_cache_usage_ratio;
	value[BACKEND_METRIC_preemptions] = metrics->preemptions_total;
}

static void
conclude_rates(struct backend_watch *watch)
{
	struct server_metrics metrics = watch->metrics;
	double *value = watch->status.value;
	uint64_t now_ns = uv_hrtime();
	struct backend_rates rates;

	if (!isnan(metrics.live_predicted_total)) {
		metrics.tokens_predicted_total = metrics.live_predicted_total;
		metrics.prompt_tokens_total = metrics.live_prompt_total;
	}
	backend_progress_step(&watch->progress, now_ns, &metrics, NULL,
	    &rates);
	value[BACKEND_METRIC_tokens] = rates.tokens_per_s;
	/* The live counter omits the first token of each request. */
	value[BACKEND_METRIC_tokens_total] = fmax(rates.tokens_total,
	    watch->metrics.tokens_predicted_total);
	value[BACKEND_METRIC_prompt_tokens] = rates.prompt_per_s;
	value[BACKEND_METRIC_requests] = progress_rate(
	    &watch->progress.requests, metrics.requests_total, now_ns);
	watch->status.steps = metrics.steps;
}

void
openai_conclude(struct backend_watch *watch)
{
	double *value = watch->status.value;

	conclude_models(watch);
	value[BACKEND_METRIC_slots_total] = watch->slots_given > 0 ?
	    watch->slots_given : watch->props.slots_total;
	if (!watch->metrics_known)
		return;
	conclude_requests(watch);
	conclude_rates(watch);
	backend_leave_canary_out(watch);
}

int
openai_question(const struct canary_question *question, json_t **value)
{
	*value = json_pack("{s:s, s:s, s:b, s:i, s:i}", "model",
	    question->model, "prompt", CANARY_PROMPT, "stream", 0,
	    "max_tokens", CANARY_TOKENS, "temperature", 0);
	return *value == NULL ? -ENOMEM : 0;
}
