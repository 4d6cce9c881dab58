/* The charts of the History screen, and the time axis that they share. */
#include <errno.h>
#include <math.h>
#include <string.h>
#include <time.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/request_text.h"
#include "view/history_parts.h"

#define CHARTS_MAX	(2 * GRAPH_CURVES)
#define FIGURE_WIDTH	16
#define LEVELS		8	/* bar heights within one cell */
#define LOWEST_BLOCK	0x2581
#define HEAVY_RULE	0x2501
#define RANK_SELECTED	(DROVER_SEVERITY_CRITICAL + 1)

struct strip {
	const struct graph_curve *curve;
	char		 label[32];
	enum role	 role;
	const char	*counter;	/* of its total in the usage report */
	/* The present value, which the stored history lacks, or NaN. */
	double		 live;
	/* The last response that has this figure, or NULL. */
	const struct drover_request_row *last;
};

/* The position of the plots, and the period that they span. */
struct time_axis {
	int	x, width;
	int64_t	start_s, span_s;
};

static const struct {
	const char	*metric, *label, *short_label, *counter;
	enum role	 role;
} kinds[] = {
	{ "tokens", "tokens/s", "", "output_tokens", ROLE_CURVE_1 },
	{ "tpot_p50", "speed", "", NULL, ROLE_CURVE_2 },
	{ "requests", "requests", "", "requests", ROLE_CURVE_1 },
	{ "ttft_p50", "first token", "", NULL, ROLE_CURVE_6 },
	{ "errors", "failures", "", NULL, ROLE_CURVE_5 },
	{ "waiting", "waiting", "", NULL, ROLE_CURVE_3 },
	{ "gpu_busy", "GPU busy", "GPU", NULL, ROLE_CURVE_4 },
	{ "cpu_busy", "CPU busy", "CPU", NULL, ROLE_CURVE_4 },
	{ "gpu_memory_used", "GPU memory", "VRAM", NULL, ROLE_CURVE_3 },
	{ "memory_used", "memory", "RAM", NULL, ROLE_CURVE_3 },
};

static bool
is_speed(const struct graph_curve *curve)
{
	return strcmp(curve->metric, "tpot_p50") == 0;
}

/* Convert the time per token to a speed, and leave other values alone. */
static double
convert_value(const struct graph_curve *curve, double value)
{
	return !is_speed(curve) ? value : value > 0 ? MS_PER_S / value : NAN;
}

static double
get_whole(const struct graph_curve *curve)
{
	return curve->data.count == 0 ? NAN :
	    convert_value(curve, curve->data.whole);
}

static void
add_chart(struct strip *charts, int *count, const struct graph_curve *curve,
    bool names_node)
{
	struct strip *chart = &charts[*count];
	size_t i = 0;

	/* A period without requests has no latencies. */
	if (curve->error != -EINPROGRESS && graph_percentile(curve) != NULL &&
	    isnan(graph_summary(curve).max))
		return;
	while (i + 1 < ARRAY_SIZE(kinds) &&
	    strcmp(kinds[i].metric, curve->metric) != 0)
		i++;
	*chart = (struct strip){ curve, "", kinds[i].role, kinds[i].counter,
		NAN, NULL };
	if (names_node && !graph_is_model(curve))
		str_fmt(chart->label, sizeof(chart->label), "%s %s",
		    CLIP(curve->node, 12), kinds[i].short_label);
	else
		str_clip(chart->label, sizeof(chart->label), kinds[i].label);
	(*count)++;
}

/* List the charts, the most important first. */
static int
list_charts(const struct ui *ui, const struct ui_data *data,
    struct strip charts[CHARTS_MAX])
{
	const struct graph *traffic = &ui->timeline.graphs[TIMELINE_TRAFFIC];
	const struct graph *load = &ui->timeline.graphs[TIMELINE_LOAD];
	const json_t *total = json_object_get(ui->reports.users.response,
	    "total");
	bool has_tokens = json_get_integer(total, "unmetered") == 0 ||
	    json_get_integer(total, "output_tokens") > 0;
	int count = 0;

	if (traffic->count < GRAPH_CURVES)
		return 0;
	add_chart(charts, &count, &traffic->curves[has_tokens ?
	    TIMELINE_TOKENS : TIMELINE_REQUESTS], false);
	for (int i = 0; i < load->count; i++) {
		/* Short screens drop the speed chart before a node's chart. */
		if (i == (load->count > 2 ? load->count / 2 : 0))
			add_chart(charts, &count,
			    &traffic->curves[TIMELINE_SPEED], false);
		add_chart(charts, &count, &load->curves[i],
		    data_has_others(data));
	}
	if (has_tokens)
		add_chart(charts, &count, &traffic->curves[TIMELINE_REQUESTS],
		    false);
	add_chart(charts, &count, &traffic->curves[TIMELINE_WAIT], false);
	return count;
}

