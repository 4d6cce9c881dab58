/*
 * Determines the address at which other nodes reach this one.  Unless an
 * address is configured, it is the local address of the route to the other
 * members.  If there is no such route, for example because the network is
 * down, the node keeps its previous address.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "cluster/discovery.h"
#include "cluster/link_frame.h"
#include "core/cluster/cluster.h"
#include "core/state/shared_marks.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "process/log.h"

#define ANY_IPV4	"0.0.0.0:"
#define ANY_IPV6	"[::]:"
#define PORT_BYTES	16

/* The setting is checked strictly only on a reload, so it may be malformed. */
static const char *
find_port(const struct cluster *cluster)
{
	const char *port = strrchr(cluster->config->cluster.listen, ':');

	return port != NULL && strlen(port) < PORT_BYTES ? port : NULL;
}

static bool
is_host_of(const char *host, const char *address)
{
	size_t length = strlen(host);

	return strncmp(address, host, length) == 0 && address[length] == ':';
}

/*
 * Store in host the local address of a route to another member, or "" if there
 * is no route.  "before" is the current address; if it is empty, it is set to
 * this node's address in the roster.  Returns false if there are no other
 * members.
 */
static bool
find_route_to_members(const json_t *members, const char *self,
    char before[CLUSTER_ADDRESS_BYTES], char host[LISTENER_HOST_BYTES])
{
	const char *name, *address;
	char own[LISTENER_HOST_BYTES];
	const json_t *member;
	bool others = false;
	size_t i;

	host[0] = '\0';
	json_array_foreach(members, i, member) {
		name = json_get_string(member, "name");
		address = json_get_string(member, "address");
		if (name == NULL || address == NULL)
			continue;
		if (strcmp(name, self) == 0 && before[0] == '\0' &&
		    strlen(address) < CLUSTER_ADDRESS_BYTES)
			str_set(before, CLUSTER_ADDRESS_BYTES, address);
		others = others || strcmp(name, self) != 0;
		/* Routes may differ by member; prefer the current address. */
		if (strcmp(name, self) != 0 && listener_own(address, own) &&
		    (host[0] == '\0' || is_host_of(own, before)))
			str_set(host, LISTENER_HOST_BYTES, own);
	}
	return others;
}

static void
find_address(const struct cluster *cluster, const char *port, char *address,
    size_t size)
{
	char text[16384], before[CLUSTER_ADDRESS_BYTES];
	char host[LISTENER_HOST_BYTES];
	json_t *roster = json_incref(cluster->rosters.current);

	if (roster == NULL && mark_read(cluster->shared,
	    "cluster/roster.json", text, sizeof(text)) == 0)
		roster = roster_read(text);
	str_set(before, sizeof(before), cluster->hello.address);
	if (!find_route_to_members(json_object_get(roster, "members"),
	    cluster->name, before, host) && !listener_own_any(host))
		host[0] = '\0';
	json_decref(roster);
	if (host[0] == '\0' && before[0] != '\0')
		str_set(address, size, before);
	else if (host[0] != '\0' || listener_own_any(host))
		str_setf(address, size, "%s%s", host, port);
	else
		str_setf(address, size, "127.0.0.1%s", port);
}

/* Return true for addresses like "192.0.2.1:7433" and "[2001:db8::1]:7433". */
static bool
has_port(const char *given)
{
	return given[0] == '[' ? strstr(given, "]:") != NULL :
	    strchr(given, ':') != NULL && strchr(given, ':') ==
	    strrchr(given, ':');
}

void
cluster_address(struct cluster *cluster, char *address, size_t size)
{
	const char *listen = cluster->config->cluster.listen;
	const char *given = cluster->config->node.address;
	const char *port = find_port(cluster);
	char found[CLUSTER_ADDRESS_BYTES] = "";

	if (port == NULL)
		;
	else if (has_port(given))
		str_set(found, sizeof(found), given);
	else if (given[0] != '\0')
		str_setf(found, sizeof(found), strchr(given, ':') != NULL &&
		    given[0] != '[' ? "[%s]%s" : "%s%s", given, port);
	else if (!str_has_prefix(listen, ANY_IPV4) &&
	    !str_has_prefix(listen, ANY_IPV6))
		str_set(found, sizeof(found), listen);
	else
		find_address(cluster, port, found, sizeof(found));
	str_set(address, size, found);
}

void
cluster_listen(const struct cluster *cluster, char *address, size_t size)
{
	const char *listen = cluster->config->cluster.listen;

	/* The IPv6 wildcard address also accepts IPv4 connections. */
	if (str_has_prefix(listen, ANY_IPV4) &&
	    cluster->hello.address[0] == '[')
		str_setf(address, size, ANY_IPV6 "%s",
		    listen + strlen(ANY_IPV4));
	else
		str_set(address, size, listen);
}

