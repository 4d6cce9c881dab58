/*
 * Check that the state database always matches the model, and that damaged
 * databases, snapshots and backups are rejected.
 */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rules/reply.h"
#include "store/state_sql.h"
#include "tests/unit/store/backup.h"
#include "tests/unit/store/place.h"
#include "tests/unit/suite.h"

static struct run run;
static struct state_report report;

static void
begin(uint64_t seed)
{
	place();
	place_empty();
	CU_ASSERT_EQUAL_FATAL(run_begin(&run, place_of("state"), seed), 0);
}

static void
steps(int count)
{
	while (count-- > 0)
		CU_ASSERT_EQUAL_FATAL(run_step(&run), 0);
}

static void
columns_match_row_fields(void)
{
	const struct row_kind *kind;
	sqlite3_stmt *statement;
	char sql[99];
	size_t table, i;

	begin(1);
	for (table = 0; table < ROW_TABLES; table++) {
		kind = row_kind((enum row_table)table);
		snprintf(sql, sizeof(sql), "PRAGMA table_info(%s)",
		    kind->name);
		CU_ASSERT_EQUAL_FATAL(sql_prepare(run.state->db, sql,
		    &statement), 0);
		for (i = 0; sqlite3_step(statement) == SQLITE_ROW; i++) {
			CU_ASSERT_FATAL(i < kind->count);
			CU_ASSERT_STRING_EQUAL(sqlite3_column_text(statement,
			    1), kind->fields[i].name);
			CU_ASSERT_STRING_EQUAL(sqlite3_column_text(statement,
			    2), kind->fields[i].capacity > 0 ? "TEXT" :
			    "INTEGER");
			CU_ASSERT_EQUAL(sqlite3_column_int(statement, 5) > 0,
			    i < kind->keys);
		}
		CU_ASSERT_EQUAL(i, kind->count);
		sqlite3_finalize(statement);
	}
	run_end(&run);
}

static void
loaded_state_equals_model(void)
{
	struct cluster_state *state;
	uint64_t seed;

	for (seed = 1; seed <= 120; seed++) {
		begin(seed);
		CU_ASSERT_EQUAL_FATAL(state_begin(run.state), 0);
		steps(50);
		CU_ASSERT_EQUAL_FATAL(state_end(run.state), 0);
		state = state_new();
		CU_ASSERT_EQUAL(state_load(run.state, state), 0);
		CU_ASSERT_TRUE_FATAL(state_equal(state, run.shared));
		state_drop(state);
		run_end(&run);
		CU_ASSERT_EQUAL(check_file(place_of("state"), seed), 50);
	}
}

static int
add_line(void *context, const struct row_audit *row)
{
	fprintf(context, "%lld.%lld %s %s %s %s\n", (long long)row->id,
	    (long long)row->n, row->actor, row->verb, row->object, row->hash);
	return 0;
}

static char *
audit_text(struct state *state)
{
	const struct state_audit_query all = { 0 };
	char *text = NULL;
	size_t size;
	FILE *stream = open_memstream(&text, &size);

	CU_ASSERT_EQUAL(state_audit_read(state, &all, add_line, stream), 0);
	fclose(stream);
	return text;
}

static void
the_same_log_gives_the_same_rows(void)
{
	char *one, *other;

	begin(21);
	steps(300);
	one = audit_text(run.state);
	run_end(&run);
	CU_ASSERT_EQUAL(run_begin(&run, place_of("other"), 21), 0);
	/* This time, use a batch and reopen the database halfway. */
	CU_ASSERT_EQUAL(state_begin(run.state), 0);
	steps(150);
	CU_ASSERT_EQUAL(state_end(run.state), 0);
	run_end(&run);
	CU_ASSERT_EQUAL(run_begin(&run, place_of("other"), 21), 0);
	steps(150);
	other = audit_text(run.state);
	CU_ASSERT_STRING_EQUAL(one, other);
	run_end(&run);
	free(one);
	free(other);
}

