/*
 * Whether a model on a backend has gone silent: it has requests, and nobody
 * gets a byte of it, for three times as long as it takes otherwise and twice
 * what the prompts that it has may take, and two seconds at least.  Others
 * are preferred then.  It is fine again at its next byte.  When its last
 * request has left it, one is tried there after half a minute.
 *
 * A single request may be forgotten while others are answered: it is lost when
 * it waits for much longer than its prompt explains, and more that came after
 * it have begun than could run before it.
 *
 * An answer that comes whole has no byte until all of it is generated: while
 * it has such ones a backend may be silent for much longer.
 *
 * Clients with a short timeout leave before those limits are reached.  If
 * SILENCE_ABANDONED_MAX of them in a row give up after much longer than such a
 * request normally takes, the route is treated as silent at once.  The pause
 * before a trial doubles each time that the client of a trial gives up too.
 *
 * A server that hangs accepts everything, and answers what is asked of its
 * state.  Does no I/O.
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
/* Its requests go elsewhere after twice as long, and this. */
#define SILENCE_LOST_MS		10000

struct silence {
	int64_t		heard_ms;	/* or since when it owes an answer */
	int64_t		trial_ms;	/* none before, once all have left */
	uint64_t	tokens;		/* of prompts that it works on */
	float		first_ms;	/* to a first byte, lately; 0 */
	float		whole_ms;	/* to a whole answer */
	uint32_t	owed;		/* answers that have not begun */
	uint32_t	whole;		/* of them, those that come whole */
	float		speed;		/* tokens of prompts a second; 0 */
	float		load_ms;	/* that its model may take to load */
	uint32_t	begun;		/* answers, so far */
	/* Recent times to the first byte, including the prompt, and the mean
	   length of those prompts; indexed by silence_request.whole. */
	struct silence_baseline {
		float	took_ms;	/* 0: no response yet */
		float	prompt_tokens;
	}		baseline[2];
	int64_t		abandoned_ms;	/* when the last one gave up */
	uint8_t		abandoned;	/* requests in a row */
	uint8_t		failed_trials;	/* in a row */
	bool		gone;		/* all left it while it was silent */
};

/* What of a request matters here, the same from its begin to its end. */
struct silence_request {
	uint32_t	prompt_tokens;
	bool		whole;
};

void	silence_given(struct silence *silence,
	    const struct silence_request *request, int64_t now_ms);
/* An answer has begun, or was whole at once, after took_ms. */
void	silence_answered(struct silence *silence,
	    const struct silence_request *request, int64_t took_ms,
	    int64_t now_ms);
/* The request has left it without an answer. */
void	silence_left(struct silence *silence,
	    const struct silence_request *request, int64_t now_ms);
/*
 * Return the given multiple of the normal wait for such a request, or 0 if the
 * route has not yet served one.
 */
int64_t	silence_overdue_ms(const struct silence *silence,
	    const struct silence_request *request, double factor);
/* Record that the client of an overdue request, sent at given_ms, gave up.
   Call this before silence_left(). */
void	silence_abandoned(struct silence *silence, int64_t given_ms,
	    int64_t now_ms);
/* Check whether the route is avoided because clients gave up on it. */
bool	silence_is_ejected(const struct silence *silence);
/* A byte of any answer came, or it has shown otherwise that it works. */
void	silence_heard(struct silence *silence, int64_t now_ms);

/*
 * Check whether a route that has requests has sent nothing for SILENCE_LAG_MS.
 * Long healthy work looks the same, so this only decides between replicas that
 * both have a free slot.
 */
bool	silence_lags(const struct silence *silence, int64_t now_ms);
/* It is not silent before that time, unless something is told it. */
int64_t	silence_begins_ms(const struct silence *silence);
bool	silence_lasts(const struct silence *silence, int64_t now_ms);
/* For so long that no prompt explains it, nor that the model is loaded again,
   as Ollama does for other options. */
bool	silence_is_lost(const struct silence *silence, int64_t now_ms);
/* Nothing that it has explains it: no prompt, no answer that comes whole, and
   not that the model is loaded again. */
bool	silence_is_sure(const struct silence *silence, int64_t now_ms);
/* Whether that is longer than prompts of so many tokens in all explain, as far
   as is known. */
bool	silence_exceeds(const struct silence *silence, uint64_t tokens,
	    int64_t waited_ms);
/* Of one that was given waited_ms ago, when so many had begun; limit: that run
   at once. */
bool	silence_is_passed(const struct silence *silence,
	    const struct silence_request *request, int64_t waited_ms,
	    uint32_t begun, unsigned int limit);

#endif
