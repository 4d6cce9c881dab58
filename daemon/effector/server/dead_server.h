/* Decides whether a server is dead, so that starting it disrupts nothing. */
#ifndef DROVER_EFFECTOR_DEAD_SERVER_H
#define DROVER_EFFECTOR_DEAD_SERVER_H

#include <stdbool.h>

#include "config/config.h"

/*
 * Return true only if this node can see that the server has no process.  That
 * excludes a server on another machine, or one that is spread over several.
 * "state" is the state directory.  This blocks for up to a few seconds.
 */
bool	dead_server_confirm(const struct config_backend_entry *backend,
	    const char *state);

#endif
