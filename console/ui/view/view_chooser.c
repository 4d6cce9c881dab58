/* The column chooser, drawn as a box over a table. */

#include "view/nodes.h"
#include "view/view.h"

#define BOX_WIDTH	60

int
chooser_count(const struct ui *ui)
{
	const struct table_view *sheet = views[ui->screen]->sheet;

	return sheet == NULL ? NODE_COLUMN_COUNT : sheet->columns->count;
}

static bool
is_chosen(const struct ui *ui, const struct ui_data *data, int column)
{
	int chosen[UI_COLUMNS], count, i;

	if (ui->chooser == CHOOSER_SORT)
		return ui->order[ui->screen].column == column;
	count = node_columns_chosen(ui, data, chosen);
	for (i = 0; i < count; i++)
		if (chosen[i] == column)
			return true;
	return false;
}

static void
draw_row(const struct ui *ui, const struct ui_data *data, struct grid *grid,
    int y, int x, int width, int column)
{
	const struct table_view *sheet = views[ui->screen]->sheet;
	int i;

	for (i = -1; i <= width; i++)
		grid_put(grid, y, x + i, ROLE_TEXT, ' ');
	if (column >= chooser_count(ui))
		return;
	if (is_chosen(ui, data, column))
		grid_glyph(grid, y, x + 2, ROLE_GOOD, GLYPH_CHOSEN);
	grid_text(grid, y, x + 4, 19, ROLE_NAME, sheet == NULL ?
	    node_column_name(column) : sheet->columns->column[column].name);
	grid_text(grid, y, x + 24, width - 25, ROLE_DIM, sheet == NULL ?
	    node_column_help(column) : sheet->columns->column[column].help);
	if (column != ui->chooser_cursor)
		return;
	grid_glyph(grid, y, x, ROLE_KEY, GLYPH_CURSOR);
	grid_select(grid, y, x, x + width);
}

void
chooser_draw(const struct ui *ui, const struct ui_data *data, struct grid *grid)
{
	int width = grid->width < BOX_WIDTH + 4 ? grid->width : BOX_WIDTH;
	int x = (grid->width - width) / 2, y = frame_top(ui);
	int i, rows = frame_body(ui) - 1, top = 0;

	if (ui->chooser_cursor >= rows)
		top = ui->chooser_cursor - rows + 1;
	for (i = 0; i < width; i++)
		grid_glyph(grid, y, x + i, ROLE_RULE, GLYPH_RULE);
	grid_put(grid, y, x - 1, ROLE_TEXT, ' ');
	grid_put(grid, y, x + width, ROLE_TEXT, ' ');
	grid_text(grid, y, x + 2, width - 2, ROLE_STRONG,
	    ui->chooser == CHOOSER_SORT ?
	    " sort by: Enter selects, Esc closes " :
	    " columns: Space toggles, Esc closes ");
	for (i = 0; i < rows; i++)
		draw_row(ui, data, grid, y + 1 + i, x, width, top + i);
}
