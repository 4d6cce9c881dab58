/* JWT signing for tests.  drover itself only verifies tokens. */
#ifndef DROVER_TESTS_JWT_SIGN_H
#define DROVER_TESTS_JWT_SIGN_H

#include <stddef.h>

#define SIGN_SECRET_BYTES	32

/* Sign a JSON object with HS256.  Returns -EMSGSIZE if token is too small. */
int	sign_claims(const unsigned char secret[SIGN_SECRET_BYTES],
	    const char *claims, char *token, size_t size);

#endif
