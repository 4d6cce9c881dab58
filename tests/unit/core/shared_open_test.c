/*
 * Test opening a node whose files were damaged while it was stopped.  Either
 * every acknowledged entry is recovered and the repair is reported, or the
 * node refuses to use the state.
 */
#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "tests/unit/core/damage.h"
#include "tests/unit/store/backup.h"
#include "tests/unit/suite.h"

#define NOTES	6

static struct node node;
static char text[DAMAGE_TEXT];

static void
begin(void)
{
	node_make(&node);
	damage_fill(&node, NOTES);
}

static void
end(void)
{
	node_stop(&node);
	node_remove(&node);
}

static bool
is_complete(struct node *it)
{
	shared_watch(it->shared);
	return !node_has(it, "cluster/log.incomplete");
}

/* Assert that the repair is reported once and the log becomes complete. */
static void
expect_told(const char *what)
{
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(damage_audit(&node, "state.mended", text), 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, what));
	CU_ASSERT_STRING_EQUAL(node.shared->repairs, "");
	CU_ASSERT_FALSE(node_has(&node, "state.lost"));
	CU_ASSERT_FALSE(node_has(&node, "state.mended"));
	CU_ASSERT_FALSE(node_has(&node, "state.restored"));
	CU_ASSERT_TRUE(node_await(&node, is_complete));
}

/* Assert that a restart keeps the notes and does not repeat the report. */
static void
expect_the_same_again(int notes)
{
	node_stop(&node);
	node_start(&node);
	damage_expect_notes(&node, notes);
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(damage_audit(&node, "state.mended", text), 1);
	CU_ASSERT_FALSE(node_saw(&node, EVENT_LOG_DAMAGED));
	CU_ASSERT_FALSE(node_saw(&node, EVENT_STATE_DAMAGED));
	CU_ASSERT_EQUAL(node_note(&node, "one more", "one-more"), REPLY_OK);
}

static void
expect_refused(void)
{
	enum reply why = REPLY_OK;
	const char *detail = "";

	CU_ASSERT_EQUAL(node.shared->phase, SHARED_FAILED);
	CU_ASSERT_PTR_NULL(shared_readable(node.shared, &why, &detail));
	CU_ASSERT_EQUAL(why, REPLY_STATE_DAMAGED);
	CU_ASSERT_TRUE(detail[0] != '\0');
	CU_ASSERT_EQUAL(node_note(&node, "lost", "lost"),
	    REPLY_STATE_DAMAGED);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_UNAVAILABLE));
	CU_ASSERT_EQUAL(shared_severity(node.shared),
	    DROVER_SEVERITY_CRITICAL);
}

/* Assert that the state stays unavailable across several restarts. */
static void
expect_refused_for_good(void)
{
	int i;

	for (i = 0; i < 3; i++) {
		node_start(&node);
		expect_refused();
		node_stop(&node);
	}
}

static void
a_node_gets_an_id_once(void)
{
	char id[32];
	struct stat status;
	size_t i;

	node_make(&node);
	node_start(&node);
	CU_ASSERT_TRUE(node_is_ready(&node));
	CU_ASSERT_STRING_EQUAL(node.shared->repairs, "");
	snprintf(id, sizeof(id), "%.31s", node_line(&node, "cluster/id"));
	CU_ASSERT_EQUAL(strlen(id), 16);
	for (i = 0; id[i] != '\0'; i++)
		CU_ASSERT_TRUE(isxdigit((unsigned char)id[i]));
	CU_ASSERT_EQUAL(stat(node_file(&node, "cluster/id"), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, 0600);
	node_stop(&node);
	node_start(&node);
	CU_ASSERT_STRING_EQUAL(node_line(&node, "cluster/id"), id);
	end();
}

static void
invalid_id_counts_as_damage(void)
{
	begin();
	node_write(&node, "cluster/id", "zebra");
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_DAMAGED));
	CU_ASSERT_EQUAL(strlen(node_line(&node, "cluster/id")), 16);
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.damaged.1"));
	expect_told("invalid server id");
	expect_the_same_again(NOTES);
	end();
}

static void
corrupt_database_rebuilt_from_log(void)
{
	begin();
	damage_scribble_state(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_STATE_DAMAGED));
	CU_ASSERT_TRUE(node_has(&node, "state.db.damaged.1"));
	expect_told("state.db was damaged");
	expect_the_same_again(NOTES);
	end();
}

static void
missing_database_rebuilt_from_log(void)
{
	begin();
	damage_remove_state(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_STATE_DAMAGED));
	expect_told("state.db was missing");
	expect_the_same_again(NOTES);
	end();
}

static void
truncated_log_set_aside(void)
{
	begin();
	damage_cut_log(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_DAMAGED));
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.damaged.1"));
	expect_told("a new log starts after entry");
	expect_the_same_again(NOTES);
	end();
}

