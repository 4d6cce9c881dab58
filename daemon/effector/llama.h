/*
 * Loads and unloads models on llama-server in multi-model mode, which runs one
 * child server per loaded model.  All functions block.
 */
#ifndef DROVER_EFFECTOR_LLAMA_H
#define DROVER_EFFECTOR_LLAMA_H

#include "config/config.h"

enum llama_state {
	LLAMA_UNKNOWN,		/* not in multi-model mode, or no response */
	LLAMA_MISSING,
	LLAMA_STORED,
	LLAMA_LOADING,
	LLAMA_LOADED
};

enum llama_state llama_get_state(const struct config_backend_entry *backend,
	    const char *model);
/* These print a result and return an enum step_code, as in builtin.h. */
int	llama_load(const struct config_backend_entry *backend,
	    const char *model);
int	llama_unload(const struct config_backend_entry *backend,
	    const char *model);

#endif
