/* Builds this node's rows from the latest sample. */
#ifndef DROVER_CORE_LOCAL_ROWS_H
#define DROVER_CORE_LOCAL_ROWS_H

#include "core/module.h"

struct core;

/* Fill core->local_rows.  Returns 0 or a negative errno. */
int	local_rows_build(struct core *core);
/* Add a backend's models.  Returns 0 or a negative errno. */
int	local_rows_add_models(const struct core_services *core,
	    const struct backend_status *status, const char *node);

#endif
