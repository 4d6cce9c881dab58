/* The More screen lists the screens, including those that have no tab. */

#include "lib/str.h"
#include "view/view.h"

#define TITLE_X		5
#define HELP_X		22

static const char *const helps[SCREENS] = {
#define SCREEN(NAME, name, title, key, help)	help,
#include <drover/tables/screens.def>
#undef SCREEN
};

static uint32_t
get_key(uint32_t screen)
{
	return screen == SCREEN_CAPACITY ? keys[KEY_CAPACITY].codes[0] :
	    (uint32_t)screen_keys[screen];
}

static void
more_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	(void)data;
	(void)ui;
	for (uint32_t screen = 0; screen < SCREENS; screen++)
		if (get_key(screen) != 0 && screen != SCREEN_MORE)
			list_add(list, 0, screen, screen + 1);
}

static void
more_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	(void)data;
	(void)ui;
	str_clip(text, size, helps[item->index]);
}

static void
more_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_MORE];

	grid_rule(grid, frame_top(ui), "These keys work on every screen");
	for (int i = 0; i < list->page && list->top + i < list->count; i++) {
		uint32_t screen = list->items[list->top + i].index;
		int news = tabs_count_news(ui, data, (enum screen)screen);
		int y = view_first(data, ui) + i, x = TITLE_X;

		grid_put(grid, y, 2, ROLE_KEY, get_key(screen));
		x += grid_rest(grid, y, x, ROLE_NAME, screen_titles[screen]);
		if (news > 0)
			grid_print(grid, y, x, ROLE_WARNING, "(%d)", news);
		grid_rest(grid, y, HELP_X, ROLE_TEXT, helps[screen]);
		view_list_mark(ui, list->top + i, grid, y);
	}
}

static void
more_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	(void)data;
	ui_show(ui, (enum screen)item->index);
}

const struct view view_MORE = {
	.letter = 'Z',
	.offline = true,
	.head_rows = 1,
	.items = more_items,
	.text = more_text,
	.draw = more_draw,
	.enter = more_enter,
};
