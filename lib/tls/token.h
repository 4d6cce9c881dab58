/*
 * Invitation tokens.  A token is a single word that an operator copies to the
 * joining node.  It holds the cluster's addresses, the fingerprint that
 * authenticates the cluster, and the secret that authenticates the node.  Its
 * format is "drover1." followed by the base64url encoding of:
 *
 *	32 bytes	the CA's fingerprint
 *	strings		the secret and then the addresses, each
 *			preceded by a length byte
 *	4 bytes		the start of the SHA-256 of the above
 *
 * This module does no I/O.
 */
#ifndef DROVER_TLS_TOKEN_H
#define DROVER_TLS_TOKEN_H

#include <stddef.h>

#include "tls/identity.h"

#define TOKEN_TEXT_BYTES	128	/* for a secret or an address */
#define TOKEN_ADDRESSES_MAX	8
#define TOKEN_BYTES		1600	/* encoded token, including NUL */
#define TOKEN_PORT_BYTES	6

struct token {
	char	fingerprint[IDENTITY_FINGERPRINT_BYTES];
	char	secret[TOKEN_TEXT_BYTES];	/* "ID-SECRET" */
	/* At least one address, as HOST:PORT or [ADDRESS]:PORT. */
	char	addresses[TOKEN_ADDRESSES_MAX][TOKEN_TEXT_BYTES];
	size_t	address_count;
};

/* Encode a token.  Returns -EINVAL if a field is invalid. */
int	token_encode(const struct token *token, char word[TOKEN_BYTES]);
/*
 * Extract a token from pasted text, dropping white space and any command
 * before it.  If there is no token prefix, the whole text is used.  The result
 * is truncated to fit.
 */
void	token_find(const char *text, char word[TOKEN_BYTES]);
/*
 * Decode a token.  Returns -EINVAL if word is not a token, -ENOTSUP for
 * another token version, or -EBADMSG if it is truncated or corrupt.
 */
int	token_decode(const char *word, struct token *token);

/* Split an address into host (without brackets) and port, or return -EINVAL. */
int	token_address(const char *address, char host[TOKEN_TEXT_BYTES],
	    char port[TOKEN_PORT_BYTES]);

#endif
