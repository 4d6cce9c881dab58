/*
 * Fuzz the join token decoder, with the raw input and with the input wrapped
 * in a valid checksum.  An accepted token must encode to the same text.
 */
#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "tests/fuzz/fuzz.h"
#include "tls/token.h"

static void
check(const char *word)
{
	struct token token;
	char again[TOKEN_BYTES];

	if (token_decode(word, &token) == 0 &&
	    (token_encode(&token, again) != 0 || strcmp(again, word) != 0))
		abort();
}

/* Encode the bytes as a token with a valid checksum. */
static char *
seal(const uint8_t *data, size_t size)
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789-_";
	unsigned char sum[SHA256_DIGEST_LENGTH];
	char *word = malloc(2 * size + 32), *end;
	unsigned int byte, bits = 0, count = 0;
	size_t i;

	if (word == NULL || SHA256(data, size, sum) == NULL)
		abort();
	end = stpcpy(word, "drover1.");
	for (i = 0; i < size + 4; i++) {
		byte = i < size ? data[i] : sum[i - size];
		bits = bits << 8 | byte;
		for (count += 8; count >= 6; count -= 6)
			*end++ = digits[bits >> (count - 6) & 63];
	}
	if (count > 0)
		*end++ = digits[bits << (6 - count) & 63];
	*end = '\0';
	return word;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *word = malloc(size + 1);

	if (word == NULL)
		abort();
	if (size > 0)
		memcpy(word, data, size);
	word[size] = '\0';
	check(word);
	free(word);
	word = seal(data, size);
	check(word);
	free(word);
	return 0;
}
