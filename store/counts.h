/*
 * The counters and latency histograms of client requests.  Unlike percentiles,
 * they can be summed over time, models and routers; see docs/dev/counts.md.
 */
#ifndef DROVER_STORE_COUNTS_H
#define DROVER_STORE_COUNTS_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/rows.h>

/* Direct requests are counted under this name if their model is unknown. */
#define COUNTS_UNKNOWN_MODEL	"(unknown)"
/* The column "source" of the rows that count direct requests. */
#define COUNTS_DIRECT		"direct"

/* The counts of a model consist of three histograms and a set of counters. */
enum counts_part {
	COUNTS_TTFT,
	COUNTS_DURATION,
	COUNTS_TPOT,
	COUNTS_HISTOGRAMS,
	COUNTS_COUNTERS = COUNTS_HISTOGRAMS,
	COUNTS_PARTS
};

enum counts_counter {
	COUNTER_REQUESTS,
	COUNTER_ERRORS,
	COUNTER_ABANDONED,
	COUNTER_TOKENS,
	/* The seconds since recording started.  Only the total has these. */
	COUNTER_RECORDED,
	/* Those of them in which some requests could not be observed. */
	COUNTER_MISSED,
	COUNTS_COUNTER_COUNT
};

enum counts_bucket {
#define BUCKET(microseconds)	COUNTS_TO_##microseconds,
#include <drover/tables/buckets.def>
#undef BUCKET
	COUNTS_OVERFLOW,	/* above the last bound */
	COUNTS_BUCKETS
};

/* The names of the histograms, as in the column response_time.measure. */
extern const char *const counts_measures[COUNTS_HISTOGRAMS];
extern const char *const counts_counters[COUNTS_COUNTER_COUNT];

/* Describes how a metric is computed from the counts. */
struct counts_metric {
	enum counts_part	part;
	enum counts_counter	counter;	/* for COUNTS_COUNTERS */
	double			share;		/* 0.95 for ttft_p95 */
};

/*
 * Look up a counter, a percentile such as "ttft_p95", or a histogram such as
 * "ttft", which stands for its median.  Returns false for any other name.
 */
bool	counts_metric_find(const char *name, struct counts_metric *metric);
/* Return the histogram with this name, or COUNTS_HISTOGRAMS. */
enum counts_part counts_measure_find(const char *name);
/* Return the number of values in a part, which is at most COUNTS_BUCKETS. */
size_t	counts_width(enum counts_part part);

/* Return a bucket's upper bound.  That of COUNTS_OVERFLOW is only nominal. */
double	counts_bound_ms(size_t bucket);
/* Return the percentile in ms (0 < share <= 1), or NaN without samples. */
double	counts_quantile(const double buckets[COUNTS_BUCKETS], double share);

/* Add a measurement to a row. */
void	counts_row_measure(struct drover_response_time_row *row, double ms);
/* Add the measurements of one row to another. */
void	counts_row_merge(struct drover_response_time_row *to,
	    const struct drover_response_time_row *from);
void	counts_row_buckets(const struct drover_response_time_row *row,
	    double buckets[COUNTS_BUCKETS]);

#endif
