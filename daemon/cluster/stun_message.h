/* Encode STUN binding requests and parse responses (RFC 8489); no I/O. */
#ifndef DROVER_CLUSTER_STUN_MESSAGE_H
#define DROVER_CLUSTER_STUN_MESSAGE_H

#include <sys/socket.h>

#include <stddef.h>

#define STUN_ID_BYTES		12
#define STUN_REQUEST_BYTES	20

/* The transaction ID must be random and unique to the request. */
void	stun_request_write(const unsigned char id[STUN_ID_BYTES],
	    unsigned char request[STUN_REQUEST_BYTES]);
/*
 * Parse a response.  Returns 0 and stores the mapped address in *outer.
 * Returns -EBADMSG if it is not a response to this request, so the caller
 * should keep waiting.  Returns -EPROTO for an error or an unusable response;
 * *code is then the server's error code (RFC 8489, 14.8) or 0.
 */
int	stun_response_read(const void *answer, size_t length,
	    const unsigned char id[STUN_ID_BYTES],
	    struct sockaddr_storage *outer, int *code);

#endif
