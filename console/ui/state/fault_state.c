#include "state/fault_state.h"

#include <stdio.h>
#include <string.h>

#include "data/foreseen.h"
#include "lib/str.h"
#include "lib/util.h"

/* At least a third of the graph shows the time before the fault. */
#define COLUMNS_AFTER	(FAULT_GRAPH_COLUMNS * 2 / 3)

void
fault_state_release(struct fault_state *state)
{
	graph_release(&state->graph);
	manual_release(&state->runbook);
	memset(state, 0, sizeof(*state));
	/* Responses for the previous fault must be ignored. */
	state->graph.stale = true;
}

/* Plot the metric that the fault is about, and then its effect on clients. */
static void
add_curves(struct graph *graph, const struct drover_fault_row *fault)
{
	static const char *const effects[] = {"errors", "ttft_p95", "tokens"};
	const char *traffic = "model/" TRAFFIC_TOTAL;
	char subject[GRAPH_SPEC_BYTES], spec[2 * GRAPH_SPEC_BYTES];

	fault_metric(fault->class, fault->target, fault->device, fault->text,
	    subject, sizeof(subject));
	if (subject[0] != '\0')
		(void)graph_add(graph, subject, fault->node, NULL, 0);
	if (graph->count > 0 && graph_is_model(&graph->curves[0])) {
		traffic = subject;
		graph_clear(graph);
	}
	/* An object may have several default curves; none is loaded yet. */
	graph->count = MIN(graph->count, 1);
	for (size_t i = 0; i < ARRAY_SIZE(effects); i++) {
		str_setf(spec, sizeof(spec), "%s:%s", traffic, effects[i]);
		(void)graph_add(graph, spec, "", NULL, 0);
	}
}

/* Return the seconds per column for a fault of this age. */
static int64_t
choose_resolution(int64_t age_s)
{
	static const int64_t resolutions[] = {2, 5, 10, 30};
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(resolutions) &&
	    age_s > COLUMNS_AFTER * resolutions[i])
		i++;
	return resolutions[i];
}

bool
fault_state_settle_graph(struct fault_state *state,
    const struct drover_fault_row *fault, int64_t now_s)
{
	struct graph *graph = &state->graph;
	int64_t since_s = fault->since / NS_PER_S;
	int64_t column_s = choose_resolution(now_s - since_s);
	int64_t last_s = MIN(now_s, since_s + COLUMNS_AFTER * column_s);
	int64_t end_s = (last_s / column_s + 1) * column_s;
	int64_t start_s = end_s - FAULT_GRAPH_COLUMNS * column_s;

	if (graph->count == 0)
		add_curves(graph, fault);
	if (graph->column_s != column_s)
		graph->stale = true;
	if (!graph->stale && graph->start_s == start_s)
		return false;
	graph_span(graph, FAULT_GRAPH_COLUMNS, start_s, end_s, now_s);
	return true;
}
