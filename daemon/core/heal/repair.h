/* Determines how a local backend can be restarted, as published in its row. */
#ifndef DROVER_CORE_REPAIR_H
#define DROVER_CORE_REPAIR_H

#include <stdbool.h>

#include <drover/enums.h>

#include "config/config.h"

/*
 * Return the backend's restart method.  This is an estimate, because the
 * effector may run as another user: a hook is assumed to work if this process
 * can see it.
 */
enum drover_repair repair_get_method(const struct config *config,
	    const char *backend);
bool	repair_has_hook(const struct config *config, const char *operation);
/*
 * List the unit or command of each backend, as in "a=a.service;b=ollama serve".
 * Secrets are masked.  A command that is too long or has quotes ends in "...",
 * and entries that do not fit are omitted.
 */
void	repair_list_launchers(const struct config *config, char *text,
	    size_t size);

#endif
