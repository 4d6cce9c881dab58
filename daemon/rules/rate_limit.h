/*
 * Slow start for automatic plans (guard G3 in docs/healing.md 3.7).  For each
 * axis, such as a fault class, one plan may run at first.  The limit doubles
 * after each success.  A failure resets it to one and adds a delay, which
 * doubles from 30 s to 10 min and always expires by itself.
 *
 * Flap damping (guard G8) follows RFC 2439.  Each recurrence adds penalty
 * points, with a half-life of five minutes.  Repairs stop at FLAP_SUPPRESS and
 * resume below FLAP_REUSE.  Only integer arithmetic is used.
 */
#ifndef DROVER_RULES_RATE_LIMIT_H
#define DROVER_RULES_RATE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/time_scale.h"

#define RATE_LIMIT_BACKOFF_MIN_MS	policy_time(30000)
#define RATE_LIMIT_BACKOFF_MAX_MS	policy_time(600000)
#define RATE_LIMIT_WIDTH_MAX		64

#define FLAP_POINTS		1000	/* per recurrence */
#define FLAP_HALF_MS		300000
#define FLAP_SUPPRESS		3000
#define FLAP_REUSE		1500

struct rate_limit {
	int64_t	width;		/* maximum concurrent plans */
	int64_t	backoff_ms;	/* delay after the next failure */
	int64_t	ready_ms;	/* earliest start of a plan */
	int64_t	failures;	/* consecutive failures */
};

struct rate_limit rate_limit_new(void);
void	rate_limit_succeeded(struct rate_limit *pace);
/* Record a failure.  seed varies the delay by up to 20% in either direction. */
void	rate_limit_failed(struct rate_limit *pace, int64_t now_ms,
	    uint64_t seed);

struct flap {
	int64_t	penalty;
	int64_t	at_ms;		/* time at which penalty was computed */
	bool	suppressed;
};

/* Return the decayed penalty at now_ms. */
int64_t	flap_penalty(const struct flap *flap, int64_t now_ms);
void	flap_add(struct flap *flap, int64_t now_ms);
bool	flap_is_suppressed(const struct flap *flap, int64_t now_ms);

#endif
