/*
 * Detects a sustained climb of a percentage towards 100.  Does no I/O.
 *
 * A trend (trend.h) needs a window that suits the rate of growth, and a pause
 * ends it.  A climb records when the value first passed each percent since its
 * last fall, so it works alike for minutes and for weeks, and for growth in
 * steps or bursts.  growth.h evaluates that record.
 */
#ifndef DROVER_DETECT_CLIMB_H
#define DROVER_DETECT_CLIMB_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/predict/growth.h"
#include "detect/predict/routine.h"
#include "detect/predict/trend.h"

#define CLIMB_LEVELS	101
#define CLIMB_PARTS	6
/* A smaller drop is noise, so the rise that follows it is not growth. */
#define DROP_MIN_PERCENT	2
/* A restarted process has less than this share of its earlier usage. */
#define RESTART_SHARE		0.4

enum climb_nature {
	CLIMB_PLAIN,
	/* Ordinary jobs take much of the resource for a few minutes. */
	CLIMB_SHARED,
	/* A limit of a process.  The usage falls when the process restarts. */
	CLIMB_PROCESS,
	/* Programs reserve the resource, so every jump is deliberate. */
	CLIMB_RESERVED,
	/* The value fluctuates, and must exceed its peaks of the last week. */
	CLIMB_DEMAND
};

/* The range of the value within the last span_s, in equal parts. */
struct climb_envelope {
	float		high[CLIMB_PARTS], low[CLIMB_PARTS];
	uint32_t	part;		/* number of the current part */
	uint32_t	dip_s;		/* when it was last below its peak */
};

/* Times in seconds count from start_ms. */
struct climb {
	/* 0 if the time is unknown, or a model load has caused the rise. */
	uint32_t	passed_s[CLIMB_LEVELS];
	enum climb_nature nature;
	uint32_t	span_s;		/* see climb_init() */
	struct climb_envelope envelope;
	int64_t		start_ms;
	uint32_t	now_s;
	double		value;		/* the latest value, or peak */
	int		level;
	/* The highest recent level from which the value fell, and when. */
	int		turn_level;
	uint32_t	turn_s, earlier_turn_s;
	/* The lowest and the highest level since the last fall. */
	int		trough_level, peak_level;
	uint32_t	peak_s;
	double		percent_s;	/* recent time per percent, or 0 */
	int		active_pace;	/* when it was last measured, or 0 */
	struct routine	routine;
	/* After a false warning, the next one needs this level. */
	uint8_t		rearm_level;
	uint32_t	loading_until_s;
	/* Set by the caller before each step. */
	float		limit;		/* the usage that counts as exhausted */
	bool		repairing;	/* a fall is the work of a plan */
	bool		bounded;	/* the growth has a size that fits */
	bool		restarted;	/* a server has just exited */
	/* The fall that has yet to be judged, unless its level is 0. */
	struct climb_fall {
		uint8_t		level, pace;
		bool		settled;	/* it follows a long rest */
		uint32_t	at_s;
	}		fall;
	/* A pause counts as a false warning, unless a repair follows. */
	bool		doubted;
	bool		started;
	bool		active;
	bool		due;		/* see growth_is_due() */
	/* These describe the active climb. */
	struct growth	growth;
	float		pause_s;	/* a longer pause ends it */
	/* These are set by climb_mark_reported(). */
	bool		reported;
	bool		came_true;
	int		top_level;	/* highest level of this climb */
	int		low_level;	/* lowest level since the top */
	/* The highest level since the last drop, and the time of that rise. */
	int		refill_level;
	uint32_t	refill_s;
};

/*
 * Unless span_s is 0, the climb follows the highest value of that period.  This
 * reveals a leak beneath a load that rises and falls within the period.
 */
void	climb_init(struct climb *climb, enum climb_nature nature,
	    uint32_t span_s);
/* Add a finite value, and update climb->active.  Times must not decrease. */
void	climb_step(struct climb *climb, double value, int64_t at_ms);
/*
 * Report that a model is being loaded, which may take until duration_s from
 * now.  If the value has just jumped, that growth is deliberate.
 */
void	climb_note_load(struct climb *climb, uint32_t duration_s);
/* Let an active climb, which has caused a warning, survive a small drop. */
void	climb_mark_reported(struct climb *climb);
/* Record that the value is at its limit, which confirms a reported climb. */
void	climb_mark_reached(struct climb *climb);
/* Return true if growth like the current one has stopped here before. */
bool	climb_is_routine(const struct climb *climb);
/* Return true if a deliberate allocation explains the current value. */
bool	climb_is_intended(const struct climb *climb);
/* Return for how long a reported climb has been overdue to rise, or 0. */
double	climb_get_pause(const struct climb *climb);
/* Estimate when an active climb reaches the limit. */
struct trend_span climb_time_to(const struct climb *climb, double limit);

#endif
