/* Check the migration of older state databases, and the order of releases. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/file.h"
#include "lib/util.h"
#include "rules/reply.h"
#include "store/releases.h"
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
drop_typed_columns(sqlite3 *db)
{
	CU_ASSERT_EQUAL(sql_run(db, "ALTER TABLE node DROP COLUMN typed;"
	    "ALTER TABLE node DROP COLUMN absence;"
	    "ALTER TABLE node DROP COLUMN wake_address;"
	    "ALTER TABLE node DROP COLUMN silent_ms;"
	    "ALTER TABLE node DROP COLUMN silent_offset;"
	    "ALTER TABLE node DROP COLUMN silent_bytes;"), 0);
}

/* Downgrade to schema version 4, which predates multi-node clusters. */
static void
make_old(sqlite3 *db)
{
	drop_typed_columns(db);
	CU_ASSERT_EQUAL(sql_run(db, "DROP TABLE key; DROP TABLE bar;"
	    "DROP TABLE cluster; DROP TABLE pin; DROP TABLE placement;"
	    "DROP TABLE invitation; ALTER TABLE node DROP COLUMN number;"
	    "ALTER TABLE node DROP COLUMN server;"
	    "ALTER TABLE node DROP COLUMN zone;"
	    "ALTER TABLE node DROP COLUMN seat;"
	    "ALTER TABLE node DROP COLUMN agentless;"
	    "ALTER TABLE node DROP COLUMN intermittent;"
	    "PRAGMA user_version = 4"), 0);
}

/* Downgrade to schema version 1, which predates faults and predictions. */
static void
make_older(const char *path)
{
	sqlite3 *db = NULL;

	CU_ASSERT_EQUAL_FATAL(sqlite3_open(path, &db), SQLITE_OK);
	make_old(db);
	CU_ASSERT_EQUAL(sql_run(db, "DROP TABLE fault;"
	    "DROP TABLE prediction; DROP TABLE accuracy; DROP TABLE plan;"
	    "DROP TABLE step; DROP TABLE approval; DROP TABLE lock;"
	    "DROP TABLE pace; DROP TABLE flap; DROP TABLE arm;"
	    "DROP TABLE curb"), 0);
	CU_ASSERT_EQUAL(sql_run(db, "PRAGMA user_version = 1"), 0);
	sqlite3_close(db);
}

static void
older_state_migrated_from_any_source(void)
{
	/*
	 * Start empty, because version 1 has no faults, predictions or plans.
	 */
	begin(54);
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	run_end(&run);
	make_older(place_of("backup"));
	make_older(place_of("state"));
	CU_ASSERT_EQUAL(check_file(place_of("state"), 54), 0);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    NULL, NULL, &report), 0);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 54), 0);
}

static void
apply_entry(struct entry *entry)
{
	make_entry(entry, &run.made);
	CU_ASSERT_EQUAL(rules_apply(run.shared, ++run.log.index, 1,
	    &run.made.entry, &run.changes), 0);
	CU_ASSERT_EQUAL(state_store(run.state, &run.changes), 0);
	CU_ASSERT_EQUAL(rules_commit(run.shared, &run.changes), 0);
}

static void
register_node(const char *name)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_NODE_REGISTER, name);
	as_system(&entry);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.1");
	entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_VOTER);
	apply_entry(&entry);
}

/* Node rows gain columns in the migration, but the checksum must not change. */
static void
migration_preserves_checksum_of_nodes(void)
{
	struct cluster_state *shared = state_new();
	struct state *state;
	sqlite3 *db = NULL;

	begin(55);
	register_node("n1");
	register_node("n2");
	state_close(run.state);
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(place_of("state"), &db),
	    SQLITE_OK);
	make_old(db);
	sqlite3_close(db);
	CU_ASSERT_EQUAL_FATAL(state_open(&state, place_of("state"), &report),
	    0);
	CU_ASSERT_EQUAL(state_load(state, shared), 0);
	CU_ASSERT_TRUE(state_equal(shared, run.shared));
	run.state = state;
	run_end(&run);
	state_drop(shared);
}

