/*
 * The Capacity screen shows the first limit to be reached, a row for each
 * resource of the cluster and its fullest nodes, and a graph of the selected
 * row.
 */

#include <math.h>
#include <string.h>

#include "capacity.h"
#include "draw/canvas.h"
#include "draw/graph.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "state/ui.h"
#include "text.h"
#include "view/nodes.h"
#include "view/view.h"

#define CURVE_LEAST	14	/* minimum body height for the graph */

/* droverctl keeps its released headings. */
static const char *const headings[CAPACITY_CELLS] = { "RESOURCE", "WHERE",
	"NOW", "PEAK", "PEAK RANGE", "LIMIT", "REACHED" };

/* Column widths for an 80-column screen. Extra width goes to node names. */
static const int widths[CAPACITY_CELLS] = { 10, 8, 8, 8, 11, 8, 18 };

static const json_t *
get_forecast(const struct ui *ui)
{
	return ui->replay.active ? NULL : ui->reports.capacity.response;
}

static const json_t *
get_row(const struct ui *ui, const struct item *item)
{
	return json_array_get(json_object_get(get_forecast(ui), "resources"),
	    item->index);
}

static int
curve_rows(const struct ui *ui)
{
	return ui->plain || frame_body(ui) < CURVE_LEAST ? 0 :
	    frame_body(ui) * 2 / 5;
}

/* Build the summary lines: the verdict, the recommendation and the notes. */
static int
head_lines(const struct ui *ui,
    char lines[2 + CAPACITY_NOTES][CAPACITY_LINE_BYTES])
{
	const json_t *response = get_forecast(ui);
	char help[CAPACITY_LINE_BYTES];
	int count = 1;

	capacity_verdict(response, lines[0]);
	if (capacity_help(json_object_get(response, "first"), help))
		str_fmt(lines[count++], CAPACITY_LINE_BYTES,
		    "recommended: %s", CLIP(help, 300));
	count += capacity_notes(response, &lines[count]);
	return count < frame_body(ui) / 3 ? count : frame_body(ui) / 3;
}

static int
capacity_first(const struct ui_data *data, const struct ui *ui)
{
	char lines[2 + CAPACITY_NOTES][CAPACITY_LINE_BYTES];

	(void)data;
	return frame_top(ui) + head_lines(ui, lines) + 1;
}

static int
capacity_page(const struct ui_data *data, const struct ui *ui)
{
	return frame_top(ui) + frame_body(ui) - curve_rows(ui) -
	    capacity_first(data, ui);
}

static void
capacity_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	char cells[CAPACITY_CELLS][CAPACITY_CELL_BYTES];

	(void)data;
	capacity_cells(get_forecast(ui), get_row(ui, item), cells);
	str_fmt(text, size, "%s %s", cells[CAPACITY_RESOURCE],
	    cells[CAPACITY_WHERE]);
}

/* A filter also matches nodes that are not listed by default. */
static void
capacity_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const char *filter = ui->filter[SCREEN_CAPACITY];
	char text[2 * CAPACITY_CELL_BYTES];
	struct item item = { 0 };

	for (; get_row(ui, &item) != NULL; item.index++) {
		capacity_text(data, ui, &item, text, sizeof(text));
		if (*filter != '\0' ? text_contains(text, filter) :
		    capacity_is_listed(get_forecast(ui), item.index))
			list_add(list, 0, item.index,
			    text_hash(TEXT_HASH_START, text));
	}
}

static enum role
get_role(const json_t *row)
{
	return !isnan(json_get_number(row, "reached")) ? ROLE_WARNING :
	    !isnan(json_get_number(row, "earliest")) ? ROLE_NOTICE : ROLE_TEXT;
}

/* A narrow screen keeps only the resource, the location and the time. */
static void
draw_cells(const char *const cells[CAPACITY_CELLS], enum role role,
    struct grid *grid, int y)
{
	int x = 2, i, width;

	for (i = 0; i < CAPACITY_CELLS; i++) {
		if (grid->width < 80 && i >= CAPACITY_NOW &&
		    i < CAPACITY_REACHED && (grid->width < VIEW_WIDE ||
		    i == CAPACITY_NOW || i == CAPACITY_BAND))
			continue;
		width = widths[i];
		if (i == CAPACITY_WHERE && grid->width > 80)
			width += grid->width < 104 ? grid->width - 80 : 24;
		if (i <= CAPACITY_WHERE || i == CAPACITY_REACHED)
			grid_text(grid, y, x, width, role, cells[i]);
		else
			grid_right(grid, y, x, width, role, cells[i]);
		x += width + 1 + (i == CAPACITY_LIMIT);
	}
}

