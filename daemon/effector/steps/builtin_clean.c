/*
 * The built-in step disk.clean, which removes unused files from a model store;
 * see backend/garbage.c.  It first compares the store with the models that the
 * node's servers list, which reveals any layout that drover misunderstands.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "backend/manifest_file.h"
#include "config/backend_kind.h"
#include "effector/builtin.h"
#include "effector/rights/server_store.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/plan.h"

#define LIST_TIMEOUT_MS	30000

/* The node's servers that have a model store. */
struct server_list {
	struct drover_backend_row	*rows;
	size_t				 count;
};

static int
read_manifest(int store, void *model, int output)
{
	struct manifest_file file;
	int error = manifest_read_model_at(&file, store, model);

	(void)output;
	manifest_free(&file);
	return error;
}

static bool
has_manifest(const struct server_store *store, const char *model)
{
	return server_store_run(store, read_manifest,
	    &(struct server_task){ .context = (void *)model }) == 0;
}

/* A node can have several servers, each with a store of its own. */
static bool
is_accounted_for(const struct step_context *asked,
    const struct server_store *store,
    const struct config_backend_entry *backend, const json_t *model)
{
	const char *name = json_get_text(model, "name");
	char path[MANIFEST_STORE_BYTES];
	struct server_store other;
	bool found;

	if (json_get_text(model, "remote_host")[0] != '\0' ||
	    has_manifest(store, name))
		return true;
	if (!manifests_find_store(asked->runtime_directory, backend->name,
	    path))
		return false;
	found = server_store_find(&other, asked->state_directory, backend, path,
	    false) == 0 && has_manifest(&other, name);
	server_store_close(&other);
	return found;
}

/* Returns NULL for an unknown backend.  Valid until the next call. */
static const struct config_backend_entry *
get_backend(const struct step_context *asked,
    const struct drover_backend_row *row)
{
	return owner_resolve_backend(asked->config, asked->state_directory,
	    row->name, row->url);
}

/* The rows come from the core, which must not be able to invent a server. */
static int
check_rows(const struct step_context *asked, const struct server_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		if (get_backend(asked, &list->rows[i]) == NULL)
			return builtin_report(STEP_CODE_REFUSED,
			    "nothing removed: %s is not a configured backend",
			    list->rows[i].name);
	return STEP_CODE_DONE;
}

static int
check_server(const struct step_context *asked, const struct server_store *store,
    const struct drover_backend_row *row)
{
	const struct config_backend_entry *backend = get_backend(asked,
	    row);
	json_t *response, *model;
	long status = ask(backend, "/api/tags", NULL, LIST_TIMEOUT_MS,
	    &response);
	const json_t *models = json_object_get(response, "models");
	/* The full disk may be the reason why the server cannot start. */
	bool stopped = status == 0 &&
	    (row->state == DROVER_BACKEND_STATE_DOWN ||
	    row->state == DROVER_BACKEND_STATE_ASLEEP);
	int code = STEP_CODE_DONE;
	size_t i;

	if (!stopped && (status != 200 || models == NULL))
		code = builtin_report(STEP_CODE_REFUSED,
		    "nothing removed: cannot "
		    "get the list of models from %s", row->name);
	json_array_foreach(models, i, model)
		if (code == STEP_CODE_DONE &&
		    !is_accounted_for(asked, store, backend, model))
			code = builtin_report(STEP_CODE_REFUSED,
			    "nothing removed: %s lists %s, which has no "
			    "manifest in %s", row->name,
			    json_get_text(model, "name"), asked->argument);
	json_decref(response);
	return code;
}

static bool
list_servers(const struct step_context *asked, struct server_list *list)
{
	int64_t count;
	struct drover_backend_row *rows = builtin_copy_table(asked, "backend",
	    sizeof(*rows), &count);
	char node[sizeof(rows->node)];

	list->rows = rows;
	if (rows == NULL || count < 0 || str_build(node, sizeof(node), "%.*s",
	    (int)strcspn(asked->target, "/"), asked->target) != 0)
		return false;
	for (int64_t i = 0; i < count; i++) {
		if (strncmp(rows[i].node, node, sizeof(node)) != 0 ||
		    !backend_traits(rows[i].kind)->manages_models)
			continue;
		rows[i].name[sizeof(rows->name) - 1] = '\0';
		rows[i].url[sizeof(rows->url) - 1] = '\0';
		rows[list->count++] = rows[i];
	}
	return true;
}

