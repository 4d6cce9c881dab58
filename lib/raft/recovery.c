/* Inspect and recover a log whose majority is lost. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "raft/consensus_internal.h"
#include "raft/disk.h"
#include "raft/log_directory.h"

/*
 * The lost servers may have reached later terms.  Skip far ahead, so that none
 * of their entries has the same index and term as a new one.
 */
#define TERMS_AHEAD	1000

struct recovery {
	const char		*address;
	uint64_t		 id; /* server ID, or 0 to inspect only */
	struct consensus_report	*report;
};

static void
describe_servers(const struct raft_configuration *all,
    struct consensus_report *report)
{
	struct consensus_server *server;
	size_t i;

	report->count = MIN(all->n, CONSENSUS_SERVERS_MAX);
	for (i = 0; i < report->count; i++) {
		server = &report->servers[i];
		server->id = all->servers[i].id;
		server->raft_role = consensus_seat_of(all->servers[i].role);
		server->answered_ms = INT64_MAX;
		str_set(server->address, sizeof(server->address),
		    all->servers[i].address);
	}
}

static int
inspect_log(struct raft_io *io, struct consensus_report *report)
{
	struct raft_configuration all;
	struct raft_snapshot *snapshot;
	struct raft_entry *entries;
	raft_index start;
	raft_term term;
	raft_id vote;
	size_t count;
	int error;

	error = io->load(io, &term, &vote, &snapshot, &start, &entries, &count);
	if (error != 0)
		return error;
	*report = (struct consensus_report) { .term = term,
		.first_index = start, .last_index = start + count - 1 };
	if (snapshot != NULL) {
		report->snapshot_index = snapshot->index;
		report->last_term = snapshot->term;
	}
	if (count > 0)
		report->last_term = entries[count - 1].term;
	error = disk_last_configuration(snapshot, entries, count, &all);
	describe_servers(&all, report);
	raft_configuration_close(&all);
	disk_release_loaded(snapshot, entries, count);
	return error;
}

static int
inspect_or_recover(struct raft_io *io, void *context)
{
	const struct recovery *recovery = context;
	struct raft_configuration all;
	int error = inspect_log(io, recovery->report);

	if (error != 0 || recovery->id == 0)
		return error;
	if (recovery->report->last_index == 0) {
		str_fmt(io->errmsg, sizeof(io->errmsg),
		    "the log has no entries");
		return RAFT_NOTFOUND;
	}
	raft_configuration_init(&all);
	error = raft_configuration_add(&all, recovery->id, recovery->address,
	    RAFT_VOTER);
	if (error == 0)
		error = io->recover(io, &all);
	if (error == 0)
		error = io->set_term(io, recovery->report->term + TERMS_AHEAD);
	raft_configuration_close(&all);
	return error;
}

/* Work on a copy, which replaces the log after a successful recovery. */
static int
work_on_copy(const struct log_directory *directory,
    struct recovery *recovery, struct consensus_text *diagnostic)
{
	struct log_directory copy = { .lock = -1 };
	int error;

	str_setf(copy.path, sizeof(copy.path), "%s.new", directory->path);
	log_files_remove(copy.path);
	error = log_files_copy(directory->path, copy.path);
	if (error == 0) {
		log_directory_lengthen_segments(&copy);
		error = log_files_open(copy.path, 1, recovery->address,
		    inspect_or_recover, recovery, diagnostic);
	}
	if (error == 0 && recovery->id != 0)
		error = log_directory_replace(directory, copy.path, "forsaken");
	log_files_remove(copy.path);
	if (error != 0 && diagnostic->text[0] == '\0')
		str_fmt(diagnostic->text, sizeof(diagnostic->text),
		    "%s: %s", CLIP(directory->path, 300), strerror(-error));
	return error;
}

static int
run_recovery(const char *path, struct recovery *recovery,
    struct consensus_text *diagnostic)
{
	struct log_directory directory;
	int error;

	diagnostic->text[0] = '\0';
	error = log_directory_open(path, &directory, diagnostic);
	if (error != 0)
		return error;
	if (log_directory_has_log(&directory)) {
		error = work_on_copy(&directory, recovery, diagnostic);
	} else {
		error = -ENOENT;
		str_fmt(diagnostic->text, sizeof(diagnostic->text),
		    "%s: log not found", CLIP(path, 300));
	}
	log_directory_close(&directory);
	return error;
}

int
consensus_inspect(const char *directory, struct consensus_report *report,
    struct consensus_text *diagnostic)
{
	struct recovery recovery = { .address = "", .report = report };

	return run_recovery(directory, &recovery, diagnostic);
}

int
consensus_recover(const char *directory, uint64_t id, const char *address,
    struct consensus_report *report, struct consensus_text *diagnostic)
{
	struct recovery recovery = { .address = address, .id = id,
		.report = report };

	if (id == 0 || address[0] == '\0')
		return -EINVAL;
	return run_recovery(directory, &recovery, diagnostic);
}
