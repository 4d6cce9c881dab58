/*
 * The Predictions screen lists predictions, soonest first, with their outcomes
 * and the accuracy of their class.
 */

#include <math.h>
#include <stddef.h>
#include <string.h>

#include "data/foreseen.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text/fault_text.h"
#include "view/view.h"

/* Extra rows in the detail panel, for a longer text and the timeline. */
#define MORE_ROWS	3
#define DAY_NS		INT64_C(86400000000000)
#define TEXT_ROWS	2
#define TIMELINE_MAX	80	/* maximum width */

static const struct drover_prediction_row *
prediction_row(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_PREDICTION, item->index);
}

static const struct drover_accuracy_row *
accuracy_row(const struct ui_data *data, const char *class)
{
	ROW_EACH(row, data, accuracy)
		if (strcmp(row->class, class) == 0)
			return row;
	return NULL;
}

/* Return the sign of the outcome, which also marks shadow mode. */
static struct sign
sign_prediction(const struct drover_prediction_row *row)
{
	struct sign sign = sign_of(SIGN_OUTCOME, row->outcome);

	if (row->outcome == DROVER_OUTCOME_OPEN && row->unproven)
		sign = (struct sign){ .glyph = GLYPH_IDLE, .role = ROLE_NOTICE,
			.word = "unproven" };
	return sign;
}

static int
compare_numbers(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

/* Open predictions come first, by time, then the most recently settled. */
static int
compare_predictions(const void *one, const void *other, void *context)
{
	const struct drover_prediction_row *a = prediction_row(context, one);
	const struct drover_prediction_row *b = prediction_row(context, other);
	bool a_open = a->outcome == DROVER_OUTCOME_OPEN;
	bool b_open = b->outcome == DROVER_OUTCOME_OPEN;

	if (a_open != b_open)
		return a_open ? -1 : 1;
	if (a_open && foreseen_time(a) != foreseen_time(b))
		return compare_numbers(foreseen_time(a), foreseen_time(b));
	if (!a_open && a->settled != b->settled)
		return compare_numbers(b->settled, a->settled);
	return compare_numbers(b->id, a->id);
}

static void
predictions_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_prediction_row *row = prediction_row(data, item);

	(void)ui;
	str_fmt(text, size, "%s %s %s %s %s %s",
	    sign_of(SIGN_OUTCOME, row->outcome).word, row->class, row->target,
	    row->device, row->node, row->text);
	if (row->outcome == DROVER_OUTCOME_OPEN && row->unproven)
		str_add(text, size, " %s", sign_prediction(row).word);
}

static void
predictions_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	view_list_items(data, ui, list, DROVER_TABLE_PREDICTION,
	    offsetof(struct drover_prediction_row, id), 0, compare_predictions);
}

/* Return the number of the day in the displayed time zone. */
static int64_t
count_days(int64_t time_ns)
{
	int64_t second = time_ns / NS_PER_S;

	return (second + format_offset_s(second)) / DAY_S;
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_prediction_row *row = of;
	bool open = row->outcome == DROVER_OUTCOME_OPEN;
	int64_t time_ns = open ? foreseen_time(row) : row->settled;

	cell->role = open ? ROLE_TEXT : ROLE_DIM;
	switch ((enum predictions_column)column) {
	case PREDICTED_ID:
		str_fmt(cell->made, sizeof(cell->made), "~%lld",
		    (long long)row->id);
		cell->role = ROLE_DIM;
		break;
	case PREDICTED_OUTCOME:
		cell_sign(cell, sign_prediction(row), 0);
		break;
	case PREDICTED_LIKELY:
		cell_value(cell, open ? row->latest : row->probability,
		    UNIT_percent);
		break;
	case PREDICTED_TIME:
		if (time_ns == 0 ||
		    count_days(time_ns) == count_days(data->now_ns))
			format_clock(cell->made, time_ns);
		else
			format_moment(cell->made, time_ns, data->now_ns);
		cell->role = ROLE_DIM;
		break;
	case PREDICTED_TARGET:
		str_fmt(cell->made, sizeof(cell->made), "%s%s%s", row->target,
		    row->device[0] != '\0' ? " " : "", row->device);
		cell->role = ROLE_NAME;
		break;
	case PREDICTED_CLASS:
		cell->text = row->class;
		break;
	case PREDICTED_TEXT:
		cell->text = row->text;
		break;
	}
}

static const struct table_view sheet = {
	.columns = &sheet_columns_predictions,
	.table = DROVER_TABLE_PREDICTION,
	.fill = fill_cell,
};

static void
draw_history(const struct drover_prediction_row *row, struct grid *grid, int y)
{
	int x;

	x = grid_print(grid, y, 0, ROLE_TEXT, "made at %s with %.0f%%",
	    FORMAT_DATE(row->made), row->probability);
	if (row->outcome == DROVER_OUTCOME_OPEN) {
		grid_print(grid, y, x, ROLE_TEXT, ", now %.0f%%, %s %s",
		    row->latest, row->expected != 0 ? "expected at" : "until",
		    FORMAT_DATE(foreseen_time(row)));
	} else {
		grid_print(grid, y, x, ROLE_TEXT, ", %s at %s",
		    sign_of(SIGN_OUTCOME, row->outcome).word,
		    FORMAT_DATE(row->settled));
	}
}

static int
draw_share(struct grid *grid, int y, int x, const char *what, double percent)
{
	return isnan(percent) ?
	    grid_print(grid, y, x, ROLE_DIM, "%s unknown", what) :
	    grid_print(grid, y, x, ROLE_STRONG, "%s %.0f%%", what, percent);
}

