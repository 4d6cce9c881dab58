/* Open, migrate, load and update the state database. */
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/state_sql.h"

#define BUSY_MS		2000

/* Generated: defines schema[] from schema.sql, schema_2[] and so on. */
#include "schemas.inc"

static const char pragmas[] =
	"PRAGMA journal_mode = WAL;"
	"PRAGMA synchronous = NORMAL;"
	"PRAGMA cache_size = -512;"
	"PRAGMA foreign_keys = ON;"
	"PRAGMA cell_size_check = ON;"
	"PRAGMA trusted_schema = OFF;";

/*
 * The first transaction in a new or reset write-ahead log (WAL) syncs its
 * header.  This write changes no data, and spares the next entry that sync.
 */
#define START_WAL	"PRAGMA application_id = 0"

static int
on_commit(void *context, sqlite3 *writer, const char *name, int pages)
{
	struct state *state = context;

	(void)writer;
	(void)name;
	state->growth += pages > state->pages ? pages - state->pages : pages;
	state->pages = pages;
	return SQLITE_OK;
}

int
state_wal_growth(const struct state *state)
{
	return state->growth;
}

/*
 * An open read transaction keeps the writer from resetting the WAL.  A reset
 * would make the writer sync, and in SQLite before 3.51.3 it can corrupt the
 * database if another connection starts a checkpoint at the same time.
 */
void
state_checkpoint_begin(struct state *state)
{
	state->growth = 0;
	(void)sql_run(state->pin, "BEGIN; PRAGMA user_version");
}

void
state_checkpoint_release(struct state *state)
{
	(void)sql_run(state->pin, "ROLLBACK");
}

/*
 * Errors are ignored, because a later checkpoint retries the same pages.  The
 * size limit keeps the space that state_reserve() has allocated.
 */
void
state_checkpoint(struct state *state, bool reset)
{
	(void)sql_run(state->checkpointer, !reset ? "PRAGMA wal_checkpoint" :
	    "PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 8388608;"
	    "PRAGMA wal_checkpoint(FULL);" START_WAL);
	(void)sqlite3_db_release_memory(state->checkpointer);
}

/* Open and migrate the database. */

int
state_acquire_lock(const char *path, int *lock)
{
	char name[PATH_MAX];

	if (str_build(name, sizeof(name), "%s-lock", path) != 0)
		return -ENAMETOOLONG;
	*lock = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (*lock < 0)
		return -errno;
	if (flock(*lock, LOCK_EX | LOCK_NB) != 0)
		return errno == EWOULDBLOCK ? -EBUSY : -errno;
	return 0;
}

/* Insert the meta row of an empty model. */
static int
insert_meta(sqlite3 *db)
{
	struct state_meta meta = { .feature_level = FEATURE_BEGIN };
	sqlite3_stmt *statement = NULL;
	int error = sql_run(db, "INSERT INTO meta VALUES (1, 0, 0, 0, 0, 0, "
	    "0, 0, 0, zeroblob(32), zeroblob(32), zeroblob(32))");

	if (error == 0)
		error = sql_prepare_meta(db, &statement);
	if (error == 0)
		error = sql_write_meta(statement, &meta);
	sqlite3_finalize(statement);
	return error;
}

static int
set_version(sqlite3 *db, int64_t version)
{
	char sql[64];

	str_setf(sql, sizeof(sql), "PRAGMA user_version = %d", (int)version);
	return sql_run(db, sql);
}

/*
 * Each migration upgrades the file by one version, in its own transaction.
 * Never change a migration that has been released.
 */
static const unsigned char *const migrations[] = {
	schema, schema_2, schema_3, schema_4, schema_5, schema_6,
};

/* Run a migration and set the file's version, in one transaction. */
static int
run_migration(sqlite3 *db, const unsigned char *sql, int64_t version)
{
	int error = sql_run(db, "BEGIN IMMEDIATE");

	if (error == 0)
		error = sql_run(db, (const char *)sql);
	if (error == 0 && sql == schema)
		error = insert_meta(db);
	if (error == 0)
		error = set_version(db, version);
	if (error == 0)
		error = sql_run(db, "COMMIT");
	if (error != 0)
		sql_run(db, "ROLLBACK");
	return error;
}

