/*
 * Find nodes of this cluster on the LAN with multicast DNS.  We run Avahi's
 * avahi-browse and avahi-publish-service as child processes.  They die with
 * this process, are restarted a minute after an unexpected exit, and wait for
 * avahi-daemon if it is not running.  If they are not installed, mDNS is
 * unavailable.
 *
 * All functions run in the loop's thread.
 */
#ifndef DROVER_CLUSTER_MDNS_H
#define DROVER_CLUSTER_MDNS_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "net/address.h"

struct mdns;

/* Each node is listed once for every interface and protocol. */
#define MDNS_SERVICES_MAX	1024
#define MDNS_NAME_BYTES		65

struct mdns_service {
	char	key[160];	/* interface, protocol and name */
	char	node[MDNS_NAME_BYTES];
	char	address[ADDRESS_BYTES];
};

/* Zero this and set the cluster name before first use. */
struct mdns_services {
	char			cluster[MDNS_NAME_BYTES];
	size_t			count;
	struct mdns_service	list[MDNS_SERVICES_MAX];
};

/*
 * Process one line, without its newline.  Invalid lines and nodes of other
 * clusters are ignored.
 */
void	mdns_services_line(struct mdns_services *services, const char *line);

/* Start browsing, and advertise this node on port unless that is 0. */
int	mdns_start(struct mdns **mdns, uv_loop_t *loop, const char *cluster,
	    const char *node, unsigned int port);
/* Stop the helpers.  The loop frees the memory later. */
void	mdns_stop(struct mdns *mdns);
const struct mdns_services *mdns_services(const struct mdns *mdns);
/* Return the last error as a single line, or "" if mDNS is working. */
const char *mdns_problem(const struct mdns *mdns);

#endif
