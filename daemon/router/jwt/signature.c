#include "router/jwt/keys.h"

#include <openssl/crypto.h>
#include <openssl/ecdsa.h>
#include <openssl/hmac.h>

#define SHA256_BYTES	32
#define HALF_BYTES	32	/* size of r and s; RFC 7518, 3.4 */

static bool
secret_is_good(const struct jwt_key *key, const char *text, size_t length,
    const unsigned char *signature, size_t bytes)
{
	unsigned char own[SHA256_BYTES];

	return bytes == sizeof(own) && HMAC(EVP_sha256(), key->secret,
	    (int)key->secret_bytes, (const unsigned char *)text, length, own,
	    NULL) != NULL &&
	    CRYPTO_memcmp(own, signature, sizeof(own)) == 0;
}

static bool
public_is_good(const struct jwt_key *key, const char *text, size_t length,
    const unsigned char *signature, size_t bytes)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool good = context != NULL && EVP_DigestVerifyInit(context, NULL,
	    EVP_sha256(), NULL, key->public) == 1 &&
	    EVP_DigestVerify(context, signature, bytes,
	    (const unsigned char *)text, length) == 1;

	EVP_MD_CTX_free(context);
	return good;
}

/* Verify an ES256 signature.  OpenSSL needs r and s in DER format. */
static bool
curve_is_good(const struct jwt_key *key, const char *text, size_t length,
    const unsigned char *signature, size_t bytes)
{
	unsigned char *der = NULL;
	ECDSA_SIG *pair;
	BIGNUM *r, *s;
	int der_bytes;
	bool good;

	if (bytes != (size_t)2 * HALF_BYTES)
		return false;
	pair = ECDSA_SIG_new();
	r = BN_bin2bn(signature, HALF_BYTES, NULL);
	s = BN_bin2bn(signature + HALF_BYTES, HALF_BYTES, NULL);
	if (pair == NULL || r == NULL || s == NULL ||
	    ECDSA_SIG_set0(pair, r, s) != 1) {
		BN_free(r);
		BN_free(s);
		ECDSA_SIG_free(pair);
		return false;
	}
	der_bytes = i2d_ECDSA_SIG(pair, &der);
	good = der_bytes > 0 &&
	    public_is_good(key, text, length, der, (size_t)der_bytes);
	OPENSSL_free(der);
	ECDSA_SIG_free(pair);
	return good;
}

bool
signature_is_good(const struct jwt_key *key, const char *text, size_t length,
    const unsigned char *signature, size_t bytes)
{
	switch (key->algorithm) {
	case JWT_HS256:
		return secret_is_good(key, text, length, signature, bytes);
	case JWT_RS256:
		return public_is_good(key, text, length, signature, bytes);
	case JWT_ES256:
		return curve_is_good(key, text, length, signature, bytes);
	}
	return false;
}
