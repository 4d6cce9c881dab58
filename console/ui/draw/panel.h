/* Framed panels, and the meters and charts that are drawn inside them. */
#ifndef DROVER_UI_PANEL_H
#define DROVER_UI_PANEL_H

#include "draw/grid.h"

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
