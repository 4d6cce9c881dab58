/*
 * Parse the output of "avahi-browse --resolve --parsable" for the service type
 * _drover._tcp into a list of nodes.  Does no I/O.
 *
 *	+;eth0;IPv4;n2;_drover._tcp;local
 *	=;eth0;IPv4;n2;_drover._tcp;local;n2.local;192.0.2.2;8440;"node=n2" ...
 *	-;eth0;IPv4;n2;_drover._tcp;local
 */
#ifndef DROVER_CLUSTER_MDNS_SERVICES_H
#define DROVER_CLUSTER_MDNS_SERVICES_H

#include <stddef.h>

#include "cluster/address.h"

#define MDNS_SERVICES_MAX	64
#define MDNS_NAME_BYTES		64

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

#endif
