/*
 * The traffic of the whole cluster, now and over the last 15 minutes.  The
 * event loop loads the history once; snapshots then extend it.
 */
#ifndef DROVER_UI_RECENT_H
#define DROVER_UI_RECENT_H

#include "store/series_traffic.h"

#define RECENT_STEPS	90
#define RECENT_STEP_S	10

struct model;

struct recent {
	double	now[TRAFFIC_METRICS];
	/* Oldest first; NaN is a gap.  The last step is the current one. */
	double	value[TRAFFIC_METRICS][RECENT_STEPS];
	int64_t	step;		/* number of the last step */
	bool	loaded;		/* the history has been requested */
};

/* Add the model's snapshot to model->recent. */
void	recent_note(struct model *model);

#endif
