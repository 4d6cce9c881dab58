/*
 * Queues audit records for actions that affect only this node.  The leader
 * writes them to the cluster's audit log, so they wait while there is none.
 */
#ifndef DROVER_CORE_AUDIT_H
#define DROVER_CORE_AUDIT_H

#include "core/api/peer.h"
#include "core/module.h"
#include "rules/kind.h"

/* The maximum text size of a log entry. */
#define AUDIT_TEXT_BYTES	1025

struct audit {
	const struct core_services *core;
	struct audit_record	*queue;
	/* The first queued record has been submitted. */
	bool			 submitted;
	/* Time of the last failed submission, or 0. */
	uint64_t		 failed_ms;
};

extern const struct core_module audit_module;

/*
 * Queue a record of an action that does not change the shared state.  peer is
 * NULL if drover itself acted.  text is a single line.
 */
void	audit_add(struct audit *audit, enum entry_kind kind,
	    const struct peer *peer, const char *text);

#endif
