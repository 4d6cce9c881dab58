/* The driver for Ollama. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "backend/backend_ollama.h"
#include "collect/backend_driver.h"
#include "collect/backend_watch.h"
#include "collect/canary_stay.h"
#include "config/backend_kind.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/name.h"
#include "serverlog/log_path.h"

static enum verdict
take_ps(struct backend_watch *watch, const struct http_result *result)
{
	watch->loaded_known = ollama_parse_ps(result->body,
	    result->body_bytes, &watch->loaded) == 0;
	if (watch->loaded_known)
		canary_stay_compare(canary_get_stays(watch->canary.sender),
		    &watch->loaded, watch->round_ms);
	return watch->loaded_known ? VERDICT_NEXT : VERDICT_FAILED;
}

/* Return a checksum of the names that does not depend on their order. */
static uint64_t
sum_names(const struct model_list *list)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < list->count; i++)
		sum += name_hash_spelling(HASH_START, list->models[i].name);
	return sum;
}

static enum verdict
take_tags(struct backend_watch *watch, const struct http_result *result)
{
	uint64_t before = sum_names(&watch->stored);
	bool was_known = watch->stored_known;

	watch->stored_known = ollama_parse_tags(result->body,
	    result->body_bytes, &watch->stored) == 0;
	/*
	 * Ollama omits a model while it rewrites the model's manifest, so the
	 * next round must confirm a changed list.
	 */
	if (was_known && sum_names(&watch->stored) != before) {
		watch->slow_round = false;
		watch->slow_next_ms = 0;
	}
	return watch->stored_known ? VERDICT_NEXT : VERDICT_FAILED;
}

#define MARK_TESTS_MAX	3

static bool
needs_mark_test(const struct backend_watch *watch)
{
	return watch->status.mark.is_wanted &&
	    watch->status.mark.tests < MARK_TESTS_MAX;
}

/* A failure may be temporary, so an earlier result then still applies. */
static enum verdict
record_mark_test(struct backend_watch *watch, const struct http_result *result)
{
	struct backend_mark *mark = &watch->status.mark;

	mark->tests++;
	if (result->error == 0 && result->status < 500) {
		mark->tests = MARK_TESTS_MAX;
		mark->is_accepted = result->status == 200;
	}
	mark->is_rejected = !mark->is_accepted;
	return VERDICT_NEXT;
}

static const struct backend_endpoint ollama_endpoints[] = {
	{ .path = "/api/version", .probe = true, .essential = true,
	    .take = backend_parse_version },
	{ .path = "/api/ps", .essential = true, .take = take_ps,
	    .rest_turns = 1 },
	{ .path = LOG_PATH_TEST, .is_test = true, .wanted = needs_mark_test,
	    .take = record_mark_test },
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
		/* The merged list has the corrected sizes. */
		model = backend_model_find(watch->models.models,
		    watch->models.count, watch->loaded.models[i].name);
		if (model == NULL)
			model = &watch->loaded.models[i];
		value[BACKEND_METRIC_memory] += model->memory_bytes;
		value[BACKEND_METRIC_memory_gpu] += model->memory_gpu_bytes;
	}
}

/*
 * Build a canary request.  It has no keep_alive, which would replace the
 * runner's own time and cancel a pending eviction.  A different context size
 * makes Ollama reload the model, so the current one is passed.  Versions before
 * 0.11 do not report it, and the default is used.
 */
static int
ollama_question(const struct canary_question *question, json_t **value)
{
	json_t *options;

	options = json_pack("{s:i, s:i}", "num_predict", CANARY_TOKENS,
	    "temperature", 0);
	if (!isnan(question->context_tokens))
		(void)json_object_set_new(options, "num_ctx",
		    json_integer((json_int_t)question->context_tokens));
	*value = json_pack("{s:s, s:s, s:b, s:b, s:o}",
	    "model", question->id, "prompt", CANARY_PROMPT, "stream", 0,
	    "raw", 1, "options", options);
	return *value == NULL ? -ENOMEM : 0;
}

const struct backend_driver ollama_driver = {
	.endpoints = ollama_endpoints,
	.endpoint_count = ARRAY_SIZE(ollama_endpoints),
	.second_is_probe = true,
	.conclude = conclude_ollama,
	.canary_path = "/api/generate",
	.canary = ollama_question,
};

/*
 * Asks Ollama once for the details of each model, which its lists lack.  This
 * reads the model's file and can be slow, so it uses a connection of its own
 * and never affects the state of the backend.
 */

