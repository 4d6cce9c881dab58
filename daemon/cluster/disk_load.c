#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster/disk_internal.h"
#include "cluster/log_directory.h"

void
disk_release_loaded(struct raft_snapshot *snapshot, struct raft_entry *entries,
    size_t count)
{
	/* Entries of one batch share an allocation. */
	void *batch = NULL;
	size_t i;

	for (i = 0; i < count; i++) {
		if (entries[i].batch == batch)
			continue;
		batch = entries[i].batch;
		raft_free(batch);
	}
	raft_free(entries);
	if (snapshot != NULL)
		disk_free_snapshot(snapshot);
}

int
disk_last_configuration(const struct raft_snapshot *snapshot,
    const struct raft_entry *entries, size_t count,
    struct raft_configuration *all)
{
	raft_configuration_init(all);
	while (count-- > 0)
		if (entries[count].type == RAFT_CHANGE)
			return raft_configuration_decode(
			    &entries[count].buf, all);
	return snapshot == NULL ? 0 : disk_copy_configuration(
	    &snapshot->configuration, all);
}

static bool
is_only_voter(const struct raft_configuration *all, raft_id id)
{
	size_t i, voters = 0;
	bool votes = false;

	for (i = 0; i < all->n; i++) {
		if (all->servers[i].role != RAFT_VOTER)
			continue;
		voters++;
		votes = votes || all->servers[i].id == id;
	}
	return votes && voters == 1;
}

/*
 * A sole voter becomes leader at startup, and C-Raft 0.22.1 then reuses its
 * previous term.  If it lost entries that it had sent to standbys, it would
 * write different ones with the same index and term, and the standbys would
 * keep the old ones.  Start a new term to prevent that.
 */
static int
begin_term(struct raft_io *io, const struct raft_snapshot *snapshot,
    const struct raft_entry *entries, size_t count, raft_term *term,
    raft_id *voted_for)
{
	struct raft_configuration all;
	int error = disk_last_configuration(snapshot, entries, count, &all);

	if (error == 0 && all.n > 1 &&
	    is_only_voter(&all, disk_of(io)->messages.raft->id)) {
		error = io->set_term(io, *term + 1);
		*term += 1;
		*voted_for = 0;
	}
	raft_configuration_close(&all);
	return error;
}

/*
 * Fail if the log ends before the applied index. Every applied entry was once
 * on this disk, so such a log has lost entries.
 */
static int
check_applied_index(struct log_disk *disk)
{
	uint64_t applied = disk->applied(disk->context);

	if (applied <= disk->loaded_index)
		return 0;
	disk->behind = true;
	snprintf(disk->io.errmsg, sizeof(disk->io.errmsg),
	    "the log ends at entry %" PRIu64 ", but entry %" PRIu64
	    " was applied: entries have been lost", disk->loaded_index,
	    applied);
	return RAFT_CORRUPT;
}

int
disk_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
    struct raft_snapshot **snapshot, raft_index *start_index,
    struct raft_entry *entries[], size_t *count)
{
	struct log_disk *disk = disk_of(io);
	int error;

	error = disk->engine.load(io, term, voted_for, snapshot, start_index,
	    entries, count);
	if (error != 0 && strstr(io->errmsg, "behind last snapshot") != NULL &&
	    log_directory_finish_taking(disk->directory))
		error = disk->engine.load(io, term, voted_for, snapshot,
		    start_index, entries, count);
	/* A truncated file is corruption, not a transient I/O error. */
	if (error == RAFT_IOERR && strstr(io->errmsg, "short read") != NULL)
		return RAFT_CORRUPT;
	if (error != 0)
		return error;
	log_directory_end_taking(disk->directory);
	disk->loaded_index = *start_index + *count - 1;
	error = check_applied_index(disk);
	if (error == 0)
		error = begin_term(io, *snapshot, *entries, *count, term,
		    voted_for);
	if (error == 0)
		return 0;
	disk_release_loaded(*snapshot, *entries, *count);
	*snapshot = NULL;
	*entries = NULL;
	*count = 0;
	return error;
}
