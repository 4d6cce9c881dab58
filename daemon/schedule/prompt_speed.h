/*
 * Track the slowest prompt processing speed of a route over the last 30 to 60
 * minutes, to bound the wait for a long prompt.  The last values are kept if
 * no new samples arrive.  No I/O is done here.
 */
#ifndef DROVER_SCHEDULE_PROMPT_SPEED_H
#define DROVER_SCHEDULE_PROMPT_SPEED_H

#include <stdint.h>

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
