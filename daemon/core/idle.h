/* Starts and ends the idle mode of this node; see docs/dev/architecture.md. */
#ifndef DROVER_CORE_IDLE_H
#define DROVER_CORE_IDLE_H

#include <uv.h>

#include "core/sample/quiet.h"

struct core;

/* The sums over the local servers that show a client between two ticks. */
struct server_signs {
	int64_t		cpu_ns;		/* of all their processes */
	uint64_t	hidden;		/* connections inside containers */
	uint64_t	hash;		/* changes if a client can have come */
};

struct idle_mode {
	struct quiet		quiet;
	struct server_signs	servers;
	int64_t			quiet_ms;
	uint64_t		ticked_ms;	/* loop time */
	uv_prepare_t		prepare;
	/* This polls an epoll instance for "readers" and the servers' logs. */
	uv_poll_t		poll;
	int			epoll, readers;
};

/* Without inotify, which shows the readers, the node is never idle. */
void	idle_mode_start(struct core *core);
void	idle_mode_stop(struct core *core);
/* Call these before and after each tick.  The second schedules a slow one. */
void	idle_mode_begin_tick(struct core *core);
void	idle_mode_end_tick(struct core *core);
/* Look for a dead server or a new client.  Call it each second while idle. */
void	idle_mode_check_servers(struct core *core);

#endif
