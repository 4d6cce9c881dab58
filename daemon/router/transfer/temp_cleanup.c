#include "router/transfer/temp_cleanup.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "backend/backend_ollama.h"
#include "backend/temporary_name.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "router/catalog/catalog.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/state.h"
#include "router/upstream/subrequest.h"

#define FIRST_MS	10000
#define PERIOD_MS	60000
#define PATIENCE_MS	30000
/* A completed pull gets its final name within milliseconds. */
#define OLD_NS		(INT64_C(10) * 1000000000)

struct remains {
	struct worker		*worker;
	struct ask_target	 target;
};

static void
on_removed(void *context, const struct subrequest_response *answer)
{
	(void)context;
	(void)answer;
}

static void
remove_name(const struct remains *look, const char *name)
{
	const struct subrequest_events events = { .done = on_removed };
	struct subrequest_options question = { .target = look->target,
		.method = "DELETE", .path = "/api/delete" };
	json_t *body = json_pack("{s:s}", "model", name);
	char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);

	json_decref(body);
	if (text == NULL)
		return;
	question.body = text;
	question.length = strlen(text);
	(void)subrequest_start(look->worker, &question, PATIENCE_MS, &events);
	free(text);
}

static bool
is_old(const json_t *model)
{
	const char *since = json_get_string(model, "modified_at");

	return since != NULL && clock_ns(CLOCK_REALTIME) -
	    ollama_parse_time(since) > OLD_NS;
}

static void
on_listed(void *context, const struct subrequest_response *answer)
{
	struct remains *look = context;
	json_t *list = answer->error != 0 || answer->status != 200 ? NULL :
	    json_loadb(answer->body, answer->body_bytes, 0, NULL);
	const json_t *model;
	const char *name;
	size_t i;

	json_array_foreach(json_object_get(list, "models"), i, model) {
		name = json_get_string(model, "name");
		if (name != NULL && temporary_name_is(name) && is_old(model))
			remove_name(look, name);
	}
	json_decref(list);
	free(look);
}

static void
list_models(struct worker *worker, const struct ask_target *target)
{
	struct remains *look = malloc(sizeof(*look));
	const struct subrequest_events events = { .done = on_listed,
		.context = look };
	const struct subrequest_options question = { .target = *target,
		.method = "GET", .path = "/api/tags" };

	if (look == NULL)
		return;
	*look = (struct remains){ worker, *target };
	if (subrequest_start(worker, &question, PATIENCE_MS, &events) == NULL)
		free(look);
}

void
temp_cleanup_sweep(struct worker *worker)
{
	struct transfer_state *state = worker->router->transfer;
	uint64_t now_ms = uv_now(&worker->loop);
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };
	size_t i;

	if (worker->number != 0 || worker->left)
		return;
	if (state->remains_ms == 0)
		state->remains_ms = now_ms + FIRST_MS - PERIOD_MS;
	if (now_ms < state->remains_ms + PERIOD_MS)
		return;
	state->remains_ms = now_ms;
	(void)shared_state_catalog(worker->router->handlers, &catalog);
	for (i = 0; i < catalog.backend_count; i++) {
		backend = &catalog.backends[i];
		if (backend->kind == SCHEDULE_OLLAMA && backend->answers &&
		    strcmp(backend->target.node, worker->router->node) == 0)
			list_models(worker, &backend->target);
	}
	catalog_free(&catalog);
}