#define QUERIES_PER_POLL	4
#define TIMEOUT_MS		15000
/* A query that a restart has cut must not hide the weights for long. */
#define RETRY_FIRST_MS		1000
#define RETRY_MS		60000
/* A damaged model fails every query, and Ollama logs each failure. */
#define REPEAT_MS		300000

void
model_details_stop(struct model_details *details)
{
	if (details->client != NULL)
		http_client_close(details->client);
	details->client = NULL;
}

static void	query_next(struct backend_watch *watch);

static void
on_done(void *context, const struct http_result *result)
{
	struct backend_watch *watch = context;
	struct model_details *details = &watch->details;
	struct backend_model *model = backend_model_find(watch->models.models,
	    watch->models.count, details->name);

	if (result->error == 0)
		details->wait_ms = 0;
	if (result->error != 0 && result->error != -EMSGSIZE) {
		details->wait_ms = result->error == -ETIMEDOUT ? RETRY_MS :
		    MIN(2 * details->wait_ms + RETRY_FIRST_MS, RETRY_MS);
		details->next_ms = uv_now(watch->loop) + details->wait_ms;
		details->left = 0;
		/* A model that always times out must not block the others. */
		if (result->error == -ETIMEDOUT && model != NULL) {
			model->described = true;
			details->repeat_ms = details->next_ms + RETRY_MS;
		}
	} else if (model != NULL &&
	    strcmp(model->digest, details->digest) == 0) {
		model->described = true;
		/* Ollama sends 404 while one of the files is missing. */
		if (result->status == 404 || result->status >= 500)
			details->repeat_ms = uv_now(watch->loop) + REPEAT_MS;
		else if (result->error == 0)
			ollama_parse_show(result->body, result->body_bytes,
			    model, details->store);
	}
	model_details_stop(details);
	query_next(watch);
}

static void
query_next(struct backend_watch *watch)
{
	const struct http_events events = { .done = on_done, .context = watch };
	struct model_details *details = &watch->details;
	const struct backend_model *model = NULL, *one;
	json_t *query;
	char *body;
	size_t i;

	/* The query for a cloud model would leave this machine. */
	for (i = 0; i < watch->models.count; i++) {
		one = &watch->models.models[i];
		if (!one->described && !one->elsewhere &&
		    (model == NULL || one->state == DROVER_MODEL_STATE_LOADED))
			model = one;
	}
	if (model == NULL || details->left == 0 || http_client_open(
	    &details->client, watch->loop, &watch->url, &events) != 0)
		return;
	details->left--;
	str_set(details->name, sizeof(details->name), model->name);
	str_set(details->digest, sizeof(details->digest), model->digest);
	http_client_key(details->client, details->key);
	query = json_pack("{s:s}", "model", backend_model_id(model));
	body = json_dumps(query, JSON_COMPACT);
	if (body == NULL || http_client_post(details->client, "/api/show", body,
	    TIMEOUT_MS, TIMEOUT_MS) != 0)
		model_details_stop(details);
	free(body);
	json_decref(query);
}

const char *
backend_watch_store(struct backend_watch *watch, int server)
{
	size_t i;

	/* A restarted server may use another store, so ask it again. */
	if (watch->details.server != 0 && watch->details.server != server) {
		watch->details.store[0] = '\0';
		for (i = 0; i < watch->models.count; i++)
			watch->models.models[i].described = false;
	}
	watch->details.server = server;
	return server != 0 ? watch->details.store : "";
}

/* A model whose query has failed has no weights. */
static void
repeat_failed_queries(struct backend_watch *watch)
{
	if (watch->details.repeat_ms == 0 ||
	    uv_now(watch->loop) < watch->details.repeat_ms)
		return;
	watch->details.repeat_ms = 0;
	for (size_t i = 0; i < watch->models.count; i++)
		if (watch->models.models[i].weights[0] == '\0')
			watch->models.models[i].described = false;
}

void
model_details_poll(struct backend_watch *watch)
{
	/* The failures of the former process say nothing about the next. */
	if (watch->status.state == DROVER_BACKEND_STATE_DOWN)
		watch->details.next_ms = watch->details.wait_ms = 0;
	if (watch->details.client != NULL ||
	    watch->status.state != DROVER_BACKEND_STATE_UP ||
	    !backend_traits(watch->status.kind)->ollama_api ||
	    uv_now(watch->loop) < watch->details.next_ms)
		return;
	repeat_failed_queries(watch);
	watch->details.left = QUERIES_PER_POLL;
	query_next(watch);
}
