/*
 * Background checkpoints.  Copying the write-ahead log (WAL) into the database
 * takes two fdatasync() calls, so a thread does it while the writer continues.
 *
 * SQLite resets the WAL only when a transaction finds it fully checkpointed,
 * which never happens if the writer is always ahead of the thread.  From
 * CHECKPOINT_PAGES_MANY pages, the writer therefore checkpoints the remainder
 * itself, and at CHECKPOINT_PAGES_MAX it waits for the thread.  That bounds
 * the WAL to CHECKPOINT_PAGES_MAX pages plus one transaction, unless a reader
 * blocks the reset.
 */
#ifndef DROVER_STORE_STATE_CHECKPOINT_H
#define DROVER_STORE_STATE_CHECKPOINT_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include <sqlite3.h>

/* Start a checkpoint thread once this many new pages are in the WAL. */
#define CHECKPOINT_PAGES	400
#define CHECKPOINT_PAGES_MANY	800
#define CHECKPOINT_PAGES_MAX	1200

struct checkpoints {
	/* The checkpoint thread's connection, opened on first use. */
	sqlite3		*db;
	pthread_t	 thread;
	bool		 running;	/* thread has not been joined yet */
	atomic_bool	 over;
	int		 pages;		/* WAL size at the last commit */
	/* Number of WAL pages already handed to a checkpoint thread. */
	int		 given;
};

/* Install the writer's commit hook.  *checkpoints must be zeroed. */
void	checkpoints_start(struct checkpoints *checkpoints, sqlite3 *writer);
/* Wait for a running checkpoint.  No other starts until the next commit. */
void	checkpoints_await(struct checkpoints *checkpoints);
/* Call before closing the writer, which checkpoints the remaining pages. */
void	checkpoints_stop(struct checkpoints *checkpoints);

#endif
