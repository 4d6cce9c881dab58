#include "router/catalog/alias_table.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "router/catalog/core_snapshot.h"

int
alias_table_load(struct alias_table *table, const struct core_image *image)
{
	struct alias *aliases = calloc(image->aliases.count + 1,
	    sizeof(*aliases)), *alias = aliases;
	const struct drover_alias_row *row;
	size_t i;

	if (aliases == NULL)
		return -ENOMEM;
	for (i = 0; (row = table_rows_at(&image->aliases, i)) != NULL; i++) {
		str_set(alias->name, sizeof(alias->name), row->name);
		alias->hash = name_hash_model(row->name);
		alias->queue_limit = row->queue_limit;
		if (alias_list_parse(&alias->models, row->models) == NULL)
			alias++;
	}
	uv_mutex_lock(&table->mutex);
	free(table->aliases);
	table->aliases = aliases;
	atomic_store(&table->count, (size_t)(alias - aliases));
	uv_mutex_unlock(&table->mutex);
	return 0;
}

/* Append a row for each distinct model of the backend that an alias names. */
static int
add_backend(const struct alias_table *table, struct table_rows *models,
    const struct drover_backend_row *backend)
{
	size_t i, k, length = strlen(backend->name), first = models->count;
	const struct alias_list *list;
	struct drover_model_row *row;
	const char *name, *hosted;

	for (i = 0; i < atomic_load(&table->count); i++) {
		list = &table->aliases[i].models;
		name = alias_list_name(list, list->count - 1);
		hosted = alias_hosted_part(name);
		if (hosted == NULL ||
		    strncasecmp(hosted, backend->name, length) != 0 ||
		    hosted[length] != '/')
			continue;
		for (k = first; (row = table_rows_at(models, k)) != NULL; k++)
			if (model_name_same(row->name, name))
				break;
		if (row != NULL)
			continue;
		row = table_rows_append(models);
		if (row == NULL)
			return -ENOMEM;
		*row = (struct drover_model_row){
			.state = DROVER_MODEL_STATE_LOADED,
			.cloud = DROVER_FLAG_YES, .size = NAN, .memory = NAN };
		model_name_shorten(row->name, name);
		str_set(row->node, sizeof(row->node), backend->node);
		str_set(row->backend, sizeof(row->backend), backend->name);
	}
	return 0;
}

int
alias_table_add_hosted(const struct alias_table *table,
    struct core_image *image)
{
	const struct drover_backend_row *backend;
	size_t i, published = image->models.count;
	int error = 0;

	for (i = 0; error == 0 &&
	    (backend = table_rows_at(&image->backends, i)) != NULL; i++)
		if (backend->hosted)
			error = add_backend(table, &image->models, backend);
	/* Appending may have moved the rows, even if it failed later. */
	if (image->models.count != published &&
	    core_image_index_replicas(image) != 0)
		return -ENOMEM;
	return error;
}

bool
alias_table_find(struct alias_table *table, const char *name,
    struct alias *alias)
{
	bool found = false;
	uint64_t hash;
	size_t i;

	/*
	 * Every request is checked, so avoid the lock when there are no
	 * aliases.
	 */
	if (atomic_load(&table->count) == 0)
		return false;
	hash = name_hash_model(name);
	uv_mutex_lock(&table->mutex);
	for (i = 0; !found && i < atomic_load(&table->count); i++) {
		found = table->aliases[i].hash == hash &&
		    model_name_same(table->aliases[i].name, name);
		if (found)
			*alias = table->aliases[i];
	}
	uv_mutex_unlock(&table->mutex);
	return found;
}

bool
alias_table_at(struct alias_table *table, size_t index, struct alias *alias)
{
	bool found;

	uv_mutex_lock(&table->mutex);
	found = index < atomic_load(&table->count);
	if (found)
		*alias = table->aliases[index];
	uv_mutex_unlock(&table->mutex);
	return found;
}
