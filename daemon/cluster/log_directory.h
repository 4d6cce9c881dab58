/*
 * The directory that holds a replicated log:
 *
 *	lock		locked with flock() while the log is open
 *	log/		the engine's segments, snapshots and metadata
 *	log.new/	a log that is still being created
 *	reserve		64 KiB, freed to allow startup on a full disk
 *	taking		exists while a leader's snapshot is installed
 */
#ifndef DROVER_CLUSTER_LOG_DIRECTORY_H
#define DROVER_CLUSTER_LOG_DIRECTORY_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "cluster/consensus.h"

struct log_directory {
	char	path[PATH_MAX];		/* the log/ subdirectory */
	char	reserve[PATH_MAX];
	char	taking[PATH_MAX];
	int	lock;
};

/* Lock the directory without reading the log.  Returns -EBUSY if in use. */
int	log_directory_open(const char *path, struct log_directory *directory,
	    struct consensus_text *complaint);
void	log_directory_close(struct log_directory *directory);
bool	log_directory_has_log(const struct log_directory *directory);
/*
 * Create a log whose only entry configures this server as the sole voter.
 * This is atomic, even across a crash or power loss.
 */
int	log_directory_bootstrap(const struct log_directory *directory,
	    uint64_t id, const char *address,
	    struct consensus_text *complaint);
/* Create an empty log, for a server that will join a cluster. */
int	log_directory_make_empty(const struct log_directory *directory,
	    struct consensus_text *complaint);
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
 * 0.22.1 writes the snapshot and then deletes the older entries, and cannot
 * start after a crash between the two steps.  The marker distinguishes that
 * state from a log that has lost entries.
 */
int	log_directory_begin_taking(const struct log_directory *directory);
void	log_directory_end_taking(const struct log_directory *directory);
/* If the marker exists, delete the entries and return true. */
bool	log_directory_finish_taking(const struct log_directory *directory);
int	log_directory_bytes(const struct log_directory *directory,
	    uint64_t *bytes);
/* Count the files that the engine set aside as corrupt, or return -1. */
int	log_directory_corrupt_files(const struct log_directory *directory);

#endif
