/*
 * Detects a sustained climb of a percentage towards 100.  Does no I/O.
 *
 * A trend (trend.h) needs a window that suits the rate of growth, and a pause
 * ends it.  A climb records when the value last rose through each percent, so
 * it works alike for minutes and for weeks, and for growth in steps or bursts.
 */
#ifndef DROVER_DETECT_CLIMB_H
#define DROVER_DETECT_CLIMB_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/trend.h"

#define CLIMB_LEVELS	101

/* Must be zeroed before first use.  Times in seconds count from start_ms. */
struct climb {
	/* 0 if the value has been above the level since the first sample. */
	uint32_t	passed_s[CLIMB_LEVELS];
	int64_t		start_ms;
	uint32_t	now_s;
	int		level;
	/* The highest recent level from which the value fell, and its time. */
	int		turn_level;
	uint32_t	turn_s;
	int		peak_level;	/* highest level since the last fall */
	uint32_t	peak_s;
	bool		started;
	bool		active;
	/* These describe the active climb. */
	double		pause_s;	/* a longer pause ends it */
	double		rate;		/* percent per second */
};

/*
 * Add a finite value, and update climb->active.  Times must not decrease.  A
 * value that "fluctuates" must also exceed its peaks of the last week.
 */
void	climb_step(struct climb *climb, double value, int64_t at_ms,
	    bool fluctuates);
/* Estimate when an active climb gets from the value to the limit. */
struct trend_span climb_time_to(const struct climb *climb, double value,
	    double limit);

#endif
