/*
 * What the learned predictors see of an object: the signals of one class of
 * predictors.def, followed in time, and the features that are made of them.
 * The trainer and the core use the same.  Does no I/O and takes no memory.
 *
 * Rows are gathered into ticks of FEATURES_TICK_MS or more and all memories
 * fade by time, so that the interval of the rows matters little.  A feature is
 * a ratio to the signal's own past, or to its limit: none has a unit.
 */
#ifndef DROVER_DETECT_FEATURES_H
#define DROVER_DETECT_FEATURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/dwell.h"
#include "detect/fault.h"
#include "detect/metric.h"

#define FEATURES_TICK_MS	10000
#define FEATURES_MAX		16	/* of one predictor, */
#define FEATURES_SIGNALS_MAX	6	/* as these */
#define FEATURES_SCALES		3
#define FEATURES_POINTS		12
/* So many times the usual time to the first token is slow. */
#define FEATURES_SLOW_TIMES	4

enum predictor_number {
#define PREDICTOR(CLASS, ...)	PREDICTOR_##CLASS,
#include "detect/predictors.def"
	PREDICTORS
};

enum feature_number {
#define FEATURE(CLASS, name, ...)	FEATURE_##CLASS##_##name,
#include "detect/predictors.def"
	FEATURES
};

/* What is predicted. */
enum predictor_failure {
	FAILURE_LIMIT,		/* the first signal is at the limit */
	FAILURE_HEAT,		/* that, or a GPU slows down for its heat */
	FAILURE_LOST,		/* the driver has lost the GPU */
	FAILURE_SLOW,		/* requests wait, and first tokens are slow, as
				   far as either is known */
	FAILURE_CARRIER,	/* the link is down */
	FAILURE_SILENCE		/* no row came for longer than a gap */
};

enum predictor_family {
	FAMILY_LEVELS,		/* follows gauges */
	FAMILY_EVENTS		/* follows errors and stalls */
};

enum feature_shape {
	SHAPE_ONE,
	SHAPE_CLIMB,	/* how often the limit is met within the horizon at the
			   slowest pace of the history, as a logarithm */
	SHAPE_GOES_ON,	/* the lesser CLIMB of this scale and the next */
	SHAPE_EASES,	/* the last pace is less than the one before */
	SHAPE_JUMPS,	/* the fastest pace is more than the slowest */
	SHAPE_RISEN,	/* share of the way from the usual to the limit */
	SHAPE_NEAR,
	SHAPE_HEADS,	/* as CLIMB, at the pace between a mean and the next
			   longer one, to 100 % */
	SHAPE_ABOVE,	/* logarithm of a mean over the usual */
	SHAPE_BOTH,	/* the lesser ABOVE of two signals */
	SHAPE_BEYOND,	/* ABOVE of one less that of the other */
	SHAPE_GROWS,	/* logarithm of a mean over the next longer one */
	SHAPE_FALLS,	/* the other way round */
	SHAPE_LASTS,	/* share of the last while above the usual, of the
			   signal of the two that has less */
	SHAPE_INSTEAD,	/* LASTS of one while the other is not known */
	SHAPE_ALONE,	/* the same of ABOVE */
	SHAPE_SHARE	/* of 100 %, the higher of two means */
};

struct predictor_rule {
	const char			*name;		/* as in the table */
	enum fault_class		 number;
	enum fault_class		 foreseen;
	enum drover_metric_scope	 scope;
	enum drover_device_kind		 kind;
	enum predictor_failure		 failure;
	double				 limit;
	int64_t				 horizon_ms;
	enum predictor_family		 family;
	const char			*what;
};

struct feature_rule {
	enum predictor_number	 predictor;
	const char		*name;
	enum feature_shape	 shape;
	int			 signal;
	int			 other;
	int			 scale;
	int			 direction;
	double			 sign;
	const char		*words;
};

/* What was measured at one moment; what is not known is NaN. */
struct features_row {
	int64_t		 at_ms;
	const double	*own;		/* by the metrics of the object, */
	const double	*node;		/* and of its node, or NULL */
	double		 round_trip_ms;	/* to the nearest other node */
};

struct features_signal {
	double	counted;		/* the counter's last value */
	double	sum;			/* of this tick: value times seconds */
	float	sum_s;
	float	known_s;		/* it was seen for so long */
	float	missed_s;		/* and lately not */
	float	mean[FEATURES_SCALES];	/* short to long */
	float	usual;
	float	lasts[2];		/* share of ticks above the usual */
};

/* Means of the first signal over equal times, the oldest first. */
struct features_history {
	float	point[FEATURES_POINTS];
	float	sum;
	float	sum_s;
};

struct features {
	enum predictor_number	 predictor;
	int64_t			 gap_ms;
	int64_t			 row_ms;
	int64_t			 tick_ms;
	int64_t			 known_ms;	/* history that it has */
	bool			 seen;
	bool			 fresh;		/* means begin anew */
	bool			 sound;		/* it was seen not failed */
	bool			 failing;	/* in the last row */
	struct dwell		 failed;
	struct features_signal	 signal[FEATURES_SIGNALS_MAX];
	struct features_history	 history[FEATURES_SCALES];
};

enum features_event {
	FEATURES_NOTHING,
	FEATURES_TICK,		/* there are new features */
	FEATURES_FAILURE,	/* it began, at failed.since_ms */
	FEATURES_GAP		/* nobody looked for a while */
};

const struct predictor_rule *predictor_rule(enum predictor_number predictor);
const struct feature_rule *feature_rule(size_t feature);
/* How many features it has, from *first on. */
size_t	features_of(enum predictor_number predictor, size_t *first);
/* The metric that it follows first. */
const struct detect_metric *features_metric(enum predictor_number predictor);

/* Rows further apart than gap_ms are a gap. */
void	features_init(struct features *features,
	    enum predictor_number predictor, int64_t gap_ms);
/* Rows come in the order of their times. */
enum features_event features_step(struct features *features,
	    const struct features_row *row);
/*
 * The features as of the last tick, all finite.  False: there is no sign of a
 * failure, or it has come; then nothing is to be predicted.
 */
bool	features_get(const struct features *features, float x[FEATURES_MAX]);

#endif
