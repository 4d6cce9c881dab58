/*
 * What the nodes serve, and what is left of it when some go out of
 * service: facts for the rules, and the preview of a drain.  Read from the
 * rows that are shown and the model, and nothing else; changes neither.
 */
#ifndef DROVER_CORE_SERVING_H
#define DROVER_CORE_SERVING_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "core/serving/service.h"
#include "rules/entry.h"

/*
 * A model that the targets serve.  A copy is one that a backend can answer
 * from, loaded or to be loaded when it is asked for.
 */
struct serving_model {
	char		name[97];
	unsigned int	here;		/* copies on the targets */
	unsigned int	loaded;		/* of them in memory */
	unsigned int	elsewhere;	/* copies on nodes that stay */
	unsigned int	ready;		/* of those in memory */
	/* It is wanted, and placement has to make it ready elsewhere first. */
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

/* By name; *models is freed with free().  The count, or -ENOMEM. */
int	serving_models(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    struct serving_model **models);
/* Would nobody serve it any more? */
bool	serving_is_last(const struct serving_model *model);
/*
 * Adds a COPIES_ELSEWHERE fact for each of the models, those that have
 * none first, as many as an entry holds; of one that moves MOVES_FIRST
 * instead.  Their names stay those of models.
 */
void	serving_facts(const struct serving_model *models, size_t count,
	    struct entry *entry);
/* The member "preview" of drover-api(7); NULL: no memory. */
json_t	*serving_preview(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    const struct serving_model *models, size_t count);

#endif
