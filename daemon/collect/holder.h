/*
 * Finds the process that holds a socket, using the links in /proc/PID/fd.
 * Only root can read the links of other users' processes.  The process that
 * holds a port is not necessarily the model server; see locate.h.
 */
#ifndef DROVER_COLLECT_HOLDER_H
#define DROVER_COLLECT_HOLDER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "collect/socket_diag.h"

#define HOLDER_NAME_BYTES	32

/* Return 1 if the process holds the socket, 0 if not, and -1 if unknown. */
int	holder_holds(int pid, uint64_t inode);
/*
 * Return the first process that holds the socket, or 0.  This reads the
 * descriptors of every process, so callers should cache the result.
 */
int	holder_of_socket(uint64_t inode);
/* Find the socket that accepts connections to a local address. */
bool	holder_find_listener(const struct sockaddr_storage *address,
	    struct socket_seen *seen);
/* Get the name that ps(1) shows, or "" if the process does not exist. */
void	holder_name(int pid, char name[HOLDER_NAME_BYTES]);
/*
 * Check whether the process is a general-purpose proxy such as ssh or nginx,
 * whose CPU use, children and log have nothing to do with the backend.
 */
bool	holder_is_proxy(int pid);

#endif
