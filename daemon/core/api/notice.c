/* Rate-limited reporting of security events. */
#include <stdio.h>
#include <string.h>

#include "core/api/server.h"
#include "lib/str.h"
#include "rules/kind.h"

#define WHO_BYTES	sizeof(((struct notice *)0)->who)

static bool
is_recent(const struct notice *notice, uint64_t now_ms)
{
	return notice->who[0] != '\0' &&
	    now_ms - notice->reported_ms < NOTICE_SPAN_MS;
}

bool
notice_is_due(struct api *api, unsigned int kind, const char *who)
{
	struct notice *notices = api->notices[kind], *place = NULL;
	uint64_t now_ms = uv_now(api->loop);
	size_t i;

	for (i = 0; i < NOTICES_MAX; i++)
		if (!is_recent(&notices[i], now_ms))
			place = &notices[i];
		else if (strncmp(notices[i].who, who,
		    sizeof(notices[i].who) - 1) == 0)
			return false;
	if (place == NULL)
		return false;
	str_clip(place->who, sizeof(place->who), who);
	place->reported_ms = now_ms;
	return true;
}

/* Return false if the notice is rate-limited or has no listener. */
static bool
is_due_of(struct api_exchange *exchange, enum api_notice notice,
    char who[WHO_BYTES])
{
	struct peer *peer = &exchange->peer;

	peer_name(peer);
	/* A node that acts on its own behalf has no origin. */
	str_fmt(who, WHO_BYTES, peer->origin[0] == '\0' ? "%s" : "%s (%s)",
	    peer->name[0] == '\0' ? "unknown user" : peer->name, peer->origin);
	return exchange->api->provider.noticed != NULL &&
	    notice_is_due(exchange->api, notice, who);
}

void
notice_given(struct api_exchange *exchange, enum api_notice notice)
{
	const struct api_provider *provider = &exchange->api->provider;
	char who[WHO_BYTES];

	if (is_due_of(exchange, notice, who))
		provider->noticed(provider->context, notice,
		    &exchange->peer, who);
}

void
api_ignore_outcome(void *context, const struct api_outcome *outcome)
{
	(void)context;
	(void)outcome;
}

/* Audit the refusal.  The role is checked first, so no arguments are needed. */
static void
audit_refusal(struct api_exchange *exchange, const struct kind *kind)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct route_match *match = &exchange->match;
	struct peer *peer = &exchange->peer;
	struct entry entry = { .kind = (uint16_t)kind->number,
		.measured_index = -1, .request = exchange->id,
		.caller = peer_caller(peer) };

	/* The entry only records a refusal, so it must not take effect. */
	if (peer->role >= kind->role || peer->name[0] == '\0' ||
	    provider->propose == NULL || exchange_make_id(exchange) != 0)
		return;
	if (match->route->target == ROUTE_TARGET_PATH &&
	    entry_name_is_valid(match->name))
		(void)entry_add_target(&entry, match->name);
	provider->propose(provider->context, &entry, api_ignore_outcome, NULL);
}

void
notice_refused(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct route *route = exchange->match.route;
	const struct kind *kind = kind_find(route_entry(route));
	char who[WHO_BYTES], text[sizeof(who) + ROUTE_NAME_BYTES + 128];

	if (route->role < ROLE_OPERATOR ||
	    !is_due_of(exchange, API_NOTICE_REFUSED, who))
		return;
	str_fmt(text, sizeof(text), "%s asked for %s%s%s, which needs the "
	    "role %s", who, kind == NULL ? route->pattern : kind->name,
	    exchange->match.name[0] == '\0' ? "" : " ", exchange->match.name,
	    role_name((int)route->role));
	provider->noticed(provider->context, API_NOTICE_REFUSED,
	    &exchange->peer, text);
	if (kind != NULL)
		audit_refusal(exchange, kind);
}
