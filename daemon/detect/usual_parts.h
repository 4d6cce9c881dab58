/*
 * The parts of struct usual, for usual*.c and their tests alone.  Zero is
 * the state of each before it has learned anything.
 */
#ifndef DROVER_DETECT_USUAL_PARTS_H
#define DROVER_DETECT_USUAL_PARTS_H

#include <math.h>
#include <string.h>

#include "detect/usual.h"

#ifndef T
#define T(name, value)	(value)
#endif

#define HOUR_MS		INT64_C(3600000)
#define DAY_MS		(24 * HOUR_MS)
#define WEEK_MS		(7 * DAY_MS)

/* Values are cut to this, so that no float made of them overflows. */
#define VALUE_MAX	1e24f
#define RANK_BINS	56
#define DAY_SLOTS	96
#define SHAPES		64
#define SHAPE_AXES	5
#define FACTORS		3

enum usual_channel {
	CHANNEL_SEASON,
	CHANNEL_SHIFT,
	CHANNEL_RISE,
	CHANNEL_UNREST,
	CHANNEL_RATIO,
	CHANNEL_STEP,
	CHANNEL_SHAPE,
	CHANNEL_ALONE,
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
	float	mean4, mean16, mean64, mean256, mean512;
	float	level, trend;		/* Holt's */
	float	moves12, moves512;	/* means of |x - last| */
	float	spread;			/* mean of |x - mean512| */
	float	loadings[FACTORS];
	float	profile[2 * DAY_SLOTS];	/* weekdays, then the weekend */
	uint8_t	visits[2 * DAY_SLOTS];
	uint8_t	shapes[SHAPE_AXES][SHAPES];
	uint8_t	shape_next;
	struct usual_rank ranks[CHANNELS];
};

/* One metric in the period that is open, or was closed last. */
struct usual_track {
	char		*name;
	bool		 counter;
	double		 count;		/* a counter's last reading */
	int64_t		 count_ms;	/* -1: none */
	double		 sum, weight;
	unsigned	 missed;	/* periods in a row */
	float		 value;		/* NaN: unknown */
	float		 expected;
	float		 standard;	/* value in spreads from its mean */
	float		 alone;		/* what of that no factor explains */
	float		 excess[CHANNELS];
	struct usual_baseline baseline;
};

struct usual_clock {
	int64_t	row_ms;		/* of the last row */
	int64_t	open_ms;	/* when the open period began */
	bool	running;	/* those two are known */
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

/* What the clock says of a period. */
struct usual_period {
	int64_t		length_ms;
	bool		gap;		/* before it */
	bool		changed;	/* the interval */
	float		keep;		/* share of the past; 1: all */
	unsigned	slot, rival;	/* in a profile */
};

struct usual_judge {
	float	score;
	float	habit;		/* alarms of late, fading */
	float	peak;		/* of the last alarm */
	int64_t	since_ms;	/* it was raised */
	int64_t	calm_ms;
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
void	usual_means_add(struct usual_track *track, int64_t time_ms,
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

/* usual_factors.c: sets standard and alone of each track. */
void	usual_factors_step(struct usual *usual);

/* usual_channels.c: sets expected and excess; returns a vote. */
float	usual_channels_step(struct usual_track *track,
	    const struct usual_period *period);

/* usual_joint.c: all of a verdict but its time and learning. */
void	usual_joint_step(struct usual *usual,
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

/* One step of a moving mean, which never gets subnormal: those are slow. */
static inline void
follow(float *mean, float value, float rate)
{
	float next = *mean + rate * (value - *mean);

	*mean = fabsf(next) > 1 / VALUE_MAX ? next : 0;
}

#endif
