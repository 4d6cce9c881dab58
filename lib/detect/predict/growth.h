/*
 * Finds the stretch of sustained growth that ends at a percentage's peak, and
 * extrapolates it.  Does no I/O.
 *
 * The input is the time in seconds at which each whole percent was passed, or 0
 * if that is unknown.  The known times do not decrease from level to level.
 */
#ifndef DROVER_DETECT_GROWTH_H
#define DROVER_DETECT_GROWTH_H

#include <stdbool.h>
#include <stdint.h>

/* Growth to this level is reported ahead of a plain alarm at 90 %. */
#define GROWTH_ALARM_LEVEL	89
/* Levels are chosen for a limit of this many percent, or more. */
#define GROWTH_LIMIT		95

struct growth {
	int	base, top;	/* the levels of the stretch */
	/* If each day repeats the growth of the last, its size, or else 0. */
	int	daily_percent;
	float	duration_s;
	float	change;		/* recent pace, relative to the mean one */
	float	pace_s;		/* expected time for each further percent */
	float	wait_s;		/* expected wait for the next step */
	float	pause_s;	/* a longer pause means that it has stopped */
};

/*
 * Measure the growth to the level "top", which must have lasted shortest_s.
 * Returns false, and leaves *growth unchanged, if there is only a jump, too
 * little growth, or growth that is levelling off.
 */
bool	growth_measure(struct growth *growth, const uint32_t *passed_s, int top,
	    double shortest_s);
/*
 * Estimate the time from now_s until the value has risen by "percent".  It last
 * rose idle_s ago.
 */
double	growth_estimate(const struct growth *growth, const uint32_t *passed_s,
	    double value, double percent, double idle_s, double now_s);
/*
 * Return true if a warning cannot wait any longer.  If "eager" is set, the
 * warning is due as soon as the growth is convincing.
 */
bool	growth_is_due(const struct growth *growth, const uint32_t *passed_s,
	    double now_s, bool eager);
/*
 * Return true if steady growth is minutes away from a limit below GROWTH_LIMIT,
 * such as that of a small disk.
 */
bool	growth_is_imminent(const struct growth *growth,
	    const uint32_t *passed_s, double now_s, double limit);
/* Lower a level by as much as the limit is below GROWTH_LIMIT. */
int	growth_shift(double limit, int level);

#endif
