#include "core/reach/access.h"

#include "lib/json_get.h"
#include "lib/loopback.h"

/* A server without a unit or container must reappear within this time. */
#define MOVE_MS		(5 * MINUTE_MS)

static int
rank_address(const struct in6_addr *address)
{
	return network_is_wildcard(address) ? 2 : !loopback_has(address);
}

void
access_add_listener(struct server_access *access, const struct socket_end *end,
    bool is_own)
{
	const struct port_listener *other = access->listeners;
	bool is_widest = is_own;

	for (; other < access->listeners + access->listener_count; other++)
		if (socket_end_is(&other->end, end))
			return;
		else if (other->is_own && rank_address(&other->end.address) >=
		    rank_address(&end->address))
			is_widest = false;
	if (is_widest)
		access->address = *end;
	if (access->listener_count < ACCESS_LISTENERS_MAX)
		access->listeners[access->listener_count++] =
		    (struct port_listener){ *end, is_own };
}

static const struct port_listener *
find_listener(const struct server_access *access,
    const struct socket_end *target)
{
	const struct port_listener *at = access->listeners, *found = NULL;
	int best = 0, fit;

	for (; at < access->listeners + access->listener_count; at++) {
		fit = socket_end_fit(&at->end, target);
		if (IN6_IS_ADDR_UNSPECIFIED(&target->address))
			fit = at->end.port == target->port &&
			    !loopback_has(&at->end.address);
		if (fit > best) {
			best = fit;
			found = at;
		}
	}
	return found;
}

bool
access_accepts(const struct server_access *access,
    const struct socket_end *target)
{
	const struct port_listener *listener = find_listener(access, target);

	return listener != NULL && listener->is_own;
}

static struct recent_client *
find_client(struct server_access *access, const struct in6_addr *peer)
{
	for (size_t i = 0; i < access->client_count; i++)
		if (IN6_ARE_ADDR_EQUAL(&access->clients[i].peer, peer))
			return &access->clients[i];
	return NULL;
}

/* If the list is full, the client that has been away longest is replaced. */
static struct recent_client *
make_client(struct server_access *access, const struct in6_addr *peer)
{
	struct recent_client *client = access->clients;

	for (size_t i = 1; i < access->client_count; i++)
		if (access->clients[i].seen_ms < client->seen_ms)
			client = &access->clients[i];
	if (access->client_count < ACCESS_CLIENTS_MAX)
		client = &access->clients[access->client_count++];
	*client = (struct recent_client){ .peer = *peer };
	return client;
}

/* Times are stored only once an hour, so that a busy client causes no I/O. */
static void
advance_time(struct server_access *access, int64_t *time_ms, int64_t at_ms)
{
	access->has_news |= at_ms / HOUR_MS > *time_ms / HOUR_MS;
	*time_ms = MAX(*time_ms, at_ms);
}

void
access_add_client(struct server_access *access, const struct networks *networks,
    const struct in6_addr *peer, const struct socket_end *target, int64_t at_ms)
{
	const struct port_listener *listener = find_listener(access, target);
	struct recent_client *client = find_client(access, peer);
	struct in6_addr bound = listener != NULL ? listener->end.address :
	    in6addr_any;

	if (networks_classify(networks, peer) == FROM_PUBLIC) {
		if (access->has_key)
			return;
		if (access->stranger_ms == 0)
			access->stranger = *peer;
		advance_time(access, &access->stranger_ms, at_ms);
		return;
	}
	if (client == NULL)
		client = make_client(access, peer);
	if (at_ms < client->seen_ms)
		return;
	access->has_news |= client->target.port != target->port ||
	    !IN6_ARE_ADDR_EQUAL(&client->listener, &bound);
	client->target = *target;
	client->listener = bound;
	advance_time(access, &client->seen_ms, at_ms);
}

void
access_add_routed(struct server_access *access, const struct in6_addr *peer,
    int64_t at_ms)
{
	struct recent_client *client = find_client(access, peer);

	if (client != NULL)
		advance_time(access, &client->router_ms, at_ms);
}

