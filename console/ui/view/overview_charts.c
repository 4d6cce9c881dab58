/* The charts of the Overview screen, which show how clients are served. */
#include <math.h>

#include "data/throughput.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "view/overview.h"

#define MINUTE_STEPS	6
#define CHART_WIDTH	40	/* minimum width with more than three charts */

struct traffic_chart {
	const char	*title;
	const double	*values;
	/* A second, lower series to fill in below the line, or NULL. */
	const double	*front;
	enum unit	 unit;
	enum role	 role;
	/* Minimum top of the scale, so that noise is not magnified. */
	double		 min;
	char		 now[2][2 * FORMAT_BYTES];
	/* is_flat() ignores the newest value, which may be transient. */
	bool		 is_momentary;
};

/*
 * Copy a rate that the routers measured.  Where the backends reported clearly
 * more, use their total, because clients may connect to them directly.
 */
static void
merge_direct(const struct ui_data *data, const double *routed,
    enum node_metric metric, double values[RECENT_STEPS])
{
	const struct ui_trend *trend;
	double nearby;
	int64_t step;
	int i;

	for (i = 0; i < RECENT_STEPS; i++)
		values[i] = NAN;
	ROW_EACH(node, data, node) {
		trend = trend_of(&data->trends, data_node_hash(node->name));
		for (i = 0; trend != NULL && i < RECENT_STEPS; i++) {
			step = (data->recent.step - (RECENT_STEPS - 1 - i)) *
			    RECENT_STEP_S / TREND_STEP_S;
			if (step >= 0 && step <= trend->step &&
			    step > trend->step - TREND_STEPS)
				values[i] = metric_plus(values[i],
				    trend->value[metric][step % TREND_STEPS]);
		}
	}
	for (i = 0; i < RECENT_STEPS; i++) {
		nearby = fmax(routed[i], fmax(routed[MAX(i - 1, 0)],
		    routed[MIN(i + 1, RECENT_STEPS - 1)]));
		if (routed[i] > 0 ? !(values[i] > DIRECT_RATIO * nearby) :
		    isnan(values[i]))
			values[i] = routed[i];
	}
}

/* Return the number of steps in the shortest window that holds all the data. */
static int
fit_window(const double *requests)
{
	int steps = RECENT_STEPS;

	while (steps > 0 && isnan(requests[RECENT_STEPS - steps]))
		steps--;
	if (steps > 5 * MINUTE_STEPS)
		return steps > 10 * MINUTE_STEPS ? RECENT_STEPS :
		    10 * MINUTE_STEPS;
	return (steps > 2 * MINUTE_STEPS ? 5 : 2) * MINUTE_STEPS;
}

/* Round the peak up to get the top of the scale. */
static double
find_top(const double *values, int steps, double min)
{
	double power, top = min;
	int i;

	for (i = 0; i < steps; i++)
		top = fmax(top, values[i]);
	power = pow(10, floor(log10(top)));
	/* A rounding error in the peak must not raise the scale by a step. */
	return ceil(top / power - 1e-9) * power;
}

static void
draw_chart(const struct traffic_chart *chart, int steps, struct panel panel,
    struct grid *grid)
{
	const double *values = chart->values + RECENT_STEPS - steps;
	double top = find_top(values, steps, chart->min);
	int x = panel_frame(grid, panel, chart->role, chart->title);
	char text[2 * FORMAT_BYTES];

	x = panel_label(grid, panel, panel.y, x, chart->role, chart->now[0]);
	panel_label(grid, panel, panel.y, x - 1, chart->front != NULL ?
	    ROLE_CURVE_1 : ROLE_TEXT, chart->now[1]);
	if (chart->front != NULL)
		panel_chart(grid, panel, chart->front + RECENT_STEPS - steps,
		    steps, top, true, ROLE_CURVE_1);
	/* A cell has one colour, so the line must replace the area there. */
	panel_chart(grid, panel, values, steps, top, chart->front == NULL,
	    chart->role);
	str_fmt(text, sizeof(text), "%d min", steps / MINUTE_STEPS);
	panel_label(grid, panel, panel.y + panel.height - 1, panel.x + 1,
	    ROLE_DIM, text);
	str_fmt(text, sizeof(text), "0 to %s", FORMAT_SHORT(top, chart->unit));
	panel_footer(grid, panel, ROLE_DIM, text);
}

static void
set_now(struct traffic_chart *chart, int i, const char *before, double value,
    enum unit unit, const char *after)
{
	if (!isnan(value))
		str_fmt(chart->now[i], sizeof(chart->now[i]), "%s%s%s", before,
		    FORMAT_SHORT(value, unit), after);
}

static bool
is_flat(const struct traffic_chart *chart)
{
	for (int i = 0; i < RECENT_STEPS - chart->is_momentary; i++)
		if (chart->values[i] > 0)
			return false;
	return true;
}

/* Draw the first chart, and those that fit and are not all zero. */
static void
draw_charts(struct traffic_chart *charts, int total, int steps,
    struct panel area, struct grid *grid)
{
	int count = 0, most = MAX(3, area.width / CHART_WIDTH);
	struct panel panel = area;

	for (int i = 0; i < total && count < most; i++)
		if (i == 0 || !is_flat(&charts[i]))
			charts[count++] = charts[i];
	for (int i = 0; i < count; i++) {
		panel.x = area.width * i / count;
		panel.width = area.width * (i + 1) / count - panel.x;
		draw_chart(&charts[i], steps, panel, grid);
	}
}

