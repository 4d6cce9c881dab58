/*
 * The history of this node's finished requests, which is the table "requests"
 * of the usage database.  Unlike the counters, it is not copied to other nodes
 * or into backups.  usage_db_add() fills it from the files of request_batch.h.
 */
#ifndef DROVER_STORE_USAGE_REQUESTS_H
#define DROVER_STORE_USAGE_REQUESTS_H

#include "store/request_list.h"
#include "store/usage_db.h"

#define USAGE_REQUESTS_MAX	10000
/* This many of the latest requests of each share are never displaced. */
#define USAGE_REQUESTS_RESERVED	1000

/* In a transaction, delete the requests that ended before a UNIX time. */
void	usage_requests_expire(struct usage_db *db, int64_t before_ns);
/*
 * Add the matching requests to a list, and trim it.  db must not be open.  On
 * error, returns false and sets db->error.
 */
bool	usage_requests_read(struct usage_db *db,
	    const struct request_query *query, struct request_list *list);

#endif
