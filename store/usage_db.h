/*
 * The usage database, STATE/usage.db, holds counters for each UTC day, node,
 * key and model; see drover-usage(7).  Only one run of one core adds to a row,
 * so copies on other nodes merge by taking the maximum, any number of times
 * and in any order.  Each change gives the row a new local sequence number.
 *
 * All functions block, so they do not belong on an event loop.  A day is a
 * number of days since 1970.
 */
#ifndef DROVER_STORE_USAGE_DB_H
#define DROVER_STORE_USAGE_DB_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#define USAGE_DAYS		400
#define USAGE_REPORT_ROWS	100000
/* The table that a backup has in addition to those of the shared state. */
#define USAGE_BACKUP_TABLE	"usage_backup"

/* Set directory and node, and zero the rest, before the first transaction. */
struct usage_db {
	const char	*directory, *node;
	double		 energy_price;	/* per kWh, for reports; 0 if none */
	struct sqlite3	*handle;
	int64_t		 run, sequence, pruned_day;
	int		 status;	/* first SQLite error */
	char		 error[256];
};

/*
 * Start a transaction, opening the database if necessary.  After an error, the
 * following calls do nothing, and usage_db_commit() rolls back and returns
 * false with a message in db->error.  A damaged file is then set aside.
 */
void	usage_db_begin(struct usage_db *db, int64_t today);
bool	usage_db_commit(struct usage_db *db);
void	usage_db_close(struct usage_db *db);

/* Add the records of a router's spool file, unless that was already done. */
void	usage_db_add(struct usage_db *db, const char *file,
	    const json_t *records);
/* Forget all spool files.  Call this only if none exists. */
void	usage_db_forget_files(struct usage_db *db);
/*
 * Return {"rows", "through", "more"} with some of the rows that changed after
 * a sequence number, or NULL on error.
 */
json_t	*usage_db_changes(struct usage_db *db, int64_t after);
/*
 * Merge a peer's usage_db_changes(), which may be null.  Only a trusted peer
 * may supply rows of other nodes.  Returns the sequence number to ask for next.
 */
int64_t	usage_db_merge(struct usage_db *db, const char *peer, bool trusted,
	    const json_t *changes);
/* Return {"KEY": [tokens of the day, tokens of its month]}, or NULL. */
json_t	*usage_db_totals(struct usage_db *db, int64_t day);
/*
 * Return a JSON array of the sums from day first to day last, grouped by a
 * validated, comma-separated list of dimensions, which may be empty.  The
 * caller frees it.  On error, returns NULL and sets db->error.  Calls before
 * usage_db_close() see the same data.  db must not be the one that writes.
 */
char	*usage_db_report(struct usage_db *db, int64_t first, int64_t last,
	    const char *by);

/*
 * Add the counters to the malloc()ed SQLite image of a backup, which is
 * replaced.  db must not be open.  On error, returns false and sets db->error.
 */
bool	usage_db_export(struct usage_db *db, void **image, size_t *size);
/* Merge the counters of a backup file, if it has any.  Returns likewise. */
bool	usage_db_import(struct usage_db *db, const char *backup);

#endif
