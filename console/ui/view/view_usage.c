/* The Usage and Report screens show what the verbs of these names print. */

#include "lib/str.h"
#include "state/ui.h"
#include "text.h"
#include "view/view.h"

/* The period and the headings precede the rows, and do not scroll. */
#define HEAD_LINES	2

static const struct outlook_state *
get_state(const struct ui *ui)
{
	return ui->screen == SCREEN_REPORT ? &ui->report : &ui->usage;
}

static const char *
get_line(const struct ui *ui, size_t index)
{
	return ui->replay.active ? NULL : json_string_value(json_array_get(
	    get_state(ui)->response, index));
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
	const char *problem = get_state(ui)->problem;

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

		grid_rest(grid, y + i, 2, is_heading ? ROLE_HEAD : ROLE_TEXT,
		    get_line(ui, index));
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
	grid_rest(grid, y++, 2, ROLE_HEAD, get_line(ui, 1));
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		grid_rest(grid, y + i, 2, ROLE_TEXT,
		    get_line(ui, list->items[list->top + i].index));
		view_list_mark(ui, list->top + i, grid, y + i);
	}
}

static bool
usage_key(struct ui *ui, enum key key)
{
	if (key == KEY_GROUP)
		outlook_regroup(&ui->usage);
	else if (key == KEY_ZOOM_IN || key == KEY_ZOOM_OUT)
		outlook_step(ui->screen == SCREEN_REPORT ? &ui->report :
		    &ui->usage, key == KEY_ZOOM_OUT ? 1 : -1);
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
