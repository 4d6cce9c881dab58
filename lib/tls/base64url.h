/*
 * Unpadded base64url encoding (RFC 4648, section 5).  The decoder accepts only
 * the canonical encoding.
 */
#ifndef DROVER_TLS_BASE64URL_H
#define DROVER_TLS_BASE64URL_H

#include <stddef.h>
#include <sys/types.h>

/* Size of the encoding of that many bytes, including the NUL. */
#define BASE64URL_TEXT(bytes)	(((bytes) * 4 + 2) / 3 + 1)

/* Encode into text, which must hold BASE64URL_TEXT(count) bytes. */
void	base64url_write(const unsigned char *bytes, size_t count, char *text);
/*
 * Decode text.  Returns the number of bytes stored, or -EINVAL if the text is
 * invalid or the result does not fit.
 */
ssize_t	base64url_read(const char *text, size_t length, unsigned char *bytes,
	    size_t capacity);

#endif