static void
flipped_bit_in_log_loses_nothing(void)
{
	begin();
	damage_flip_in_log(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_DAMAGED));
	expect_told("a new log starts after entry");
	expect_the_same_again(NOTES);
	end();
}

/* The log could restore only part of the state, which is not enough. */
static void
a_damaged_database_and_a_flipped_bit_in_the_log_is_refused(void)
{
	begin();
	damage_scribble_state(&node);
	damage_flip_in_log(&node);
	expect_refused_for_good();
	node_remove(&node);
}

static void
a_log_that_cannot_be_read_is_set_aside(void)
{
	begin();
	damage_scribble_log(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_DAMAGED));
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.damaged.1"));
	expect_told("a new log starts after entry");
	expect_the_same_again(NOTES);
	end();
}

static void
missing_log_recreated_with_new_id(void)
{
	char id[32];

	begin();
	snprintf(id, sizeof(id), "%.31s", node_line(&node, "cluster/id"));
	damage_remove_log(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_saw(&node, EVENT_LOG_DAMAGED));
	CU_ASSERT_STRING_NOT_EQUAL(node_line(&node, "cluster/id"), id);
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.incomplete"));
	expect_told("a new log starts after entry");
	expect_the_same_again(NOTES);
	end();
}

/* A recreated log must be as usable for recovery as the original. */
static void
recreated_log_can_restore_state(void)
{
	begin();
	damage_remove_log(&node);
	node_start(&node);
	expect_told("a new log");
	CU_ASSERT_EQUAL(node_note(&node, "note 7", "note-7"), REPLY_OK);
	node_stop(&node);
	damage_scribble_state(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES + 1);
	node_settle(&node, 0);
	CU_ASSERT_EQUAL(damage_audit(&node, "state.mended", text), 2);
	end();
}

static void
damage_to_both_files_requires_backup(void)
{
	struct state_report report;

	begin();
	node_start(&node);
	CU_ASSERT_EQUAL(back_up(node.shared->state,
	    node_file(&node, "backup")), 0);
	CU_ASSERT_EQUAL(node_note(&node, "note 7", "note-7"), REPLY_OK);
	node_stop(&node);
	damage_scribble_state(&node);
	damage_scribble_log(&node);
	expect_refused_for_good();
	CU_ASSERT_TRUE(node_has(&node, "state.db.damaged.1"));
	CU_ASSERT_EQUAL(state_restore(node_file(&node, "state.db"),
	    node_file(&node, "backup"), NULL, NULL, &report), 0);
	node_write(&node, "state.restored", "state.db was restored");
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	expect_told("state.db was restored");
	expect_the_same_again(NOTES);
	end();
}

/* The restore marker is not trusted unless there is a restored database. */
static void
restore_marker_without_database_ignored(void)
{
	begin();
	damage_scribble_state(&node);
	damage_scribble_log(&node);
	expect_refused_for_good();
	node_write(&node, "state.restored", "state.db was restored");
	expect_refused_for_good();
	node_remove(&node);
}

static void
a_damaged_database_and_no_log_is_refused(void)
{
	begin();
	damage_scribble_state(&node);
	damage_remove_log(&node);
	expect_refused_for_good();
	node_remove(&node);
}

static void
losing_both_database_and_log_error(void)
{
	begin();
	damage_remove_state(&node);
	damage_remove_log(&node);
	expect_refused_for_good();
	node_remove(&node);
}

