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

#endif
