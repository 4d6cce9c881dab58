/*
 * The driver for KoboldCpp, which has one text model loaded at a time.  Its
 * imitation of Ollama's API reports fictitious names and sizes, so drover uses
 * its OpenAI API.
 */
#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/str.h"
#include "lib/util.h"

static enum verdict
take_context(struct backend_watch *watch, const struct http_result *result)
{
	json_t *root = backend_json_parse(result->body, result->body_bytes);

	watch->props.context_tokens = backend_json_amount(root, "value");
	json_decref(root);
	return VERDICT_NEXT;
}

static enum verdict
take_version(struct backend_watch *watch, const struct http_result *result)
{
	json_t *root = backend_json_parse(result->body, result->body_bytes);

	watch->has_vision = json_is_true(json_object_get(root, "vision"));
	json_decref(root);
	return backend_parse_version(watch, result);
}

static const struct backend_endpoint koboldcpp_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_listing, .rest_turns = 1 },
	{ .path = "/api/extra/version", .wanted = backend_in_slow_round,
	    .take = take_version },
	{ .path = "/api/extra/true_max_context_length", .take = take_context,
	    .rest_turns = 3 },
};

/*
 * In router mode, the list also has the configuration files that a request can
 * switch to.  A server without a text model lists the name "inactive".
 */
static void
conclude_koboldcpp(struct backend_watch *watch)
{
	struct backend_model *model;
	size_t i;

	for (i = 0; i < watch->loaded.count; i++) {
		model = &watch->loaded.models[i];
		if (!str_has_prefix(model->name, "koboldcpp/")) {
			model->state = DROVER_MODEL_STATE_STORED;
			continue;
		}
		model->context_tokens = watch->props.context_tokens;
		model->supports = watch->has_vision ? MODEL_VISION : 0;
	}
	openai_conclude(watch);
}

const struct backend_driver koboldcpp_driver = {
	.endpoints = koboldcpp_endpoints,
	.endpoint_count = ARRAY_SIZE(koboldcpp_endpoints),
	.conclude = conclude_koboldcpp,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