static int64_t
version_of_state(void)
{
	int64_t version = -1;

	CU_ASSERT_EQUAL(sql_number(run.state->db, "PRAGMA user_version",
	    &version), 0);
	return version;
}

static void
raise_level(int64_t level)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_FEATURE_LEVEL,
	    level == FEATURE_NEWEST ? "newest" : "level");
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_LEVEL, level);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", level);
	apply_entry(&entry);
}

static void
reopen_and_compare(void)
{
	struct cluster_state *state = state_new();

	state_close(run.state);
	CU_ASSERT_EQUAL_FATAL(state_open(&run.state, place_of("state"),
	    &report), 0);
	CU_ASSERT_EQUAL(state_load(run.state, state), 0);
	CU_ASSERT_TRUE(state_equal(state, run.shared));
	state_drop(state);
}

/* Release 0.1.0 had none of these tables and columns. */
static void
version_6_gains_the_later_tables(void)
{
	struct entry key;
	char hash[65] = "";

	begin(55);
	raise_level(FEATURE_MISHAPS);
	begin_entry(&key, ENTRY_KEY_PUT, "key");
	entry_add_target(&key, "shop");
	entry_add_text(&key, ARGUMENT_HASH, memset(hash, 'a', 64));
	apply_entry(&key);
	drop_typed_columns(run.state->db);
	CU_ASSERT_EQUAL(sql_run(run.state->db, "DROP TABLE alias;"
	    "DROP TABLE pin; DROP TABLE placement; DROP TABLE bar;"
	    "ALTER TABLE node DROP COLUMN agentless;"
	    "ALTER TABLE node DROP COLUMN intermittent;"
	    "ALTER TABLE key DROP COLUMN tokens_per_day;"
	    "ALTER TABLE key DROP COLUMN tokens_per_month;"
	    "ALTER TABLE key DROP COLUMN hosted;"
	    "ALTER TABLE key DROP COLUMN old_hash;"
	    "ALTER TABLE key DROP COLUMN old_expires_ms;"
	    "PRAGMA user_version = 6"), 0);
	reopen_and_compare();
	CU_ASSERT_PTR_NOT_NULL(state_key(run.shared, "shop"));
	CU_ASSERT_EQUAL(version_of_state(), STATE_VERSION);
	run_end(&run);
}

/* Check the format of a snapshot, and that installing it changes nothing. */
static void
check_snapshot(int64_t expected_format)
{
	struct cluster_state *state;
	int64_t format;
	size_t size;
	void *bytes;

	CU_ASSERT_EQUAL(version_of_state(), STATE_VERSION);
	CU_ASSERT_EQUAL_FATAL(state_snapshot(run.state, &bytes, &size), 0);
	CU_ASSERT_EQUAL(state_restore_snapshot(run.state, bytes, size,
	    &report), 0);
	CU_ASSERT_EQUAL(version_of_state(), STATE_VERSION);
	reopen_and_compare();
	free(bytes);

	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	CU_ASSERT_EQUAL(state_peek(place_of("backup"), &state, &format), 0);
	CU_ASSERT_EQUAL(format, expected_format);
	state_drop(state);
}

/* A member with RELEASE_PREVIOUS refuses any later format. */
static void
snapshot_suits_the_feature_level(void)
{
	begin(55);
	register_node("n1");
	raise_level(FEATURE_PREVIOUS);
	check_snapshot(13);
	raise_level(FEATURE_NEWEST);
	check_snapshot(STATE_VERSION);
	run_end(&run);
}

