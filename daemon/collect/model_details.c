#include "collect/model_details.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backend/backend_ollama.h"
#include "collect/backend_watch.h"
#include "config/backend_kind.h"
#include "lib/str.h"

#define QUERIES_PER_POLL	4
#define TIMEOUT_MS		15000
#define RETRY_MS		60000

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

	if (result->error != 0 && result->error != -EMSGSIZE) {
		details->next_ms = uv_now(watch->loop) + RETRY_MS;
		details->left = 0;
	} else if (model != NULL &&
	    strcmp(model->digest, details->digest) == 0) {
		model->described = true;
		if (result->error == 0)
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
	str_copy(details->name, sizeof(details->name), model->name);
	str_copy(details->digest, sizeof(details->digest), model->digest);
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

void
model_details_poll(struct backend_watch *watch)
{
	if (watch->details.client != NULL ||
	    watch->status.state != DROVER_BACKEND_STATE_UP ||
	    !backend_traits(watch->status.kind)->ollama_api ||
	    uv_now(watch->loop) < watch->details.next_ms)
		return;
	watch->details.left = QUERIES_PER_POLL;
	query_next(watch);
}
