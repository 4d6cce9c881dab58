/* Builds the catalog from the tables in core.seg. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "http/http_url.h"
#include "lib/loopback.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "router/catalog/catalog.h"

unsigned int
catalog_kind(enum drover_backend_kind kind)
{
	return backend_traits(kind)->ollama_api ? SCHEDULE_OLLAMA :
	    SCHEDULE_LLAMA_SERVER;
}

/* A configured URL may name another machine, whose memory is unknown. */
static bool
is_on_node(const struct drover_backend_row *row)
{
	struct http_url url;

	if (row->repair == DROVER_REPAIR_UNIT ||
	    row->repair == DROVER_REPAIR_CONTAINER)
		return true;
	return row->repair != DROVER_REPAIR_AGENTLESS &&
	    http_url_parse(&url, row->url) == 0 && loopback_has_host(url.host);
}

static void
apply_node_row(struct catalog_backend *backend,
    const struct drover_node_row *row)
{
	if (row->state == DROVER_NODE_STATE_DOWN)
		backend->responsive = backend->silent = false;
	backend->draining |= row->drain != DROVER_NODE_DRAIN_NONE ||
	    row->state == DROVER_NODE_STATE_DRAIN ||
	    row->state == DROVER_NODE_STATE_QUARANTINE;
	if (backend->on_node)
		backend->memory.free_bytes = row->memory_available;
}

static int
add_backend(struct catalog *catalog, const struct replica_backend *indexed)
{
	const struct drover_backend_row *source = indexed->row;
	struct catalog_backend backend = {
		.kind = source->kind == DROVER_BACKEND_KIND_UNKNOWN ? 0 :
		    catalog_kind(source->kind),
		.server = backend_kind_exact(source->kind, source->version),
		.agentless = source->repair == DROVER_REPAIR_AGENTLESS,
		.responsive = source->state == DROVER_BACKEND_STATE_UP &&
		    !source->restarting,
		.silent = source->state == DROVER_BACKEND_STATE_SILENT ||
		    source->state == DROVER_BACKEND_STATE_LOADING,
		/* A restarting backend may stop at any moment. */
		.asleep = backend_state_sleeps(source->state) ||
		    source->restarting,
		.draining = source->quarantined,
		.free_bytes = NAN,
		.memory = { NAN, fmax(source->memory, 0), false },
		.on_node = is_on_node(source),
	};

	backend.hides_models = backend_traits(backend.server)->hides_models;
	str_set(backend.target.node, sizeof(backend.target.node), source->node);
	str_set(backend.target.backend, sizeof(backend.target.backend),
	    source->name);
	str_set(backend.version, sizeof(backend.version), source->version);
	if (indexed->node != NULL)
		apply_node_row(&backend, indexed->node);
	return catalog_add_backend(catalog, &backend);
}

static int
compare_targets(const struct backend_ref *target, const char *node,
    const char *backend)
{
	int order = strcmp(target->node, node);

	return order != 0 ? order : strcmp(target->backend, backend);
}

