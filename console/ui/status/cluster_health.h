/*
 * The overall health of the cluster, shown in the first line of every screen.
 */
#ifndef DROVER_UI_CLUSTER_HEALTH_H
#define DROVER_UI_CLUSTER_HEALTH_H

#include "data/model.h"

struct cluster_health {
	/* The worst severity of all nodes, faults, processes and models. */
	unsigned int			 severity;
	/* plans waiting for an operator */
	int				 plans;
	/* number of those that await approval, not a review */
	int				 proposed;
	/* A drover process that is hung or keeps exiting, or NULL. */
	const struct drover_process_row	*process;
	/* that process is the only problem */
	bool				 hidden;
};

struct cluster_health cluster_health_of(const struct model *model);
/* Return true for a fault that is open or under repair, and not silenced. */
bool	fault_is_confirmed(const struct drover_fault_row *fault);
/* Return true if droverd has unexpectedly stopped updating the data. */
bool	cluster_is_stale(const struct model *model);
/* Return true if the process is hung or in backoff, and its node is up. */
bool	process_is_ill(const struct model *model,
	    const struct drover_process_row *process);
/* Describe the problem of such a process, as in "hangs" or "keeps exiting". */
const char *process_trouble(const struct drover_process_row *process);

#endif
