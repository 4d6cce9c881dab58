/*
 * Detect a silent route, which has requests but sends no bytes to any client.
 * A hung server still accepts requests and answers status queries.  No I/O is
 * done here.
 *
 * Once the wait SPEED_AVOID has passed, other routes are preferred until the
 * route sends a byte.  After its last request has left, a trial is sent half a
 * minute later.
 *
 * Clients with a short timeout leave before that limit is reached.  If
 * SILENCE_ABANDONED_MAX of them in a row give up after much longer than such a
 * request normally takes, the route is treated as silent at once.  The pause
 * before a trial doubles each time that the client of a trial gives up too.
 */
#ifndef DROVER_SCHEDULE_SILENCE_H
#define DROVER_SCHEDULE_SILENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/time_scale.h"
#include "schedule/speed.h"

#define SILENCE_TRIAL_MS	policy_time(30000)
#define SILENCE_TRIAL_MAX_MS	policy_time(300000)
#define SILENCE_ABANDONED_MAX	3

struct silence {
	/* Time of the last response byte, or the start of the wait. */
	int64_t		received_ms;
	/* Earliest time for a trial request, once the route is idle. */
	int64_t		trial_ms;
	uint64_t	tokens;		/* pending prompt tokens */
	uint32_t	owed;		/* responses that have not begun */
	/* How many of those responses are non-streaming. */
	uint32_t	whole;
	uint32_t	started;	/* total responses begun */
	/* When a client last gave up. */
	int64_t		abandoned_ms;
	/* Consecutive requests whose clients gave up. */
	uint8_t		abandoned;
	uint8_t		failed_trials;	/* consecutive failed trials */
	/* All requests left while the route was silent. */
	bool		gone;
};

/*
 * The properties of a request that silence detection uses.  They must not
 * change while the request runs.
 */
struct silence_request {
	uint32_t	prompt_tokens;
	bool		whole;
};

void	silence_given(struct silence *silence,
	    const struct silence_request *request, int64_t now_ms);
/* Record that a response began, or arrived complete. */
void	silence_answered(struct silence *silence,
	    const struct silence_request *request, int64_t now_ms);
/* Record that a request left the route without a response. */
void	silence_left(struct silence *silence, const struct route_speed *speed,
	    const struct silence_request *request, int64_t now_ms);
/* Record that the client of an overdue request, sent at dispatched_ms, gave up.
   Call this before silence_left(). */
void	silence_abandoned(struct silence *silence, int64_t dispatched_ms,
	    int64_t now_ms);
/* Check whether the route is avoided because clients gave up on it. */
bool	silence_is_ejected(const struct silence *silence);
/* Record a response byte, or any other proof that the route works. */
void	silence_heard(struct silence *silence, int64_t now_ms);

/* Return the time at which the route becomes silent if nothing else happens. */
int64_t	silence_begins_ms(const struct silence *silence,
	    const struct route_speed *speed);
/*
 * Return whether the silence has lasted long enough for the consequence, which
 * is SPEED_AVOID, SPEED_REFUSE or SPEED_MOVE.
 */
bool	silence_lasts(const struct silence *silence,
	    const struct route_speed *speed,
	    enum speed_wait consequence, int64_t now_ms);

#endif
