/* Coordinates the plans that pull or remove one model on several backends. */
#ifndef DROVER_CORE_STORED_H
#define DROVER_CORE_STORED_H

#include "core/heal/healer.h"

/* The effect of a model.remove plan. */
struct stored_loss {
	double		bytes;
	unsigned int	remaining;	/* usable replicas on other backends */
	unsigned int	wanted;		/* replicas that drover maintains */
	bool		used;		/* loaded or requested anywhere */
};

struct stored_loss stored_measure(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);
/*
 * Return true if a pull must wait because another backend is fetching the
 * first replica, which can then be copied instead of downloaded again.
 */
bool	stored_pull_waits(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);

#endif
