/*
 * Extrapolates a metric to its limit, with a trend (trend.h) or a climb
 * (climb.h) for each row of include/drover/tables/trends.def.  Does no I/O and
 * uses at most FORESEE_BYTES_MAX.
 */
#ifndef DROVER_DETECT_FORESEE_H
#define DROVER_DETECT_FORESEE_H

#include <stddef.h>

#include "detect/dwell.h"
#include "detect/fault.h"
#include "detect/predict/climb.h"
#include "detect/predict/trend.h"

#define FORESEE_BYTES_MAX	(TREND_BYTES_MAX + 320)

/*
 * Trends often reverse, for example after a cleanup, so each trend records how
 * often it was right.  When the fitted line reaches the limit within the
 * horizon, the trend opens an internal prediction, called a claim.  The claim
 * is evaluated when it is due, or earlier if the value reaches the limit or
 * falls below its starting point.  The trend has continued if the value
 * covered at least half of the distance to the limit.  A repair after a
 * warning discards the claim, whose outcome is then unknown.
 *
 * Probabilities are multiplied by the share of trends that continued.  The
 * prior for that share is FORESEE_GOES_ON, weighted as FORESEE_GOES_ON_OF
 * claims.  Old results decay with the time constant FORESEE_RECORD_MS.
 */
#define FORESEE_GOES_ON		0.8	/* measured on simulated nodes */
#define FORESEE_GOES_ON_OF	8.0
#define FORESEE_RECORD_MS	INT64_C(86400000)
/* Minimum unadjusted probability at which a claim is opened. */
#define FORESEE_CLAIM		0.9
/*
 * A claim fails if the value drops by this share of its distance to the limit.
 */
#define FORESEE_FELL		0.1
/* Slower growth, such as that of logs, does not add to the age of a burst. */
#define FORESEE_HORIZONS	3

struct trend_rule {
	enum fault_class		number;
	enum fault_class		foreseen;
	enum drover_metric_scope	scope;
	enum drover_device_kind		kind;
	size_t				metric;
	int64_t				limit_milli;	/* upper limit */
	int32_t				window_ms;	/* 0 for a climb */
	int64_t				horizon_ms;
	int32_t				raise_ppm;
	int32_t				clear_ppm;
	/* The remaining members apply to a climb; see climb_init(). */
	enum climb_nature		nature;
	uint32_t			span_s;
	int64_t				full_milli;	/* see trends.def */
};

struct foresee {
	union {
		struct {
			struct trend	trend;
			double		fitted_value;	/* at the latest fit */
			bool		averted; /* that fit found a repair */
			/* The caller sets until when these are recent. */
			int64_t		warned_until_ms, repair_until_ms;
		};
		struct climb	climb;
	};
	/* Probability of reaching the limit, or NaN if not yet known. */
	double		probability;
	double		value;		/* latest value */
	struct dwell	reached;
	/* When the limit was last more than FORESEE_HORIZONS horizons away. */
	int64_t		flat_ms;
	bool		ended;		/* the growth has stopped */
	struct dwell	full;		/* the resource is nearly exhausted */
	/* When the open claim is due, or 0 if there is none. */
	int64_t		claim_due_ms;
	double		claim_value;
	/* When decay was last applied to the results of past claims. */
	int64_t		record_ms;
	double		went_on;
	double		turned;
};

/*
 * The limit counts as reached once the value has been at or above it for
 * FORESEE_REACHED_MS.  That state ends once the value has been at least
 * FORESEE_LEFT_SHARE below the limit for FORESEE_LEFT_MS.
 */
#define FORESEE_REACHED_MS	10000
#define FORESEE_LEFT_MS		60000
#define FORESEE_LEFT_SHARE	0.02

const struct trend_rule *trend_rule_at(size_t i);

void	foresee_init(struct foresee *foresee, const struct trend_rule *rule);
/* Return the fraction of past trends that continued towards the limit. */
double	foresee_goes_on(const struct foresee *foresee);
/*
 * Estimate when the fitted line reaches the limit.  The slope's confidence
 * interval assumes linear growth, but leaks tend to accelerate.  The span
 * therefore covers at least FORESEE_SOONER to FORESEE_LATER times the expected
 * time.  These factors gave 90 % coverage on simulated nodes.
 */
#define FORESEE_SOONER		(1.0 / 3)
#define FORESEE_LATER		1.5
struct trend_span foresee_span(const struct foresee *foresee,
	    const struct trend_rule *rule);
/* Return the period that a prediction covers, which can exceed the rule's. */
int64_t	foresee_horizon(const struct trend_rule *rule,
	    const struct trend_span *span);
/* Process a sample.  A trend returns UNKNOWN unless it fitted a new line. */
enum verdict foresee_step(struct foresee *foresee,
	    const struct trend_rule *rule, const double *values,
	    int64_t at_ms);
/* Return true if a trend leaves enough time to see whether the growth stops. */
bool	foresee_can_wait(const struct foresee *foresee,
	    const struct trend_rule *rule);
/*
 * Call after each known sample of a climb.  Returns true while the resource is
 * nearly exhausted, for any reason other than a deliberate allocation.
 */
bool	foresee_is_full(struct foresee *foresee, const struct trend_rule *rule,
	    int64_t at_ms, int64_t gap_ms);
/* Call with every sample.  Returns true once when the limit is reached. */
bool	foresee_reached(struct foresee *foresee,
	    const struct trend_rule *rule, const double *values,
	    int64_t at_ms, int64_t gap_ms);
/* Return dwell times that raise after two consecutive bad verdicts. */
struct dwell_times foresee_times(const struct trend_rule *rule, int64_t gap_ms);

/*
 * GPU memory that no backend accounts for is leaking if even the lower bound
 * of its slope adds LEAK_BYTES in LEAK_WINDOW_MS.  The leak ends when the
 * growth falls below half of LEAK_BYTES.
 */
#define LEAK_WINDOW_MS	1200000
#define LEAK_BYTES	(128.0 * 1024 * 1024)

struct leak {
	struct trend	trend;
	double		start_bytes;	/* level before the leak, or NaN */
	double		grown_bytes;
	bool		stopped;	/* the memory is no longer growing */
};

void	leak_init(struct leak *leak);
enum verdict leak_step(struct leak *leak, double unclaimed_bytes,
	    int64_t at_ms);
struct dwell_times leak_times(int64_t gap_ms);

#endif