/* Return the index of the first backend that does not sort before this one. */
static size_t
find_first(const struct catalog *catalog, const char *node, const char *backend)
{
	size_t low = 0, high = catalog->backend_count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (compare_targets(&catalog->backends[middle].target, node,
		    backend) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Return the node's next backend, or NULL after the last. */
static struct catalog_backend *
next_of_node(const struct catalog *catalog, const char *node, size_t *i)
{
	if (*i == catalog->backend_count ||
	    strcmp(catalog->backends[*i].target.node, node) != 0)
		return NULL;
	return &catalog->backends[(*i)++];
}

/*
 * A server may use any of its node's GPUs, so the fullest one counts.  Ollama
 * uses an integrated GPU only if there is no discrete one.
 */
static void
apply_gpu_row(struct catalog *catalog, const struct drover_device_row *row)
{
	size_t i = find_first(catalog, row->node, "");
	bool discrete = !(row->memory_kind >= 1);
	struct catalog_backend *backend;

	while ((backend = next_of_node(catalog, row->node, &i)) != NULL) {
		double *least = &backend->memory.free_bytes;

		if (!backend->on_node ||
		    (backend->has_discrete_gpu && !discrete))
			continue;
		if ((discrete && !backend->has_discrete_gpu) ||
		    isnan(row->free) || row->free < *least)
			*least = row->free;
		backend->has_discrete_gpu = discrete;
		backend->memory.is_gpu = true;
	}
}

static void
apply_device_row(struct catalog *catalog, const struct drover_device_row *row)
{
	const char *suffix = row->name + strlen("filesystem/models");
	struct catalog_backend *backend;
	size_t i;

	if (row->kind == DROVER_DEVICE_KIND_GPU)
		apply_gpu_row(catalog, row);
	if (!str_has_prefix(row->name, "filesystem/models"))
		return;
	i = find_first(catalog, row->node, "");
	/* A backend that has a device of its own overrides the node's. */
	while ((backend = next_of_node(catalog, row->node, &i)) != NULL)
		if (*suffix == '\0' ? isnan(backend->free_bytes) :
		    strcmp(suffix + 1, backend->target.backend) == 0)
			backend->free_bytes = row->free;
}

static bool
is_backend_at(const struct catalog *catalog, size_t i, const char *node,
    const char *backend)
{
	return i < catalog->backend_count &&
	    compare_targets(&catalog->backends[i].target, node, backend) == 0;
}

/* Add a model to the catalog, unless its backend is unknown. */
static int
add_model(struct catalog *catalog, struct catalog_model *model,
    const char *name, const char *node, const char *backend)
{
	/* Try the previous model's backend first. */
	size_t i = catalog->model_count == 0 ? catalog->backend_count :
	    catalog->models[catalog->model_count - 1].backend;

	if (!is_backend_at(catalog, i, node, backend)) {
		i = find_first(catalog, node, backend);
		if (!is_backend_at(catalog, i, node, backend))
			return 0;
	}
	model_name_shorten(model->name, name);
	model->backend = (uint32_t)i;
	return catalog_add_model(catalog, model);
}

static int
add_loaded(struct catalog *catalog, const struct drover_model_row *row)
{
	size_t i = find_first(catalog, row->node, row->backend);
	struct catalog_loaded *loaded;

	if (!is_backend_at(catalog, i, row->node, row->backend) ||
	    catalog->backends[i].kind != SCHEDULE_LLAMA_SERVER ||
	    !catalog->backends[i].responsive)
		return 0;
	if (vec_reserve(&catalog->loaded, &catalog->loaded_room,
	    catalog->loaded_count + 1) != 0)
		return -ENOMEM;
	loaded = &catalog->loaded[catalog->loaded_count++];
	*loaded = (struct catalog_loaded){ .size_bytes = row->size,
		.context_tokens = row->context,
		.server = catalog->backends[i].server };
	model_name_join(loaded->id, row->name,
	    model_name_is_shortened(row->name) ? row->id_part : "");
	str_set(loaded->parameters, sizeof(loaded->parameters),
	    row->parameters);
	str_set(loaded->quantization, sizeof(loaded->quantization),
	    row->quantization);
	return 0;
}

static int
add_model_row(struct catalog *catalog, const struct drover_model_row *row)
{
	struct catalog_model model = { .memory_only = isnan(row->size) &&
	    row->state == DROVER_MODEL_STATE_LOADED, .alias = row->alias,
	    .unloaded = row->state == DROVER_MODEL_STATE_STORED ||
	    row->state == DROVER_MODEL_STATE_LOADING,
	    .cloud = row->cloud, .size_bytes = row->size };

	if (row->state == DROVER_MODEL_STATE_LOADED && !row->alias &&
	    add_loaded(catalog, row) != 0)
		return -ENOMEM;
	return add_model(catalog, &model, row->name, row->node, row->backend);
}

static int
add_transfer_row(struct catalog *catalog, const struct drover_transfer_row *row)
{
	struct catalog_model model = { 0 };

	str_set(model.transfer, sizeof(model.transfer), row->id);
	model.receiving = row->size > 0;
	if (row->state != DROVER_TRANSFER_STATE_RUNNING)
		return 0;
	return add_model(catalog, &model, row->model, row->node, row->backend);
}

static int
compare_backends(const void *one, const void *other)
{
	const struct catalog_backend *a = one, *b = other;

	return compare_targets(&a->target, b->target.node, b->target.backend);
}

int
catalog_build(struct catalog *catalog, const struct catalog_rows *rows)
{
	const struct replica_index *index = rows->replicas;
	size_t i;
	int error = 0;

	for (i = 0; error == 0 && i < index->backend_count; i++)
		if (!index->backends[i].row->hosted)
			error = add_backend(catalog, &index->backends[i]);
	if (catalog->backend_count > 0)
		qsort(catalog->backends, catalog->backend_count,
		    sizeof(catalog->backends[0]), compare_backends);
	for (i = 0; i < rows->device_count; i++)
		apply_device_row(catalog, &rows->devices[i]);
	for (i = 0; error == 0 && i < index->entry_count; i++)
		error = add_model_row(catalog, index->entries[i].row);
	for (i = 0; error == 0 && i < rows->transfer_count; i++)
		error = add_transfer_row(catalog, &rows->transfers[i]);
	if (error == 0)
		error = catalog_order(catalog);
	if (error != 0)
		catalog_free(catalog);
	return error;
}
