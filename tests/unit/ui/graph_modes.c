/* Check split graphs, heat maps and the figures of their legends. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "data/fetch.h"
#include "draw/graph_heat.h"
#include "input/input.h"
#include "stage.h"
#include "store/counts.h"
#include "tests/unit/suite.h"

#define START_S	INT64_C(1795219200)
#define COLUMNS	40
#define PARTS	9

static const struct history_query query = { .node = "n1", .start_s = START_S,
	.column_s = 60, .columns = COLUMNS };
static struct stage stage;

static struct graph *
open_graph(const char *spec, enum glyph_mode mode)
{
	struct graph *graph = &stage.ui.graph;

	stage_open(&stage, 80, 24, mode);
	CU_ASSERT_EQUAL_FATAL(graph_add(graph, spec, "n1", NULL, 0), 0);
	ui_show(&stage.ui, SCREEN_GRAPH);
	graph_span(graph, COLUMNS, START_S, START_S + INT64_C(60) * COLUMNS,
	    START_S + INT64_C(60) * COLUMNS);
	graph->window = GRAPH_WINDOW;
	return graph;
}

/* Give a curve a constant value, except for a peak in one column. */
static void
fill_curve(struct graph_curve *curve, double value, double peak)
{
	curve->error = history_init(&query, &curve->data);
	for (int x = 0; x < curve->data.count; x++)
		curve->data.columns[x] =
		    (struct history_column){ value, value, value };
	curve->data.columns[20] = (struct history_column){ peak, peak, peak };
}

/* The part "p0" has the lowest mean, but the highest peak. */
static void
split_into_parts(struct graph *graph)
{
	struct graph_curve parts[PARTS];

	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_BY_MODEL));
	for (int i = 0; i < PARTS; i++) {
		parts[i] = graph->subject;
		snprintf(parts[i].part, sizeof(parts[i].part), "p%d", i);
		fill_curve(&parts[i], i, i == 0 ? 50 : i);
		parts[i].data.whole = 100;
	}
	graph_set_parts(graph, parts, PARTS);
	stage_draw(&stage);
}

/* Count the cells of the plot that are in a screen column and have a role. */
static int
count_cells(int x, enum role role, uint32_t code)
{
	const struct cell *cell;
	int count = 0;

	for (int y = frame_top(&stage.ui); y < stage.grid.height; y++) {
		cell = &stage.grid.cells[y * stage.grid.width + GRAPH_AXIS + x];
		count += cell->role == role && cell->code == code;
	}
	return count;
}

static void
one_key_cycles_through_the_splits_that_apply(void)
{
	struct graph *graph = open_graph("model/m", GLYPH_MODE_BLOCK);

	stage_type(&stage, "s");
	CU_ASSERT_TRUE(stage_shows(&stage, "by model: tokens generated"));
	stage_type(&stage, "s");
	CU_ASSERT_TRUE(stage_shows(&stage, "by receiving node: tokens"));
	stage_type(&stage, "sjj");
	CU_ASSERT_TRUE(stage_shows(&stage, "by key: requests whose client"));
	CU_ASSERT_STRING_EQUAL(graph->subject.object, "model/m");
	stage_type(&stage, "s");
	CU_ASSERT(graph->mode == GRAPH_PLAIN && graph->count == 5);
	CU_ASSERT_STRING_EQUAL(graph->curves[0].metric, "tokens");
	stage_type(&stage, ":graph gpu/0:power\rs");
	CU_ASSERT_EQUAL(graph->mode, GRAPH_BY_NODE);
	stage_type(&stage, "s");
	CU_ASSERT_EQUAL(graph->mode, GRAPH_PLAIN);
	stage_type(&stage, "Hj");
	CU_ASSERT_TRUE(stage_shows(&stage, "all models: requests by duration"));
	stage_type(&stage, "H");
	CU_ASSERT_STRING_EQUAL(graph->curves[0].metric, "power");
	stage_type(&stage, "s:graph load1\r");
	CU_ASSERT_EQUAL(graph->mode, GRAPH_PLAIN);
	stage_close(&stage);
}

static void
stack_shows_the_part_with_the_spike(void)
{
	struct graph *graph = open_graph("model/*:tokens", GLYPH_MODE_ASCII);

	split_into_parts(graph);
	CU_ASSERT_STRING_EQUAL(graph->curves[0].part, "p0");
	CU_ASSERT_EQUAL(graph_stack(graph, GRAPH_CURVES, 20), 50 + 36);
	CU_ASSERT_EQUAL(graph->curves[5].data.whole, 400);
	CU_ASSERT_TRUE(stage_shows(&stage, "@ other"));
	CU_ASSERT_TRUE(stage_shows(&stage, "sum 400"));
	CU_ASSERT(count_cells(20, ROLE_CURVE_1, '*') >= 4);
	CU_ASSERT_EQUAL(count_cells(19, ROLE_CURVE_1, '*'), 0);
	graph->logarithmic = true;
	CU_ASSERT_FALSE(graph_is_stacked(graph));
	stage_close(&stage);
}

