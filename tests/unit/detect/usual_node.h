/*
 * A simulated node for the anomaly detector's tests.  Its metrics cycle
 * through the kinds below, and all except the constants are noisy.
 */
#ifndef DROVER_TESTS_USUAL_NODE_H
#define DROVER_TESTS_USUAL_NODE_H

#include "detect/anomaly/usual.h"
#include "lib/util.h"
#include "tests/unit/detect/virtual.h"

#define NODE_METRICS	70
/* Midnight on a Monday. */
#define NODE_START_MS	INT64_C(1767571200000)

enum made_kind {
	MADE_DAILY,	/* 20 at midnight, 80 at noon */
	MADE_COUNTER,	/* grows at the MADE_DAILY rate */
	MADE_FLAT,	/* 100 */
	MADE_CONSTANT,	/* 5 */
	MADE_ZERO,
	MADE_SPIKY,	/* 0, with random bursts if idle is set */
	MADE_WANDERING,	/* 1 GB, with a random walk if idle is set */
	MADE_KINDS
};

struct made_node {
	struct usual		*usual;
	struct usual_metric	 metrics[NODE_METRICS];
	char			 names[NODE_METRICS][8];
	size_t			 count;
	struct random		 random;
	bool			 idle;		/* enable bursts and walks */
	int64_t			 time_ms;	/* true time */
	int64_t			 wrong_ms;	/* clock offset */
	double			 state[NODE_METRICS];
	double			 added[NODE_METRICS];	/* offset per metric */
	double			 row[NODE_METRICS];
	struct usual_verdict	 verdict;	/* latest verdict */
	struct usual_verdict	 raised;	/* latest alarm */
	size_t			 verdicts;
	double			 worst;		/* top score after learning */
};

void	made_begin(struct made_node *node, size_t count, uint64_t seed);
/* Advance the time and generate node->row, without feeding it. */
void	made_row(struct made_node *node, int64_t step_ms);
/* Feed node->row to the detector.  Returns true if it raised an alarm. */
bool	made_feed(struct made_node *node);
/* Generate and feed rows for span_ms.  Returns the number of alarms. */
size_t	made_run(struct made_node *node, int64_t span_ms, int64_t step_ms);

#endif