static void
draw_row(const struct ui *ui, const json_t *row, struct grid *grid, int y)
{
	char cells[CAPACITY_CELLS][CAPACITY_CELL_BYTES];
	const char *texts[CAPACITY_CELLS];
	int i;

	capacity_cells(get_forecast(ui), row, cells);
	for (i = 0; i < CAPACITY_CELLS; i++)
		texts[i] = cells[i];
	draw_cells(texts, get_role(row), grid, y);
}

/* The points of a curve. Those from index "now" onwards are in the future. */
struct capacity_plot {
	const json_t	*curve;
	int		 now;
	int		 points;
	struct scale	 scale;
};

/* Return the maximum of a member's values in the range [first, end). */
static double
find_maximum(const struct capacity_plot *plot, const char *member, int first,
    int end)
{
	const json_t *values = json_object_get(plot->curve, member), *value;
	double max = NAN;
	int i;

	for (i = first < 0 ? 0 : first; i < end; i++) {
		value = json_array_get(values, (size_t)i);
		if (json_is_number(value))
			max = fmax(max, json_number_value(value));
	}
	return max;
}

static int
dot_row(const struct capacity_plot *plot, const struct canvas *canvas,
    double value)
{
	return scale_row(&plot->scale, fmax(plot->scale.low,
	    fmin(plot->scale.high, value)), canvas->height * canvas->down);
}

/* Draw a point joined to the previous one (-1 if none), and return its row. */
static int
draw_line(const struct capacity_plot *plot, struct canvas *canvas, int x,
    int before, double value, bool ahead)
{
	int y = isnan(value) ? -1 : dot_row(plot, canvas, value);

	if (y >= 0)
		canvas_column(canvas, x, before < 0 ? y : before, y,
		    ahead ? ROLE_CURVE_2 : ROLE_CURVE_1, ahead ? 'o' : '*');
	return y;
}

/* Draw the history, then the forecast with its band. */
static void
draw_points(const struct capacity_plot *plot, struct canvas *canvas)
{
	int dots = canvas->width * canvas->across, before = -1, x, y;
	int first, end, low;

	for (x = 0; x < dots; x++) {
		first = x * plot->points / dots;
		end = (x + 1) * plot->points / dots;
		end = end > first ? end : first + 1;
		if (first < plot->now) {
			before = draw_line(plot, canvas, x, before,
			    find_maximum(plot, "past", first, end), false);
			continue;
		}
		first -= plot->now;
		end -= plot->now;
		before = draw_line(plot, canvas, x, before,
		    find_maximum(plot, "expected", first, end), true);
		y = dot_row(plot, canvas, find_maximum(plot, "high", first,
		    end));
		low = dot_row(plot, canvas, find_maximum(plot, "low", first,
		    end));
		for (; before >= 0 && y <= low; y++)
			canvas_band(canvas, x, y);
	}
}

static enum unit
get_unit(const json_t *row)
{
	const char *unit = json_get_string(row, "unit");

	return unit == NULL ? UNIT_none : strcmp(unit, "bytes") == 0 ?
	    UNIT_bytes : strcmp(unit, "percent") == 0 ? UNIT_percent :
	    UNIT_per_s;
}

/* Include the limit in the scale, unless that would flatten the curve. */
static void
draw_plot(const json_t *row, struct capacity_plot *plot, struct grid *grid,
    int y, int rows)
{
	double limit = json_get_number(row, "limit"), max;
	struct canvas canvas;
	int x, line;

	max = fmax(find_maximum(plot, "past", 0, plot->now),
	    find_maximum(plot, "high", 0, plot->points));
	if (isnan(max))
		grid_rest(grid, y, 2, ROLE_DIM, "no history recorded yet");
	if (!(max < 1e18) || canvas_init(&canvas, grid->mode,
	    grid->width - GRAPH_AXIS - 1, rows) != 0)
		return;
	plot->scale = (struct scale){ .high = fmax(limit < 3 * max ?
	    fmax(limit, max) : max, 1e-3) };
	draw_points(plot, &canvas);
	canvas_draw(&canvas, grid, y, GRAPH_AXIS);
	grid_right(grid, y, 0, GRAPH_AXIS - 1, ROLE_DIM,
	    FORMAT_SHORT(plot->scale.high, get_unit(row)));
	grid_right(grid, y + rows - 1, 0, GRAPH_AXIS - 1, ROLE_DIM, "0");
	if (limit <= plot->scale.high) {
		line = y + dot_row(plot, &canvas, limit) / canvas.down;
		grid_right(grid, line, 0, GRAPH_AXIS - 1, ROLE_WARNING,
		    "  limit");
		for (x = GRAPH_AXIS; x < grid->width - 1; x++)
			if (grid->cells[line * grid->width + x].code == ' ')
				grid_put(grid, line, x, ROLE_WARNING, '-');
	}
	canvas_release(&canvas);
}

