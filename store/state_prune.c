/*
 * Delete old records from the audit log.  The table audit_gap keeps the hash of
 * the last record of each deleted range, so that the remaining records can
 * still be verified.
 */
#include "lib/util.h"
#include "store/state_sql.h"

/* Each run can delete more entries than have arrived since the last one. */
#define INTERVAL_ENTRIES	64
#define BATCH_ENTRIES		128

/* The newest entry always remains, because the meta row has its hash. */
static const char select_entries[] =
	"SELECT id, max(at_ms), min(actor GLOB 'drover/*' OR "
	"actor GLOB 'policy/*') FROM audit WHERE id > ?1 AND "
	"id < min(?2, (SELECT max(id) FROM audit)) GROUP BY id ORDER BY id";

/* These delete entry ?1, and merge its gap with the adjacent ones. */
static const char *const delete_entry[] = {
	("INSERT INTO audit_gap SELECT id, hash FROM audit WHERE id = ?1 "
	    "ORDER BY n DESC LIMIT 1"),
	"DELETE FROM audit WHERE id = ?1",
	("DELETE FROM audit_gap WHERE "
	    "id > (SELECT ifnull(max(id), 0) FROM audit WHERE id < ?1) AND "
	    "id < (SELECT max(id) FROM audit_gap WHERE "
	    "id < (SELECT min(id) FROM audit WHERE id > ?1))"),
};

struct prune_batch {
	int64_t	ids[BATCH_ENTRIES];
	size_t	count;
};

/* Add the entries above an ID that have expired: all, or only drover's own. */
static int
find_expired(sqlite3 *db, const struct state_meta *meta, int64_t after,
    bool only_own, struct prune_batch *batch)
{
	int64_t before_ms = meta->cluster_ms -
	    (only_own ? STATE_AUDIT_OWN_MS : STATE_AUDIT_ALL_MS);
	sqlite3_stmt *statement = NULL;
	int error = sql_prepare(db, select_entries, &statement);
	int result = SQLITE_DONE;

	if (error != 0)
		return error;
	sqlite3_bind_int64(statement, 1, after);
	sqlite3_bind_int64(statement, 2,
	    meta->applied_index - STATE_AUDIT_ENTRIES);
	while (batch->count < BATCH_ENTRIES &&
	    (result = sqlite3_step(statement)) == SQLITE_ROW &&
	    sqlite3_column_int64(statement, 1) < before_ms)
		if (!only_own || sqlite3_column_int(statement, 2) != 0)
			batch->ids[batch->count++] =
			    sqlite3_column_int64(statement, 0);
	error = sql_error(db, result);
	sqlite3_finalize(statement);
	return error;
}

static int
run_for_batch(sqlite3 *db, const char *sql, const struct prune_batch *batch)
{
	sqlite3_stmt *statement = NULL;
	int error = sql_prepare(db, sql, &statement);
	size_t i;

	for (i = 0; error == 0 && i < batch->count; i++) {
		sqlite3_bind_int64(statement, 1, batch->ids[i]);
		error = sql_finish(db, statement);
	}
	sqlite3_finalize(statement);
	return error;
}

int
state_prune(sqlite3 *db, const struct state_meta *meta)
{
	struct prune_batch batch = { .count = 0 };
	int64_t after = 0;
	int error;
	size_t i;

	if (meta->feature_level < FEATURE_MISHAPS ||
	    meta->applied_index <= STATE_AUDIT_ENTRIES ||
	    meta->applied_index % INTERVAL_ENTRIES != 0)
		return 0;
	error = sql_number(db, "SELECT max(id) FROM audit_gap", &after);
	if (error == 0)
		error = find_expired(db, meta, 0, false, &batch);
	if (batch.count > 0)
		after = MAX(after, batch.ids[batch.count - 1]);
	if (error == 0)
		error = find_expired(db, meta, after, true, &batch);
	if (error != 0 || batch.count == 0)
		return error;
	for (i = 0; error == 0 && i < ARRAY_SIZE(delete_entry); i++)
		error = run_for_batch(db, delete_entry[i], &batch);
	return error;
}
