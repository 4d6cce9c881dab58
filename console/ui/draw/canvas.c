#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "draw/canvas.h"
#include "lib/util.h"
#include "text.h"

static const struct {
	int	across;
	int	down;
} shape[GLYPH_MODE_COUNT] = {
	[GLYPH_MODE_BRAILLE] = { 2, 4 },
	[GLYPH_MODE_SEXTANT] = { 2, 3 },
	[GLYPH_MODE_BLOCK] = { 2, 2 },
	[GLYPH_MODE_ASCII] = { 1, 1 },
};

int
canvas_across(enum glyph_mode mode)
{
	return shape[mode].across;
}

int
canvas_down(enum glyph_mode mode)
{
	return shape[mode].down;
}

int
canvas_init(struct canvas *canvas, enum glyph_mode mode, int width, int height)
{
	canvas->mode = mode;
	canvas->width = width;
	canvas->height = height;
	canvas->across = shape[mode].across;
	canvas->down = shape[mode].down;
	canvas->cells = calloc((size_t)width * (size_t)height + 1,
	    sizeof(*canvas->cells));
	return canvas->cells == NULL ? -ENOMEM : 0;
}

void
canvas_release(struct canvas *canvas)
{
	free(canvas->cells);
	memset(canvas, 0, sizeof(*canvas));
}

/* Return the cell of a dot and set *bit. Returns NULL outside the canvas. */
static struct canvas_cell *
locate_dot(struct canvas *canvas, int x, int y, uint8_t *bit)
{
	if (x < 0 || y < 0 || x >= canvas->width * canvas->across ||
	    y >= canvas->height * canvas->down)
		return NULL;
	*bit = (uint8_t)(1 << (y % canvas->down * canvas->across +
	    x % canvas->across));
	return &canvas->cells[y / canvas->down * canvas->width +
	    x / canvas->across];
}

void
canvas_dot(struct canvas *canvas, int x, int y, enum role role, char letter)
{
	uint8_t bit;
	struct canvas_cell *cell = locate_dot(canvas, x, y, &bit);

	if (cell == NULL)
		return;
	cell->line |= bit;
	cell->role = (uint8_t)role;
	cell->letter = letter;
}

/* Set only every other dot, so that a band looks translucent. */
void
canvas_band(struct canvas *canvas, int x, int y)
{
	uint8_t bit;
	struct canvas_cell *cell = locate_dot(canvas, x, y, &bit);

	if (cell != NULL && (canvas->mode == GLYPH_MODE_ASCII ||
	    (x + y) % 2 == 0))
		cell->band |= bit;
}

void
canvas_column(struct canvas *canvas, int x, int from, int to,
    enum role role, char letter)
{
	int step = from <= to ? 1 : -1, y;

	for (y = from; y != to; y += step)
		canvas_dot(canvas, x, y, role, letter);
	canvas_dot(canvas, x, to, role, letter);
}

static uint32_t
encode_braille(uint8_t dots)
{
	/*
	 * Braille dots 1 to 6 run down the columns; 7 and 8 are the last row.
	 */
	static const uint8_t order[8] = { 0x01, 0x08, 0x02, 0x10, 0x04, 0x20,
		0x40, 0x80 };
	uint32_t code = 0x2800;
	int i;

	for (i = 0; i < 8; i++)
		if ((dots >> i & 1) != 0)
			code |= order[i];
	return code;
}

/* Sextants start at U+1FB00 and omit patterns that exist as block elements. */
static uint32_t
encode_sextant(uint8_t dots)
{
	if (dots == 0x3f)
		return 0x2588;
	if (dots == 0x15)
		return 0x258c;
	if (dots == 0x2a)
		return 0x2590;
	return 0x1fb00U + dots - 1U - (dots > 0x15) - (dots > 0x2a);
}

static uint32_t
encode_quadrant(uint8_t dots)
{
	static const uint16_t codes[16] = { ' ', 0x2598, 0x259d, 0x2580,
		0x2596, 0x258c, 0x259e, 0x259b, 0x2597, 0x259a, 0x2590,
		0x259c, 0x2584, 0x2599, 0x259f, 0x2588 };

	return codes[dots];
}

static uint32_t
encode_dots(enum glyph_mode mode, uint8_t dots, char letter)
{
	switch (mode) {
	case GLYPH_MODE_BRAILLE:
		return encode_braille(dots);
	case GLYPH_MODE_SEXTANT:
		return encode_sextant(dots);
	case GLYPH_MODE_BLOCK:
		return encode_quadrant(dots);
	default:
		return (uint32_t)letter;
	}
}

void
canvas_draw(const struct canvas *canvas, struct grid *grid, int y, int x)
{
	const struct canvas_cell *cell;
	int row, column;

	for (row = 0; row < canvas->height; row++)
		for (column = 0; column < canvas->width; column++) {
			cell = &canvas->cells[row * canvas->width + column];
			if (cell->line != 0)
				grid_put(grid, y + row, x + column,
				    (enum role)cell->role, encode_dots(
				    canvas->mode, cell->line, cell->letter));
			else if (cell->band != 0)
				grid_put(grid, y + row, x + column,
				    ROLE_BAND, encode_dots(canvas->mode,
				    cell->band, ':'));
		}
}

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
	int columns, dots, height, x, previous = -1;
	double value;

	if (canvas_init(&canvas, grid->mode, panel.width - 2,
	    panel.height - 2) != 0)
		return;
	columns = canvas.width * canvas.across;
	dots = canvas.height * canvas.down;
	for (x = 0; x < columns; x++) {
		value = resample(values, count, x, columns);
		if (isnan(value)) {
			previous = -1;
			continue;
		}
		/*
		 * Draw zero as a line at the bottom, so it differs from a gap.
		 */
		height = value > 0 ? (int)ceil(fmin(value / top, 1) *
		    (dots - 1)) : 0;
		canvas_column(&canvas, x,
		    dots - 1 - (filled ? 0 : previous < 0 ?
		    height : previous), dots - 1 - height, role,
		    !(value > 0) ? '_' : filled ? '#' : '-');
		previous = height;
	}
	canvas_draw(&canvas, grid, panel.y + 1, panel.x + 1);
	canvas_release(&canvas);
}
