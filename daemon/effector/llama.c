#include "effector/llama.h"
#include "lib/str.h"

#include <poll.h>
#include <string.h>

#include "effector/ask.h"
#include "effector/builtin.h"
#include "lib/json_get.h"
#include "rules/plan.h"
#include "schedule/model_name.h"

#define LIST_MS		15000
/* Polling interval.  No deadline is needed, because the step has a timeout. */
#define LOOK_MS		200
#define NAME_BYTES	257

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
    char name[NAME_BYTES])
{
	enum llama_state state = LLAMA_UNKNOWN;
	json_t *object, *one, *status;
	size_t i;

	str_copy(name, NAME_BYTES, model);
	(void)ask(backend, "/v1/models", NULL, LIST_MS, &object);
	json_array_foreach(json_object_get(object, "data"), i, one) {
		status = json_object_get(one, "status");
		if (!json_is_object(status))
			continue;
		state = LLAMA_MISSING;
		if (!model_name_same(json_get_text(one, "id"), model))
			continue;
		str_copy(name, NAME_BYTES, json_get_text(one, "id"));
		state = state_of(json_get_text(status, "value"));
		break;
	}
	json_decref(object);
	return state;
}

enum llama_state
llama_get_state(const struct config_backend_entry *backend, const char *model)
{
	char name[NAME_BYTES];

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
		code = builtin_say(STEP_CODE_DONE,
		    "a server for %s is running and responding", name);
	else
		code = builtin_say(STEP_CODE_REFUSED,
		    "the server for %s does not work (%ld): %.120s", name,
		    status, ask_error(object));
	json_decref(object);
	return code;
}

int
llama_load(const struct config_backend_entry *backend, const char *model)
{
	char name[NAME_BYTES];
	enum llama_state state;

	if (query_state(backend, model, name) <= LLAMA_MISSING)
		return builtin_say(STEP_CODE_REFUSED, "the backend does not "
		    "have %s",
		    model);
	post_command(backend, "/models/load", name);
	while ((state = llama_get_state(backend, name)) == LLAMA_LOADING)
		(void)poll(NULL, 0, LOOK_MS);
	if (state == LLAMA_STORED)
		return builtin_say(STEP_CODE_REFUSED, "the server for %s "
		    "exited while loading; see the backend's log", name);
	return verify_model(backend, name);
}

int
llama_unload(const struct config_backend_entry *backend, const char *model)
{
	char name[NAME_BYTES];
	enum llama_state state = query_state(backend, model, name);

	if (state == LLAMA_MISSING || state == LLAMA_STORED)
		return builtin_say(STEP_CODE_DONE, "%s was not in memory",
		    model);
	post_command(backend, "/models/unload", name);
	while ((state = llama_get_state(backend, name)) >= LLAMA_LOADING)
		(void)poll(NULL, 0, LOOK_MS);
	if (state == LLAMA_UNKNOWN)
		return builtin_say(STEP_CODE_UNKNOWN,
		    "cannot list the loaded models");
	return builtin_say(STEP_CODE_DONE, "the server for %s has exited",
	    name);
}
