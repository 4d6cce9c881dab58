/*
 * A fail-stop wrapper around the engine's I/O (struct raft_io, raft/uv.h).
 *
 * After a failed set_term, set_vote or append, C-Raft 0.22.1 continues with a
 * state in memory that differs from the disk.  It also arms the wrong timer to
 * retry a failed write.  The wrapper calls fail() in each of these cases.  A
 * write that is to be retried is reported only in the engine's trace, as are a
 * full disk and truncation at load time.
 *
 * The wrapper also measures write latency, and checks the log against the
 * state machine before any entry is applied.  Messages to and from other
 * servers pass through raft/messages.h.
 */
#ifndef DROVER_RAFT_DISK_H
#define DROVER_RAFT_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>
#include <raft/uv.h>
#include <uv.h>

#include "raft/messages.h"
#include "raft/replica.h"

struct log_directory;

struct log_disk {
	/* Passed to raft_uv_init().  Must be first; see disk_of(). */
	struct raft_io	 io;
	/* Set by the owner. */
	uv_loop_t	*loop;		/* NULL if io provides the ticks */
	const struct log_directory *directory;
	struct replica	*replica;
	void		*context;
	void		(*fail)(void *context, const char *text);
	void		(*notice)(void *context, const char *text);
	/* Returns the state machine's applied index, when loading the log. */
	uint64_t	(*applied)(void *context);
	/*
	 * Called on every tick.  Returns 0, or a longer delay in ms for the
	 * next tick, which applies as long as no entries arrive.
	 */
	uint32_t	(*tick)(void *context);
	/* Called after the engine has processed a message from a peer. */
	void		(*heard)(void *context,
			    const struct raft_message *message);
	/* Internal state. */
	struct raft_io		 engine;	/* the original functions */
	raft_io_tick_cb		 engine_tick;
	uv_timer_t		*ticker;	/* exists from start to close */
	struct outbox		*outbox;	/* exists from start to close */
	uint64_t		 tick_ms;
	unsigned int		 quick; /* number of fast ticks remaining */
	bool			 beats; /* send a heartbeat at the next tick */
	struct append		*held;	/* writes finished during a pause */
	/* A snapshot is in the thread pool, so closing has to wait. */
	bool			 working;
	raft_io_close_cb	 closed;
	struct messages		 messages;
	struct raft_tracer	 tracer;
	/* The log ends before the applied index. */
	bool			 behind;
	uint64_t		 loaded_index;	/* last index at load time */
	bool			 starved; /* there is no space for a segment */
	/* There is no space for a snapshot. */
	bool			 snapshot_starved;
	uint64_t		 appends;
	uint32_t		 append_last_us;
	uint32_t		 append_mean_us;
	uint32_t		 append_longest_us;
};

/*
 * Install the wrapper.  Call this between raft_uv_init() and raft_init(), and
 * register disk->tracer with raft_uv_set_tracer().
 */
void	disk_wrap(struct log_disk *disk, struct raft *raft);
/* Switch to fast ticks, at the heartbeat interval. */
void	disk_wake(struct log_disk *disk);
/* Make a leader send a heartbeat in the next loop iteration. */
void	disk_beat(struct log_disk *disk);
/* Reschedule the next tick to ms from now. */
void	disk_put_off(struct log_disk *disk, uint32_t ms);
/* See consensus_pause(). */
void	disk_pause(struct log_disk *disk, bool paused);

void	disk_release_loaded(struct raft_snapshot *snapshot,
	    struct raft_entry *entries, size_t count);
/*
 * Return the latest configuration in the entries, or else the snapshot's.  The
 * caller must close *all, even after an error.
 */
int	disk_last_configuration(const struct raft_snapshot *snapshot,
	    const struct raft_entry *entries, size_t count,
	    struct raft_configuration *all);

/* outbox.c */
struct outbox;

/* The signature of raft_io.send. */
typedef int	outbox_way(struct raft_io *io, struct raft_io_send *request,
		    const struct raft_message *message, raft_io_send_cb done);

/* Returns NULL if out of memory. */
struct outbox *outbox_new(uv_loop_t *loop, struct raft_io *io, outbox_way *way);
/* Queue a message.  As with raft_io.send, done is not called after an error. */
int	outbox_send(struct outbox *outbox, struct raft_io_send *request,
	    const struct raft_message *message, raft_io_send_cb done);
/* Send all queued messages.  The loop frees the outbox later. */
void	outbox_close(struct outbox *outbox);

#endif
