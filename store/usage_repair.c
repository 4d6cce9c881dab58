/*
 * Detects damage to the usage database, and rebuilds it from what is still
 * readable and from a daily copy of the counters.  Any period that neither
 * covers is recorded as a gap.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <sqlite3.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/same_file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/usage_sql.h"

#define COPY		"-copy"
#define FRESH		"+new"
/* No period or sequence number of a request is larger. */
#define KEY_MAX		INT64_C(0x7fffffff)

/* The keys of a table that could not be read, from "first" to "last". */
struct usage_loss {
	bool	any;
	int64_t	first, last;
};

static const char *const suffixes[USAGE_FILES] = { "", "-wal" };

static const char *
make_path(char path[PATH_MAX], const struct usage_db *db, const char *suffix)
{
	str_setf(path, PATH_MAX, "%s/usage.db%s", db->directory, suffix);
	return path;
}

void
usage_repair_note_files(struct usage_db *db)
{
	char path[PATH_MAX];
	struct stat now;

	for (int i = 0; i < USAGE_FILES; i++)
		if (stat(make_path(path, db, suffixes[i]), &now) == 0 &&
		    (db->files[i].st_ino == 0 ||
		    is_same_file(&now, &db->files[i])))
			db->files[i] = now;
}

static void
verify_file(struct usage_db *db, const char *pragma)
{
	if (db->status != SQLITE_OK)
		return;
	/* The cache would hide what has happened to the file. */
	(void)sqlite3_db_release_memory(db->handle);
	if (usage_sql_run(db, NULL, "SELECT count(*) FROM pragma_%s(1) WHERE "
	    "%s != 'ok'", pragma, pragma) > 0)
		db->status = SQLITE_CORRUPT;
}

void
usage_db_verify(struct usage_db *db)
{
	verify_file(db, "quick_check");
}

/* Return whether the file has vanished or been emptied since it was copied. */
static bool
is_missing(const struct usage_db *db)
{
	char path[PATH_MAX];
	struct stat now;

	return (stat(make_path(path, db, ""), &now) == 0 ? now.st_size == 0 :
	    errno == ENOENT) && access(make_path(path, db, COPY), F_OK) == 0;
}

/* SQLite notices neither a deletion nor the writes of other programs. */
void
usage_repair_check_files(struct usage_db *db)
{
	bool displaced = db->handle == NULL && is_missing(db), written = false;
	const struct stat *known = db->files;
	char path[PATH_MAX];
	struct stat now;

	for (int i = 0; i < USAGE_FILES && known->st_ino != 0; i++, known++) {
		if (stat(make_path(path, db, suffixes[i]), &now) != 0)
			displaced |= errno == ENOENT;
		else if (!is_same_file(&now, known))
			displaced = true;
		else if (now.st_size != known->st_size || memcmp(&now.st_mtim,
		    &known->st_mtim, sizeof(now.st_mtim)) != 0)
			written = true;
	}
	if (written) {
		verify_file(db, "integrity_check");
		db->overwritten = usage_sql_run(db, NULL, "SELECT "
		    "max(sequence) FROM usage") < db->committed ||
		    (db->status != SQLITE_OK && db->status != SQLITE_NOMEM &&
		    db->status != SQLITE_BUSY);
	}
	if (displaced || db->overwritten)
		db->status = SQLITE_CORRUPT;
}

/* Prepare to insert the rows of "select", even with unknown columns. */
static sqlite3_stmt *
prepare_insert(struct usage_db *to, const char *table, sqlite3_stmt *select)
{
	sqlite3_str *text = sqlite3_str_new(NULL);
	int count = sqlite3_column_count(select);
	sqlite3_stmt *insert = NULL;
	char *sql;

	sqlite3_str_appendf(text, "INSERT OR IGNORE INTO %s ", table);
	for (int i = 0; i < count; i++) {
		usage_sql_add_column(to, table, sqlite3_column_name(select, i));
		sqlite3_str_appendf(text, "%c\"%w\"", i == 0 ? '(' : ',',
		    sqlite3_column_name(select, i));
	}
	for (int i = 0; i < count; i++)
		sqlite3_str_appendall(text, i == 0 ? ") VALUES (?" : ", ?");
	sqlite3_str_appendall(text, ")");
	sql = sqlite3_str_finish(text);
	if (to->status == SQLITE_OK)
		to->status = sqlite3_prepare_v2(to->handle, sql, -1, &insert,
		    NULL);
	sqlite3_free(sql);
	return insert;
}

