/*
 * Check the replicated log with a single server on a real disk: proposals,
 * restarts, snapshots, errors and cluster time.
 */
#include "tests/unit/cluster/server.h"

#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "raft/consensus_internal.h"
#include "tests/unit/suite.h"

static struct server server;

static void
a_proposal_is_applied_and_answered(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server_propose(&server, 1, 200), 0);
	/* The callback must run from the loop, not during the call. */
	CU_ASSERT_EQUAL(server.answered, 0);
	CU_ASSERT_TRUE(server_await(&server, server_all_answered));
	CU_ASSERT_EQUAL(server.status, 0);
	CU_ASSERT_EQUAL(server.ledger.state.count, 1);
	CU_ASSERT_EQUAL(server.index, server.ledger.state.index);
	CU_ASSERT_EQUAL(server.chain, server_chain(1, 200));
	server_close(&server);
	CU_ASSERT_TRUE(server.closed);
	CU_ASSERT_STRING_EQUAL(server.fatal, "");
	server_remove(&server);
}

static void
restart_replays_log(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 100, 64);
	server_close(&server);
	server_forget(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.state.count, 100);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(100, 64));
	server_fill(&server, 1, 64);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(101, 64));
	server_close(&server);
	server_remove(&server);
}

static void
applied_entries_not_replayed(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 100, 64);
	server_close(&server);
	server.ledger.applies = 0;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.applies, 0);
	server_fill(&server, 1, 64);
	CU_ASSERT_EQUAL(server.ledger.applies, 1);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(101, 64));
	server_close(&server);
	server_remove(&server);
}

static bool
snapshot_released(struct server *waiting)
{
	return waiting->ledger.releases > 0 &&
	    waiting->ledger.releases == waiting->ledger.snapshots;
}

static void
make_snapshots(uint32_t rounds)
{
	uint32_t i;

	server.options.snapshot_threshold = 64;
	server.options.snapshot_trailing = 16;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	for (i = 0; i < rounds; i++) {
		server_fill(&server, 100, 64);
		CU_ASSERT_TRUE(server_await(&server, snapshot_released));
	}
}

static void
empty_state_restored_from_snapshot(void)
{
	struct consensus_status status;

	server_make(&server);
	make_snapshots(5);
	consensus_status(server.consensus, &status);
	CU_ASSERT_TRUE(status.snapshot_index > 400);
	server_close(&server);
	server_forget(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.restores, 1);
	CU_ASSERT_TRUE(server.ledger.applies < 200);
	CU_ASSERT_EQUAL(server.ledger.state.count, 500);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(500, 64));
	server_close(&server);
	server_remove(&server);
}

static void
state_newer_than_snapshot_kept(void)
{
	server_make(&server);
	make_snapshots(3);
	server_close(&server);
	server.ledger.applies = 0;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.restores, 0);
	CU_ASSERT_EQUAL(server.ledger.applies, 0);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(300, 64));
	server_close(&server);
	server_remove(&server);
}

static bool
noticed(struct server *waiting)
{
	return waiting->notice[0] != '\0';
}

static void
failed_snapshot_reported_as_notice(void)
{
	server_make(&server);
	server.options.snapshot_threshold = 64;
	server.ledger.snapshot_error = -EIO;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 100, 64);
	CU_ASSERT_TRUE(server_await(&server, noticed));
	CU_ASSERT_STRING_EQUAL(server.notice,
	    "cannot take a snapshot: Input/output error");
	server.ledger.snapshot_error = 0;
	server_fill(&server, 1, 64);
	CU_ASSERT_TRUE(server_await(&server, snapshot_released));
	CU_ASSERT_STRING_EQUAL(server.fatal, "");
	server_close(&server);
	server_remove(&server);
}

static void
old_entries_dropped_after_snapshots(void)
{
	uint64_t before, after;
	int i;

	server_make(&server);
	server.options.segment_bytes = 256 * 1024;
	server.options.snapshot_threshold = 64;
	server.options.snapshot_trailing = 16;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	for (i = 0; i < 10; i++)
		server_fill(&server, 10, 8192);
	CU_ASSERT_EQUAL(consensus_log_bytes(server.consensus, &before), 0);
	for (i = 0; i < 40; i++)
		server_fill(&server, 10, 8192);
	CU_ASSERT_TRUE(server_await(&server, snapshot_released));
	CU_ASSERT_EQUAL(consensus_log_bytes(server.consensus, &after), 0);
	/* The log must have grown by less than half of the 3.2 MB written. */
	CU_ASSERT_TRUE(before > 0 && after < before + 1600 * 1024);
	server_close(&server);
	server_remove(&server);
}

