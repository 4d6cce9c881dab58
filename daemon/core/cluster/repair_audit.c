/*
 * Repairs to a member's files belong in the audit log, which only the leader
 * can write.  The member resends the text until it has applied the entry,
 * because the leader may change or run out of disk space.
 */
#include <inttypes.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/state/shared.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/kind.h"
#include "rules/line.h"

/* The MESSAGE_SEAT prefix that reports a repair. */
#define MENDED		"mended "
#define AGAIN_MS	10000

void
repair_audit_send(struct cluster *cluster)
{
	const struct shared *shared = cluster->shared;
	uint64_t now_ms = uv_now(cluster->loop);
	char text[sizeof(MENDED) + sizeof(shared->repairs)];

	if (shared->repairs[0] == '\0' || now_ms < cluster->repair_resend_ms ||
	    shared_current(shared) == NULL || shared_leads(shared))
		return;
	str_fmt(text, sizeof(text), MENDED "%s", shared->repairs);
	if (links_send(cluster->links, cluster->leader, MESSAGE_SEAT, text,
	    strlen(text)) == 0)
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

bool
repair_audit_receive(struct cluster *cluster, const struct peers_node *node,
    const char *word)
{
	struct entry entry = { .kind = ENTRY_STATE_MENDED };
	char text[sizeof(cluster->shared->repairs)];
	char request[ENTRY_NAME_MAX + 1];

	if (!str_has_prefix(word, MENDED))
		return false;
	if (!shared_leads(cluster->shared))
		return true;
	str_clip(text, sizeof(text), word + strlen(MENDED));
	line_make(text);
	str_setf(request, sizeof(request), "%" PRId64 ".mended",
	    shared_applied(cluster->shared));
	entry.request = request;
	(void)entry_add_target(&entry, node->name);
	(void)entry_add_text(&entry, ARGUMENT_REASON, text);
	shared_propose_own(cluster->shared, node->name, &entry, proposal_done,
	    NULL);
	return true;
}
