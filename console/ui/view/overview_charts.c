/* The charts of the Overview screen, which show how clients are served. */
#include <math.h>

#include "data/throughput.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "view/overview.h"

#define MINUTE_STEPS	6
#define CHART_WIDTH	30	/* minimum width with more than three charts */
#define CHARTS		5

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

/* List the load of one machine after the first chart.  Returns their total. */
static int
list_load(const struct ui_data *data, struct traffic_chart charts[CHARTS])
{
	static const struct traffic_chart looks[LOADS] = {
		{"GPU busy", NULL, NULL, UNIT_percent, ROLE_CURVE_4, 100, {""}},
		{"GPU memory", NULL, NULL, UNIT_percent, ROLE_TREND, 100, {""}},
		{"Temperature", NULL, NULL, UNIT_celsius, ROLE_CURVE_3, 100,
		    {""}},
		{"Power", NULL, NULL, UNIT_watts, ROLE_CURVE_2, 100, {""}},
	};
	const struct drover_node_row *node = data_only_node(data);

	for (int i = 0; i < LOADS; i++) {
		charts[1 + i] = looks[i];
		charts[1 + i].values = data->recent.value[TRAFFIC_METRICS + i];
	}
	/* As on History and in the meters, green is the GPU's load. */
	charts[0].role = ROLE_CURVE_1;
	if (node->gpus > 1)
		charts[1 + LOAD_POWER].title = "Power of GPU 0";
	if (node->gpus > 0)
		return 1 + LOADS;
	charts[1 + LOAD_BUSY].title = "CPU busy";
	charts[1 + LOAD_MEMORY].title = "Memory";
	return 1 + LOAD_TEMPERATURE;
}

/* The subjects depend on the width and the machines, never on the traffic. */
void
overview_charts_draw(const struct ui_data *data, struct panel area,
    struct grid *grid)
{
	const struct model_summary *total = &data->serving.total;
	const double (*recent)[RECENT_STEPS] = data->recent.value;
	double share[RECENT_STEPS], tokens[RECENT_STEPS];
	double requests[RECENT_STEPS];
	struct throughput now = throughput_current(data);
	struct traffic_chart charts[CHARTS] = {
		{"Throughput", tokens, NULL, UNIT_count, ROLE_CURVE_4, 10,
		    {""}},
		{"First token", recent[TRAFFIC_ttft_p95],
		    recent[TRAFFIC_ttft_p50], UNIT_ms, ROLE_CURVE_3, 100, {""}},
		{"Errors", share, NULL, UNIT_percent, total->errors > 0 ?
		    ROLE_MAJOR : ROLE_DIM, 10, {""}},
		{"Requests", requests, NULL, UNIT_count, ROLE_TREND, 1, {""}},
		{"Queued", recent[TRAFFIC_waiting], NULL, UNIT_count,
		    ROLE_NOTICE, 5, {""}},
	};
	struct panel panel = area;
	int count = CHARTS, steps, i;

	merge_direct(data, recent[TRAFFIC_tokens], NODE_METRIC_tokens, tokens);
	merge_direct(data, recent[TRAFFIC_requests], NODE_METRIC_requests,
	    requests);
	steps = MAX(fit_window(requests),
	    fit_window(recent[TRAFFIC_METRICS + LOAD_MEMORY]));
	for (i = 0; i < RECENT_STEPS; i++) {
		share[i] = error_percent(recent[TRAFFIC_errors][i],
		    recent[TRAFFIC_requests][i]);
		if (share[i] > 0)
			charts[2].role = ROLE_MAJOR;
	}
	set_now(&charts[0], 0, "", served_mask(total, UNSEEN_TOKENS,
	    now.tokens), UNIT_per_s, " tok/s");
	set_now(&charts[1], 0, "p95 ~", data->recent.now[TRAFFIC_ttft_p95],
	    UNIT_ms, "");
	set_now(&charts[1], 1, " p50 ~", data->recent.now[TRAFFIC_ttft_p50],
	    UNIT_ms, "");
	set_now(&charts[2], 0, "", served_error_percent(total), UNIT_percent,
	    "");
	set_now(&charts[3], 0, "", served_mask(total, UNSEEN_REQUESTS,
	    now.requests), UNIT_per_s, " req/s");
	set_now(&charts[4], 0, "", total->waiting, UNIT_count, "");
	if (data_only_node(data) != NULL)
		count = list_load(data, charts);
	count = MIN(count, MAX(3, area.width / CHART_WIDTH));
	for (i = 0; i < count; i++) {
		panel.x = area.width * i / count;
		panel.width = area.width * (i + 1) / count - panel.x;
		draw_chart(&charts[i], steps, panel, grid);
	}
}
