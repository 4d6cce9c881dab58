/*
 * The tab bar takes one row.  It shows the most used screens and those that
 * have news, as far as they fit.  The More screen lists the others.
 */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/view.h"

/* The screens up to this one keep their tabs when others have news. */
#define LAST_FIXED	SCREEN_FAULTS
/* The screens after this one have a tab only while they have news. */
#define LAST_COMMON	SCREEN_USAGE

enum tab_rank { RANK_CURRENT, RANK_MORE, RANK_FIXED, RANK_NEWS, RANK_COMMON,
	RANK_HIDDEN };

struct tab {
	char		label[32];
	char		news[16];
	enum tab_rank	rank;
	int		width;		/* with a column on each side */
	bool		is_shown;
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
	case SCREEN_FAULTS:
		ROW_EACH(row, data, fault)
			count += fault_is_problem(row) &&
			    fault_is_confirmed(row);
		return count;
	case SCREEN_PREDICTIONS:
		ROW_EACH(row, data, prediction)
			count += row->outcome == DROVER_OUTCOME_OPEN &&
			    !row->unproven;
		return count;
	case SCREEN_PLANS:
		return plans_waiting(data);
	case SCREEN_EVENTS:
		return ui->plain ? 0 : count_unseen(ui, data);
	default:
		return 0;
	}
}

static enum tab_rank
rank_tab(const struct ui *ui, enum screen screen, int news)
{
	if (screen == ui->screen)
		return RANK_CURRENT;
	if (screen == SCREEN_MORE)
		return RANK_MORE;
	if (screen_keys[screen] == 0)
		return RANK_HIDDEN;
	if (screen <= LAST_FIXED)
		return RANK_FIXED;
	/* Most serious events become faults, which already have a tab. */
	if (news > 0)
		return screen == SCREEN_EVENTS ? RANK_COMMON : RANK_NEWS;
	return screen <= LAST_COMMON ? RANK_COMMON : RANK_HIDDEN;
}

static struct tab
make_tab(const struct ui *ui, const struct ui_data *data, enum screen screen)
{
	const char key[] = {screen_keys[screen], ' ', '\0'};
	int news = tabs_count_news(ui, data, screen);
	struct tab tab = {.rank = rank_tab(ui, screen, news)};

	str_fmt(tab.label, sizeof(tab.label), "%s%s", key,
	    screen_titles[screen]);
	if (news > 0)
		str_fmt(tab.news, sizeof(tab.news), "(%d)", news);
	tab.width = (int)(strlen(tab.label) + strlen(tab.news)) + 2;
	return tab;
}

/* Format the filter indicator that follows the tabs.  Returns its width. */
static int
format_filter(const struct ui *ui, char text[UI_LINE_BYTES])
{
	text[0] = '\0';
	if (ui->filter[ui->screen][0] != '\0')
		str_fmt(text, UI_LINE_BYTES, "filter \\%s",
		    ui->filter[ui->screen]);
	return MIN(text_columns(text, ui->glyphs == GLYPH_MODE_ASCII),
	    ui->width / 2);
}

static void
choose_tabs(const struct ui *ui, const struct ui_data *data,
    struct tab tabs[SCREENS])
{
	char filter[UI_LINE_BYTES];
	int spare = ui->width - format_filter(ui, filter);

	for (int i = 0; i < SCREENS; i++)
		tabs[i] = make_tab(ui, data, (enum screen)i);
	for (enum tab_rank rank = RANK_CURRENT; rank < RANK_HIDDEN; rank++)
		for (int i = 0; i < SCREENS; i++) {
			if (tabs[i].rank != rank)
				continue;
			if (tabs[i].width > spare && rank != RANK_CURRENT)
				return;
			spare -= tabs[i].width;
			tabs[i].is_shown = true;
		}
}

int
frame_tab_at(const struct ui *ui, const struct ui_data *data, int y, int x)
{
	struct tab tabs[SCREENS];

	if (y != frame_tabs(ui) || x < 0)
		return -1;
	choose_tabs(ui, data, tabs);
	for (int i = 0; i < SCREENS; i++) {
		x -= tabs[i].is_shown ? tabs[i].width : 0;
		if (x < 0)
			return i;
	}
	return -1;
}

static void
draw_tab(const struct tab *tab, struct grid *grid, int y, int x)
{
	int used;

	if (tab->rank == RANK_CURRENT) {
		grid_print(grid, y, x, ROLE_TAB_HERE, "[%s%s]", tab->label,
		    tab->news);
		return;
	}
	used = grid_rest(grid, y, x + 1, ROLE_TAB, tab->label);
	grid_put(grid, y, x + 1, ROLE_KEY, (uint32_t)tab->label[0]);
	grid_rest(grid, y, x + 1 + used, ROLE_WARNING, tab->news);
}

void
tabs_draw(const struct ui *ui, const struct ui_data *data, struct grid *grid)
{
	struct tab tabs[SCREENS];
	char filter[UI_LINE_BYTES];
	int width = format_filter(ui, filter), y = frame_tabs(ui), x = 0;

	choose_tabs(ui, data, tabs);
	for (int i = 0; i < SCREENS; i++) {
		if (!tabs[i].is_shown)
			continue;
		draw_tab(&tabs[i], grid, y, x);
		x += tabs[i].width;
	}
	grid_text(grid, y, grid->width - width, width, ROLE_NOTICE, filter);
}
