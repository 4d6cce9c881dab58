/*
 * Detect a model for which a backend fails every request, and back off when
 * the server cannot load it.  The breaker is not used for load errors, because
 * an open breaker counts against the whole backend.  No I/O is done here.
 */
#ifndef DROVER_SCHEDULE_FAILURE_H
#define DROVER_SCHEDULE_FAILURE_H

#include <stdbool.h>
#include <stdint.h>

#include "schedule/schedule.h"

/*
 * A model is failing after this many consecutive failed loads that no request
 * can be blamed for.
 */
#define FAILURE_LOADS		3
/*
 * A model is also failing after this many consecutive other errors, if at
 * least two callers got them.
 */
#define FAILURE_ERRORS		5
#define FAILURE_BACKOFF_MS	2000
/* A failure that no request has confirmed for this long is not reported. */
#define FAILURE_REPORT_MS	900000
#define FAILURE_KEYS		4
/* A model that stays in memory for this long has been loaded successfully. */
#define FAILURE_LOADED_MS	10000

struct sched_route;

/* The errors on a route since its last successful response. */
struct failure {
	/* The error to report; a load error takes precedence. */
	struct ticket_error error;
	/* Hashes of the load options that failed. */
	uint64_t	keys[FAILURE_KEYS];
	/* Number of keys recorded, including overwritten ones. */
	unsigned int	key_count;
	unsigned int	loads, errors;
	/* The caller that got the first counted error. */
	uint64_t	caller;
	bool		several;	/* a second caller got an error */
	/* The circuit breaker also counts these errors. */
	bool		breaker;
	bool		cold;		/* the model was not in memory */
	bool		confirmed;
	bool		canary_failed;	/* since the first error */
	uint32_t	digest;
	int64_t		first_ms, last_ms;
	/* Length and end time of the current back-off. */
	int64_t		delay_ms, until_ms;
	/* Since when the model has been loaded and idle, or 0 if it is not. */
	int64_t		loaded_ms;
	/* When the cause may have been removed, if after the last error. */
	int64_t		cured_ms;
};

/* Record the outcome of a request that is still counted on its route. */
void	failure_record(const struct schedule *schedule, struct ticket *ticket,
	    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms);
/*
 * Forget the errors if the model has been replaced, or has been loaded without
 * the router.
 */
void	failure_review(struct sched_route *route, int64_t now_ms);
/*
 * End the back-off and stop reporting the error, because its cause may have
 * been removed.  The next request is a trial, whose failure restores both.
 */
void	failure_retest(struct sched_route *route, int64_t now_ms);
/* Check whether every request on the route fails. */
bool	failure_is_confirmed(const struct sched_route *route);
/* Check whether the route is backing off, for at least some requests. */
bool	failure_backs_off(const struct sched_route *route, int64_t now_ms);
/* Check whether this request must not be sent to the route now. */
bool	failure_holds(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/* Return when a request that failure_holds() has blocked may be sent. */
int64_t	failure_hold_end_ms(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);

#endif
