/*
 * The tab bar takes one row.  The five tabs are always in the same place, and
 * the details of the current tab follow them, each with its key.
 */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/view.h"

struct label {
	enum screen	screen;
	char		text[32];
	char		news[16];
	int		x;
	int		width;		/* with a column on each side */
};

struct bar {
	struct label	labels[SCREENS];
	int		count;
	int		end;		/* the first unused column */
	int		limit;
	int		divider;	/* the column after the tabs */
	char		filter[UI_LINE_BYTES];
};

/* Count the unseen events of severity minor or higher. */
static int
count_unseen(const struct ui *ui, const struct ui_data *data)
{
	uint64_t fresh = data->attached ? data->event_count - ui->seen : 0;
	uint64_t i;
	int count = 0;

	for (i = 0; i < fresh && i < data_events(data); i++)
		if (data_event(data, i)->event.severity >=
		    DROVER_SEVERITY_MINOR)
			count++;
	return count;
}

int
tabs_count_news(const struct ui *ui, const struct ui_data *data,
    enum screen screen)
{
	int count = 0;

	switch (screen) {
	case SCREEN_PROBLEMS:
	case SCREEN_FAULTS:
		ROW_EACH(row, data, fault)
			count += fault_is_problem(row) &&
			    fault_is_confirmed(row);
		return count;
	case SCREEN_PLANS:
		return plans_waiting(data);
	case SCREEN_EVENTS:
		return ui->plain ? 0 : count_unseen(ui, data);
	default:
		return 0;
	}
}

/* Return true if the screen is a detail to offer on the current tab. */
static bool
is_offered(const struct ui *ui, const struct ui_data *data, enum screen screen)
{
	if (screen_is_tab(screen) || screen_keys[screen] == 0 ||
	    screen_tabs[screen] != screen_tabs[ui->screen])
		return false;
	return screen != SCREEN_CONSENSUS || data_has_others(data);
}

static struct label
make_label(const struct ui *ui, const struct ui_data *data, enum screen screen)
{
	const char key[] = {screen_keys[screen], ' ', '\0'};
	int news = tabs_count_news(ui, data, screen);
	struct label label = {.screen = screen};

	str_fmt(label.text, sizeof(label.text), "%s%s",
	    screen_is_tab(screen) ? "" : key, screen_titles[screen]);
	/* The faults are counted once, in their tab. */
	if (news > 0 && screen != SCREEN_FAULTS)
		str_fmt(label.news, sizeof(label.news), "(%d)", news);
	label.width = (int)(strlen(label.text) + strlen(label.news)) + 2;
	return label;
}

static bool
is_current(const struct ui *ui, enum screen screen)
{
	return screen == ui->screen || screen == screen_tabs[ui->screen];
}

/* Add a label if it fits.  The bar always has room for the current ones. */
static void
add_label(struct bar *bar, const struct ui *ui, struct label label)
{
	if (is_current(ui, label.screen))
		bar->limit += label.width;
	else if (bar->end + label.width > bar->limit)
		return;
	label.x = bar->end;
	bar->end += label.width;
	bar->labels[bar->count++] = label;
}

static int
filter_width(const struct ui *ui, const struct bar *bar)
{
	return MIN(text_columns(bar->filter, ui->glyphs == GLYPH_MODE_ASCII),
	    ui->width / 2);
}

static void
lay_out(const struct ui *ui, const struct ui_data *data, struct bar *bar)
{
	enum screen i;

	bar->count = bar->end = 0;
	bar->filter[0] = '\0';
	if (ui->filter[ui->screen][0] != '\0')
		str_fmt(bar->filter, sizeof(bar->filter), "filter \\%s",
		    ui->filter[ui->screen]);
	bar->limit = ui->width - filter_width(ui, bar);
	for (i = 0; i < SCREENS; i++)
		if (is_current(ui, i))
			bar->limit -= make_label(ui, data, i).width;
	for (i = 0; i < SCREENS; i++)
		if (screen_is_tab(i))
			add_label(bar, ui, make_label(ui, data, i));
	bar->divider = bar->end++;
	for (i = 0; i < SCREENS; i++)
		if (is_offered(ui, data, i) ||
		    (i == ui->screen && !screen_is_tab(i)))
			add_label(bar, ui, make_label(ui, data, i));
}

int
frame_tab_at(const struct ui *ui, const struct ui_data *data, int y, int x)
{
	struct bar bar;

	if (y != frame_tabs(ui))
		return -1;
	lay_out(ui, data, &bar);
	for (int i = 0; i < bar.count; i++)
		if (x >= bar.labels[i].x &&
		    x < bar.labels[i].x + bar.labels[i].width)
			return (int)bar.labels[i].screen;
	return -1;
}

int
tabs_list_omitted(const struct ui *ui, const struct ui_data *data,
    enum screen omitted[SCREENS])
{
	bool is_shown[SCREENS] = {false};
	struct bar bar;
	int count = 0;

	lay_out(ui, data, &bar);
	for (int i = 0; i < bar.count; i++)
		is_shown[bar.labels[i].screen] = true;
	for (enum screen i = 0; i < SCREENS; i++)
		if (!is_shown[i] && is_offered(ui, data, i))
			omitted[count++] = i;
	return count;
}

static void
draw_label(const struct ui *ui, const struct label *label, struct grid *grid,
    int y)
{
	bool is_tab = screen_is_tab(label->screen);
	int x = label->x + 1, used;

	if (is_current(ui, label->screen)) {
		grid_print(grid, y, label->x, is_tab ? ROLE_TAB_HERE :
		    ROLE_STRONG, "[%s%s]", label->text, label->news);
		return;
	}
	used = grid_rest(grid, y, x, is_tab ? ROLE_TAB : ROLE_DIM, label->text);
	if (!is_tab)
		grid_put(grid, y, x, ROLE_KEY, (uint32_t)label->text[0]);
	grid_rest(grid, y, x + used, ROLE_WARNING, label->news);
}

void
tabs_draw(const struct ui *ui, const struct ui_data *data, struct grid *grid)
{
	struct bar bar;
	int y = frame_tabs(ui), width;

	lay_out(ui, data, &bar);
	for (int i = 0; i < bar.count; i++)
		draw_label(ui, &bar.labels[i], grid, y);
	if (bar.end > bar.divider + 1)
		grid_glyph(grid, y, bar.divider, ROLE_DIM, GLYPH_SIDE);
	width = filter_width(ui, &bar);
	grid_text(grid, y, grid->width - width, width, ROLE_NOTICE, bar.filter);
}
