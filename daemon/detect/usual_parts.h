/*
 * The parts of struct usual, for usual*.c and their tests alone.  Zero is
 * the state of each before it has learned anything.
 */
#ifndef DROVER_DETECT_USUAL_PARTS_H
#define DROVER_DETECT_USUAL_PARTS_H

#include <math.h>
#include <string.h>

#include "detect/usual.h"

#define HOUR_MS		INT64_C(3600000)
#define DAY_MS		(24 * HOUR_MS)
#define WEEK_MS		(7 * DAY_MS)

/* Values are cut to this, so that no float made of them overflows. */
#define VALUE_MAX	1e24f
#define TINY		(1 / VALUE_MAX)
#define RANK_BINS	64
#define RANK_SAMPLES_MIN 150
#define DAY_SLOTS	96
#define FACTORS		3
#define PEAK_HOURS	168
/* More periods in a row without a value are a gap of that metric. */
#define MISSED_MAX	3

/* The distance of a value, or of its short mean, from: */
enum usual_channel {
	CHANNEL_SEASON,		/* the profile of this time of day */
	CHANNEL_SHIFT,		/* the long mean */
	CHANNEL_RISE,		/* a shorter one, upwards only */
	CHANNEL_RATIO,		/* the last hour's, as a ratio */
	CHANNEL_UNREST,		/* (of its moves) their long mean */
	CHANNEL_STEP,		/* the forecast */
	CHANNEL_JOLT,		/* the short mean, in recent moves */
	CHANNEL_ALONE,		/* the forecast and what moves them all */
	CHANNELS
};

/* The past of one channel: a histogram in quarter octaves. */
struct usual_rank {
	float	total;
	float	record;
	float	gate;			/* what is below is common */
	float	bins[RANK_BINS];	/* downwards from that of the record */
};

/* What is learned of one metric. */
struct usual_baseline {
	float	periods, run;		/* in all; since the last gap */
	float	last;
	float	mean16, mean64, mean256, mean512;	/* of so many periods */
	float	level, trend;		/* Holt's */
	float	moves12, moves512;	/* means of |x - last| */
	float	misses;			/* mean of |x - profile| */
	float	loadings[FACTORS];
	float	profile[2 * DAY_SLOTS];	/* weekdays, then the weekend */
	uint8_t	visits[2 * DAY_SLOTS];
	struct usual_rank ranks[CHANNELS];
};

/* One metric in the period that is open, or was closed last. */
struct usual_track {
	char		*name;
	bool		 counter;
	double		 count;		/* a counter's last reading, or NaN */
	double		 count_seconds;	/* since then */
	double		 sum, weight;
	unsigned	 missed;	/* periods in a row */
	float		 value;		/* NaN: unknown */
	float		 expected;
	float		 step;		/* from the forecast, in usual moves */
	float		 rest;		/* of it, while factors are taken off */
	float		 excess[CHANNELS];
	struct usual_baseline baseline;
};

struct usual_clock {
	int64_t	row_ms;		/* of the last row */
	int64_t	step_ms;	/* between rows, of late */
	int64_t	open_ms;	/* when the open period began */
	bool	running;	/* those are known */
	int64_t	open_rows;
	int64_t	rows;		/* of a period, as a rule */
	int64_t	last_ms;	/* the end of the last period */
	int64_t	interval_ms;	/* between periods, as a rule */
	int64_t	odd_periods;	/* in a row at another interval */
	int64_t	periods, span_ms;
	int64_t	unaged_ms;
	int64_t	settling;	/* periods until the interval is learned */
	int64_t	phase_ms;	/* added to a time to find its slot */
	int64_t	rival_ms;	/* the same, if the last gap was a jump */
	int64_t	doubt_ms;	/* for how long both are tried */
	float	lead;		/* of the rival */
};

/* What the clock says of a row, and of the period that it ends. */
struct usual_period {
	double		row_seconds;	/* since the last; 0: not trusted */
	int64_t		length_ms;
	bool		gap;		/* before it */
	bool		unsure;		/* it may not be like the others */
	bool		changed;	/* the interval, for good */
	float		keep;		/* share of the past; 1: all */
	unsigned	slot, rival;	/* in a profile */
};

struct usual_judge {
	float	evidence;
	float	peak;			/* of it, not yet among the peaks */
	float	peaks[PEAK_HOURS];
	float	seldom, often;		/* peaks passed so often */
	int64_t	hours, hour_ms;
	float	alarms;			/* a count that fades */
	float	worst;			/* of the alarm that stands */
	int64_t	raised_ms, calm_ms;	/* so long ago; for so long */
	bool	stands;
};

struct usual {
	size_t			count;
	double			bar;
	struct usual_clock	clock;
	struct usual_judge	judge;
	struct usual_track	tracks[];
};

/* usual_means.c */
void	usual_means_reset(struct usual_track *track);
void	usual_means_add(struct usual_track *track, double seconds,
	    double value);
/* Sets track->value and opens the next period. */
void	usual_means_close(struct usual_track *track);

/* usual_clock.c: true if a row at that time ends a period. */
bool	usual_clock_row(struct usual_clock *clock, int64_t time_ms,
	    struct usual_period *period);
/* By how much the rival slot fitted better, from -1 to 1. */
void	usual_clock_vote(struct usual_clock *clock, float vote);

/*
 * usual_rank.c: -log10 of the share of the past that was no less than the
 * residual, which is then learned; 0 for what is common.
 */
float	usual_rank_step(struct usual_rank *rank, float residual);
void	usual_rank_age(struct usual_rank *rank, float keep);

/* usual_factors.c: takes from the step of each track what they share. */
void	usual_factors_step(struct usual *usual);

/* usual_channels.c: sets track->step, NaN where it cannot be told. */
void	usual_channels_open(struct usual_track *track,
	    const struct usual_period *period);
/*
 * Sets expected, and as excess the surprise above the hinge; then learns.
 * Returns a vote for the clock.
 */
float	usual_channels_step(struct usual_track *track,
	    const struct usual_period *period, float hinge);

/* usual_joint.c: all of a verdict but its time and learning. */
void	usual_joint_step(struct usual *usual, float metrics,
	    const struct usual_period *period, struct usual_verdict *verdict);

/* Unlike fmaxf() and fminf() these need no call; b if a is NaN. */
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
within(float value, float most)
{
	return smaller(larger(value, -most), most);
}

/* One step of a moving mean, which never gets subnormal: those are slow. */
static inline void
follow(float *mean, float value, float rate)
{
	float next = *mean + rate * (value - *mean);

	*mean = fabsf(next) > TINY ? next : 0;
}

#endif
