/*
 * Detect a silent route, which has requests but sends no bytes to any client.
 * A hung server still accepts requests and answers status queries.  No I/O is
 * done here.
 *
 * A route is silent after three times its normal wait plus twice the time that
 * its prompts need, and at least two seconds.  Other routes are then preferred
 * until it sends a byte.  After its last request has left, a trial is sent
 * half a minute later.
 *
 * A server can also lose one request while serving others.  A request is
 * considered lost if it has waited much longer than its prompt explains, and
 * more later requests have started than could have been ahead of it.
 *
 * A non-streaming response sends nothing until it is complete, so a route with
 * such requests may stay quiet for much longer.
 *
 * Clients with a short timeout leave before those limits are reached.  If
 * SILENCE_ABANDONED_MAX of them in a row give up after much longer than such a
 * request normally takes, the route is treated as silent at once.  The pause
 * before a trial doubles each time that the client of a trial gives up too.
 */
#ifndef DROVER_SCHEDULE_SILENCE_H
#define DROVER_SCHEDULE_SILENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/time_scale.h"

#define SILENCE_MIN_MS		2000
#define SILENCE_WHOLE_MIN_MS	30000
#define SILENCE_TRIAL_MS	policy_time(30000)
#define SILENCE_TRIAL_MAX_MS	policy_time(300000)
#define SILENCE_ABANDONED_MAX	3
#define SILENCE_LAG_MS		8000
/* Requests are moved after twice the silence threshold, plus this time. */
#define SILENCE_LOST_MS		10000

struct silence {
	/* Time of the last response byte, or the start of the wait. */
	int64_t		received_ms;
	/* Earliest time for a trial request, once the route is idle. */
	int64_t		trial_ms;
	uint64_t	tokens;		/* pending prompt tokens */
	float		first_ms;	/* normal wait for a first byte, or 0 */
	/* Normal wait for a non-streaming response, or 0. */
	float		whole_ms;
	uint32_t	owed;		/* responses that have not begun */
	/* How many of those responses are non-streaming. */
	uint32_t	whole;
	float		speed;		/* prompt tokens per second, or 0 */
	float		load_ms;	/* estimated model load time */
	uint32_t	started;	/* total responses begun */
	/* Recent times to the first byte, including the prompt, and the mean
	   length of those prompts; indexed by silence_request.whole. */
	struct silence_baseline {
		float	took_ms;	/* 0 before the first response */
		float	prompt_tokens;
	}		baseline[2];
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
/* Record that a response began, or arrived complete, after took_ms. */
void	silence_answered(struct silence *silence,
	    const struct silence_request *request, int64_t took_ms,
	    int64_t now_ms);
/* Record that a request left the route without a response. */
void	silence_left(struct silence *silence,
	    const struct silence_request *request, int64_t now_ms);
/*
 * Return the given multiple of the normal wait for such a request, or 0 if the
 * route has not yet served one.
 */
int64_t	silence_overdue_ms(const struct silence *silence,
	    const struct silence_request *request, double factor);
/* Record that the client of an overdue request, sent at dispatched_ms, gave up.
   Call this before silence_left(). */
void	silence_abandoned(struct silence *silence, int64_t dispatched_ms,
	    int64_t now_ms);
/* Check whether the route is avoided because clients gave up on it. */
bool	silence_is_ejected(const struct silence *silence);
/* Record a response byte, or any other proof that the route works. */
void	silence_heard(struct silence *silence, int64_t now_ms);

/*
 * Check whether a route that has requests has sent nothing for SILENCE_LAG_MS.
 * Long healthy work looks the same, so this only decides between replicas that
 * both have a free slot.
 */
bool	silence_lags(const struct silence *silence, int64_t now_ms);
/* Return the time at which the route becomes silent if nothing else happens. */
int64_t	silence_begins_ms(const struct silence *silence);
bool	silence_lasts(const struct silence *silence, int64_t now_ms);
/*
 * Return whether the silence is long enough to move requests.  This allows for
 * the prompts, and for Ollama reloading the model with other options.
 */
bool	silence_is_lost(const struct silence *silence, int64_t now_ms);
/*
 * Return whether the silence cannot be explained by a prompt, a non-streaming
 * response or a reload of the model.
 */
bool	silence_is_sure(const struct silence *silence, int64_t now_ms);
/*
 * Return whether waited_ms is longer than prompts with this many tokens in
 * total should take.
 */
bool	silence_exceeds(const struct silence *silence, uint64_t tokens,
	    int64_t waited_ms);
/*
 * Return true if requests sent later have overtaken this one, which was sent
 * waited_ms ago.  "started" is the value of silence->started when it was sent,
 * and "limit" is the route's concurrency limit.
 */
bool	silence_is_passed(const struct silence *silence,
	    const struct silence_request *request, int64_t waited_ms,
	    uint32_t started, unsigned int limit);

/*
 * Track the slowest prompt processing speed of a route over the last 30 to 60
 * minutes, to bound the wait for a long prompt.  The last values are kept if
 * no new samples arrive.  No I/O is done here.
 */

/* For shorter prompts, the time of the first output token dominates. */
#define PROMPT_SPEED_TOKENS_MIN	32
#define PROMPT_SPEED_TURN_MS	1800000

struct prompt_speed {
	/*
	 * Slowest speed in the current and the previous period, in tokens per
	 * second, or 0 if unknown.
	 */
	float	slowest, before;
	int64_t	turned_ms;		/* start of the current period */
};

void	prompt_speed_add(struct prompt_speed *speed, float tokens_per_s,
	    int64_t now_ms);
/* Return the speed in tokens per second, or 0 if it is unknown. */
double	prompt_speed_slowest(const struct prompt_speed *speed);

#endif
