/*
 * The TCP sockets of this network namespace, asked of the kernel over
 * netlink (sock_diag(7)), and which addresses are this machine's
 * (rtnetlink(7)).  Needs no privilege.
 *
 * Why not /proc/net/tcp and tcp6: the kernel then writes a line for each
 * socket of the machine, and looks at each bucket of its table, which has
 * some hundred thousand, with its lock held, twice.  Measured on Linux
 * 6.18 with 262144 buckets, CPU time of one look: 7 ms against 0.15 ms
 * where there are no sockets, 10 ms against 0.6 ms with 1000 connections
 * to the backend, 170 ms against 9 ms with 96000 sockets of others.
 *
 * Sockets belong to one thread.  Nothing here waits: the kernel answers
 * within the call.
 */
#ifndef DROVER_COLLECT_SOCKET_DIAG_H
#define DROVER_COLLECT_SOCKET_DIAG_H

#include <netinet/in.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* In one dump. */
#define SOCKET_DIAG_PORTS_MAX	256

/* One end of a connection; an IPv4 address is ::ffff:a.b.c.d. */
struct socket_end {
	struct in6_addr	address;
	uint16_t	port;		/* in the order of the host */
};

struct socket_seen {
	struct socket_end	local;
	struct socket_end	remote;
	int			state;	/* TCP_ESTABLISHED ... */
	bool			waits;	/* it got something, and has sent
					   nothing since */
	bool			sends;	/* it did just now */
	uint32_t		silent_ms; /* since either end has sent */
	uint32_t		uid;	/* who owns it */
	uint64_t		inode;
	uint64_t		cgroup;	/* of its creator; 0: unknown */
	uint32_t		unread;	/* bytes in the receive queue */
	/* Both ends last sent data within the same tick of the clock. */
	bool			same_tick;
	uint64_t		bytes_out;	/* acknowledged by the peer */
	uint32_t		segments_in, segments_out;	/* with data */
};

struct socket_diag {
	int		 fd;		/* -1: not open at present */
	int		 route_fd;
	uint32_t	 sequence;
	char		*bytes;
};

/* 0 or -ENOMEM.  What cannot be opened now is tried at each use. */
int	socket_diag_open(struct socket_diag *diag);
void	socket_diag_close(struct socket_diag *diag);

/* Which end of a connection has a port. */
enum socket_diag_end {
	SOCKET_DIAG_LOCAL,
	SOCKET_DIAG_REMOTE
};

/*
 * Calls take for each socket in one of the states (1 << TCP_LISTEN ...)
 * whose port at that end is among the ports.  IPv6 sockets are among them.
 * 0 or a negative errno: what was taken may then lack some.
 */
int	socket_diag_dump(struct socket_diag *diag, unsigned int states,
	    enum socket_diag_end end, const uint16_t *ports, size_t count,
	    void (*take)(void *context, const struct socket_seen *seen),
	    void *context);

/* False also when the kernel does not say. */
bool	socket_diag_is_here(struct socket_diag *diag,
	    const struct sockaddr_storage *address);

/* False: no address of IPv4 or IPv6. */
bool	socket_end_of(struct socket_end *end,
	    const struct sockaddr_storage *address);
bool	socket_end_is(const struct socket_end *end,
	    const struct socket_end *other);
/*
 * How closely a listening socket fits an address: 0 is not at all, and of
 * several the one that fits best takes a connection.
 */
int	socket_end_fit(const struct socket_end *listener,
	    const struct socket_end *end);

#endif
