/*
 * Checkpoints of the state, in a thread: moving the log of writes (WAL)
 * into the file takes two fdatasync, which the writer does not wait for.
 *
 * The WAL begins again only when a transaction finds all of it moved.  A
 * writer that never pauses is always a little ahead: from
 * CHECKPOINT_PAGES_MANY on it moves that rest itself, and at
 * CHECKPOINT_PAGES_MAX it waits for the thread.  So the WAL has at most that
 * many pages and one transaction, unless a reader holds on to it.
 */
#ifndef DROVER_STORE_STATE_CHECKPOINT_H
#define DROVER_STORE_STATE_CHECKPOINT_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include <sqlite3.h>

/* So many that are not moved yet are worth a thread. */
#define CHECKPOINT_PAGES	400
#define CHECKPOINT_PAGES_MANY	800
#define CHECKPOINT_PAGES_MAX	1200

struct checkpoints {
	sqlite3		*db;		/* of the thread; NULL: not yet */
	pthread_t	 thread;
	bool		 running;	/* it is to be joined */
	atomic_bool	 over;
	int		 pages;		/* of the WAL, at the last commit */
	int		 given;		/* of them, to a thread */
};

/* After each commit of the writer from now on; checkpoints is zero. */
void	checkpoints_start(struct checkpoints *checkpoints, sqlite3 *writer);
/* None runs when it returns, until the next commit. */
void	checkpoints_await(struct checkpoints *checkpoints);
/* Before the writer is closed, which then moves all that is left. */
void	checkpoints_stop(struct checkpoints *checkpoints);

#endif