static void
draw_curve(const struct ui *ui, const json_t *row, struct grid *grid)
{
	struct capacity_plot plot = { .curve = json_object_get(row, "curve") };
	int rows = curve_rows(ui), y = frame_top(ui) + frame_body(ui) - rows;
	char cells[CAPACITY_CELLS][CAPACITY_CELL_BYTES];
	char title[CAPACITY_LINE_BYTES], span[CAPACITY_CELL_BYTES];

	capacity_cells(get_forecast(ui), row, cells);
	if (!capacity_help(row, title))
		str_fmt(title, sizeof(title), "%s of %s",
		    cells[CAPACITY_RESOURCE], cells[CAPACITY_WHERE]);
	grid_rule(grid, y, title);
	plot.now = (int)json_array_size(json_object_get(plot.curve, "past"));
	plot.points = 2 * plot.now;
	if (plot.now == 0 || plot.now > HISTORY_COLUMNS_MAX)
		return;
	draw_plot(row, &plot, grid, y + 1, rows - 2);
	capacity_span(span, plot.now * json_get_number(plot.curve,
	    "step_seconds"));
	y += rows - 1;
	grid_print(grid, y, GRAPH_AXIS, ROLE_DIM, "%s ago", span);
	grid_text(grid, y, (GRAPH_AXIS + grid->width) / 2 - 2, 3, ROLE_DIM,
	    "now");
	str_fmt(title, sizeof(title), "in %s", span);
	grid_right(grid, y, grid->width - 13, 12, ROLE_DIM, title);
}

static void
capacity_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_CAPACITY];
	char lines[2 + CAPACITY_NOTES][CAPACITY_LINE_BYTES];
	int y = frame_top(ui), count = head_lines(ui, lines), i;

	(void)data;
	if (get_forecast(ui) == NULL) {
		grid_wrapped(grid, y + 1, 3, ROLE_DIM, ui->replay.active ?
		    "no forecast is available during replay; press . to return "
		    "to live view" :
		    ui->reports.capacity.problem[0] != '\0' ?
		    ui->reports.capacity.problem :
		    "waiting for droverd ...");
		return;
	}
	for (i = 0; i < count; i++)
		grid_rest(grid, y++, 0, i == 0 ? ROLE_STRONG : ROLE_TEXT,
		    lines[i]);
	draw_cells(headings, ROLE_HEAD, grid, y++);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_row(ui, get_row(ui, &list->items[list->top + i]), grid,
		    y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	view_list_nothing(ui, grid, y, "no measurements");
	if (curve_rows(ui) > 0 && list_here(list) != NULL)
		draw_curve(ui, get_row(ui, list_here(list)), grid);
}

void
capacity_panel_draw(const struct ui *ui, struct grid *grid, int y)
{
	const json_t *forecast = get_forecast(ui);
	bool has_limit = json_is_object(json_object_get(forecast, "first"));
	int end = frame_top(ui) + frame_body(ui);
	char verdict[CAPACITY_LINE_BYTES];
	struct item item = { 0 };

	if (forecast == NULL)
		return;
	grid_rule(grid, y++, "capacity");
	capacity_verdict(forecast, verdict);
	grid_rest(grid, y++, 2, has_limit ? ROLE_STRONG : ROLE_TEXT, verdict);
	/* Without history, the rows would consist of dashes. */
	if (end - y < 3 || !(has_limit ||
	    json_get_number(get_row(ui, &item), "ahead_seconds") > 0))
		return;
	draw_cells(headings, ROLE_HEAD, grid, y++);
	for (; y < end && get_row(ui, &item) != NULL; item.index++)
		if (capacity_is_listed(forecast, item.index))
			draw_row(ui, get_row(ui, &item), grid, y++);
}

static void
capacity_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const json_t *row = item == NULL ? NULL : get_row(ui, item);
	const char *node = json_get_string(row, "node");

	selection->page = "drover-capacity";
	selection->wrong = get_role(row) != ROLE_TEXT;
	if (node != NULL)
		selection->node = data_node(data, node);
}

static void
capacity_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	const char *node = json_get_string(get_row(ui, item), "node");

	if (node != NULL)
		view_enter_node(ui, data, node);
}

static bool
capacity_key(struct ui *ui, enum key key)
{
	if (key != KEY_ZOOM_IN && key != KEY_ZOOM_OUT)
		return false;
	outlook_step(&ui->reports.capacity, key == KEY_ZOOM_OUT ? 1 : -1);
	return true;
}

const struct view view_CAPACITY = {
	.letter = 'K',
	.has_titles = true,
	.items = capacity_items,
	.page = capacity_page,
	.first = capacity_first,
	.text = capacity_text,
	.draw = capacity_draw,
	.about = capacity_about,
	.enter = capacity_enter,
	.key = capacity_key,
};
