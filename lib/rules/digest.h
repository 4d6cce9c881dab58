/* Compute and format SHA-256 digests. */
#ifndef DROVER_RULES_DIGEST_H
#define DROVER_RULES_DIGEST_H

#include <stdbool.h>
#include <stddef.h>

#define DIGEST_BYTES	32
#define DIGEST_TEXT	(2 * DIGEST_BYTES + 1)	/* hex digits and NUL */

/* Compute the digest.  Returns 0 or -ENOMEM. */
int	digest(const void *data, size_t length,
	    unsigned char result[DIGEST_BYTES]);
/* Format count bytes in hexadecimal.  text must hold 2 * count + 1 bytes. */
void	digest_text(const unsigned char *bytes, size_t count, char *text);
/* Return whether text is a complete digest in lowercase hexadecimal. */
bool	digest_text_is_valid(const char *text);

#endif
