/*
 * A simulated node (one CSV file of the set llmsim), row by row as droverd
 * would have measured it: drover's metrics in drover's units, counters where
 * it has counters, NaN for what the simulator lacks.  A column for which
 * drover collects nothing is left out: fans, the temperature of a GPU's
 * memory, the 99th percentile of TTFT, the skew of the clock, descriptors.
 *
 * Three things that droverd reads directly are derived here.  A GPU without
 * clock and power is lost.  A link that moves no byte has no carrier.  Busy
 * slots are what it takes to generate the tokens at their pace (Little's law).
 */
#ifndef DROVER_BENCH_LLMSIM_H
#define DROVER_BENCH_LLMSIM_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/detect.h"
#include "detect/metric.h"

enum llmsim_part {
	LLMSIM_NODE,
	LLMSIM_GPU,
	LLMSIM_FILESYSTEM,
	LLMSIM_NIC,
	LLMSIM_BACKEND,
	LLMSIM_PARTS
};

struct llmsim_row {
	int64_t	at_ms;			/* the file's, since the epoch */
	/* False: the node is dead, all is NaN, and no detector is run.  Its
	   counters begin anew afterwards. */
	bool	runs;
	/* Of its heartbeats, as another node sees them. */
	double	round_trip_ms;
	double	beats_missed;		/* since the row before */
	/* By the table of metrics of each scope; the node's is longest. */
	double	value[LLMSIM_PARTS][DETECT_NODE_METRICS];
};

struct llmsim;

/* 0, or a negative errno; -EINVAL: the first column is not "timestamp". */
int	llmsim_open(struct llmsim **sim, const char *path);
/* The next row, until the next call; NULL: there is no more. */
const struct llmsim_row *llmsim_next(struct llmsim *sim);
void	llmsim_close(struct llmsim *sim);

const struct detect_subject *llmsim_subject(enum llmsim_part part);
/* What the node itself knows of it: nothing while its link is down. */
double	llmsim_round_trip_ms(const struct llmsim_row *row);
/* What detect_step() takes of a part; it points into row. */
struct detect_row llmsim_detect_row(const struct llmsim_row *row,
	    enum llmsim_part part);

/* The detectors of one node, fed in the order in which the core feeds them. */
struct llmsim_node {
	struct detect		*detect[LLMSIM_PARTS];
	enum judge_canary	 canary;
	int64_t			 canary_ms;
	bool			 wants_canary;
};

/* -ENOMEM; then there is nothing to end. */
int	llmsim_node_begin(struct llmsim_node *node);
/* A canary that is wanted ends with the next row, as its requests do. */
void	llmsim_node_step(struct llmsim_node *node,
	    const struct llmsim_row *row, const struct finding_sink *sink);
void	llmsim_node_end(struct llmsim_node *node);

#endif
