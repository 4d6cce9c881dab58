/*
 * Choose the next change to the Raft configuration from the state of the
 * nodes.  The leader calls role_next() after each change, and whenever the
 * state of a node changes.  No I/O is done here.
 *
 * The goals are:
 *
 *	- An odd number of voters, as configured if there are enough nodes.
 *	  With two nodes, one votes and the other is a standby.
 *	- The voters, and then all members, are spread evenly over the zones.
 *	  A move for this purpose adds the new voter first, and needs all
 *	  voters up and a candidate that has been stable.
 *	- A voter that is down, drained or no longer eligible is replaced by
 *	  a standby that has caught up, and is then demoted or removed.
 *	- A voter whose node is up but whose Raft instance does not respond
 *	  is replaced too.  It becomes a standby, and can be promoted later.
 *	- The leader is replaced last, after a leadership transfer.
 *	- A node without an address is not made a member, because two such
 *	  nodes cannot reach each other.  If it is already a member, it
 *	  remains one until it can be replaced.
 *	- Once an administrator has designated a node, only designated nodes
 *	  become members, whatever zone the others report.
 *
 * No change removes the majority of live voters.  Nodes that are merely down
 * never reduce the number of voters below three, since they may return.
 */
#ifndef DROVER_RULES_RAFT_ROLE_H
#define DROVER_RULES_RAFT_ROLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/time_scale.h"
#include "rules/row.h"

/* Downtime before a member is replaced; uptime before a node is eligible. */
#define ROLE_DOWN_MS	policy_time(30000)
#define ROLE_UP_MS	policy_time(10000)

#define ROLE_NOBODY	SIZE_MAX
#define ROLE_ADVICE_BYTES 176

struct cluster_state;
struct row_node;

struct role_node {
	const char		*name;
	/* Failure zone, or "" if the node forms a zone of its own. */
	const char		*zone;
	enum node_member	 member;	/* current Raft role */
	/* The node is up and, for a member, Raft is responding. */
	bool			 up;
	/* How long the node has been up or down. */
	int64_t			 since_ms;
	/* The node is running, but its Raft instance does not respond. */
	bool			 silent;
	bool			 excluded; /* not eligible for membership */
	bool			 named; /* designated with SEAT_MEMBER */
	/* The node is excluded only because others are designated. */
	bool			 undesignated;
	/* The node has a fault that may keep it from storing the log. */
	bool			 lacks_storage;
	bool			 leaving;	/* drained, or in maintenance */
	/* The node has no address, so it can only make outgoing connections. */
	bool			 only_dials;
	/* The node is a standby or voter whose log is up to date. */
	bool			 caught_up;
	bool			 is_leader;
	/* Higher after recent failures.  It never displaces a member. */
	int			 failure_risk;
	/* The number of times that its latest outage has recurred. */
	int			 relapses;
};

struct role_case {
	const struct role_node	*nodes;
	size_t			 count;
	size_t			 voters; /* configured count: 3, 5 or 7 */
	size_t			 standbys;
};

enum role_action {
	ROLE_ACT_KEEP,		/* no change is needed or possible */
	ROLE_ACT_ADD,		/* a non-member becomes a standby */
	ROLE_ACT_PROMOTE,		/* a standby becomes a voter */
	ROLE_ACT_TRANSFER,	/* transfer the leadership to this voter */
	ROLE_ACT_DEMOTE,		/* a voter becomes a standby */
	ROLE_ACT_DROP		/* a member is removed */
};

struct role_change {
	enum role_action  action;
	/*
	 * Index into role_case.nodes.  With ROLE_ACT_KEEP, it is a node that an
	 * administrator should designate, or ROLE_NOBODY.
	 */
	size_t		 node;
	/* The reason for the change, such as "n2 has been down for 45 s". */
	char		 why[192];
};

struct role_change role_next(const struct role_case *input);
/*
 * Return whether a non-member would improve the spread over the zones, even if
 * it has not been up for long enough.
 */
bool	role_is_wanted(const struct role_case *input, size_t node);

/* Return whether any node is designated, which makes all others ineligible. */
bool	role_is_closed(const struct cluster_state *state);
/* Return whether the node is eligible to become a member. */
bool	role_is_open_to(const struct cluster_state *state,
	    const struct row_node *node);
/*
 * Return whether the node is certain to become a member, so that its root user
 * can already be trusted as an administrator.  That is the case if it is
 * designated, or if there are enough positions for all eligible nodes.
 */
bool	role_is_sure(const struct cluster_state *state,
	    const struct row_node *node, size_t seats);
/*
 * Return whether the cluster has too few Raft members only because no further
 * nodes are designated.  If so, "advice" receives the command that designates
 * one, followed by the reason as a shell comment.  The command comes first so
 * that it survives truncation in an event.
 */
bool	role_lacks_names(const struct cluster_state *state, size_t seats,
	    int64_t now_ms, char advice[ROLE_ADVICE_BYTES]);

/* A zone whose loss would take the quorum with it. */
struct role_crowding {
	const char	*zone;		/* points into the state */
	size_t		 held, voters;	/* in that zone, and in all */
	char		 advice[ROLE_ADVICE_BYTES];
};

/*
 * Return whether one zone holds a majority of the voters, although the nodes
 * that are in service elsewhere could prevent that.  If so, fill in "found".
 */
bool	role_find_crowding(const struct cluster_state *state,
	    struct role_crowding *found);

#endif
