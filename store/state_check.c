/*
 * Verify the state file.  SQLite's integrity check covers the page structure
 * but misses most changes within a row, so we also verify the row checksum and
 * the audit hash chain.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "store/state_sql.h"

/* Store a one-line reason, skipping SQLite's banner, and return -EUCLEAN. */
static int
report_corruption(char *why, size_t size, const char *what)
{
	static const char head[] = "*** in database main ***\n";

	if (strncmp(what, head, sizeof(head) - 1) == 0)
		what += sizeof(head) - 1;
	str_copy(why, size, what);
	why[strcspn(why, "\n")] = '\0';
	return -EUCLEAN;
}

/* Run SQLite's integrity check.  Its first row is "ok" or the problem. */
static int
check_pages(sqlite3 *db, char *why, size_t size)
{
	sqlite3_stmt *statement = NULL;
	int error = sql_prepare(db, "PRAGMA integrity_check(1)", &statement);
	const char *text;
	int result;

	if (error == 0) {
		result = sqlite3_step(statement);
		error = sql_error(db, result);
		text = error == 0 && result == SQLITE_ROW ?
		    (const char *)sqlite3_column_text(statement, 0) : NULL;
		if (error == 0 && (text == NULL || strcmp(text, "ok") != 0))
			error = report_corruption(why, size, text == NULL ?
			    "integrity check returned no result" : text);
	}
	sqlite3_finalize(statement);
	return error;
}

/* Report corruption if the query counts any rows. */
static int
check_none(sqlite3 *db, const char *sql, const char *what, char *why,
    size_t size)
{
	int64_t count;
	int error = sql_number(db, sql, &count);

	return error == 0 && count > 0 ? report_corruption(why, size, what) :
	    error;
}

static int
check_rows(sqlite3 *db, char *why, size_t size)
{
	struct cluster_state *model = model_new();
	uint64_t sum[4];
	int error = model == NULL ? -ENOMEM : state_load_from(db, model);

	if (error == 0)
		error = model_sum(model, sum);
	if (error == 0 && memcmp(sum, model_meta(model)->sum, sizeof(sum)) != 0)
		error = report_corruption(why, size, "row checksum mismatch");
	model_free(model);
	return error;
}

static int
check_audit(sqlite3 *db, char *why, size_t size)
{
	int64_t rows, bad = 0;
	int error = state_verify_audit_of(db, &rows, &bad);

	if (error == -EUCLEAN)
		snprintf(why, size, "audit hash chain is broken at entry %lld",
		    (long long)bad);
	return error;
}

int
state_check_version(sqlite3 *db, char *why, size_t size)
{
	int64_t version = 0;
	int error = sql_number(db, "PRAGMA user_version", &version);

	if (error == 0 && version < 1)
		return report_corruption(why, size,
		    "not a drover state database");
	if (error == -EUCLEAN)
		return report_corruption(why, size, sqlite3_errmsg(db));
	return error == 0 && version > STATE_VERSION_NEWEST ? -ENOTSUP : error;
}

int
state_check(sqlite3 *db, char *why, size_t size)
{
	int64_t version;
	int error = sql_number(db, "PRAGMA user_version", &version);

	why[0] = '\0';
	if (error == 0 && (version < STATE_VERSION ||
	    version > STATE_VERSION_NEWEST))
		return version > STATE_VERSION ? -ENOTSUP :
		    report_corruption(why, size, "not a drover state database");
	if (error == 0)
		error = check_pages(db, why, size);
	if (error == 0)
		error = check_none(db,
		    "SELECT count(*) FROM pragma_foreign_key_check",
		    "a token refers to a missing account", why, size);
	if (error == 0)
		error = check_none(db, "SELECT count(*) FROM "
		    "(SELECT * FROM meta EXCEPT SELECT * FROM meta_copy)",
		    "metadata row does not match its copy", why, size);
	if (error == 0)
		error = check_rows(db, why, size);
	if (error == 0)
		error = check_audit(db, why, size);
	if (error == -EUCLEAN && why[0] == '\0')
		str_copy(why, size, sqlite3_errmsg(db));
	return error;
}