/* Dump every value in a range of tables as text.  The caller must free it. */
static char *
rows_text(enum row_table from, enum row_table to)
{
	sqlite3_stmt *statement;
	char sql[64], *text = NULL;
	size_t size, table;
	FILE *stream = open_memstream(&text, &size);
	int i;

	for (table = from; table <= to; table++) {
		snprintf(sql, sizeof(sql), "SELECT * FROM %s",
		    row_kind((enum row_table)table)->name);
		CU_ASSERT_EQUAL_FATAL(sql_prepare(run.state->db, sql,
		    &statement), 0);
		while (sqlite3_step(statement) == SQLITE_ROW)
			for (i = 0; i < sqlite3_column_count(statement); i++)
				fprintf(stream, "%s\n",
				    sqlite3_column_text(statement, i));
		sqlite3_finalize(statement);
	}
	fclose(stream);
	return text;
}

/* A rejected entry may only add an audit row and its request's result. */
static void
a_refusal_leaves_every_row_as_it_was(void)
{
	size_t refused = 0, repeated = 0;
	char *before[2], *after[2];
	int i;

	begin(22);
	for (i = 0; i < 400; i++) {
		before[0] = rows_text(ROW_TABLE_NODE, ROW_TABLE_TOKEN);
		before[1] = rows_text(ROW_TABLE_REQUEST, ROW_TABLE_AUDIT);
		steps(1);
		after[0] = rows_text(ROW_TABLE_NODE, ROW_TABLE_TOKEN);
		after[1] = rows_text(ROW_TABLE_REQUEST, ROW_TABLE_AUDIT);
		if (!reply_is_done(run.changes.result.reply)) {
			CU_ASSERT_STRING_EQUAL(before[0], after[0]);
			refused++;
		}
		if (run.changes.result.repeated) {
			CU_ASSERT_STRING_EQUAL(before[0], after[0]);
			CU_ASSERT_STRING_EQUAL(before[1], after[1]);
			repeated++;
		}
		free(before[0]);
		free(before[1]);
		free(after[0]);
		free(after[1]);
	}
	CU_ASSERT_TRUE(refused > 50 && repeated > 5);
	run_end(&run);
}

static void
unfinished_batch_leaves_no_trace(void)
{
	begin(3);
	steps(20);
	state_begin(run.state);
	steps(20);
	run_end(&run);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 3), 20);
}

static void
only_one_process_can_write(void)
{
	struct state *other;

	begin(1);
	CU_ASSERT_EQUAL(state_open(&other, place_of("state"), &report),
	    -EBUSY);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("state"),
	    NULL, NULL, &report), -EBUSY);
	run_end(&run);
}

