/*
 * Loads the curves of a graph.  Those of the local node are read from its
 * files.  The others are requested from droverd, which asks their owner; if
 * that fails, they show what the local node has recorded.
 */
#ifndef DROVER_UI_FETCH_H
#define DROVER_UI_FETCH_H

#include "asker.h"
#include "data/model.h"
#include "draw/graph.h"

/* Must be zeroed before first use. */
struct fetch {
	struct asker	*asker;
	/* The number of each curve's pending request, or 0. */
	uint32_t	 pending[GRAPH_CURVES];
	bool		 local[GRAPH_CURVES];	/* it is the second attempt */
	uint32_t	 number;
	/* The directory of the segments; "" if droverd is remote. */
	char		 directory[PATH_MAX];
};

/* Start loading, in place of any earlier load.  place may be NULL. */
void	fetch_start(struct fetch *fetch, struct graph *graph,
	    const struct model *model, const struct client_place *place);
bool	fetch_is_pending(const struct fetch *fetch);
/* Return a descriptor that is readable when a response arrives, or -1. */
int	fetch_descriptor(const struct fetch *fetch);
/* Apply the responses that have arrived, or all of them if "wait" is set. */
void	fetch_apply(struct fetch *fetch, struct graph *graph, bool wait);
void	fetch_close(struct fetch *fetch);

#endif
