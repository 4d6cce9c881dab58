/*
 * The replica index, judged by the drains, quarantines and faults in the shared
 * state.  It is built once and then answers many queries about capacity.
 * It points into the published rows, so free it before they are updated.
 */
#ifndef DROVER_CORE_SERVICE_H
#define DROVER_CORE_SERVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "core/publish/table_image.h"
#include "replica/model_name.h"
#include "replica/verdict.h"
#include "rules/cluster_state.h"
#include "rules/entry.h"
#include "rules/target.h"

/* The input of the index. */
struct serving {
	const struct table_image	*nodes;
	const struct table_image	*backends;
	const struct table_image	*models;
	const struct cluster_state		*shared;
	/* These may be NULL. */
	const struct table_image	*routes, *offloads, *faults;
	const struct table_image	*fingerprints;
};

struct service_node {
	const struct drover_node_row	*row;
	uint32_t			 verdict;
	/* The node is not down, suspect, away, quarantined or drained. */
	bool				 in_service;
	/* The node is drained, so its capacity is not expected. */
	bool				 drained;
	struct service_backend		*backends;	/* linked list, or
							   NULL */
};

struct service_backend {
	const struct drover_backend_row	*row;
	const struct replica_backend	*indexed;
	/* Next backend on the same node. */
	struct service_backend		*next;
	const struct service_node	*node;	/* NULL if not published */
	char				 target[TARGET_BYTES];
	/* Number of slots, or 1 if the backend does not report it. */
	int64_t				 slots;
	/* The backend's range in the service's array "resident". */
	size_t				 first;
	size_t				 count;
};

/* The slots of all backends that have a model loaded. */
struct service_total {
	const char	*model;
	int64_t		 desired;
	int64_t		 ready;
	int64_t		 replicas;	/* that make up "desired" */
	/* Further replicas that were loaded until their backend failed. */
	int64_t		 lost;
};

/* The service index.  Must be zeroed before first use. */
struct service {
	/* Metadata of the state that the index was built from. */
	struct state_meta	 meta;
	bool			 made;
	struct service_node	*nodes;		/* sorted by name */
	size_t			 node_count;
	struct service_backend	*backends;	/* sorted by target */
	size_t			 backend_count;
	struct replica_index	 replicas;
	/* The backends again, in the order of replicas.backends. */
	struct service_backend	**by_position;
	/* The replicas that are neither only stored nor still loading. */
	const struct drover_model_row **resident;
	struct service_total	*totals;	/* sorted by model */
	size_t			 total_count;
};

/*
 * Build the index, freeing its previous contents.  Returns 0, or -ENOMEM with
 * the index left empty.
 */
int	service_make(struct service *service, const struct serving *serving);
/* Update the index if the shared state has changed since it was built. */
void	service_update(struct service *service, const struct serving *serving);
void	service_free(struct service *service);
/*
 * Build and judge only a replica index, from the rows without the shared state.
 * Returns 0 or -ENOMEM.
 */
int	service_index_rows(struct replica_index *index,
	    const struct serving *rows);
/* Call verdict_count_awaited() with these routes, which may be NULL. */
double	service_count_awaited(const struct replica_backend *backend,
	    const struct table_image *routes, const char *model,
	    bool skips_hung);

/* Count the requests on multi-node backends that include this node. */
double	service_group_requests(const struct table_image *backends,
	    const char *node);

/* Look up a node or a backend.  Returns NULL if it is not published. */
struct service_node *service_node(const struct service *service,
	    const char *name);
struct service_backend *service_backend(const struct service *service,
	    const char *target);
const struct service_backend *service_backend_of(const struct service *service,
	    const struct replica_entry *replica);
/*
 * Return replica i of those affected by a repair of the backend, or NULL past
 * the last.  These are the models in its memory, or only the hung ones if the
 * backend is partly hung.
 */
const struct drover_model_row *service_copy(const struct service *service,
	    const struct service_backend *backend, size_t i);

/* Return the slots of a backend, or 0 if it cannot serve requests now. */
int64_t	service_ready_slots(const struct service_backend *backend);
/* Return the slots of all backends that have the model loaded. */
struct service_total service_total(const struct service *service,
	    const char *model);

/* The slots that serve one model, on a target and on all backends. */
struct service_slots {
	int64_t	target;		/* ready slots of the target */
	int64_t	ready;		/* ready slots, including the target */
	int64_t	desired;	/* slots that should be ready */
};

/* Count the slots for a model.  If model is "", count only the target. */
struct service_slots service_slots(const struct service *service,
	    const struct service_backend *target, const char *model);
/*
 * Estimate the slots that the model has lost on failed backends other than the
 * target.  Guards must not require these, or no repair could start.
 */
int64_t	service_lost_slots(const struct service *service,
	    const struct service_backend *target, const char *model);
/* Check whether requests wait for a backend to wake.  NULL matches any. */
bool	service_is_awaited(const struct table_image *queues, const char *node,
	    const char *backend);

/* Return the placement for any spelling of a model name, or NULL. */
const struct row_placement *wanted_find(const struct cluster_state *shared,
	    const char *model);

#endif
