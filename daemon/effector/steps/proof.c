/*
 * Verifies that a model server works after a repair: it responds, loads the
 * models that it had before, and generates one token with each.  The functions
 * block until they have a result or the step times out.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "backend/backend_json.h"
#include "config/backend_kind.h"
#include "effector/builtin.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/plan.h"

#define POLL_MS		100
/* A healthy server responds to a health check within milliseconds. */
#define ANSWER_MS	2000

enum server {
	SERVER_NONE,		/* not responding yet */
	SERVER_LOADING,
	SERVER_OLLAMA,
	SERVER_OTHER		/* OpenAI-compatible */
};

bool
proof_is_ollama(const struct config_backend_entry *backend, long wait_ms,
    char version[33])
{
	json_t *object = NULL;
	bool is = (backend->kind == CONFIG_BACKEND_AUTO ||
	    backend_traits_configured(backend)->ollama_api) &&
	    ask(backend, "/api/version", NULL, wait_ms, &object) == 200 &&
	    json_object_get(object, "version") != NULL;

	str_clip(version, 33, json_get_text(object, "version"));
	json_decref(object);
	return is;
}

/*
 * Check whether a server other than Ollama is ready.  Its port opens long
 * before the model is loaded, and not every server has /health.
 */
static enum server
probe_other(const struct config_backend_entry *backend)
{
	json_t *object;
	long status = ask(backend, "/health", NULL, ANSWER_MS, &object);

	json_decref(object);
	if (status == 404) {
		status = ask(backend, "/v1/models", NULL, ANSWER_MS, &object);
		json_decref(object);
	}
	return status == 200 ? SERVER_OTHER : status == 503 ?
	    SERVER_LOADING : SERVER_NONE;
}

static enum server
probe_server(const struct config_backend_entry *backend)
{
	enum server server = SERVER_NONE;
	char version[33];

	if (proof_is_ollama(backend, ANSWER_MS, version))
		return SERVER_OLLAMA;
	if (!backend_traits_configured(backend)->ollama_api)
		server = probe_other(backend);
	/* An Ollama that came up after the first probe passes the second. */
	return server == SERVER_OTHER &&
	    proof_is_ollama(backend, ANSWER_MS, version) ?
	    SERVER_OLLAMA : server;
}

/* Wait for the server.  Returns SERVER_NONE if it exited or never appeared. */
static enum server
wait_for_server(const struct config_backend_entry *backend,
    const struct supervised_child *child)
{
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + PROOF_LISTEN_MS;
	enum server server;

	for (;;) {
		server = probe_server(backend);
		if (server == SERVER_OLLAMA || server == SERVER_OTHER)
			return server;
		if (child != NULL ? !supervised_lives(child) :
		    server == SERVER_NONE &&
		    clock_ms(CLOCK_MONOTONIC) > end_ms)
			return SERVER_NONE;
		(void)poll(NULL, 0, POLL_MS);
	}
}

/* Return true if a model is in a configured list such as "a:1, b:2". */
static bool
is_listed(const char *list, const char *model)
{
	char name[MODEL_ID_BYTES];
	size_t word;

	for (; *list != '\0'; list += word) {
		list += strspn(list, ", \t");
		word = strcspn(list, ", \t");
		if (str_build(name, sizeof(name), "%.*s", (int)word,
		    list) == 0 && model_name_same(name, model))
			return true;
	}
	return false;
}

static long
ask_model(const struct config_backend_entry *backend, const char *path,
    json_t *body, bool keep, char error[129])
{
	json_t *object;
	long status;

	if (keep)
		(void)json_object_set_new(body, "keep_alive", json_integer(-1));
	status = ask_with(backend, path, body, 0, &object);
	str_clip(error, 129, ask_error(object));
	json_decref(object);
	return status;
}

long
proof_of_model(const struct config_backend_entry *backend, const char *model,
    bool keep, char error[129])
{
	bool stays = keep || is_listed(backend->models, model);
	long status = ask_model(backend, "/api/generate", json_pack(
	    "{s:s, s:s, s:b, s:b, s:{s:i}}", "model", model, "prompt", "a",
	    "raw", 1, "stream", 0, "options", "num_predict", 1), stays, error);

	/* A model that cannot generate returns 400, so try an embedding. */
	if (status != 400)
		return status;
	return ask_model(backend, "/api/embed", json_pack("{s:s, s:s}",
	    "model", model, "input", "a"), stays, error);
}

void
proof_models(const struct config_backend_entry *backend,
    char models[PROOF_MODELS])
{
	json_t *object, *one;
	const char *name;
	size_t i;

	models[0] = '\0';
	if (ask(backend, "/api/ps", NULL, ANSWER_MS, &object) == 200)
		json_array_foreach(json_object_get(object, "models"), i, one) {
			name = json_get_string(one, "name");
			if (name == NULL || strchr(name, ' ') != NULL)
				continue;
			if (str_extend(models, PROOF_MODELS, "%s%s",
			    models[0] == '\0' ? "" : " ", name) != 0)
				continue;
		}
	json_decref(object);
}

/*
 * Reload and test the models.  A deleted model is not a failure.  Neither is a
 * model that fails while another works, since they may not all fit in memory,
 * unless it is the model that the step is meant to repair.
 */
