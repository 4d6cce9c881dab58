/*
 * Check replication, membership changes, leadership transfer and compaction
 * with several servers on a real disk.
 */
#include "tests/unit/cluster/group.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "raft/consensus_internal.h"
#include "raft/log_directory.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

static struct consensus_status
status_of(int number)
{
	struct consensus_status status;

	consensus_status(group[number].consensus, &status);
	return status;
}

static void
expect_no_failure(void)
{
	int i;

	for (i = 0; i < GROUP_SERVERS; i++)
		CU_ASSERT_STRING_EQUAL(group[i].fatal, "");
}

static void
three_servers_hold_same_state(void)
{
	struct consensus_server servers[GROUP_SERVERS];
	struct consensus_status status;

	group_begin(3);
	group_fill(20);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[2].ledger.state.count, 29);
	status = status_of(2);
	CU_ASSERT_EQUAL(status.voters, 3);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_VOTER);
	CU_ASSERT_EQUAL(status.raft_role, CONSENSUS_SEAT_VOTER);
	CU_ASSERT_EQUAL(status.leader_id, 1);
	CU_ASSERT_STRING_EQUAL(status.leader_address, "n1");
	CU_ASSERT_EQUAL(consensus_servers(group[0].consensus, servers,
	    GROUP_SERVERS), 3);
	CU_ASSERT_EQUAL(servers[1].id, 2);
	CU_ASSERT_STRING_EQUAL(servers[1].address, "n2");
	CU_ASSERT_EQUAL(servers[1].raft_role, CONSENSUS_SEAT_VOTER);
	CU_ASSERT_TRUE(servers[1].current);
	CU_ASSERT_EQUAL(servers[1].match_index, status_of(0).last_index);
	expect_no_failure();
	group_remove();
}

static void
empty_server_still_waits_after_restart(void)
{
	struct consensus_status status;

	group_make();
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	status = status_of(1);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_VOTER);
	CU_ASSERT_EQUAL(status.raft_role, CONSENSUS_SEAT_NONE);
	CU_ASSERT_EQUAL(status.contact_ms, INT64_MAX);
	CU_ASSERT_EQUAL(status.last_index, 0);
	group_stop(1);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	group_fill(5);
	group_seat(1);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[1].ledger.state.count, 5);
	group_remove();
}

static void
invalid_membership_changes_rejected(void)
{
	struct consensus *leader;

	group_begin(2);
	leader = group[0].consensus;
	CU_ASSERT_EQUAL(group_add(1), -EEXIST);
	CU_ASSERT_EQUAL(consensus_add(leader, 9, "n2", NULL, NULL), -EEXIST);
	CU_ASSERT_EQUAL(consensus_add(leader, 0, "n9", NULL, NULL), -EINVAL);
	CU_ASSERT_EQUAL(group_assign(1, CONSENSUS_SEAT_VOTER), -EALREADY);
	CU_ASSERT_EQUAL(group_assign(3, CONSENSUS_SEAT_VOTER), -ENOENT);
	CU_ASSERT_EQUAL(group_drop(0), -EPERM);
	CU_ASSERT_EQUAL(consensus_compact(leader, NULL, NULL), -EPERM);
	CU_ASSERT_EQUAL(consensus_remove(group[1].consensus, 1, NULL, NULL),
	    -EREMOTE);
	expect_no_failure();
	group_remove();
}

static int told[2] = { 1, 1 };

static void
tell(void *context, int status)
{
	*(int *)context = status;
}

static bool
both_told(void)
{
	return told[0] != 1 && told[1] != 1;
}

static void
only_one_membership_change_runs_at_time(void)
{
	struct consensus *leader;

	group_make();
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	leader = group[0].consensus;
	CU_ASSERT_EQUAL(consensus_add(leader, 2, "n2", tell, &told[0]), 0);
	CU_ASSERT_EQUAL(consensus_add(leader, 3, "n3", tell, &told[1]),
	    -EBUSY);
	told[1] = 0;
	CU_ASSERT_TRUE(group_await(both_told));
	CU_ASSERT_EQUAL(told[0], 0);
	CU_ASSERT_EQUAL(group_add(2), 0);
	group_remove();
}

static void
new_leader_replaces_stopped_one(void)
{
	int leader;

	group_begin(3);
	group_stop(0);
	group_fill(5);
	leader = group_leader();
	CU_ASSERT_TRUE(leader == 1 || leader == 2);
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	group_fill(5);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[0].ledger.state.count, 19);
	expect_no_failure();
	group_remove();
}