/* Apply the schema changes of versions 7 and later, where they are missing. */
static int
add_compatible(sqlite3 *db, int64_t version)
{
	int64_t old = 0, columns = 0;
	int error = sql_run(db, (const char *)schema_pin);

	if (error == 0)
		error = sql_run(db, (const char *)schema_placement);
	if (error == 0)
		error = sql_run(db, (const char *)schema_bar);
	if (error == 0)
		error = sql_run(db, (const char *)schema_embedding);
	if (error == 0)
		error = sql_run(db, (const char *)schema_meta);
	if (error == 0)
		error = sql_number(db, "SELECT count(*) FROM sqlite_schema "
		    "WHERE name = 'key' AND sql LIKE '%old_hash%'", &columns);
	if (error == 0 && columns == 0)
		error = run_migration(db, schema_alias, version);
	if (error == 0)
		error = sql_number(db, "SELECT count(*) FROM sqlite_schema "
		    "WHERE name = 'node' AND "
		    "sql LIKE '%seat BETWEEN 0 AND 1)%'", &old);
	if (error == 0 && old != 0)
		error = run_migration(db, schema_seat, version);
	if (error == 0)
		error = sql_number(db, "SELECT count(*) FROM sqlite_schema "
		    "WHERE name = 'node' AND sql LIKE '%agentless%'", &columns);
	return error == 0 && columns == 0 ?
	    run_migration(db, schema_host, version) : error;
}

static int
add_missing_column(sqlite3 *db, const char *table,
    const struct row_field *field)
{
	int64_t count = 0;
	char sql[192];
	int error;

	str_setf(sql, sizeof(sql), "SELECT count(*) FROM "
	    "pragma_table_info('%s') WHERE name = '%s'", table, field->name);
	error = sql_number(db, sql, &count);
	if (error != 0 || count > 0)
		return error;
	str_setf(sql, sizeof(sql), "ALTER TABLE %s ADD COLUMN %s %s", table,
	    field->name, field->capacity > 0 ? "TEXT NOT NULL DEFAULT ''" :
	    "INTEGER NOT NULL DEFAULT 0");
	return sql_run(db, sql);
}

/* Add the typed fields of rows.def. */
static int
add_typed_columns(sqlite3 *db)
{
	const struct row_kind *kind;
	int error = sql_run(db, "BEGIN");
	size_t table, i;

	for (table = 0; table < ROW_TABLES; table++) {
		kind = row_kind((enum row_table)table);
		for (i = kind->count - kind->typed;
		    error == 0 && i < kind->count; i++)
			error = add_missing_column(db, kind->name,
			    &kind->fields[i]);
	}
	if (error == 0)
		error = sql_run(db, "COMMIT");
	if (error != 0)
		sql_run(db, "ROLLBACK");
	return error;
}

int
state_migrate(sqlite3 *db)
{
	int64_t version;
	int error = sql_number(db, "PRAGMA user_version", &version);

	if (error == 0 && (version < 0 || version > STATE_VERSION_NEWEST))
		return -ENOTSUP;
	for (; error == 0 && (size_t)version < ARRAY_SIZE(migrations);
	    version++)
		error = run_migration(db, migrations[version], version + 1);
	if (error == 0)
		error = add_compatible(db, version);
	if (error == 0)
		error = add_typed_columns(db);
	return error == 0 && version < STATE_VERSION ?
	    set_version(db, STATE_VERSION) : error;
}

static int
prepare_all(struct state *state)
{
	int error = sql_prepare(state->db, "BEGIN IMMEDIATE", &state->begin);
	size_t table;

	if (error == 0)
		error = sql_prepare(state->db, "COMMIT", &state->commit);
	if (error == 0)
		error = sql_prepare_meta(state->db, &state->meta);
	for (table = 0; error == 0 && table < ROW_TABLES; table++) {
		error = sql_prepare_put(state->db, (enum row_table)table,
		    &state->put[table]);
		if (error == 0)
			error = sql_prepare_delete(state->db,
			    (enum row_table)table, &state->delete[table]);
	}
	return error;
}

