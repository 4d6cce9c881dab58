/* The data that is checked before a destructive step. */
#ifndef DROVER_CORE_EVIDENCE_H
#define DROVER_CORE_EVIDENCE_H

#include "core/faults/faults.h"
#include "plan/precondition.h"

struct evidence_source {
	const struct faults		*faults;	/* may be NULL */
	const struct backend_status	*backends;
	size_t				 backend_count;
	const struct table_image	*routes;
	const char			*node;
};

/*
 * Collect the evidence for a target from the latest sample.  If the target is a
 * node, all its backends are included.  "model" may be "".  Call from the
 * core's loop.
 */
void	evidence_collect(struct precondition_evidence *evidence,
	    const struct evidence_source *source, const char *target,
	    const char *model);

#endif
