/* The state of the Fault screen, whose graph and runbook the loop loads. */
#ifndef DROVER_UI_FAULT_STATE_H
#define DROVER_UI_FAULT_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

#include "data/manual.h"
#include "draw/graph.h"

#define FAULT_GRAPH_COLUMNS	120

struct fault_state {
	int64_t		id;
	/*
	 * The displayed plan, or 0.  A plan for another fault stays on the
	 * screen after it has finished, so that it can be rolled back.
	 */
	int64_t		plan;
	struct graph	graph;
	struct manual	runbook;
	int		runbook_width;	/* of the last attempt to load it */
	int		runbook_error;	/* 0 or a negative errno */
};

/* Free the graph and the runbook, and reset the state. */
void	fault_state_release(struct fault_state *state);
/*
 * Choose the curves, and a period around the start of the fault.  Returns true
 * if the curves must be loaded.
 */
bool	fault_state_settle_graph(struct fault_state *state,
	    const struct drover_fault_row *fault, int64_t now_s);

#endif
