/* The parts that the files of the usage database share. */
#ifndef DROVER_STORE_USAGE_SQL_H
#define DROVER_STORE_USAGE_SQL_H

#include "store/usage_db.h"

/* Lists of all counters for use in statements, each with a leading comma. */
extern const char usage_sql_names[], usage_sql_members[];

/* Open the database with the flags of sqlite3_open_v2(). */
void	usage_sql_open(struct usage_db *db, int flags);
/*
 * Run statements in the format of sqlite3_mprintf().  Returns the first value
 * of the last one as a number.  If text is not NULL, it receives a copy.
 */
int64_t	usage_sql_run(struct usage_db *db, char **text, const char *format,
	    ...);
/* Parse the text of usage_sql_run(), which may be NULL, and free it. */
json_t	*usage_sql_parse(char *text);

/* usage_requests.c: the statement that creates the table of requests. */
extern const char usage_requests_schema[];
/* Add the content of a file of request_batch.h. */
void	usage_requests_add(struct usage_db *db, const json_t *batch);

#endif
