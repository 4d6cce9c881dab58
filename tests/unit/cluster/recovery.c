/* Check disaster recovery after a majority of the servers is lost. */
#include "raft/log_directory.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/cluster/group.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

static struct consensus_text complaint;

static int
inspect(int number, struct consensus_report *report)
{
	return consensus_inspect(group[number].directory, report,
	    &complaint);
}

static int
recover(int number, struct consensus_report *report)
{
	return consensus_recover(group[number].directory,
	    group[number].options.id, group[number].address, report,
	    &complaint);
}

/*
 * Stop all of three servers, the third of which misses the last three entries.
 */
static void
lose_most(void)
{
	group_begin(3);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	group_stop(2);
	group_fill(3);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	group_stop(0);
	group_stop(1);
}

static void
best_surviving_server_found(void)
{
	struct consensus_report first, second, last;

	lose_most();
	CU_ASSERT_EQUAL_FATAL(inspect(0, &first), 0);
	CU_ASSERT_EQUAL_FATAL(inspect(1, &second), 0);
	CU_ASSERT_EQUAL_FATAL(inspect(2, &last), 0);
	CU_ASSERT_EQUAL(first.last_term, second.last_term);
	CU_ASSERT_EQUAL(first.last_index, second.last_index);
	CU_ASSERT_EQUAL(last.last_term, second.last_term);
	CU_ASSERT_EQUAL(last.last_index + 3, second.last_index);
	CU_ASSERT_EQUAL(second.first_index, 1);
	CU_ASSERT_EQUAL_FATAL(second.count, 3);
	CU_ASSERT_EQUAL(second.servers[2].id, 3);
	CU_ASSERT_STRING_EQUAL(second.servers[2].address, "n3");
	CU_ASSERT_EQUAL(second.servers[2].raft_role, CONSENSUS_SEAT_VOTER);
	group_remove();
}

static void
one_survivor_continues_alone(void)
{
	struct consensus_status status;
	struct consensus_report report;

	lose_most();
	CU_ASSERT_EQUAL_FATAL(recover(1, &report), 0);
	CU_ASSERT_EQUAL(report.count, 3);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	consensus_status(group[1].consensus, &status);
	CU_ASSERT_EQUAL(status.role, CONSENSUS_LEADER);
	CU_ASSERT_EQUAL(status.voters, 1);
	CU_ASSERT_TRUE(status.term > report.term + 100);
	CU_ASSERT_EQUAL(group[1].ledger.state.count, 12);
	group_fill(3);
	/* New servers join with empty logs and new IDs. */
	CU_ASSERT_EQUAL(group_compact(), 0);
	CU_ASSERT_EQUAL_FATAL(group_start(3), 0);
	group_seat(3);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_EQUAL(group[3].ledger.state.count, 15);
	group_remove();
}

static void
recovery_also_restores_lost_state(void)
{
	struct consensus_report report;

	lose_most();
	CU_ASSERT_EQUAL_FATAL(recover(1, &report), 0);
	memset(&group[1].ledger, 0, sizeof(group[1].ledger));
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	CU_ASSERT_EQUAL(group[1].ledger.state.count, 12);
	group_remove();
}

static bool
is_same(const char *one, const char *other)
{
	char command[256];

	snprintf(command, sizeof(command), "diff -r %s %s", one, other);
	return system(command) == 0;
}

static void
copy(const char *from, const char *to)
{
	char command[256];

	snprintf(command, sizeof(command), "cp -r %s/. %s", from, to);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

/*
 * Inspection must not modify a crashed log, although a start would close its
 * open segments.
 */
static void
inspection_does_not_modify_log(void)
{
	char crashed[SCRATCH_BYTES], before[SCRATCH_BYTES];
	struct consensus_report report;

	group_begin(1);
	scratch_make(crashed, "drover-crashed");
	scratch_make(before, "drover-before");
	copy(group[0].directory, crashed);
	copy(crashed, before);
	CU_ASSERT_EQUAL(consensus_inspect(crashed, &report, &complaint), 0);
	CU_ASSERT_EQUAL(report.last_index, 4);
	CU_ASSERT_TRUE(is_same(crashed, before));
	scratch_remove(crashed);
	scratch_remove(before);
	group_remove();
}

static void
open_or_empty_log_not_modified(void)
{
	struct consensus_report report;

	group_begin(1);
	CU_ASSERT_EQUAL(inspect(0, &report), -EBUSY);
	CU_ASSERT_EQUAL(recover(0, &report), -EBUSY);
	CU_ASSERT_EQUAL(inspect(1, &report), -ENOENT);
	CU_ASSERT_EQUAL_FATAL(group_start(1), 0);
	group_stop(1);
	CU_ASSERT_EQUAL(inspect(1, &report), 0);
	CU_ASSERT_EQUAL(report.last_index, 0);
	CU_ASSERT_EQUAL(recover(1, &report), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint.text, "no entries"));
	group_remove();
}

static void
failed_recovery_keeps_old_log(void)
{
	struct consensus_report report;
	struct log_directory log;
	char aside[PATH_MAX + 16];

	lose_most();
	CU_ASSERT_EQUAL_FATAL(log_directory_open(group[1].directory, &log,
	    &complaint), 0);
	snprintf(aside, sizeof(aside), "%s.forsaken.1", log.path);
	log_directory_close(&log);
	/* The name looks free, but no directory can be renamed to it. */
	CU_ASSERT_EQUAL(symlink("missing", aside), 0);
	CU_ASSERT_EQUAL(recover(1, &report), -ENOTDIR);
	CU_ASSERT_EQUAL_FATAL(inspect(1, &report), 0);
	CU_ASSERT_EQUAL(report.count, 3);
	group_remove();
}

static const struct suite_test tests[] = {
	{ "a failed recovery keeps the old log",
	    failed_recovery_keeps_old_log },
	{ "the best surviving server is found", best_surviving_server_found },
	{ "one survivor continues alone", one_survivor_continues_alone },
	{ "recovery also restores a lost state",
	    recovery_also_restores_lost_state },
	{ "inspection does not modify the log",
	    inspection_does_not_modify_log },
	{ "an open or empty log is not modified",
	    open_or_empty_log_not_modified },
};

SUITE_MAIN("cluster recovery", tests)
