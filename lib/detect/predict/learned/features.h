/*
 * Feature extraction for the learned predictors.  Tracks the signals of one
 * class in predictors.def and derives its features.  Shared by the trainer and
 * the core.  Does no I/O and does not allocate.
 *
 * Rows are aggregated into ticks of at least FEATURES_TICK_MS, and all
 * averages decay with time, so the sampling interval has little effect.
 * Features are dimensionless ratios to a signal's own history or limit.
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
#define FEATURES_MAX		16	/* per predictor */
#define FEATURES_SIGNALS_MAX	6	/* per predictor */
#define FEATURES_SCALES		3
#define FEATURES_POINTS		12
/* Multiple of the baseline at which the time to first token counts as slow. */
#define FEATURES_SLOW_TIMES	4

enum predictor_number {
#define PREDICTOR(CLASS, ...)	PREDICTOR_##CLASS,
#include "detect/predict/learned/predictors.def"
	PREDICTORS
};

enum feature_number {
#define FEATURE(CLASS, name, ...)	FEATURE_##CLASS##_##name,
#include "detect/predict/learned/predictors.def"
	FEATURES
};

/* The failure that a predictor predicts. */
enum predictor_failure {
	FAILURE_LIMIT,		/* the first signal is at the limit */
	/* Like FAILURE_LIMIT, or the device is thermally throttled. */
	FAILURE_HEAT,
	/* Requests are queued, and the first token is late or unknown. */
	FAILURE_SLOW,
	FAILURE_CARRIER		/* the link is down */
};

enum predictor_family {
	FAMILY_LEVELS,		/* tracks gauges */
	FAMILY_EVENTS		/* tracks errors */
};

enum feature_shape {
	SHAPE_ONE,
	/*
	 * How fast the signal approaches its limit: the logarithm of the
	 * distance that the slowest slope covers in one horizon, relative to
	 * the distance left.
	 */
	SHAPE_CLIMB,
	/* The lesser SHAPE_CLIMB of this time scale and the next one. */
	SHAPE_GOES_ON,
	/* How far the latest slope is below the steepest slope. */
	SHAPE_EASES,
	/* How far the steepest slope exceeds the flattest slope. */
	SHAPE_JUMPS,
	/* The signal's position between its baseline and its limit. */
	SHAPE_RISEN,
	SHAPE_NEAR,
	/* Like SHAPE_CLIMB, using two moving averages and a 100 % limit. */
	SHAPE_HEADS,
	/* The logarithm of the ratio of a mean to the baseline. */
	SHAPE_ABOVE,
	/* The lesser of the SHAPE_ABOVE values of two signals. */
	SHAPE_BOTH,
	/* The difference between the SHAPE_ABOVE values of two signals. */
	SHAPE_BEYOND,
	/* The logarithm of the ratio of a mean to the next longer mean. */
	SHAPE_GROWS,
	SHAPE_FALLS,	/* the inverse of GROWS */
	/*
	 * The share of recent time spent above the baseline, for whichever of
	 * two signals has the lower share.
	 */
	SHAPE_LASTS,
	/* Share of time above the baseline; 0 if a second signal is known. */
	SHAPE_INSTEAD,
	/* Like SHAPE_ABOVE, but 0 if the feature's second signal is known. */
	SHAPE_ALONE
};

struct predictor_rule {
	const char			*name; /* name in predictors.def */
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

/* One sample.  Unknown values are NaN. */
struct features_row {
	int64_t		 at_ms;
	const double	*own;		/* the object's metrics */
	const double	*node;		/* its node's metrics, or NULL */
};

struct features_signal {
	double	counted;		/* last counter value */
	/* Sum of value times duration in seconds, over the current tick. */
	double	sum;
	float	sum_s;
	float	known_s;		/* time observed */
	/* How long the signal has been missing. */
	float	missed_s;
	/* Moving averages, from the shortest time scale to the longest. */
	float	mean[FEATURES_SCALES];
	float	baseline;
	/* Share of recent ticks above the baseline, at two time scales. */
	float	lasts[2];
};

/* Means of the first signal over equal intervals, oldest first. */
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
	int64_t			 known_ms;	/* length of history */
	bool			 seen;
	bool			 fresh; /* the means must be restarted */
	/* The object has been seen healthy at least once. */
	bool			 sound;
	/* The last row showed the failure. */
	bool			 failing;
	struct dwell		 failed;
	struct features_signal	 signal[FEATURES_SIGNALS_MAX];
	struct features_history	 history[FEATURES_SCALES];
};

enum features_event {
	FEATURES_NOTHING,
	FEATURES_TICK,		/* new features are available */
	FEATURES_FAILURE,	/* a failure started at failed.since_ms */
	FEATURES_GAP		/* sampling was interrupted */
};

const struct predictor_rule *predictor_rule(enum predictor_number predictor);
const struct feature_rule *feature_rule(size_t feature);
/* Return the number of features, and store the index of the first. */
size_t	features_of(enum predictor_number predictor, size_t *first);
/* Return the metric of the predictor's first signal. */
const struct detect_metric *features_metric(enum predictor_number predictor);

/* Initialize.  Rows further apart than gap_ms count as a gap. */
void	features_init(struct features *features,
	    enum predictor_number predictor, int64_t gap_ms);
/* Process a row.  Rows must arrive in time order. */
enum features_event features_step(struct features *features,
	    const struct features_row *row);
/*
 * Get the features as of the last tick, all finite.  Returns false if there is
 * nothing to predict, because there is no symptom or the failure has occurred.
 */
bool	features_get(const struct features *features, float x[FEATURES_MAX]);
/* Return how much hotter a GPU may get than one that reports no limit. */
double	features_heat_offset(const double *gpu);

#endif
