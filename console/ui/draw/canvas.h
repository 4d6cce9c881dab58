/*
 * A dot canvas that is drawn into part of a grid. A cell holds 2x4 dots in
 * braille mode, 2x3 in sextant mode, 2x2 in block mode and one in ASCII. Curves
 * hide the min/max bands, and a cell has the colour of the last curve drawn in
 * it.
 */
#ifndef DROVER_UI_CANVAS_H
#define DROVER_UI_CANVAS_H

#include <stdbool.h>
#include <stdint.h>

#include "draw/grid.h"

struct canvas_cell {
	uint8_t	line;		/* dot bits in row-major order */
	uint8_t	band;
	uint8_t	role;
	char	letter;		/* the curve's letter in ASCII mode */
};

struct canvas {
	struct canvas_cell	*cells;
	int			 width;		/* in cells */
	int			 height;
	int			 across;	/* dots per cell */
	int			 down;
	enum glyph_mode		 mode;
};

/* Allocate a canvas. Returns 0 or -ENOMEM. */
int	canvas_init(struct canvas *canvas, enum glyph_mode mode, int width,
	    int height);
void	canvas_release(struct canvas *canvas);
/* Return the width or the height of a cell in dots. */
int	canvas_across(enum glyph_mode mode);
int	canvas_down(enum glyph_mode mode);

/*
 * Set a dot. The origin is the top left; dots outside the canvas are ignored.
 */
void	canvas_dot(struct canvas *canvas, int x, int y, enum role role,
	    char letter);
void	canvas_band(struct canvas *canvas, int x, int y);
/* Draw a vertical line, including both ends. */
void	canvas_column(struct canvas *canvas, int x, int from, int to,
	    enum role role, char letter);
void	canvas_draw(const struct canvas *canvas, struct grid *grid, int y,
	    int x);

/*
 * Framed panels, and the meters and charts that are drawn inside them.
 */

/* A rectangle of cells, including its frame. */
struct panel {
	int	y;
	int	x;
	int	height;
	int	width;
};

/* Clear the panel and draw its frame. Returns the column after the title. */
int	panel_frame(struct grid *grid, struct panel panel, enum role role,
	    const char *title);
/*
 * Draw text on the frame, with a space on each side, if it fits. "y" is the top
 * or bottom row. Returns the column that follows the text.
 */
int	panel_label(struct grid *grid, struct panel panel, int y, int x,
	    enum role role, const char *text);
/* Like panel_label(), but at the right end of the bottom row. */
void	panel_footer(struct grid *grid, struct panel panel, enum role role,
	    const char *text);
/* Draw a bar for a percentage.  NaN draws an empty bar. */
void	panel_meter(struct grid *grid, int y, int x, int width, double percent,
	    enum role role);
/*
 * Draw an area chart inside the panel, or only its upper edge if "filled" is
 * false.  The values are spread over the width, "top" is the full height, and
 * NaN is left blank.
 */
void	panel_chart(struct grid *grid, struct panel panel, const double *values,
	    int count, double top, bool filled, enum role role);

#endif
