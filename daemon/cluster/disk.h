/*
 * The engine's disk (struct raft_io of raft/uv.h), held to fail-stop.
 *
 * C-Raft 0.22.1 goes on after a failed set_term, set_vote or append with a
 * memory that its disk does not follow, and arms the wrong timer to try a
 * failed write again.  Each of them ends in fail() here; the last is seen
 * only in the engine's trace.  The trace also tells of a disk without
 * room, and of what was cut off when the log was read.
 *
 * Also measures how long entries take to reach the disk, and compares the
 * log with the machine as it is read, before any of it is applied.  What
 * other servers say, and what they are told, passes through
 * cluster/messages.h.
 */
#ifndef DROVER_CLUSTER_DISK_H
#define DROVER_CLUSTER_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>
#include <raft/uv.h>
#include <uv.h>

#include "cluster/messages.h"
#include "cluster/outbox.h"

struct log_directory;

struct log_disk {
	/* First, so that an io leads to its disk; for raft_uv_init(). */
	struct raft_io	 io;
	/* Set by the owner. */
	uv_loop_t	*loop;		/* NULL: the io has the clock */
	const struct log_directory *directory;
	void		*context;
	void		(*fail)(void *context, const char *text);
	void		(*notice)(void *context, const char *text);
	/* The last index of the machine, asked when the log is read. */
	uint64_t	(*applied)(void *context);
	/*
	 * Every heartbeat.  Returns 0, or the ms after which it is early
	 * enough unless entries come.
	 */
	uint32_t	(*tick)(void *context);
	/* The engine has seen what another server said. */
	void		(*heard)(void *context,
			    const struct raft_message *message);
	/* Kept here. */
	struct raft_io		 engine;	/* its own functions */
	raft_io_tick_cb		 engine_tick;
	uv_timer_t		*ticker;	/* from start to close */
	struct outbox		*outbox;	/* likewise */
	uint64_t		 tick_ms;
	unsigned int		 quick;		/* ticks before a rest */
	bool			 beats;		/* at the next, due or not */
	struct messages		 messages;
	struct raft_tracer	 tracer;
	bool			 behind;	/* the log, of the machine */
	uint64_t		 loaded_index;	/* last of the log as read */
	bool			 starved;	/* no room for a segment */
	bool			 snapshot_starved;	/* nor for this */
	uint64_t		 appends;
	uint32_t		 append_last_us;
	uint32_t		 append_mean_us;
	uint32_t		 append_longest_us;
};

/*
 * Between raft_uv_init() and raft_init() of raft; the tracer is to be set
 * with raft_uv_set_tracer() then.
 */
void	disk_wrap(struct log_disk *disk, struct raft *raft);
/* The next ticks are a heartbeat apart. */
void	disk_wake(struct log_disk *disk);
/* A leader sends its heartbeat in the next turn of the loop. */
void	disk_beat(struct log_disk *disk);
/* The next tick is not needed before then. */
void	disk_put_off(struct log_disk *disk, uint32_t ms);

#endif
