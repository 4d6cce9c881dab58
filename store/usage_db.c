#include "store/usage_db.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sqlite3.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"

/*
 * Clients choose model names and addresses, so these limits apply to the rows
 * of one day and run.  Failed requests may use only a quarter of them.
 */
#define MODELS_PER_KEY	200
#define ROWS_PER_DAY	4000
#define CHANGES_MAX	1000

#define IDENTITY	"day, node, run, key, keyed, model"
#define FIELD(name)	"json_extract(value, '$." #name "')"
#define NUMBER(name)	"ifnull(CAST(" FIELD(name) " AS INTEGER), 0)"
#define TEXT(name)	"ifnull(substr(" FIELD(name) ", 1, 96), '')"
#define ADD_TOKENS(sum)							\
	"BEGIN INSERT INTO totals VALUES (new.day, CASE WHEN new.keyed "\
	"THEN new.key ELSE '' END, " sum ") ON CONFLICT (day, key) DO "	\
	"UPDATE SET tokens = tokens + excluded.tokens; END;"

/* "totals" spares the check of budgets a scan of the whole month. */
static const char schema[] =
    "CREATE TABLE IF NOT EXISTS usage (day, node, run, key, keyed, "
    "model COLLATE NOCASE, sequence, PRIMARY KEY (" IDENTITY ")) WITHOUT ROWID;"
    "CREATE INDEX IF NOT EXISTS changes ON usage (sequence);"
    "CREATE TABLE IF NOT EXISTS totals (day, key, tokens, "
    "PRIMARY KEY (day, key)) WITHOUT ROWID;"
    "CREATE TABLE IF NOT EXISTS peers (node PRIMARY KEY, sequence) "
    "WITHOUT ROWID;"
    "CREATE TABLE IF NOT EXISTS files (name PRIMARY KEY) WITHOUT ROWID;"
    "CREATE TRIGGER IF NOT EXISTS added AFTER INSERT ON usage "
    ADD_TOKENS("new.prompt_tokens + new.output_tokens")
    "CREATE TRIGGER IF NOT EXISTS changed AFTER UPDATE ON usage "
    ADD_TOKENS("new.prompt_tokens + new.output_tokens - old.prompt_tokens - "
    "old.output_tokens");

/* Lists of all counters for use in statements, each with a leading comma. */
static const char names[] =
#define COUNTER(name)	", " #name
#include "store/usage_counters.def"
#undef COUNTER
    , values[] =
#define COUNTER(name)	", " NUMBER(name)
#include "store/usage_counters.def"
#undef COUNTER
    , additions[] =
#define COUNTER(name)	", " #name " = " #name " + excluded." #name
#include "store/usage_counters.def"
#undef COUNTER
    , maxima[] =
#define COUNTER(name)	", " #name " = max(" #name ", excluded." #name ")"
#include "store/usage_counters.def"
#undef COUNTER
    , increases[] =
#define COUNTER(name)	", excluded." #name " > " #name
#include "store/usage_counters.def"
#undef COUNTER
    , sums[] =
#define COUNTER(name)	", CAST(total(" #name ") AS INTEGER) AS " #name
#include "store/usage_counters.def"
#undef COUNTER
    , members[] =
#define COUNTER(name)	", '" #name "', " #name
#include "store/usage_counters.def"
#undef COUNTER
    ;

/*
 * Run statements in the format of sqlite3_mprintf().  Returns the first value
 * of the last one as a number.  If text is not NULL, it receives a copy.
 */
