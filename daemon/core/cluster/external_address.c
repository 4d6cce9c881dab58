/*
 * Tracks changes of this node's address, caused by a move or a configuration
 * change.  A node behind NAT with no configured address uses the address that
 * a STUN server sees, and assumes that its port is forwarded unchanged.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "core/cluster/cluster.h"
#include "lib/str.h"
#include "process/log.h"

#define POLL_MS		2000
/* Checks needed to accept a new address, as one can vanish during renewal. */
#define POLLS		3

/* Returns false if the external address is unknown or the node has no port. */
static bool
find_external_address(const struct cluster *cluster,
    char address[ADDRESS_BYTES])
{
	const char *port = strrchr(cluster->config->cluster.listen, ':');
	char ipv4[ADDRESS_BYTES], ipv6[ADDRESS_BYTES];

	if (port == NULL)
		return false;
	discovery_outer(cluster->discovery, ipv4, ipv6);
	if (ipv4[0] != '\0')
		snprintf(address, ADDRESS_BYTES, "%s%s", ipv4, port);
	else
		snprintf(address, ADDRESS_BYTES, "[%.45s]%s", ipv6, port);
	return ipv4[0] != '\0' || ipv6[0] != '\0';
}

void
external_address_send(const struct cluster *cluster, const char *node)
{
	const char *address = cluster->about.address;

	(void)links_send(cluster->links, node, MESSAGE_ADDRESS, address,
	    strlen(address));
}

static void
announce_address(struct cluster *cluster)
{
	char *hello = hello_encode(&cluster->about);

	if (hello != NULL)
		(void)links_greet(cluster->links, hello);
	free(hello);
	cluster_broadcast(cluster, external_address_send);
}

/* Switch to IPv6 after IPv4 is lost.  An IPv6 socket accepts both families. */
static void
listen_again(struct cluster *cluster)
{
	char address[CLUSTER_ADDRESS_BYTES], detail[LINKS_DETAIL_BYTES];

	cluster_listen(cluster, address, sizeof(address));
	if (address[0] != '[' || strcmp(address, cluster->listening) == 0)
		return;
	str_copy(cluster->listening, sizeof(cluster->listening), address);
	if (links_listen(cluster->links, address, detail) != 0)
		log_warnx("cannot listen for cluster links: %s", detail);
}

/* Return true once POLLS consecutive checks have seen the new address. */
static bool
has_moved(struct cluster *cluster, const char *address)
{
	if (strcmp(address, cluster->moving) != 0)
		cluster->moved = 0;
	str_copy(cluster->moving, sizeof(cluster->moving), address);
	return strcmp(address, cluster->about.address) != 0 &&
	    ++cluster->moved >= POLLS;
}

void
external_address_check(struct cluster *cluster)
{
	uint64_t now_ms = uv_now(cluster->loop);
	char address[CLUSTER_ADDRESS_BYTES];

	if (now_ms - cluster->moved_ms < POLL_MS)
		return;
	cluster->moved_ms = now_ms;
	if (cluster->discovery == NULL ||
	    cluster->config->node.address[0] != '\0' ||
	    !find_external_address(cluster, address))
		cluster_address(cluster, address, sizeof(address));
	if (!has_moved(cluster, address))
		return;
	log_info("address of this node changed to %s", address);
	str_copy(cluster->about.address, sizeof(cluster->about.address),
	    address);
	listen_again(cluster);
	announce_address(cluster);
}

void
external_address_receive(struct peers_node *node, const char *text)
{
	if (address_is_valid(text))
		str_copy(node->about.address, sizeof(node->about.address),
		    text);
}
