/* Determine which actions a backend supports, from what its node reports. */
#ifndef DROVER_UI_BACKEND_ACTS_H
#define DROVER_UI_BACKEND_ACTS_H

#include <stdbool.h>

#include "data/model.h"

/* These predicates return false for NULL, which means no selection. */
bool	backend_is_up(const struct drover_backend_row *backend);
/* Return true if drover knows how to restart the backend. */
bool	backend_restarts(const struct drover_backend_row *backend);
/* Say how the backend is restarted, as in "systemctl restart ollama". */
#define BACKEND_METHOD_BYTES	128
void	backend_method(const struct model *model,
	    const struct drover_backend_row *backend,
	    char text[BACKEND_METHOD_BYTES]);
/* Return true if the backend can load and unload models on request. */
bool	backend_loads(const struct drover_backend_row *backend);
bool	copy_is_loaded(const struct drover_model_row *copy);
/*
 * Return true unless a majority of the backends of this kind run its version.
 */
bool	backend_version_differs(const struct model *model,
	    const struct drover_backend_row *backend);

#endif
