/*
 * Determines which models the nodes serve, and what remains when some nodes go
 * out of service.  The results are the facts for the rules and the preview of
 * a drain.  Only the published rows and the shared state are read, and neither
 * is changed.
 */
#ifndef DROVER_CORE_SERVING_H
#define DROVER_CORE_SERVING_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "core/serving/service.h"
#include "rules/entry.h"

/*
 * A model that the targets serve.  A replica counts if its backend can serve
 * it, whether it is already loaded or would be loaded on demand.
 */
struct serving_model {
	char		name[97];
	unsigned int	here;		/* replicas on the targets */
	unsigned int	loaded;		/* loaded replicas on the targets */
	unsigned int	elsewhere;	/* replicas on the remaining nodes */
	unsigned int	ready; /* loaded replicas on the remaining nodes */
	/* The model has a placement, and must first be made ready elsewhere. */
	bool		moves;
};

/* Return whether a drain of the targets takes the backend out of service. */
bool	serving_is_taken(const char *const *targets, size_t count,
	    const struct drover_backend_row *backend);
/*
 * Return the backend that serves a loaded or stored replica, or NULL if the
 * backend does not respond or its node is not going to stay in service.
 */
const struct service_backend *serving_lasting_backend(
	    const struct service *service,
	    const struct drover_model_row *replica);

/*
 * List the models that the targets serve, sorted by name.  The caller frees
 * *models with free().  Returns their number, or -ENOMEM.
 */
int	serving_models(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    struct serving_model **models);
/* Return true if no backend would serve the model after the drain. */
bool	serving_is_last(const struct serving_model *model);
/*
 * Add a COPIES_ELSEWHERE fact for each model, or MOVES_FIRST for a model that
 * must move, until the entry is full.  Models with no other replica come
 * first.  The facts point to the names in models.
 */
void	serving_facts(const struct serving_model *models, size_t count,
	    struct entry *entry);
/* Build the member "preview" of drover-api(7), or return NULL. */
json_t	*serving_preview(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    const struct serving_model *models, size_t count);

#endif
