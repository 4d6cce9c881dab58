/*
 * A TLS session that works on memory buffers.  The caller feeds in received
 * bytes and reads plaintext, or writes plaintext and collects the bytes to
 * send.  Nothing here uses sockets or blocks.  See tls/context.h for contexts.
 */
#ifndef DROVER_TLS_TLS_H
#define DROVER_TLS_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <openssl/types.h>

#include "tls/identity.h"

/* Maximum plaintext in one record. */
#define TLS_RECORD_BYTES	16384
/* Maximum unsent control data for a peer that is not reading. */
#define TLS_CONTROL_BYTES_MAX	8192

#define TLS_DETAIL_BYTES	256

struct tls;

/* Create a server session.  Returns NULL if memory is exhausted. */
struct tls *tls_new(SSL_CTX *context);
/* Create a client session.  Its hello is ready in tls_output(). */
struct tls *tls_new_client(SSL_CTX *context);
/* Create a client session that verifies the server's host name or address. */
struct tls *tls_new_client_of(SSL_CTX *context, const char *host);
void	tls_free(struct tls *tls);

/*
 * Supply received bytes.  They must remain valid until tls_read() returns 0 or
 * an error.
 */
void	tls_feed(struct tls *tls, const void *bytes, size_t count);
/*
 * Read plaintext; room should be TLS_RECORD_BYTES.  Returns the length, 0 if
 * more input is needed, -EPIPE if the peer sent close_notify, or -EPROTO on a
 * protocol error (see tls_why()).  This may produce output to send.
 */
ssize_t	tls_read(struct tls *tls, void *bytes, size_t capacity);
/* After a successful read, check whether more input is buffered. */
bool	tls_has_more(const struct tls *tls);
/* Encrypt plaintext.  Returns 0 or a negative errno. */
int	tls_write(struct tls *tls, const void *bytes, size_t count);
/* Queue a close_notify alert. */
void	tls_end(struct tls *tls);

/* Check whether the handshake has completed. */
bool	tls_is_ready(const struct tls *tls);

/* A peer node, as identified by its certificate. */
struct tls_peer {
	struct identity	identity;
	int64_t		expires_s;	/* UNIX time */
};

/*
 * Identify the peer after the handshake.  Returns -ENOENT if it presented no
 * certificate, or -EINVAL if the certificate is not a node certificate.
 */
int	tls_peer(const struct tls *tls, struct tls_peer *peer);
/* Read the same information from an unverified certificate. */
int	tls_peer_read(const X509 *certificate, struct tls_peer *peer);

/* The ALPN protocol of a node that has not joined yet. */
#define TLS_PROTOCOL_JOIN	"drover-join/1"

/* Check whether the client is joining and thus has no certificate. */
bool	tls_is_joining(const struct tls *tls);

/* Return a one-line description of the last protocol error. */
const char *tls_why(const struct tls *tls);

/* Return the pending output, which is valid until the next call. */
size_t	tls_output(const struct tls *tls, const char **bytes);
/* Discard count bytes of output that have been sent. */
void	tls_output_sent(struct tls *tls, size_t count);
/* Take the pending output, or NULL if there is none.  The caller frees it. */
char	*tls_output_detach(struct tls *tls, size_t *length);

/* Describe the earliest error in OpenSSL's error queue. */
const char *tls_reason(void);

/* memory.c */

/* Install the allocator.  Call this before any other OpenSSL function. */
void	tls_memory_keep(void);

#endif
