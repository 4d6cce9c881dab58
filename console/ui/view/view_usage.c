/* The Usage and Report screens show what the verbs of these names print. */

#include "lib/str.h"
#include "state/ui.h"
#include "text.h"
#include "view/view.h"

/* The period and the headings precede the rows, and do not scroll. */
#define HEAD_LINES	2
#define SHIFT_STEP	20
/* This is a macro so that the result is const only if "ui" is. */
#define STATE_OF(ui)	((ui)->screen == SCREEN_REPORT ?		\
	&(ui)->reports.cluster : &(ui)->reports.usage)

static const char *
get_line(const struct ui *ui, size_t index)
{
	return ui->replay.active ? NULL : json_string_value(json_array_get(
	    STATE_OF(ui)->response, index));
}

/* Return the part of a line that is not scrolled out to the left. */
static const char *
get_visible(const struct ui *ui, size_t index)
{
	const char *line = get_line(ui, index);

	for (int i = 0; i < STATE_OF(ui)->shift && *line != '\0'; i++)
		(void)text_next(&line);
	return line;
}

static void
draw_line(const struct ui *ui, size_t index, enum role role, struct grid *grid,
    int y)
{
	const char *text = get_visible(ui, index);
	int x = 2;

	/* The last digits of a number would read as another number. */
	for (; text > get_line(ui, index) && text[-1] != ' ' && *text != '\0';
	    x++)
		(void)text_next(&text);
	grid_rest(grid, y, x, role, text);
}

static bool
overflows(const struct ui *ui)
{
	for (size_t i = 1; get_line(ui, i) != NULL; i++)
		if (text_columns(get_visible(ui, i), false) > ui->width - 2)
			return true;
	return false;
}

static void
usage_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	(void)data;
	str_clip(text, size, get_line(ui, item->index));
}

static void
usage_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const char *line;
	uint32_t i = (uint32_t)views[ui->screen]->head_rows;

	(void)data;
	for (; (line = get_line(ui, i)) != NULL; i++)
		if (text_contains(line, ui->filter[ui->screen]))
			list_add(list, 0, i, i);
}

/* Explain why there are no lines.  Returns false if there are some. */
static bool
draw_absence(const struct ui *ui, struct grid *grid)
{
	const char *problem = STATE_OF(ui)->problem;

	if (get_line(ui, 1) != NULL)
		return false;
	if (ui->replay.active)
		problem = "this screen is not available during replay; press . "
		    "to return to live view";
	grid_wrapped(grid, frame_top(ui) + 1, 3, ROLE_DIM,
	    problem[0] != '\0' ? problem : "waiting for droverd ...");
	return true;
}

static void
report_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_REPORT];
	int y = frame_top(ui);

	(void)data;
	if (draw_absence(ui, grid))
		return;
	grid_rule(grid, y++, get_line(ui, 0));
	for (int i = 0; i < list->page && list->top + i < list->count; i++) {
		uint32_t index = list->items[list->top + i].index;
		bool is_heading = get_line(ui, index - 1)[0] == '\0';

		draw_line(ui, index, is_heading ? ROLE_HEAD : ROLE_TEXT, grid,
		    y + i);
	}
}

static void
usage_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_USAGE];
	int y = frame_top(ui), i;

	(void)data;
	if (draw_absence(ui, grid))
		return;
	grid_rest(grid, y++, 0, ROLE_STRONG, get_line(ui, 0));
	draw_line(ui, 1, ROLE_HEAD, grid, y++);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_line(ui, list->items[list->top + i].index, ROLE_TEXT, grid,
		    y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
}

static bool
usage_key(struct ui *ui, enum key key)
{
	struct outlook_state *state = STATE_OF(ui);

	if (key == KEY_SHIFT_LEFT)
		state->shift -= state->shift > 0 ? SHIFT_STEP : 0;
	else if (key == KEY_SHIFT_RIGHT)
		state->shift += overflows(ui) ? SHIFT_STEP : 0;
	else if (key == KEY_GROUP)
		outlook_regroup(&ui->reports.usage);
	else if (key == KEY_ZOOM_IN || key == KEY_ZOOM_OUT)
		outlook_step(state, key == KEY_ZOOM_OUT ? 1 : -1);
	else
		return false;
	return true;
}

const struct view view_USAGE = {
	.letter = 'U',
	.has_titles = true,
	.items = usage_items,
	.head_rows = HEAD_LINES,
	.text = usage_text,
	.draw = usage_draw,
	.manual = "drover-usage",
	.key = usage_key,
};

const struct view view_REPORT = {
	.letter = 'W',
	.scrolls = true,
	.items = usage_items,
	.head_rows = 1,
	.text = usage_text,
	.draw = report_draw,
	.manual = "drover-post-mortem",
	.key = usage_key,
};
