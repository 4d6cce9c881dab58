/*
 * A made-up node for the tests of what is usual.  Its metrics take turns to
 * be of the kinds below; all but the constants are noisy.
 */
#ifndef DROVER_TESTS_USUAL_NODE_H
#define DROVER_TESTS_USUAL_NODE_H

#include "detect/usual.h"
#include "tests/unit/detect/virtual.h"

#define NODE_METRICS	70
#define NODE_MINUTE_MS	INT64_C(60000)
#define NODE_HOUR_MS	(60 * NODE_MINUTE_MS)
#define NODE_DAY_MS	(24 * NODE_HOUR_MS)
/* A Monday, at midnight. */
#define NODE_START_MS	INT64_C(1767571200000)

enum made_kind {
	MADE_DAILY,	/* 20 at midnight, 80 at noon */
	MADE_COUNTER,	/* at that rate */
	MADE_FLAT,	/* 100 */
	MADE_CONSTANT,	/* 5 */
	MADE_ZERO,
	MADE_SPIKY,	/* 0, with bursts of any size where it is idle */
	MADE_WANDERING,	/* a gigabyte, with a random walk where it is idle */
	MADE_KINDS
};

struct made_node {
	struct usual		*usual;
	struct usual_metric	 metrics[NODE_METRICS];
	char			 names[NODE_METRICS][8];
	size_t			 count;
	struct random		 random;
	bool			 idle;		/* it has spikes and walks */
	int64_t			 time_ms;	/* the true one */
	int64_t			 wrong_ms;	/* its clock is ahead by */
	double			 state[NODE_METRICS];
	double			 added[NODE_METRICS];	/* to each row */
	double			 row[NODE_METRICS];
	struct usual_verdict	 verdict;	/* the last */
	struct usual_verdict	 raised;	/* the last that raised */
	size_t			 verdicts;
	double			 worst;		/* score, when not learning */
};

void	made_begin(struct made_node *node, size_t count, uint64_t seed);
/* Lets time pass and makes node->row, without feeding it. */
void	made_row(struct made_node *node, int64_t step_ms);
/* Feeds node->row; true if it raised an alarm. */
bool	made_feed(struct made_node *node);
/* Returns how many alarms were raised. */
size_t	made_run(struct made_node *node, int64_t span_ms, int64_t step_ms);

#endif
