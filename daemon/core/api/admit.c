/* Connection limits and throttling of token guessing, per user or address. */
#include <stdio.h>
#include <string.h>

#include "core/api/server.h"
#include "lib/str.h"
#include "lib/vec.h"

static struct api_origin *
find_origin(struct api *api, const struct peer *peer)
{
	size_t i;

	for (i = 0; i < api->origin_count; i++)
		if (api->origins[i].uid == peer->uid &&
		    memcmp(api->origins[i].address, peer->address,
		    PEER_ADDRESS_BYTES) == 0)
			return &api->origins[i];
	return NULL;
}

static void
remove_origin(struct api *api, struct api_origin *origin)
{
	*origin = api->origins[--api->origin_count];
}

static bool
has_guessed(const struct api *api, const struct api_origin *origin)
{
	return origin->guesses > 0 &&
	    uv_now(api->loop) - origin->guess_ms < API_GUESS_SPAN_MS;
}

static bool
is_of_use(const struct api *api, const struct api_origin *origin)
{
	return origin->connections > 0 || has_guessed(api, origin);
}

/*
 * Drop the entries of users and addresses that have no connections.  Entries
 * that count invalid tokens are kept, unless there are too many, in which case
 * the oldest is dropped.
 */
static void
prune_origins(struct api *api)
{
	struct api_origin *oldest = NULL;
	size_t i, idle = 0;

	for (i = api->origin_count; i-- > 0;)
		if (!is_of_use(api, &api->origins[i]))
			remove_origin(api, &api->origins[i]);
	/* A removal moves an entry, so search only after the last one. */
	for (i = 0; i < api->origin_count; i++) {
		if (api->origins[i].connections > 0)
			continue;
		idle++;
		if (oldest == NULL ||
		    api->origins[i].guess_ms < oldest->guess_ms)
			oldest = &api->origins[i];
	}
	if (idle >= API_GUESSERS)
		remove_origin(api, oldest);
}

static struct api_origin *
add_origin(struct api *api, const struct peer *peer)
{
	struct api_origin *made;

	prune_origins(api);
	made = vec_append(&api->origins, &api->origin_count, &api->origin_room);
	if (made == NULL)
		return NULL;
	made->uid = peer->uid;
	memcpy(made->address, peer->address, PEER_ADDRESS_BYTES);
	return made;
}

static bool
has_room(const struct api *api, const struct api_origin *origin, bool remote)
{
	const struct api_limits *limits = &api->limits;

	if (api->connection_count >= limits->connections)
		return false;
	if (!remote)
		return origin->connections < limits->connections_uid;
	return origin->connections < limits->connections_address &&
	    api->remote_count < limits->connections_remote &&
	    api->handshakes < limits->handshakes;
}

/*
 * Return true for a remote connection.  Connections from the local router are
 * excluded, because the router limits its own clients.
 */
static bool
is_remote(const struct api_connection *connection)
{
	return connection->peer.via != VIA_LOCAL && !connection->inner;
}

bool
admit(struct api_connection *connection)
{
	struct api *api = connection->api;
	const struct peer *peer = &connection->peer;
	struct api_origin *origin = find_origin(api, peer);
	bool remote = is_remote(connection);

	if (origin == NULL)
		origin = add_origin(api, peer);
	if (origin == NULL || !has_room(api, origin, remote))
		return false;
	origin->connections++;
	api->connection_count++;
	if (remote)
		api->remote_count++;
	connection->counted = true;
	return true;
}

void
admit_gone(struct api_connection *connection)
{
	struct api *api = connection->api;
	struct api_origin *origin = find_origin(api, &connection->peer);

	api->connection_count--;
	if (is_remote(connection))
		api->remote_count--;
	origin->connections--;
	if (!is_of_use(api, origin))
		remove_origin(api, origin);
}

bool
admit_guess(struct api *api, const struct peer *peer)
{
	struct api_origin *origin = find_origin(api, peer);
	uint64_t now_ms = uv_now(api->loop);

	/* Clients of the router have no origin entry yet. */
	if (origin == NULL)
		origin = add_origin(api, peer);
	if (origin == NULL)
		return true;
	if (!has_guessed(api, origin)) {
		origin->guesses = 0;
		origin->guess_ms = now_ms;
	}
	origin->guesses++;
	if (origin->guesses == API_GUESSES && api->provider.guessed != NULL)
		api->provider.guessed(api->provider.context, peer,
		    origin->guesses);
	return origin->guesses > API_GUESSES;
}

/* Parse an origin such as "192.0.2.7:35152" or "[2001:db8::7]:35152 at n2". */
static void
parse_address(struct peer *peer, const char *origin)
{
	const char *first = origin + (origin[0] == '[');
	char host[INET6_ADDRSTRLEN];
	int length = (int)strcspn(first, first == origin ? ": " : "%]");

	peer_of_text(peer,
	    str_build(host, sizeof(host), "%.*s", length, first) == 0 ?
	    host : "");
}

bool
admit_joining(struct api *api, const char *origin)
{
	const struct api_origin *found;
	struct peer peer;

	parse_address(&peer, origin);
	found = find_origin(api, &peer);
	return found == NULL || !has_guessed(api, found) ||
	    found->guesses < API_GUESSES;
}

void
admit_intruder(struct api *api, const char *origin)
{
	struct peer peer;

	parse_address(&peer, origin);
	(void)admit_guess(api, &peer);
}

bool
admit_record(struct api *api, const char *origin)
{
	struct peer peer;

	parse_address(&peer, origin);
	return notice_is_due(api, NOTICE_JOIN, peer.origin);
}
