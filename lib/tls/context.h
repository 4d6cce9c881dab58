/*
 * TLS contexts, one for each way in which peers authenticate:
 *
 *			server			client
 *	API		certificate		token
 *	links		node certificate	node certificate
 *	routers		router certificate	router certificate
 *	joining		node certificate	invitation
 *
 * TLS 1.3 is required unless older clients are enabled.  Session tickets and
 * resumption are disabled, so every connection is authenticated in full and a
 * replaced certificate goes out of use.  A new certificate needs a new
 * context.  Sessions hold a reference to their context, so it can be freed
 * with SSL_CTX_free() at any time.
 *
 * On error, the constructors return NULL and store the file name and the
 * reason in detail.
 */
#ifndef DROVER_TLS_CONTEXT_H
#define DROVER_TLS_CONTEXT_H

#include <stdbool.h>

#include "tls/tls.h"

/*
 * Create a server context from a PEM certificate and its key.  The only ALPN
 * protocols offered are http/1.1 and http/1.0.
 */
SSL_CTX	*tls_context(const char *certificate, const char *key,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Also allow TLS 1.2, with ephemeral key exchange and AEAD ciphers only.
 * Returns false if OpenSSL supports no such cipher.
 */
bool	tls_context_allow_1_2(SSL_CTX *context);
/* Prefer h2 in ALPN, falling back to http/1.1. */
void	tls_context_offer_http2(SSL_CTX *context);
/*
 * Add the certificate of another context for SNI (RFC 6066, section 3).  The
 * first certificate that matches the requested name is used.  Takes ownership
 * of other.  Returns false, and frees other, if memory is exhausted.
 */
bool	tls_context_add(SSL_CTX *context, SSL_CTX *other);

/*
 * Create a client context that trusts the CAs in the given file, or the
 * system's CAs if the name is empty.  See tls_new_client_of().
 */
SSL_CTX	*tls_public_context(const char *authority,
	    char detail[TLS_DETAIL_BYTES]);

/*
 * Create a context for both ends of a link between nodes (ALPN drover/1),
 * using the directory described in authority.h.  Each side requires a
 * certificate from the cluster's CA that names a node of the cluster.  The
 * caller must check in the model that the node is still registered; see
 * tls_peer().  The certificate of a router is refused.
 *
 * A client that requests drover-join/1 presents no certificate, and
 * tls_is_joining() returns true for it.  The caller must demand its invitation
 * and serve nothing else.
 */
SSL_CTX	*tls_link_context(const char *directory, char detail[TLS_DETAIL_BYTES]);
/*
 * Create a context for both ends of a connection between routers.  It presents
 * router.pem, or node.pem if the router has no key of its own.  It accepts both
 * kinds of certificate, so the caller must compare the peer's key with the pin.
 */
SSL_CTX	*tls_router_context(const char *directory,
	    char detail[TLS_DETAIL_BYTES]);

/*
 * Key pinning.  A certificate that has expired or was signed by another CA is
 * still accepted if knows() confirms that its key is pinned for that node.
 * The callback can run in any thread that uses the context.  The struct must
 * outlive the context and its sessions.
 */
struct tls_known {
	bool	(*knows)(void *context, const struct identity *identity);
	void	*context;
};

bool	tls_context_know(SSL_CTX *context, const struct tls_known *known);

/*
 * Create the client context for joining a cluster.  It accepts a node whose CA
 * has the given fingerprint.  The string must outlive the context and its
 * sessions.
 */
SSL_CTX	*tls_join_context(const char *fingerprint,
	    char detail[TLS_DETAIL_BYTES]);

#endif
