/*
 * Loads, unloads and pulls models through Ollama's API.  An unload counts only
 * once /api/ps confirms it, because Ollama may report success without freeing
 * the memory (ollama#7606).  A server without that API may be llama-server in
 * multi-model mode, which runs one child server per loaded model.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <drover/rows.h>

#include "collect/process_table.h"
#include "config/config.h"
#include "effector/builtin.h"
#include "effector/server/occupant.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/grant.h"
#include "replica/model_name.h"
#include "rules/plan.h"

enum llama_state {
	LLAMA_UNKNOWN,		/* not in multi-model mode, or no response */
	LLAMA_MISSING,
	LLAMA_STORED,
	LLAMA_LOADING,
	LLAMA_LOADED
};

/*
 * Timeout for listing models.  That normally takes milliseconds, but 10 s if
 * one of Ollama's runners hangs.
 */
#define LIST_MS		15000
/*
 * Timeout for an unload request.  With a hung runner, the response takes ten
 * seconds or never arrives.
 */
#define UNLOAD_MS	2000
/*
 * Time for all routers to learn of the plan before the unload.  Otherwise a
 * request could load the model again.
 */
#define UNHURRIED_S	2
#define POLLS		50
#define POLLS_BY_FORCE	20
#define POLL_MS		100
#define ERROR_BYTES	160
/* Interval for polling llama-server.  The step's timeout ends the polling. */
#define LOOK_MS		200

/* A sleeping model has released its memory, so it counts as not loaded. */
static enum llama_state
state_of(const char *value)
{
	if (strcmp(value, "loaded") == 0)
		return LLAMA_LOADED;
	return strcmp(value, "loading") == 0 ? LLAMA_LOADING : LLAMA_STORED;
}

/* Get a model's state and the server's name for it, which has no ":latest". */
static enum llama_state
query_state(const struct config_backend_entry *backend, const char *model,
    char name[MODEL_ID_BYTES])
{
	enum llama_state state = LLAMA_UNKNOWN;
	json_t *object, *one, *status;
	size_t i;

	if (str_copy(name, MODEL_ID_BYTES, model) != 0)
		return LLAMA_UNKNOWN;
	(void)ask(backend, "/v1/models", NULL, LIST_MS, &object);
	json_array_foreach(json_object_get(object, "data"), i, one) {
		status = json_object_get(one, "status");
		if (!json_is_object(status))
			continue;
		state = LLAMA_MISSING;
		if (!model_name_same(json_get_text(one, "id"), model) ||
		    strlen(json_get_text(one, "id")) >= MODEL_ID_BYTES)
			continue;
		str_set(name, MODEL_ID_BYTES, json_get_text(one, "id"));
		state = state_of(json_get_text(status, "value"));
		break;
	}
	json_decref(object);
	return state;
}

static enum llama_state
llama_get_state(const struct config_backend_entry *backend, const char *model)
{
	char name[MODEL_ID_BYTES];

	return query_state(backend, model, name);
}

/* Ignore the response, which is an error if there is nothing to change. */
static void
post_command(const struct config_backend_entry *backend, const char *path,
    const char *name)
{
	json_t *object;

	(void)ask_with(backend, path, json_pack("{s:s}", "model", name), 0,
	    &object);
	json_decref(object);
}

/*
 * Test that the model works.  An embedding model passes by responding that it
 * cannot generate.
 */
static int
verify_model(const struct config_backend_entry *backend, const char *name)
{
	json_t *object;
	long status = ask_with(backend, "/v1/completions?autoload=false",
	    json_pack("{s:s, s:s, s:i}", "model", name, "prompt", "a",
	    "max_tokens", 1), 0, &object);
	int code;

	if (status == 200 || status == 501 ||
	    strstr(ask_error(object), "logits") != NULL)
		code = builtin_report(STEP_CODE_DONE,
		    "a server for %s is running and responding", name);
	else
		code = builtin_report(STEP_CODE_REFUSED,
		    "the server for %s does not work (%ld): %s", name,
		    status, CLIP(ask_error(object), 120));
	json_decref(object);
	return code;
}

