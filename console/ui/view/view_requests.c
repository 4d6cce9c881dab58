/*
 * The Requests screen shows what is delaying requests, followed by the waiting,
 * running and recently finished requests.
 */

#include <stdio.h>

#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/table_view.h"
#include "view/view.h"

#define DETAIL_ROWS	4

/* Return the number of rows that list causes of delay; 0 on a short screen. */
static int
hurdle_rows(const struct ui_data *data, const struct ui *ui)
{
	struct hurdle hurdles[HURDLES_MOST];
	int max = MIN(frame_body(ui) / 4, HURDLES_MOST), count;

	if (frame_body(ui) < 12)
		return 0;
	count = hurdles_find(data, max, hurdles);
	return count < max ? count : max;
}

static int
requests_first(const struct ui_data *data, const struct ui *ui)
{
	return frame_top(ui) + hurdle_rows(data, ui) + 1;
}

static void
row_text(const struct drover_request_row *row, char *text, size_t size)
{
	str_fmt(text, size, "%s %s %s %s %s/%s %s %lld %s",
	    sign_of(SIGN_REQUEST_STATE, row->state).word, row->model, row->key,
	    row->endpoint, row->backend_node, row->backend, row->id,
	    (long long)row->status, row->why);
}

static void
requests_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	char text[640];

	ROW_EACH_WITH_DOWN(row, data, request) {
		if (ui->filter[SCREEN_REQUESTS][0] != '\0') {
			row_text(row, text, sizeof(text));
			if (!text_contains(text, ui->filter[SCREEN_REQUESTS]))
				continue;
		}
		list_add(list, 0, data_slot(data, DROVER_TABLE_REQUEST,
		    row), text_hash(TEXT_HASH_START, row->id));
	}
	table_view_sort(&request_sheet, data, ui, list);
}

static void
requests_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_request_row *row =
	    data_row(data, DROVER_TABLE_REQUEST, item->index);

	(void)ui;
	*text = '\0';
	if (row != NULL)
		row_text(row, text, size);
}

/* Draw the fields that a narrow table omits. */
static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_request_row *row =
	    data_row(data, DROVER_TABLE_REQUEST, item->index);
	int x;

	grid_rule(grid, y, row->id);
	x = grid_print(grid, y + 1, 0, ROLE_TEXT, "%s at %s, ", row->endpoint,
	    FORMAT_CLOCK(row->started));
	x += grid_print(grid, y + 1, x, ROLE_TEXT, "from ");
	x += grid_print(grid, y + 1, x, ROLE_NAME, "%s", row->key);
	grid_print(grid, y + 1, x, ROLE_TEXT, " via %s", row->node);
	grid_rest(grid, y + 2, 0, ROLE_STRONG, row->model);
	grid_rest(grid, y + 3, 0, ROLE_TEXT, row->why);
}

static void
requests_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	struct hurdle hurdles[HURDLES_MOST];
	int rows = hurdle_rows(data, ui), y = frame_top(ui);
	int count = hurdles_find(data, rows, hurdles), shown = rows;

	/* Use the last row to count the hurdles that do not fit. */
	if (count > rows && rows > 0) {
		shown--;
		grid_print(grid, y + shown, 2, ROLE_WARNING, "and %d more",
		    count - shown);
	}
	for (int i = 0; i < shown; i++) {
		grid_glyph(grid, y + i, 0, hurdles[i].role, hurdles[i].glyph);
		grid_rest(grid, y + i, 2, hurdles[i].role, hurdles[i].text);
	}
	view_sheet_draw(data, ui, &request_sheet, grid, y + rows,
	    "no requests yet; see drover-router(7)");
}

static void
requests_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_request_row *row = item == NULL ? NULL :
	    data_row(data, DROVER_TABLE_REQUEST, item->index);

	(void)ui;
	selection->page = requests_page_of(data);
	selection->wrong = row != NULL &&
	    (row->state == DROVER_REQUEST_STATE_FAILED ||
	    row->state == DROVER_REQUEST_STATE_REFUSED);
}

static void
requests_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	const struct drover_request_row *row = data_row(data,
	    DROVER_TABLE_REQUEST, item->index);

	ui_show_request(ui, row->id);
}

const struct view view_REQUESTS = {
	.letter = 'R',
	.has_titles = true,
	.follows = true,
	.sheet = &request_sheet,
	.items = requests_items,
	.detail_rows = DETAIL_ROWS,
	.first = requests_first,
	.text = requests_text,
	.draw = requests_draw,
	.detail = draw_detail,
	.about = requests_about,
	.enter = requests_enter,
};
