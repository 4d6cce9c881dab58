#include <errno.h>
#include <string.h>

/* Avoid EVP, whose overhead is larger than the cost of hashing a row. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "rules/digest.h"

int
digest(const void *data, size_t length, unsigned char result[DIGEST_BYTES])
{
	SHA256_CTX sum;

	return SHA256_Init(&sum) && SHA256_Update(&sum, data, length) &&
	    SHA256_Final(result, &sum) ? 0 : -ENOMEM;
}

void
digest_text(const unsigned char *bytes, size_t count, char *text)
{
	static const char digits[] = "0123456789abcdef";
	size_t i;

	for (i = 0; i < count; i++) {
		text[2 * i] = digits[bytes[i] >> 4];
		text[2 * i + 1] = digits[bytes[i] & 15];
	}
	text[2 * count] = '\0';
}

bool
digest_text_is_valid(const char *text)
{
	return strspn(text, "0123456789abcdef") == DIGEST_TEXT - 1 &&
	    text[DIGEST_TEXT - 1] == '\0';
}
