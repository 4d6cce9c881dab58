/*
 * Queues audit records for actions that affect only this node.  The leader
 * writes them to the cluster's audit log, so they wait while there is no
 * leader.
 */
#ifndef DROVER_CORE_AUDIT_H
#define DROVER_CORE_AUDIT_H

#include "api/peer.h"
#include "rules/kind.h"

/* The maximum text size of a log entry. */
#define AUDIT_TEXT_BYTES	1025

struct core;
struct audit_act;

/*
 * Queue a record of an action that does not change the shared state. peer is
 * NULL if drover itself acted. text is a single line.
 */
void	audit_add(struct core *core, enum entry_kind kind,
	    const struct peer *peer, const char *text);
/* Submit the queued records.  Call once per tick. */
void	audit_flush(struct core *core);
void	audit_free(struct core *core);

#endif
