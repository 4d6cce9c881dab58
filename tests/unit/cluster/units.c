/*
 * Check components of the replicated log in isolation: entry and snapshot
 * headers, cluster time and the fail-stop disk wrapper.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "raft/consensus_internal.h"
#include "raft/disk.h"
#include "raft/log_directory.h"
#include "raft/replica.h"
#include "tests/unit/suite.h"

static void
entry_round_trip(void)
{
	struct consensus_entry entry = {
		.term = UINT64_C(1) << 40, .time_ms = -5,
		.wall_ms = INT64_C(1700000000000),
	}, read;
	unsigned char bytes[FRAME_BYTES + 8] = { 0 };

	frame_entry_write(&entry, bytes);
	CU_ASSERT_EQUAL_FATAL(frame_entry_read(bytes, sizeof(bytes), &read),
	    0);
	CU_ASSERT_EQUAL(read.term, entry.term);
	CU_ASSERT_EQUAL(read.time_ms, entry.time_ms);
	CU_ASSERT_EQUAL(read.wall_ms, entry.wall_ms);
	CU_ASSERT_PTR_EQUAL(read.bytes, bytes + FRAME_BYTES);
	CU_ASSERT_EQUAL(read.length, 8);
}

static void
malformed_entry_rejected(void)
{
	struct consensus_entry entry = { .term = 1 }, read;
	struct frame_snapshot snapshot = { .index = 1 }, taken;
	unsigned char bytes[FRAME_BYTES];
	size_t i;

	frame_entry_write(&entry, bytes);
	for (i = 0; i < FRAME_BYTES; i++)
		CU_ASSERT_EQUAL(frame_entry_read(bytes, i, &read), -EBADMSG);
	for (i = 0; i < 8; i++) {
		frame_entry_write(&entry, bytes);
		bytes[i] ^= 1;
		CU_ASSERT_EQUAL(frame_entry_read(bytes, FRAME_BYTES, &read),
		    -EBADMSG);
	}
	frame_snapshot_write(&snapshot, bytes);
	CU_ASSERT_EQUAL(frame_entry_read(bytes, FRAME_BYTES, &read),
	    -EBADMSG);
	CU_ASSERT_EQUAL(frame_snapshot_read(bytes, FRAME_BYTES, &taken), 0);
}

static void
snapshot_of_wrong_length_rejected(void)
{
	struct frame_snapshot snapshot = {
		.index = 9, .time_ms = 77, .length = 3,
	}, read;
	unsigned char bytes[FRAME_BYTES + 4] = { 0 };

	frame_snapshot_write(&snapshot, bytes);
	CU_ASSERT_EQUAL_FATAL(frame_snapshot_read(bytes, FRAME_BYTES + 3,
	    &read), 0);
	CU_ASSERT_EQUAL(read.index, 9);
	CU_ASSERT_EQUAL(read.time_ms, 77);
	CU_ASSERT_EQUAL(read.length, 3);
	CU_ASSERT_EQUAL(frame_snapshot_read(bytes, FRAME_BYTES + 2, &read),
	    -EBADMSG);
	CU_ASSERT_EQUAL(frame_snapshot_read(bytes, FRAME_BYTES + 4, &read),
	    -EBADMSG);
}

static void
time_advances_between_entries(void)
{
	struct cluster_time time = { .base_ms = 500, .boot_ms = 1000 };

	CU_ASSERT_EQUAL(cluster_time_ms(&time, 500, 1000), 500);
	CU_ASSERT_EQUAL(cluster_time_ms(&time, 500, 1250), 750);
	/* An entry whose time is behind ours does not move the clock back. */
	CU_ASSERT_EQUAL(cluster_time_ms(&time, 740, 1260), 760);
	/* An entry whose time is ahead of ours advances the clock. */
	CU_ASSERT_EQUAL(cluster_time_ms(&time, 900, 1300), 900);
	CU_ASSERT_EQUAL(cluster_time_ms(&time, 900, 1310), 910);
}