static void
the_file_is_private(void)
{
	struct stat status;

	begin(1);
	steps(5);
	CU_ASSERT_EQUAL(stat(place_of("state"), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, 0600);
	CU_ASSERT_EQUAL(stat(place_of("state-wal"), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, 0600);
	run_end(&run);
}

static void
a_directory_may_be_a_link(void)
{
	place();
	place_empty();
	CU_ASSERT_EQUAL_FATAL(symlink(".", place_of("link")), 0);
	CU_ASSERT_EQUAL(run_begin(&run, place_of("link/state"), 1), 0);
	run_end(&run);
}

static void
a_newer_file_is_left_alone(void)
{
	struct state *state;

	begin(1);
	steps(5);
	sql_run(run.state->db, "PRAGMA user_version = 99");
	run_end(&run);
	CU_ASSERT_EQUAL(state_open(&state, place_of("state"), &report),
	    -ENOTSUP);
	CU_ASSERT_STRING_EQUAL(report.aside, "");
	CU_ASSERT_EQUAL(access(place_of("state"), F_OK), 0);
}

static void
non_database_set_aside(void)
{
	struct state *state;
	FILE *file;

	place();
	place_empty();
	file = fopen(place_of("state"), "w");
	fprintf(file, "%01000d, a file of somebody else\n", 7);
	fclose(file);
	CU_ASSERT_EQUAL(state_open(&state, place_of("state"), &report),
	    -EUCLEAN);
	CU_ASSERT_STRING_EQUAL(report.aside, place_of("state.damaged.1"));
	CU_ASSERT_TRUE(strlen(report.why) > 3);
	CU_ASSERT_EQUAL(access(report.aside, F_OK), 0);
	CU_ASSERT_NOT_EQUAL(access(place_of("state"), F_OK), 0);
	CU_ASSERT_EQUAL(state_open(&state, place_of("state"), &report), 0);
	state_close(state);
}

static void
scribble(const char *path, struct random *random)
{
	FILE *file = fopen(path, "r+");
	long size, i;

	fseek(file, 0, SEEK_END);
	size = ftell(file);
	fseek(file, (long)random_below(random, (uint64_t)size), SEEK_SET);
	for (i = 0; i < 1 + (long)random_below(random, 24); i++)
		putc((int)random_below(random, 256), file);
	fclose(file);
}

/* Corruption must be detected unless it hits unused space. */
static void
database_corruption_detected(void)
{
	struct random random = { 99 };
	struct state *state;
	int found = 0, round, error;

	begin(8);
	steps(150);
	run_end(&run);
	for (round = 0; round < 150; round++) {
		copy_file(place_of("state"), place_of("scribbled"), -1);
		scribble(place_of("scribbled"), &random);
		error = state_open(&state, place_of("scribbled"), &report);
		if (error == 0) {
			state_close(state);
			CU_ASSERT_EQUAL_FATAL(
			    check_file(place_of("scribbled"), 8), 150);
			continue;
		}
		CU_ASSERT_TRUE_FATAL(error == -EUCLEAN || error == -ENOTSUP);
		CU_ASSERT_TRUE(error == -ENOTSUP || report.why[0] != '\0');
		CU_ASSERT_PTR_NULL(strchr(report.why, '\n'));
		CU_ASSERT_PTR_NULL(strstr(report.why, "***"));
		found++;
		unlink(report.aside);
	}
	/* Much of the file is unused space in tables that are still empty. */
	CU_ASSERT_TRUE(found > 30);
}

static void
a_change_within_a_row_is_found(void)
{
	static const char *const changes[] = {
		"UPDATE node SET drain_reason = 'x', drain = 1",
		"UPDATE meta SET cluster_ms = 5, sum = zeroblob(32)",
		"DELETE FROM request WHERE entry_index < 20",
		"DROP TRIGGER meta_is_copied;"
		    "UPDATE meta SET applied_index = applied_index - 1",
		"DROP TRIGGER meta_is_copied;"
		    "UPDATE meta SET chain = zeroblob(32)",
		"DROP TRIGGER audit_is_never_updated;"
		    "UPDATE audit SET actor = 'bob' WHERE id = 7",
		"DROP TRIGGER audit_is_never_deleted;"
		    "DELETE FROM audit WHERE id > 80",
		"DROP TRIGGER audit_is_never_deleted;"
		    "DELETE FROM audit WHERE id < 9",
	};
	struct state *state;
	size_t i;

	for (i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		begin(12);
		steps(100);
		CU_ASSERT_EQUAL_FATAL(sql_run(run.state->db, changes[i]), 0);
		/* Make sure that the statement changed something. */
		CU_ASSERT_TRUE_FATAL(sqlite3_changes(run.state->db) > 0);
		run_end(&run);
		CU_ASSERT_EQUAL(state_open(&state, place_of("state"),
		    &report), -EUCLEAN);
	}
}

static void
a_torn_tail_gives_an_earlier_state(void)
{
	struct random random = { 5 };
	struct stat status;
	int64_t index;
	int round;

	begin(31);
	steps(120);
	CU_ASSERT_EQUAL_FATAL(stat(place_of("state-wal"), &status), 0);
	for (round = 0; round < 40; round++) {
		place_of("torn");
		unlink(place_of("torn-shm"));
		copy_file(place_of("state"), place_of("torn"), -1);
		copy_file(place_of("state-wal"), place_of("torn-wal"),
		    (long)random_below(&random, (uint64_t)status.st_size));
		/*
		 * If no transaction survives, the state is empty and the index
		 * is 0.
		 */
		index = check_file(place_of("torn"), 31);
		CU_ASSERT_TRUE(index >= 0 && index <= 120);
		unlink(place_of("torn"));
		unlink(place_of("torn-wal"));
	}
	run_end(&run);
}

static void
snapshot_restored(void)
{
	struct cluster_state *state = state_new();
	void *bytes;
	size_t size;

	begin(41);
	steps(200);
	CU_ASSERT_EQUAL_FATAL(state_snapshot(run.state, &bytes, &size), 0);
	run_end(&run);
	CU_ASSERT_EQUAL_FATAL(run_begin(&run, place_of("other"), 41), 0);
	steps(17);
	CU_ASSERT_EQUAL_FATAL(state_restore_snapshot(run.state, bytes, size,
	    &report), 0);
	CU_ASSERT_EQUAL(state_load(run.state, state), 0);
	CU_ASSERT_EQUAL(state_meta(state)->applied_index, 200);
	/* The restored state must accept further entries. */
	state_drop(run.shared);
	run.shared = state;
	while (run.log.index < 200)
		log_next(&run.log, &run.made);
	steps(50);
	run_end(&run);
	CU_ASSERT_EQUAL(check_file(place_of("other"), 41), 250);
	free(bytes);
}

static void
a_damaged_snapshot_changes_nothing(void)
{
	struct random random = { 12 };
	unsigned char *bytes;
	void *image;
	size_t size;
	int round, refused = 0, error;

	begin(43);
	steps(100);
	CU_ASSERT_EQUAL_FATAL(state_snapshot(run.state, &image, &size), 0);
	run_end(&run);
	CU_ASSERT_EQUAL_FATAL(run_begin(&run, place_of("other"), 43), 0);
	steps(10);
	for (round = 0; round < 40; round++) {
		bytes = malloc(size);
		memcpy(bytes, image, size);
		bytes[random_below(&random, size)] ^= 0x55;
		bytes[random_below(&random, size)] ^= 0x55;
		error = state_restore_snapshot(run.state, bytes,
		    round % 4 == 0 ? size / 2 : size, &report);
		free(bytes);
		if (error == 0)
			break;
		refused++;
	}
	CU_ASSERT_TRUE(refused > 0);
	run_end(&run);
	CU_ASSERT_EQUAL(check_file(place_of("other"), 43),
	    refused == 40 ? 10 : 100);
	free(image);
}

/*
 * A rebase must be synced at once, because the old log is set aside and can no
 * longer be replayed.
 */
static void
log_rebase_synced_at_once(void)
{
	struct cluster_state *shared = state_new();
	struct state *state;

	begin(53);
	steps(20);
	CU_ASSERT_EQUAL(state_rebase(run.state), 0);
	/* Simulate a power failure by copying the database without its WAL. */
	copy_file(place_of("state"), place_of("left"), -1);
	run_end(&run);
	CU_ASSERT_EQUAL_FATAL(state_open(&state, place_of("left"), &report),
	    0);
	CU_ASSERT_EQUAL(state_load(state, shared), 0);
	CU_ASSERT_EQUAL(state_meta(shared)->log_base, 20);
	CU_ASSERT_EQUAL(state_meta(shared)->applied_index, 20);
	state_drop(shared);
	state_close(state);
}

static void
backup_restored_without_loss(void)
{
	begin(51);
	steps(100);
	CU_ASSERT_EQUAL_FATAL(back_up(run.state, place_of("backup")), 0);
	steps(50);
	run_end(&run);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    NULL, NULL, &report), 0);
	CU_ASSERT_STRING_EQUAL(report.aside, place_of("state.replaced.1"));
	CU_ASSERT_EQUAL(check_file(place_of("state"), 51), 100);
	CU_ASSERT_EQUAL(check_file(place_of("state.replaced.1"), 51), 150);
}

