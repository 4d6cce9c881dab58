/*
 * Commit applied entries to the store, and checkpoint its write-ahead log (WAL)
 * in the thread pool, so that the event loop never waits for a sync.
 *
 * A checkpoint first copies most of the WAL while entries are still applied.
 * The WAL can be reset only while nothing is written, so the log is paused for
 * a second, short pass.  It is paused earlier if the first pass falls behind.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/state/shared.h"
#include "lib/str.h"

static void
run_checkpoint(uv_work_t *work)
{
	struct shared *shared = work->data;

	pthread_mutex_lock(&shared->background);
	state_checkpoint(shared->state, shared->pass == CHECKPOINT_RESET);
	pthread_mutex_unlock(&shared->background);
}

static void
finish_pass(uv_work_t *work, int status)
{
	struct shared *shared = work->data;
	bool resets = shared->pass == CHECKPOINT_COPY &&
	    shared->phase == SHARED_READY;

	(void)status;
	shared_commit(shared);
	state_checkpoint_release(shared->state);
	shared->pass = resets ? CHECKPOINT_RESET : CHECKPOINT_NONE;
	if (resets)
		(void)uv_queue_work(shared->loop, work, run_checkpoint,
		    finish_pass);
	if (shared->phase == SHARED_READY)
		consensus_pause(shared->consensus, resets);
}

void
shared_commit(struct shared *shared)
{
	const struct state_meta *meta;
	char text[96];
	int error;

	if (!shared->uncommitted)
		return;
	shared->uncommitted = false;
	uv_timer_stop(&shared->commit);
	error = state_end(shared->state);
	if (error != 0) {
		meta = state_meta(shared->current);
		str_fmt(text, sizeof(text), "cannot apply entry %" PRId64
		    ": %s", meta->applied_index - meta->log_base,
		    strerror(-error));
		shared_fail(text);
	}
	if (shared->pass != CHECKPOINT_NONE) {
		if (state_wal_growth(shared->state) >= CHECKPOINT_PAGES / 2)
			consensus_pause(shared->consensus, true);
	} else if (state_wal_growth(shared->state) >= CHECKPOINT_PAGES) {
		shared->pass = CHECKPOINT_COPY;
		shared->checkpoint.data = shared;
		state_checkpoint_begin(shared->state);
		(void)uv_queue_work(shared->loop, &shared->checkpoint,
		    run_checkpoint, finish_pass);
	}
}