static int
open_connection(const char *path, sqlite3 **db)
{
	return sql_error(NULL, sqlite3_open_v2(path, db, SQLITE_OPEN_READWRITE |
	    SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, NULL));
}

/* Open the connections for checkpoints and snapshots. */
static int
open_background(struct state *state, const char *path)
{
	int error = open_connection(path, &state->checkpointer);

	state->second = calloc(1, sizeof(*state->second));
	if (error == 0)
		error = state->second == NULL ? -ENOMEM :
		    open_connection(path, &state->second->db);
	if (error != 0)
		return error;
	sqlite3_busy_timeout(state->second->db, BUSY_MS);
	(void)sqlite3_wal_hook(state->db, on_commit, state);
	(void)sql_run(state->db, START_WAL);
	return open_connection(path, &state->pin);
}

struct state *
state_second(struct state *state)
{
	return state->second;
}

static int
open_file(struct state *state, const char *path, struct state_report *report)
{
	/* Create the file ourselves, because SQLite would not use mode 0600. */
	int error, file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (file < 0)
		return -errno;
	close(file);
	error = open_connection(path, &state->db);
	if (error != 0)
		return error;
	sqlite3_busy_timeout(state->db, BUSY_MS);
	error = sql_run(state->db, pragmas);
	if (error == 0)
		error = state_migrate(state->db);
	if (error == 0)
		error = state_check(state->db, report->why,
		    sizeof(report->why));
	if (error == 0)
		error = prepare_all(state);
	return error == 0 ? open_background(state, path) : error;
}

static void
close_file(struct state *state)
{
	size_t table;

	/* Close the writer last, since it checkpoints the remaining pages. */
	sqlite3_close(state->checkpointer);
	sqlite3_close(state->pin);
	if (state->second != NULL)
		sqlite3_close(state->second->db);
	free(state->second);
	sqlite3_finalize(state->begin);
	sqlite3_finalize(state->commit);
	sqlite3_finalize(state->meta);
	for (table = 0; table < ROW_TABLES; table++) {
		sqlite3_finalize(state->put[table]);
		sqlite3_finalize(state->delete[table]);
	}
	sqlite3_close(state->db);
	if (state->wal >= 0)
		close(state->wal);
	*state = (struct state){ .lock = state->lock, .wal = -1 };
}