/* Return the columns, indexes and triggers of a file after its migration. */
static char *
describe_migrated(const char *dump)
{
	static char sql[65536];
	sqlite3_stmt *statement;
	sqlite3 *db;
	char *text;

	CU_ASSERT_EQUAL_FATAL(sqlite3_open(":memory:", &db), SQLITE_OK);
	if (dump != NULL) {
		CU_ASSERT_FATAL(file_read_text(dump, 0, sql, sizeof(sql)) > 0);
		CU_ASSERT_EQUAL(sql_run(db, sql), 0);
	}
	CU_ASSERT_EQUAL(state_migrate(db), 0);
	CU_ASSERT_EQUAL_FATAL(sql_prepare(db, "SELECT group_concat(line) FROM "
	    "(SELECT printf('%s %s %s %d %s', s.name, c.name, c.type, "
	    "c.\"notnull\", c.dflt_value) AS line FROM sqlite_schema s LEFT "
	    "JOIN pragma_table_info(s.name) c ORDER BY s.name, c.cid)",
	    &statement), 0);
	CU_ASSERT_EQUAL_FATAL(sqlite3_step(statement), SQLITE_ROW);
	text = strdup((const char *)sqlite3_column_text(statement, 0));
	sqlite3_finalize(statement);
	sqlite3_close(db);
	return text;
}

static void
old_and_new_files_have_one_schema(void)
{
	char *created = describe_migrated(NULL);
	char *from_11 = describe_migrated(FORMAT_11);
	char *from_12 = describe_migrated(FORMAT_12);

	CU_ASSERT_STRING_EQUAL(from_11, created);
	CU_ASSERT_STRING_EQUAL(from_12, created);
	free(created);
	free(from_11);
	free(from_12);
}

/* Restore the earlier constraint, which allowed only seat values 0 and 1. */
static void
make_seats_old(void)
{
	sqlite3 *db = NULL;

	CU_ASSERT_EQUAL_FATAL(sqlite3_open(place_of("state"), &db),
	    SQLITE_OK);
	drop_typed_columns(db);
	CU_ASSERT_EQUAL(sql_run(db, "ALTER TABLE node DROP COLUMN agentless;"
	    "ALTER TABLE node DROP COLUMN intermittent;"
	    "PRAGMA writable_schema = ON; "
	    "UPDATE sqlite_schema SET sql = replace(sql, "
	    "'seat BETWEEN 0 AND 2', 'seat BETWEEN 0 AND 1');"
	    "PRAGMA user_version = 6"), 0);
	sqlite3_close(db);
}

static void
migrated_node_can_be_designated_member(void)
{
	struct cluster_state *state = state_new();
	struct entry entry;

	begin(55);
	register_node("n1");
	state_close(run.state);
	make_seats_old();
	CU_ASSERT_EQUAL_FATAL(state_open(&run.state, place_of("state"),
	    &report), 0);
	raise_level(FEATURE_MISHAPS);
	begin_entry(&entry, ENTRY_NODE_SEAT, "seat");
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_SEAT, SEAT_MEMBER);
	apply_entry(&entry);
	CU_ASSERT_EQUAL(run.changes.result.reply, REPLY_OK);
	CU_ASSERT_EQUAL(state_load(run.state, state), 0);
	CU_ASSERT_EQUAL(state_node(state, "n1")->seat, SEAT_MEMBER);
	run_end(&run);
	state_drop(state);
}

static void
releases_compare_by_number(void)
{
	CU_ASSERT_EQUAL(release_compare("0.10.1", "0.10.1-2"), 0);
	CU_ASSERT_TRUE(release_compare("0.9.9", "0.10.0") < 0);
	CU_ASSERT_TRUE(release_compare("0.10.1", "0.10.0") > 0);
	CU_ASSERT_TRUE(release_compare("1.0.0", "0.10.1") > 0);
	CU_ASSERT_TRUE(release_is_valid("0.7.1"));
	CU_ASSERT_FALSE(release_is_valid("0.7"));
	CU_ASSERT_TRUE(release_is_too_old("0.9.0"));
	CU_ASSERT_FALSE(release_is_too_old(RELEASE_PREVIOUS "-1"));
	/* A host without droverd has no version. */
	CU_ASSERT_FALSE(release_is_too_old(""));
}

static int
return_context(void *context)
{
	return *(int *)context;
}