static void
invalid_state_file_not_restored(void)
{
	sqlite3 *db = NULL;

	begin(55);
	steps(10);
	run_end(&run);
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(place_of("other"), &db),
	    SQLITE_OK);
	CU_ASSERT_EQUAL(sql_run(db, "CREATE TABLE t (a)"), 0);
	sqlite3_close(db);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("other"),
	    NULL, NULL, &report), -EUCLEAN);
	CU_ASSERT_STRING_EQUAL(report.why, "not a drover state database");
	CU_ASSERT_EQUAL(check_file(place_of("state"), 55), 10);
}

static int
refuse_once(void *context)
{
	int *called = context;

	/* The old state must still be in place. */
	CU_ASSERT_EQUAL(access(place_of("state"), F_OK), 0);
	return (*called)++ == 0 ? -EIO : 0;
}

static void
restore_calls_back_before_replacing_files(void)
{
	int called = 0;

	begin(53);
	steps(60);
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	steps(10);
	run_end(&run);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("none"),
	    refuse_once, &called, &report), -ENOENT);
	CU_ASSERT_EQUAL(called, 0);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    refuse_once, &called, &report), -EIO);
	CU_ASSERT_NOT_EQUAL(access(place_of("state.part"), F_OK), 0);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 53), 70);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    refuse_once, &called, &report), 0);
	CU_ASSERT_EQUAL(called, 2);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 53), 60);
}

