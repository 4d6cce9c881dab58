/*
 * Internals of struct usual, for usual*.c and their tests only.  All zeros is
 * the untrained state of each part.
 */
#ifndef DROVER_DETECT_USUAL_PARTS_H
#define DROVER_DETECT_USUAL_PARTS_H

#include <math.h>
#include <string.h>

#include "detect/anomaly/usual.h"
#include "lib/util.h"

/* Values are limited to this, so that derived floats cannot overflow. */
#define VALUE_MAX	1e24f
#define TINY		(1 / VALUE_MAX)
#define RANK_BINS	64
#define RANK_SAMPLES_MIN 150
#define DAY_SLOTS	96
#define FACTORS		3
#define PEAK_HOURS	168
/* A metric has a gap if it is missing for more periods than this in a row. */
#define MISSED_MAX	3

/*
 * A channel is one way of measuring how far a metric's value, or its
 * short-term mean, deviates from what is expected.
 */
enum usual_channel {
	/* Deviation from the profile for this time of day. */
	CHANNEL_SEASON,
	/* Deviation from the long-term mean. */
	CHANNEL_SHIFT,
	/* Rise above a shorter-term mean; decreases are ignored. */
	CHANNEL_RISE,
	/* Ratio to the mean of the last hour. */
	CHANNEL_RATIO,
	/* Volatility, compared with its long-term mean. */
	CHANNEL_UNREST,
	/* Deviation from the forecast. */
	CHANNEL_STEP,
	/* Not measured, but it has a place in the saved format. */
	CHANNEL_UNUSED,
	/* Deviation from the forecast, less the metrics' common movement. */
	CHANNEL_ALONE,
	CHANNELS
};

/* The history of one channel, as a histogram with four bins per doubling. */
struct usual_rank {
	float	total;
	float	record;
	/* Values below this are common and are not ranked. */
	float	gate;
	/* The bins, in descending order from the highest value (record). */
	float	bins[RANK_BINS];
};

/* The learned baseline of one metric. */
struct usual_baseline {
	/* Number of periods learned in total, and since the last gap. */
	float	periods, run;
	float	last;
	/* Moving averages over 16, 64, 256 and 512 periods. */
	float	mean16, mean64, mean256, mean512;
	/* State of the forecast by Holt's method. */
	float	level, trend;
	float	moves12, moves512;	/* means of |x - last| */
	float	misses;			/* mean of |x - profile| */
	float	loadings[FACTORS];
	/* Expected value by time of day, for weekdays and then weekends. */
	float	profile[2 * DAY_SLOTS];
	uint8_t	visits[2 * DAY_SLOTS];
	struct usual_rank ranks[CHANNELS];
};

/* The state of one metric in the current or last completed period. */
struct usual_track {
	char		*name;
	bool		 counter;
	double		 count;		/* last counter reading, or NaN */
	double		 count_seconds;	/* time since that reading */
	double		 sum, weight;
	unsigned	 missed;	/* consecutive missing periods */
	float		 value;		/* NaN: unknown */
	float		 expected;
	/* Forecast error, relative to the typical change per period. */
	float		 step;
	/* The part of "step" not yet explained by the common factors. */
	float		 rest;
	float		 excess[CHANNELS];
	struct usual_baseline baseline;
};

struct usual_clock {
	int64_t	row_ms;		/* time of the last row */
	int64_t	step_ms;	/* recent interval between rows */
	int64_t	open_ms;	/* start of the current period */
	bool	running;	/* the fields above are valid */
	int64_t	open_rows;
	int64_t	rows;		/* typical rows per period */
	int64_t	last_ms;	/* end of the last period */
	int64_t	interval_ms;	/* typical period length */
	int64_t	odd_periods;	/* consecutive atypical periods */
	int64_t	periods, span_ms;
	int64_t	unaged_ms;
	/* Periods left until a new interval has been learned. */
	int64_t	settling;
	int64_t	phase_ms;	/* added to a time to find its slot */
	/* The phase that applies if the last gap was a clock jump. */
	int64_t	rival_ms;
	int64_t	doubt_ms;	/* time left to try both phases */
	/* How much better rival_ms has fitted than phase_ms. */
	float	lead;
};

/* Timing of a row, and of the period that it completes. */
struct usual_period {
	/* Time since the previous row, or 0 if it is unreliable. */
	double		row_seconds;
	int64_t		length_ms;
	bool		gap;		/* a gap preceded the period */
	/* The period may be unrepresentative. */
	bool		unsure;
	bool		changed;	/* the interval changed permanently */
	float		keep;		/* decay factor for the history */
	/* The profile slots given by phase_ms and by rival_ms. */
	unsigned	slot, rival;
};

struct usual_judge {
	float	evidence;
	float	peak;			/* highest evidence not yet stored */
	float	peaks[PEAK_HOURS];
	float	seldom, often;		/* see SELDOM_HOURS, OFTEN_HOURS */
	int64_t	hours, hour_ms;
	/* Number of recent alarms, which decays over time. */
	float	alarms;
	/* Highest evidence during the active alarm. */
	float	worst;
	/* Time since the alarm was raised, and since the score became low. */
	int64_t	raised_ms, calm_ms;
	bool	stands;
};

struct usual {
	size_t			count;
	double			bar;
	struct usual_clock	clock;
	struct usual_judge	judge;
	struct usual_track	tracks[];
};

/* Accumulate the values of a period (usual_means.c). */
void	usual_means_reset(struct usual_track *track);
void	usual_means_add(struct usual_track *track, double seconds,
	    double value);
/* Set track->value and start the next period. */
void	usual_means_close(struct usual_track *track);

/* Return true if a row at this time completes a period (usual_clock.c). */
bool	usual_clock_row(struct usual_clock *clock, int64_t time_ms,
	    struct usual_period *period);
/* Record how much better the rival slot fitted, from -1 to 1. */
void	usual_clock_vote(struct usual_clock *clock, float vote);

/*
 * Rank a residual and add it to the history (usual_rank.c).  Returns -log10 of
 * the share of past residuals that were at least as large, or 0 if that share
 * is high.
 */
float	usual_rank_step(struct usual_rank *rank, float residual);
void	usual_rank_age(struct usual_rank *rank, float keep);

/* Remove the common factors from each track's step (usual_factors.c). */
void	usual_factors_step(struct usual *usual);

/* Set track->step, or NaN if it is unknown (usual_channels.c). */
void	usual_channels_open(struct usual_track *track,
	    const struct usual_period *period);
/*
 * Set track->expected and track->excess, which is each channel's surprise
 * above the hinge (see usual.c).  Then learn the value.  Returns a vote for
 * usual_clock_vote().
 */
float	usual_channels_step(struct usual_track *track,
	    const struct usual_period *period, float hinge);

/* Fill in a verdict, except for time_ms and learning (usual_joint.c). */
void	usual_joint_step(struct usual *usual, float metrics,
	    const struct usual_period *period, struct usual_verdict *verdict);

/* Inline forms of fmaxf() and fminf().  They return b if a is NaN. */
static inline float
larger(float a, float b)
{
	return a > b ? a : b;
}

static inline float
smaller(float a, float b)
{
	return a < b ? a : b;
}

static inline float
within(float value, float max)
{
	return smaller(larger(value, -max), max);
}

/* Update a moving mean, flushing to zero to avoid slow subnormals. */
static inline void
follow(float *mean, float value, float rate)
{
	float next = *mean + rate * (value - *mean);

	*mean = fabsf(next) > TINY ? next : 0;
}

#endif
