/*
 * Code shared by the drivers for OpenAI-compatible servers: model lists,
 * derived metrics and the canary request.  The parsers do no I/O.  They return
 * 0, -EBADMSG for malformed input, or -ENOMEM.
 */
#include "collect/backend_driver.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "backend/backend_json.h"
#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"

void
openai_parse_labels(struct backend_model *model, const json_t *labels)
{
	static const struct {
		const char	*label;
		unsigned int	 capability;
	} known[] = {
		{ "tool_use", MODEL_TOOLS }, { "tool-calling", MODEL_TOOLS },
		{ "vision", MODEL_VISION }, { "reasoning", MODEL_THINKING },
		{ "embeddings", MODEL_EMBEDDING },
	};
	const json_t *label;
	size_t i, k;

	json_array_foreach(labels, i, label)
		for (k = 0; json_is_string(label) && k < ARRAY_SIZE(known); k++)
			if (strcmp(json_string_value(label),
			    known[k].label) == 0)
				model->supports |= known[k].capability;
}

/* The id is kept whole, because requests must name the model by it. */
static void
take_model(struct backend_model *model, const json_t *entry)
{
	backend_model_init(model, llama_model_state(entry));
	backend_model_set_name(model, entry, "id");
	model->context_tokens = backend_json_amount(entry, "max_model_len");
	model->context_limit = backend_json_amount(entry, "context_length");
	openai_parse_labels(model, json_object_get(entry, "labels"));
}

int
openai_parse_models(const char *body, size_t length, struct model_list *models)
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

/* Switch drivers if the owner of the models shows another generic kind. */
static void
follow_owner(struct backend_watch *watch, const struct http_result *result)
{
	enum drover_backend_kind kind;
	char owner[64];

	openai_parse_owner(result->body, result->body_bytes, owner,
	    sizeof(owner));
	kind = backend_kind_of_owner(owner);
	if (!backend_traits(kind)->generic)
		kind = backend_kind_general(watch->status.kind);
	if (owner[0] == '\0' || kind == watch->status.kind)
		return;
	watch->status.kind = kind;
	watch->status.version[0] = '\0';
	watch->loaded_known = false;
	watch->absent = 0;
	watch->slow_round = true;
	watch->rest_round = false;
	model_list_clear(&watch->loaded);
}

enum verdict
openai_handle_listing(struct backend_watch *watch,
    const struct http_result *result)
{
	size_t i;

	if (!watch->kind_exact)
		follow_owner(watch, result);
	if (!backend_traits(watch->status.kind)->swaps_models) {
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

/* A model that is not loaded may be missing from the listing on purpose. */
static void
drop_unlisted(struct model_list *states, const struct model_list *listed)
{
	const struct backend_model *model;
	size_t i, kept = 0;

	for (i = 0; i < states->count; i++) {
		model = &states->models[i];
		if (model->state != DROVER_MODEL_STATE_STORED ||
		    backend_model_find(listed->models, listed->count,
		    model->name) != NULL)
			states->models[kept++] = *model;
	}
	states->seen -= states->count - kept;
	states->count = kept;
}

enum verdict
openai_handle_states(struct backend_watch *watch,
    const struct http_result *result, const char *key,
    void (*parse)(struct backend_model *, const json_t *))
{
	json_t *root = backend_json_parse(result->body, result->body_bytes);

	watch->loaded_known = model_list_read(&watch->loaded,
	    json_object_get(root, key), parse) == 0;
	json_decref(root);
	drop_unlisted(&watch->loaded, &watch->stored);
	return watch->loaded_known ? VERDICT_NEXT : VERDICT_FAILED;
}

static double
count_loaded(const struct model_list *models)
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
	    count_loaded(&watch->loaded);
	/* A list without states may include models that are only stored. */
	if (backend_traits(watch->status.kind)->hides_states &&
	    value[BACKEND_METRIC_models_loaded] > 1 &&
	    value[BACKEND_METRIC_models_loaded] == (double)watch->loaded.seen)
		value[BACKEND_METRIC_models_loaded] = NAN;
	if (sleeps)
		str_fmt(watch->status.message, sizeof(watch->status.message),
		    "is asleep and gets no requests until it is woken");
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
	backend_progress_step(&watch->progress, now_ns, &metrics, NULL, &rates);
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
	const struct server_metrics *metrics = &watch->metrics;
	double *value = watch->status.value;

	conclude_models(watch);
	value[BACKEND_METRIC_slots_total] = watch->slots_given > 0 ?
	    watch->slots_given : watch->props.slots_total;
	if (!watch->metrics_known)
		return;
	value[BACKEND_METRIC_slots_busy] = metrics->requests_processing;
	value[BACKEND_METRIC_requests_deferred] = metrics->requests_deferred;
	/* The metrics of an idle server may be stale. */
	if (watch->rests && !isnan(metrics->requests_processing)) {
		value[BACKEND_METRIC_slots_busy] = 0;
		value[BACKEND_METRIC_requests_deferred] = 0;
	}
	value[BACKEND_METRIC_kv_used] = 100 * metrics->kv_cache_usage_ratio;
	value[BACKEND_METRIC_preemptions] = metrics->preemptions_total;
	conclude_rates(watch);
	backend_exclude_canary(watch);
}

void
openai_conclude_swapping(struct backend_watch *watch)
{
	double *value = watch->status.value;

	model_list_merge(&watch->models, &watch->stored, &watch->loaded);
	value[BACKEND_METRIC_models_stored] = (double)watch->stored.seen;
	if (watch->loaded_known)
		value[BACKEND_METRIC_models_loaded] =
		    count_loaded(&watch->loaded);
	if (watch->slots_given > 0)
		value[BACKEND_METRIC_slots_total] = watch->slots_given;
}

int
openai_question(const struct canary_question *question, json_t **value)
{
	*value = json_pack("{s:s, s:s, s:b, s:i, s:i}", "model",
	    question->id, "prompt", CANARY_PROMPT, "stream", 0,
	    "max_tokens", CANARY_TOKENS, "temperature", 0);
	return *value == NULL ? -ENOMEM : 0;
}