static void
large_entries_accepted_up_to_limit(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 1, CONSENSUS_COMMAND_BYTES_MAX);
	server_fill(&server, 1, CONSENSUS_COMMAND_BYTES_MAX);
	server_fill(&server, 1, CONSENSUS_COMMAND_BYTES_MAX);
	CU_ASSERT_EQUAL(server_propose(&server, 1,
	    CONSENSUS_COMMAND_BYTES_MAX + 8), -EMSGSIZE);
	CU_ASSERT_EQUAL(server_propose(&server, 1, 0), -EINVAL);
	CU_ASSERT_EQUAL(server_propose(&server, 1, 12), -EINVAL);
	server_close(&server);
	server_forget(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.state.chain,
	    server_chain(3, CONSENSUS_COMMAND_BYTES_MAX));
	server_close(&server);
	server_remove(&server);
}

static void
pending_proposals_applied_in_order(void)
{
	struct consensus_status status;
	uint64_t i;

	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	for (i = 1; i <= 3000; i++)
		CU_ASSERT_EQUAL_FATAL(server_propose(&server, i, 64), 0);
	consensus_status(server.consensus, &status);
	CU_ASSERT_EQUAL(status.outstanding, 3000);
	CU_ASSERT_TRUE(server_await(&server, server_all_answered));
	CU_ASSERT_EQUAL(server.acknowledged, 3000);
	CU_ASSERT_EQUAL(server.chain, server_chain(3000, 64));
	CU_ASSERT_EQUAL(server.index, server.ledger.state.index);
	consensus_status(server.consensus, &status);
	CU_ASSERT_EQUAL(status.outstanding, 0);
	server_close(&server);
	server_remove(&server);
}

static void
closing_cancels_pending_proposals(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server_propose(&server, 1, 64), 0);
	CU_ASSERT_EQUAL(server_propose(&server, 2, 64), 0);
	server_close(&server);
	CU_ASSERT_EQUAL(server.answered, 2);
	CU_ASSERT_EQUAL(server.acknowledged, 0);
	CU_ASSERT_EQUAL(server.status, -ECANCELED);
	server_remove(&server);
}

static void
proposals_rejected_before_startup(void)
{
	struct consensus_status status;

	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_open(&server), 0);
	CU_ASSERT_EQUAL(server_propose(&server, 1, 64), -ESHUTDOWN);
	consensus_status(server.consensus, &status);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_STOPPED);
	server_close(&server);
	server_remove(&server);
}

static void
log_cannot_be_opened_twice(void)
{
	static struct server second;

	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	second = server;
	memset(&second.ledger, 0, sizeof(second.ledger));
	CU_ASSERT_EQUAL(server_open(&second), -EBUSY);
	CU_ASSERT_PTR_NOT_NULL(strstr(second.complaint.text,
	    "another process has this log open"));
	server_close(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&second), 0);
	server_close(&second);
	server_remove(&server);
}

static void
log_created_only_on_request(void)
{
	server_make(&server);
	server.options.bootstrap = false;
	CU_ASSERT_EQUAL(server_open(&server), -ENOENT);
	server.options.bootstrap = true;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_close(&server);
	server.options.bootstrap = false;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_close(&server);
	server_remove(&server);
}

static void
write_half(const char *name)
{
	char path[128];
	FILE *file;

	snprintf(path, sizeof(path), "%s/log.new/%s", server.directory,
	    name);
	file = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs("half of it", file);
	fclose(file);
}

static void
incomplete_log_recreated(void)
{
	char path[128];

	server_make(&server);
	snprintf(path, sizeof(path), "%s/log.new", server.directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(path, 0700), 0);
	write_half("metadata1");
	/* C-Raft uses this file to probe the file system's capabilities. */
	write_half(".probe");
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 3, 64);
	server_close(&server);
	server_remove(&server);
}

