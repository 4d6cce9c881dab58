/*
 * Print text in aligned columns.  Measure every cell first, then print the
 * lines cell by cell.  The text must already be sanitized (see text.h).
 */
#ifndef DROVER_TEXT_ALIGNED_H
#define DROVER_TEXT_ALIGNED_H

#include <stdbool.h>
#include <stdio.h>

struct aligned_cell {
	int	 width;		/* in terminal columns; initially 0 */
	bool	 figure;	/* align to the right */
	bool	 last;		/* last cell of the line; not padded */
};

/* Return the larger of width and the display width of text in this locale. */
int	aligned_width(int width, const char *text);
/* Print a cell, preceded by two spaces unless it is the first of its line. */
void	aligned_print(FILE *stream, const struct aligned_cell *cell,
	    bool first, const char *text);

#endif
