/* Build a configuration from its text and the cluster settings. */
#ifndef DROVER_CORE_RELOAD_MAKE_H
#define DROVER_CORE_RELOAD_MAKE_H

#include "core/state/reload.h"

/*
 * Build the configuration.  Invalid cluster settings are ignored and listed in
 * errors. *config is NULL if the text itself is invalid or memory runs out.
 * Returns 0 or an error as config_load_text() does.
 */
int	reload_make(const struct reload *reload,
	    const struct reload_text *text, struct config **config,
	    struct config_errors *errors);
/* Return the shared state, or NULL if it is not available yet. */
const struct cluster_state *reload_model(const struct reload *reload);

#endif