static void
existing_state_without_log_rejected(void)
{
	server_make(&server);
	server.ledger.state.index = 17;
	CU_ASSERT_EQUAL(server_open(&server), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text,
	    "the log is missing, but entry 17 was applied"));
	server_remove(&server);
}

static void
log_behind_state_machine_rejected(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 10, 64);
	server_close(&server);
	server.ledger.state.index++;
	CU_ASSERT_EQUAL(server_start(&server), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text,
	    "the log ends at entry 11, but entry 12 was applied"));
	server.ledger.state.index--;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_close(&server);
	server_remove(&server);
}

static void
a_log_of_another_server_is_refused(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_close(&server);
	server.options.id = 2;
	CU_ASSERT_EQUAL(server_start(&server), -EUCLEAN);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text,
	    "belongs to server 1, not 2"));
	server_remove(&server);
}

static void
failed_apply_fatal(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 1, 64);
	server.ledger.apply_error = -EIO;
	CU_ASSERT_EQUAL(server_propose(&server, 2, 64), 0);
	while (server.fatal[0] == '\0')
		uv_run(&server.loop, UV_RUN_ONCE);
	CU_ASSERT_STRING_EQUAL(server.fatal,
	    "cannot apply entry 3: Input/output error");
	CU_ASSERT_EQUAL(server.answered, 1);
	CU_ASSERT_EQUAL(server_propose(&server, 3, 64), -ESHUTDOWN);
	server_close(&server);
	/* Once the state machine works again, the entry is applied. */
	server.ledger.apply_error = 0;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(2, 64));
	server_close(&server);
	server_remove(&server);
}

static void
failed_replay_prevents_startup(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 5, 64);
	server_close(&server);
	server_forget(&server);
	server.ledger.apply_error = -EIO;
	CU_ASSERT_EQUAL(server_start(&server), -EIO);
	CU_ASSERT_STRING_EQUAL(server.complaint.text,
	    "cannot apply entry 2: Input/output error");
	CU_ASSERT_STRING_EQUAL(server.fatal, "");
	server_remove(&server);
}

static void
count_status(void *context, int status)
{
	int *count = context;

	*count += status == 0 ? 1 : 100;
}

static bool
rests(struct server *it)
{
	const struct log_disk *disk = &it->consensus->disk;

	return uv_timer_get_repeat(disk->ticker) > 10 * disk->tick_ms;
}

static void
single_server_idles_until_proposal(void)
{
	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_TRUE(server_await(&server, rests));
	CU_ASSERT_EQUAL(server_propose(&server, 1, 64), 0);
	CU_ASSERT_FALSE(rests(&server));
	CU_ASSERT_TRUE(server_await(&server, server_all_answered));
	CU_ASSERT_TRUE(server_await(&server, rests));
	server_close(&server);
	server_remove(&server);
}

static void
sole_voter_leads_and_reads_without_entry(void)
{
	struct consensus_status status;
	uint64_t last;
	int done = 0;

	server_make(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 3, 64);
	consensus_status(server.consensus, &status);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_LEADER);
	CU_ASSERT_EQUAL(status.voters, 1);
	CU_ASSERT_EQUAL(status.servers, 1);
	CU_ASSERT_EQUAL(status.leader_id, 1);
	CU_ASSERT_STRING_EQUAL(status.leader_address, "127.0.0.1:1");
	CU_ASSERT_EQUAL(status.commit_index, 4);
	CU_ASSERT_EQUAL(status.applied_index, 4);
	CU_ASSERT_EQUAL(status.appends > 0, true);
	CU_ASSERT_TRUE(status.append_longest_us >= status.append_last_us);
	last = status.last_index;
	CU_ASSERT_EQUAL(consensus_barrier(server.consensus, count_status,
	    &done), 0);
	CU_ASSERT_EQUAL(consensus_transfer(server.consensus, 0, count_status,
	    &done), 0);
	CU_ASSERT_EQUAL(done, 2);
	consensus_status(server.consensus, &status);
	CU_ASSERT_EQUAL(status.last_index, last);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_LEADER);
	server_close(&server);
	server_remove(&server);
}

static int64_t boot_ms;

static int64_t
read_boot(void *context)
{
	(void)context;
	return boot_ms;
}