/* Close without a checkpoint, so that a corrupt file is not modified. */
static void
close_damaged(struct state *state)
{
	if (state->db != NULL)
		sqlite3_db_config(state->db,
		    SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	close_file(state);
}

int
state_open(struct state **opened, const char *path, struct state_report *report)
{
	struct state *state = calloc(1, sizeof(*state));
	int error, aside;

	memset(report, 0, sizeof(*report));
	if (state == NULL)
		return -ENOMEM;
	state->lock = state->wal = -1;
	error = state_acquire_lock(path, &state->lock);
	if (error == 0)
		error = open_file(state, path, report);
	if (error == 0) {
		*opened = state;
		return 0;
	}
	if (error == -EUCLEAN && report->why[0] == '\0')
		str_clip(report->why, sizeof(report->why),
		    state->db == NULL ? "not a drover state database" :
		    sqlite3_errmsg(state->db));
	/* SQLite may append the failing statement on further lines. */
	report->why[strcspn(report->why, "\n")] = '\0';
	close_damaged(state);
	if (error == -EUCLEAN) {
		aside = file_set_aside_database(path, "damaged", report->aside);
		error = aside == 0 ? error : aside;
	}
	state_close(state);
	return error;
}

void
state_close(struct state *state)
{
	if (state == NULL)
		return;
	close_file(state);
	if (state->lock >= 0)
		close(state->lock);
	free(state);
}

static int
load_table(sqlite3 *db, enum row_table table, struct cluster_state *state)
{
	sqlite3_stmt *statement = NULL;
	int error = sql_prepare_select(db, table, "", &statement);
	int result = SQLITE_DONE;
	void *row;

	while (error == 0 && (result = sqlite3_step(statement)) == SQLITE_ROW) {
		row = calloc(1, row_kind(table)->bytes);
		if (row == NULL) {
			error = -ENOMEM;
			break;
		}
		error = sql_read_row(statement, table, row);
		if (error == 0)
			error = state_put(state, table, row);
		else
			free(row);
	}
	if (error == 0)
		error = sql_error(db, result);
	sqlite3_finalize(statement);
	return error;
}

int
state_load_from(sqlite3 *db, struct cluster_state *state)
{
	struct state_meta meta;
	int error = sql_read_meta(db, &meta);
	size_t table;

	for (table = 0; error == 0 && table < ROW_TABLES; table++)
		if (row_kind((enum row_table)table)->in_memory)
			error = load_table(db, (enum row_table)table, state);
	if (error == 0)
		state_set_meta(state, &meta);
	return error;
}

int
state_load(struct state *state, struct cluster_state *shared)
{
	return state_load_from(state->db, shared);
}

static int
store_change(struct state *state, const struct row_change *change)
{
	sqlite3_stmt *statement = change->put ? state->put[change->table] :
	    state->delete[change->table];

	sql_bind_row(statement, change->table, change->row,
	    change->put ? SIZE_MAX : row_kind(change->table)->keys);
	return sql_finish(state->db, statement);
}

static int
store_in_transaction(struct state *state, const struct changes *changes)
{
	int error = 0;
	size_t i;

	for (i = 0; error == 0 && i < changes->count; i++) {
		error = store_change(state, &changes->list[i]);
		if (error == 0 && changes->list[i].table == ROW_TABLE_EMBEDDING)
			error = set_version(state->db, STATE_VERSION_NEWEST);
	}
	if (error == 0)
		error = state_prune(state->db, &changes->meta);
	state->last = changes->meta;
	state->has_last = true;
	return error;
}

/* Some errors roll back automatically, so check for an open transaction. */
static void
roll_back(struct state *state)
{
	if (!sqlite3_get_autocommit(state->db))
		sql_run(state->db, "ROLLBACK");
	state->in_batch = false;
}

int
state_begin(struct state *state)
{
	int error = sql_finish(state->db, state->begin);

	state->in_batch = error == 0;
	state->has_last = false;
	return error;
}

int
state_end(struct state *state)
{
	int error = state->has_last ?
	    sql_write_meta(state->meta, &state->last) : 0;

	if (error == 0)
		error = sql_finish(state->db, state->commit);
	if (error != 0)
		roll_back(state);
	state->in_batch = false;
	return error;
}

int
state_store(struct state *state, const struct changes *changes)
{
	bool alone = !state->in_batch;
	int error = alone ? state_begin(state) : 0;

	if (error == 0)
		error = store_in_transaction(state, changes);
	if (error != 0)
		roll_back(state);
	if (error != 0 || !alone)
		return error;
	error = state_end(state);
	if (state->growth >= CHECKPOINT_PAGES) {
		state->growth = 0;
		state_checkpoint(state, true);
	}
	return error;
}

/*
 * This change is not in any log and cannot be replayed, so sync it before the
 * new log starts.
 */
int
state_rebase(struct state *state)
{
	int error = sql_run(state->db, "UPDATE meta SET log_base = "
	    "applied_index, log_base_ms = cluster_ms WHERE one = 1");

	return error == 0 ? sql_run(state->db,
	    "PRAGMA wal_checkpoint(TRUNCATE)") : error;
}

int
state_applied(struct state *state, int64_t *index, int64_t *term)
{
	struct state_meta meta;
	int error = sql_read_meta(state->db, &meta);

	*index = meta.applied_index;
	*term = meta.applied_term;
	return error;
}
