#include "state/gpu_history.h"

#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"

void
gpu_history_release(struct gpu_curves *history)
{
	for (int i = 0; i < GPU_MEASURES; i++)
		graph_release(&history->graphs[i]);
}

static const struct graph_curve *
find_curve(const struct graph *graph, const struct drover_device_row *gpu)
{
	for (int i = 0; i < graph->count; i++)
		if (strcmp(graph->curves[i].node, gpu->node) == 0 &&
		    strcmp(graph->curves[i].object, gpu->name) == 0)
			return &graph->curves[i];
	return NULL;
}

static void
set_curves(struct graph *graph, enum gpu_measure measure,
    const struct drover_device_row *const *gpus, int count)
{
	char spec[GRAPH_SPEC_BYTES];

	graph_clear(graph);
	graph->stale = true;
	for (int i = 0; i < count; i++) {
		str_setf(spec, sizeof(spec), "%s:%s", gpus[i]->name,
		    measure == GPU_MEASURE_BUSY ? "busy" : "used_share");
		(void)graph_add(graph, spec, gpus[i]->node, NULL, 0);
	}
}

bool
gpu_history_settle(struct gpu_curves *history, enum gpu_measure measure,
    const struct drover_device_row *const *gpus, int count, int64_t now_s)
{
	struct graph *graph = &history->graphs[measure];
	int64_t span_s = graph_windows[history->window].seconds;
	int64_t column_s = span_s / GPU_HISTORY_COLUMNS;
	int64_t end_s = (now_s / column_s + 1) * column_s;

	for (int i = 0; i < count; i++)
		if (find_curve(graph, gpus[i]) == NULL)
			set_curves(graph, measure, gpus, count);
	graph->stale |= graph->column_s != column_s;
	if (count == 0 || (!graph->stale && graph->start_s == end_s - span_s))
		return false;
	graph_span(graph, GPU_HISTORY_COLUMNS, end_s - span_s, end_s, now_s);
	return true;
}

void
gpu_history_read(const struct gpu_curves *history, enum gpu_measure measure,
    const struct drover_device_row *gpu, double values[GPU_HISTORY_COLUMNS])
{
	const struct graph_curve *curve = find_curve(&history->graphs[measure],
	    gpu);

	for (int i = 0; i < GPU_HISTORY_COLUMNS; i++)
		values[i] = curve != NULL && i < curve->data.count ?
		    curve->data.columns[i].mean : NAN;
	/* The last column is still being recorded. */
	values[GPU_HISTORY_COLUMNS - 1] = measure == GPU_MEASURE_BUSY ?
	    gpu->busy : gpu->used_share;
}
