/*
 * Resolve and validate the address and credentials of an API client. On
 * failure, the functions store a message in client->complaint.
 */
#ifndef DROVER_VERB_PLACE_H
#define DROVER_VERB_PLACE_H

#include "client.h"

/* Find the Unix socket, which is in the same directory as the segment. */
enum client_fault place_socket(struct api_client *client,
	    const char *directory);
/*
 * Parse HOST[:PORT], with an optional "https://" prefix. An IPv6 address must
 * be in brackets if a port follows.
 */
enum client_fault place_host(struct api_client *client, const char *text);
/* Read a token from a one-line file that only its owner can access. */
enum client_fault place_token(struct api_client *client, const char *path);

/*
 * After a refused connection, wait briefly for droverd to restart its core.
 * Returns true if the socket accepts connections again.
 */
bool	place_came_back(const struct api_client *client);
/* Return a message that explains why nothing is listening on the socket. */
const char *place_core_gone(const struct api_client *client);

enum client_fault place_complain(struct api_client *client,
	    enum client_fault fault, const char *name, const char *what);

#endif
