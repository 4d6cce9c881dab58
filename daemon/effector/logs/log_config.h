/*
 * The part of the configuration that one request to logs.sock needs.  Children
 * without privileges inherit the memory of the process that serves it, so that
 * process must never have held the credentials of other backends or receivers.
 */
#ifndef DROVER_EFFECTOR_LOG_CONFIG_H
#define DROVER_EFFECTOR_LOG_CONFIG_H

#include <stdbool.h>

#include <jansson.h>

#include "config/config.h"

struct log_config {
	/* This has only healing.hooks, and at most one backend. */
	struct config			 config;
	struct config_backend_entry	 backend;
	json_t				*texts;	/* the caller releases it */
};

/*
 * Have a child call act_inherit_configuration(), and keep the named backend.
 * Returns false if the configuration cannot be read.  This blocks.
 */
bool	log_config_load(struct log_config *part, const char *path,
	    const char *backend);

#endif
