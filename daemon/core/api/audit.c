/*
 * Records node-local actions, such as a reload, in the audit log.  The node
 * reports them to the leader, which logs them under the requesting user.
 */
#include <stdio.h>

#include "core/api/resources.h"
#include "core/api/rights.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "rules/kind.h"

static void
done(void *context, const struct api_outcome *outcome)
{
	exchange_reply_detail(context, (enum reply)outcome->result.reply,
	    outcome->result.subject, NULL);
}

/*
 * Identify the caller from the node's report.  The role is admin, because only
 * an admin can request these actions.
 */
static struct entry_caller
name_caller(const struct api_exchange *exchange, json_t *body,
    char actor[ENTRY_NAME_MAX + 1], char origin[ENTRY_NAME_MAX + 1])
{
	const struct peer *peer = &exchange->peer;
	const char *name = NULL, *from = "";
	char whole[256];
	bool believed = rights_believe(exchange);
	int via = 0;

	(void)json_unpack(body, "{s?{s:s, s:s, s:i}}", "caller",
	    "name", &name, "origin", &from, "via", &via);
	if (name == NULL)
		return peer_caller(peer);
	if (believed)
		str_clip(actor, ENTRY_NAME_MAX + 1, name);
	else
		rights_name(actor, name, exchange->node);
	str_fmt(whole, sizeof(whole), "%s%sat %s%s%s", CLIP(from, 64),
	    from[0] == '\0' ? "" : " ", exchange->node,
	    peer->origin[0] == '\0' ? "" : " ", peer->origin);
	str_fmt(origin, ENTRY_NAME_MAX + 1, "%s", CLIP(whole, 64));
	return (struct entry_caller){ .name = actor, .origin = origin,
		.role = ROLE_ADMIN,
		.via = believed && via == VIA_TOKEN ? VIA_TOKEN : VIA_LOCAL };
}

/* Return true for the entry kinds that a node may report to the leader. */
static bool
is_of_node(int kind)
{
	return kind == ENTRY_CONFIG_RELOAD || kind == ENTRY_BACKUP_TAKEN ||
	    kind == ENTRY_AUTHORITY_GIVEN;
}

void
resource_cluster_audit(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	struct entry entry = { .measured_index = -1 };
	int kind = ENTRY_CONFIG_RELOAD;
	char actor[ENTRY_NAME_MAX + 1], origin[ENTRY_NAME_MAX + 1];
	const char *text;
	json_t *body;

	if (resource_state(exchange) == NULL)
		return;
	body = body_object(exchange);
	if (body == NULL)
		return;
	if (json_unpack(body, "{s:s, s:s, s?i}", "request", &entry.request,
	    "text", &text, "kind", &kind) != 0 || !is_of_node(kind) ||
	    entry_add_target(&entry, exchange->node) != 0 ||
	    entry_add_text(&entry, ARGUMENT_TEXT, text) != 0) {
		exchange_refuse(exchange, REPLY_MISSING_FIELD,
		    "request, text and kind");
	} else {
		entry.kind = (uint16_t)kind;
		entry.caller = name_caller(exchange, body, actor, origin);
		/* propose() serializes the entry before it returns. */
		provider->propose(provider->context, &entry, done, exchange);
	}
	json_decref(body);
}
