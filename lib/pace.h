/*
 * The pace of a process: whether the node is idle, and when the slow tick that
 * all of its processes then share is due; see docs/dev/architecture.md.  Any
 * thread may call these functions.
 */
#ifndef DROVER_LIB_PACE_H
#define DROVER_LIB_PACE_H

#include <stdbool.h>
#include <stdint.h>

/* The slow tick equals a step of the time series, and is in its middle. */
#define PACE_IDLE_MS		10000
/* It follows a multiple of its period in UNIX time by this much. */
#define PACE_PHASE_MS		5500
/* Whatever the core reads at the slow tick is measured this much earlier. */
#define PACE_LEAD_MS		250
/* An idle writer's heartbeat must leave it time to stall; see segment.md. */
#define PACE_HEARTBEAT_MS	2500

/* What the modules of the core have noticed.  These are bits. */
enum pace_sign {
	PACE_READ = 1,		/* someone has read the figures once */
	PACE_EVENT = 2,		/* the node is not idle */
	PACE_WATCHER = 4,	/* someone keeps watching */
	PACE_REQUEST = 8,	/* a direct request has started or ended */
	PACE_USE = 16		/* a request is running or being counted */
};

bool	pace_is_idle(void);
/* The core also sets the time of the ticks that it has left out. */
void	pace_set(bool is_idle, int64_t skipped_ms);
/* During a tick, return the whole seconds of those that preceded it. */
int64_t	pace_get_skipped_ms(void);

/*
 * Return the delay until the next multiple of period_ms, which divides
 * PACE_IDLE_MS, counted from lead_ms before the slow tick.  now_ms is from
 * CLOCK_MONOTONIC.  Timers with the same period thus share one wakeup.
 */
int64_t	pace_delay_ms(int64_t now_ms, int64_t period_ms, int64_t lead_ms);
/* For such a timer, return true if it is now lead_ms before the slow tick. */
bool	pace_is_due(int64_t now_ms, int64_t period_ms, int64_t lead_ms);
/*
 * Return true if a periodic write must wait, so that the disk can rest.  All of
 * them are then made at the start of each hour.
 */
bool	pace_defers_writes(void);
/* Likewise for a check whose result seldom changes.  It runs each minute. */
bool	pace_defers_checks(void);

/* Report a sign to the core's main loop, from a callback of that loop. */
void	pace_note(enum pace_sign sign);
/* Return the signs since the last call. */
unsigned int pace_take_signs(void);

#endif