static void
callback_can_cancel_restore(void)
{
	int result = -ECANCELED;

	begin(55);
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	CU_ASSERT_EQUAL(run_step(&run), 0);
	run_end(&run);
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    return_context, &result, &report), -ECANCELED);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 55), 1);
	result = 0;
	CU_ASSERT_EQUAL(state_restore(place_of("state"), place_of("backup"),
	    return_context, &result, &report), 0);
	CU_ASSERT_EQUAL(check_file(place_of("state"), 55), 0);
}

static void
expect_peek_error(const char *name, int error, int64_t expected_format)
{
	struct cluster_state *state = run.shared;
	int64_t format = -1;

	CU_ASSERT_EQUAL(state_peek(place_of(name), &state, &format), error);
	CU_ASSERT_PTR_NULL(state);
	CU_ASSERT_EQUAL(format, expected_format);
}

static void
peek_reads_a_file_without_changing_it(void)
{
	struct cluster_state *state;
	sqlite3 *db = NULL;
	int64_t format;

	begin(71);
	register_node("n1");
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(place_of("backup"), &db), SQLITE_OK);
	make_old(db);
	CU_ASSERT_EQUAL_FATAL(state_peek(place_of("backup"), &state, &format),
	    0);
	CU_ASSERT_EQUAL(format, 4);
	CU_ASSERT_TRUE(state_equal(state, run.shared));
	state_drop(state);
	CU_ASSERT_EQUAL(sql_number(db, "PRAGMA user_version", &format), 0);
	CU_ASSERT_EQUAL(format, 4);

	CU_ASSERT_EQUAL_FATAL(state_peek(place_of("state"), &state, &format),
	    0);
	CU_ASSERT_EQUAL(format, STATE_VERSION);
	CU_ASSERT_TRUE(state_equal(state, run.shared));
	state_drop(state);

	CU_ASSERT_EQUAL(sql_run(db, "PRAGMA user_version = 99"), 0);
	sqlite3_close(db);
	expect_peek_error("backup", -ENOTSUP, 99);
	expect_peek_error("missing", -ENOENT, 0);
	run_end(&run);
}

static void
log_base_is_known_after_the_first_entry(void)
{
	int64_t base = -1;

	begin(72);
	run_end(&run);
	CU_ASSERT_EQUAL(state_log_base(place_of("missing"), &base), -ENOENT);
	CU_ASSERT_EQUAL(base, 0);
	CU_ASSERT_EQUAL(state_log_base(place_of("state"), &base), -ENODATA);
	CU_ASSERT_EQUAL_FATAL(run_begin(&run, place_of("state"), 72), 0);
	register_node("n1");
	register_node("n2");
	CU_ASSERT_EQUAL(back_up(run.state, place_of("backup")), 0);
	CU_ASSERT_EQUAL(state_rebase(run.state), 0);
	run_end(&run);
	CU_ASSERT_EQUAL(state_log_base(place_of("state"), &base), 0);
	CU_ASSERT_EQUAL(base, 2);
	CU_ASSERT_EQUAL(state_log_base(place_of("backup"), &base), 0);
	CU_ASSERT_EQUAL(base, 0);
}

static const struct suite_test tests[] = {
	{ "an older state is migrated from any source",
	    older_state_migrated_from_any_source },
	{ "migration preserves the checksum of nodes",
	    migration_preserves_checksum_of_nodes },
	{ "version 6 gains the later tables",
	    version_6_gains_the_later_tables },
	{ "a snapshot suits the feature level",
	    snapshot_suits_the_feature_level },
	{ "old and new files have one schema",
	    old_and_new_files_have_one_schema },
	{ "a migrated node can be designated a member",
	    migrated_node_can_be_designated_member },
	{ "releases compare by number", releases_compare_by_number },
	{ "a callback can cancel a restore", callback_can_cancel_restore },
	{ "a peek reads a file without changing it",
	    peek_reads_a_file_without_changing_it },
	{ "the log base is known after the first entry",
	    log_base_is_known_after_the_first_entry },
};

SUITE_MAIN("store-versions", tests)
