/*
 * Detects Raft members whose state has diverged.  Each member reports its last
 * applied index and a hash over all entries up to that index.  Members are
 * rarely at the same index at the same time, so this node keeps its own hashes
 * for the most recent entries.
 */
#ifndef DROVER_CORE_REPLICAS_H
#define DROVER_CORE_REPLICAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REPLICAS_KEPT		256
#define REPLICAS_MEMBERS_MAX	32

struct replica_point {
	int64_t	index;
	char	chain[24];
};

struct replica_state {
	char		node[65];
	int64_t		index;		/* last reported index */
	unsigned int	odd;		/* consecutive mismatches */
};

/*
 * Consecutive mismatches that indicate divergence.  A single one may be due to
 * corruption in transit.
 */
#define REPLICAS_ODD		2

/* Recent state hashes.  Must be zeroed before first use. */
struct replicas {
	struct replica_point	kept[REPLICAS_KEPT];	/* ring buffer */
	size_t			next;
	struct replica_state		members[REPLICAS_MEMBERS_MAX];
};

/* Record this node's hash at an index. */
void	replicas_note(struct replicas *replicas, int64_t index,
	    const char *chain);
/*
 * Record another member's hash.  Returns true if its state has diverged, that
 * is, if two consecutive comparisons failed.  A real divergence persists,
 * because each hash includes the previous one.
 */
bool	replicas_differ(struct replicas *replicas, const char *node,
	    int64_t index, const char *chain);

#endif