/* The step's argument comes from the core, and is only a proposal. */
static int
find_store(struct server_store *store, const struct step_context *asked,
    const struct server_list *list)
{
	const char *path = asked->argument;
	int error;

	for (size_t i = 0; i < list->count; i++) {
		if (server_store_find(store, asked->state_directory,
		    get_backend(asked, &list->rows[i]), path,
		    false) == 0)
			return STEP_CODE_DONE;
		server_store_close(store);
	}
	if (geteuid() == 0 &&
	    strcmp(path, asked->config->collect.model_store) != 0)
		return builtin_report(STEP_CODE_REFUSED, "nothing removed: "
		    "cannot verify that %s is a server's model store; set "
		    "collect.model_store", path);
	error = server_store_of_path(store, path);
	if (error == -ENOTDIR)
		return builtin_report(STEP_CODE_REFUSED, "nothing removed: "
		    "the server of %s is unknown, so collect.model_store must "
		    "not contain a symbolic link", path);
	return error == 0 ? STEP_CODE_DONE : builtin_report(STEP_CODE_REFUSED,
	    "nothing removed: cannot read %s: %s", path, strerror(-error));
}

static int
remove_garbage(int store, void *digest, int output)
{
	struct garbage found;
	int error = garbage_remove_at(store, *(int64_t *)digest, &found);

	(void)file_write_all(output, &found, sizeof(found));
	return error;
}

static int
clean_store(const struct step_context *asked, const struct server_store *store,
    int64_t digest)
{
	char text[sizeof(((struct drover_step_row *)NULL)->result)];
	struct garbage found = { .files = 0 };
	struct buf output = { .text = (char *)&found,
		.capacity = sizeof(found) };
	int error = server_store_run(store, remove_garbage,
	    &(struct server_task){ .context = &digest, .output = &output });

	found.unknown[sizeof(found.unknown) - 1] = '\0';
	if (error == -ESTALE && digest == 0)
		return builtin_report(STEP_CODE_REFUSED, "nothing removed: a "
		    "leader before 0.19.0 did not record the approved files");
	if (error == -ESTALE)
		return builtin_report(STEP_CODE_REFUSED, "nothing removed: the "
		    "unused files have changed since the plan was proposed");
	if (error == -EPROTO)
		return builtin_report(STEP_CODE_REFUSED,
		    "nothing removed: \"%s\" "
		    "in %s is not part of a known layout", found.unknown,
		    asked->argument);
	if (error != 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "nothing removed: cannot "
		    "read %s or one of its manifests: %s", asked->argument,
		    strerror(-error));
	/* The remedy for EROFS is ReadWritePaths= in droverd's own unit. */
	if (found.files == 0 && found.error != 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "nothing removed: %s; %s cannot write to %s",
		    strerror(-found.error), found.error == -EROFS ? "droverd" :
		    "the server's user", asked->argument);
	garbage_format(&found, "removed", text, sizeof(text));
	return builtin_report(STEP_CODE_DONE, "%s", text);
}

int
disk_clean(const struct step_context *asked)
{
	struct server_store store = { .user.process = -1 };
	struct server_list list = { .rows = NULL };
	int code;

	if (asked->runtime_directory != NULL && !list_servers(asked, &list))
		code = builtin_report(STEP_CODE_REFUSED,
		    "nothing removed: cannot read the list of backends");
	else
		code = check_rows(asked, &list);
	if (code == STEP_CODE_DONE)
		code = find_store(&store, asked, &list);
	for (size_t i = 0; i < list.count && code == STEP_CODE_DONE; i++)
		code = check_server(asked, &store, &list.rows[i]);
	if (code == STEP_CODE_DONE)
		code = clean_store(asked, &store, asked->number);
	server_store_close(&store);
	free(list.rows);
	return code;
}
