/*
 * Tracks the container of a backend.  The core has no access to the container
 * engine, so it queries the effector; see effector/log_request.h.
 */
#ifndef DROVER_CORE_CONTAINER_WATCH_H
#define DROVER_CORE_CONTAINER_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/backend.h"
#include "core/sample/log_reader.h"

/* Zero it first, and do not move or free it while a query is pending. */
struct container_watch {
	int		pid;		/* of its first process, or 0 */
	char		store[512];	/* host path of its models, or "" */
	char		message[256];	/* "" while the container runs */
	/* The last error that was logged, as a hash. */
	uint64_t	logged;
	/* Hash of the observations that trigger a query when they change. */
	uint64_t	observed;
	uint64_t	due_ms, delay_ms;
	bool		known;		/* the last query succeeded */
	bool		pending;
};

/* Query the container if that is due, and put its state in the status. */
void	container_watch_update(struct container_watch *watch,
	    struct log_reader *reader, struct backend_status *status);

#endif
