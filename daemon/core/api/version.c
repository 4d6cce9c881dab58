/*
 * Reports the version and the caller's role.  A non-member node must ask a
 * member for the role that its users have on other nodes.
 */
#include <stdio.h>

#include "core/api/rights.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "lib/version.h"

#define API_VERSION	1

/*
 * Respond with both roles: "role" applies cluster-wide, and the peer's role
 * applies on this node.
 */
static void
answer(struct api_exchange *exchange, enum role role)
{
	const struct peer *peer = &exchange->peer;
	json_t *caller = json_pack("{s:s, s:o, s:s}", "name", peer->name,
	    /* Remote callers have no uid. */
	    "uid", peer->uid == (uid_t)-1 ? json_null() :
	    json_integer((json_int_t)peer->uid),
	    "role", role_name((int)role));
	char abi[24];

	if (role != peer->role)
		json_object_set_new(caller, "role_here",
		    json_string(role_name((int)peer->role)));
	str_fmt(abi, sizeof(abi), "%d.%d", DROVER_SEGMENT_ABI_MAJOR,
	    DROVER_SEGMENT_ABI_MINOR);
	exchange_reply(exchange, REPLY_OK, json_pack("{s:s, s:i, s:s, s:o}",
	    "version", DROVER_VERSION, "api", API_VERSION, "segment", abi,
	    "caller", caller));
}

/* Fall back to viewer if no member responds. */
static void
on_role(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct api_exchange *exchange = context;
	struct api *api = exchange->api;
	struct passed_response answered;
	const char *here = "", *beyond = "";
	enum role role = ROLE_VIEWER;
	json_t *body = NULL;

	if (reply == REPLY_OK && passed_reply_decode(bytes, length,
	    &answered) == 0 && reply_is_done(answered.reply))
		body = json_loadb(answered.body, answered.body_bytes, 0, NULL);
	(void)json_unpack(body, "{s?s, s?s}", "here", &here, "beyond", &beyond);
	if (role_of_account(here) > ROLE_NONE)
		exchange->peer.role = (enum role)role_of_account(here);
	if (role_of_account(beyond) > ROLE_NONE)
		role = (enum role)role_of_account(beyond);
	answer(exchange, role);
	json_decref(body);
	api_handle_closed(api);
}

void
resource_version(struct api_exchange *exchange)
{
	struct peer *peer = &exchange->peer;
	const struct cluster_state *state = exchange_state(exchange);

	peer_name(peer);
	if (state != NULL)
		caller_of_group(state, peer);
	if (peer->via != VIA_LOCAL || peer->role <= ROLE_NONE ||
	    !pass_is_elsewhere(exchange, API_SCOPE_MEMBER))
		answer(exchange, peer->role);
	else if (!pass_query_caller(exchange, json_pack("{s:s, s:s}", "name",
	    peer->name, "role", role_name((int)peer->role)), on_role))
		answer(exchange, ROLE_VIEWER);
}