/* Return the mean of the columns that a cell covers, or NaN. */
static double
get_value(const struct graph_curve *curve, const struct time_axis *axis,
    int cell)
{
	const struct history_curve *data = &curve->data;
	int64_t offset_s = axis->start_s - data->start_s, first, end;
	double sum = 0;
	int count = 0;

	if (data->count == 0)
		return NAN;
	first = (offset_s + cell * axis->span_s / axis->width) / data->column_s;
	end = (offset_s + (cell + 1) * axis->span_s / axis->width) /
	    data->column_s;
	end = cell + 1 == axis->width ? end + 1 : MAX(end, first + 1);
	for (int64_t i = MAX(first, 0); i < MIN(end, data->count); i++)
		if (!isnan(data->columns[i].mean)) {
			sum += data->columns[i].mean;
			count++;
		}
	return count == 0 ? NAN : convert_value(curve, sum / count);
}

/* Draw zero as a baseline, to distinguish it from missing data. */
static void
draw_bar(struct grid *grid, int bottom, int x, int levels, enum role role)
{
	if (levels == 0)
		grid_put(grid, bottom, x, ROLE_RULE, '_');
	for (int y = bottom; levels > 0; y--, levels -= LEVELS)
		grid_put(grid, y, x, role, grid->mode == GLYPH_MODE_ASCII ?
		    (uint32_t)"...:::##"[MIN(levels, LEVELS) - 1] :
		    (uint32_t)(LOWEST_BLOCK + MIN(levels, LEVELS) - 1));
}

/* Return the speed of the slowest running response, or NaN. */
static double
get_live_speed(const struct ui_data *data)
{
	double speed = NAN;

	ROW_EACH(row, data, request)
		if (row->state == DROVER_REQUEST_STATE_RUNNING)
			speed = fmin(speed, request_current_speed(data, row));
	return speed;
}

static double
get_live_value(const struct ui_data *data, const struct graph_curve *curve)
{
	const struct drover_node_row *node = data_node(data, curve->node);

	/* In a cluster, one response says little about the median. */
	if (graph_is_model(curve))
		return is_speed(curve) && !data_has_others(data) ?
		    get_live_speed(data) : NAN;
	if (node == NULL || node->state != DROVER_NODE_STATE_UP)
		return NAN;
	for (enum node_metric i = 0; i < NODE_METRICS; i++)
		if (strcmp(node_metrics[i].name, curve->metric) == 0)
			return trend_latest(trend_of(&data->trends,
			    data_node_hash(curve->node)), i);
	return NAN;
}

static double
get_figure(const struct graph_curve *curve,
    const struct drover_request_row *row)
{
	return is_speed(curve) ? request_speed(row) : row->early ? row->ttft :
	    NAN;
}

static const struct drover_request_row *
find_last(const struct ui_data *data, const struct graph_curve *curve)
{
	const struct drover_request_row *last = NULL;
	double last_ms = 0, ended_ms;

	if (graph_percentile(curve) == NULL || data_has_others(data))
		return NULL;
	ROW_EACH(row, data, request) {
		ended_ms = (double)row->started / NS_PER_MS + row->duration;
		if (row->state == DROVER_REQUEST_STATE_DONE &&
		    ended_ms > last_ms && get_figure(curve, row) > 0) {
			last = row;
			last_ms = ended_ms;
		}
	}
	return last;
}

/*
 * Format the figure of a running response, as in "now 14 tok/s", or else of the
 * last one.  A curve has only a histogram's bucket, which is an estimate.
 */
static void
format_latest(const struct strip *chart, char text[FORMAT_BYTES])
{
	const struct graph_curve *curve = chart->curve;
	const char *mark = "";
	double value = chart->live;
	int i = curve->data.count - 1;

	while (i > 0 && isnan(curve->data.columns[i].mean))
		i--;
	if (isnan(value) && chart->last != NULL) {
		value = get_figure(curve, chart->last);
		if (is_speed(curve))
			mark = request_text_mark(chart->last, value);
	} else if (isnan(value)) {
		value = convert_value(curve, curve->data.columns[i].mean);
		mark = REQUEST_ESTIMATE_MARK;
	}
	str_fmt(text, FORMAT_BYTES, "%s %s%s%s",
	    isnan(chart->live) ? "last" : "now", mark,
	    FORMAT_SHORT(value, is_speed(curve) ? UNIT_per_s : UNIT_ms),
	    is_speed(curve) ? " tok/s" : "");
}