/* Only the console has sampled these metrics, so their period is shorter. */
static void
draw_load(const struct ui_data *data, const char *title,
    enum node_metric metric, enum role role, struct panel panel,
    struct grid *grid)
{
	double none[RECENT_STEPS], values[RECENT_STEPS];
	struct traffic_chart chart = {title, values, NULL, UNIT_percent, role,
		100, {""}, false};

	for (int i = 0; i < RECENT_STEPS; i++)
		none[i] = NAN;
	merge_direct(data, none, metric, values);
	values[RECENT_STEPS - 1] = metric_value(&node_metrics[metric],
	    data_next(data, DROVER_TABLE_NODE, NULL));
	draw_chart(&chart, 5 * MINUTE_STEPS, panel, grid);
}

/* Draw the throughput of one machine, beside the load of its GPUs or CPU. */
static void
draw_machine(const struct ui_data *data, const struct drover_node_row *node,
    const struct traffic_chart *throughput, int steps, struct panel area,
    struct grid *grid)
{
	struct panel panel = {area.y, 0, area.height, area.width / 2};
	bool has_gpu = node->gpus > 0;

	draw_chart(throughput, steps, panel, grid);
	panel = (struct panel){area.y, panel.width, area.height,
	    area.width / 4};
	draw_load(data, has_gpu ? "GPU busy" : "CPU busy", has_gpu ?
	    NODE_METRIC_gpu_busy : NODE_METRIC_cpu_busy, ROLE_CURVE_2, panel,
	    grid);
	panel.x += panel.width;
	panel.width = area.width - panel.x;
	draw_load(data, has_gpu ? "GPU memory" : "Memory", has_gpu ?
	    NODE_METRIC_gpu_memory_used : NODE_METRIC_memory_used, ROLE_TREND,
	    panel, grid);
}

void
overview_throughput_draw(const struct ui_data *data, struct panel area,
    struct grid *grid)
{
	double tokens[RECENT_STEPS];
	int steps = MIN(RECENT_STEPS, area.width * canvas_across(grid->mode));

	merge_direct(data, data->recent.value[TRAFFIC_tokens],
	    NODE_METRIC_tokens, tokens);
	/* panel_chart() leaves a cell free on each side. */
	panel_chart(grid, (struct panel){area.y - 1, area.x - 1,
	    area.height + 2, area.width + 2}, tokens + RECENT_STEPS - steps,
	    steps, find_top(tokens + RECENT_STEPS - steps, steps, 10), true,
	    ROLE_CURVE_4);
}

void
overview_charts_draw(const struct ui_data *data, struct panel area,
    struct grid *grid)
{
	const struct model_summary *total = &data->serving.total;
	const double (*recent)[RECENT_STEPS] = data->recent.value;
	double share[RECENT_STEPS], tokens[RECENT_STEPS];
	double requests[RECENT_STEPS];
	struct throughput now = throughput_current(data);
	struct traffic_chart charts[] = {
		{"Throughput", tokens, NULL, UNIT_count,
		    ROLE_CURVE_4, 10, {""}, false},
		{"First token", recent[TRAFFIC_ttft_p95],
		    recent[TRAFFIC_ttft_p50], UNIT_ms, ROLE_CURVE_3, 100, {""},
		    false},
		{"Errors", share, NULL, UNIT_percent, total->errors > 0 ?
		    ROLE_MAJOR : ROLE_DIM, 10, {""}, false},
		{"Queued", recent[TRAFFIC_waiting], NULL, UNIT_count,
		    ROLE_NOTICE, 5, {""}, true},
		{"Requests", requests, NULL, UNIT_count, ROLE_TREND, 1, {""},
		    false},
	};
	const struct drover_node_row *node = data_next(data, DROVER_TABLE_NODE,
	    NULL);
	int steps, i;

	merge_direct(data, recent[TRAFFIC_tokens], NODE_METRIC_tokens, tokens);
	merge_direct(data, recent[TRAFFIC_requests], NODE_METRIC_requests,
	    requests);
	steps = fit_window(requests);
	for (i = 0; i < RECENT_STEPS; i++) {
		share[i] = error_percent(recent[TRAFFIC_errors][i],
		    recent[TRAFFIC_requests][i]);
		if (share[i] > 0)
			charts[2].role = ROLE_MAJOR;
	}
	set_now(&charts[0], 0, "", served_mask(total, UNSEEN_TOKENS,
	    now.tokens), UNIT_per_s, " tok/s");
	set_now(&charts[1], 0, "p95 ", data->recent.now[TRAFFIC_ttft_p95],
	    UNIT_ms, "");
	set_now(&charts[1], 1, " p50 ", data->recent.now[TRAFFIC_ttft_p50],
	    UNIT_ms, "");
	set_now(&charts[2], 0, "", served_error_percent(total), UNIT_percent,
	    "");
	set_now(&charts[4], 0, "", served_mask(total, UNSEEN_REQUESTS,
	    now.requests), UNIT_per_s, " req/s");
	set_now(&charts[3], 0, "", total->waiting, UNIT_count, "");
	if (node != NULL && !data_has_others(data) && data->serving.is_light)
		draw_machine(data, node, &charts[0], steps, area, grid);
	else
		draw_charts(charts, ARRAY_SIZE(charts), steps, area, grid);
}
