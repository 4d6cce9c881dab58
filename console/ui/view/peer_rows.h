/*
 * Show peer clusters as rows after the nodes. Several nodes may list the same
 * peer, so each row combines all entries with that name.
 */
#ifndef DROVER_UI_PEER_ROWS_H
#define DROVER_UI_PEER_ROWS_H

#include "data/model.h"
#include "draw/grid.h"

/* Return the next distinct peer, or NULL at the end. Start with NULL. */
const struct drover_peer_row *peer_next(const struct model *model,
	    const struct drover_peer_row *row);
/* Return the first entry with this name, or NULL. */
const struct drover_peer_row *peer_row_find(const struct model *model,
	    const char *name);
/* Return an entry in which the peer is not up, or else the given entry. */
const struct drover_peer_row *peer_worst(const struct model *model,
	    const struct drover_peer_row *peer);

void	peer_draw(const struct model *model,
	    const struct drover_peer_row *peer, struct grid *grid, int y);
/* Draw the detail panel for a peer. */
void	peer_detail_draw(const struct model *model,
	    const struct drover_peer_row *peer, struct grid *grid, int y,
	    int rows);

#endif
