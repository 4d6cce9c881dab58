/*
 * Collects finished requests for the history, and writes them to a file of the
 * usage spool: {"version": 1, "skipped": N, "requests": [...]}.  The other
 * files of the spool hold arrays, and versions before 0.16.0 discard an object.
 *
 * The rate is limited for each enum history_share, and so are the work and the
 * disk writes.  Requests beyond the limits are only counted, in "skipped".
 */
#ifndef DROVER_STORE_REQUEST_BATCH_H
#define DROVER_STORE_REQUEST_BATCH_H

#include "store/request_list.h"

/* The version of the files and of the stored rows.  New columns keep it. */
#define REQUEST_FORMAT		1
/* The most ordinary requests at once, and per second in the long run. */
#define REQUEST_BATCH_BURST	2000
#define REQUEST_BATCH_RATE	50

/* A zeroed struct is an empty batch. */
struct request_batch {
	struct json_writer	rows;
	int64_t			skipped;
	/* The time at which each share will be allowed a full burst again. */
	int64_t			rested_ms[HISTORY_SHARES];
	/* The content of the next file. */
	struct json_writer	sealed;
};

/*
 * Add a finished request at a monotonic time.  Routine queries are ignored, and
 * so are forwarded requests, which the forwarding node records.
 */
void	request_batch_add(struct request_batch *batch,
	    const struct drover_request_row *row, int64_t now_ms);
/*
 * Prepare the next file, unless the last one is still unwritten.  Returns false
 * if there is nothing to write.
 */
bool	request_batch_seal(struct request_batch *batch);
/*
 * Write the prepared file, if any, without syncing it.  Another thread may call
 * request_batch_add() meanwhile.  Returns 0 or a negative errno.
 */
int	request_batch_write(struct request_batch *batch, const char *directory);
void	request_batch_free(struct request_batch *batch);

#endif
