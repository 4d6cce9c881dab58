/*
 * Finds model servers from their listening sockets, without sending anything.
 * Only root can see the servers of other users.
 */
#ifndef DROVER_COLLECT_LISTENERS_H
#define DROVER_COLLECT_LISTENERS_H

#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#define LISTENERS_SERVERS_MAX	16

struct listening_server {
	char			 url[80];
	uint16_t		 port;
	enum drover_backend_kind kind;
};

/*
 * List the known server programs, one for each port, and return their number.
 * A server that another network service has started is left to that service.
 * This reads the command line of every process.
 */
size_t	listeners_find_servers(
	    struct listening_server servers[LISTENERS_SERVERS_MAX]);
/* Return a number that changes with the set of listeners.  This is cheap. */
uint64_t listeners_digest(void);

#endif
