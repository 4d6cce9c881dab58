/*
 * The driver for llama-swap, a proxy that starts and stops a server for each
 * model on demand.  /v1/models lists every model that it can serve, but the
 * status there is missing in older versions and is already "loaded" while a
 * server starts, so the states are read from /running.
 */
#include <string.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/util.h"

static void
parse_running_model(struct backend_model *model, const json_t *entry)
{
	char state[16];

	backend_json_text(entry, "state", state, sizeof(state));
	backend_model_init(model, DROVER_MODEL_STATE_STORED);
	if (strcmp(state, "ready") == 0)
		model->state = DROVER_MODEL_STATE_LOADED;
	else if (strcmp(state, "starting") == 0)
		model->state = DROVER_MODEL_STATE_LOADING;
	backend_model_set_name(model, entry, "model");
}

static enum verdict
take_running(struct backend_watch *watch, const struct http_result *result)
{
	return openai_handle_states(watch, result, "running",
	    parse_running_model);
}

/* None of these endpoints starts a model or keeps one running. */
static const struct backend_endpoint swap_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_listing, .rest_turns = 3 },
	{ .path = "/running", .essential = true, .take = take_running,
	    .rest_turns = 1 },
	{ .path = "/api/version", .wanted = backend_in_slow_round,
	    .take = backend_parse_version },
};

const struct backend_driver llama_swap_driver = {
	.endpoints = swap_endpoints,
	.endpoint_count = ARRAY_SIZE(swap_endpoints),
	.conclude = openai_conclude_swapping,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
