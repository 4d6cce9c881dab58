/*
 * The catalog records which backends have which models, as published by the
 * core.  It determines which backends are queried for lists, and where models
 * are added or deleted.  The scheduler routes inference requests
 * independently.
 */
#ifndef DROVER_ROUTER_CATALOG_CATALOG_H
#define DROVER_ROUTER_CATALOG_CATALOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "protocol/context_growth.h"
#include "replica/index.h"
#include "schedule/schedule.h"

/* A backend name that starts with this stands for a remote cluster. */
#define CLUSTERS_MARK	'@'
/* The header that counts the clusters a request has passed through. */
#define CLUSTERS_HOPS		"Drover-Hops"
#define CLUSTERS_HOPS_LOWER	"drover-hops"

/* The name of a backend within the cluster. */
struct backend_ref {
	char		node[SCHEDULE_NAME_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];
};

#define CATALOG_VERSION_BYTES	24
#define CATALOG_TRANSFER_BYTES	64

struct catalog_backend {
	struct backend_ref	 target;
	char			 version[CATALOG_VERSION_BYTES];
	unsigned int		 kind;	/* the API, such as SCHEDULE_OLLAMA */
	enum drover_backend_kind server;	/* the server program */
	/* The backend and its node are up. */
	bool			 responsive;
	/* The backend is hung or loading, but still has its models. */
	bool			 silent;
	bool			 asleep;
	bool			 draining;	/* drained or quarantined */
	bool			 agentless;	/* its files are out of reach */
	bool			 hides_models;	/* see struct backend_traits */
	/* Free disk space for models; NaN if unknown. */
	double			 free_bytes;
	struct context_memory	 memory;
	bool			 has_discrete_gpu;
	/* The server is known to run on its node's own machine. */
	bool			 on_node;
};

struct catalog_model {
	char		name[MODEL_NAME_BYTES];
	uint32_t	backend;
	uint32_t	number;		/* equal for equivalent names */
	/* The transfer's ID, if the model is still being pulled. */
	char		transfer[CATALOG_TRANSFER_BYTES];
	bool		receiving;	/* the transfer has found a source */
	/* The model was deleted, but Ollama still has it in memory. */
	bool		memory_only;
	bool		unloaded;	/* a request would wait for a load */
	bool		alias;		/* another name of a listed model */
	bool		cloud;		/* a remote service runs it */
	double		size_bytes;	/* NaN if unknown */
};

/* A loaded model of a server that has no /api/ps. */
struct catalog_loaded {
	char		id[MODEL_ID_BYTES];
	char		parameters[16], quantization[16];
	double		size_bytes, context_tokens;	/* NaN if unknown */
	enum drover_backend_kind server;
};

struct catalog {
	struct catalog_backend	*backends;	/* sorted by node and name */
	size_t			 backend_count, backend_room;
	/* Grouped by name, then sorted by backend. */
	struct catalog_model	*models;
	size_t			 model_count, model_room;
	struct catalog_loaded	*loaded;
	size_t			 loaded_count, loaded_room;
};

/* The table rows from which a catalog is built. */
struct catalog_rows {
	const struct replica_index		*replicas;
	const struct drover_device_row		*devices;
	const struct drover_transfer_row	*transfers;
	size_t					 device_count, transfer_count;
};

/* Return the API of a server: SCHEDULE_OLLAMA or SCHEDULE_LLAMA_SERVER. */
unsigned int catalog_kind(enum drover_backend_kind kind);
/* Fill a zeroed catalog.  On -ENOMEM the catalog is left empty. */
int	catalog_build(struct catalog *catalog, const struct catalog_rows *rows);
int	catalog_copy(struct catalog *catalog, const struct catalog *from);
/* Restrict the placement of new models to the backends of one node. */
void	catalog_restrict(struct catalog *catalog, const char *node);
void	catalog_free(struct catalog *catalog);

/*
 * To build a catalog, add all backends, add their models, then sort.  Each
 * returns 0 or -ENOMEM.
 */
int	catalog_add_backend(struct catalog *catalog,
	    const struct catalog_backend *backend);
int	catalog_add_model(struct catalog *catalog,
	    const struct catalog_model *model);
int	catalog_order(struct catalog *catalog);

/*
 * Return the only model on backends of these kinds, or NULL if there is not
 * exactly one.
 */
const char *catalog_only(const struct catalog *catalog, unsigned int kinds);
/*
 * server_paths.c: return the model for a request whose path only some servers
 * have, and whose model name is "" or is not in the catalog.  Returns NULL if
 * the name is known, or unless those servers have exactly one model.
 */
const char *catalog_only_for_path(const struct catalog *catalog,
	    const char *path, const char *model);
/*
 * Select a small set of backends of these kinds that together have all their
 * models (greedy set cover, Chvatal 1979).  Ollama is preferred because it
 * reports more detail.  The array has one element per backend.  Returns the
 * number selected.
 */
size_t	catalog_cover(const struct catalog *catalog, unsigned int kinds,
	    bool *chosen);
/* Likewise, select the responsive backends of these kinds that have a model. */
size_t	catalog_owners(const struct catalog *catalog, const char *model,
	    unsigned int kinds, bool *chosen);
/*
 * Like catalog_owners(), but omit the backends that have the model only in
 * memory, unless there are no others: a new model can be loaded before its
 * size is known.
 */
size_t	catalog_stored_owners(const struct catalog *catalog, const char *model,
	    unsigned int kinds, bool *chosen);
/*
 * Check whether an unresponsive backend of these kinds has the model.  A
 * non-NULL "backend" restricts the check to that backend.
 */
bool	catalog_is_silent(const struct catalog *catalog, const char *model,
	    unsigned int kinds, const struct catalog_backend *backend);
/* Select all responsive backends of these kinds, and return their number. */
size_t	catalog_all(const struct catalog *catalog, unsigned int kinds,
	    bool *chosen);

/*
 * Find a backend by "node/backend", or by its name alone if that is unique.
 * Returns NULL if not found.
 */
const struct catalog_backend *catalog_find(const struct catalog *catalog,
	    const char *name);
const struct catalog_backend *catalog_find_target(
	    const struct catalog *catalog, const struct backend_ref *target);
/*
 * Select the Ollama to pull a model to.  In order of preference, that is one
 * that is already pulling it, the one with the most free space among those
 * that lack it, or the one with the most free space.  Returns NULL if none is
 * in service.
 */
const struct catalog_backend *catalog_pull_target(
	    const struct catalog *catalog, const char *model);
/*
 * Select the Ollama that builds models from blobs.  It is the first in
 * service, so all routers agree.  Returns NULL if there is none.
 */
const struct catalog_backend *catalog_blob_target(
	    const struct catalog *catalog);
/*
 * Select the Ollama that creates a model from the base model "from", or from
 * blobs if that is empty.  Returns NULL if there is none.
 */
const struct catalog_backend *catalog_create_target(
	    const struct catalog *catalog, const char *from);
/*
 * Return the oldest version of any responsive Ollama, whose features all of
 * them support, or "".
 */
const char *catalog_version(const struct catalog *catalog);

#endif
