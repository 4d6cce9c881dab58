/*
 * The recent history of each node, as sampled by the console. Each metric is
 * averaged over five-second steps that are aligned to the clock, so that curves
 * do not jitter. Counters are stored as rates per second. A step without a
 * sample is NaN and is drawn as a gap, never as zero.
 */
#ifndef DROVER_UI_TREND_H
#define DROVER_UI_TREND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "draw/format.h"
#include "draw/grid.h"

/* The node metrics from tables/metrics_*.def as an array. */
enum node_metric {
#define METRIC(name, unit, semantics, key, title, help)			\
	NODE_METRIC_##name,
#include <drover/tables/metrics_node.def>
#undef METRIC
	NODE_METRICS
};

struct metric {
	const char		*name;
	const char		*title;
	const char		*help;
	/* offset of the double in its row */
	size_t			 offset;
	enum unit		 unit;
	enum drover_semantics	 semantics;
};

extern const struct metric node_metrics[NODE_METRICS];

double	metric_value(const struct metric *metric, const void *row);
/* Add two values, ignoring NaN. The result is NaN only if both are. */
double	metric_plus(double a, double b);

#define TREND_STEPS	64
#define TREND_STEP_S	5

struct ui_trend {
	uint64_t	node;		/* hash of the node name */
	int64_t		step;		/* number of the newest step */
	int64_t		sampled_ns;
	double		last[NODE_METRICS];
	/* latest rate of each counter */
	float		rate[NODE_METRICS];
	float		sum[NODE_METRICS];	/* sum for the newest step */
	uint16_t	samples[NODE_METRICS];
	float		value[NODE_METRICS][TREND_STEPS];
};

/* An open-addressing hash table, keyed by the hash of the node name. */
struct trends {
	struct ui_trend	**place;
	uint32_t	  places;	/* a power of two; at most half used */
	uint32_t	  count;
};

/* Return the trend of a node, or NULL if it has never been sampled. */
const struct ui_trend *trend_of(const struct trends *trends, uint64_t node);
/* Record a sample. Returns false if it was ignored, for example as a repeat. */
bool	trend_note(struct trends *trends, uint64_t node,
	    const struct drover_node_row *row);
void	trends_release(struct trends *trends);

/* Draw the latest values of a metric as a sparkline, leaving gaps blank. */
void	trend_draw(const struct ui_trend *trend, enum node_metric metric,
	    struct grid *grid, int y, int x, int columns);
/* Return the number of seconds that a sparkline of this width covers. */
int	trend_seconds(int columns);

#endif