static void
leadership_moves_to_chosen_server(void)
{
	group_begin(3);
	CU_ASSERT_EQUAL(consensus_transfer(group[0].consensus, 9, tell,
	    &told[0]), -ENOENT);
	/* Retry, because the transfer can time out on a slow disk. */
	do {
		told[0] = 1;
		CU_ASSERT_EQUAL(consensus_transfer(group[0].consensus, 3,
		    tell, &told[0]), 0);
		CU_ASSERT_EQUAL(consensus_transfer(group[0].consensus, 3,
		    tell, &told[0]), -EALREADY);
		CU_ASSERT_TRUE_FATAL(group_await(both_told));
	} while (told[0] == -EAGAIN);
	CU_ASSERT_EQUAL(told[0], 0);
	CU_ASSERT_TRUE(group_await(group_has_leader));
	CU_ASSERT_EQUAL(group_leader(), 2);
	expect_no_failure();
	group_remove();
}

static bool
the_second_leads(void)
{
	return status_of(1).role == CONSENSUS_LEADER || told[0] != 1;
}

static void
heartbeats_start_promptly_after_transfer(void)
{
	int i;

	group_make();
	for (i = 0; i < 3; i++)
		group[i].options.election_timeout_ms = 5000;
	group_run(3);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	told[0] = 1;
	CU_ASSERT_EQUAL_FATAL(consensus_transfer(group[0].consensus, 2, tell,
	    &told[0]), 0);
	CU_ASSERT_TRUE(group_await(the_second_leads));
	CU_ASSERT_EQUAL(status_of(1).role, CONSENSUS_LEADER);
	/*
	 * While it was a follower, the server had delayed its tick by half the
	 * election timeout.
	 */
	CU_ASSERT_TRUE(uv_timer_get_due_in(group[1].consensus->disk.ticker) <=
	    group[1].options.heartbeat_ms);
	expect_no_failure();
	group_remove();
}

static bool
is_equal_when_told(void)
{
	consensus_send_commit(group[0].consensus);
	return group_is_equal();
}

static void
commit_propagates_without_heartbeat(void)
{
	int i;

	group_make();
	for (i = 0; i < 3; i++)
		group[i].options.election_timeout_ms = 60000;
	group_run(3);
	raft_set_heartbeat_timeout(&group[0].consensus->raft, 50000);
	group_fill(1);
	CU_ASSERT_FALSE(group_is_equal());
	CU_ASSERT_TRUE(group_await(is_equal_when_told));
	expect_no_failure();
	group_remove();
}

/* State that predates the log can reach a new server only in a snapshot. */
static void
compacted_log_transfers_whole_state(void)
{
	group_make();
	group[0].ledger.state.chain = 77;
	group[0].ledger.state.count = 7;
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	group_fill(20);
	CU_ASSERT_EQUAL(status_of(0).first_index, 1);
	CU_ASSERT_EQUAL(group_compact(), 0);
	CU_ASSERT_TRUE(status_of(0).first_index > 20);
	group_fill(3);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	group_seat(1);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[1].ledger.restores, 1);
	CU_ASSERT_EQUAL(group[1].ledger.state.count, 30);
	expect_no_failure();
	group_remove();
}

static void
log_stays_compacted_across_restart(void)
{
	group_make();
	group[0].ledger.state.chain = 77;
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	group_fill(2);
	CU_ASSERT_EQUAL(group_compact(), 0);
	/* Compacting again without new entries must also succeed. */
	CU_ASSERT_EQUAL(group_compact(), 0);
	group_fill(2);
	group_stop(0);
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	CU_ASSERT_TRUE(status_of(0).first_index > 1);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	group_seat(1);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[1].ledger.restores, 1);
	group_remove();
}

/*
 * Recreate the files of a server killed while installing a snapshot: the
 * snapshot, the old entries and an empty segment for the next entries.  A
 * former leader can instead be left with entries that are beyond the snapshot.
 */
static void
leave_former_entries(int number, const char *former, bool is_beyond)
{
	struct member *member = &group[number];
	char command[8 * SCRATCH_BYTES];

	snprintf(command, sizeof(command), "cd '%s/log' && rm -f open-* [0-9]* "
	    "&& cp '%s'/[0-9]* . && head -c 65536 /dev/zero >open-99%s",
	    member->directory, former, !is_beyond ? "" : " && set -- [0-9]* && "
	    "cp $1 0000000000009000-0000000000009001");
	CU_ASSERT_EQUAL(system(command), 0);
	memset(&member->ledger.state, 0, sizeof(member->ledger.state));
}

