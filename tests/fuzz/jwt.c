/*
 * Fuzz the JWT code.  The input is used as a key set, as a token, and as the
 * claims of a correctly signed token.  No expired token may be accepted.
 */
#include <stdlib.h>
#include <string.h>

#include "router/jwt/jwt.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/jwt/sign.h"

static const struct jwt_wanted wanted = { .issuer = "",
	.audience = "drover", .now_s = 1800000000, .leeway_s = 30 };

static void
check(const struct jwt_keys *keys, const char *token, size_t length)
{
	struct jwt_claims claims;

	if (jwt_check(keys, token, length, &wanted, &claims) == 0 &&
	    claims.expires_s + wanted.leeway_s <= wanted.now_s)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const unsigned char secret[SIGN_SECRET_BYTES];
	static const char set[] = "{\"keys\":[{\"kty\":\"oct\",\"k\":"
	    "\"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\"}]}";
	char detail[JWT_DETAIL_BYTES], token[JWT_BYTES_MAX];
	struct jwt_keys *keys, *read;
	char *text = malloc(size + 1);

	if (text == NULL ||
	    jwt_keys_read(set, sizeof(set) - 1, &keys, detail) != 0)
		abort();
	if (size > 0)
		memcpy(text, data, size);
	text[size] = '\0';
	if (jwt_keys_read(text, size, &read, detail) == 0)
		jwt_keys_free(read);
	check(keys, text, size);
	if (sign_claims(secret, text, token, sizeof(token)) == 0)
		check(keys, token, strlen(token));
	jwt_keys_free(keys);
	free(text);
	return 0;
}
