#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "lib/str.h"
#include "net/address.h"
#include "tls/base64url.h"
#include "tls/token.h"

#define NAME		"drover"
#define PREFIX		NAME "1."
#define SUM_BYTES	4
#define FINGERPRINT	((IDENTITY_FINGERPRINT_BYTES - 1) / 2)
#define RAW_BYTES	(FINGERPRINT + (1 + TOKEN_ADDRESSES_MAX) *	\
    TOKEN_TEXT_BYTES + SUM_BYTES)

_Static_assert(sizeof(PREFIX) + (RAW_BYTES + 2) / 3 * 4 <= TOKEN_BYTES,
    "TOKEN_BYTES must fit the largest token");

struct raw {
	unsigned char	bytes[RAW_BYTES];
	size_t		length;
};

/* Accept only printable ASCII that needs no escaping in logs or JSON. */
static bool
text_is_valid(const char *text, size_t length)
{
	size_t i;

	for (i = 0; i < length; i++)
		if (text[i] <= ' ' || text[i] > '~' || text[i] == '"' ||
		    text[i] == '\\')
			return false;
	return length > 0 && length < TOKEN_TEXT_BYTES;
}

int
token_address(const char *address, char host[TOKEN_TEXT_BYTES],
    char port[TOKEN_PORT_BYTES])
{
	struct address_host parsed;

	if (!text_is_valid(address, strlen(address)) ||
	    address_host_read(&parsed, address, "") != 0)
		return -EINVAL;
	str_set(host, TOKEN_TEXT_BYTES, parsed.name);
	str_set(port, TOKEN_PORT_BYTES, parsed.port);
	return 0;
}

/* Append a length-prefixed string. */
static bool
put_text(struct raw *raw, const char *text)
{
	size_t length = strlen(text);

	if (!text_is_valid(text, length))
		return false;
	raw->bytes[raw->length++] = (unsigned char)length;
	memcpy(raw->bytes + raw->length, text, length);
	raw->length += length;
	return true;
}

static bool
get_text(const struct raw *raw, size_t *at, char text[TOKEN_TEXT_BYTES])
{
	size_t length = *at < raw->length ? raw->bytes[(*at)++] : 0;

	if (length > raw->length - *at ||
	    !text_is_valid((const char *)raw->bytes + *at, length))
		return false;
	memcpy(text, raw->bytes + *at, length);
	text[length] = '\0';
	*at += length;
	return true;
}

static bool
put_fingerprint(struct raw *raw, const char *hex)
{
	unsigned int byte;
	size_t i;

	if (strlen(hex) != 2 * FINGERPRINT ||
	    strspn(hex, "0123456789abcdef") != 2 * FINGERPRINT)
		return false;
	for (i = 0; i < FINGERPRINT; i++) {
		sscanf(hex + 2 * i, "%2x", &byte);
		raw->bytes[raw->length++] = (unsigned char)byte;
	}
	return true;
}

static int
sum_of(const struct raw *raw, unsigned char sum[EVP_MAX_MD_SIZE])
{
	return EVP_Digest(raw->bytes, raw->length, sum, NULL, EVP_sha256(),
	    NULL) == 1 ? 0 : -ENOMEM;
}

int
token_encode(const struct token *token, char word[TOKEN_BYTES])
{
	char host[TOKEN_TEXT_BYTES], port[TOKEN_PORT_BYTES];
	unsigned char sum[EVP_MAX_MD_SIZE];
	struct raw raw = { .length = 0 };
	size_t i;

	if (token->address_count == 0 ||
	    token->address_count > TOKEN_ADDRESSES_MAX ||
	    !put_fingerprint(&raw, token->fingerprint) ||
	    !put_text(&raw, token->secret))
		return -EINVAL;
	for (i = 0; i < token->address_count; i++)
		if (token_address(token->addresses[i], host, port) != 0 ||
		    !put_text(&raw, token->addresses[i]))
			return -EINVAL;
	if (sum_of(&raw, sum) != 0)
		return -ENOMEM;
	memcpy(raw.bytes + raw.length, sum, SUM_BYTES);
	raw.length += SUM_BYTES;
	str_set(word, TOKEN_BYTES, PREFIX);
	base64url_write(raw.bytes, raw.length, word + strlen(PREFIX));
	return 0;
}

static int
read_raw(const struct raw *raw, struct token *token)
{
	char host[TOKEN_TEXT_BYTES], port[TOKEN_PORT_BYTES];
	size_t at, i = 0;

	for (at = 0; at < FINGERPRINT && at < raw->length; at++)
		str_fmt(token->fingerprint + 2 * at, 3, "%02x",
		    raw->bytes[at]);
	if (!get_text(raw, &at, token->secret))
		return -EBADMSG;
	do {
		if (i == TOKEN_ADDRESSES_MAX ||
		    !get_text(raw, &at, token->addresses[i]) ||
		    token_address(token->addresses[i], host, port) != 0)
			return -EBADMSG;
		token->address_count = ++i;
	} while (at < raw->length);
	return 0;
}

void
token_find(const char *text, char word[TOKEN_BYTES])
{
	const char *at = text, *found = NULL;
	size_t length = 0;

	while ((at = strstr(at, NAME)) != NULL) {
		if (at[strlen(NAME)] >= '0' && at[strlen(NAME)] <= '9')
			found = at;
		at += strlen(NAME);
	}
	for (at = found != NULL ? found : text; *at != '\0' &&
	    length < TOKEN_BYTES - 1; at++)
		if (strchr(" \t\r\n", *at) == NULL)
			word[length++] = *at;
	word[length] = '\0';
}

int
token_decode(const char *word, struct token *token)
{
	unsigned char sum[EVP_MAX_MD_SIZE];
	struct raw raw;
	ssize_t length;

	memset(token, 0, sizeof(*token));
	if (!str_has_prefix(word, PREFIX))
		return str_has_prefix(word, NAME) && strspn(word + strlen(NAME),
		    "0123456789") > 0 ? -ENOTSUP : -EINVAL;
	length = base64url_read(word + strlen(PREFIX),
	    strlen(word + strlen(PREFIX)), raw.bytes, sizeof(raw.bytes));
	if (length < SUM_BYTES)
		return -EBADMSG;
	raw.length = (size_t)length - SUM_BYTES;
	if (sum_of(&raw, sum) != 0)
		return -ENOMEM;
	if (memcmp(sum, raw.bytes + raw.length, SUM_BYTES) != 0)
		return -EBADMSG;
	return read_raw(&raw, token);
}
