/*
 * Rereads the configuration, and the certificates and keys that it names, on a
 * thread of its own.  While their file system hangs, the router continues with
 * what it has loaded.  Call these functions from the main thread.
 */
#ifndef DROVER_ROUTER_CONFIG_FILES_H
#define DROVER_ROUTER_CONFIG_FILES_H

#include "process/io_thread.h"
#include "router/confinement.h"
#include "router/engine/router.h"

struct config_files {
	struct router		*router;
	struct io_thread	 thread;
	/* Set by confinement_enter(), and then used only by "thread". */
	struct confinement	 confinement;
	uv_async_t		 done;
	atomic_bool		 reload;
	/* A new configuration that the main thread has yet to apply. */
	_Atomic(struct config *) loaded;
};

void	config_files_init(struct config_files *files, struct router *router,
	    uv_loop_t *loop);
/* Start reloading the certificates and keys that have changed. */
void	config_files_poll(struct config_files *files);
/*
 * Start reloading the configuration.  An invalid one is logged and ignored.
 * One that needs other confinement is left to a new router.
 */
void	config_files_reload(struct config_files *files);

#endif
