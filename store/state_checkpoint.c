#include "store/state_checkpoint.h"

#include <signal.h>
#include <stddef.h>

/* Errors are ignored, because a later checkpoint retries the same pages. */
static void *
run_checkpoint(void *context)
{
	struct checkpoints *checkpoints = context;

	(void)sqlite3_exec(checkpoints->db, "PRAGMA wal_checkpoint(PASSIVE)",
	    NULL, NULL, NULL);
	(void)sqlite3_db_release_memory(checkpoints->db);
	atomic_store(&checkpoints->over, true);
	return NULL;
}

static bool
open_connection(struct checkpoints *checkpoints, sqlite3 *writer)
{
	if (checkpoints->db == NULL && sqlite3_open_v2(
	    sqlite3_db_filename(writer, "main"), &checkpoints->db,
	    SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL) != SQLITE_OK) {
		sqlite3_close(checkpoints->db);
		checkpoints->db = NULL;
	}
	return checkpoints->db != NULL;
}

static bool
start_thread(struct checkpoints *checkpoints, sqlite3 *writer)
{
	sigset_t all, before;

	if (!sqlite3_threadsafe() || !open_connection(checkpoints, writer))
		return false;
	atomic_store(&checkpoints->over, false);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	checkpoints->running = pthread_create(&checkpoints->thread, NULL,
	    run_checkpoint, checkpoints) == 0;
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return checkpoints->running;
}

static void
checkpoint_inline(sqlite3 *writer)
{
	(void)sqlite3_wal_checkpoint(writer, "main");
}

/*
 * The WAL hook.  SQLite before 3.51.3 can corrupt a database if the WAL is
 * reset while another connection starts a checkpoint.  The WAL cannot be reset
 * while it has pages that are not checkpointed, so we start a thread only
 * after a commit during which no checkpoint was running.
 */
static int
on_commit(void *context, sqlite3 *writer, const char *name, int pages)
{
	struct checkpoints *checkpoints = context;

	(void)name;
	if (pages <= checkpoints->pages)
		checkpoints->given = 0;
	checkpoints->pages = pages;
	if (checkpoints->running) {
		if (!atomic_load(&checkpoints->over) &&
		    pages < CHECKPOINT_PAGES_MAX)
			return SQLITE_OK;
		checkpoints_await(checkpoints);
		if (pages >= CHECKPOINT_PAGES_MANY)
			checkpoint_inline(writer);
	} else if (pages >= CHECKPOINT_PAGES_MAX) {
		checkpoint_inline(writer);
	} else if (pages - checkpoints->given >= CHECKPOINT_PAGES) {
		checkpoints->given = pages;
		if (!start_thread(checkpoints, writer))
			checkpoint_inline(writer);
	}
	return SQLITE_OK;
}

void
checkpoints_start(struct checkpoints *checkpoints, sqlite3 *writer)
{
	(void)sqlite3_wal_hook(writer, on_commit, checkpoints);
}

void
checkpoints_await(struct checkpoints *checkpoints)
{
	if (checkpoints->running)
		pthread_join(checkpoints->thread, NULL);
	checkpoints->running = false;
}

void
checkpoints_stop(struct checkpoints *checkpoints)
{
	checkpoints_await(checkpoints);
	sqlite3_close(checkpoints->db);
	checkpoints->db = NULL;
}
