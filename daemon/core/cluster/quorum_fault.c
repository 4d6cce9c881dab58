#include "core/cluster/cluster.h"

#include <stdio.h>

#include "core/publish/row_text.h"
#include "detect/fault.h"
#include "rules/fault.h"

bool
quorum_fault_get(const struct cluster *cluster, struct row_fault *fault)
{
	const struct fault_kind *kind = fault_kind_find(FAULT_QUORUM_LOST);
	int reachable, voters;

	if (!cluster->leaderless || cluster->removed)
		return false;
	cluster_count_voters(cluster, &reachable, &voters);
	/* With a majority, an election is all that is needed. */
	if (reachable > voters / 2)
		return false;
	*fault = (struct row_fault){ .id = QUORUM_FAULT_ID,
		.class = kind->number, .target = "cluster",
		.state = FAULT_STATE_OPEN, .severity = kind->severity,
		.confidence_ppm = 1000000, .revision = 1,
		.first_wall_ms = cluster->leaderless_wall_ms };
	COPY(fault->node, cluster->name);
	if (voters == 0)
		snprintf(fault->text, sizeof(fault->text), "quorum lost: no "
		    "voter is reachable from %s; see %s(7)", fault->node,
		    kind->page);
	else
		snprintf(fault->text, sizeof(fault->text), "quorum lost: %d of "
		    "%d voters are reachable from %s, %d needed; see %s(7)",
		    reachable, voters, fault->node, voters / 2 + 1, kind->page);
	return true;
}