/*
 * Copy the rows from a key upwards, or those below it downwards.  The key is
 * the first column, and *reached receives its last value.  Returns false if an
 * unreadable page ends the scan.
 */
static bool
copy_rows(struct usage_db *to, sqlite3 *from, const char *table,
    const char *key, int64_t start, bool up, int64_t *reached)
{
	char *sql = sqlite3_mprintf("SELECT * FROM %s WHERE %s %s %lld ORDER "
	    "BY 1 %s", table, key, up ? ">=" : "<", (long long)start,
	    up ? "ASC" : "DESC");
	sqlite3_stmt *select = NULL, *insert = NULL;
	int status = sqlite3_prepare_v2(from, sql, -1, &select, NULL);

	if (status == SQLITE_OK)
		insert = prepare_insert(to, table, select);
	while (insert != NULL && to->status == SQLITE_OK &&
	    (status = sqlite3_step(select)) == SQLITE_ROW) {
		for (int i = 0; i < sqlite3_column_count(select); i++)
			sqlite3_bind_value(insert, i + 1,
			    sqlite3_column_value(select, i));
		(void)sqlite3_step(insert);
		to->status = sqlite3_reset(insert);
		*reached = MIN(MAX(sqlite3_column_int64(select, 0), 0),
		    KEY_MAX);
	}
	if (status == SQLITE_NOMEM)
		to->status = status;
	(void)sqlite3_finalize(insert);
	(void)sqlite3_finalize(select);
	sqlite3_free(sql);
	return status == SQLITE_DONE;
}

/*
 * A scan cannot pass a damaged page, so skip ahead by growing steps, and read
 * back from wherever the table becomes readable again.
 */
static struct usage_loss
salvage_table(struct usage_db *to, sqlite3 *from, const char *table,
    const char *key)
{
	struct usage_loss loss = { 0 };
	int64_t start = 0, step = 1, reached = 0;
	bool done = copy_rows(to, from, table, key, 0, true, &reached);

	loss.any = !done;
	loss.first = reached;
	while (!done && start < KEY_MAX) {
		step = reached > start ? 1 : 2 * step;
		start = MAX(start, reached) + step;
		done = copy_rows(to, from, table, key, start, true, &reached);
		loss.last = start;
		(void)copy_rows(to, from, table, key, start, false, &loss.last);
	}
	return loss;
}

/* Merge the daily copy, and return the time at which it was made, or 0. */
static int64_t
merge_copy(struct usage_db *to)
{
	struct usage_db copy = { .directory = to->directory, .suffix = COPY };
	int64_t minute;

	usage_sql_open(&copy, SQLITE_OPEN_READONLY);
	minute = usage_sql_run(&copy, NULL, "PRAGMA user_version");
	if (copy.status != SQLITE_OK || !usage_sql_merge_backup(to, &copy))
		minute = 0;
	usage_db_close(&copy);
	return minute * 60;
}

/* Returns true if the daily counters have a gap. */
static bool
salvage_database(struct usage_db *to, struct usage_db *from)
{
	int64_t now_s = clock_ns(CLOCK_REALTIME) / NS_PER_S, first_s, end_s;
	struct usage_loss loss;
	bool lost = false;

	/* Without this, SQLite refuses a truncated file as a whole. */
	(void)sqlite3_db_config(from->handle, SQLITE_DBCONFIG_WRITABLE_SCHEMA,
	    1, NULL);
	for (int i = 0; i < USAGE_PERIODS; i++) {
		const struct usage_table *table = &usage_tables[i];

		loss = salvage_table(to, from->handle, table->name,
		    table->period);
		if (from->overwritten)
			loss = (struct usage_loss){ true, 0, KEY_MAX };
		if (!loss.any)
			continue;
		first_s = MAX(loss.first * table->seconds,
		    i == USAGE_DAY ? merge_copy(to) : 0);
		end_s = MIN((loss.last + 1) * table->seconds, now_s + 1);
		usage_sql_add_gap(to, (enum usage_period)i, first_s, end_s);
		lost |= i == USAGE_DAY && first_s < end_s;
	}
	(void)salvage_table(to, from->handle, "requests", "sequence");
	(void)salvage_table(to, from->handle, "files", "name");
	return lost;
}

