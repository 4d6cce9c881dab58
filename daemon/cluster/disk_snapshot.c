/* Write snapshots to disk, and read them back for sending to other servers. */
#include <stdlib.h>

#include "cluster/disk_internal.h"
#include "cluster/log_directory.h"

void
disk_free_snapshot(struct raft_snapshot *snapshot)
{
	unsigned int i;

	raft_configuration_close(&snapshot->configuration);
	for (i = 0; i < snapshot->n_bufs; i++)
		raft_free(snapshot->bufs[i].base);
	raft_free(snapshot->bufs);
	raft_free(snapshot);
}

int
disk_copy_configuration(const struct raft_configuration *from,
    struct raft_configuration *to)
{
	unsigned int i;
	int error = 0;

	for (i = 0; i < from->n && error == 0; i++)
		error = raft_configuration_add(to, from->servers[i].id,
		    from->servers[i].address, from->servers[i].role);
	return error;
}

struct put {
	struct raft_io_snapshot_put	 inner;
	struct raft_io_snapshot_put	*outer;
	struct raft_snapshot		 snapshot;
	/* Corrected server configuration, or empty. */
	struct raft_configuration	 all;
	/* Set only while a leader's snapshot is being installed. */
	const struct log_directory	*taking;
};

static void
put_done(struct raft_io_snapshot_put *inner, int status)
{
	struct put *put = inner->data;
	struct raft_io_snapshot_put *outer = put->outer;

	if (put->taking != NULL)
		log_directory_end_taking(put->taking);
	raft_configuration_close(&put->all);
	free(put);
	outer->cb(outer, status);
}

/*
 * The engine takes a snapshot before it has committed the configuration
 * changes that the snapshot covers.  A server that started from it would have
 * an outdated configuration, and might become a sole leader.
 */
static int
correct_servers(const struct raft *raft, struct put *put)
{
	struct raft_snapshot *snapshot = &put->snapshot;
	int error;

	if (raft->configuration_uncommitted_index == 0 ||
	    raft->configuration_uncommitted_index > snapshot->index)
		return 0;
	error = disk_copy_configuration(&raft->configuration, &put->all);
	snapshot->configuration = put->all;
	snapshot->configuration_index = raft->configuration_uncommitted_index;
	return error;
}

int
disk_snapshot_put(struct raft_io *io, unsigned int trailing,
    struct raft_io_snapshot_put *outer,
    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done)
{
	struct log_disk *disk = disk_of(io);
	struct put *put = calloc(1, sizeof(*put));
	int error = 0;

	if (put == NULL)
		return RAFT_NOMEM;
	disk->snapshot_starved = false;
	put->inner.data = put;
	put->outer = outer;
	put->snapshot = *snapshot;
	outer->cb = done;
	/*
	 * Correct the configuration only in local snapshots. One received from
	 * the leader has no trailing entries.
	 */
	if (trailing > 0)
		error = correct_servers(disk->messages.raft, put);
	/*
	 * Continue if the marker cannot be written.  A crash then only loses a
	 * log that the leader can resend, whereas returning an error would make
	 * the engine free the snapshot twice.
	 */
	else if (log_directory_begin_taking(disk->directory) == 0)
		put->taking = disk->directory;
	if (error == 0)
		error = disk->engine.snapshot_put(io, trailing, &put->inner,
		    &put->snapshot, put_done);
	if (error != 0) {
		raft_configuration_close(&put->all);
		free(put);
	}
	return error;
}

struct snapshot_fetch {
	struct raft_io_snapshot_get	 inner;
	struct raft_io_snapshot_get	*outer;
	struct log_disk			*disk;
};

/*
 * If the read failed, the engine would free an invalid pointer, and while
 * closing it would still try to send.  In both cases we skip its callback and
 * free its message ourselves.
 */
static void
on_snapshot_read(struct raft_io_snapshot_get *inner,
    struct raft_snapshot *snapshot, int status)
{
	struct snapshot_fetch *fetch = inner->data;
	struct raft_io_snapshot_get *outer = fetch->outer;
	struct log_disk *disk = fetch->disk;

	free(fetch);
	if (status == 0 && !disk->messages.raft->legacy.closing) {
		disk->messages.snapshot_index = snapshot->index;
		disk->messages.snapshot_term = snapshot->term;
		outer->cb(outer, snapshot, status);
		return;
	}
	if (status == 0)
		disk_free_snapshot(snapshot);
	else
		raft_free(snapshot);
	raft_free(outer->data);
}

int
disk_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *outer,
    raft_io_snapshot_get_cb done)
{
	struct log_disk *disk = disk_of(io);
	struct snapshot_fetch *fetch = malloc(sizeof(*fetch));
	int error;

	if (fetch == NULL)
		return RAFT_NOMEM;
	fetch->inner.data = fetch;
	fetch->outer = outer;
	fetch->disk = disk;
	outer->cb = done;
	error = disk->engine.snapshot_get(io, &fetch->inner, on_snapshot_read);
	if (error != 0)
		free(fetch);
	return error;
}
