/*
 * What the parts of the watch share: watch.c keeps what nodes report,
 * watch_next.c holds it against the shared state.
 */
#ifndef DROVER_CORE_WATCH_PARTS_H
#define DROVER_CORE_WATCH_PARTS_H

#include "core/heal/escalation.h"
#include "core/heal/findings.h"
#include "core/heal/watch.h"

struct watched_node {
	char		node[65];
	struct findings	findings;
	int64_t		taken_ms;	/* of the last report */
	/* Cluster time when these detectors were first heard of by a leader;
	   -1: not yet. */
	int64_t		met_ms;
	int64_t		told;		/* number of the last limit told */
	int64_t		down_ms;	/* cluster time of the last fall told */
	int64_t		paused_ms;	/* nothing new before then */
};

struct watch {
	const char		*node;
	struct watch_calls	 calls;
	struct watched_node	*nodes;		/* by name */
	size_t			 count;
	size_t			 room;
	size_t			 turn;		/* who is looked at first */
	int64_t			 begun_ms;	/* first look as a leader; -1 */
	int64_t			 paused_ms;	/* no placement before then */
	/* Of the entry made last. */
	char			 asked[65];	/* the node that it is about */
	char			 caller[ENTRY_NAME_MAX + 1];
	char			 request[ENTRY_NAME_MAX + 1];
	char			 text[ESCALATION_TEXT_BYTES];
	int64_t			 number;	/* of the limit told; 0: none */
	int64_t			 down_ms;	/* of the fall told; 0: none */
	bool			 is_news;
	bool			 is_placed;
	struct finding_standing	 found;		/* here, of a node */
	/* Of proposing. */
	uint64_t		 proposals;
	int64_t			 now_ms;	/* of the last sample */
	unsigned int		 burst;		/* entries since then */
	bool			 busy;		/* one is on its way */
};

/* NULL: it has not reported yet. */
struct watched_node *watch_find(const struct watch *watch, const char *node);
/* Does it report, so that what it does not find is not there? */
bool	watch_reports(const struct watched_node *one, int64_t now_ms);
/* Check whether the leader finds this class by examining all replicas. */
bool	watch_is_about_replicas(int64_t class);
/* Return the leader's findings for such a class, or NULL if unknown. */
const struct watch_finding *watch_replica_findings(const struct watch *watch,
	    int64_t class, size_t *count);
/* Return the severity of a finding, given the capacity that remains. */
int64_t	watch_severity(const struct watch *watch,
	    const struct finding_standing *standing);
bool	watch_node_is_down(const struct cluster_state *model, const char *node);

#endif