static bool
first_has_forgotten(void)
{
	return status_of(0).first_index > 100;
}

static void
check_interrupted_transfer(bool is_beyond)
{
	char path[SCRATCH_BYTES + 16], former[SCRATCH_BYTES + 16];
	struct consensus_report report = { 0 };
	struct consensus_text diagnostic;
	FILE *mark;
	int i;

	group_make();
	group[0].options.snapshot_threshold = 50;
	group[0].options.snapshot_trailing = 5;
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	CU_ASSERT_EQUAL(group_add(1), 0);
	CU_ASSERT_EQUAL(group_assign(1, CONSENSUS_SEAT_STANDBY), 0);
	group_fill(5);
	group_stop(1);
	snprintf(path, sizeof(path), "%s/log", group[1].directory);
	snprintf(former, sizeof(former), "%s/former", group[1].directory);
	CU_ASSERT_EQUAL_FATAL(log_files_copy(path, former), 0);
	for (i = 0; i < 10; i++)
		group_fill(30);
	CU_ASSERT_TRUE(group_await(first_has_forgotten));
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_TRUE(group[1].ledger.restores > 0);
	group_stop(1);
	leave_former_entries(1, former, is_beyond);
	/* Without the marker file, this looks like a log that lost entries. */
	CU_ASSERT_EQUAL(group_start(1), -EUCLEAN);
	snprintf(path, sizeof(path), "%s/taking", group[1].directory);
	mark = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mark);
	fclose(mark);
	/* Only a start removes the entries that are beyond the snapshot. */
	if (!is_beyond) {
		CU_ASSERT_EQUAL(consensus_inspect(group[1].directory, &report,
		    &diagnostic), 0);
		CU_ASSERT_TRUE(report.last_index > 100);
	}
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	CU_ASSERT_TRUE(group[1].ledger.state.index > 100);
	CU_ASSERT_EQUAL(access(path, F_OK), -1);
	log_files_remove(former);
	group_remove();
}

static void
interrupted_snapshot_transfer_completes(void)
{
	check_interrupted_transfer(false);
	check_interrupted_transfer(true);
}

static bool
first_has_sent_snapshot(void)
{
	return group[0].consensus->disk.messages.snapshot_index != 0;
}

/*
 * Once the leader has a newer snapshot, the engine ignores the rejections that
 * show the loss, and only a timeout makes it send another.
 */
static void
lost_snapshot_is_replaced_by_newer_one(void)
{
	struct consensus *first, *second;

	group_make();
	group[0].options.snapshot_threshold = 20;
	group[0].options.snapshot_trailing = 5;
	group_run(1);
	group_fill(60);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	first = group[0].consensus;
	second = group[1].consensus;
	/* The engine also starts over if a tick passes without a response. */
	raft_set_heartbeat_timeout(&first->raft, 1);
	/* A server drops snapshots while it takes one of its own. */
	second->raft.legacy.snapshot_taking = true;
	CU_ASSERT_EQUAL(group_add(1), 0);
	CU_ASSERT_EQUAL(group_assign(1, CONSENSUS_SEAT_STANDBY), 0);
	CU_ASSERT_TRUE(group_await(first_has_sent_snapshot));
	while (first->raft.trail.snapshot.index <=
	    first->disk.messages.snapshot_index)
		group_fill(1);
	second->raft.legacy.snapshot_taking = false;
	CU_ASSERT_EQUAL(group[1].ledger.restores, 0);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	group_remove();
}

static void
log_not_compacted_without_snapshot(void)
{
	group_make();
	group[0].ledger.snapshot_error = -EIO;
	CU_ASSERT_EQUAL_FATAL(group_start(0), 0);
	CU_ASSERT_EQUAL(group_compact(), -EIO);
	CU_ASSERT_EQUAL(status_of(0).first_index, 1);
	group[0].ledger.snapshot_error = 0;
	CU_ASSERT_EQUAL(group_compact(), 0);
	expect_no_failure();
	group_remove();
}

static bool
first_gave_up(void)
{
	return status_of(0).role != CONSENSUS_LEADER;
}

