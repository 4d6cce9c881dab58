/*
 * Programs that publish a port of a container on the host, and what their
 * command lines reveal about where the connections go.
 */
#ifndef DROVER_COLLECT_FORWARDER_H
#define DROVER_COLLECT_FORWARDER_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/program.h"

/* A field is zero or empty if the command line does not give it. */
struct forwarder {
	uint16_t	port;		/* in the container */
	char		address[16];	/* of the container, IPv4 */
	int		pid;		/* of a process in the container */
	char		netns[256];	/* the path of its network namespace */
};

/*
 * Return true if the command line is that of a forwarder, and fill in where it
 * sends connections to host_port.
 */
bool	forwarder_parse(struct forwarder *forwarder,
	    const struct program_line *line, uint16_t host_port);
/* Do the same for a running process. */
bool	forwarder_read(struct forwarder *forwarder, int pid,
	    uint16_t host_port);

#endif