void
access_expire(struct server_access *access, int64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < access->client_count; i++)
		if (now_ms - access->clients[i].seen_ms < ACCESS_CLIENT_MS)
			access->clients[kept++] = access->clients[i];
	access->has_news |= kept != access->client_count;
	access->client_count = kept;
	if (access->stranger_ms != 0 && (!access_is_exposed(access) ||
	    now_ms - access->stranger_ms >= ACCESS_STRANGER_MS)) {
		access->stranger_ms = 0;
		access->has_news = true;
	}
	if (now_ms - access->first_ms >= DAY_MS)
		access->former.port = 0;
}

bool
access_inherit(struct server_access *access, const struct server_access *former)
{
	const struct recent_client *client = former->clients;

	if (access->identity == 0 || access->identity != former->identity ||
	    access->first_ms <= former->up_ms || (access->owner[0] == '\0' &&
	    access->first_ms - former->up_ms > MOVE_MS))
		return false;
	for (; client < former->clients + former->client_count; client++)
		if (find_client(access, &client->peer) == NULL)
			*make_client(access, &client->peer) = *client;
	/* A return to the earlier port is a repair, and needs no remark. */
	if (former->former.port != access->address.port)
		access->former = former->address;
	access->has_news |= access->client_count > 0;
	return true;
}

const struct recent_client *
access_next_refused(const struct server_access *access,
    const struct recent_client *after)
{
	const struct recent_client *client = after != NULL ? after + 1 :
	    access->clients;

	/* A full list may lack the listener that serves the client. */
	if (access->listener_count == 0 ||
	    access->listener_count == ACCESS_LISTENERS_MAX)
		return NULL;
	for (; client < access->clients + access->client_count; client++)
		if (client->router_ms < client->seen_ms &&
		    find_listener(access, &client->target) == NULL)
			return client;
	return NULL;
}

bool
access_is_exposed(const struct server_access *access)
{
	return access->stranger_ms != 0 && !access->has_key &&
	    !loopback_has(&access->address.address);
}

json_t *
access_to_json(const struct server_access *access)
{
	const struct recent_client *client = access->clients;
	json_t *clients = json_array();

	for (; client < access->clients + access->client_count; client++)
		(void)json_array_append_new(clients, json_pack(
		    "{ss ss ss si sI sI}", "peer", NETWORK_TEXT(&client->peer),
		    "address", NETWORK_TEXT(&client->target.address),
		    "listener", NETWORK_TEXT(&client->listener),
		    "port", client->target.port,
		    "seen_ms", (json_int_t)client->seen_ms,
		    "router_ms", (json_int_t)client->router_ms));
	return json_pack("{ss sI sI so ss sI}", "backend", access->name,
	    "identity", (json_int_t)access->identity,
	    "up_ms", (json_int_t)access->up_ms, "clients", clients,
	    "stranger", access->stranger_ms == 0 ? "" :
	    NETWORK_TEXT(&access->stranger),
	    "stranger_ms", (json_int_t)access->stranger_ms);
}

static int64_t
get_time(const json_t *object, const char *member)
{
	return MAX(json_get_integer(object, member), 0);
}

void
access_from_json(struct server_access *access, const json_t *object)
{
	struct recent_client client;
	json_t *item;
	size_t i;

	if (str_copy(access->name, sizeof(access->name),
	    json_get_text(object, "backend")) != 0)
		return;
	access->identity = (uint64_t)json_get_integer(object, "identity");
	access->up_ms = get_time(object, "up_ms");
	if (network_parse(&access->stranger, json_get_text(object, "stranger")))
		access->stranger_ms = get_time(object, "stranger_ms");
	json_array_foreach(json_object_get(object, "clients"), i, item) {
		client.target.port = (uint16_t)json_get_integer(item, "port");
		client.seen_ms = get_time(item, "seen_ms");
		client.router_ms = get_time(item, "router_ms");
		if (!network_parse(&client.listener,
		    json_get_text(item, "listener")))
			client.listener = in6addr_any;
		if (network_parse(&client.peer, json_get_text(item, "peer")) &&
		    network_parse(&client.target.address,
		    json_get_text(item, "address")))
			*make_client(access, &client.peer) = client;
	}
}