static bool
first_follows(void)
{
	return status_of(0).leader_id > 1 && status_of(0).contact_ms < 300;
}

static int ended = 1;

static void
note_end(void *context, const struct consensus_outcome *outcome)
{
	(void)context;
	ended = outcome->status;
}

static void
leader_detects_loss_of_majority(void)
{
	const uint64_t command = 1;

	group_begin(3);
	CU_ASSERT_TRUE(status_of(1).contact_ms < 300);
	CU_ASSERT_EQUAL(status_of(0).contact_ms, 0);
	group_cut_off(0);
	CU_ASSERT_EQUAL(consensus_propose(group[0].consensus, &command,
	    sizeof(command), note_end, NULL), 0);
	CU_ASSERT_TRUE(group_await(first_gave_up));
	CU_ASSERT_EQUAL(consensus_propose(group[0].consensus, &command,
	    sizeof(command), note_end, NULL), -EREMOTE);
	CU_ASSERT_TRUE(status_of(0).contact_ms >= 300);
	CU_ASSERT_TRUE(status_of(0).contact_ms < 10000);
	group_fill(5);
	CU_ASSERT_EQUAL(ended, -ECONNABORTED);
	group_mend();
	CU_ASSERT_TRUE(group_await(first_follows));
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[0].ledger.state.count, 14);
	expect_no_failure();
	group_remove();
}

static bool
third_is_short(void)
{
	struct consensus_server servers[GROUP_SERVERS];
	int leader = group_leader();

	if (leader < 0 || leader == 2)
		return false;
	(void)consensus_servers(group[leader].consensus, servers,
	    GROUP_SERVERS);
	return servers[2].lost_entries;
}

/*
 * Only the leader that received the acknowledgements detects the loss, and it
 * sends no entries.  A new leader simply replicates the missing ones.
 */
static bool
third_is_short_or_mended(void)
{
	return third_is_short() || group_is_equal();
}

/* Restore a server from an old copy, so that it loses acknowledged entries. */
static void
server_that_lost_entries_detected(void)
{
	char command[8 * SCRATCH_BYTES];

	group_begin(3);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	group_stop(2);
	snprintf(command, sizeof(command), "cp -r '%s' '%s.old'",
	    group[2].directory, group[2].directory);
	CU_ASSERT_EQUAL(system(command), 0);
	CU_ASSERT_EQUAL_FATAL(group_start(2), 0);
	group_fill(5);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_FALSE(third_is_short());
	group_stop(2);
	snprintf(command, sizeof(command), "rm -r '%s' && mv '%s.old' '%s'",
	    group[2].directory, group[2].directory, group[2].directory);
	CU_ASSERT_EQUAL(system(command), 0);
	memset(&group[2].ledger.state, 0, sizeof(group[2].ledger.state));
	CU_ASSERT_EQUAL_FATAL(group_start(2), 0);
	CU_ASSERT_TRUE(group_await(third_is_short_or_mended));
	expect_no_failure();
	group_remove();
}

static const struct suite_test tests[] = {
	{ "three servers hold the same state", three_servers_hold_same_state },
	{ "an empty server still waits after a restart",
	    empty_server_still_waits_after_restart },
	{ "invalid membership changes are rejected",
	    invalid_membership_changes_rejected },
	{ "only one membership change runs at a time",
	    only_one_membership_change_runs_at_time },
	{ "a new leader replaces a stopped one",
	    new_leader_replaces_stopped_one },
	{ "heartbeats start promptly after a transfer",
	    heartbeats_start_promptly_after_transfer },
	{ "a commit propagates without a heartbeat",
	    commit_propagates_without_heartbeat },
	{ "leadership moves to the chosen server",
	    leadership_moves_to_chosen_server },
	{ "a compacted log transfers the whole state",
	    compacted_log_transfers_whole_state },
	{ "a log stays compacted across a restart",
	    log_stays_compacted_across_restart },
	{ "an interrupted snapshot transfer completes",
	    interrupted_snapshot_transfer_completes },
	{ "a lost snapshot is replaced by a newer one",
	    lost_snapshot_is_replaced_by_newer_one },
	{ "a log is not compacted without a snapshot",
	    log_not_compacted_without_snapshot },
	{ "a leader detects loss of its majority",
	    leader_detects_loss_of_majority },
	{ "a server that lost entries is detected",
	    server_that_lost_entries_detected },
};

SUITE_MAIN("cluster of several", tests)
