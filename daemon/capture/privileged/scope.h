/*
 * Determines the local addresses at which a server accepts connections, and
 * notices when they may have changed.  The caller is in the server's network
 * namespace.
 */
#ifndef DROVER_CAPTURE_SCOPE_H
#define DROVER_CAPTURE_SCOPE_H

#include "capture/privileged/filter.h"
#include "capture/privileged/target.h"
#include "collect/socket_diag.h"

enum capture_port {
	CAPTURE_PORT_SERVED,
	CAPTURE_PORT_CLOSED,	/* nothing listens on it */
	CAPTURE_PORT_TAKEN,	/* another program has it, or shares it */
	CAPTURE_PORT_UNKNOWN	/* a query failed, or the scope is too large */
};

/* The scope is valid if the result is CAPTURE_PORT_SERVED. */
enum capture_port capture_scope_read(struct capture_scope *scope,
	    const struct capture_target *target);
/*
 * Return a socket that receives a message whenever a local address is added or
 * removed, or a negative errno.
 */
int	capture_scope_watch_addresses(void);

#endif
