/*
 * Ask a STUN server (RFC 8489) over UDP for this node's external address.
 * Behind NAT, that differs from the machine's own addresses.
 */
#ifndef DROVER_CLUSTER_STUN_H
#define DROVER_CLUSTER_STUN_H

#include <sys/socket.h>

#include <stddef.h>
#include <stdint.h>

#define STUN_PORT	"3478"
/* Initial retransmission timeout, as recommended by the RFC. */
#define STUN_FIRST_MS	500

/*
 * Send up to seven requests, with a timeout that starts at first_ms and
 * doubles.  This blocks for at most 79 times first_ms.  The port in *outer is
 * of no use, because its socket is closed on return.
 *
 * Returns 0, -ETIMEDOUT if there is no response, -EPROTO if the server refuses
 * (see stun_response_read()), or a socket error.
 */
int	stun_ask(const struct sockaddr *server, socklen_t length,
	    int64_t first_ms, struct sockaddr_storage *outer, int *code);

#define STUN_ID_BYTES		12
#define STUN_REQUEST_BYTES	20

/*
 * Parse a response.  Returns 0 and stores the mapped address in *outer.
 * Returns -EBADMSG if it is not a response to this request, so the caller
 * should keep waiting.  Returns -EPROTO for an error or an unusable response;
 * *code is then the server's error code (RFC 8489, 14.8) or 0.
 */
int	stun_response_read(const void *response, size_t length,
	    const unsigned char id[STUN_ID_BYTES],
	    struct sockaddr_storage *outer, int *code);

#endif