static void
percentiles_are_neither_stacked_nor_averaged(void)
{
	struct graph *graph = open_graph("model/*:ttft_p95", GLYPH_MODE_BLOCK);

	CU_ASSERT_FALSE(graph_set_mode(graph, GRAPH_BY_KEY));
	split_into_parts(graph);
	CU_ASSERT_FALSE(graph_is_stacked(graph));
	CU_ASSERT_EQUAL(graph->curves[5].data.columns[0].mean, 4);
	CU_ASSERT_TRUE(stage_shows(&stage, "highest of the others"));
	CU_ASSERT_TRUE(stage_shows(&stage, "p95  100ms"));
	CU_ASSERT_TRUE(stage_shows(&stage, "p95  -"));
	CU_ASSERT_FALSE(stage_shows(&stage, "mean"));
	stage_close(&stage);
}

static void
one_error_shows_among_thousands_of_requests(void)
{
	struct graph *graph = open_graph("model/m", GLYPH_MODE_ASCII);
	static const double values[] = { 0, 5000, 0, 0, 0 };
	int zero;

	for (int i = 0; i < graph->count; i++)
		fill_curve(&graph->curves[i], values[i], i == 2 ? 0.02 :
		    values[i]);
	stage_draw(&stage);
	CU_ASSERT_EQUAL(count_cells(20, ROLE_CURVE_5, 'x'), 1);
	/* The error is above the line of zeros, which ends its panel. */
	zero = (stage_row_of(&stage, "m:ttft_p95") - 1) * 80 + GRAPH_AXIS;
	CU_ASSERT_EQUAL(stage.grid.cells[zero - 80 + 20].code, 'x');
	CU_ASSERT_EQUAL(stage.grid.cells[zero - 80 + 22].code, ' ');
	stage_close(&stage);
}

static void
model_has_a_panel_for_each_scale(void)
{
	struct graph *graph = open_graph("model/m", GLYPH_MODE_ASCII);
	static const char *const from_top[] = { "m:tokens", "500|",
		"m:requests", "m:errors", "m:abandoned", "40|", "m:ttft_p95",
		"800ms|" };
	static const double peaks[] = { 500, 40, 1, 800, 0 };
	int above = 0, y;

	for (int i = 0; i < graph->count; i++)
		fill_curve(&graph->curves[i], 0, peaks[i]);
	stage_draw(&stage);
	for (size_t i = 0; i < ARRAY_SIZE(from_top); i++) {
		y = stage_row_of(&stage, from_top[i]);
		CU_ASSERT(y > above);
		above = y;
	}
	CU_ASSERT_FALSE(stage_shows(&stage, " own"));
	CU_ASSERT_TRUE(stage_shows(&stage, "peak 800ms"));
	stage_close(&stage);
}

static void
median_claims_no_maximum(void)
{
	fill_curve(open_graph("ttft", GLYPH_MODE_ASCII)->curves, 100, 371);
	stage_draw(&stage);
	CU_ASSERT_TRUE(stage_shows(&stage, "median time to first token"));
	CU_ASSERT_TRUE(stage_shows(&stage, "peak 371ms"));
	stage_close(&stage);
}

static void
errors_are_at_most_100_percent(void)
{
	for (int i = 1; i < 1000; i++)
		CU_ASSERT_EQUAL(error_percent(i / 9.7, i / 9.7), 100);
}

static void
model_leaves_space_for_two_more_curves(void)
{
	struct graph *graph = open_graph("model/m", GLYPH_MODE_ASCII);

	CU_ASSERT_EQUAL(graph_add(graph, "model/*:cpu_busy", "", NULL, 0),
	    -EINVAL);
	CU_ASSERT_EQUAL(graph_add(graph, "gpu/0", "n1", NULL, 0), 0);
	CU_ASSERT_STRING_EQUAL(graph->curves[4].object, "gpu/0");
	stage_close(&stage);
}