static void
a_damaged_backup_is_not_restored(void)
{
	begin(52);
	steps(60);
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	run_end(&run);
	copy_file(place_of("backup"), place_of("cut"), 9000);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("cut"),
	    NULL, NULL, &report), -EUCLEAN);
	CU_ASSERT_TRUE(report.why[0] != '\0');
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("none"),
	    NULL, NULL, &report), -ENOENT);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 52), 60);
}

struct audit_count {
	int64_t		last;
	int		rows;
	bool		wrong;
};

static int
count_row(void *context, const struct row_audit *row)
{
	struct audit_count *count = context;

	count->wrong |= count->last != 0 && row->id > count->last;
	count->wrong |= strcmp(row->actor, "alice") != 0;
	count->last = row->id;
	count->rows++;
	return 0;
}

static void
audit_read_newest_first_and_by_actor(void)
{
	struct state_audit_query query = { .actor = "alice", .limit = 10 };
	struct audit_count count = { 0 };
	int64_t rows, bad;

	begin(61);
	steps(150);
	CU_ASSERT_EQUAL(state_audit_read(run.state, &query, count_row,
	    &count), 0);
	CU_ASSERT_EQUAL(count.rows, 10);
	CU_ASSERT_FALSE(count.wrong);
	query.before = count.last;
	query.after = count.last - 40;
	count = (struct audit_count){ 0 };
	state_audit_read(run.state, &query, count_row, &count);
	CU_ASSERT_TRUE(count.rows > 0 && count.rows <= 10);
	CU_ASSERT_TRUE(count.last > query.after && count.last < query.before);
	CU_ASSERT_EQUAL(state_audit_verify(run.state, &rows, &bad), 0);
	CU_ASSERT_TRUE(rows > 50);
	CU_ASSERT_NOT_EQUAL(sql_run(run.state->db,
	    "UPDATE audit SET actor = 'x'"), 0);
	CU_ASSERT_NOT_EQUAL(sql_run(run.state->db, "DELETE FROM audit"), 0);
	run_end(&run);
}

/* Runs in a child.  Returns 0 on success, or 77 if mounting is not allowed. */
static int
fill_small_disk(void)
{
	int error = 0, before;

	if (unshare(CLONE_NEWNS) != 0 ||
	    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("tmpfs", place(), "tmpfs", 0, "size=400k") != 0)
		return 77;
	if (run_begin(&run, place_of("state"), 71) != 0)
		return 1;
	while (error == 0)
		error = run_step(&run);
	if (error != -ENOSPC)
		return 2;
	before = (int)state_meta(run.shared)->applied_index;
	run_end(&run);
	/* With space available again, nothing is missing and writes succeed. */
	if (mount("tmpfs", place(), "tmpfs", MS_REMOUNT, "size=8m") != 0 ||
	    run_begin(&run, place_of("state"), 71) != 0)
		return 3;
	if (state_meta(run.shared)->applied_index != before ||
	    run_step(&run) != 0)
		return 4;
	run_end(&run);
	return check_file(place_of("state"), 71) == before + 1 ? 0 : 5;
}

static void
a_full_disk_loses_nothing(void)
{
	int status;
	pid_t child;

	place();
	place_empty();
	fflush(stdout);
	child = fork();
	if (child == 0)
		_exit(fill_small_disk());
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	CU_ASSERT_TRUE_FATAL(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77)
		suite_skip("cannot mount a tmpfs in a private namespace");
	else
		CU_ASSERT_EQUAL(WEXITSTATUS(status), 0);
}

static int64_t
count_rows(const char *from)
{
	char sql[200];
	int64_t count = -1;

	snprintf(sql, sizeof(sql), "SELECT count(*) FROM %s", from);
	CU_ASSERT_EQUAL(sql_number(run.state->db, sql, &count), 0);
	return count;
}

/* Store many empty entries at a later time, then reopen and verify the file. */
static void
age_log(int64_t level, int64_t entries, int64_t age_ms)
{
	struct changes empty = { .meta = *state_meta(run.shared) };

	empty.meta.feature_level = level;
	empty.meta.cluster_ms += age_ms + 1;
	CU_ASSERT_EQUAL(state_begin(run.state), 0);
	while (entries-- > 0) {
		empty.meta.applied_index++;
		CU_ASSERT_EQUAL_FATAL(state_store(run.state, &empty), 0);
	}
	CU_ASSERT_EQUAL(state_end(run.state), 0);
	state_close(run.state);
	CU_ASSERT_EQUAL_FATAL(state_open(&run.state, place_of("state"),
	    &report), 0);
}

