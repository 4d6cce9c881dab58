/*
 * Anomaly detection for one node or backend, against a baseline learned from
 * its own history.  Does no I/O and reads no clock.  Only usual_new()
 * allocates, at most USUAL_METRIC_BYTES_MAX per metric.
 *
 * Rows may arrive at any interval and are averaged into one-minute periods;
 * rows at least a minute apart form one period each.  For each metric, several
 * channels measure a period's deviation from its expected value.  Each
 * deviation is ranked against its own history, and the ranks of all metrics
 * are combined into one score.  A verdict never uses later rows.
 *
 * Gaps, constant metrics, clock jumps, counter resets and interval changes
 * raise no alarm.  No alarm is raised until USUAL_LEARN_PERIODS periods and
 * USUAL_LEARN_MS have been learned.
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
/* The latest valid time, which is the end of the year 9999. */
#define USUAL_TIME_MAX		INT64_C(253402300799999)

struct usual;

struct usual_metric {
	const char	*name;
	bool		 counter;	/* evaluated as a rate per second */
};

enum usual_alarm {
	USUAL_QUIET,
	/* Raised in this period, or raised again as it became much worse. */
	USUAL_RAISED,
	USUAL_STANDS,
	/* The alarm ended.  The next verdict is QUIET or RAISED. */
	USUAL_OVER
};

struct usual_cause {
	size_t	metric;		/* index in the list given to usual_new() */
	double	value;		/* the period's mean, or a counter's rate */
	double	level;		/* baseline for this time of day */
	/* This metric's share of the score, from 0 to 1. */
	double	share;
};

struct usual_verdict {
	/* Time of the period's last row. */
	int64_t			time_ms;
	/* Anomaly score, 0 or more.  A score of 1 is rare. */
	double			score;
	/* Alarm threshold: at least 1, times usual_set_bar()'s factor. */
	double			threshold;
	enum usual_alarm	alarm;
	/* The baseline is still being learned, so no alarm can be raised. */
	bool			learning;
	/*
	 * The metrics that contributed most to the score, in descending order.
	 * A USUAL_RAISED verdict has at least one.
	 */
	size_t			cause_count;
	struct usual_cause	causes[USUAL_CAUSES];
};

struct usual_learned {
	uint64_t	periods;
	int64_t		span_ms;	/* time covered, excluding gaps */
	int64_t		last_ms;	/* end of the last period, or 0 */
};

/*
 * Create a baseline, copying the names.  Returns NULL with errno ENOMEM, or
 * EINVAL if there are no or too many metrics, or a name is empty, too long or
 * duplicated.
 */
struct usual	*usual_new(const struct usual_metric *metrics, size_t count);
void		 usual_free(struct usual *usual);

/*
 * Add a row at a UNIX time, with one value per metric, non-finite if unknown.
 * Returns true and writes *verdict if the row completes a period.  A row whose
 * time is out of range is ignored.
 */
bool	usual_step(struct usual *usual, int64_t time_ms, const double *row,
	    struct usual_verdict *verdict);

/*
 * Set a multiplier for the threshold.  The default is 1, which also replaces a
 * value that is not positive.  It is not saved, and usual_load() does not
 * change it.
 */
void	usual_set_bar(struct usual *usual, double bar);

struct usual_learned	usual_learned(const struct usual *usual);
size_t	usual_bytes(const struct usual *usual);

/*
 * Serialize the baseline in a portable format if it fits in size.  Returns the
 * required length, which depends only on the list of metrics; pass NULL and 0
 * to query it.
 */
size_t	usual_save(const struct usual *usual, void *buffer, size_t size);

/*
 * Replace the learned state, and clear any alarm.  Metrics are matched by name
 * and kind, and unmatched ones start untrained.  Returns the number of matched
 * metrics, -EBADMSG if the data is corrupt, or -ENOTSUP if its version
 * differs.  On error, the state is unchanged.
 */
int	usual_load(struct usual *usual, const void *buffer, size_t length);

#endif
