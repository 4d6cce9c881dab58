#include "core/heal/hook_view.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "core/sample/backends.h"
#include "effector/hook.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"

/* A query starts a process, so only a closed directory is polled. */
#define CLOSED_MS	15000
#define RETRY_MS	5000

#define BIT_OF(operation)	(UINT64_C(1) << (operation))

/* The hooks that affect what the core publishes. */
static const enum operation_number operations[] = {
	OPERATION_BACKEND_RESTART, OPERATION_BACKEND_UPGRADE,
	OPERATION_BACKEND_DOWNGRADE, OPERATION_DISK_CLEAN, OPERATION_MODEL_LOAD,
	OPERATION_MODEL_PULL, OPERATION_MODEL_UNLOAD
};

/* What the core sees with its own rights. */
struct hook_survey {
	struct hook_set	hooks;
	uint64_t	hash;
	bool		is_closed;
};

static void
survey_hook(struct hook_survey *survey, const char *directory,
    enum operation_number operation)
{
	char path[PATH_MAX + 64];
	struct stat status;

	str_setf(path, sizeof(path), "%s/%s", directory,
	    operation_find(operation)->name);
	if (hook_is_absent(path))
		return;
	if (lstat(path, &status) == 0 || errno != EACCES)
		survey->hooks.present |= BIT_OF(operation);
	if (stat(path, &status) == 0) {
		survey->hash = hash_add(hash_add(survey->hash, status.st_mode),
		    status.st_uid);
		if ((status.st_mode & 0111) != 0 &&
		    (status.st_mode & (S_IWGRP | S_IWOTH)) == 0)
			survey->hooks.usable |= BIT_OF(operation);
	} else if (errno == EACCES) {
		survey->is_closed = true;
		survey->hooks.usable |= BIT_OF(operation);
	}
}

static void
survey_directory(struct hook_survey *survey, const char *directory)
{
	struct stat status;

	if (hook_is_absent(directory))
		return;
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
		survey_hook(survey, directory, operations[i]);
	survey->hash = hash_add(hash_string(survey->hash, directory),
	    survey->hooks.present);
	/* This reveals a new hook even in a directory that is closed. */
	if (stat(directory, &status) == 0)
		survey->hash = hash_add(hash_add(survey->hash,
		    (uint64_t)status.st_ctim.tv_sec),
		    (uint64_t)status.st_ctim.tv_nsec);
}

static void
on_response(void *context, const char *json)
{
	struct hook_view *view = context;
	json_t *response = json == NULL ? NULL : json_loads(json, 0, NULL);
	const json_t *hooks = json_object_get(response, "hooks"), *hook;

	view->is_pending = false;
	if (hooks == NULL) {
		json_decref(response);
		return;
	}
	view->is_answered = true;
	view->due_ms = UINT64_MAX;
	view->hooks = (struct hook_set){ 0 };
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
		hook = json_object_get(hooks,
		    operation_find(operations[i])->name);
		if (hook != NULL)
			view->hooks.present |= BIT_OF(operations[i]);
		if (json_is_true(hook))
			view->hooks.usable |= BIT_OF(operations[i]);
	}
	json_decref(response);
}

void
hook_view_update(struct hook_view *view, const struct config *config,
    struct log_reader *effector, uint64_t now_ms)
{
	struct hook_survey survey = { .hash = HASH_START };
	char own[PATH_MAX];
	json_t *request;

	if (config->healing.hooks[0] != '\0') {
		survey_directory(&survey, config->healing.hooks);
	} else {
		survey_directory(&survey, HOOK_DIRECTORY);
		if (hook_directory(own, sizeof(own)) == 0)
			survey_directory(&survey, own);
	}
	if (survey.hooks.present == 0 && !survey.is_closed) {
		*view = (struct hook_view){ .is_pending = view->is_pending };
		return;
	}
	if (!view->is_answered)
		view->hooks = survey.hooks;
	if (view->is_pending)
		return;
	if (survey.is_closed)
		view->due_ms = MIN(view->due_ms, now_ms + CLOSED_MS);
	if (view->observed == survey.hash && now_ms < view->due_ms)
		return;
	view->observed = survey.hash;
	view->due_ms = now_ms + RETRY_MS;
	view->is_pending = true;
	request = json_pack("{s:s, s:b}", "backend", "", "hooks", 1);
	log_reader_ask(effector, request, on_response, view);
	json_decref(request);
}

bool
hook_view_has(const struct hook_view *view, enum operation_number operation)
{
	return (view->hooks.present & BIT_OF(operation)) != 0;
}

bool
hook_view_can_run(const struct hook_view *view, enum operation_number operation)
{
	return (view->hooks.usable & BIT_OF(operation)) != 0;
}

enum drover_repair
hook_view_get_method(const struct hook_view *view, const struct config *config,
    const char *backend)
{
	const struct config_backend_entry *entry = config->backends;

	if (hook_view_has(view, OPERATION_BACKEND_RESTART))
		return DROVER_REPAIR_HOOK;
	for (size_t i = 0; i < config->backend_count; i++, entry++)
		if (strcmp(entry->name, backend) == 0)
			return entry->command[0] != '\0' ?
			    DROVER_REPAIR_COMMAND : entry->unit[0] != '\0' ?
			    DROVER_REPAIR_UNIT : entry->container[0] != '\0' ?
			    DROVER_REPAIR_CONTAINER : DROVER_REPAIR_NONE;
	/* A hook can manage the models of an unconfigured backend. */
	return hook_view_has(view, OPERATION_MODEL_LOAD) ||
	    hook_view_has(view, OPERATION_MODEL_UNLOAD) ||
	    hook_view_has(view, OPERATION_MODEL_PULL) ? DROVER_REPAIR_NONE :
	    DROVER_REPAIR_UNLISTED;
}
