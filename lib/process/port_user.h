/*
 * The core records which user may own a discovered server's port in the link
 * user.BACKEND in the runtime directory, and the router reads it.  If the link
 * is missing, only root may own the port.
 */
#ifndef DROVER_PROCESS_PORT_USER_H
#define DROVER_PROCESS_PORT_USER_H

#include <stdint.h>

/*
 * The file in the state directory that lists the users whom an upgrade has kept
 * trusted.  A usage.db without it is taken for the sign of such an upgrade.
 */
#define PORT_USERS_KEPT	"trusted-users"

/* Set the link, or remove it for root.  Returns 0 or a negative errno. */
int	 port_user_write(const char *runtime, const char *backend,
	    uint32_t user);
uint32_t port_user_read(const char *runtime, const char *backend);

#endif
