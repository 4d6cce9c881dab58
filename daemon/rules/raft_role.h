/*
 * Who votes in the log and who stands by: from how the nodes of a cluster
 * are, the one change that is to be made next.  The leader asks each time
 * that a change was made, or that something is another way.  Does no I/O.
 *
 * What it is after:
 *	- an odd number of voters, as many as wanted where there are nodes
 *	  for them; of two nodes one votes and one stands by
 *	- voters in as many zones as there are
 *	- a voter that is down, is drained or may not vote any more is
 *	  replaced by a standby that has all of the log, and then goes
 *	- so is one whose log does not answer, though its node is up: it goes
 *	  on as a standby, and can vote again once its log runs
 *	- whoever leads goes last, after it handed over
 *	- a node that only dials out gets no seat: two of them cannot reach
 *	  each other.  One that has a seat keeps it until others can replace it
 *	- what a node says of itself, its zone too, wins it a seat that is free,
 *	  and none that another has: for that an admin has to name it
 *
 * No change takes a majority of live voters away.  Voters are never fewer
 * than three only because nodes are down: those come back.
 */
#ifndef DROVER_RULES_RAFT_ROLE_H
#define DROVER_RULES_RAFT_ROLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/time_scale.h"
#include "rules/row.h"

/* Down for so long, a member is replaced; up for so long, a node is used. */
#define ROLE_DOWN_MS	policy_time(30000)
#define ROLE_UP_MS	policy_time(10000)

#define ROLE_NOBODY	SIZE_MAX
#define ROLE_ADVICE_BYTES 176

struct cluster_state;
struct row_node;

struct role_node {
	const char		*name;
	const char		*zone;		/* "": it fails alone */
	enum node_member	 member;	/* in the log, just now */
	bool			 up;		/* and a member answers */
	int64_t			 since_ms;	/* that it is up, or down */
	bool			 silent;	/* not up only for its log */
	bool			 barred;	/* it may have no seat */
	bool			 named;		/* for one: SEAT_MEMBER */
	bool			 leaving;	/* drained, or in maintenance */
	bool			 only_dials;	/* it has no address */
	bool			 caught_up;	/* a standby or voter */
	bool			 leads;
};

struct role_case {
	const struct role_node	*nodes;
	size_t			 count;
	size_t			 voters;	/* wanted: 3, 5 or 7 */
	size_t			 standbys;
};

enum role_act {
	ROLE_ACT_KEEP,		/* all is as it should be, or must wait */
	ROLE_ACT_ADD,		/* a plain node becomes a standby */
	ROLE_ACT_PROMOTE,		/* a standby becomes a voter */
	ROLE_ACT_TRANSFER,	/* the leader hands over to this voter */
	ROLE_ACT_DEMOTE,		/* a voter becomes a standby */
	ROLE_ACT_DROP		/* a member leaves the log */
};

struct role_change {
	enum role_act	 act;
	/* Of the case; with KEEP one that an admin should name, or nobody. */
	size_t		 node;
	char		 why[192];	/* "n2 has been down for 45 s" */
};

struct role_change role_next(const struct role_case *asked);

/* Has an admin named nodes for the seats?  Then no other gets one. */
bool	role_is_closed(const struct cluster_state *model);
/* May that one get a seat, where it has none? */
bool	role_is_open_to(const struct cluster_state *model,
	    const struct row_node *node);
/*
 * Is whoever is root there taken for an admin before it has a seat?  So it is
 * where it was named for one, and where there are as many as nodes that may
 * have one.
 */
bool	role_is_sure(const struct cluster_state *model,
	    const struct row_node *node, size_t seats);
/*
 * Do seats stay free only because the other nodes were not named for them?
 * What to type then comes first in advice, as events have little room; the
 * reason is a comment to a shell.
 */
bool	role_lacks_names(const struct cluster_state *model, size_t seats,
	    int64_t now_ms, char advice[ROLE_ADVICE_BYTES]);

#endif
