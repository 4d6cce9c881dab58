/*
 * The access log, STATE/access.log, has one line of JSON for each finished
 * request; see drover-access-log(7).  The main thread formats the lines, and
 * another thread writes them.  When the file grows too large it is renamed to
 * access.log.1, replacing the previous file.
 */
#ifndef DROVER_ROUTER_ACCESS_LOG_H
#define DROVER_ROUTER_ACCESS_LOG_H

#include <sys/types.h>

#include <limits.h>
#include <stddef.h>
#include <time.h>

#include <uv.h>

#include "lib/json_writer.h"
#include "process/io_thread.h"
#include "process/line_queue.h"
#include "router/engine/request_log.h"
#include "store/request_batch.h"
#include "store/usage_file.h"

struct router;

struct access_log {
	struct line_queue	queue;
	struct io_thread	writer;
	_Atomic uint64_t	store_bytes;	/* store.size */
	char			path[PATH_MAX];
	/* The main thread's fields. */
	time_t			second;		/* time of the last entry */
	char			when[24];	/* the same time, formatted */
	int64_t			polled_ms;
	/* The writer's fields. */
	int			fd;		/* -1 if it is not open */
	int			error;		/* last error logged */
};

void	access_open(struct access_log *log, const char *directory);
/* Release a file that was deleted or renamed, even if nothing is logged. */
void	access_poll(struct access_log *log, int64_t now_ms);
/* Wait briefly for the queued lines, before the process exits. */
void	access_flush(struct access_log *log);
/* Queue the entries.  They are dropped and counted if the queue is full. */
void	access_write(struct access_log *log, const struct journal_ended *ended);

/*
 * Hands the workers' usage counters and the finished requests to the core, each
 * as one JSON file per second in STATE/usage-spool.  Files outlast both
 * processes, and an old and a new router can write them side by side.  Main
 * thread only.
 */

/* Must be zeroed before first use. */
struct usage_spool {
	uv_work_t		work;
	struct json_writer	text;		/* not written yet */
	char			directory[PATH_MAX], recent[PATH_MAX];
	struct usage_file	file;
	_Atomic bool		writing; /* a thread owns the fields above */
	struct request_batch	requests;
	bool			queued;		/* the work request is in use */
	int			error;		/* last error logged */
};

/* Add finished requests to the history. */
void	usage_spool_add(struct usage_spool *spool,
	    const struct journal_ended *ended);
/* Start writing the files on a thread, if there is anything to write. */
void	usage_spool_flush(struct usage_spool *spool, struct router *router,
	    uv_loop_t *loop);
/* Write what remains, after the workers and the loop have stopped. */
void	usage_spool_finish(struct usage_spool *spool, struct router *router);

#endif
