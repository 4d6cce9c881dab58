/*
 * The protocol between drover-intercept and the router; see
 * drover-intercept(7).  The router connects to the SOCK_SEQPACKET socket
 * INTERCEPT_RUNTIME/BACKEND.sock.  It replies to each ping with one byte,
 * and sends nothing else.  Either side ends the interception by closing the
 * socket.
 *
 * The two programs can belong to different releases, so a change to the
 * messages needs another name for the socket.
 */
#ifndef DROVER_INTERCEPT_PROTOCOL_H
#define DROVER_INTERCEPT_PROTOCOL_H

#include <stdint.h>

#define INTERCEPT_RUNTIME	"/run/drover-intercept"
#define INTERCEPT_SOCKET	INTERCEPT_RUNTIME "/%s.sock"

enum intercept_message_type {
	INTERCEPT_PING = 1,
	/* The message carries the socket of a client's connection. */
	INTERCEPT_CONNECTION,
	/* Close the earlier connections when their responses have ended. */
	INTERCEPT_RETIRE
};

struct intercept_message {
	uint8_t		type;
	uint8_t		failover;	/* requests may go to other nodes */
	uint16_t	port;		/* the server's port */
};

/* The bits of the reply to a ping. */
enum intercept_reply {
	/* The router knows the backend, and can take more connections. */
	INTERCEPT_READY = 1,
	/* The configuration requires a key, which rules out failover. */
	INTERCEPT_NEEDS_KEYS = 2,
	/* A request has not reached the server, so test the addresses again. */
	INTERCEPT_RECHECK = 4
};

#endif
