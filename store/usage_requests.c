#include "store/usage_requests.h"

#include <sqlite3.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/request_batch.h"
#include "store/request_json.h"
#include "store/usage_sql.h"
#include "text/request_time.h"

/* Pruning scans the table, so it happens once for this many new rows. */
#define PRUNE_STEP	250

/*
 * There is no index, so that a transaction adds only one page to its writes.
 * A scan of the whole table takes a few milliseconds.
 */
const char usage_requests_schema[] =
    "CREATE TABLE IF NOT EXISTS requests (sequence INTEGER PRIMARY KEY, "
    "version, share, started, ended, skipped, id, object)";

static void
insert_request(struct usage_db *db, sqlite3_stmt *insert,
    const struct drover_request_row *row)
{
	struct json_writer text = { 0 };

	request_json_write(&text, row, true);
	json_writer_text(&text, "}");
	db->status = SQLITE_NOMEM;
	if (!text.failed) {
		sqlite3_bind_int(insert, 1, REQUEST_FORMAT);
		sqlite3_bind_int(insert, 2, (int)history_share_of(row));
		sqlite3_bind_int64(insert, 3, row->started);
		sqlite3_bind_int64(insert, 4, request_end_ns(row));
		sqlite3_bind_text(insert, 5, row->id, -1, SQLITE_TRANSIENT);
		sqlite3_bind_text(insert, 6, text.bytes, (int)text.length,
		    SQLITE_TRANSIENT);
		(void)sqlite3_step(insert);
		db->status = sqlite3_reset(insert);
	}
	json_writer_free(&text);
}

/* The router is not trusted, so each object is reduced to a row first. */
static void
insert_requests(struct usage_db *db, const json_t *objects)
{
	struct drover_request_row row;
	sqlite3_stmt *insert = NULL;

	if (db->status != SQLITE_OK)
		return;
	db->status = sqlite3_prepare_v2(db->handle, "INSERT INTO requests "
	    "(version, share, started, ended, skipped, id, object) "
	    "VALUES (?1, ?2, ?3, ?4, 0, ?5, ?6)", -1, &insert, NULL);
	for (size_t i = 0; db->status == SQLITE_OK &&
	    i < json_array_size(objects); i++)
		if (request_json_read(&row, json_array_get(objects, i)))
			insert_request(db, insert, &row);
	(void)sqlite3_finalize(insert);
	str_clip(db->error, sizeof(db->error), sqlite3_errstr(db->status));
}

static int64_t
get_last_sequence(struct usage_db *db)
{
	return usage_sql_run(db, NULL, "SELECT max(sequence) FROM requests");
}

static void
prune_requests(struct usage_db *db)
{
	long long excess = usage_sql_run(db, NULL, "SELECT count(*) FROM "
	    "requests") - (USAGE_REQUESTS_MAX - PRUNE_STEP);

	if (excess > 0)
		(void)usage_sql_run(db, NULL, "DELETE FROM requests WHERE "
		    "sequence IN (SELECT sequence FROM (SELECT sequence, "
		    "row_number() OVER (PARTITION BY share ORDER BY sequence "
		    "DESC) AS place FROM requests) WHERE place > %d ORDER BY "
		    "sequence LIMIT %lld)", USAGE_REQUESTS_RESERVED, excess);
}

void
usage_requests_add(struct usage_db *db, const json_t *batch)
{
	long long skipped = json_get_integer(batch, "skipped");
	int64_t previous, last;

	if (json_get_integer(batch, "version") != REQUEST_FORMAT)
		return;
	previous = get_last_sequence(db);
	insert_requests(db, json_object_get(batch, "requests"));
	last = get_last_sequence(db);
	if (skipped > 0)
		(void)usage_sql_run(db, NULL, "UPDATE requests SET skipped = "
		    "skipped + %lld WHERE sequence = %lld", skipped,
		    (long long)last);
	if (last / PRUNE_STEP != previous / PRUNE_STEP)
		prune_requests(db);
}

void
usage_requests_expire(struct usage_db *db, int64_t before_ns)
{
	(void)usage_sql_run(db, NULL, "DELETE FROM requests WHERE ended < %lld",
	    (long long)before_ns);
}

/* Returns the result of the last step. */
static int
read_rows(sqlite3_stmt *select, struct request_list *list)
{
	struct listed_request *item;
	const char *text;
	json_t *object;
	int status;

	while ((status = sqlite3_step(select)) == SQLITE_ROW) {
		text = (const char *)sqlite3_column_text(select, 0);
		object = text == NULL ? NULL : json_loads(text, 0, NULL);
		if ((item = request_list_add(list, object)) != NULL)
			item->skipped = sqlite3_column_int64(select, 1);
		json_decref(object);
	}
	return status;
}

/*
 * A request that the core saw running when its router died can be stored twice.
 * The first copy is the router's own, which has the true result.  SQLite forms
 * the newest groups first, so LIMIT rejects older ones without sorting them.
 */
#define SELECT_REQUESTS							\
	"SELECT object, skipped FROM requests WHERE sequence IN ("	\
	"SELECT min(sequence) AS first FROM requests WHERE version = "	\
	"?1 AND ended >= ?2 AND started <= ?3 AND (?4 IS NULL OR id = "	\
	"?4) GROUP BY started, id HAVING share >= ?5 "			\
	"ORDER BY started DESC, first LIMIT ?6)"

bool
usage_requests_read(struct usage_db *db, const struct request_query *query,
    struct request_list *list)
{
	sqlite3_stmt *select = NULL;

	usage_sql_open(db, SQLITE_OPEN_READONLY);
	(void)usage_sql_run(db, NULL, "PRAGMA temp_store = MEMORY");
	if (db->status == SQLITE_OK)
		db->status = sqlite3_prepare_v2(db->handle, SELECT_REQUESTS, -1,
		    &select, NULL);
	if (db->status == SQLITE_OK) {
		sqlite3_bind_int(select, 1, REQUEST_FORMAT);
		sqlite3_bind_int64(select, 2, query->since_ns);
		sqlite3_bind_int64(select, 3, query->until_ns);
		sqlite3_bind_text(select, 4, query->id, -1, SQLITE_STATIC);
		sqlite3_bind_int(select, 5, query->failed ?
		    HISTORY_SHARE_REJECTED : HISTORY_SHARE_ORDINARY);
		/* One further row shows whether there are more. */
		sqlite3_bind_int64(select, 6, (int64_t)query->limit + 1);
		db->status = read_rows(select, list);
	}
	(void)sqlite3_finalize(select);
	str_clip(db->error, sizeof(db->error), sqlite3_errstr(db->status));
	usage_db_close(db);
	request_list_trim(list, query->limit);
	return db->status == SQLITE_DONE;
}
