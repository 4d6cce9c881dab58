/*
 * Finds the connections of one process to local servers, using /proc/PID/fd.
 * If that is unreadable, the connections of the process's user are used
 * instead.  /proc is not read when there are no connections.
 */
#ifndef DROVER_COLLECT_HELD_H
#define DROVER_COLLECT_HELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "collect/socket_diag.h"

/* The connections found.  Zero the structure before its first use. */
struct held {
	struct socket_seen	*seen;		/* sorted by client port */
	size_t			 count;
	size_t			 room;
	uint64_t		*inodes; /* socket inodes of the process */
	size_t			 inode_count;
	size_t			 inode_room;
	int			 error;
};

void	held_free(struct held *held);
/*
 * Find the connections to servers on these ports.  Returns 0, or a negative
 * errno with an empty result.
 */
int	held_find(struct held *held, struct socket_diag *diag, int pid,
	    const uint16_t *ports, size_t count);
/* Check whether a connection is among those found. */
bool	held_has(const struct held *held, const struct socket_end *client,
	    const struct socket_end *server);

#endif
