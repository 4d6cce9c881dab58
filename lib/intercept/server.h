/*
 * Determines whether a server can be intercepted without a change of access.
 * These functions need root, and block.
 */
#ifndef DROVER_INTERCEPT_SERVER_H
#define DROVER_INTERCEPT_SERVER_H

#include <drover/enums.h>

#include "collect/socket_diag.h"
#include "intercept/firewall.h"

struct intercept_server {
	struct sockaddr_storage	 address;	/* from the backend's URL */
	struct socket_seen	 listener;
	enum drover_backend_kind kind;
};

enum server_verdict {
	SERVER_ABSENT,		/* nothing listens at the URL */
	SERVER_REFUSED,
	SERVER_ACCEPTED
};

enum server_key {
	SERVER_KEY_UNKNOWN,	/* the server is loading, or does not respond */
	SERVER_KEY_NONE,
	SERVER_KEY_REQUIRED
};

/*
 * Identify the server at a URL, and check its unit and the firewall.  Unless it
 * is accepted, "why" receives a sentence.
 */
enum server_verdict server_examine(struct intercept_server *server,
	    const char *url, char why[INTERCEPT_TEXT_BYTES]);
/* Return the inode of the socket that listens at an address, or 0. */
uint64_t server_listener_at(const struct sockaddr_storage *address);
/* Return true if any local address has a listener on the server's port. */
bool	server_port_is_used(const struct intercept_server *server);
/* Connect as the router would.  Returns a socket or a negative errno. */
int	server_dial(const struct sockaddr_storage *address);
/*
 * List the local addresses at which the router can reach the server.  The
 * router connects to the address that the client has called, so the server
 * never takes a remote client for one on the loopback address.
 */
void	server_find_addresses(const struct intercept_server *server,
	    struct diversion *diversion);

/* This limit for a response allows for a busy machine. */
#define SERVER_RESPONSE_MS	5000

/* Send a request without credentials, to see whether the server needs a key. */
enum server_key server_test_key(const struct intercept_server *server,
	    int limit_ms);
/* Write the addresses as a list for people. */
void	server_describe_addresses(const struct diversion *diversion,
	    char text[INTERCEPT_TEXT_BYTES]);

#endif
