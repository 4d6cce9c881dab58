/*
 * Derive the leader and the quorum from the member table. The last reports of
 * nodes that are down or suspect are ignored.
 */
#ifndef DROVER_UI_QUORUM_H
#define DROVER_UI_QUORUM_H

#include <stdbool.h>

#include "data/model.h"

struct quorum {
	const char	*cluster;	/* cluster name, or "" */
	const char	*leader;	/* "" if no leader is known */
	int64_t		 term;
	int		 members;	/* rows in the member table */
	int		 voters;	/* total voters; 0 if unknown */
	int		 reachable;	/* reachable voters */
	int		 needed;	/* voters needed for a quorum */
	bool		 removed;	/* this node has been removed */
};

/* Compute the quorum. The strings in the result point into the model. */
struct quorum quorum_of(const struct model *model);
/*
 * Return the text for an empty list of faults, predictions or plans. Only the
 * leader creates them, so without a leader return a warning in place of the
 * given text.
 */
const char *quorum_none(const struct model *model, const char *none);
/* Return true if there is a leader and a quorum, so that changes can commit. */
bool	quorum_decides(const struct quorum *quorum);
/* Return true if too few voters are reachable to elect a leader. */
bool	quorum_is_lost(const struct quorum *quorum);
/* Return the enum drover_node_state of the member's node. */
unsigned int quorum_node_state(const struct model *model,
	    const struct drover_member_row *member);
/* Return true if the member is the node that the data comes from. */
bool	quorum_is_here(const struct model *model,
	    const struct drover_member_row *member);
/* Return the enum drover_member_kind, from the node table if possible. */
unsigned int quorum_kind(const struct model *model,
	    const struct drover_member_row *member);

#endif
