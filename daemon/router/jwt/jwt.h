/*
 * Verify JSON Web Tokens (RFC 7519) against a JSON Web Key Set (RFC 7517).
 * The supported algorithms are HS256, ES256, and RS256 with at least 2048
 * bits.
 *
 * The token does not get to choose the algorithm (RFC 8725, 3.1).  Each key's
 * type determines its algorithm, and a token that names a different one is
 * rejected.  A public RSA key can therefore never be used as an HMAC secret,
 * and "none" is never accepted.
 *
 * A key set is immutable, so any thread may use it.
 */
#ifndef DROVER_JWT_JWT_H
#define DROVER_JWT_JWT_H

#include <stddef.h>
#include <stdint.h>

#define JWT_BYTES_MAX		24576	/* allows for hundreds of groups */
#define JWT_TEXT_BYTES		256	/* maximum size of a claim */
#define JWT_DETAIL_BYTES	160
#define JWT_KEYS_MAX		64
#define JWT_SECRET_BYTES	32	/* HS256 minimum; RFC 7518, 3.2 */

struct jwt_keys;

/*
 * Parse a key set of the form {"keys": [...]}, skipping keys that are not for
 * signatures or use an unsupported algorithm.  Returns 0, or a negative errno
 * with a one-line message in detail.  -EINVAL means that the text is invalid
 * or has no usable key.
 */
int	jwt_keys_read(const char *text, size_t length,
	    struct jwt_keys **keys, char detail[JWT_DETAIL_BYTES]);
/* Like jwt_keys_read(), but read the key set from a file. */
int	jwt_keys_load(const char *path, struct jwt_keys **keys,
	    char detail[JWT_DETAIL_BYTES]);
void	jwt_keys_free(struct jwt_keys *keys);

/*
 * The requirements on a token's claims.  now_s is the current UNIX time, and
 * leeway_s is the tolerated clock skew.
 */
struct jwt_wanted {
	const char	*issuer;	/* empty to accept any */
	const char	*audience;
	int64_t		 now_s;
	int64_t		 leeway_s;
};

struct jwt_claims {
	char	subject[JWT_TEXT_BYTES];	/* empty if absent */
	char	id[JWT_TEXT_BYTES];		/* empty if absent */
	int64_t	expires_s;
};

/*
 * Verify a token.  On success, returns 0 and fills in *claims.  Otherwise
 * *claims is zeroed and the result is one of:
 *
 *	-EINVAL		the token is malformed
 *	-EKEYREJECTED	no key in the set signed it
 *	-EKEYEXPIRED	it is correctly signed but has expired
 *	-EACCES		it is not valid yet, or has the wrong audience
 *			or issuer
 */
int	jwt_check(const struct jwt_keys *keys, const char *token,
	    size_t length, const struct jwt_wanted *wanted,
	    struct jwt_claims *claims);

#endif