/*
 * Format the figure at the end of a chart.  Each has a label, because a bare
 * number would be read as the current value.  The history stores averages, so
 * it gives only a lower bound of the peak.
 */
static void
format_figure(const struct ui *ui, const struct strip *chart,
    char text[FORMAT_BYTES])
{
	const struct graph_curve *curve = chart->curve;
	double total = chart->counter == NULL ? NAN : json_get_number(
	    json_object_get(ui->reports.users.response, "total"),
	    chart->counter);

	if (!isnan(total))
		str_fmt(text, FORMAT_BYTES, "%s in all",
		    FORMAT_SHORT(total, UNIT_count));
	else if (graph_percentile(curve) != NULL)
		format_latest(chart, text);
	else if (strcmp(curve->metric, "errors") == 0)
		str_fmt(text, FORMAT_BYTES, "%s in all",
		    FORMAT_SHORT(round(get_whole(curve)), UNIT_count));
	else
		str_fmt(text, FORMAT_BYTES, "peak >=%s", FORMAT_LEAST(fmax(
		    graph_summary(curve).max, chart->live), graph_unit(curve),
		    STYLE_SHORT));
}

static void
draw_chart(const struct ui *ui, const struct strip *chart,
    const struct time_axis *axis, int y, int rows, struct grid *grid)
{
	const struct graph_curve *curve = chart->curve;
	int bottom = y + rows - 1, levels = rows * LEVELS - MIN(rows * rows, 6);
	int middle = rows > 2 ? bottom - 1 : bottom;
	char figure[FORMAT_BYTES];
	double peak = NAN, top, value;

	grid_text(grid, middle, 2, axis->x - 3, ROLE_TEXT, chart->label);
	for (int i = 0; i < axis->width; i++)
		peak = fmax(peak, get_value(curve, axis, i));
	if (isnan(peak)) {
		grid_text(grid, bottom, axis->x, axis->width, ROLE_DIM,
		    curve->error == -EINPROGRESS ? "loading ..." :
		    curve->error == -ENOTCONN ? "droverd did not provide this" :
		    "no values are known");
		return;
	}
	top = graph_unit(curve) == UNIT_percent ? 100 : peak;
	for (int i = 0; i < axis->width && !ui->streamed; i++)
		if (!isnan(value = get_value(curve, axis, i)))
			draw_bar(grid, bottom, axis->x + i, value > 0 ? (int)
			    ceil(fmin(value / top, 1) * levels) : 0,
			    chart->role);
	/* Omit a scale below 1; the total on the right is more useful. */
	if (rows > 2 && top >= 1)
		grid_print(grid, bottom, 2, ROLE_DIM, "0-%s", FORMAT_SHORT(top,
		    is_speed(curve) ? UNIT_per_s : graph_unit(curve)));
	format_figure(ui, chart, figure);
	grid_right(grid, middle, axis->x + axis->width, FIGURE_WIDTH,
	    ROLE_STRONG, figure);
}

static int
find_cell(const struct time_axis *axis, int64_t second)
{
	return axis->x + (int)MIN(MAX(second - axis->start_s, 0) * axis->width /
	    axis->span_s, axis->width - 1);
}

/* Draw the more severe marks later, and the selected one last. */
static void
draw_marks(const struct ui *ui, const struct time_axis *axis, int y,
    struct grid *grid)
{
	const struct happenings *found = &ui->timeline.happenings;
	const struct item *here = list_here(&ui->list[SCREEN_HISTORY]);
	const struct happening *one;
	struct sign sign;
	int x;

	for (x = 0; x < axis->width; x++)
		grid_glyph(grid, y, axis->x + x, ROLE_RULE, GLYPH_RULE);
	for (size_t i = 0; i < found->count; i++) {
		one = &found->list[i];
		for (x = find_cell(axis, one->end_ns / NS_PER_S);
		    x > find_cell(axis, one->time_ns / NS_PER_S); x--)
			grid_put(grid, y, x, sign_severity(MIN(one->severity,
			    DROVER_SEVERITY_MAJOR)).role, grid->mode ==
			    GLYPH_MODE_ASCII ? '=' : HEAVY_RULE);
	}
	for (unsigned int rank = 0; rank <= RANK_SELECTED; rank++)
		for (size_t i = 0; i < found->count; i++) {
			one = &found->list[i];
			if (rank != (here != NULL && here->key == one->key ?
			    RANK_SELECTED : one->severity))
				continue;
			sign = happening_sign(one);
			x = find_cell(axis, one->time_ns / NS_PER_S);
			grid_glyph(grid, y, x, sign.role, sign.glyph);
			if (rank == RANK_SELECTED && !ui->plain)
				grid_select(grid, y, x, x + 1);
		}
}

