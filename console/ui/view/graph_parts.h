/* The parts of the Graphs screen. */
#ifndef DROVER_UI_GRAPH_PARTS_H
#define DROVER_UI_GRAPH_PARTS_H

#include "data/foreseen.h"
#include "draw/graph.h"

/* The letter of each curve, for terminals without colours. */
#define LETTERS		"*ox+#@"

/* The rows of the parts of the screen. */
struct graph_layout {
	int	top;		/* title row */
	int	plot;		/* first row of the plot */
	int	rows;		/* height of the plot */
	int	width;		/* width of the plot in cells */
	int	marks;
	int	axis;
	int	legend;
	int	legend_rows;
	int	signs;		/* row of the marker legend, or 0 */
	int	warning;	/* row of the warning, or 0 */
	int	panel;		/* the only panel to draw, or -1 */
	struct scale	scales[GRAPH_CURVES];
	struct foreseen	foreseen[GRAPH_CURVES];
};

static inline enum role
curve_role(const struct graph *graph, int curve)
{
	return (enum role)(ROLE_CURVE_1 + graph_colour(graph, curve));
}

/* graph_cells.c: Return the character that stands for a curve in the legend. */
uint32_t graph_cells_sign(const struct graph *graph, const struct grid *grid,
	    int curve);
void	graph_cells_stack(const struct graph *graph, struct grid *grid,
	    const struct graph_layout *layout);
/* Draw a heat map with its axis, and its shades as the legend's second row. */
void	graph_cells_heat(const struct graph *graph, struct grid *grid,
	    const struct graph_layout *layout);

/*
 * graph_legend.c: Draw a curve's row of the legend, with the value at the
 * cursor, or the latest value if there is no cursor.  "has_axis" is false if no
 * axis shows the curve's scale.
 */
void	graph_legend_draw(const struct graph *graph, struct grid *grid, int y,
	    int curve, bool has_axis);

#endif