static int64_t
run_sql(struct usage_db *db, char **text, const char *format, ...)
{
	sqlite3_stmt *statement;
	const char *rest;
	int64_t number = 0;
	va_list arguments;
	char *sql;

	if (db->status != SQLITE_OK)
		return 0;
	va_start(arguments, format);
	rest = sql = sqlite3_vmprintf(format, arguments);
	va_end(arguments);
	db->status = sql == NULL ? SQLITE_NOMEM : SQLITE_OK;
	while (db->status == SQLITE_OK && *rest != '\0') {
		db->status = sqlite3_prepare_v2(db->handle, rest, -1,
		    &statement, &rest);
		if (db->status != SQLITE_OK)
			break;
		if (sqlite3_step(statement) == SQLITE_ROW &&
		    sqlite3_column_text(statement, 0) != NULL) {
			if (text != NULL)
				*text = strdup((const char *)
				    sqlite3_column_text(statement, 0));
			number = sqlite3_column_int64(statement, 0);
		}
		db->status = sqlite3_finalize(statement);
	}
	if (db->status != SQLITE_OK)
		str_copy(db->error, sizeof(db->error), sqlite3_errstr(
		    db->status));
	sqlite3_free(sql);
	return number;
}

static json_t *
parse_and_free(char *text)
{
	json_t *value = text == NULL ? NULL : json_loads(text, 0, NULL);

	free(text);
	return value;
}

static void
open_file(struct usage_db *db, int flags)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/usage.db", db->directory);
	db->status = sqlite3_open_v2(path, &db->handle, flags, NULL);
	str_copy(db->error, sizeof(db->error), sqlite3_errstr(db->status));
	(void)run_sql(db, NULL, "PRAGMA busy_timeout = 2000; "
	    "PRAGMA cache_size = -128");
}

static void
add_column(struct usage_db *db, const char *name)
{
	if (run_sql(db, NULL, "SELECT count(*) FROM pragma_table_info('usage') "
	    "WHERE name = %Q", name) == 0)
		(void)run_sql(db, NULL, "ALTER TABLE usage ADD COLUMN %s "
		    "NOT NULL DEFAULT 0", name);
}

static void
add_columns(struct usage_db *db)
{
#define COUNTER(name)	add_column(db, #name);
#include "store/usage_counters.def"
#undef COUNTER
}

