/*
 * The driver for a generic OpenAI-compatible server.  It reports its models
 * and possibly its health.  Its load is inferred from its connections.
 */
#include "collect/backend_driver.h"
#include "lib/util.h"

static const struct backend_endpoint openai_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_listing, .rest_turns = 1 },
	{ .path = "/health", .take = backend_ignore_body },
};

const struct backend_driver openai_driver = {
	.endpoints = openai_endpoints,
	.endpoint_count = ARRAY_SIZE(openai_endpoints),
	.conclude = openai_conclude,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
