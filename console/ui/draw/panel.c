#include <math.h>

#include "draw/canvas.h"
#include "lib/util.h"
#include "text.h"

int
panel_frame(struct grid *grid, struct panel panel, enum role role,
    const char *title)
{
	int right = panel.x + panel.width - 1;
	int bottom = panel.y + panel.height - 1, x, y;

	for (y = panel.y; y <= bottom; y++) {
		for (x = panel.x + 1; x < right; x++)
			if (y == panel.y || y == bottom)
				grid_glyph(grid, y, x, role, GLYPH_RULE);
			else
				grid_put(grid, y, x, ROLE_TEXT, ' ');
		grid_glyph(grid, y, panel.x, role, y == panel.y ?
		    GLYPH_TOP_LEFT : y == bottom ? GLYPH_BOTTOM_LEFT :
		    GLYPH_SIDE);
		grid_glyph(grid, y, right, role, y == panel.y ?
		    GLYPH_TOP_RIGHT : y == bottom ? GLYPH_BOTTOM_RIGHT :
		    GLYPH_SIDE);
	}
	grid_put(grid, panel.y, panel.x + 1, role, ' ');
	x = panel.x + 2 + grid_text(grid, panel.y, panel.x + 2, panel.width - 4,
	    ROLE_STRONG, title);
	grid_put(grid, panel.y, x, role, ' ');
	return x;
}

int
panel_label(struct grid *grid, struct panel panel, int y, int x,
    enum role role, const char *text)
{
	int width = text_columns(text, grid->mode == GLYPH_MODE_ASCII);

	if (width == 0 || x <= panel.x || x + width + 3 > panel.x + panel.width)
		return x;
	return x + grid_print(grid, y, x, role, " %s ", text);
}

void
panel_footer(struct grid *grid, struct panel panel, enum role role,
    const char *text)
{
	panel_label(grid, panel, panel.y + panel.height - 1, panel.x +
	    panel.width - 3 - text_columns(text, false), role, text);
}

void
panel_meter(struct grid *grid, int y, int x, int width, double percent,
    enum role role)
{
	int i, full = percent > 0 ? (int)lround(fmin(percent, 100) * width /
	    100) : 0;

	for (i = 0; i < width; i++)
		grid_glyph(grid, y, x + i, i < full ? role : ROLE_RULE,
		    i < full ? GLYPH_METER : GLYPH_INFO);
}

/* Return the value to draw in one of "columns" columns. */
static double
resample(const double *values, int count, int column, int columns)
{
	double at = (double)column * (count - 1) / MAX(columns - 1, 1);
	double value = NAN;
	int i = (int)at;

	/* Use the peak of several values, so that a short burst is visible. */
	if (count > columns) {
		for (i = column * count / columns;
		    i < (column + 1) * count / columns; i++)
			value = fmax(value, values[i]);
		return value;
	}
	if (i + 1 == count || isnan(values[i]) || isnan(values[i + 1]))
		return values[lround(at)];
	return values[i] + (values[i + 1] - values[i]) * (at - i);
}

void
panel_chart(struct grid *grid, struct panel panel, const double *values,
    int count, double top, bool filled, enum role role)
{
	struct canvas canvas;
	int columns, dots, height, x, former = -1;
	double value;

	if (canvas_init(&canvas, grid->mode, panel.width - 2,
	    panel.height - 2) != 0)
		return;
	columns = canvas.width * canvas.across;
	dots = canvas.height * canvas.down;
	for (x = 0; x < columns; x++) {
		value = resample(values, count, x, columns);
		if (isnan(value)) {
			former = -1;
			continue;
		}
		/*
		 * Draw zero as a line at the bottom, so it differs from a gap.
		 */
		height = value > 0 ? (int)ceil(fmin(value / top, 1) *
		    (dots - 1)) : 0;
		canvas_column(&canvas, x, dots - 1 - (filled ? 0 : former < 0 ?
		    height : former), dots - 1 - height, role,
		    !(value > 0) ? '_' : filled ? '#' : '-');
		former = height;
	}
	canvas_draw(&canvas, grid, panel.y + 1, panel.x + 1);
	canvas_release(&canvas);
}
