/*
 * Read a simulated node (one CSV file of the llmsim data set) row by row, as
 * droverd would have measured it: drover's metrics and units, counters where
 * drover uses counters, and NaN for what the simulator lacks.  Columns that
 * drover does not collect are ignored: fans, GPU memory temperature, the 99th
 * percentile of TTFT, clock skew and descriptors.
 *
 * Three values that droverd reads directly are derived here.  A GPU with no
 * clock and no power is lost.  A link with no traffic has no carrier.  Busy
 * slots follow from the token rate and the time per token (Little's law).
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
	int64_t	at_ms;			/* UNIX time from the file */
	/*
	 * False while the node is dead.  All values are then NaN, no detector
	 * runs, and the counters restart afterwards.
	 */
	bool	runs;
	/* The node's heartbeats, as another node sees them. */
	double	beats_missed;		/* since the previous row */
	/* Indexed by the metrics of each scope.  The node has the most. */
	double	value[LLMSIM_PARTS][DETECT_NODE_METRICS];
};

struct llmsim;

/*
 * Open a file.  Returns 0 or a negative errno, which is -EINVAL if the first
 * column is not "timestamp".
 */
int	llmsim_open(struct llmsim **sim, const char *path);
/*
 * Omit what drover cannot measure on a single node with Ollama: the KV cache,
 * the server's slots and queue, and heartbeats.
 */
void	llmsim_limit_to_ollama(struct llmsim *sim);
/* Return the next row, valid until the next call, or NULL at the end. */
const struct llmsim_row *llmsim_next(struct llmsim *sim);
void	llmsim_close(struct llmsim *sim);

const struct detect_subject *llmsim_subject(enum llmsim_part part);
/* Return the input of detect_step() for one part.  It points into row. */
struct detect_row llmsim_detect_row(const struct llmsim_row *row,
	    enum llmsim_part part);

/* The detectors of one node, run in the same order as in the core. */
struct llmsim_node {
	struct detect		*detect[LLMSIM_PARTS];
	enum judge_canary	 canary;
	int64_t			 canary_ms;
	bool			 wants_canary;
};

/* Create the detectors.  Returns 0, or -ENOMEM with nothing to clean up. */
int	llmsim_node_begin(struct llmsim_node *node);
/*
 * Run the detectors on a row.  A requested canary completes with the next row,
 * and succeeds if that row has tokens.
 */
void	llmsim_node_step(struct llmsim_node *node,
	    const struct llmsim_row *row, const struct finding_sink *sink);
void	llmsim_node_end(struct llmsim_node *node);

#endif
