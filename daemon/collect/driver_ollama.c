/* The driver for Ollama. */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "backend/backend_ollama.h"
#include "collect/backend_driver.h"
#include "collect/backend_watch.h"
#include "lib/util.h"

static enum verdict
take_ps(struct backend_watch *watch, const struct http_result *result)
{
	watch->loaded_known = ollama_parse_ps(result->body,
	    result->body_bytes, &watch->loaded) == 0;
	return watch->loaded_known ? VERDICT_NEXT : VERDICT_FAILED;
}

static enum verdict
take_tags(struct backend_watch *watch, const struct http_result *result)
{
	watch->stored_known = ollama_parse_tags(result->body,
	    result->body_bytes, &watch->stored) == 0;
	return watch->stored_known ? VERDICT_NEXT : VERDICT_FAILED;
}

static const struct backend_endpoint ollama_endpoints[] = {
	{ .path = "/api/version", .probe = true, .essential = true,
	    .take = backend_parse_version },
	{ .path = "/api/ps", .essential = true, .take = take_ps,
	    .rest_turns = 1 },
	{ .path = "/api/tags", .wanted = backend_in_slow_round,
	    .take = take_tags, .rest_turns = 3 },
};

static void
conclude_ollama(struct backend_watch *watch)
{
	double *value = watch->status.value;
	const char *version = watch->status.version;
	const struct backend_model *model;
	size_t i;

	if (watch->slots_given > 0)
		value[BACKEND_METRIC_slots_total] = watch->slots_given;
	model_list_merge(&watch->models, &watch->stored, &watch->loaded);
	/* Older versions ignore "dimensions".  Source builds report 0.0.0. */
	for (i = 0; strverscmp(version, "0.0.0") > 0 &&
	    i < watch->models.count; i++)
		backend_model_set_capability(&watch->models.models[i],
		    MODEL_DIMENSIONS, strverscmp(version, "0.11.11") >= 0);
	if (watch->stored_known)
		value[BACKEND_METRIC_models_stored] =
		    (double)watch->stored.seen;
	if (!watch->loaded_known) {
		model_list_forget_state(&watch->models);
		return;
	}
	value[BACKEND_METRIC_models_loaded] = (double)watch->loaded.seen;
	value[BACKEND_METRIC_memory] = 0;
	value[BACKEND_METRIC_memory_gpu] = 0;
	for (i = 0; i < watch->loaded.count; i++) {
		model = &watch->loaded.models[i];
		value[BACKEND_METRIC_memory] += model->memory_bytes;
		value[BACKEND_METRIC_memory_gpu] += model->memory_gpu_bytes;
	}
}

/*
 * Build a canary request.  Every request resets the keep-alive time, and a
 * different context size makes Ollama reload the model, so the current values
 * are passed for both.  Versions before 0.11 do not report the context size,
 * and the default is used.  Returns -EINVAL if the model has expired.
 */
static int
ollama_question(const struct canary_question *question, json_t **value)
{
	bool stays = question->expires_ns == 0;
	json_t *options;

	if (!stays && question->expires_ns / 1000000000 <= time(NULL))
		return -EINVAL;
	options = json_pack("{s:i, s:i}", "num_predict", CANARY_TOKENS,
	    "temperature", 0);
	if (!isnan(question->context_tokens))
		(void)json_object_set_new(options, "num_ctx",
		    json_integer((json_int_t)question->context_tokens));
	*value = json_pack("{s:s, s:s, s:b, s:b, s:I, s:o}",
	    "model", question->id, "prompt", CANARY_PROMPT, "stream", 0,
	    "raw", 1, "keep_alive", stays ? (json_int_t)-1 :
	    (json_int_t)question->stay_s, "options", options);
	return *value == NULL ? -ENOMEM : 0;
}

const struct backend_driver ollama_driver = {
	.endpoints = ollama_endpoints,
	.endpoint_count = ARRAY_SIZE(ollama_endpoints),
	.conclude = conclude_ollama,
	.canary_path = "/api/generate",
	.canary = ollama_question,
};
