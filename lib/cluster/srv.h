/* Look up DNS SRV records. */
#ifndef DROVER_CLUSTER_SRV_H
#define DROVER_CLUSTER_SRV_H

#include "net/address.h"

#define SRV_TARGETS_MAX	16

struct srv_target {
	unsigned int		priority;	/* lower is preferred */
	unsigned int		weight;
	struct address_host	host;
};

/*
 * Query the given name server, or the system's if server is NULL.  This blocks
 * for the timeouts in resolv.conf(5).  Returns the number of targets, in order
 * of preference, or a negative errno with a one-line message in *why.
 */
int	srv_ask(const char *name, const struct sockaddr_in *server,
	    struct srv_target targets[SRV_TARGETS_MAX], const char **why);
/* Parse a DNS response.  Returns the number of targets, or -EBADMSG. */
int	srv_read(const unsigned char *response, size_t length,
	    struct srv_target targets[SRV_TARGETS_MAX]);

#endif
