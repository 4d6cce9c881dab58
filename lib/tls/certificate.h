/*
 * The self-signed P-256 certificate that a node generates if none is
 * configured.  It is stored in DIRECTORY/api.crt and DIRECTORY/api.key.
 * Clients trust it by using a copy of the certificate (droverctl --ca).
 */
#ifndef DROVER_TLS_CERTIFICATE_H
#define DROVER_TLS_CERTIFICATE_H

#include <stdint.h>

#include <openssl/types.h>

#include "tls/tls.h"

#define CERTIFICATE_PATH_BYTES	4096

/*
 * Create both files unless they exist.  The key is readable only by its owner.
 * names is a space-separated list of the node's names and addresses, such as
 * "n1 n1.example.org 192.0.2.7"; localhost is always added.  Returns 0, or a
 * negative errno with a one-line message in detail.
 */
int	certificate_own(const char *directory, const char *names,
	    char certificate[CERTIFICATE_PATH_BYTES],
	    char key[CERTIFICATE_PATH_BYTES], char detail[TLS_DETAIL_BYTES]);

/*
 * Common steps in issuing a certificate.  Like OpenSSL functions, both return
 * 1 on success and 0 on failure.
 */

/*
 * Set the version, a random serial number, the public key, and a validity
 * period from past_s seconds ago until life_s seconds from now.
 */
int	issue_begin(X509 *certificate, EVP_PKEY *key, int64_t past_s,
	    int64_t life_s);
/* Add an extension (NID_...) with a value in x509v3_config(5) syntax. */
int	issue_extend(X509 *certificate, X509 *issuer, int kind,
	    const char *value);

#endif
