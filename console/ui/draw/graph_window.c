/* The time range of a graph, and its division into columns. */
#include <math.h>

#include "draw/canvas.h"
#include "draw/graph.h"
#include "lib/util.h"

/* When the graph ends now, one in this many columns shows the future. */
#define AHEAD		8

const struct graph_window graph_windows[] = {
	{ "5 min", 300 }, { "10 min", 600 },
	{ "30 min", 1800 }, { "1 h", 3600 },
	{ "3 h", 10800 }, { "12 h", 43200 }, { "1 day", DAY_S },
	{ "3 days", 3 * DAY_S }, { "1 week", 7 * DAY_S },
	{ "1 month", 30 * DAY_S }, { "3 months", 91 * DAY_S },
	{ "1 year", 365 * DAY_S }, { "2 years", 731 * DAY_S },
};
const int graph_window_count = ARRAY_SIZE(graph_windows);

int
graph_across(const struct graph *graph, enum glyph_mode mode)
{
	return graph->mode == GRAPH_HEAT_MAP || graph_is_stacked(graph) ? 1 :
	    canvas_across(mode);
}

int
graph_columns(const struct graph *graph, int width, enum glyph_mode mode)
{
	int axes = graph_right(graph) > 0 ? 2 : 1;
	int cells = width - axes * GRAPH_AXIS - 1;
	int across = graph_across(graph, mode);

	return cells < 4 ? 0 : MIN(cells * across, HISTORY_COLUMNS_MAX);
}

/* Round up to a regular interval, so that column boundaries stay fixed. */
static int64_t
round_width(int64_t seconds)
{
	static const int64_t widths[] = { 1, 2, 3, 4, 5, 6, 10, 12, 15, 20,
		30, 40, 60, 90, 120, 180, 240, 300, 360, 600, 900, 1200,
		1800, 2400, 3600, 5400, 7200, 10800, 14400, 21600, 28800,
		43200, DAY_S, 2 * DAY_S, 7 * DAY_S };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(widths); i++)
		if (widths[i] >= seconds)
			return widths[i];
	return (seconds + DAY_S - 1) / DAY_S * DAY_S;
}

bool
graph_settle(struct graph *graph, int columns, int64_t now_s)
{
	int64_t window_s = graph_windows[graph->window].seconds;
	int ahead = graph->end_s == 0 ? columns / AHEAD : 0;
	int64_t lead_s = (graph->until_s - now_s) * 9 / 8;
	int64_t column_s, end_s, start_s;

	if (columns <= ahead) {
		graph->columns = 0;
		return false;
	}
	/* Use up to 3/4 of the width for the time until a predicted limit. */
	if (lead_s * AHEAD > window_s && !graph->chosen) {
		window_s = window_s < lead_s / 3 ? lead_s / 3 : window_s;
		ahead = (int)(columns * lead_s / (window_s + lead_s));
	}
	column_s = round_width((window_s + columns - ahead - 1) /
	    (columns - ahead));
	end_s = graph->end_s == 0 ? now_s : graph->end_s;
	end_s = (end_s + column_s - 1) / column_s * column_s + ahead * column_s;
	start_s = end_s - columns * column_s;
	graph->now_s = now_s;
	if (!graph->stale && graph->columns == columns &&
	    graph->column_s == column_s && graph->start_s == start_s)
		return false;
	graph->stale |= graph->column_s != column_s;
	graph->columns = columns;
	graph->column_s = column_s;
	graph->start_s = start_s;
	graph->now = (int)((now_s - start_s + column_s - 1) / column_s);
	if (graph->now > columns || now_s >= end_s)
		graph->now = columns;
	if (graph->at >= columns)
		graph->at = columns - 1;
	return true;
}

static void
set_span(struct graph *graph, int columns, int64_t column_s, int64_t start_s,
    int64_t end_s, int64_t now_s)
{
	column_s = MAX(column_s, 1);
	graph->window = -1;
	graph->span_s = end_s - start_s;
	graph->column_s = column_s;
	graph->start_s = start_s / column_s * column_s;
	graph->columns = (int)((end_s - graph->start_s + column_s - 1) /
	    column_s);
	if (graph->columns > columns)
		graph->columns = columns;
	graph->now_s = now_s;
	graph->now = now_s >= end_s ? graph->columns :
	    (int)((now_s - graph->start_s) / column_s);
	if (graph->now < 0)
		graph->now = 0;
}

void
graph_span(struct graph *graph, int columns, int64_t start_s, int64_t end_s,
    int64_t now_s)
{
	set_span(graph, columns, (end_s - start_s + columns - 1) / columns,
	    start_s, end_s, now_s);
}

