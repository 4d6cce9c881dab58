#include "data/foreseen.h"
#include "lib/str.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "data/fault_metric.h"
#include "data/forecast.h"

static bool
has_prediction(const struct model *model, const struct graph_curve *curve)
{
	const struct drover_prediction_row *row = NULL;
	char own[GRAPH_SPEC_BYTES], spec[GRAPH_SPEC_BYTES];

	if (strcmp(curve->object, "node") == 0)
		str_copy(own, sizeof(own), curve->metric);
	else
		snprintf(own, sizeof(own), "%s:%s", curve->object,
		    curve->metric);
	while ((row = model_next(model, DROVER_TABLE_PREDICTION,
	    row)) != NULL) {
		if (row->outcome != DROVER_OUTCOME_OPEN ||
		    strcmp(row->node, curve->node) != 0)
			continue;
		fault_metric(row->class, row->target, row->device, row->text,
		    spec, sizeof(spec));
		if (strcmp(spec, own) == 0)
			return true;
	}
	return false;
}

struct scale
foreseen_scale(const struct model *model, const struct graph *graph, int curve)
{
	enum unit unit = graph_unit(&graph->curves[curve]);
	struct scale scale = graph_scale(graph, curve);
	const struct graph_curve *one;
	struct forecast forecast;
	double most = scale.high;
	int i;

	for (i = 0; i < graph->count && graph->now < graph->columns; i++) {
		one = &graph->curves[i];
		if (graph_unit(one) != unit || one->before_s != 0 ||
		    !has_prediction(model, one))
			continue;
		forecast_make(&one->data, graph->now, graph_ceiling(one),
		    &forecast);
		if (forecast.known)
			most = fmax(most, forecast_at(&forecast,
			    graph->columns - 1).most);
	}
	return most > scale.high ? scale_make(scale.low, most, unit) : scale;
}
