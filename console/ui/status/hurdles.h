/*
 * List what is currently delaying requests, worst first: open breakers, queues,
 * keys near their limits, and ejected backends.
 */
#ifndef DROVER_UI_HURDLES_H
#define DROVER_UI_HURDLES_H

#include "data/model.h"
#include "draw/grid.h"

#define HURDLES_MOST	16
#define HURDLE_BYTES	416

struct hurdle {
	char		text[HURDLE_BYTES];
	enum role	role;
	enum glyph	glyph;
};

/* Fill in up to "most" entries and return the total number found. */
int	hurdles_find(const struct model *model, int most,
	    struct hurdle hurdles[HURDLES_MOST]);
/* Explain a route's state, as in "open since 00:11, 1m05s: no connection". */
void	route_why(const struct drover_route_row *row, int64_t now_ns,
	    char *text, size_t size);

#endif
