/* Functions of routes.c that only routes_take.c may call. */
#ifndef DROVER_SCHEDULE_PLACES_MAKE_H
#define DROVER_SCHEDULE_PLACES_MAKE_H

#include "schedule/routes.h"

/*
 * Find or create an object.  Returns NULL if out of memory.  A new object is
 * removed by the next sweep unless it is listed by then.
 */
struct backend *routes_add_backend(struct routes *routes, const char *node,
	    const char *name);
struct sched_model *routes_add_model(struct routes *routes, const char *name);
struct sched_route *routes_add(struct routes *routes, struct backend *backend,
	    struct sched_model *model);
/* Free the objects that are unlisted and have no running or queued requests. */
void	routes_sweep(struct routes *routes);

#endif