/* Draw the precision and recall of the prediction's class. */
static void
draw_accuracy(const struct drover_accuracy_row *row, struct grid *grid, int y)
{
	int x;

	if (row == NULL) {
		grid_rest(grid, y, 0, ROLE_DIM,
		    "no prediction of this class has an outcome yet");
		return;
	}
	x = draw_share(grid, y, 0, "precision", row->precision);
	x += 2;
	x += draw_share(grid, y, x, "recall", row->recall);
	grid_print(grid, y, x + 2, ROLE_TEXT,
	    "%lld hit%s  %lld miss%s  %lld averted  %lld void  "
	    "%lld unforeseen", (long long)row->hits, row->hits == 1 ? "" : "s",
	    (long long)row->misses, row->misses == 1 ? "" : "es",
	    (long long)row->averted, (long long)row->voids,
	    (long long)row->unforeseen);
	if (row->hits > 0)
		grid_print(grid, y + 1, 0, ROLE_TEXT,
		    "mean lead time of hits: %.0f min",
		    row->lead / 60);
}

/* Map a time to a cell of a timeline that runs from row->made to end. */
static int
time_to_cell(const struct drover_prediction_row *row, int64_t end, int64_t time,
    int cells)
{
	double share = ((double)time - (double)row->made) /
	    ((double)end - (double)row->made);

	return (int)fmin(fmax(share, 0) * cells, cells - 1);
}

/*
 * End the timeline shortly after the band, which could otherwise be narrower
 * than one cell.  Extend it for a fault that is overdue or occurred late.
 */
static int64_t
find_timeline_end(const struct drover_prediction_row *row, int64_t now_ns)
{
	int64_t last = MAX(row->band_end, row->made + NS_PER_S);

	if (row->outcome == DROVER_OUTCOME_OPEN)
		last = MAX(last, now_ns);
	else if (row->outcome == DROVER_OUTCOME_HIT)
		last = MAX(last, row->settled);
	return MIN(last + (last - row->made) / 4, MAX(last, row->due));
}

/* Draw a timeline with the band, the expected time and the current time. */
static void
draw_timeline(const struct drover_prediction_row *row, int64_t now_ns,
    struct grid *grid, int y)
{
	int64_t end = find_timeline_end(row, now_ns);
	int cells = grid->width < TIMELINE_MAX ? grid->width : TIMELINE_MAX;
	int first = time_to_cell(row, end, row->band_begin, cells);
	int last = time_to_cell(row, end, row->band_end, cells), x;

	for (x = 0; x < cells; x++)
		if (x >= first && x <= last)
			grid_glyph(grid, y, x, ROLE_NOTICE,
			    GLYPH_PART_UNDER_WAY);
		else
			grid_glyph(grid, y, x, ROLE_DIM, GLYPH_RULE);
	grid_put(grid, y, time_to_cell(row, end, row->expected, cells),
	    ROLE_STRONG, '~');
	grid_put(grid, y, time_to_cell(row, end, row->outcome ==
	    DROVER_OUTCOME_OPEN ? now_ns : row->settled, cells), ROLE_KEY, '|');
}

static void
draw_band(const struct drover_prediction_row *row, int64_t now_ns,
    struct grid *grid, int y)
{
	char begin[FORMAT_BYTES], end[FORMAT_BYTES];

	if (row->expected == 0) {
		grid_rest(grid, y, 0, ROLE_DIM, "no time estimate");
		return;
	}
	draw_timeline(row, now_ns, grid, y);
	format_clock(begin, row->band_begin);
	format_clock(end, row->band_end);
	if (row->band_end - row->band_begin >= DAY_NS / 2) {
		format_date(begin, row->band_begin);
		format_date(end, row->band_end);
	}
	grid_print(grid, y + 1, 0, ROLE_TEXT, "| %s  ~ %s, between %s and %s",
	    row->outcome == DROVER_OUTCOME_OPEN ? "now" : "settled",
	    FORMAT_DATE(row->expected), begin, end);
}

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_prediction_row *row = prediction_row(data, item);
	char title[176];
	int x;

	str_fmt(title, sizeof(title), "%s of %s %s", row->class,
	    row->target, row->device);
	grid_rule(grid, y, title);
	(void)grid_wrapped(grid, y + 1, TEXT_ROWS, ROLE_STRONG, row->text);
	draw_history(row, grid, y + 3);
	draw_band(row, data->now_ns, grid, y + 4);
	draw_accuracy(accuracy_row(data, row->class), grid, y + 6);
	if (row->page[0] == '\0')
		return;
	x = grid_rest(grid, y + 8, 0, ROLE_TEXT, "runbook: ");
	grid_print(grid, y + 8, x, ROLE_LINK, "%s(7)", row->page);
}

static void
predictions_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	view_sheet_draw(data, ui, &sheet, grid, frame_top(ui),
	    quorum_none(data, "no predictions"));
}

static void
predictions_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_prediction_row *row;

	(void)ui;
	if (item == NULL)
		return;
	row = prediction_row(data, item);
	selection->node = data_node(data, row->node);
	selection->fault = fault_of_prediction(data, row);
	selection->page = row->page;
	selection->wrong = row->outcome == DROVER_OUTCOME_OPEN;
	fault_metric(row->class, row->target, row->device, row->text,
	    selection->graph, sizeof(selection->graph));
}

static void
predictions_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	ui_show_node(ui, prediction_row(data, item)->node);
}

const struct view view_PREDICTIONS = {
	.letter = 'P',
	.has_titles = true,
	.items = predictions_items,
	.detail_rows = VIEW_DETAIL_ROWS + MORE_ROWS,
	.head_rows = 1,
	.text = predictions_text,
	.draw = predictions_draw,
	.detail = draw_detail,
	.about = predictions_about,
	.enter = predictions_enter,
};
