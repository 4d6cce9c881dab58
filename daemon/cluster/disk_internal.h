/* What the files of the engine's disk share. */
#ifndef DROVER_CLUSTER_DISK_INTERNAL_H
#define DROVER_CLUSTER_DISK_INTERNAL_H

#include <stddef.h>

#include "cluster/disk.h"

_Static_assert(offsetof(struct log_disk, io) == 0, "an io leads to its disk");

static inline struct log_disk *
disk_of(struct raft_io *io)
{
	return (struct log_disk *)io;
}

/* disk_load.c: as raft_io.load. */
int	disk_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
	    struct raft_snapshot **snapshot, raft_index *start_index,
	    struct raft_entry *entries[], size_t *count);

/* What raft_io.load gave. */
void	disk_release_loaded(struct raft_snapshot *snapshot,
	    struct raft_entry *entries, size_t count);
/*
 * The servers by the last entry that says so, or by the snapshot; to be
 * closed also after an error.
 */
int	disk_last_configuration(const struct raft_snapshot *snapshot,
	    const struct raft_entry *entries, size_t count,
	    struct raft_configuration *all);

/* disk_snapshot.c: as raft_io.snapshot_put and snapshot_get. */
int	disk_snapshot_put(struct raft_io *io, unsigned int trailing,
	    struct raft_io_snapshot_put *request,
	    const struct raft_snapshot *snapshot,
	    raft_io_snapshot_put_cb done);
int	disk_snapshot_get(struct raft_io *io,
	    struct raft_io_snapshot_get *request,
	    raft_io_snapshot_get_cb done);
/* Of one that the engine read. */
void	disk_free_snapshot(struct raft_snapshot *snapshot);
/* to is initialised; a RAFT_ error. */
int	disk_copy_configuration(const struct raft_configuration *from,
	    struct raft_configuration *to);

/* disk_ticker.c: disk_tick() every ms on the loop.  False: no memory. */
bool	disk_ticker_start(struct log_disk *disk, unsigned int ms);
void	disk_ticker_close(struct log_disk *disk);
/* The owner's tick, and then the engine's. */
void	disk_tick(struct raft_io *io);

#endif