static void
draw_times(const struct time_axis *axis, int y, struct grid *grid)
{
	int64_t step_s = graph_tick_step(axis->span_s, axis->width, 60);
	int64_t offset_s = format_offset_s(axis->start_s);
	time_t wall = (axis->start_s + offset_s + step_s - 1) / step_s * step_s;
	char text[FORMAT_BYTES];
	struct tm parts;

	for (; wall - offset_s < axis->start_s + axis->span_s; wall += step_s) {
		offset_s = format_offset_s(wall - offset_s);
		if (gmtime_r(&wall, &parts) != NULL && strftime(text,
		    sizeof(text), step_s > 2 * DAY_S ? "%m-%d" :
		    axis->span_s > 2 * DAY_S && wall % DAY_S == 0 ? "%a %d" :
		    "%H:%M", &parts) > 0)
			grid_rest(grid, y, find_cell(axis, wall - offset_s),
			    ROLE_DIM, text);
	}
}

static void
add_comparison(char text[GRAPH_SPEC_BYTES], const struct timeline *timeline,
    enum timeline_curve now, enum timeline_curve before)
{
	const struct graph_curve *curves =
	    timeline->graphs[TIMELINE_TRAFFIC].curves;
	bool is_first = text[0] == '\0';
	enum unit unit = now == TIMELINE_SPEED ? UNIT_per_s : UNIT_ms;

	if (isnan(get_whole(&curves[now])))
		return;
	str_add(text, GRAPH_SPEC_BYTES, "%s%s~%s%s", is_first ?
	    "typical " : ", ", now == TIMELINE_SPEED ? "speed " :
	    "first token in ",
	    FORMAT_SHORT(get_whole(&curves[now]), unit),
	    now == TIMELINE_SPEED ? " tok/s" : "");
	if (!isnan(get_whole(&curves[before])))
		str_add(text, GRAPH_SPEC_BYTES, " (%s ~%s)",
		    is_first ? timeline_name_before(timeline) : "was",
		    FORMAT_SHORT(get_whole(&curves[before]), unit));
}

/* Say which history is missing, or else compare with the previous period. */
static void
draw_summary(const struct timeline *timeline, int y, int width,
    struct grid *grid)
{
	char text[GRAPH_SPEC_BYTES] = "";
	int x = 2;

	add_comparison(text, timeline, TIMELINE_SPEED, TIMELINE_SPEED_BEFORE);
	add_comparison(text, timeline, TIMELINE_WAIT, TIMELINE_WAIT_BEFORE);
	if (text[0] != '\0')
		x += 2 + grid_text(grid, y, x, width - 4, ROLE_TEXT, text);
	for (int i = 0; i < TIMELINE_GRAPHS; i++)
		for (int j = 0; j < timeline->graphs[i].count; j++)
			if (graph_curve_warning(&timeline->graphs[i].curves[j],
			    text)) {
				grid_text(grid, y, x, width - x - 2,
				    ROLE_WARNING, text);
				return;
			}
}

void
history_charts_draw(const struct ui *ui, const struct ui_data *data,
    struct panel panel, struct grid *grid)
{
	const struct timeline *timeline = &ui->timeline;
	struct time_axis axis = { .x = 14,
		.start_s = timeline->period.start_s };
	struct strip charts[CHARTS_MAX];
	int rows = panel.height - 2 - HISTORY_AXIS_ROWS, y = panel.y + 1;
	int count = list_charts(ui, data, charts), height;

	count = MIN(count, rows);
	for (int i = 0; i < count; i++)
		axis.x = MAX(axis.x, 3 + (int)strlen(charts[i].label));
	axis.width = panel.width - axis.x - FIGURE_WIDTH - 2;
	axis.span_s = MIN(timeline->period.end_s, timeline->now_s + 1) -
	    axis.start_s;
	if (axis.width < 2 || axis.span_s < 1 || count < 1)
		return;
	for (int i = 0; i < count; i++, y += height) {
		height = (rows + count - 1 - i) / count;
		if (timeline->period.end_s > timeline->now_s) {
			charts[i].live = get_live_value(data, charts[i].curve);
			charts[i].last = find_last(data, charts[i].curve);
		}
		draw_chart(ui, &charts[i], &axis, y, height, grid);
	}
	draw_marks(ui, &axis, y, grid);
	draw_times(&axis, y + 1, grid);
	draw_summary(timeline, y + 2, panel.width, grid);
}
