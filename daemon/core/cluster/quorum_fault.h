/*
 * The fault quorum.lost.  Without a quorum nothing can be committed, so each
 * node derives this fault from its own connections and never stores it.
 */
#ifndef DROVER_CORE_QUORUM_FAULT_H
#define DROVER_CORE_QUORUM_FAULT_H

#include <stdbool.h>

#include "core/cluster/cluster.h"
#include "rules/model.h"

/*
 * A fault's ID is the index of its log entry.  The first entry is never a
 * fault, so this ID is free.
 */
#define QUORUM_FAULT_ID	1

/* Fill in the fault and return true if this node has lost the quorum. */
bool	quorum_fault_get(const struct cluster *cluster,
	    struct row_fault *fault);

#endif