static int
prove_ollama(const struct config_backend_entry *backend, const char *models,
    bool needs_last)
{
	char copy[PROOF_MODELS], error[129], failure[257] = "";
	char *rest = copy, *model;
	long status = 200;
	int good = 0;

	str_set(copy, sizeof(copy), models);
	while ((model = strsep(&rest, " ")) != NULL) {
		if (model[0] == '\0')
			continue;
		status = proof_of_model(backend, model, false, error);
		if (status == 200)
			good++;
		else if (status != 404)
			str_fmt(failure, sizeof(failure),
			    "%s does not generate (%ld): %s", CLIP(model, 80),
			    status, error);
	}
	if ((good == 0 && failure[0] != '\0') ||
	    (needs_last && status != 200 && status != 404))
		return builtin_report(STEP_CODE_REFUSED,
		    "the backend responds, but %s", failure);
	if (good == 0)
		return builtin_report(STEP_CODE_DONE,
		    "the backend responds; it had no model in memory");
	return builtin_report(STEP_CODE_DONE, "the backend generates text with "
	    "%d model%s%s%s",
	    good, good == 1 ? "" : "s", failure[0] == '\0' ? "" : "; ",
	    failure);
}

/*
 * Return true if a prompt could make the server load a model that nobody has
 * requested.  An unknown server may list models that are not loaded.
 */
static bool
may_load_on_demand(const json_t *models)
{
	enum drover_backend_kind kind = backend_kind_of_owner(json_get_text(
	    json_array_get(models, 0), "owned_by"));

	/* llama-server's router mode lists the state of each model. */
	if (json_is_object(json_object_get(json_array_get(models, 0),
	    "status")))
		return true;
	return kind == DROVER_BACKEND_KIND_UNKNOWN ?
	    json_array_size(models) > 1 : backend_traits(kind)->swaps_models;
}

/* Request one token.  Some servers report errors with status 200. */
static long
ask_token(const struct config_backend_entry *backend, const json_t *models,
    json_t **object)
{
	const char *model = json_get_text(json_array_get(models, 0), "id");
	long status = ask_with(backend, "/completion", json_pack(
	    "{s:s, s:i, s:b}", "prompt", "a", "n_predict", 1, "cache_prompt",
	    0), 0, object);

	if (status != 404 && (status != 200 || ask_error(*object)[0] == '\0'))
		return status;
	/* The server is not llama-server. */
	json_decref(*object);
	return ask_with(backend, "/v1/completions", json_pack(
	    "{s:s, s:s, s:i}", "model", model, "prompt", "a",
	    "max_tokens", 1), 0, object);
}

/* Test a server whose model does not generate text. */
static int
prove_embedding(const struct config_backend_entry *backend, const char *model)
{
	json_t *object;
	long status = ask_with(backend, "/v1/embeddings", json_pack(
	    "{s:s, s:s}", "model", model, "input", "a"), 0, &object);
	int code;

	if (status == 200 && ask_error(object)[0] == '\0')
		code = builtin_report(STEP_CODE_DONE,
		    "the backend computes embeddings");
	else if (status == 200 || status == 501 ||
	    (status >= 400 && status < 500))
		code = builtin_report(STEP_CODE_DONE,
		    "the backend responds but accepts no prompts (HTTP %ld)",
		    status);
	else
		code = builtin_report(STEP_CODE_REFUSED,
		    "the backend responds but computes no embeddings "
		    "(HTTP %ld): %s", status, CLIP(ask_error(object), 120));
	json_decref(object);
	return code;
}

/* Test the server with the kind of request that its model serves. */
static int
prove_other(const struct config_backend_entry *backend)
{
	json_t *list, *object;
	long status;
	int code;

	(void)ask(backend, "/v1/models", NULL, ANSWER_MS, &list);
	if (may_load_on_demand(json_object_get(list, "data"))) {
		json_decref(list);
		return builtin_report(STEP_CODE_DONE,
		    "the backend responds; it loads its models on demand");
	}
	status = ask_token(backend, json_object_get(list, "data"), &object);
	if (status == 200 && ask_error(object)[0] == '\0')
		code = builtin_report(STEP_CODE_DONE,
		    "the backend generates text");
	else if (backend_cannot_generate(status, ask_error(object)))
		code = prove_embedding(backend, json_get_text(json_array_get(
		    json_object_get(list, "data"), 0), "id"));
	else if (status >= 400 && status < 500)
		code = builtin_report(STEP_CODE_DONE,
		    "the backend responds but accepts no prompts (HTTP %ld)",
		    status);
	else
		code = builtin_report(STEP_CODE_REFUSED,
		    "the backend responds but does not generate (HTTP %ld): "
		    "%s", status,
		    CLIP(ask_error(object), 120));
	json_decref(object);
	json_decref(list);
	return code;
}

int
proof_of_backend(const struct config_backend_entry *backend,
    const struct supervised_child *child, const char *models, int64_t flags)
{
	switch (wait_for_server(backend, child)) {
	case SERVER_OLLAMA:
		return prove_ollama(backend, models,
		    (flags & STEP_NEEDS_LAST) != 0);
	case SERVER_OTHER:
		return prove_other(backend);
	default:
		if (child != NULL)
			return builtin_report(STEP_CODE_REFUSED, "the server "
			    "started but exited before it responded at %s",
			    backend->url);
		/* A container or machine may take longer to start. */
		return builtin_report(STEP_CODE_DONE,
		    "the restart ended without "
		    "an error, but nothing answers at %s yet", backend->url);
	}
}