/*
 * Tracks changes of this node's address, caused by a move or a configuration
 * change.  A node behind NAT with no configured address uses the address that
 * a STUN server sees, and assumes that its port is forwarded unchanged.
 */

#define POLL_MS		2000
/* Checks needed to accept a new address, as one can vanish during renewal. */
#define POLLS		3

/* Returns false if the external address is unknown or the node has no port. */
static bool
find_external_address(const struct cluster *cluster,
    char address[ADDRESS_BYTES])
{
	const char *port = find_port(cluster);
	char ipv4[ADDRESS_BYTES], ipv6[ADDRESS_BYTES];

	if (port == NULL)
		return false;
	discovery_outer(cluster->rosters.discovery, ipv4, ipv6);
	if (ipv4[0] != '\0')
		str_setf(address, ADDRESS_BYTES, "%s%s", ipv4, port);
	else
		str_setf(address, ADDRESS_BYTES, "[%s]%s", ipv6, port);
	return ipv4[0] != '\0' || ipv6[0] != '\0';
}

void
external_address_send(const struct cluster *cluster, const char *node)
{
	const char *address = cluster->hello.address;

	(void)links_send(cluster->links, node, MESSAGE_ADDRESS, address,
	    strlen(address));
}

static void
announce_address(struct cluster *cluster)
{
	char *hello = hello_encode(&cluster->hello);

	if (hello != NULL)
		(void)links_greet(cluster->links, hello);
	free(hello);
	cluster_broadcast(cluster, external_address_send);
}

void
cluster_open_port(struct cluster *cluster)
{
	char address[CLUSTER_ADDRESS_BYTES], detail[LINKS_DETAIL_BYTES] = "";

	cluster_listen(cluster, address, sizeof(address));
	if (address[0] != '\0' &&
	    links_listen(cluster->links, address, detail) == 0)
		str_set(cluster->address.listening,
		    sizeof(cluster->address.listening), address);
	if (strcmp(detail, cluster->address.listen_error) == 0)
		return;
	str_set(cluster->address.listen_error,
	    sizeof(cluster->address.listen_error), detail);
	if (detail[0] == '\0')
		log_info("cluster.listen: listening on %s", address);
	else
		event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
		    "node/cluster", "cannot listen on %s", CLIP(detail, 100));
}

/* Switch to IPv6 after IPv4 is lost.  An IPv6 socket accepts both families. */
static void
listen_again(struct cluster *cluster)
{
	char address[CLUSTER_ADDRESS_BYTES];

	cluster_listen(cluster, address, sizeof(address));
	if (address[0] == '[' &&
	    strcmp(address, cluster->address.listening) != 0)
		cluster_open_port(cluster);
}

/* Return true once POLLS consecutive checks have seen the new address. */
static bool
has_moved(struct cluster *cluster, const char *address)
{
	if (strcmp(address, cluster->address.candidate) != 0)
		cluster->address.sightings = 0;
	str_set(cluster->address.candidate, sizeof(cluster->address.candidate),
	    address);
	return strcmp(address, cluster->hello.address) != 0 &&
	    ++cluster->address.sightings >= POLLS;
}

/* Links do not resolve names, so other nodes ignore such an address. */
static void
warn_unless_numeric(const char *address)
{
	if (address[0] != '\0' && !address_is_valid(address))
		log_warnx("other nodes cannot dial \"%s\"; set node.address to "
		    "a numeric address, or list this host in their "
		    "cluster.seeds", address);
}

void
external_address_check(struct cluster *cluster)
{
	uint64_t now_ms = uv_now(cluster->loop);
	char address[CLUSTER_ADDRESS_BYTES];

	if (now_ms - cluster->address.checked_ms < POLL_MS)
		return;
	if (cluster->address.checked_ms == 0)
		warn_unless_numeric(cluster->hello.address);
	cluster->address.checked_ms = now_ms;
	if (cluster->address.listen_error[0] != '\0')
		cluster_open_port(cluster);
	if (cluster->rosters.discovery == NULL ||
	    cluster->config->node.address[0] != '\0' ||
	    !find_external_address(cluster, address))
		cluster_address(cluster, address, sizeof(address));
	if (!has_moved(cluster, address))
		return;
	log_info("address of this node changed to %s", address);
	warn_unless_numeric(address);
	str_set(cluster->hello.address, sizeof(cluster->hello.address),
	    address);
	listen_again(cluster);
	announce_address(cluster);
}

void
external_address_receive(struct peers_node *node, const char *text)
{
	if (address_is_valid(text) &&
	    strlen(text) < sizeof(node->about.address))
		str_set(node->about.address, sizeof(node->about.address), text);
}
