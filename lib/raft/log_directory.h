/*
 * The directory that holds a replicated log:
 *
 *	lock		locked with flock() while the log is open
 *	log/		the engine's segments, snapshots and metadata
 *	log.new/	a log that is still being created
 *	reserve		64 KiB, freed to allow startup on a full disk
 *	taking		exists while a leader's snapshot is installed
 */
#ifndef DROVER_RAFT_LOG_DIRECTORY_H
#define DROVER_RAFT_LOG_DIRECTORY_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "raft/consensus.h"
#include "raft/membership.h"

struct log_directory {
	char	path[PATH_MAX];		/* the log/ subdirectory */
	char	reserve[PATH_MAX];
	char	taking[PATH_MAX];
	int	lock;
};

/* Lock the directory without reading the log.  Returns -EBUSY if in use. */
int	log_directory_open(const char *path, struct log_directory *directory,
	    struct consensus_text *diagnostic);
void	log_directory_close(struct log_directory *directory);
bool	log_directory_has_log(const struct log_directory *directory);
/*
 * Create a log whose only entry configures this server as the sole voter.
 * This is atomic, even across a crash or power loss.
 */
int	log_directory_bootstrap(const struct log_directory *directory,
	    uint64_t id, const char *address,
	    struct consensus_text *diagnostic);
/* Create an empty log, for a server that will join a cluster. */
int	log_directory_make_empty(const struct log_directory *directory,
	    struct consensus_text *diagnostic);
/* Replace the log with directory "new", keeping it as PATH.ENDING.N. */
int	log_directory_replace(const struct log_directory *directory,
	    const char *new, const char *ending);
/*
 * Extend the open segments before the engine reads them.  C-Raft 0.22.1 has a
 * double free if a corrupt header claims more data than the file holds.  The
 * extension is sparse, and the engine truncates it again.
 */
void	log_directory_lengthen_segments(const struct log_directory *directory);
/*
 * The engine writes a little data at startup.  Delete the reserve file before
 * that, and recreate it afterwards if there is space.
 */
void	log_directory_spend_reserve(const struct log_directory *directory);
void	log_directory_make_reserve(const struct log_directory *directory);
/*
 * Create and remove the marker for installing a leader's snapshot.  C-Raft
 * 0.22.1 writes the snapshot and then deletes all entries, oldest first.  It
 * cannot start after a crash that leaves some of them before or beyond the
 * snapshot.  The marker distinguishes that from a log that has lost entries.
 */
int	log_directory_begin_taking(const struct log_directory *directory);
void	log_directory_end_taking(const struct log_directory *directory);
/* If the marker exists, delete the entries and return true. */
bool	log_directory_finish_taking(const struct log_directory *directory);
int	log_directory_bytes(const struct log_directory *directory,
	    uint64_t *bytes);
/* Count the files that the engine set aside as corrupt, or return -1. */
int	log_directory_corrupt_files(const struct log_directory *directory);

/* The operation to run.  Returns 0, or a RAFT_ error with io->errmsg set. */
typedef int	log_files_work(struct raft_io *io, void *context);

int	log_files_open(const char *path, uint64_t id, const char *address,
	    log_files_work *work, void *context,
	    struct consensus_text *diagnostic);
/* Copy a log directory, keeping the files sparse. */
int	log_files_copy(const char *from, const char *to);
/* Remove a log directory and its files, if it exists. */
void	log_files_remove(const char *path);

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
	    struct consensus_text *diagnostic);
/*
 * Atomically make this server the only voter, keeping all entries, even
 * uncommitted ones.  The old log is kept as DIRECTORY/log.forsaken.N, and
 * report describes it.  Returns -ENOENT if the log is missing or empty.
 */
int	consensus_recover(const char *directory, uint64_t id,
	    const char *address, struct consensus_report *report,
	    struct consensus_text *diagnostic);

#endif
