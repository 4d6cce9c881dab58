/*
 * Circuit breaker for one model on one backend.  No I/O is done here.
 *
 *	closed ── failures ──► open ── the timeout ends ──► half-open
 *	   ▲                    ▲ ▲                          │     │
 *	   └─ ramp 1, 2, 4 ...  │ └── a trial fails ─────────┘     │
 *	         ▲    └─ fails ─┘                                  │
 *	         └───────── a trial or a canary succeeds ──────────┘
 *
 * Only failures of the backend count.  The breaker opens if half of at least
 * eight requests within ten seconds fail, after the configured number of
 * consecutive failures, or after three consecutive connection failures.  It
 * stays open for two seconds, with jitter.  That time doubles at each opening,
 * until the breaker has completed its ramp.
 *
 * The caller must record the end of every trial, whatever the outcome, or the
 * trial's slot is leaked.
 */
#ifndef DROVER_SCHEDULE_BREAKER_H
#define DROVER_SCHEDULE_BREAKER_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

#define BREAKER_PARTS		10
#define BREAKER_PART_MS		1000
#define BREAKER_SAMPLES_MIN	8
#define BREAKER_UNREACHED_MAX	3
#define BREAKER_OPEN_MS		2000

struct breaker_rules {
	/* Consecutive failures that open the breaker; 0 disables this rule. */
	unsigned int	failures;
	int64_t		reset_ms;	/* maximum open time */
	unsigned int	trials;		/* maximum concurrent trials */
};

enum breaker_event {
	BREAKER_GOOD,
	BREAKER_BAD,
	BREAKER_UNREACHED,
	/* The outcome shows nothing about the backend's health. */
	BREAKER_NEUTRAL
};

struct breaker {
	struct {
		uint16_t	good, bad;
	}		part[BREAKER_PARTS];
	/* Number of the newest time bucket, counted from time 0. */
	int64_t		part_number;
	/* When the breaker last opened or closed. */
	int64_t		since_ms;
	/* When the breaker last opened, including after a failed trial. */
	int64_t		opened_ms;
	/* When the breaker becomes half-open. */
	int64_t		until_ms;
	/* Duration of the last open period, or 0. */
	int64_t		open_ms;
	uint16_t	in_row, unreached;
	uint16_t	trials;		/* trial requests in progress */
	/*
	 * The concurrency allowed while ramping up (0 if not ramping), and the
	 * number of successes at that level.
	 */
	uint16_t	ramp, ramp_good;
	bool		open;
};

enum drover_breaker breaker_state(const struct breaker *breaker,
	    int64_t now_ms);
/*
 * Return whether the breaker is closed and not ramping up.  If so, the caller
 * can skip breaker_allows().
 */
bool	breaker_plain(const struct breaker *breaker);
/* Return whether one more request may be sent, in addition to in_flight. */
bool	breaker_allows(const struct breaker *breaker,
	    const struct breaker_rules *rules, unsigned int in_flight,
	    int64_t now_ms);
/* Admit a request.  Returns true for a trial; pass that to breaker_record(). */
bool	breaker_admit(struct breaker *breaker);
/*
 * Record the outcome of an admitted request.  The ramp ends when it reaches
 * limit.  random is used for jitter.
 */
void	breaker_record(struct breaker *breaker,
	    const struct breaker_rules *rules, enum breaker_event event,
	    bool trial, unsigned int limit, int64_t now_ms, uint64_t random);
/*
 * Record a successful canary (test request).  This closes the breaker if it
 * opened before the canary succeeded.
 */
void	breaker_proved(struct breaker *breaker, int64_t proved_ms,
	    int64_t now_ms);
/* Close the breaker without a ramp, because the failed server was replaced. */
void	breaker_reset(struct breaker *breaker, int64_t now_ms);

#endif
