/*
 * Determines which process the effector may signal as the server of a backend.
 * Holding the backend's port or responding on it is not enough: a proxy does
 * both, and any program can take the port after the server has exited.
 */
#ifndef DROVER_EFFECTOR_OCCUPANT_H
#define DROVER_EFFECTOR_OCCUPANT_H

#include <stdbool.h>
#include <sys/types.h>

#include "config/config.h"

/* A pid is 0 if there is no such process, or if it is not visible. */
struct occupant {
	pid_t	holder;		/* the process that holds the port */
	pid_t	server;		/* the process that is known to be the server */
	/* The holder is a proxy that forwards the port to a container. */
	bool	forwards;
};

/*
 * Find the processes behind the URL of a backend.  The server is recognized by
 * its executable and command line (see collect/locate.h).  The holder also
 * counts as the server if drover started it, if it runs the backend's command,
 * or if it belongs to the backend's unit.
 */
struct occupant occupant_find(const struct config_backend_entry *backend);
/* Return the process that holds the port of a URL, or 0. */
pid_t	occupant_find_holder(const char *url);

#endif
