/*
 * Disaster recovery for a cluster that has permanently lost its majority and
 * cannot elect a leader.  Acknowledged entries survive if one of the remaining
 * servers has them.  The operator must be sure that the lost servers will not
 * return, because they would continue with the old log.  The procedure is:
 *
 *	consensus_inspect()	on each survivor, to find the best log
 *	consensus_recover()	on that one, making it a cluster of one
 *	consensus_compact()	before other servers join with empty logs
 *
 * The functions below return -EBUSY if the log is open.
 */
#ifndef DROVER_CLUSTER_RECOVERY_H
#define DROVER_CLUSTER_RECOVERY_H

#include "cluster/membership.h"

struct consensus_report {
	uint64_t	term;		/* latest term seen */
	uint64_t	last_term;	/* term of the last entry */
	uint64_t	last_index;
	uint64_t	first_index;
	uint64_t	snapshot_index;	/* 0 if there is no snapshot */
	/* The last configuration: each server's ID, address and role. */
	size_t		count;
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
};

/*
 * Describe a log without modifying it.  This reads a temporary copy, which
 * needs as much disk space as the log.  Returns -ENOENT if there is no log, or
 * -EUCLEAN if it is corrupt.
 */
int	consensus_inspect(const char *directory,
	    struct consensus_report *report,
	    struct consensus_text *complaint);
/*
 * Atomically make this server the only voter, keeping all entries, even
 * uncommitted ones.  The old log is kept as DIRECTORY/log.forsaken.N, and
 * report describes it.  Returns -ENOENT if the log is missing or empty.
 */
int	consensus_recover(const char *directory, uint64_t id,
	    const char *address, struct consensus_report *report,
	    struct consensus_text *complaint);

#endif
