/*
 * A pairing states which router key belongs to a core's key.  It is a
 * certificate that the router's key has signed for itself, and whose common
 * name is the hash of the core's key.  The core sends it at the end of its
 * certificate chain.
 *
 * The leader learns from it which router key to pin.  When a core leaves its
 * key to the router and takes a new one, the pairing also proves the succession
 * to the nodes that still have the old key pinned.
 */
#ifndef DROVER_TLS_PAIRING_H
#define DROVER_TLS_PAIRING_H

#include <openssl/x509.h>

#include "tls/identity.h"

/*
 * Read the key in DIRECTORY/router.pem and store its hash in core->router_key.
 * Returns NULL, and stores "", unless the file has a separate key for the
 * router of that node.  The caller frees the key.
 */
EVP_PKEY *pairing_load_key(const char *directory, struct identity *core);
/* Create a pairing, which the caller frees.  Returns NULL on failure. */
X509	*pairing_create(EVP_PKEY *router, const struct identity *core);
/*
 * Set core->router_key from a valid pairing at the end of a peer's chain, or to
 * "" if there is none.  chain may be NULL.
 */
void	 pairing_read(const STACK_OF(X509) *chain, struct identity *core);

#endif
