/*
 * Compares a metric with a limit, with hysteresis, as defined in
 * include/drover/tables/thresholds.def.  The verdicts are then debounced; see
 * dwell.h.  NaN neither raises nor clears.  Does no I/O and uses at most
 * THRESHOLD_BYTES_MAX.
 */
#ifndef DROVER_DETECT_THRESHOLD_H
#define DROVER_DETECT_THRESHOLD_H

#include <stddef.h>

#include "detect/dwell.h"
#include "detect/fault.h"
#include "detect/rate.h"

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
/* Return the dwell times for the rule's verdicts. */
struct dwell_times threshold_times(const struct threshold_rule *rule,
	    int64_t gap_ms);

enum verdict threshold_verdict(const struct threshold_limit *limit,
	    double value);

#endif