void
graph_span_whole(struct graph *graph, int columns, int64_t step_s,
    int64_t start_s, int64_t end_s, int64_t now_s)
{
	int64_t filled = MAX(columns - 1, 1);
	int64_t column_s = (end_s - start_s + filled - 1) / filled;

	/* Columns that straddle the stored minutes would blur a heat map. */
	if (graph->mode == GRAPH_HEAT_MAP && step_s == 0)
		column_s = round_width(column_s);
	set_span(graph, columns, MAX(column_s, step_s), start_s, end_s, now_s);
}

/* Return true if one of two periods consists of whole copies of the other. */
static bool
nests(int64_t one_s, int64_t other_s)
{
	return one_s % other_s == 0 || other_s % one_s == 0;
}

void
graph_span_rows(struct graph *graph, int columns, int64_t step_s,
    int64_t start_s, int64_t end_s)
{
	int64_t row_s = MAX(graph->curves[0].data.step_s, 1);
	int64_t now_s = graph->now_s, column_s;

	start_s = start_s / row_s * row_s;
	end_s = MIN((end_s + row_s - 1) / row_s * row_s, MAX(end_s, now_s));
	graph_span_whole(graph, columns, step_s, start_s, end_s, now_s);
	if (step_s != 0)
		return;
	column_s = round_width(graph->column_s);
	while (!nests(column_s, row_s))
		column_s = round_width(column_s + 1);
	set_span(graph, columns, column_s, start_s, end_s, now_s);
}

static bool
has_counts(const struct history_curve *data, int column)
{
	return column >= 0 && column < data->count &&
	    data->columns[column].mean > 0;
}

bool
graph_is_estimated(const struct graph *graph, int curve)
{
	const struct graph_curve *shown = &graph->curves[curve];
	const struct history_curve *data = &shown->data;
	int64_t end_s = data->start_s + data->count * data->column_s;

	if (graph_usage_counter(shown) == NULL || data->step_s <= 0)
		return false;
	return (data->start_s % data->step_s != 0 && has_counts(data, 0)) ||
	    (end_s % data->step_s != 0 && has_counts(data, data->count - 1) &&
	    end_s < graph->now_s - shown->before_s);
}

int
graph_column(const struct graph *graph, int64_t second)
{
	return second < graph->start_s ? -1 :
	    (int)((second - graph->start_s) / graph->column_s);
}

int64_t
graph_tick_step(int64_t span_s, int width, int64_t least_s)
{
	static const int64_t steps[] = { 30, 60, 120, 300, 600, 1800, 3600,
		7200, 10800, 21600, 43200, DAY_S, 2 * DAY_S, 7 * DAY_S,
		14 * DAY_S, 28 * DAY_S, 91 * DAY_S, 182 * DAY_S };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(steps) - 1; i++)
		if (steps[i] >= least_s && span_s / steps[i] * 12 <= width)
			break;
	return steps[i];
}

int64_t
graph_history_s(const struct graph *graph)
{
	const struct history_curve *data;
	int first = graph->now, i, j;

	for (i = 0; i < graph->count; i++) {
		data = &graph->curves[i].data;
		for (j = 0; graph->curves[i].before_s == 0 &&
		    j < data->count && j < first; j++)
			if (!isnan(data->columns[j].mean))
				first = j;
	}
	return (graph->now - first) * graph->column_s;
}

bool
graph_fit(struct graph *graph)
{
	int64_t known = graph_history_s(graph);
	int window = graph->window;

	if (graph->chosen || graph->end_s != 0 || known == 0 || window < 0)
		return false;
	/* To avoid oscillation, shrink only if under a quarter is filled. */
	if (known * 4 < graph_windows[window].seconds)
		while (window > 0 && graph_windows[window - 1].seconds >= known)
			window--;
	else if (known >= graph_windows[window].seconds &&
	    window < GRAPH_WINDOW)
		window++;
	if (window == graph->window)
		return false;
	graph->window = window;
	graph->stale = true;
	return true;
}

void
graph_zoom(struct graph *graph, int wider)
{
	graph->chosen = graph->stale = true;
	graph->window = MIN(MAX(graph->window + wider, 0),
	    graph_window_count - 1);
}

void
graph_pan(struct graph *graph, int windows_by_quarters)
{
	int64_t step_s = graph_windows[graph->window].seconds / 4;
	int64_t end_s = graph->end_s == 0 ? graph->now_s : graph->end_s;

	graph->chosen = graph->stale = true;
	end_s += windows_by_quarters * step_s;
	graph->end_s = end_s >= graph->now_s ? 0 : end_s;
}

void
graph_move_cursor(struct graph *graph, int columns)
{
	if (!graph->cursor) {
		graph->cursor = true;
		graph->at = graph->now < graph->columns ? graph->now - 1 :
		    graph->columns - 1;
		return;
	}
	graph->at = MAX(MIN(graph->at + columns, graph->columns - 1), 0);
}
