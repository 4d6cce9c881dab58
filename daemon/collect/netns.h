/*
 * The network namespace of another process, as /proc/PID/net shows it to any
 * user.  Reading the socket table takes milliseconds (see socket_diag.h).
 */
#ifndef DROVER_COLLECT_NETNS_H
#define DROVER_COLLECT_NETNS_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/socket_diag.h"

/* Return a number that identifies the namespace of a process, or 0. */
uint64_t netns_of_process(int pid);
/* Check whether an IPv4 address, given as text, is local in the namespace. */
bool	netns_has_address(int pid, const char *address);
/*
 * Call visit for each TCP socket in the namespace that has this state and
 * local port.  Only state, uid, inode, unread and the local port are filled
 * in.  Returns false if the table cannot be read.
 */
bool	netns_visit_sockets(int pid, int state, uint16_t port,
	    void (*visit)(void *context, const struct socket_seen *seen),
	    void *context);

#endif
