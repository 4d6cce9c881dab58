/*
 * The API keys that local backends require, read from the files named in the
 * configuration.  One thread loads them, and any worker may look them up.
 */
#ifndef DROVER_ROUTER_AUTH_BACKEND_KEYS_H
#define DROVER_ROUTER_AUTH_BACKEND_KEYS_H

#include <stdatomic.h>
#include <stddef.h>

#include <uv.h>

#include "config/config.h"
#include "config/key_file.h"

struct backend_key;

struct backend_keys {
	uv_mutex_t		 mutex;
	struct backend_key	*keys;
	atomic_size_t		 count;
};

void	backend_keys_init(struct backend_keys *keys);
/* Apply a new configuration.  On -ENOMEM the previous keys remain. */
int	backend_keys_change(struct backend_keys *keys,
	    const struct config *config);
/* Reload the key files that have changed. */
void	backend_keys_poll(struct backend_keys *keys);
/* Copy a local backend's key, or "" if it needs none or none is known. */
void	backend_keys_get(struct backend_keys *keys, const char *backend,
	    char key[KEY_FILE_BYTES]);

#endif