static void
remove_database(const struct usage_db *db, const char *suffix)
{
	static const char *const endings[] = { "", "-wal", "-shm", "-journal" };
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(endings); i++) {
		str_setf(path, sizeof(path), "%s/usage.db%s%s", db->directory,
		    suffix, endings[i]);
		(void)unlink(path);
	}
}

/* Put the fresh database in place.  "aside" receives the old one's name. */
static int
install_database(struct usage_db *db, char aside[PATH_MAX])
{
	char path[PATH_MAX], fresh[PATH_MAX];
	int error = 0;

	/* A checkpoint would modify the damaged file. */
	if (db->handle != NULL)
		(void)sqlite3_db_config(db->handle,
		    SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	usage_db_close(db);
	if (access(make_path(path, db, ""), F_OK) == 0)
		error = file_set_aside_database(path, "damaged", aside);
	else
		remove_database(db, "");
	if (error == 0 && rename(make_path(fresh, db, FRESH), path) != 0)
		error = -errno;
	return error == 0 ? file_sync_name(path) : error;
}

/* The table "peers" stays empty, so that all nodes send their rows again. */
void
usage_repair_rebuild(struct usage_db *db)
{
	struct usage_db fresh = { .directory = db->directory, .node = db->node,
		.suffix = FRESH };
	char aside[PATH_MAX] = "";
	bool lost;
	int error;

	/* An open handle can still read a file that has been deleted. */
	if (db->handle == NULL)
		usage_sql_open(db, SQLITE_OPEN_READONLY);
	if (db->handle == NULL) {
		db->status = SQLITE_NOMEM;
		return;
	}
	remove_database(db, FRESH);
	usage_sql_open_for_writing(&fresh);
	lost = salvage_database(&fresh, db);
	(void)usage_sql_run(&fresh, NULL, "COMMIT; "
	    "PRAGMA wal_checkpoint(TRUNCATE)");
	usage_db_close(&fresh);
	error = fresh.status == SQLITE_OK ? install_database(db, aside) : 0;
	remove_database(db, FRESH);
	if (fresh.status != SQLITE_OK || error != 0) {
		str_fmt(db->error, sizeof(db->error), "cannot rebuild the "
		    "damaged file: %s", error != 0 ? strerror(-error) :
		    sqlite3_errstr(fresh.status));
		return;
	}
	db->rebuilt = true;
	str_fmt(db->notice, sizeof(db->notice), "usage.db was %s and has been "
	    "rebuilt; %s", aside[0] != '\0' ? "damaged" : "deleted", lost ?
	    "some counts may be lost; see droverctl usage" :
	    "no daily counts are lost");
	str_fmt(db->error, sizeof(db->error), "%s%s", aside[0] != '\0' ?
	    "the damaged file was renamed to " : "the file was deleted",
	    CLIP(aside, 200));
}

/* The rows of other nodes are left out, because those nodes have them too. */
void
usage_db_save_copy(struct usage_db *db)
{
	char fresh[PATH_MAX], path[PATH_MAX];

	remove_database(db, COPY FRESH);
	(void)usage_sql_run(db, NULL, "ATTACH %Q AS copy; CREATE TABLE copy."
	    USAGE_BACKUP_TABLE " AS SELECT * FROM usage WHERE node NOT IN "
	    "(SELECT node FROM peers); PRAGMA copy.user_version = %lld",
	    make_path(fresh, db, COPY FRESH),
	    (long long)(clock_ns(CLOCK_REALTIME) / NS_PER_S / 60));
	if (db->status != SQLITE_OK ||
	    rename(fresh, make_path(path, db, COPY)) != 0)
		remove_database(db, COPY FRESH);
	(void)sqlite3_exec(db->handle, "DETACH copy", NULL, NULL, NULL);
	db->status = SQLITE_OK;
}
