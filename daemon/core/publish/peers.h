/*
 * The other nodes of the cluster, sorted by name.  Each entry holds the node's
 * description, its rows and the state of the link to it.
 */
#ifndef DROVER_CORE_PEERS_H
#define DROVER_CORE_PEERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/publish/hello.h"
#include "core/publish/report.h"
#include "core/publish/report_stream.h"

struct peers_node {
	char		 name[65];
	struct hello	 about;
	struct reported	 rows;
	int		 suspicion;	/* failure detector index, or -1 */
	enum drover_node_state found;	/* state as seen by this node */
	char		 reason[200];	/* reason for that state */
	int64_t		 number;	/* node number at that time; the node
					   may rejoin */
	struct report_stream telling;	/* queue for this node's rows */
	struct report_stream viewing;	/* queue for the cluster's rows */
	bool		 linked;
	bool		 proven;	/* proved to be a Raft member; see
					   cluster/members.c */
	char		 key[65];	/* key of its certificate; see
					   cluster/tasks.c */
	int64_t		 authority_s;	/* start of its CA's validity, or 0;
					   see cluster/authority.c */
	struct json_t	*roster;	/* roster that it sent, or NULL */
	bool		 told;		/* is up to date with our report */
	bool		 views;		/* subscribes to the cluster view */
	bool		 viewed;	/* is up to date with that view */
	int64_t		 asked_ms;	/* time of last resync request */
	int64_t		 strange_ms;	/* first seen with an earlier epoch,
					   or 0; see cluster/epoch.c */
	bool		 defied;	/* epoch conflict has been reported;
					   see cluster/epoch.c */
	bool		 zone_told;	/* seat.zone was reported for it; see
					   cluster/roles.c */
	char		 failed[256];	/* last reported link error */
};

struct peers {
	struct peers_node	**nodes;
	size_t			  count;
	size_t			  room;
	const struct flight_image *like;	/* schema for their rows */
};

void	peers_free(struct peers *known);
struct peers_node *peers_find(const struct peers *known, const char *name);
/* Find or create the entry for a node.  Returns NULL if out of memory. */
struct peers_node *peers_add(struct peers *known, const char *name);
void	peers_remove(struct peers *known, const char *name);

#endif
