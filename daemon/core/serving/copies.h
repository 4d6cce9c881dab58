/*
 * Finds models that have too few replicas. routes[].copies sets the target,
 * and while requests are queued, one more replica is wanted, up to
 * routes[].copies_max. fault_tolerance limits these numbers and supplies the
 * default for models without a route setting.  Every node computes the same
 * assignment from the published rows, and acts only for its own backends.
 * Does no I/O.
 *
 * A backend is eligible if it has enough disk space.  Backends that drover may
 * control are preferred, and then zones without a replica.  Ties are broken by
 * a hash of the backend and model names, which keeps the choice stable and
 * spreads models evenly.
 */
#ifndef DROVER_CORE_COPIES_H
#define DROVER_CORE_COPIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config.h"
#include "core/publish/table_image.h"
#include "replica/model_name.h"

/* Maximum number of replicas that one node requests at a time. */
#define COPIES_MAX	16

/* A model that a backend of this node should receive. */
struct copy_wanted {
	char		backend[64];
	char		model[MODEL_NAME_BYTES];
	unsigned int	have, wanted;	/* replica counts, cluster-wide */
	/* The replica is wanted because requests are queued. */
	bool		busy;
};

/* Return the interval between two checks. */
int64_t	copies_poll_ms(const struct config *config);
/* Return the number of stored replicas that the configuration asks for. */
unsigned int copies_target(const struct config *config, const char *model);
/*
 * Store the replicas that the named node should create, and count them.
 * "tables" holds the published tables, indexed by enum drover_core_table.
 */
size_t	copies_wanted(const struct table_image *tables,
	    const struct config *config, const char *node,
	    struct copy_wanted copies[COPIES_MAX]);

#endif