static void
old_audit_records_expire(void)
{
	static const char operators[] = "audit WHERE actor = 'alice'";
	const int64_t many = STATE_AUDIT_ENTRIES + 1000;
	int64_t all, kept, rows, bad;

	begin(3);
	steps(600);
	all = count_rows("audit");
	kept = count_rows(operators);
	age_log(FEATURE_TEAMS, many, STATE_AUDIT_ALL_MS);
	age_log(FEATURE_MISHAPS, 1000, STATE_AUDIT_ALL_MS);
	age_log(FEATURE_MISHAPS, many,
	    -state_meta(run.shared)->cluster_ms);
	CU_ASSERT_EQUAL(count_rows("audit"), all);

	age_log(FEATURE_MISHAPS, many, STATE_AUDIT_OWN_MS);
	CU_ASSERT(count_rows("audit") < all);
	CU_ASSERT(kept > 0 && count_rows(operators) == kept);
	CU_ASSERT_NOT_EQUAL(sql_run(run.state->db, "DELETE FROM audit"), 0);

	age_log(FEATURE_MISHAPS, many, STATE_AUDIT_ALL_MS);
	CU_ASSERT_EQUAL(count_rows("(SELECT DISTINCT id FROM audit)"), 1);
	CU_ASSERT_EQUAL(count_rows("audit_gap"), 1);
	CU_ASSERT_EQUAL(sql_run(run.state->db,
	    "UPDATE audit_gap SET hash = hex(zeroblob(32))"), 0);
	CU_ASSERT_EQUAL(state_audit_verify(run.state, &rows, &bad), -EUCLEAN);
	run_end(&run);
}

static void
restore_ignores_orphaned_wal(void)
{
	begin(51);
	steps(20);
	CU_ASSERT_EQUAL_FATAL(back_up(run.state, place_of("backup")), 0);
	steps(10);
	copy_file(place_of("state-wal"), place_of("deleted-wal"), -1);
	run_end(&run);
	CU_ASSERT_EQUAL(state_restore(place_of("deleted"), place_of("backup"),
	    NULL, NULL, &report), 0);
	CU_ASSERT_EQUAL(check_file(place_of("deleted"), 51), 20);
}

static const struct suite_test tests[] = {
	{ "the columns match the row fields", columns_match_row_fields },
	{ "the loaded state equals the model", loaded_state_equals_model },
	{ "the same log gives the same rows",
	    the_same_log_gives_the_same_rows },
	{ "a refusal leaves every row as it was",
	    a_refusal_leaves_every_row_as_it_was },
	{ "an unfinished batch leaves no trace",
	    unfinished_batch_leaves_no_trace },
	{ "only one process can write", only_one_process_can_write },
	{ "the file is private", the_file_is_private },
	{ "a directory may be a link", a_directory_may_be_a_link },
	{ "a newer file is left alone", a_newer_file_is_left_alone },
	{ "a file that is not a database is set aside",
	    non_database_set_aside },
	{ "database corruption is detected", database_corruption_detected },
	{ "a change within a row is found", a_change_within_a_row_is_found },
	{ "a torn tail gives an earlier state",
	    a_torn_tail_gives_an_earlier_state },
	{ "a snapshot is restored", snapshot_restored },
	{ "a damaged snapshot changes nothing",
	    a_damaged_snapshot_changes_nothing },
	{ "a log rebase is synced at once", log_rebase_synced_at_once },
	{ "a backup is restored without loss", backup_restored_without_loss },
	{ "a restore calls back before replacing files",
	    restore_calls_back_before_replacing_files },
	{ "an invalid state file is not restored",
	    invalid_state_file_not_restored },
	{ "a damaged backup is not restored",
	    a_damaged_backup_is_not_restored },
	{ "the audit is read newest first and by actor",
	    audit_read_newest_first_and_by_actor },
	{ "a full disk loses nothing", a_full_disk_loses_nothing },
	{ "old audit records expire",
	    old_audit_records_expire },
	{ "a restore ignores an orphaned WAL", restore_ignores_orphaned_wal },
};

SUITE_MAIN("store-state", tests)
