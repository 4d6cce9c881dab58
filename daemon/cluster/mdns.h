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

#include <stdint.h>

#include <uv.h>

#include "cluster/mdns_services.h"

struct mdns;

/* Start browsing, and advertise this node on port unless that is 0. */
int	mdns_start(struct mdns **mdns, uv_loop_t *loop, const char *cluster,
	    const char *node, unsigned int port);
/* Stop the helpers.  The loop frees the memory later. */
void	mdns_stop(struct mdns *mdns);
const struct mdns_services *mdns_services(const struct mdns *mdns);
/* Return the last error as a single line, or "" if mDNS is working. */
const char *mdns_problem(const struct mdns *mdns);

#endif