/* Without the snapshot, the log holds only the entries that follow it. */
static void
damaged_snapshot_does_not_harm_valid_state(void)
{
	node_make(&node);
	node.snapshot_threshold = 4;
	damage_fill(&node, NOTES);
	damage_scribble_snapshots(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	node_stop(&node);
	damage_remove_state(&node);
	expect_refused_for_good();
	node_remove(&node);
}

/* A recreated log lacks the earlier entries until it has a snapshot. */
static void
incomplete_log_cannot_restore_state(void)
{
	begin();
	damage_remove_log(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.incomplete"));
	node_stop(&node);
	damage_scribble_state(&node);
	expect_refused_for_good();
	node_remove(&node);
}

static void
incomplete_log_not_used_as_state(void)
{
	begin();
	damage_remove_log(&node);
	node_start(&node);
	CU_ASSERT_TRUE(node_has(&node, "cluster/log.incomplete"));
	node_stop(&node);
	damage_remove_state(&node);
	expect_refused_for_good();
	node_remove(&node);
}

/* The process may exit before it can write the report to the log. */
static void
repair_reported_at_next_start(void)
{
	begin();
	damage_scribble_state(&node);
	node_start(&node);
	CU_ASSERT_TRUE(node_is_ready(&node));
	node_stop(&node);
	node_start(&node);
	damage_expect_notes(&node, NOTES);
	expect_told("state.db was damaged");
	expect_the_same_again(NOTES);
	end();
}

/* Entries reject invalid text, which would block the report forever. */
static void
repair_reported_even_with_invalid_text(void)
{
	begin();
	node_write(&node, "state.restored", "from \xff\x1b[2J backup");
	node_start(&node);
	expect_told("from ??[2J backup");
	end();
}

static void
opening_waits_for_locked_database(void)
{
	struct state_report report;
	const char *detail = "";
	enum reply why = REPLY_OK;
	struct state *other;

	begin();
	CU_ASSERT_EQUAL_FATAL(state_open(&other,
	    node_file(&node, "state.db"), &report), 0);
	node_start(&node);
	CU_ASSERT_EQUAL(node.shared->phase, SHARED_WAITING);
	CU_ASSERT_PTR_NULL(shared_readable(node.shared, &why, &detail));
	CU_ASSERT_EQUAL(why, REPLY_FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "in use by another process"));
	state_close(other);
	CU_ASSERT_TRUE(node_await(&node, node_is_ready));
	damage_expect_notes(&node, NOTES);
	CU_ASSERT_EQUAL(node.shared->repairs[0], '\0');
	end();
}

static void
a_database_of_a_newer_drover_is_left_alone(void)
{
	const char *detail = "";
	enum reply why = REPLY_OK;
	sqlite3 *db;

	begin();
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(node_file(&node, "state.db"),
	    &db), SQLITE_OK);
	CU_ASSERT_EQUAL(sqlite3_exec(db, "PRAGMA user_version = 99", NULL,
	    NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
	node_start(&node);
	CU_ASSERT_EQUAL(node.shared->phase, SHARED_FAILED);
	CU_ASSERT_PTR_NULL(shared_readable(node.shared, &why, &detail));
	CU_ASSERT_EQUAL(why, REPLY_UNKNOWN_KIND);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "newer version"));
	CU_ASSERT_FALSE(node_has(&node, "state.db.damaged.1"));
	end();
}

static void
long_reason_is_reported_once(void)
{
	char directory[256];
	size_t events;

	begin();
	node_write(&node, "cluster/id", "zebra");
	/* The log cannot be set aside without its lock. */
	(void)unlink(node_file(&node, "cluster/lock"));
	CU_ASSERT_EQUAL(mkdir(node_file(&node, "cluster/lock"), 0700), 0);
	node_start(&node);
	CU_ASSERT_EQUAL(node.shared->phase, SHARED_WAITING);
	/* The reason has the path, which these slashes lengthen. */
	memset(directory, '/', 160);
	snprintf(directory + 160, sizeof(directory) - 160, "%s",
	    node.directory);
	node.shared->directory = directory;
	shared_open(node.shared);
	events = node.event_count;
	shared_open(node.shared);
	CU_ASSERT_EQUAL(node.event_count, events);
	node.shared->directory = node.directory;
	end();
}

static const struct suite_test tests[] = {
	{ "a long reason is reported once",
	    long_reason_is_reported_once },
	{ "a node gets an id once", a_node_gets_an_id_once },
	{ "an invalid ID counts as damage", invalid_id_counts_as_damage },
	{ "a corrupt database is rebuilt from the log",
	    corrupt_database_rebuilt_from_log },
	{ "a missing database is rebuilt from the log",
	    missing_database_rebuilt_from_log },
	{ "a truncated log is set aside", truncated_log_set_aside },
	{ "a flipped bit in the log loses nothing",
	    flipped_bit_in_log_loses_nothing },
	{ "a damaged database and a flipped bit in the log is refused",
	    a_damaged_database_and_a_flipped_bit_in_the_log_is_refused },
	{ "a log that cannot be read is set aside",
	    a_log_that_cannot_be_read_is_set_aside },
	{ "a missing log is recreated with a new ID",
	    missing_log_recreated_with_new_id },
	{ "a recreated log can restore the state",
	    recreated_log_can_restore_state },
	{ "damage to both files requires a backup",
	    damage_to_both_files_requires_backup },
	{ "a restore marker without a database is ignored",
	    restore_marker_without_database_ignored },
	{ "a damaged database and no log is refused",
	    a_damaged_database_and_no_log_is_refused },
	{ "losing both database and log is an error",
	    losing_both_database_and_log_error },
	{ "a damaged snapshot does not harm a valid state",
	    damaged_snapshot_does_not_harm_valid_state },
	{ "an incomplete log cannot restore the state",
	    incomplete_log_cannot_restore_state },
	{ "an incomplete log is not used as the state",
	    incomplete_log_not_used_as_state },
	{ "a repair is reported at the next start",
	    repair_reported_at_next_start },
	{ "a repair is reported even with invalid text",
	    repair_reported_even_with_invalid_text },
	{ "opening waits for a locked database",
	    opening_waits_for_locked_database },
	{ "a database of a newer drover is left alone",
	    a_database_of_a_newer_drover_is_left_alone },
};

SUITE_MAIN("shared_open", tests)
