/*
 * Apply rate limiting (G3) and flap damping (G8) to plans, using the rows of
 * the shared state.
 */
#ifndef DROVER_RULES_PLAN_RATE_H
#define DROVER_RULES_PLAN_RATE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/time_scale.h"
#include "rules/applying.h"

/*
 * Return whether the rate limit, or flap damping, allows the plan to run.  If
 * not, *have and *need are set to the actual and required values.
 */
bool	plan_rate_allows(const struct cluster_state *state,
	    const struct row_plan *plan, int64_t now_ms, int64_t *have,
	    int64_t *need);
bool	plan_flap_allows(const struct cluster_state *state,
	    const struct row_plan *plan, int64_t now_ms, int64_t *have,
	    int64_t *need);
/* Raise the class's limit if the plan helped, or reset it and back off. */
void	plan_rate_ended(struct applying *applying,
	    const struct row_plan *plan, bool helped);
/* Add the penalty for a recurrence of the fault. */
void	plan_flap_add(struct applying *applying, const struct row_fault *fault);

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