void
usage_db_begin(struct usage_db *db, int64_t today)
{
	int64_t now_us = clock_ns(CLOCK_REALTIME) / 1000, oldest;

	if (db->handle != NULL) {
		(void)run_sql(db, NULL, "BEGIN");
	} else {
		open_file(db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
		(void)run_sql(db, NULL, "PRAGMA journal_mode = WAL; "
		    "PRAGMA synchronous = FULL; PRAGMA temp_store = MEMORY; "
		    "PRAGMA wal_autocheckpoint = 128; "
		    "PRAGMA journal_size_limit = 1048576; BEGIN; %s", schema);
		add_columns(db);
		/*
		 * If the file was lost or restored, peers have larger counters
		 * and sequence numbers than it does.  Start above them.
		 */
		db->run = db->sequence = run_sql(db, NULL, "SELECT max(%lld, "
		    "ifnull(max(sequence), 0)) FROM usage", (long long)now_us);
	}
	if (db->pruned_day == today)
		return;
	/* Count days that have data, so that a wrong clock deletes nothing. */
	oldest = run_sql(db, NULL, "SELECT DISTINCT day FROM totals WHERE day "
	    "<= %lld ORDER BY day DESC LIMIT 1 OFFSET %d", (long long)today,
	    USAGE_DAYS - 1);
	(void)run_sql(db, NULL, "DELETE FROM usage WHERE day < %lld; DELETE "
	    "FROM totals WHERE day < %lld", (long long)oldest,
	    (long long)oldest);
	db->pruned_day = today;
}

void
usage_db_close(struct usage_db *db)
{
	(void)sqlite3_close(db->handle);
	db->handle = NULL;
}

bool
usage_db_commit(struct usage_db *db)
{
	char path[PATH_MAX], aside[PATH_MAX];

	(void)run_sql(db, NULL, "COMMIT");
	if (db->status == SQLITE_OK)
		return true;
	usage_db_close(db);
	snprintf(path, sizeof(path), "%s/usage.db", db->directory);
	if ((db->status == SQLITE_CORRUPT || db->status == SQLITE_NOTADB) &&
	    file_set_aside_database(path, "damaged", aside) == 0)
		snprintf(db->error, sizeof(db->error), "the file is damaged "
		    "and was renamed to %.200s", aside);
	return false;
}

/*
 * Add the record ?1 of day ?2 to the rows of node ?3 and run ?4, with sequence
 * number ?5.  "excess" is 1 if the key has too many models, and 2 if the day
 * has too many rows.  An API key always keeps its tokens, for its budgets.
 */
#define ADD_RECORD							\
	"WITH r AS (SELECT value, " TEXT(key) " AS k, " NUMBER(keyed)	\
	" AS a, " TEXT(model) " AS m, CASE WHEN " NUMBER(errors) " < "	\
	"max(1, " NUMBER(requests) ") THEN 1 ELSE 4 END AS cost "	\
	"FROM (SELECT ?1 AS value)), "					\
	"checked AS (SELECT *, CASE "					\
	"WHEN EXISTS (SELECT 1 " OWN " AND key = k AND keyed = a AND "	\
	"model = m) THEN 0 "						\
	"WHEN cost * (SELECT count(*) " OWN ") >= %d THEN 2 "		\
	"ELSE cost * (SELECT count(*) " OWN " AND key = k) >= %d "	\
	"END AS excess FROM r) "					\
	"INSERT INTO usage (" IDENTITY ", sequence%s) SELECT ?2, ?3, "	\
	"?4, CASE WHEN excess = 2 AND NOT a THEN '(other)' ELSE k END, "\
	"a, CASE WHEN excess THEN '(other)' ELSE m END, ?5%s "		\
	"FROM checked WHERE 1 "						\
	"ON CONFLICT (" IDENTITY ") DO UPDATE SET sequence = ?5%s"
#define OWN	"FROM usage WHERE day = ?2 AND node = ?3 AND run = ?4"

void
usage_db_add(struct usage_db *db, const char *file, const json_t *records)
{
	sqlite3_stmt *add = NULL;
	json_t *record;
	char *sql;
	size_t i;

	if (run_sql(db, NULL, "INSERT OR IGNORE INTO files VALUES (%Q); "
	    "SELECT changes()", file) == 0)
		return;
	sql = sqlite3_mprintf(ADD_RECORD, ROWS_PER_DAY, MODELS_PER_KEY, names,
	    values, additions);
	db->status = sqlite3_prepare_v2(db->handle, sql, -1, &add, NULL);
	sqlite3_free(sql);
	for (i = 0; db->status == SQLITE_OK &&
	    (record = json_array_get(records, i)) != NULL; i++) {
		sqlite3_bind_text(add, 1, json_dumps(record, 0), -1, free);
		sqlite3_bind_int64(add, 2, json_integer_value(json_object_get(
		    record, "day")));
		sqlite3_bind_text(add, 3, db->node, -1, SQLITE_STATIC);
		sqlite3_bind_int64(add, 4, db->run);
		sqlite3_bind_int64(add, 5, ++db->sequence);
		(void)sqlite3_step(add);
		db->status = sqlite3_reset(add);
	}
	(void)sqlite3_finalize(add);
	str_copy(db->error, sizeof(db->error), sqlite3_errstr(db->status));
}

void
usage_db_forget_files(struct usage_db *db)
{
	(void)run_sql(db, NULL, "DELETE FROM files WHERE name IS NOT NULL");
}

json_t *
usage_db_changes(struct usage_db *db, int64_t after)
{
	char *text = NULL;

	/* A number that was never issued refers to a database that is gone. */
	if (after > db->sequence)
		after = 0;
	(void)run_sql(db, &text, "SELECT json_object('rows', json_group_array("
	    "json_object('day', day, 'node', node, 'run', run, 'key', key, "
	    "'keyed', keyed, 'model', model%s)), 'through', ifnull(max("
	    "sequence), %lld), 'more', count(*) = %d) FROM (SELECT * FROM "
	    "usage WHERE sequence > %lld ORDER BY sequence LIMIT %d)", members,
	    (long long)after, CHANGES_MAX, (long long)after, CHANGES_MAX);
	return parse_and_free(text);
}

int64_t
usage_db_merge(struct usage_db *db, const char *peer, bool trusted,
    const json_t *changes)
{
	const json_t *rows = json_object_get(changes, "rows");
	json_int_t through = json_integer_value(json_object_get(changes,
	    "through"));
	char *text = json_is_array(rows) ? json_dumps(rows, 0) : NULL;

	if (text != NULL)
		(void)run_sql(db, NULL, "INSERT INTO usage (" IDENTITY ", "
		    "sequence%s) SELECT " NUMBER(day) ", " TEXT(node) ", "
		    NUMBER(run) ", " TEXT(key) ", " NUMBER(keyed) ", "
		    TEXT(model) ", %lld + 1 + key%s FROM json_each(%Q) WHERE "
		    "CASE WHEN type = 'object' THEN %d OR " FIELD(node) " = %Q "
		    "END ON CONFLICT (" IDENTITY ") DO UPDATE SET sequence = "
		    "excluded.sequence%s WHERE max(0%s); "
		    "INSERT INTO peers VALUES (%Q, %lld) ON CONFLICT (node) DO "
		    "UPDATE SET sequence = excluded.sequence WHERE sequence != "
		    "excluded.sequence", names, (long long)db->sequence, values,
		    text, trusted, peer, maxima, increases, peer, through);
	db->sequence += (int64_t)json_array_size(rows);
	free(text);
	return run_sql(db, NULL, "SELECT sequence FROM peers WHERE node = %Q",
	    peer);
}

json_t *
usage_db_totals(struct usage_db *db, int64_t day)
{
	char *text = NULL;

	(void)run_sql(db, &text, "WITH t (today) AS (SELECT %lld) SELECT "
	    "json_group_object(key, json_array(daily, monthly)) FROM (SELECT "
	    "key, total(tokens * (day = today)) AS daily, total(tokens) AS "
	    "monthly FROM t, totals WHERE day BETWEEN today + 1 - strftime("
	    "'%%d', today * 86400, 'unixepoch') AND today GROUP BY key)",
	    (long long)day);
	return parse_and_free(text);
}

char *
usage_db_report(struct usage_db *db, int64_t first, int64_t last,
    const char *by)
{
	char labels[256] = "", *text = NULL;
	const char *at;
	int length;

	if (db->handle == NULL) {
		open_file(db, SQLITE_OPEN_READONLY);
		(void)run_sql(db, NULL, "BEGIN");
	}
	for (at = by; *at != '\0'; at += length + (at[length] == ',')) {
		length = (int)strcspn(at, ",");
		snprintf(labels + strlen(labels), sizeof(labels) -
		    strlen(labels), "'%.*s', %.*s, ", length, at, length, at);
	}
	(void)run_sql(db, &text, "SELECT CASE WHEN count(*) <= %d THEN "
	    "json_group_array(json_object(%s%s, 'ttft_ms', ttft_sum_ms / "
	    "completed, 'duration_ms', duration_sum_ms / completed, "
	    "'estimated_wh', round(nullif(energy_mj, 0) / 3.6e6, 3), "
	    "'estimated_cost', round(nullif(energy_mj * %f, 0) / 3.6e9, 4))) "
	    "END FROM "
	    "(SELECT %s%s FROM (SELECT date(day * 86400, 'unixepoch') AS day, "
	    "strftime('%%Y-%%m', day * 86400, 'unixepoch') AS month, node, "
	    "key, model%s FROM usage WHERE usage.day BETWEEN %lld AND %lld) "
	    "%s %s %s %s LIMIT %d + 1)", USAGE_REPORT_ROWS, labels, members + 1,
	    db->energy_price, *by != '\0' ? by : "0", sums, names,
	    (long long)first, (long long)last, *by != '\0' ? "GROUP BY" : "",
	    by, *by != '\0' ? "ORDER BY" : "", by, USAGE_REPORT_ROWS);
	if (text == NULL && db->status == SQLITE_OK)
		snprintf(db->error, sizeof(db->error), "the report has more "
		    "than %d rows; choose a shorter period or fewer groups",
		    USAGE_REPORT_ROWS);
	return text;
}

/* Attach a copy of an SQLite image as the schema "backup". */
static void
attach_image(struct usage_db *db, const void *image, size_t size)
{
	unsigned char *copy;

	(void)run_sql(db, NULL, "ATTACH ':memory:' AS backup");
	if (db->status != SQLITE_OK)
		return;
	copy = sqlite3_malloc64(size);
	if (copy == NULL) {
		db->status = SQLITE_NOMEM;
		return;
	}
	memcpy(copy, image, size);
	db->status = sqlite3_deserialize(db->handle, "backup", copy,
	    (sqlite3_int64)size, (sqlite3_int64)size,
	    SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_RESIZEABLE);
}

bool
usage_db_export(struct usage_db *db, void **image, size_t *size)
{
	const unsigned char *result = NULL;
	sqlite3_int64 length = 0;
	void *grown = NULL;

	open_file(db, SQLITE_OPEN_READWRITE);
	attach_image(db, *image, *size);
	/* A restore by an older release leaves the table in the state. */
	(void)run_sql(db, NULL, "DROP TABLE IF EXISTS backup."
	    USAGE_BACKUP_TABLE "; CREATE TABLE backup." USAGE_BACKUP_TABLE
	    " AS SELECT * FROM main.usage");
	if (db->status == SQLITE_OK)
		result = sqlite3_serialize(db->handle, "backup", &length,
		    SQLITE_SERIALIZE_NOCOPY);
	if (result != NULL)
		grown = realloc(*image, (size_t)length);
	if (grown != NULL) {
		*image = memcpy(grown, result, (size_t)length);
		*size = (size_t)length;
	} else {
		str_copy(db->error, sizeof(db->error), sqlite3_errstr(
		    db->status != SQLITE_OK ? db->status : SQLITE_NOMEM));
	}
	usage_db_close(db);
	return grown != NULL;
}

/*
 * Open a backup's counters as a usage database, in a temporary table that has
 * all columns of this version.  Returns false if there are none.
 */
static bool
open_backup(struct usage_db *db, const char *path)
{
	db->status = sqlite3_open_v2(path, &db->handle, SQLITE_OPEN_READONLY,
	    NULL);
	if (run_sql(db, NULL, "SELECT count(*) FROM sqlite_master WHERE "
	    "name = %Q", USAGE_BACKUP_TABLE) == 0)
		return false;
	(void)run_sql(db, NULL, "PRAGMA temp_store = MEMORY; CREATE TEMP TABLE "
	    "usage AS SELECT * FROM " USAGE_BACKUP_TABLE "; "
	    "CREATE INDEX temp.changes ON usage (sequence)");
	add_columns(db);
	db->sequence = INT64_MAX;
	return true;
}

bool
usage_db_import(struct usage_db *db, const char *backup)
{
	struct usage_db source = { 0 };
	bool more = open_backup(&source, backup), merged = true;
	int64_t after = 0;
	json_t *changes;

	while (more && merged) {
		changes = usage_db_changes(&source, after);
		more = json_get_integer(changes, "more") != 0;
		usage_db_begin(db, db->pruned_day);
		after = usage_db_merge(db, "(backup)", true, changes);
		merged = usage_db_commit(db);
		json_decref(changes);
	}
	if (source.status != SQLITE_OK)
		str_copy(db->error, sizeof(db->error),
		    sqlite3_errstr(source.status));
	usage_db_close(&source);
	usage_db_close(db);
	return merged && source.status == SQLITE_OK;
}
