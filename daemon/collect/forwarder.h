/*
 * Recognizes forwarders, the programs that publish a container's port on the
 * host, and finds the destination of the connections from their command lines.
 */
#ifndef DROVER_COLLECT_FORWARDER_H
#define DROVER_COLLECT_FORWARDER_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/program.h"

/* A field is zero or empty if the command line does not give it. */
struct forwarder {
	uint16_t	port;		/* port in the container */
	char		address[16];	/* IPv4 address of the container */
	int		pid;		/* a process in the container */
	/* Path of the container's network namespace. */
	char		netns[256];
};

/*
 * Return true if the command line is that of a forwarder, and fill in where it
 * sends connections to host_port.
 */
bool	forwarder_parse(struct forwarder *forwarder,
	    const struct program_line *line, uint16_t host_port);
/* Like forwarder_parse(), but read the command line of a running process. */
bool	forwarder_read(struct forwarder *forwarder, int pid,
	    uint16_t host_port);

#endif
