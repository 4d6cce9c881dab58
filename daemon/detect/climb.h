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
	int		base_level;	/* where the measured growth started */
	/* These are set by climb_mark_reported(). */
	bool		reported;
	int		top_level;	/* highest level of this climb */
	int		low_level;	/* lowest level since the top */
	/* The highest level since the last drop, and the time of that rise. */
	int		refill_level;
	uint32_t	refill_s;
};

/*
 * Add a finite value, and update climb->active.  Times must not decrease.  A
 * value that "fluctuates" must also exceed its peaks of the last week.
 */
void	climb_step(struct climb *climb, double value, int64_t at_ms,
	    bool fluctuates);
/* Let an active climb, which has caused a warning, survive a small drop. */
void	climb_mark_reported(struct climb *climb);
/* Estimate when an active climb gets from the value to the limit. */
struct trend_span climb_time_to(const struct climb *climb, double value,
	    double limit);

#endif
