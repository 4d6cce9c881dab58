/*
 * Declarations shared within the reconciler.  reconcile.c stores the nodes'
 * reports, reconcile_next.c compares them with the shared state, and
 * reconcile_propose.c proposes the resulting entries.
 */
#ifndef DROVER_CORE_RECONCILE_PARTS_H
#define DROVER_CORE_RECONCILE_PARTS_H

#include "core/faults/escalation.h"
#include "core/faults/findings.h"
#include "core/faults/reconcile.h"

struct reconcile_node {
	char		node[65];
	struct findings	findings;
	int64_t		taken_ms;	/* time of the last report */
	/*
	 * Cluster time at which this node, as leader, first saw this detector
	 * run; -1 if it has not yet.
	 */
	int64_t		met_ms;
	int64_t		told;		/* number of the last recorded limit */
	int64_t		down_ms;	/* cluster time of the last recorded
					   outage */
	int64_t		paused_ms;	/* propose nothing new before this */
};

struct reconciler {
	const char		*node;
	struct reconcile_calls	 calls;
	struct reconcile_node	*nodes;		/* sorted by name */
	size_t			 count;
	size_t			 room;
	size_t			 turn;		/* node to check first */
	int64_t			 begun_ms;	/* first check as leader, or
						   -1 */
	int64_t			 paused_ms;	/* no placement before this */
	/* Details of the last entry built. */
	char			 asked[65];	/* the node that it concerns */
	char			 caller[ENTRY_NAME_MAX + 1];
	char			 request[ENTRY_NAME_MAX + 1];
	char			 text[ESCALATION_TEXT_BYTES];
	int64_t			 number;	/* number of its limit, or 0 */
	int64_t			 down_ms;	/* time of its outage, or 0 */
	bool			 is_news;
	bool			 is_placed;
	struct finding_standing	 found;		/* the leader's own finding */
	/* Proposal state. */
	uint64_t		 proposals;
	int64_t			 now_ms;	/* time of the last sample */
	unsigned int		 burst;		/* entries since that sample */
	bool			 busy;		/* a proposal is outstanding */
};

/* Return the node's entry, or NULL if it has not reported yet. */
struct reconcile_node *reconcile_find_node(const struct reconciler *watch,
	    const char *node);
/*
 * Return true if the node is reporting, so that the lack of a finding counts.
 */
bool	reconcile_is_reporting(const struct reconcile_node *one,
	    int64_t now_ms);
/* Check whether the leader finds this class by examining all replicas. */
bool	reconcile_is_replica_class(int64_t class);
/* Return the leader's findings for such a class, or NULL if unknown. */
const struct reconcile_finding *reconcile_get_findings(
	    const struct reconciler *watch, int64_t class, size_t *count);
/* Return the severity of a finding, given the capacity that remains. */
int64_t	reconcile_get_severity(const struct reconciler *watch,
	    const struct finding_standing *standing);
/* Return true if the fault's text must be replaced by the finding's now. */
bool	reconcile_text_is_stale(const struct finding_standing *standing,
	    const struct row_fault *fault, int64_t cluster_ms);
bool	reconcile_node_is_down(const struct cluster_state *model,
	    const char *node);

#endif
