/*
 * Unprivileged netlink queries for the TCP sockets of this network namespace
 * (sock_diag(7)) and for local addresses (rtnetlink(7)).
 *
 * Reading /proc/net/tcp and tcp6 is much slower, because the kernel formats a
 * line for every socket and walks its whole hash table twice under a lock.  On
 * Linux 6.18 with 262144 buckets, one query took 7 ms of CPU time instead of
 * 0.15 ms with no sockets, 10 ms instead of 0.6 ms with 1000 backend
 * connections, and 170 ms instead of 9 ms with 96000 unrelated sockets.
 *
 * A struct socket_diag belongs to one thread.  No call blocks, because the
 * kernel responds synchronously.
 */
#ifndef DROVER_COLLECT_SOCKET_DIAG_H
#define DROVER_COLLECT_SOCKET_DIAG_H

#include <netinet/in.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "net/address.h"

/* The maximum number of ports in one dump. */
#define SOCKET_DIAG_PORTS_MAX	256

/*
 * drover polls runners from this IPv4 address, which is 127.100.114.1.  Those
 * connections are no requests, so the functions that list sockets omit them.
 */
#define SOCKET_POLL_ADDRESS	0x7f647201

/* One end of a connection; an IPv4 address is ::ffff:a.b.c.d. */
struct socket_end {
	struct in6_addr	address;
	uint16_t	port;		/* host byte order */
};

struct socket_seen {
	struct socket_end	local;
	struct socket_end	remote;
	int			state;	/* TCP_ESTABLISHED ... */
	/* The socket has received data and has sent nothing since. */
	bool			waits;
	bool			sends;	/* the socket sent data recently */
	/* The peer has stopped accepting the data that is queued for it. */
	bool			is_blocked;
	/* drover-intercept has diverted the connection.  Needs Linux 5.10. */
	bool			intercepted;
	uint32_t		silent_ms; /* time since the last data */
	uint32_t		uid;	/* owner */
	uint64_t		inode;
	/* Cgroup of the socket's creator, or 0 if unknown. */
	uint64_t		cgroup;
	uint32_t		unread;	/* bytes in the receive queue */
	/* Both ends last sent data within the same tick of the clock. */
	bool			same_tick;
	uint64_t		bytes_out; /* bytes acknowledged by the peer */
	/* TCP segments that carried data. */
	uint32_t		segments_in, segments_out;
};

struct socket_diag {
	int		 fd;		/* -1: not open */
	int		 route_fd;
	uint32_t	 sequence;
	char		*bytes;
};

/* Initialize diag.  Returns 0 or -ENOMEM.  Sockets are opened on demand. */
int	socket_diag_open(struct socket_diag *diag);
void	socket_diag_close(struct socket_diag *diag);

/* Selects which end of a connection must have the given port. */
enum socket_diag_end {
	SOCKET_DIAG_LOCAL,
	SOCKET_DIAG_REMOTE
};

/*
 * Call take for each IPv4 or IPv6 socket whose state is in the mask (for
 * example 1 << TCP_LISTEN) and whose port at the given end is in ports.  A
 * count of 0 selects all ports.  Intercepted connections are omitted.
 * Returns 0, or a negative errno if the dump may be incomplete.
 */
int	socket_diag_dump(struct socket_diag *diag, unsigned int states,
	    enum socket_diag_end end, const uint16_t *ports, size_t count,
	    void (*take)(void *context, const struct socket_seen *seen),
	    void *context);

/*
 * Look up one socket, without walking the kernel's tables.  If "remote" is NULL
 * or has no connection, that is the listener for the local end.  Returns 0,
 * -ENOENT or another negative errno.  Any thread may call this.
 */
int	socket_diag_find(const struct socket_end *local,
	    const struct socket_end *remote, struct socket_seen *seen);

/*
 * Subscribe to the closing of the TCP sockets with these local ports, which
 * reveals connections that are too short for a dump.  A count of 0 ends the
 * subscription.  Such a diag cannot also dump.  Returns 0 or a negative errno.
 */
int	socket_diag_follow(struct socket_diag *diag, const uint16_t *ports,
	    size_t count);
/*
 * Call take for the sockets that were closed since the last call, including
 * intercepted ones.  The kernel drops the events that exceed its buffer.
 */
void	socket_diag_read_closed(struct socket_diag *diag,
	    void (*take)(void *context, const struct socket_seen *seen),
	    void *context);

/* Return true if the address is local, and false if not or on error. */
bool	socket_diag_is_here(struct socket_diag *diag,
	    const struct sockaddr_storage *address);

/* Convert an address.  Returns false if it is neither IPv4 nor IPv6. */
bool	socket_end_of(struct socket_end *end,
	    const struct sockaddr_storage *address);
/* Get both ends of a TCP socket.  Returns false unless it is connected. */
bool	socket_ends_of(int fd, struct socket_end *local,
	    struct socket_end *remote);
/* Format an endpoint.  A mapped IPv4 address is written in its plain form. */
void	socket_end_write(const struct socket_end *end, bool with_port,
	    char text[ADDRESS_BYTES]);
bool	socket_end_is(const struct socket_end *end,
	    const struct socket_end *other);
/*
 * Rate how closely a listening socket matches an address, with 0 for no match.
 * The listener with the highest rating accepts the connection.
 */
int	socket_end_fit(const struct socket_end *listener,
	    const struct socket_end *end);

/* Return a number that identifies the namespace of a process, or 0. */
uint64_t netns_of_process(int pid);
/* Check whether an IPv4 address, given as text, is local in the namespace. */
bool	netns_has_address(int pid, const char *address);
/*
 * Call visit for each TCP socket in the namespace that has this state and
 * local port, or any port if that is 0.  Only state, uid, inode, unread and the
 * two ends are filled in.  Returns false if the table cannot be read.
 */
bool	netns_visit_sockets(int pid, int state, uint16_t port,
	    void (*visit)(void *context, const struct socket_seen *seen),
	    void *context);

#endif
