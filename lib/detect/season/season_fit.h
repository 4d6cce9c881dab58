/* Fits the models of season.h at one origin. */
#ifndef DROVER_DETECT_SEASON_FIT_H
#define DROVER_DETECT_SEASON_FIT_H

#include <stdbool.h>

#include "detect/season/season.h"

#define SEASON_DAYS	(SEASON_HISTORY / SEASON_DAY)

/*
 * Each model combines one trend, one seasonal pattern and one anchor, which is
 * the recent period that sets the forecast's level.  One further model repeats
 * the last week.
 */
enum { SEASON_FLAT, SEASON_LINEAR, SEASON_SCALED, SEASON_TRENDS };
enum { SEASON_DAILY, SEASON_WEEKLY, SEASON_PATTERNS };
enum { SEASON_LAST_WEEK, SEASON_LAST_DAY, SEASON_LAST_HOURS, SEASON_ANCHORS };
#define SEASON_MODELS	(SEASON_TRENDS * SEASON_PATTERNS * SEASON_ANCHORS + 1)

/* History in reverse: day 0 ends with the last known value.  NaN is unknown. */
struct season_past {
	int	days;
	double	value[SEASON_DAYS][SEASON_DAY];
	/* Level of each day, with the daily pattern removed. */
	double	level[SEASON_DAYS];
	double	peak[SEASON_DAYS];	/* highest value of each day */
};

struct season_fit {
	bool	known;
	double	slope[SEASON_TRENDS];	/* per hour */
	/* Relative growth of the pattern per hour. */
	double	growth[SEASON_TRENDS];
	/* Indexed by hours after the origin. */
	double	last_week[SEASON_WEEK];
	double	pattern[SEASON_TRENDS][SEASON_PATTERNS][SEASON_WEEK];
	double	anchor[SEASON_TRENDS][SEASON_PATTERNS][SEASON_ANCHORS];
};

/* Fill "past" from "count" hourly values, at most SEASON_HISTORY. */
void	season_past_fill(struct season_past *past, const double *values,
	    size_t count);
/* Fit the models to the day "origin" and the days before it. */
void	season_fit(const struct season_past *past, int origin,
	    struct season_fit *fit);
/* Evaluate every model at an hour after the origin, counted from 0. */
void	season_fit_at(const struct season_fit *fit, int hour,
	    double said[SEASON_MODELS]);

#endif
