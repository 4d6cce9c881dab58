/*
 * Compares a metric with a limit, with hysteresis, as defined in
 * include/drover/tables/thresholds.def.  The verdicts are then debounced; see
 * dwell.h.  NaN neither raises nor clears.  Does no I/O and uses at most
 * THRESHOLD_BYTES_MAX.
 */
#ifndef DROVER_DETECT_THRESHOLD_H
#define DROVER_DETECT_THRESHOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/dwell.h"
#include "detect/fault.h"

/*
 * rate.c: The growth of a counter over a sliding window.  Does no I/O and uses
 * at most RATE_BYTES_MAX.
 *
 * The window has RATE_PARTS buckets, so the result covers up to one bucket
 * less than the window.  A decrease is a counter reset and counts as no
 * growth.  NaN is ignored, and growth during a gap is counted when the gap
 * ends.
 */
#define RATE_PARTS	12
#define RATE_BYTES_MAX	128

struct rate {
	double	part[RATE_PARTS];	/* growth in each bucket */
	double	value;
	int64_t	at_ms;			/* time of the last value */
	int32_t	over_ms;
	bool	seen;
};

void	rate_init(struct rate *rate, int32_t over_ms);
/* Add a value.  Returns false if it is the first or is unknown. */
bool	rate_step(struct rate *rate, double value, int64_t at_ms);
/* Return the growth within over_ms before the last value. */
double	rate_growth(const struct rate *rate);

#define THRESHOLD_BYTES_MAX	160

enum comparison {
	COMPARISON_NONE,
	COMPARISON_ABOVE,
	COMPARISON_BELOW,
	COMPARISON_RISES,
	COMPARISON_BITS
};

struct threshold_limit {
	enum comparison	comparison;
	size_t		metric;		/* index in the metric table */
	int64_t		raise_milli;
	int64_t		clear_milli;
};

struct threshold_rule {
	enum fault_class		number;
	enum drover_metric_scope	scope;
	enum drover_device_kind		kind;
	struct threshold_limit		limit;
	int32_t				over_ms;
	int64_t				dwell_ms;
	/* A second condition, or COMPARISON_NONE. */
	struct threshold_limit		with;
	const char			*text;
};

struct threshold {
	struct rate	rate;		/* used for COMPARISON_RISES */
	/* The average, growth or sample that is compared with the limit. */
	double		value;
	int64_t		at_ms;		/* when value was updated */
};

const struct threshold_rule *threshold_rule_at(size_t i);

void	threshold_init(struct threshold *threshold,
	    const struct threshold_rule *rule);
/* Evaluate one row of the metrics of rule->scope. */
enum verdict threshold_step(struct threshold *threshold,
	    const struct threshold_rule *rule, const double *values,
	    int64_t at_ms);
struct dwell_times threshold_times(const struct threshold_rule *rule,
	    int64_t gap_ms);

enum verdict threshold_verdict(const struct threshold_limit *limit,
	    double value);

#endif
