/*
 * Search the current screen.  A line matches if the text is drawn on it, or is
 * in its description, which includes the fields that a narrow screen omits.
 */

#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "view/view.h"

/*
 * A search draws at most this number of pages, because drawing is slow.  On the
 * remaining pages, only the descriptions of the lines are searched.
 */
#define PAGES_MOST	32

/*
 * Draw the page, and set "matches" for each line that contains the search text.
 * Returns true if the text appears anywhere on the page.
 */
static bool
scan_page(const struct ui *ui, const struct ui_data *data, struct grid *grid,
    bool *matches)
{
	bool found = false;
	int line;

	grid_clear(grid);
	view_draw_body(data, ui, grid);
	for (int y = frame_top(ui); y < grid->height - 1; y++) {
		const struct cell *row = &grid->cells[y * grid->width];

		grid_find(grid, y, ui->search, ROLE_FOUND);
		for (int x = 0; x < grid->width; x++) {
			if (row[x].role != ROLE_FOUND ||
			    (x > 0 && row[x - 1].role == ROLE_FOUND))
				continue;
			found = true;
			line = view_line_at(ui, data, y, x);
			if (line >= 0)
				matches[line] = true;
		}
	}
	return found;
}

/* Like scan_page(), but for the page that contains "line". */
static void
scan_page_of(struct ui *ui, const struct ui_data *data, int line,
    struct grid *grid, bool *matches)
{
	struct ui_list *list = &ui->list[ui->screen];
	int top = list->top;

	list->top = MAX(MIN(line, list->count - list->page), 0);
	(void)scan_page(ui, data, grid, matches);
	list->top = top;
}

/*
 * Search from line "first", and wrap at the end.  Returns the matching line,
 * plus the number of lines if the search wrapped, or -1 if nothing matches.
 */
static int
find_match(struct ui *ui, const struct ui_data *data, int first,
    struct grid *grid, bool *matches)
{
	const struct ui_list *list = &ui->list[ui->screen];
	char text[512];
	int pages = 0;

	for (int i = first; i < first + list->count; i++) {
		int line = i % list->count;

		if ((i == first || line % MAX(list->page, 1) == 0) &&
		    pages++ < PAGES_MOST)
			scan_page_of(ui, data, line, grid, matches);
		views[ui->screen]->text(data, ui, &list->items[line], text,
		    sizeof(text));
		if (matches[line] || strcasestr(text, ui->search) != NULL)
			return i;
	}
	return -1;
}

static void
go_to_match(struct ui *ui, int match)
{
	struct ui_list *list = &ui->list[ui->screen];
	int line = match % list->count;

	if (match >= list->count)
		ui_say(ui, false, "search wrapped to the top");
	list_go(list, line, views[ui->screen]->scrolls);
	list_confirm(list);
	list->chosen = true;
	/* Scroll so that the lines after the match are visible too. */
	if (line < list->top || line >= list->top + list->page)
		list->top = line - list->page / 3;
}

static int
choose_start(const struct ui *ui, bool from_here)
{
	const struct ui_list *list = &ui->list[ui->screen];

	if (!views[ui->screen]->scrolls)
		return MAX(list->cursor, 0) + !from_here;
	/* The last page cannot scroll, so its matches are visible already. */
	if (!from_here && list->top >= list->count - list->page)
		return list->count;
	return list->top + !from_here;
}

void
view_search(struct ui *ui, const struct ui_data *data, bool from_here)
{
	struct grid grid = {.mode = ui->glyphs};
	bool *matches;
	int match;

	if (ui->width < UI_LEAST_WIDTH || ui->height < UI_LEAST_HEIGHT)
		return;
	/* A search opens the sections that are folded by default. */
	if (views[ui->screen]->sections != NULL)
		view_settle(ui, data);
	matches = calloc((size_t)ui->list[ui->screen].count + 1, sizeof(bool));
	if (matches == NULL || grid_resize(&grid, ui->width, ui->height) != 0) {
		ui_say(ui, true, "cannot search: out of memory");
		free(matches);
		return;
	}
	match = find_match(ui, data, choose_start(ui, from_here), &grid,
	    matches);
	if (match >= 0)
		go_to_match(ui, match);
	else if (!scan_page(ui, data, &grid, matches))
		ui_say(ui, true, "not found: %s", ui->search);
	grid_release(&grid);
	free(matches);
}
