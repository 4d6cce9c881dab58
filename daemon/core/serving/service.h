/*
 * What serves which model, over all nodes: made at once of the rows that are
 * shown and of the shared state, for many questions.  The rows stay in use:
 * free it before they are named again.
 */
#ifndef DROVER_CORE_SERVICE_H
#define DROVER_CORE_SERVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "core/publish/table_image.h"
#include "rules/model.h"
#include "rules/target.h"

/* What it is made of. */
struct serving {
	const struct table_image	*nodes;
	const struct table_image	*backends;
	const struct table_image	*models;
	const struct cluster_state		*shared;
	const struct table_image	*routes;	/* NULL: none */
};

struct service_node {
	const struct drover_node_row	*row;
	/* Seen, up, and neither drained nor being drained. */
	bool				 in_service;
	/* Out of service on purpose: nobody counts on it. */
	bool				 drained;
	struct service_backend		*backends;	/* a list; NULL */
	/* It will be, when its turn comes, and serves until then. */
	bool				 leaves;
};

struct service_backend {
	const struct drover_backend_row	*row;
	struct service_backend		*next;	/* of its node */
	const struct service_node	*node;	/* NULL: not shown */
	char				 target[TARGET_BYTES];
	/* One that does not tell has one. */
	int64_t				 slots;
	/* It answers, nothing holds it back, and its answers are of use. */
	bool				 works;
	/* It would work, except that some of its models are hung. */
	bool				 partly_hung;
	/* With a node that holds a part of its model. */
	bool				 drained;
	size_t				 first;	/* of its copies */
	size_t				 count;
};

/* A model of which a backend has told; those that are only stored are not
   here. */
struct service_copy {
	const struct drover_model_row	*row;
	size_t				 backend;
};

/* Slots of the backends that have a model in memory. */
struct service_total {
	const char	*model;
	int64_t		 desired;
	int64_t		 ready;
};

/* Zero it before its first use. */
struct service {
	struct model_meta	 meta;		/* of what it was made of */
	bool			 made;
	const struct table_image *routes;
	struct service_node	*nodes;		/* by name */
	size_t			 node_count;
	struct service_backend	*backends;	/* by target */
	size_t			 backend_count;
	struct service_copy	*copies;	/* by backend */
	size_t			 copy_count;
	struct service_total	*totals;	/* by model */
	size_t			 total_count;
};

/* -ENOMEM: then it is empty.  What it held before is freed. */
int	service_make(struct service *service, const struct serving *serving);
/* The same, unless it is made of that shared state already. */
void	service_update(struct service *service,
	    const struct serving *serving);
void	service_free(struct service *service);

/* Requests at the backends of other nodes of whose models it holds a part. */
double	service_group_requests(const struct table_image *backends,
	    const char *node);

/* NULL: it is not shown. */
const struct service_node *service_node(const struct service *service,
	    const char *name);
const struct service_backend *service_backend(const struct service *service,
	    const char *target);
/*
 * Return replica i of those that a repair of the backend concerns, or NULL past
 * the last.  These are the models in its memory, or only the hung ones if the
 * backend is partly hung.
 */
const struct drover_model_row *service_copy(const struct service *service,
	    const struct service_backend *backend, size_t i);

/* Check whether a backend can serve a model, even if another one is hung. */
bool	service_replica_works(const struct service *service,
	    const struct service_backend *backend, const char *model);
/* Return the slots of a backend, or 0 if it cannot serve requests now. */
int64_t	service_ready_slots(const struct service_backend *backend);
/* Return the slots of all backends that have the model loaded. */
struct service_total service_total(const struct service *service,
	    const char *model);

/* Of one model, as far as a target and all others serve it. */
struct service_slots {
	int64_t	target;		/* ready ones of the target */
	int64_t	ready;		/* of all, with the target */
	int64_t	desired;	/* of all that should be */
};

/* model "": of the target alone. */
struct service_slots service_slots(const struct service *service,
	    const struct service_backend *target, const char *model);

#endif
