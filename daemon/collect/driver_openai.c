/*
 * A server of which no more is known than that it has OpenAI's API: it tells
 * its models, and perhaps how it is.  Its connections show who uses it.
 */
#include "collect/backend_openai.h"

/* Some say nothing, others words of their own. */
static enum verdict
take_health(struct backend_watch *watch, const struct http_result *result)
{
	(void)watch;
	(void)result;
	return VERDICT_NEXT;
}

static const struct backend_endpoint openai_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_take_listing, .rest_turns = 1 },
	{ .path = "/health", .take = take_health },
};

const struct backend_driver openai_driver = {
	.kind = DROVER_BACKEND_KIND_OPENAI,
	.endpoints = openai_endpoints,
	.endpoint_count = sizeof(openai_endpoints) /
	    sizeof(openai_endpoints[0]),
	.conclude = openai_conclude,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