static void
time_never_goes_back(void)
{
	struct cluster_time time = { .base_ms = 0, .boot_ms = 1000 };
	int64_t before = 0, now, i;

	for (i = 0; i < 1000; i++) {
		now = cluster_time_ms(&time, i * i % 777, 1000 + i);
		CU_ASSERT_TRUE(now >= before);
		before = now;
	}
}

/* Mock Raft I/O, in which every operation returns next_error. */
static int next_error;
static struct raft_io_append *waiting;
static char failed[512], noticed[512];
static uint64_t machine_index;

static int
set_term(struct raft_io *io, raft_term term)
{
	(void)io;
	(void)term;
	return next_error;
}

static int
set_vote(struct raft_io *io, raft_id id)
{
	(void)io;
	(void)id;
	return next_error;
}

static int
append(struct raft_io *io, struct raft_io_append *request,
    const struct raft_entry entries[], unsigned int count,
    raft_io_append_cb done)
{
	(void)io;
	(void)entries;
	(void)count;
	request->cb = done;
	waiting = request;
	return next_error;
}

static int
load(struct raft_io *io, raft_term *term, raft_id *vote,
    struct raft_snapshot **snapshot, raft_index *start,
    struct raft_entry *entries[], size_t *count)
{
	(void)io;
	*term = 1;
	*vote = 0;
	*snapshot = NULL;
	*start = 11;
	*entries = NULL;
	*count = 0;
	return next_error;
}

static void
keep_failure(void *context, const char *text)
{
	(void)context;
	snprintf(failed, sizeof(failed), "%s", text);
}

static void
keep_notice(void *context, const char *text)
{
	(void)context;
	snprintf(noticed, sizeof(noticed), "%s", text);
}

static uint64_t
give_index(void *context)
{
	(void)context;
	return machine_index;
}

static uv_loop_t loop;
static struct raft raft;
static struct raft_uv_transport transport = { .version = 1 };

static void
make_disk(struct log_disk *disk)
{
	static const struct log_directory directory = { .lock = -1 };

	*disk = (struct log_disk) {
		.directory = &directory,
		.fail = keep_failure, .notice = keep_notice,
		.applied = give_index,
	};
	CU_ASSERT_EQUAL_FATAL(raft_uv_init(&disk->io, &loop, "/nowhere",
	    &transport), 0);
	disk->io.set_term = set_term;
	disk->io.set_vote = set_vote;
	disk->io.append = append;
	disk->io.load = load;
	disk_wrap(disk, &raft);
	failed[0] = noticed[0] = '\0';
	next_error = 0;
	machine_index = 0;
}

static void
a_failed_write_of_term_or_vote_is_fatal(void)
{
	struct log_disk disk;

	make_disk(&disk);
	CU_ASSERT_EQUAL(disk.io.set_term(&disk.io, 5), 0);
	CU_ASSERT_EQUAL(disk.io.set_vote(&disk.io, 1), 0);
	CU_ASSERT_STRING_EQUAL(failed, "");
	next_error = RAFT_IOERR;
	CU_ASSERT_EQUAL(disk.io.set_term(&disk.io, 5), RAFT_IOERR);
	CU_ASSERT_PTR_NOT_NULL(strstr(failed, "cannot write the term"));
	CU_ASSERT_EQUAL(disk.io.set_vote(&disk.io, 1), RAFT_IOERR);
	CU_ASSERT_PTR_NOT_NULL(strstr(failed, "cannot write the vote"));
	raft_uv_close(&disk.io);
}

static int append_status = -1;

static void
appended(struct raft_io_append *request, int status)
{
	CU_ASSERT_PTR_EQUAL(request->data, &append_status);
	append_status = status;
}

