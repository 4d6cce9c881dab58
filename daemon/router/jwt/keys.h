/* Internal definitions for key sets and signature verification. */
#ifndef DROVER_JWT_KEYS_H
#define DROVER_JWT_KEYS_H

#include <stdbool.h>
#include <stddef.h>

#include <openssl/evp.h>

#include "router/jwt/jwt.h"

enum jwt_algorithm { JWT_HS256, JWT_RS256, JWT_ES256 };

struct jwt_key {
	enum jwt_algorithm	 algorithm;
	char			 id[JWT_TEXT_BYTES];	/* "kid", or empty */
	EVP_PKEY		*public;	/* NULL for HS256 */
	unsigned char		*secret;	/* HS256 only */
	size_t			 secret_bytes;
};

struct jwt_keys {
	struct jwt_key	list[JWT_KEYS_MAX];
	size_t		count;
};

/* Look up an algorithm such as "HS256".  Returns -1 if it is unknown. */
int	algorithm_find(const char *name);

/* Verify the signature of text with the given key. */
bool	signature_is_good(const struct jwt_key *key, const char *text,
	    size_t length, const unsigned char *signature, size_t bytes);

#endif
