/*
 * What is usual for one object, a node or a backend, and when it is unlike
 * its own past.  Does no I/O and reads no clock; allocates in usual_new()
 * only, at most USUAL_METRIC_BYTES_MAX a metric.
 *
 * Rows come at any interval and are averaged to periods of a minute; rows a
 * minute or more apart are a period each.  For each metric several channels
 * tell how far a period is from what was expected, each is ranked among its
 * own past, and the ranks of all metrics make one score.  A verdict uses no
 * row after its own.
 *
 * Gaps, constants, jumps of the clock, counters that begin anew and a
 * changed interval raise nothing, and nothing is raised before
 * USUAL_LEARN_PERIODS periods and USUAL_LEARN_MS have been learned.
 */
#ifndef DROVER_DETECT_USUAL_H
#define DROVER_DETECT_USUAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define USUAL_METRICS_MAX	1024
#define USUAL_NAME_MAX		255
#define USUAL_METRIC_BYTES_MAX	4096
#define USUAL_CAUSES		4
#define USUAL_PERIOD_MS		60000
#define USUAL_LEARN_PERIODS	288
#define USUAL_LEARN_MS		(6 * 3600000)
/* Times are from 0 to this, the end of the year 9999. */
#define USUAL_TIME_MAX		INT64_C(253402300799999)

struct usual;

struct usual_metric {
	const char	*name;
	bool		 counter;	/* judged by its rate a second */
};

enum usual_alarm {
	USUAL_QUIET,
	USUAL_RAISED,	/* in this period; again, if it gets far worse */
	USUAL_STANDS,
	USUAL_OVER	/* in this period; QUIET or RAISED follows */
};

struct usual_cause {
	size_t	metric;		/* index in the list of usual_new() */
	double	value;		/* mean of the period; of a counter, the rate */
	double	level;		/* what is usual at this time of day */
	double	share;		/* of the score, 0 to 1 */
};

struct usual_verdict {
	int64_t			time_ms;	/* of the period's last row */
	double			score;		/* 0 or more; 1 is rare */
	double			threshold;	/* 1 or more, times the bar */
	enum usual_alarm	alarm;
	bool			learning;	/* no alarm can be raised */
	/* Largest share first; of a RAISED verdict at least one. */
	size_t			cause_count;
	struct usual_cause	causes[USUAL_CAUSES];
};

struct usual_learned {
	uint64_t	periods;
	int64_t		span_ms;	/* what they cover, without gaps */
	int64_t		last_ms;	/* of the last period; 0: none */
};

/*
 * Names are copied.  NULL with errno EINVAL for no metrics, too many, or a
 * name that is empty, too long or there twice; or with ENOMEM.
 */
struct usual	*usual_new(const struct usual_metric *metrics, size_t count);
void		 usual_free(struct usual *usual);

/*
 * Takes one value for each metric, NaN (or infinite) where it is unknown, at
 * a UNIX time.  True if that ends a period: then *verdict is written, else
 * it is left alone.  A row with a time out of range is passed over.
 */
bool	usual_step(struct usual *usual, int64_t time_ms, const double *row,
	    struct usual_verdict *verdict);

/*
 * A factor on the threshold; 1 at first, and for what is less or NaN.  It is
 * the caller's: not saved, and not changed by usual_load().
 */
void	usual_set_bar(struct usual *usual, double bar);

struct usual_learned	usual_learned(const struct usual *usual);
/* The memory that it holds. */
size_t	usual_bytes(const struct usual *usual);

/*
 * Returns the length of what is saved, which depends on the list of metrics
 * alone, and writes it if size is no less: ask with NULL and 0.  The bytes
 * are the same on every machine.
 */
size_t	usual_save(const struct usual *usual, void *buffer, size_t size);

/*
 * Replaces all that was learned.  Metrics are matched by name and kind;
 * those that were not saved begin to learn.  No alarm stands afterwards.
 * Returns how many were matched, or, with nothing changed, -EBADMSG for
 * damaged bytes and -ENOTSUP for those of another version.
 */
int	usual_load(struct usual *usual, const void *buffer, size_t length);

#endif
