/*
 * Show the Raft members on the Consensus screen: the text cells of their rows,
 * and the details of the selected member.
 */
#ifndef DROVER_UI_MEMBERS_H
#define DROVER_UI_MEMBERS_H

#include <stdbool.h>

#include "data/model.h"
#include "draw/format.h"
#include "draw/grid.h"
#include "draw/sign.h"

#define MEMBER_ROWS	8	/* rows used by member_draw() */

/* Return the member's Raft role, or its node state if it is down or suspect. */
struct sign member_sign(const struct model *model,
	    const struct drover_member_row *member);
/* Return true if the member needs attention. */
bool	member_is_ill(const struct model *model,
	    const struct drover_member_row *member);

/* Format the number of unapplied entries, unless the node is down. */
void	member_lag(const struct model *model, const void *row,
	    char text[FORMAT_BYTES], enum role *role);
/* Show whether the member's state hash matches ours: "same" or "DIFFERS". */
void	member_chain(const struct model *model, const void *row,
	    char text[FORMAT_BYTES], enum role *role);
/* Format the round-trip time to the member, or "here" for the local node. */
void	member_link(const struct model *model, const void *row,
	    char text[FORMAT_BYTES], enum role *role);
/* Format the remaining lifetime of the member's certificate. */
void	member_certificate(const struct model *model, const void *row,
	    char text[FORMAT_BYTES], enum role *role);

/* Draw one row with the leader and the state of the quorum. */
void	member_quorum_draw(const struct model *model, struct grid *grid, int y);
void	member_draw(const struct model *model,
	    const struct drover_member_row *member, struct grid *grid,
	    int y);

#endif
