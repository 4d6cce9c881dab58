/*
 * Decides from the signs of activity whether the node is idle, and whether a
 * request deserves an early tick.  This module does no I/O.
 */
#ifndef DROVER_CORE_SAMPLE_QUIET_H
#define DROVER_CORE_SAMPLE_QUIET_H

#include <stdbool.h>
#include <stdint.h>

/* The consequences of an event, such as a failed request, show in this time. */
#define QUIET_MS	30000
/* A successful request needs the fast tick only until the rates are zero. */
#define QUIET_USE_MS	10000

/* Zero it, and note a PACE_EVENT.  All times are from one steady clock. */
struct quiet {
	int64_t		active_ms, used_ms, watched_ms;
	/* The caller sets this while a rate of requests is above zero. */
	bool		has_rates;
	/* The last read that counted, and its number in a series. */
	int64_t		read_ms;
	unsigned int	reads;
	/* The early ticks so far are paid for at this time. */
	int64_t		paid_ms;
};

/*
 * Process a mask of enum pace_sign.  Returns true if someone is waiting to see
 * a request, so that the next tick should be early.
 */
bool	quiet_note(struct quiet *quiet, unsigned int signs, int64_t now_ms);
/* Return true if the node can be idle.  wait_ms is normally QUIET_MS. */
bool	quiet_has_lasted(const struct quiet *quiet, int64_t wait_ms,
	    int64_t now_ms);
bool	quiet_is_watched(const struct quiet *quiet, int64_t now_ms);

#endif
