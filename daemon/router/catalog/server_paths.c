/* Finds the only model that a request for a server-specific path can mean. */
#include <string.h>

#include "config/backend_kind.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "router/catalog/catalog.h"

static const struct server_path {
	const char	*path;
	enum { NAMES_ANY, NAMES_MISSING } names;
	const char *const *kinds;	/* ends with NULL */
} server_paths[] = {
#define PATH(path, NAMES, ...)						\
	{ path, NAMES_##NAMES, (const char *const[]){ __VA_ARGS__, NULL } },
#include "router/catalog/server_paths.def"
#undef PATH
};

static const struct server_path *
find_path(const char *path)
{
	for (size_t i = 0; i < ARRAY_SIZE(server_paths); i++)
		if (strcmp(server_paths[i].path, path) == 0)
			return &server_paths[i];
	return NULL;
}

static bool
has_path(const struct catalog_backend *backend, const struct server_path *path)
{
	const enum drover_backend_kind kind = backend->server;
	const struct backend_traits *traits = backend_traits(kind);

	for (size_t i = 0; path->kinds[i] != NULL; i++)
		if (backend_kind_of_name(path->kinds[i]) == kind)
			return true;
	/* The server has never responded, or has not identified itself. */
	return traits->owner == NULL && !traits->ollama_api;
}

/* Check whether a backend may have models that the catalog lacks. */
static bool
has_unlisted_models(const struct catalog *catalog, size_t backend)
{
	if (catalog->backends[backend].responsive)
		return catalog->backends[backend].hides_models;
	for (size_t i = 0; i < catalog->model_count; i++)
		if (catalog->models[i].backend == backend)
			return false;
	return true;
}

const char *
catalog_only_for_path(const struct catalog *catalog, const char *path,
    const char *model)
{
	const struct server_path *found = find_path(path);
	const struct catalog_model *one, *only = NULL;
	const struct catalog_backend *backend;
	const bool named = model[0] != '\0';
	bool identified = false;
	size_t i;

	if (found == NULL || (named && found->names == NAMES_MISSING))
		return NULL;
	for (i = 0; i < catalog->backend_count; i++) {
		backend = &catalog->backends[i];
		if ((has_path(backend, found) ||
		    (named && backend->hides_models)) &&
		    has_unlisted_models(catalog, i))
			return NULL;
	}
	for (i = 0; i < catalog->model_count; i++) {
		one = &catalog->models[i];
		backend = &catalog->backends[one->backend];
		if (named && model_name_same(one->name, model))
			return NULL;
		if (one->transfer[0] != '\0' || one->alias ||
		    !has_path(backend, found))
			continue;
		if (only != NULL && only->number != one->number)
			return NULL;
		only = one;
		identified |= !backend_traits(backend->server)->generic;
	}
	/* An unidentified server gets the client's own name for the model. */
	return identified ? only->name : NULL;
}