static void
usage_response_becomes_parts_and_a_warning(void)
{
	struct graph *graph = open_graph("requests", GLYPH_MODE_BLOCK);
	json_t *body = json_loads("{\"missing\": [{\"node\": \"n2\", "
	    "\"reason\": \"is unreachable\"}], \"curves\": [{\"name\": "
	    "\"ann\\u001b[2J\", \"total\": 90, \"values\": [null, 1.5]}, "
	    "{\"name\": null, \"total\": 6, \"values\": [null, 0.1]}]}", 0,
	    NULL);

	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_BY_KEY));
	fetch_decode_usage(&query, body, graph);
	stage_draw(&stage);
	CU_ASSERT_EQUAL(graph->count, 2);
	CU_ASSERT_PTR_NULL(strchr(graph->curves[0].part, '\033'));
	CU_ASSERT_TRUE(isnan(graph->curves[0].data.columns[0].mean));
	CU_ASSERT_TRUE(stage_shows(&stage, "sum 90"));
	CU_ASSERT_TRUE(stage_shows(&stage, "incomplete: n2 is unreachable"));
	fetch_decode_usage(&query, NULL, graph);
	stage_draw(&stage);
	CU_ASSERT_TRUE(stage_shows(&stage, "cannot get the usage counters"));
	CU_ASSERT_FALSE(stage_shows(&stage, "sum 90"));
	json_decref(body);
	stage_close(&stage);
}

static void
split_loads_every_node(void)
{
	struct graph *graph = open_graph("load1", GLYPH_MODE_BLOCK);
	struct graph_curve recorded[20] = { { .before_s = 0 } };
	struct fetch fetch = { .directory = "/nonexistent",
		.recorded = recorded, .recorded_count = 20 };

	for (int i = 0; i < 20; i++) {
		snprintf(recorded[i].node, sizeof(recorded[i].node), "r%d", i);
		strcpy(recorded[i].object, "node");
	}
	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_BY_NODE));
	fetch_start(&fetch, graph, &stage.data, NULL);
	CU_ASSERT_FATAL(fetch.parts.count > 20);
	/* Only the last part, which is in a later batch, gets a warning. */
	fetch.parts.curves[fetch.parts.count - 1].partial = "is gone";
	fetch_apply(&fetch, graph, true);
	CU_ASSERT_PTR_NOT_NULL(strstr(graph->notice, "r19 is gone"));
	CU_ASSERT_EQUAL(graph->curves[0].error, -ENOENT);
	fetch_close(&fetch);
	stage_close(&stage);
}

static void
split_includes_idle_models_and_prints_them_safely(void)
{
	struct graph *graph = open_graph("requests", GLYPH_MODE_BLOCK);
	struct fetch fetch = { .directory = "/nonexistent" };
	char text[GRAPH_SPEC_BYTES];

	model_add(&stage.data, DROVER_TABLE_TRAFFIC,
	    &(struct drover_traffic_row){ .header.generation = 1,
	    .model = "idle\033[2J", .node = "n02" });
	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_BY_MODEL));
	fetch_start(&fetch, graph, &stage.data, NULL);
	graph->curves[0] = fetch.parts.curves[fetch.parts.count - 1];
	graph_spec(&graph->curves[0], text);
	CU_ASSERT(strstr(text, "idle") != NULL && strchr(text, '\033') == NULL);
	graph_label(graph, 0, text);
	CU_ASSERT(strstr(text, "idle") != NULL && strchr(text, '\033') == NULL);
	fetch_close(&fetch);
	stage_close(&stage);
}

static void
last_rate_waits_for_the_reports_of_other_nodes(void)
{
	struct graph *graph = open_graph("model/m:requests", GLYPH_MODE_BLOCK);

	fill_curve(&graph->curves[0], 5, 5);
	graph->curves[0].data.columns[COLUMNS - 1].mean = 1;
	CU_ASSERT_EQUAL(graph_last(graph, 0), 1);
	graph->now_s -= 58;
	CU_ASSERT_EQUAL(graph_last(graph, 0), 5);
	stage_close(&stage);
}

/* Each column has 1,000 requests of 100 ms, and one also has one of 10 s. */
static json_t *
make_buckets(void)
{
	json_t *columns = json_pack("[n]"), *buckets;

	for (int x = 1; x < COLUMNS; x++) {
		buckets = json_array();
		for (int i = 0; i < COUNTS_BUCKETS; i++)
			json_array_append_new(buckets, json_integer(i == 32 ?
			    1000 : i == 64 && x == 20));
		json_array_append_new(columns, buckets);
	}
	return json_pack("{s:o}", "counts", columns);
}

