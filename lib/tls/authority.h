/*
 * The cluster's certificate authority (CA) and this node's credentials.  They
 * are stored in one directory, STATE/cluster:
 *
 *	ca.crt		the CA certificate, on every node
 *	ca.key		the CA's private key, on Raft members only
 *	ca.next		the key and certificate of a new CA, while it
 *			is being installed
 *	node.pem	the core's key and certificate, in one file so
 *			that they change atomically; absent if the node
 *			is not in a cluster
 *	router.pem	the same for the router; absent if the router
 *			uses node.pem, as it did before version 0.11.0
 *	node.key.new	the key of a pending certificate request
 *	router.key.new	the same for the router
 *
 * Keys use the P-256 curve and have mode 0600.  Files are replaced atomically
 * and synced before a call returns, which can take milliseconds.
 * Certificates, keys and requests are passed as PEM text of at most PEM_BYTES.
 *
 * Functions return 0, or a negative errno with a one-line message in detail.
 */
#ifndef DROVER_TLS_AUTHORITY_H
#define DROVER_TLS_AUTHORITY_H

#include <stdbool.h>
#include <stdint.h>

#include "tls/identity.h"
#include "tls/pem.h"
#include "tls/tls.h"

#define AUTHORITY_PROOF_BYTES	108

/*
 * Create the CA of a new cluster, valid for 20 years.  An existing CA is kept:
 * the result is 0 if it belongs to this cluster, and -EEXIST otherwise.
 */
int	authority_make(const char *directory, const char *cluster,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Replace the CA with one that has a later authority_since() time.  asked_s is
 * the UNIX time of the request, possibly from another node's clock.  After a
 * crash, authority_settle() completes the replacement.
 */
int	authority_renew(const char *directory, const char *cluster,
	    int64_t asked_s, char detail[TLS_DETAIL_BYTES]);
/* Check whether a CA valid from since_s predates a request at asked_s. */
bool	authority_is_before(int64_t since_s, int64_t asked_s);
int	authority_settle(const char *directory, char detail[TLS_DETAIL_BYTES]);
/*
 * Check that the CA signed this node's certificate.  Also returns true if
 * either of them cannot be read.
 */
bool	authority_has_signed(const char *directory);
/* Return the UNIX time from which the CA is valid, or -1 if there is none. */
int64_t	authority_since(const char *directory);

/*
 * Create a certificate request for this node.  It uses the node's current key,
 * which its peers have pinned, or a new key if there is none.  All requests
 * use the same key until a certificate is installed, so a response to any of
 * them is acceptable.
 */
int	authority_request(const char *directory, char request[PEM_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Create a certificate request for the router, in the same way.  The request is
 * "" if this node has a certificate, and its router has no key of its own.
 */
int	authority_request_router(const char *directory, char request[PEM_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Create the requests that leave the core's current key to the router, and give
 * the core a new one.
 */
int	authority_request_successor(const char *directory,
	    char core[PEM_BYTES], char router[PEM_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Sign a certificate request, using only its public key.  The certificate is
 * valid from 60 days ago, to tolerate wrong clocks, until life_s from now.
 * Returns -EBADMSG for an invalid request, -EINVAL if the identity is invalid
 * or belongs to another cluster, or -ENOENT if this node has no CA key.
 */
int	authority_sign(const char *directory, const char *request,
	    const struct identity *identity, int64_t life_s,
	    char certificate[PEM_BYTES], char detail[TLS_DETAIL_BYTES]);
/*
 * Install a signed certificate.  When joining a cluster, also pass its CA
 * certificate; NULL keeps the current one.  Returns -EKEYREJECTED, with
 * nothing changed, if the key, certificate and CA do not match.  On success
 * the caller must create a new TLS context; see tls/context.h.
 */
int	authority_install(const char *directory, const char *certificate,
	    const char *authority, char detail[TLS_DETAIL_BYTES]);
/*
 * Install the router's certificate.  Do this before installing the core's,
 * because node.pem is lent to the router for as long as router.pem is missing.
 */
int	authority_install_router(const char *directory, const char *certificate,
	    const char *authority, char detail[TLS_DETAIL_BYTES]);

/*
 * Like authority_install(), for a node that already has a certificate.  Also
 * returns -EKEYREJECTED if the new certificate has a different identity, which
 * the peers would reject.
 */
int	authority_renewed(const char *directory, const char *certificate,
	    const char *authority, char detail[TLS_DETAIL_BYTES]);

/* Compute the fingerprint of ca.crt. */
int	authority_fingerprint(const char *directory,
	    char fingerprint[IDENTITY_FINGERPRINT_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
/* Read this node's identity.  Returns -ENOENT if it is not in a cluster. */
int	authority_node(const char *directory, struct tls_peer *node,
	    char detail[TLS_DETAIL_BYTES]);

/* Read ca.crt, which is public. */
int	authority_certificate(const char *directory,
	    char certificate[PEM_BYTES], char detail[TLS_DETAIL_BYTES]);
/* Read ca.key.  Send it only to Raft members, then OPENSSL_cleanse() it. */
int	authority_key(const char *directory, char key[PEM_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
/* Store a member's CA key.  Returns -EKEYREJECTED unless it fits ca.crt. */
int	authority_install_key(const char *directory, const char *key,
	    char detail[TLS_DETAIL_BYTES]);

/*
 * Sign text with ca.key, to prove that it comes from a Raft member.  The proof
 * is empty on error.  Any node with ca.crt can verify it.
 */
int	authority_prove(const char *directory, const char *text,
	    char proof[AUTHORITY_PROOF_BYTES], char detail[TLS_DETAIL_BYTES]);
bool	authority_proves(const char *directory, const char *text,
	    const char *proof);

#endif