/* Like llama_unload(), print a result and return an enum step_code. */
static int
llama_load(const struct config_backend_entry *backend, const char *model)
{
	char name[MODEL_ID_BYTES];
	enum llama_state state;

	if (query_state(backend, model, name) <= LLAMA_MISSING)
		return builtin_report(STEP_CODE_REFUSED, "the backend does not "
		    "have %s",
		    model);
	post_command(backend, "/models/load", name);
	while ((state = llama_get_state(backend, name)) == LLAMA_LOADING)
		(void)poll(NULL, 0, LOOK_MS);
	if (state == LLAMA_STORED)
		return builtin_report(STEP_CODE_REFUSED, "the server for %s "
		    "exited while loading; see the backend's log", name);
	return verify_model(backend, name);
}

static int
llama_unload(const struct config_backend_entry *backend, const char *model)
{
	char name[MODEL_ID_BYTES];
	enum llama_state state = query_state(backend, model, name);

	if (state == LLAMA_MISSING || state == LLAMA_STORED)
		return builtin_report(STEP_CODE_DONE, "%s was not in memory",
		    model);
	post_command(backend, "/models/unload", name);
	while ((state = llama_get_state(backend, name)) >= LLAMA_LOADING)
		(void)poll(NULL, 0, LOOK_MS);
	if (state == LLAMA_UNKNOWN)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot list the loaded models");
	return builtin_report(STEP_CODE_DONE, "the server for %s has exited",
	    name);
}

/*
 * Return the size of a model and set *listed if the API path lists it, or else
 * return 0.  Returns -ENOTSUP if the server is not Ollama, or -EIO on other
 * errors.
 */
static json_int_t
query_models(const struct config_backend_entry *backend, const char *path,
    const char *model, bool *listed)
{
	json_int_t bytes = 0;
	json_t *object, *one;
	const char *name;
	long status = ask(backend, path, NULL, LIST_MS, &object);
	size_t i;

	*listed = false;
	if (status != 200 || object == NULL) {
		json_decref(object);
		return status == 404 ? -ENOTSUP : -EIO;
	}
	json_array_foreach(json_object_get(object, "models"), i, one) {
		name = json_get_string(one, "name");
		if (name != NULL && model_name_same(name, model)) {
			*listed = true;
			bytes = json_get_integer(one, "size");
		}
	}
	json_decref(object);
	return bytes;
}

static int
probe_loaded(const struct step_context *asked, bool loaded)
{
	const struct config_backend_entry *backend = builtin_server(asked);
	enum llama_state state = LLAMA_UNKNOWN;
	const char *model = asked->argument;
	json_int_t bytes;
	bool listed = false;

	bytes = backend == NULL ? -EIO :
	    query_models(backend, "/api/ps", model, &listed);
	if (bytes == -ENOTSUP) {
		state = llama_get_state(backend, model);
		listed = state == LLAMA_LOADED;
	}
	if (bytes < 0 && (state == LLAMA_UNKNOWN || state == LLAMA_LOADING))
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot list the loaded models");
	return builtin_report(listed == loaded ? STEP_CODE_DONE :
	    STEP_CODE_REFUSED, "%s is %sin memory", model,
	    listed ? "" : "not ");
}

int
model_load_probe(const struct step_context *asked)
{
	return probe_loaded(asked, true);
}

int
model_unload_probe(const struct step_context *asked)
{
	return probe_loaded(asked, false);
}

static int
load(const struct step_context *asked, bool keep)
{
	const struct config_backend_entry *backend = builtin_server(asked);
	char error[129];
	long status;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	status = proof_of_model(backend, asked->argument, keep, error);
	if (status == 200)
		return builtin_report(STEP_CODE_DONE, "%s is in memory and "
		    "generates", asked->argument);
	if (status == 503 || status == 429)
		return builtin_report(STEP_CODE_NOT_NOW, "the backend is busy "
		    "(HTTP %ld)",
		    status);
	if (status == 404 &&
	    llama_get_state(backend, asked->argument) != LLAMA_UNKNOWN)
		return llama_load(backend, asked->argument);
	if (status == 404 || status == 400)
		return builtin_report(STEP_CODE_REFUSED,
		    "the backend does not have %s, or is not Ollama (HTTP %ld)",
		    asked->argument, status);
	return builtin_report(STEP_CODE_UNKNOWN,
	    "HTTP %ld: %s does not generate: %s", status,
	    asked->argument, error);
}

int
model_load(const struct step_context *asked)
{
	return load(asked, false);
}

