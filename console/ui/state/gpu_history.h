/* The history of the GPUs whose cards are on the GPUs screen. */
#ifndef DROVER_UI_GPU_HISTORY_H
#define DROVER_UI_GPU_HISTORY_H

#include <drover/rows.h>

#include "draw/graph.h"

#define GPU_HISTORY_COLUMNS	60

enum gpu_measure { GPU_MEASURE_BUSY, GPU_MEASURE_MEMORY, GPU_MEASURES };

/* A zeroed struct is an empty history. */
struct gpu_curves {
	struct graph	graphs[GPU_MEASURES];	/* with a curve for each GPU */
	int		window;			/* index in graph_windows */
};

void	gpu_history_release(struct gpu_curves *history);
/*
 * Set the GPUs, of which there are at most GRAPH_CURVES, and the time range of
 * a measure's graph.  Returns true if its curves must be loaded.
 */
bool	gpu_history_settle(struct gpu_curves *history,
	    enum gpu_measure measure,
	    const struct drover_device_row *const *gpus, int count,
	    int64_t now_s);
/* Get the percentages of a GPU, oldest first.  NaN is a gap. */
void	gpu_history_read(const struct gpu_curves *history,
	    enum gpu_measure measure, const struct drover_device_row *gpu,
	    double values[GPU_HISTORY_COLUMNS]);

#endif