static void
heat_map_shows_a_single_slow_request(void)
{
	struct graph *graph = open_graph("model/m", GLYPH_MODE_ASCII);
	struct graph_figure figures[GRAPH_FIGURES];
	struct graph_curve *curve = &graph->curves[0];
	json_t *body = make_buckets();
	struct heat_map map;
	int y;

	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_HEAT_MAP));
	curve->error = fetch_decode_curve(&query, body, curve);
	stage_draw(&stage);
	y = stage_row_of(&stage, "10.00s|");
	CU_ASSERT_FATAL(y > 0);
	CU_ASSERT_EQUAL(stage.grid.cells[y * 80 + GRAPH_AXIS + 20].code, '.');
	CU_ASSERT_EQUAL(stage.grid.cells[y * 80 + GRAPH_AXIS + 21].code, ' ');
	CU_ASSERT_TRUE(stage_shows(&stage, "100ms| ####"));
	map = heat_make(curve, 12);
	CU_ASSERT_EQUAL(heat_shade(&map, 0, 0), HEAT_UNKNOWN);
	heat_figures(curve, -1, figures);
	CU_ASSERT_EQUAL(figures[0].value, 39001);
	CU_ASSERT_DOUBLE_EQUAL(figures[3].value, 100, 10);
	json_decref(body);
	stage_close(&stage);
}

static void
span_includes_its_end_and_keeps_its_step(void)
{
	struct graph graph = { .count = 0 };
	int64_t start_s = START_S + 3590, end_s = start_s + 600;

	graph_span_whole(&graph, 601, 3600, start_s, end_s, end_s);
	CU_ASSERT(graph.column_s == 3600 && graph.columns == 2);
	for (int columns = 2; columns < 200; columns++) {
		graph_span_whole(&graph, columns, 0, start_s, end_s, end_s);
		CU_ASSERT(graph.start_s <= start_s && graph.columns <= columns);
		CU_ASSERT(graph_column(&graph, end_s - 1) < graph.columns);
	}
}

static void
usage_is_shown_in_whole_rows_or_marked_as_estimated(void)
{
	struct graph *graph = open_graph("requests", GLYPH_MODE_BLOCK);
	struct history_curve *data = &graph->curves[0].data;
	int64_t end_s;

	CU_ASSERT_FATAL(graph_set_mode(graph, GRAPH_BY_KEY));
	fill_curve(&graph->curves[0], 1, 1);
	graph->curves[0].is_usage = true;
	data->whole = 90;
	data->step_s = 60;
	stage_draw(&stage);
	CU_ASSERT_TRUE(stage_shows(&stage, "sum 90"));
	data->start_s += 10;
	stage_draw(&stage);
	CU_ASSERT_TRUE(stage_shows(&stage, "est 90"));
	graph->curves[0].is_usage = false;
	CU_ASSERT_TRUE(graph_is_estimated(graph, 0));
	for (int columns = 3; columns < 200; columns++) {
		graph_span_rows(graph, columns, 0, START_S + 70, START_S + 700);
		end_s = graph->start_s + graph->columns * graph->column_s;
		CU_ASSERT(graph->start_s % 60 == 0 && end_s % 60 == 0);
		CU_ASSERT(graph->start_s <= START_S + 60);
		CU_ASSERT(end_s >= START_S + 720 && graph->columns <= columns);
	}
	stage_close(&stage);
}

static void
dates_are_labelled_at_midnight(void)
{
	struct graph *graph = open_graph("cpu_busy", GLYPH_MODE_ASCII);
	/* START_S is midnight in UTC, so this is midnight in the zone. */
	int64_t start_s = START_S + INT64_C(8) * 3600;
	int64_t end_s = start_s + INT64_C(60) * 3600;

	setenv("TZ", "PST8", 1);
	tzset();
	format_set_local(true);
	graph_span(graph, 60, start_s, end_s, end_s);
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "11-21       12:00       11-22"));
	format_set_local(false);
	stage_close(&stage);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(one_key_cycles_through_the_splits_that_apply),
	TEST(stack_shows_the_part_with_the_spike),
	TEST(percentiles_are_neither_stacked_nor_averaged),
	TEST(one_error_shows_among_thousands_of_requests),
	TEST(model_has_a_panel_for_each_scale),
	TEST(median_claims_no_maximum),
	TEST(errors_are_at_most_100_percent),
	TEST(model_leaves_space_for_two_more_curves),
	TEST(usage_response_becomes_parts_and_a_warning),
	TEST(span_includes_its_end_and_keeps_its_step),
	TEST(usage_is_shown_in_whole_rows_or_marked_as_estimated),
	TEST(split_loads_every_node),
	TEST(last_rate_waits_for_the_reports_of_other_nodes),
	TEST(split_includes_idle_models_and_prints_them_safely),
	TEST(heat_map_shows_a_single_slow_request),
	TEST(dates_are_labelled_at_midnight),
};

SUITE_MAIN("ui-graph-modes", tests)
