#include "collect/backend_driver.h"

#include <string.h>

#include "backend/backend_json.h"
#include "backend/backend_ollama.h"
#include "collect/backend_watch.h"
#include "config/backend_kind.h"
#include "lib/util.h"

/*
 * Find out the kind of a server.  /health says little, because many web
 * services have it.  /api/version suggests Ollama, but llama-swap and others
 * have that path too, so a list of models in Ollama's format must confirm it.
 * All other servers are identified by the owner of their models.
 */
static enum verdict
find_by_version(struct backend_watch *watch, const struct http_result *result)
{
	char version[sizeof(watch->status.version)];

	if (result->status == 503 &&
	    llama_is_loading(result->body, result->body_bytes)) {
		watch->status.kind = DROVER_BACKEND_KIND_LLAMA_SERVER;
		return VERDICT_LOADING;
	}
	watch->clues.maybe_ollama = result->status == 200 &&
	    ollama_parse_version(result->body, result->body_bytes, version,
	    sizeof(version)) == 0;
	if (watch->clues.maybe_ollama)
		memcpy(watch->status.version, version, sizeof(version));
	/* Unlike a 404, a redirect or a gateway error is a failure. */
	return (result->status >= 300 && result->status < 400) ||
	    result->status >= 502 ? VERDICT_FAILED : VERDICT_NEXT;
}

static enum verdict
set_detected_kind(struct backend_watch *watch, enum drover_backend_kind kind)
{
	if (kind == DROVER_BACKEND_KIND_UNKNOWN)
		return VERDICT_FAILED;
	if (kind != DROVER_BACKEND_KIND_OLLAMA &&
	    (watch->status.kind != kind || watch->clues.maybe_ollama))
		watch->status.version[0] = '\0';
	if (watch->status.kind != kind)
		model_list_clear(&watch->stored);
	watch->status.kind = kind;
	watch->kind_sure = true;
	return VERDICT_NEXT;
}

/* Lemonade's model lists cannot be told from Ollama's while they are empty. */
static enum verdict
exclude_lemonade(struct backend_watch *watch, const struct http_result *result)
{
	json_t *root = backend_json_parse(result->body, result->body_bytes);

	if (json_object_get(root, "model_loaded") != NULL) {
		watch->clues.maybe_ollama = false;
		watch->status.version[0] = '\0';
	}
	json_decref(root);
	return VERDICT_NEXT;
}

/*
 * Confirm that the server is Ollama by checking /api/ps, and then /api/tags
 * for versions that lack /api/ps.  A server that has the path but returns an
 * error counts as Ollama, whose driver will report the error.
 */
static enum verdict
confirm_ollama(struct backend_watch *watch, const struct http_result *result)
{
	int status = result->status;

	if (status == 200 ? ollama_is_genuine_list(result->body,
	    result->body_bytes) : status == 401 || status == 403 ||
	    (status >= 500 && status != 501))
		return set_detected_kind(watch, DROVER_BACKEND_KIND_OLLAMA);
	return VERDICT_NEXT;
}

/* A configured server with an unknown owner is a generic OpenAI server. */
static enum verdict
find_by_models(struct backend_watch *watch, const struct http_result *result)
{
	enum drover_backend_kind kind;
	char owner[64];

	if (backend_wants_key(result)) {
		watch->clues.refused = result->status;
		return VERDICT_NEXT;
	}
	if (result->status != 200)
		return VERDICT_FAILED;
	openai_parse_owner(result->body, result->body_bytes, owner,
	    sizeof(owner));
	kind = backend_kind_of_owner(owner);
	if (kind == DROVER_BACKEND_KIND_UNKNOWN &&
	    openai_parse_models(result->body, result->body_bytes,
	    &watch->loaded) == 0) {
		watch->clues.lists_nothing = watch->loaded.seen == 0;
		if (!watch->looked_for)
			kind = DROVER_BACKEND_KIND_OPENAI;
	}
	if (set_detected_kind(watch, kind) != VERDICT_NEXT)
		return VERDICT_FAILED;
	/* The round skips the first endpoint of the new driver. */
	if (backend_traits(kind)->generic)
		return openai_handle_listing(watch, result);
	if (backend_driver(kind) == &sglang_driver)
		return openai_handle_models(watch, result);
	return VERDICT_NEXT;
}

/* vLLM and SGLang serve their metrics without a key. */
static enum verdict
find_by_metrics(struct backend_watch *watch, const struct http_result *result)
{
	struct server_metrics metrics;

	if (result->status != 200)
		return VERDICT_FAILED;
	if (vllm_parse_metrics(result->body, result->body_bytes, &metrics) == 0)
		return set_detected_kind(watch, DROVER_BACKEND_KIND_VLLM);
	if (sglang_parse_metrics(result->body, result->body_bytes,
	    &metrics) == 0)
		return set_detected_kind(watch, DROVER_BACKEND_KIND_SGLANG);
	return VERDICT_FAILED;
}

static bool
still_looking(const struct backend_watch *watch)
{
	return !watch->kind_sure;
}

static bool
may_be_ollama(const struct backend_watch *watch)
{
	return !watch->kind_sure && watch->clues.maybe_ollama;
}

static const struct backend_endpoint unknown_endpoints[] = {
	{ .path = "/api/version", .probe = true, .essential = true,
	    .take = find_by_version },
	{ .path = "/api/v1/health", .essential = true, .wanted = may_be_ollama,
	    .take = exclude_lemonade },
	{ .path = "/api/ps", .essential = true, .wanted = may_be_ollama,
	    .take = confirm_ollama },
	{ .path = "/api/tags", .essential = true, .wanted = may_be_ollama,
	    .take = confirm_ollama },
	{ .path = "/v1/models", .essential = true, .wanted = still_looking,
	    .take = find_by_models },
	{ .path = "/metrics", .essential = true, .wanted = still_looking,
	    .take = find_by_metrics },
};

static void
conclude_nothing(struct backend_watch *watch)
{
	(void)watch;
}

static const struct backend_driver unknown_driver = {
	.endpoints = unknown_endpoints,
	.endpoint_count = ARRAY_SIZE(unknown_endpoints),
	.conclude = conclude_nothing,
};

#define DRIVER(context, NAME, value, word, driver, ...)			\
	[value] = &driver##_driver,
static const struct backend_driver *const drivers[BACKEND_KINDS] = {
	[DROVER_BACKEND_KIND_UNKNOWN] = &unknown_driver,
	DROVER_BACKEND_KINDS(DRIVER, )
};

const struct backend_driver *
backend_driver(enum drover_backend_kind kind)
{
	return (size_t)kind < BACKEND_KINDS ? drivers[kind] : &unknown_driver;
}

const struct backend_driver *
backend_driver_of(const struct backend_watch *watch)
{
	return watch->kind_sure ? backend_driver(watch->status.kind) :
	    &unknown_driver;
}

enum verdict
backend_verdict(int error)
{
	return error == 0 ? VERDICT_NEXT : VERDICT_FAILED;
}

enum verdict
backend_parse_version(struct backend_watch *watch,
    const struct http_result *result)
{
	return backend_verdict(ollama_parse_version(result->body,
	    result->body_bytes, watch->status.version,
	    sizeof(watch->status.version)));
}

enum verdict
backend_ignore_body(struct backend_watch *watch,
    const struct http_result *result)
{
	(void)watch;
	(void)result;
	return VERDICT_NEXT;
}

bool
backend_in_slow_round(const struct backend_watch *watch)
{
	return watch->slow_round;
}
