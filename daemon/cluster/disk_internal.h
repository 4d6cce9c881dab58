/* Internal definitions shared by the disk*.c files. */
#ifndef DROVER_CLUSTER_DISK_INTERNAL_H
#define DROVER_CLUSTER_DISK_INTERNAL_H

#include <stddef.h>

#include "cluster/disk.h"

_Static_assert(offsetof(struct log_disk, io) == 0,
    "io must be the first member of struct log_disk");

static inline struct log_disk *
disk_of(struct raft_io *io)
{
	return (struct log_disk *)io;
}

int	disk_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
	    struct raft_snapshot **snapshot, raft_index *start_index,
	    struct raft_entry *entries[], size_t *count);

void	disk_release_loaded(struct raft_snapshot *snapshot,
	    struct raft_entry *entries, size_t count);
/*
 * Return the latest configuration in the entries, or else the snapshot's.  The
 * caller must close *all, even after an error.
 */
int	disk_last_configuration(const struct raft_snapshot *snapshot,
	    const struct raft_entry *entries, size_t count,
	    struct raft_configuration *all);

/* disk_snapshot.c: the implementations of snapshot_put and snapshot_get. */
int	disk_snapshot_put(struct raft_io *io, unsigned int trailing,
	    struct raft_io_snapshot_put *request,
	    const struct raft_snapshot *snapshot,
	    raft_io_snapshot_put_cb done);
int	disk_snapshot_get(struct raft_io *io,
	    struct raft_io_snapshot_get *request,
	    raft_io_snapshot_get_cb done);
void	disk_free_snapshot(struct raft_snapshot *snapshot);
/* Copy into an initialized configuration.  Returns 0 or a RAFT_ error. */
int	disk_copy_configuration(const struct raft_configuration *from,
	    struct raft_configuration *to);

/* disk_ticker.c: call disk_tick() periodically.  Returns false on failure. */
bool	disk_ticker_start(struct log_disk *disk, unsigned int ms);
void	disk_ticker_close(struct log_disk *disk);
/* Run the owner's tick callback and then the engine's. */
void	disk_tick(struct raft_io *io);

#endif
