/* The models of season.h, as they are fitted at one origin. */
#ifndef DROVER_DETECT_SEASON_FIT_H
#define DROVER_DETECT_SEASON_FIT_H

#include <stdbool.h>

#include "detect/season.h"

#define SEASON_DAYS	(SEASON_HISTORY / SEASON_DAY)

/* A model is a trend, a pattern and an anchor. */
enum { SEASON_FLAT, SEASON_LINEAR, SEASON_SCALED, SEASON_TRENDS };
enum { SEASON_DAILY, SEASON_WEEKLY, SEASON_PATTERNS };
enum { SEASON_LAST_WEEK, SEASON_LAST_DAY, SEASON_LAST_HOURS, SEASON_ANCHORS };
#define SEASON_MODELS	(SEASON_TRENDS * SEASON_PATTERNS * SEASON_ANCHORS)

/* Days count back: day 0 ends with the last known value.  NaN: unknown. */
struct season_past {
	int	days;
	double	value[SEASON_DAYS][SEASON_DAY];
	double	level[SEASON_DAYS];	/* without the daily pattern */
};

struct season_fit {
	bool	known;
	double	slope[SEASON_TRENDS];	/* an hour */
	double	growth[SEASON_TRENDS];	/* of the pattern, an hour */
	/* By the hour after the origin. */
	double	pattern[SEASON_TRENDS][SEASON_PATTERNS][SEASON_WEEK];
	double	anchor[SEASON_TRENDS][SEASON_PATTERNS][SEASON_ANCHORS];
};

/* Of count <= SEASON_HISTORY values. */
void	season_past_fill(struct season_past *past, const double *values,
	    size_t count);
/* From the day origin and those before it. */
void	season_fit(const struct season_past *past, int origin,
	    struct season_fit *fit);
/* What each model says of that hour after the origin, 0 being the first. */
void	season_fit_at(const struct season_fit *fit, int hour,
	    double said[SEASON_MODELS]);

#endif
