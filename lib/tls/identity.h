/*
 * A node's identity in its cluster, as encoded in its certificate:
 *
 *	subject			CN = NODE, serialNumber = NUMBER
 *	subjectAltName		URI:drover://CLUSTER/NODE
 *
 * NUMBER distinguishes nodes that have used the same name at different times.
 * The certificate of a node's router has this form:
 *
 *	subject			CN = NODE, serialNumber = NUMBER, O = CLUSTER
 *	subjectAltName		URI:drover://_router/NODE
 *
 * Versions before 0.11.0 read that as a node of another cluster.  Their cluster
 * port therefore refuses it, while their routers accept it by its pinned key.
 */
#ifndef DROVER_TLS_IDENTITY_H
#define DROVER_TLS_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include <openssl/types.h>

#define IDENTITY_NAME_BYTES		65
#define IDENTITY_FINGERPRINT_BYTES	65

struct identity {
	char		cluster[IDENTITY_NAME_BYTES];
	char		node[IDENTITY_NAME_BYTES];
	/* Index of the log entry that added the node; never 0. */
	uint64_t	number;
	/* Hex SHA-256 of the public key.  Ignored by identity_write(). */
	char		key[IDENTITY_FINGERPRINT_BYTES];
	/* For a core, the hash of its router's key or ""; see tls/pairing.h. */
	char		router_key[IDENTITY_FINGERPRINT_BYTES];
	bool		is_router;
};

/*
 * Validate a cluster or node name: 1 to 64 letters, digits, ".", "_" or "-",
 * not starting with "." or "-".
 */
bool	identity_name_is_valid(const char *name);
bool	identity_is_valid(const struct identity *identity);
/* Compare the cluster, the node and its number. */
bool	identity_is_same_node(const struct identity *one,
	    const struct identity *other);
/* Check whether a core has the pinned key, or the successor of that key. */
bool	identity_has_key(const struct identity *core, const char *pinned);

/*
 * Extract the identity from a certificate, without verifying the signature.
 * Returns -EINVAL unless there is exactly one identity in the above form.
 */
int	identity_read(const X509 *certificate, struct identity *identity);
/* Store an identity in a certificate.  Returns 0, -EINVAL or -ENOMEM. */
int	identity_write(X509 *certificate, const struct identity *identity);

/* Read or write the cluster name, which is the CN of the CA's subject. */
int	identity_read_cluster(const X509 *authority,
	    char cluster[IDENTITY_NAME_BYTES]);
int	identity_write_cluster(X509 *authority, const char *cluster);
/* Check that the certificate names a node in the CA's cluster. */
bool	identity_is_of(const X509 *certificate, const X509 *authority);

/* Compute the hex SHA-256 of the public key of a certificate or request. */
void	identity_key(X509_PUBKEY *key, char hash[IDENTITY_FINGERPRINT_BYTES]);
/* Compute the hex SHA-256 of a certificate's DER encoding. */
void	identity_fingerprint(const X509 *certificate,
	    char fingerprint[IDENTITY_FINGERPRINT_BYTES]);

#endif
