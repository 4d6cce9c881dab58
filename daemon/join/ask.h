/*
 * Send one request to a cluster member over TLS and read its response, using
 * the frames of cluster/link_frame.h.  The call blocks for at most
 * ASK_SECONDS, plus the time for name resolution.
 */
#ifndef DROVER_JOIN_ASK_H
#define DROVER_JOIN_ASK_H

#include "tls/tls.h"

#define ASK_SECONDS	10

/*
 * Send a request to HOST:PORT (see tls/token.h).  The caller must free the
 * NUL-terminated *answer.  Returns 0, or a negative errno with a one-line
 * message in detail.
 */
int	join_request(const char *address, SSL_CTX *context,
	    const char *question, char **answer, char detail[TLS_DETAIL_BYTES]);
/* Perform only the handshake, and return the member's verified identity. */
int	ask_who(const char *address, SSL_CTX *context,
	    struct identity *member, char detail[TLS_DETAIL_BYTES]);

#endif
