/*
 * Crash-safe switch of a node's state directory to a newly joined cluster:
 *
 *	cluster/joining.new/	the new files, while they are being written
 *	cluster/joining/	the complete set: ca.crt and node.pem (see
 *				tls/authority.h), the cluster's name, and
 *				its members in roster.json
 *
 * Renaming the directory commits the join.  The node's standalone state and
 * log are then set aside, and the new files are moved into place, with the
 * certificate last.  If this is interrupted, drover-join or the core repeats
 * it from the beginning at its next start.
 */
#ifndef DROVER_JOIN_SETTLE_H
#define DROVER_JOIN_SETTLE_H

#include <limits.h>
#include <stdbool.h>

struct settled {
	bool	joined;			/* a committed join was found */
	char	state[PATH_MAX];	/* new path of the old state, or "" */
	char	log[PATH_MAX];		/* new path of the old log, or "" */
};

/*
 * Complete a committed join, if there is one.  Call this before opening any
 * file in the directory, from the holder of droverd.pid or one of its
 * children.  Returns 0 or a negative errno.  After an error, the directory
 * must not be used.
 */
int	join_settle(const char *directory, struct settled *settled);

/*
 * Leave the cluster: set its state and log aside, and remove the node's
 * certificate last.  An interrupted call can safely be repeated.
 */
int	join_unsettle(const char *directory, struct settled *settled);

#endif
