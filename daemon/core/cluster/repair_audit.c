/*
 * Repairs to a member's files belong in the audit log, which only the leader
 * can write.  The member resends the text until it has applied the entry,
 * because the leader may change or run out of disk space.
 */
#include <inttypes.h>

#include "core/cluster/cluster.h"
#include "core/cluster/previous.h"
#include "core/state/shared.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/kind.h"
#include "rules/line.h"

#define AGAIN_MS	10000

void
repair_audit_send(struct cluster *cluster)
{
	const struct shared *shared = cluster->shared;
	uint64_t now_ms = uv_now(cluster->loop);

	if (shared->repairs[0] == '\0' || now_ms < cluster->repair_resend_ms ||
	    shared_current(shared) == NULL || shared_leads(shared))
		return;
	if (previous_send(links_send, cluster, cluster->leader, MESSAGE_REPAIR,
	    shared->repairs) == 0)
		cluster->repair_resend_ms = now_ms + AGAIN_MS;
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	(void)context;
	if (!reply_is_done(result->reply))
		log_debug("cannot record a member's repair: %s",
		    reply_find(result->reply)->text);
}

void
repair_audit_receive(struct cluster *cluster, const struct peers_node *node,
    const char *repair)
{
	struct entry entry = { .kind = ENTRY_STATE_MENDED };
	char text[sizeof(cluster->shared->repairs)];
	char request[ENTRY_NAME_MAX + 1];

	if (!shared_leads(cluster->shared))
		return;
	str_clip(text, sizeof(text), repair);
	line_make(text);
	str_setf(request, sizeof(request), "%" PRId64 ".mended",
	    shared_applied(cluster->shared));
	entry.request = request;
	(void)entry_add_target(&entry, node->name);
	(void)entry_add_text(&entry, ARGUMENT_REASON, text);
	shared_propose_own(cluster->shared, node->name, &entry, proposal_done,
	    NULL);
}
