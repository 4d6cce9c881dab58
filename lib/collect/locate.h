/*
 * Finds the model server behind a listening socket.  The server either holds
 * the socket or runs in a container to which the holder forwards the port.
 * If the evidence fits several processes, none of them is reported.
 */
#ifndef DROVER_COLLECT_LOCATE_H
#define DROVER_COLLECT_LOCATE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/enums.h>

#include "collect/process_table.h"

struct locate_query {
	uint64_t		 inode; /* inode of the listening socket */
	uint32_t		 uid;		/* owner of the socket */
	uint16_t		 port;
	int			 holder;	/* see holder_of_socket() */
	int			 container;	/* its first process, or 0 */
	enum drover_backend_kind kind;		/* kind of the backend */
};

/*
 * Return the pid of the server, or 0 if it cannot be identified.  The table
 * must be filled.  This can read the command lines of many processes, so
 * callers should cache the result.
 */
int	locate_server(const struct process_table *table,
	    const struct locate_query *query);
/*
 * Return true if the backend appears to run in a container.  "server" is the
 * result of locate_server().  Use the result only for advice.
 */
bool	locate_is_contained(const struct process_table *table,
	    const struct locate_query *query, int server);
/* Return true if the process is known not to be in a socket's cgroup. */
bool	locate_is_in_other_cgroup(int pid, uint64_t cgroup);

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