static int64_t
read_wall(void *context)
{
	(void)context;
	return 1700000000000 + boot_ms;
}

static void
cluster_time_continues_across_restarts(void)
{
	server_make(&server);
	server.options.clock.boot_ms = read_boot;
	server.options.clock.wall_ms = read_wall;
	server.options.snapshot_threshold = 64;
	boot_ms = 50000;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(consensus_time_ms(server.consensus), 0);
	boot_ms += 700;
	server_fill(&server, 1, 64);
	CU_ASSERT_EQUAL(server.ledger.state.time_ms, 700);
	CU_ASSERT_EQUAL(server.ledger.state.wall_ms, 1700000050700);
	server_close(&server);
	/* A reboot resets the boot clock, but cluster time continues. */
	boot_ms = 10;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(consensus_time_ms(server.consensus), 700);
	boot_ms += 5;
	server_fill(&server, 100, 64);
	CU_ASSERT_EQUAL(server.ledger.state.time_ms, 705);
	CU_ASSERT_TRUE(server_await(&server, snapshot_released));
	server_close(&server);
	/* Cluster time is also restored from a snapshot. */
	server_forget(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(server.ledger.restores, 1);
	CU_ASSERT_EQUAL(consensus_time_ms(server.consensus), 705);
	server_close(&server);
	server_remove(&server);
}

static bool
time_was_told(struct server *waiting)
{
	struct consensus_status status;

	consensus_status(waiting->consensus, &status);
	return status.time_ms >= 60000;
}

static void
cluster_time_recorded_in_idle_log(void)
{
	server_make(&server);
	server.options.clock.boot_ms = read_boot;
	server.options.clock.wall_ms = read_wall;
	boot_ms = 50000;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	server_fill(&server, 3, 64);
	boot_ms += 601000;
	CU_ASSERT_TRUE(server_await(&server, time_was_told));
	/* Time entries are not passed to the state machine. */
	CU_ASSERT_EQUAL(server.ledger.state.count, 3);
	server_close(&server);
	boot_ms = 10;
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_EQUAL(consensus_time_ms(server.consensus), 601000);
	server_fill(&server, 1, 64);
	CU_ASSERT_EQUAL(server.ledger.state.chain, server_chain(4, 64));
	server_close(&server);
	server_remove(&server);
}

static const struct suite_test tests[] = {
	{ "a proposal is applied and answered",
	    a_proposal_is_applied_and_answered },
	{ "a restart replays the log", restart_replays_log },
	{ "applied entries are not replayed", applied_entries_not_replayed },
	{ "an empty state is restored from the snapshot",
	    empty_state_restored_from_snapshot },
	{ "a state newer than the snapshot is kept",
	    state_newer_than_snapshot_kept },
	{ "a failed snapshot is reported as a notice",
	    failed_snapshot_reported_as_notice },
	{ "old entries are dropped after snapshots",
	    old_entries_dropped_after_snapshots },
	{ "large entries are accepted up to the limit",
	    large_entries_accepted_up_to_limit },
	{ "pending proposals are applied in order",
	    pending_proposals_applied_in_order },
	{ "closing cancels pending proposals",
	    closing_cancels_pending_proposals },
	{ "proposals are rejected before startup",
	    proposals_rejected_before_startup },
	{ "a log cannot be opened twice", log_cannot_be_opened_twice },
	{ "a log is created only on request", log_created_only_on_request },
	{ "an incomplete log is recreated", incomplete_log_recreated },
	{ "existing state without a log is rejected",
	    existing_state_without_log_rejected },
	{ "a log behind the state machine is rejected",
	    log_behind_state_machine_rejected },
	{ "a log of another server is refused",
	    a_log_of_another_server_is_refused },
	{ "a failed apply is fatal", failed_apply_fatal },
	{ "a failed replay prevents startup", failed_replay_prevents_startup },
	{ "a single server idles until a proposal",
	    single_server_idles_until_proposal },
	{ "a sole voter leads and reads without an entry",
	    sole_voter_leads_and_reads_without_entry },
	{ "cluster time continues across restarts",
	    cluster_time_continues_across_restarts },
	{ "cluster time is recorded in an idle log",
	    cluster_time_recorded_in_idle_log },
};

SUITE_MAIN("cluster log", tests)
