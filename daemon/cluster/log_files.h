/*
 * Offline access to a log's files.  This uses the engine's I/O code on a
 * temporary loop, without starting Raft.
 */
#ifndef DROVER_CLUSTER_LOG_FILES_H
#define DROVER_CLUSTER_LOG_FILES_H

#include <stdint.h>

#include <raft.h>

#include "cluster/consensus.h"

/* The operation to run.  Returns 0, or a RAFT_ error with io->errmsg set. */
typedef int	log_files_work(struct raft_io *io, void *context);

int	log_files_open(const char *path, uint64_t id, const char *address,
	    log_files_work *work, void *context,
	    struct consensus_text *complaint);
/* Copy a log directory, keeping the files sparse. */
int	log_files_copy(const char *from, const char *to);
/* Remove a log directory and its files, if it exists. */
void	log_files_remove(const char *path);

#endif
