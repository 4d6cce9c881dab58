/*
 * The driver for Lemonade, which starts a server for each model on demand.  Its
 * imitation of Ollama's API reports a fixed version and no context sizes, so
 * drover uses its OpenAI API.
 */
#include <math.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/util.h"

static void
parse_loaded_model(struct backend_model *model, const json_t *entry)
{
	backend_model_init(model, DROVER_MODEL_STATE_LOADED);
	backend_model_set_name(model, entry, "model_name");
	model->context_tokens = backend_json_amount(json_object_get(entry,
	    "recipe_options"), "ctx_size");
	/* Zero lets the engine choose. */
	if (model->context_tokens == 0)
		model->context_tokens = NAN;
}

static enum verdict
take_health(struct backend_watch *watch, const struct http_result *result)
{
	(void)backend_parse_version(watch, result);
	return openai_handle_states(watch, result, "all_models_loaded",
	    parse_loaded_model);
}

/* The health check is not essential, because it waits for the loader's lock. */
static const struct backend_endpoint lemonade_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_listing, .rest_turns = 3 },
	{ .path = "/api/v1/health", .take = take_health, .rest_turns = 1 },
};

const struct backend_driver lemonade_driver = {
	.endpoints = lemonade_endpoints,
	.endpoint_count = ARRAY_SIZE(lemonade_endpoints),
	.conclude = openai_conclude_swapping,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
