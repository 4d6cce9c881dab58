/*
 * Common steps in issuing a certificate.  Like OpenSSL functions, both return
 * 1 on success and 0 on failure.
 */
#ifndef DROVER_TLS_ISSUE_H
#define DROVER_TLS_ISSUE_H

#include <stdint.h>

#include <openssl/types.h>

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