int
model_keep(const struct step_context *asked)
{
	return load(asked, true);
}

/* Return 1 if the model is on the backend's disk, 0 if not, or -1 on error. */
static int
has_model(const struct config_backend_entry *backend, const char *model)
{
	bool listed;

	return query_models(backend, "/api/tags", model, &listed) < 0 ? -1 :
	    listed;
}

int
model_pull_probe(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_server(asked);
	int found = backend == NULL ? -1 : has_model(backend, asked->argument);

	if (found < 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot list the backend's models");
	return builtin_report(found ? STEP_CODE_DONE : STEP_CODE_REFUSED,
	    "the backend %s %s",
	    found ? "has" : "does not have", asked->argument);
}

static bool
is_only_node(const struct step_context *asked)
{
	int64_t count;

	free(builtin_copy_table(asked, "node", sizeof(struct drover_node_row),
	    &count));
	return count == 1;
}

/*
 * Pull through the local router, which tries other nodes before the registry.
 * A direct pull could tell the registry the name of another node's private
 * model.  With STEP_PEER, the registry is never used.
 */
long
builtin_pull(const struct step_context *asked,
    const struct config_backend_entry *backend, bool again, json_t **object)
{
	const char *listen = asked->config->router.listen;
	bool peers_only = (asked->flags & STEP_PEER) != 0;
	json_t *body = json_pack("{s:s, s:b, s:b, s:b}", "model",
	    asked->argument, "stream", 0, "repair", again, "peers_only",
	    peers_only);
	char headers[256], key[GRANT_KEY_BYTES] = "";
	long status;

	if (!occupant_is_router(listen)) {
		if (!peers_only && (listen[0] == '\0' || is_only_node(asked)))
			return ask_with(backend, "/api/pull", body, 0, object);
		json_decref(body);
		*object = json_pack("{s:s}", "error", peers_only &&
		    is_only_node(asked) ? "no other node has the model" :
		    "the router is off; set router.listen to a free port");
		return 0;
	}
	if (asked->config->router.keys == CONFIG_KEYS_ALWAYS)
		grant_step_key(asked->runtime_directory, false, key);
	str_setf(headers, sizeof(headers), "Drover-Backend: %s%s%s",
	    asked->target, key[0] != '\0' ? "\nX-Api-Key: " : "", key);
	status = ask_router(asked->config, "/api/pull", headers, body, 0,
	    object, NULL);
	json_decref(body);
	ask_filter_error(backend, *object);
	if (status == 0 && *object == NULL)
		*object = json_pack("{s:s}", "error",
		    "the router is not responding");
	return status;
}

static int
report_pull_error(const char *model, long status, const char *error)
{
	char cause[ERROR_BYTES + sizeof("...")];

	if (strstr(error, "manifest: file does not exist") != NULL)
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot pull %s: the registry has no such model", model);
	if (error[0] == '\0')
		return builtin_report(STEP_CODE_UNKNOWN, "cannot pull %s: no "
		    "reason given (HTTP %ld)", model, status);
	ask_shorten_error(cause, sizeof(cause), error);
	return builtin_report(status == 404 || status == 400 ||
	    strstr(error, "no space left") != NULL ? STEP_CODE_REFUSED :
	    STEP_CODE_UNKNOWN, "cannot pull %s: %s", model, cause);
}

/* An interrupted pull keeps its data, so the next attempt resumes it. */
int
model_pull(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_server(asked);
	json_t *object;
	long status;
	int code, found;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	/* If the leader's list was outdated, a pull would be an update. */
	found = has_model(backend, asked->argument);
	if (found < 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot list the backend's models");
	if (found)
		return builtin_report(STEP_CODE_DONE, "the backend has %s",
		    asked->argument);
	status = builtin_pull(asked, backend, false, &object);
	if (has_model(backend, asked->argument) == 1)
		code = builtin_report(STEP_CODE_DONE, "the backend has %s",
		    asked->argument);
	else
		code = report_pull_error(asked->argument, status,
		    ask_error(object));
	json_decref(object);
	return code;
}

/*
 * Ollama cannot unload a model after it is deleted, so unload it first.  Its
 * runner exits when the running requests have finished.
 */
int
model_remove(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_server(asked);

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	(void)ask_unload(backend, asked->argument, UNLOAD_MS);
	ask_delete(backend, asked->argument, LIST_MS);
	if (has_model(backend, asked->argument) == 0)
		return builtin_report(STEP_CODE_DONE, "%s was deleted",
		    asked->argument);
	return builtin_report(STEP_CODE_UNKNOWN,
	    "the backend did not delete %s; " "see its log", asked->argument);
}

/* Wait until the model is no longer listed.  Returns false if it stays. */
static bool
wait_unloaded(const struct config_backend_entry *backend, const char *model,
    int polls)
{
	const struct timespec pause = { .tv_nsec = POLL_MS * 1000000L };
	bool listed = true;
	int i;

	for (i = 0; i < polls && listed; i++) {
		if (query_models(backend, "/api/ps", model, &listed) < 0)
			return false;
		if (listed)
			(void)nanosleep(&pause, NULL);
	}
	return !listed;
}

/* Get the model's file from the line "FROM /DIRECTORY/blobs/..". */
static bool
find_blob(const struct config_backend_entry *backend, const char *model,
    char blob[PATH_MAX])
{
	const char *text, *at;
	json_t *object;
	bool found;

	(void)ask_with(backend, "/api/show", json_pack("{s:s}", "model",
	    model), LIST_MS, &object);
	text = json_get_string(object, "modelfile");
	at = text == NULL ? NULL : strstr(text, "\nFROM /");
	found = at != NULL && str_build(blob, PATH_MAX, "%.*s",
	    (int)strcspn(at + 6, "\n"), at + 6) == 0;
	json_decref(object);
	return found;
}

/*
 * Kill the model's runner, because a hung runner ignores the request to
 * unload.  The server starts another one for the next request.
 */
static int
kill_runner(const struct config_backend_entry *backend, const char *model)
{
	struct occupant occupant = occupant_find(backend);
	char blob[PATH_MAX], name[HOLDER_NAME_BYTES];
	struct supervised_child runner;

	if (occupant.server == 0 && occupant.holder != 0) {
		holder_name(occupant.holder, name);
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot kill the runner "
		    "of %s: %s (pid %d) holds the port and is not known to be "
		    "the model server", model, name, (int)occupant.holder);
	}
	/* The MLX runner is given the name of its model instead of a file. */
	if (!find_blob(backend, model, blob))
		str_set(blob, sizeof(blob), model);
	if (family_runner(&runner, occupant.server, blob) != 0)
		return builtin_report(STEP_CODE_UNKNOWN, "%s is still in "
		    "memory, and its runner cannot be found", model);
	if (kill(runner.pid, 0) != 0 && errno == EPERM)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "cannot kill the runner "
		    "of %s (pid %d): it belongs to another user", model,
		    (int)runner.pid);
	if (supervised_stop(&runner, 0) != 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "the runner of %s (pid "
		    "%d) did not exit after SIGKILL", model,
		    (int)runner.pid);
	return builtin_report(STEP_CODE_DONE,
	    "the runner of %s did not unload and was killed", model);
}

int
model_unload(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_server(asked);
	json_int_t bytes;
	const char *model = asked->argument;
	bool by_force = (asked->flags & STEP_FORCE) != 0, listed;
	long status;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	if ((asked->flags & STEP_UNHURRIED) != 0)
		(void)nanosleep(&(struct timespec){ UNHURRIED_S, 0 }, NULL);
	bytes = query_models(backend, "/api/ps", model, &listed);
	if (bytes == -ENOTSUP && llama_get_state(backend, model) !=
	    LLAMA_UNKNOWN)
		return llama_unload(backend, model);
	if (bytes < 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot list the loaded "
		    "models; the backend may not be Ollama");
	if (!listed)
		return builtin_report(STEP_CODE_DONE, "%s was not in memory",
		    model);
	status = ask_unload(backend, model, by_force ? UNLOAD_MS : 0);
	if (wait_unloaded(backend, model, by_force ? POLLS_BY_FORCE : POLLS))
		return builtin_report(STEP_CODE_DONE, "unloading %s freed %lld "
		    "MiB", model, (long long)bytes / 1048576);
	return by_force ? kill_runner(backend, model) :
	    builtin_report(STEP_CODE_UNKNOWN, "HTTP %ld: %s is still in memory",
	    status, model);
}
