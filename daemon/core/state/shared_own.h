/*
 * Proposals made by drover itself rather than by an operator.
 */
#ifndef DROVER_CORE_SHARED_OWN_H
#define DROVER_CORE_SHARED_OWN_H

#include "core/state/shared.h"

/*
 * Like shared_propose(), with this node as the system caller.  The entry's
 * facts are marked as measured at the current index and time.
 */
void	shared_propose_own(struct shared *shared, const char *node,
	    struct entry *entry, shared_done *done, void *context);

#endif
