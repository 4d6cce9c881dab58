/*
 * Raises the faults of drover itself: failing requests, and problems with this
 * node's processes, files, limits and notifications.
 */
#ifndef DROVER_CORE_SELF_CHECK_H
#define DROVER_CORE_SELF_CHECK_H

#include <stdbool.h>

struct core;
struct notify_nobody;
struct row_fault;

/* Update the findings.  Call this after faults_sample(). */
void	self_check_sample(struct core *core);
/*
 * Fill in the fault that no leader can record, if there is one, and return
 * true.  This is quorum.lost, or state.unwritable on the only voter.
 */
bool	self_check_local_fault(const struct core *core,
	    struct row_fault *fault);
/* Report an only voter that cannot write as the loss of the leader. */
void	self_check_leaderless(const struct core *core,
	    struct notify_nobody *nobody);

#endif
