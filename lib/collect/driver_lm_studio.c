/*
 * The driver for LM Studio.  /v1/models lists the models that a request may
 * name: all of them, or only the loaded ones if just-in-time loading is off.
 * Their states are read from /api/v0/models.  The server does not report its
 * version, and responds with status 200 and an error to any path that it lacks.
 */
#include <string.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/util.h"

static void
parse_model(struct backend_model *model, const json_t *entry)
{
	char state[16], type[16];

	backend_json_text(entry, "state", state, sizeof(state));
	backend_model_init(model, strcmp(state, "loaded") == 0 ?
	    DROVER_MODEL_STATE_LOADED : strcmp(state, "loading") == 0 ?
	    DROVER_MODEL_STATE_LOADING : DROVER_MODEL_STATE_STORED);
	backend_model_set_name(model, entry, "id");
	backend_json_text(entry, "quantization", model->quantization,
	    sizeof(model->quantization));
	/* max_context_length is the model's limit, not the size in use. */
	model->context_tokens = backend_json_amount(entry,
	    "loaded_context_length");
	openai_parse_labels(model, json_object_get(entry, "capabilities"));
	backend_json_text(entry, "type", type, sizeof(type));
	if (strcmp(type, "embeddings") == 0)
		backend_model_set_capability(model, MODEL_EMBEDDING, true);
	else if (strcmp(type, "vlm") == 0 || strcmp(type, "llm") == 0)
		backend_model_set_capability(model, MODEL_VISION,
		    strcmp(type, "vlm") == 0);
}

static enum verdict
take_states(struct backend_watch *watch, const struct http_result *result)
{
	return openai_handle_states(watch, result, "data", parse_model);
}

static const struct backend_endpoint lm_studio_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_listing, .rest_turns = 3 },
	{ .path = "/api/v0/models", .take = take_states, .rest_turns = 1 },
};

const struct backend_driver lm_studio_driver = {
	.endpoints = lm_studio_endpoints,
	.endpoint_count = ARRAY_SIZE(lm_studio_endpoints),
	.conclude = openai_conclude_swapping,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
