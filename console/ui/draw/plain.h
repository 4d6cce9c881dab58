/* Write screens as plain text, either whole or as changed lines only. */
#ifndef DROVER_UI_PLAIN_H
#define DROVER_UI_PLAIN_H

#include <stdio.h>

#include "draw/grid.h"

/* The hashes of the lines in the previous screen. */
struct plain {
	uint64_t	*said;
	int		 count;
};

/* Write all rows except trailing blank ones. */
int	plain_write(const struct grid *grid, FILE *file);
/* Write only the lines that were not in the previous screen. */
int	plain_write_changes(struct plain *plain, const struct grid *grid,
	    FILE *file);
void	plain_release(struct plain *plain);
/* Save a screen to a file. Returns 0 or a negative errno. */
int	plain_dump(const struct grid *grid, const char *path);

#endif
