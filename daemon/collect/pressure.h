/*
 * Pressure stall information.  The share of time that tasks were stalled since
 * the last sample is computed from the growth of "total".  The kernel's own
 * averages are not used, because they lag.
 */
#ifndef DROVER_COLLECT_PRESSURE_H
#define DROVER_COLLECT_PRESSURE_H

#include "collect/round.h"
#include "collect/source.h"

/* Stalled time in microseconds. */
struct pressure_totals {
	double	some;
	double	full;
};

struct pressure_file {
	struct collect_source		source;
	struct pressure_totals	before;
	enum node_metric	some;
	/* Metric for "full" pressure, or NODE_METRICS if there is none. */
	enum node_metric	full;
};

struct pressure {
	struct pressure_file	cpu;
	struct pressure_file	memory;
	struct pressure_file	io;
};

void	pressure_open(struct pressure *pressure, const char *root);
void	pressure_close(struct pressure *pressure);
void	pressure_retry(struct pressure *pressure);
void	pressure_sample(struct pressure *pressure, struct collect_round *round);

/* Parse a pressure file.  Missing fields are NaN. */
void	pressure_parse(struct collect_text text,
	    struct pressure_totals *totals);

#endif
