/*
 * What a route has shown about its speed, and the waits that follow from it.
 * Only speed.c writes the estimates.  Each is 0 until it has a sample.  No I/O
 * is done here.
 */
#ifndef DROVER_SCHEDULE_SPEED_H
#define DROVER_SCHEDULE_SPEED_H

#include <stdbool.h>
#include <stdint.h>

#include "text/token_speed.h"

/* For shorter prompts, the time of the first output token dominates. */
#define PROMPT_SPEED_TOKENS_MIN	32
/* A prompt cost or a time per token of this age is in doubt. */
#define SPEED_STALE_MS		30000
/* No shorter wait counts against a route. */
#define SPEED_WAIT_MIN_MS	2000
/* A wait that never ends, but can still be added to a time. */
#define SPEED_NEVER_MS		(INT64_MAX / 4)

struct route_speed {
	/* Time per output token of streams, at the recent load. */
	float		token_ms;
	/* Time per output token of a response that runs alone. */
	float		alone_token_ms;
	int64_t		token_at_ms;	/* last sample of token_ms */

	/* Decaying sums of time and tokens, for uncached and cached prompts. */
	struct speed_cost { float ms, tokens; } costs[2];
	int64_t		cost_at_ms;	/* their last sample */
	/* Time per token of the non-streaming requests with little output. */
	float		long_prompt_token_ms;
	/* Lowest prompt tokens per second, in this and the previous period. */
	float		slowest, slowest_before;
	int64_t		period_ms;	/* start of this period */

	/* Mean time to the first token, and prompt, of undelayed streams. */
	struct speed_cost first;
	/* Upper bounds of the wait for a first byte; [1] is non-streaming. */
	struct speed_bound {
		float	took_ms;
		float	prompt_tokens;	/* mean of those requests */
		float	rest_ms;	/* without the time for the prompt */
	}		bounds[2];

	float		load_ms;	/* derived from the model's size */
};

/* The end of a response. */
struct speed_response {
	unsigned int	tokens;
	float		took_ms;
	/* The time for the tokens, measured here or by the server, or 0. */
	float		generation_ms;
	/* The size of prompt and output in output tokens, or 0 if unknown. */
	float		work;
	bool		streaming;
	bool		alone;		/* no other request overlapped it */
};

/* The consequences of a long wait, from the mildest to the most severe. */
enum speed_wait {
	SPEED_PREFER_OTHERS,
	SPEED_AVOID,
	SPEED_REFUSE,		/* if there is also other evidence of a hang */
	SPEED_MOVE_OVERTAKEN,	/* if later requests have passed this one */
	SPEED_MOVE
};

/* Record the size of the model, which may be NaN. */
void	speed_set_size(struct route_speed *speed, double bytes);
/* Record the wait for any first byte from a loaded model. */
void	speed_add_first_byte(struct route_speed *speed, bool non_streaming,
	    uint32_t prompt_tokens, float ms);
/* Record the first token of a stream that no other request has delayed. */
void	speed_add_first_token(struct route_speed *speed, uint32_t prompt_tokens,
	    float ms);
/* Record the time of uncached or cached prompt tokens, which may be 0. */
void	speed_add_prompt(struct route_speed *speed, bool cached, float tokens,
	    float ms, int64_t now_ms);
/* Record a non-streaming request that consisted mostly of its prompt. */
void	speed_add_long_prompt(struct route_speed *speed, float tokens,
	    float ms);
/* Record a prompt speed for the bound.  Values up to 0 are ignored. */
void	speed_add_prompt_rate(struct route_speed *speed, float tokens_per_s,
	    int64_t now_ms);
/* Returns the response's time per output token, or 0 if it was not measured. */
float	speed_add_response(struct route_speed *speed,
	    const struct speed_response *response, int64_t now_ms);

/* Return the typical time per uncached or cached prompt token, or 0. */
float	speed_prompt_token_ms(const struct route_speed *speed, bool cached);
/* Return the lowest prompt speed of the last 30 to 60 minutes, or 0. */
double	speed_slowest_prompt_rate(const struct route_speed *speed);
/* Return the typical time to the first token of such a prompt, or 0. */
float	speed_first_token_ms(const struct route_speed *speed,
	    uint64_t prompt_tokens);
/* Return whether the route has served such a request. */
bool	speed_has_bound(const struct route_speed *speed, bool non_streaming);
/* Return the wait that has this consequence, given the pending prompts. */
int64_t	speed_wait_ms(const struct route_speed *speed,
	    enum speed_wait consequence,
	    bool non_streaming, uint64_t prompt_tokens);
/*
 * Return the given multiple of the longest normal wait for one request, or 0 if
 * the route has not served one of its kind.
 */
int64_t	speed_overdue_ms(const struct route_speed *speed, bool non_streaming,
	    uint32_t prompt_tokens, double factor);

#endif