static void
appends_timed_and_failures_fatal(void)
{
	struct raft_io_append request = { .data = &append_status };
	struct raft_entry entry = { .term = 1 };
	struct log_disk disk;

	make_disk(&disk);
	CU_ASSERT_EQUAL(disk.io.append(&disk.io, &request, &entry, 1,
	    appended), 0);
	waiting->cb(waiting, 0);
	CU_ASSERT_EQUAL(append_status, 0);
	CU_ASSERT_EQUAL(disk.appends, 1);
	CU_ASSERT_EQUAL(disk.append_mean_us, disk.append_last_us);
	next_error = RAFT_TOOBIG;
	CU_ASSERT_EQUAL(disk.io.append(&disk.io, &request, &entry, 1,
	    appended), RAFT_TOOBIG);
	CU_ASSERT_PTR_NOT_NULL(strstr(failed, "cannot write entries"));
	raft_uv_close(&disk.io);
}

static void
log_behind_state_machine_not_loaded(void)
{
	struct raft_snapshot *snapshot;
	struct raft_entry *entries;
	raft_index start;
	struct log_disk disk;
	raft_term term;
	raft_id vote;
	size_t count;

	make_disk(&disk);
	machine_index = 10;
	CU_ASSERT_EQUAL(disk.io.load(&disk.io, &term, &vote, &snapshot,
	    &start, &entries, &count), 0);
	CU_ASSERT_FALSE(disk.behind);
	machine_index = 11;
	CU_ASSERT_EQUAL(disk.io.load(&disk.io, &term, &vote, &snapshot,
	    &start, &entries, &count), RAFT_CORRUPT);
	CU_ASSERT_TRUE(disk.behind);
	CU_ASSERT_STRING_EQUAL(disk.io.errmsg, "the log ends at entry 10, "
	    "but entry 11 was applied: entries have been lost");
	raft_uv_close(&disk.io);
}

static void
trace(struct log_disk *disk, const char *message)
{
	struct raft_tracer_info info = {
		.version = 1, .diagnostic = { .message = message },
	};

	disk->tracer.emit(&disk->tracer, RAFT_TRACER_DIAGNOSTIC, &info);
}

static void
traced_write_failure_fatal(void)
{
	struct log_disk disk;

	make_disk(&disk);
	trace(&disk, "retry failed write (no space left)");
	CU_ASSERT_PTR_NOT_NULL(strstr(failed, "no space left"));
	raft_uv_close(&disk.io);
}

static void
full_disk_and_recovery_reported_once(void)
{
	struct log_disk disk;

	make_disk(&disk);
	trace(&disk, "retry creating segment open-3");
	CU_ASSERT_PTR_NOT_NULL(strstr(noticed, "no disk space"));
	CU_ASSERT_TRUE(disk.starved);
	noticed[0] = '\0';
	trace(&disk, "retry creating segment open-3");
	CU_ASSERT_STRING_EQUAL(noticed, "");
	trace(&disk, "completed creation of open-3");
	CU_ASSERT_PTR_NOT_NULL(strstr(noticed, "available again"));
	CU_ASSERT_FALSE(disk.starved);
	noticed[0] = '\0';
	trace(&disk, "completed creation of open-4");
	CU_ASSERT_STRING_EQUAL(noticed, "");
	CU_ASSERT_STRING_EQUAL(failed, "");
	raft_uv_close(&disk.io);
}

static const struct suite_test tests[] = {
	{ "an entry survives a round trip", entry_round_trip },
	{ "a malformed entry is rejected", malformed_entry_rejected },
	{ "a snapshot of the wrong length is rejected",
	    snapshot_of_wrong_length_rejected },
	{ "time advances between entries", time_advances_between_entries },
	{ "time never goes back", time_never_goes_back },
	{ "a failed write of term or vote is fatal",
	    a_failed_write_of_term_or_vote_is_fatal },
	{ "appends are timed and failures are fatal",
	    appends_timed_and_failures_fatal },
	{ "a log behind the state machine is not loaded",
	    log_behind_state_machine_not_loaded },
	{ "a traced write failure is fatal", traced_write_failure_fatal },
	{ "a full disk and its recovery are reported once",
	    full_disk_and_recovery_reported_once },
};

SUITE_MAIN("cluster units", tests)
