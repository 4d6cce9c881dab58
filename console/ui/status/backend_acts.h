/* Determine which actions a backend supports, from what its node reports. */
#ifndef DROVER_UI_BACKEND_ACTS_H
#define DROVER_UI_BACKEND_ACTS_H

#include <stdbool.h>

#include <drover/rows.h>

/*
 * The predicates accept NULL, meaning that nothing is selected, and return
 * false.
 */
bool	backend_is_up(const struct drover_backend_row *backend);
/* Return true if drover knows how to restart the backend. */
bool	backend_restarts(const struct drover_backend_row *backend);
/* Describe how the backend is restarted, as in "systemd restarts its unit". */
const char *backend_repair(const struct drover_backend_row *backend);
/* Return true if the backend can load and unload models on request. */
bool	backend_loads(const struct drover_backend_row *backend);
bool	copy_is_loaded(const struct drover_model_row *copy);

#endif
