/* Hides a secret in text that another program has written. */
#ifndef DROVER_LIB_SECRET_H
#define DROVER_LIB_SECRET_H

#include <string.h>

#include "lib/util.h"

/* A shorter secret is a placeholder, and would match ordinary words. */
#define SECRET_BYTES_MIN	6
#define SECRET_PIECE_BYTES	12

/*
 * Overwrite the secret with asterisks.  Pieces of SECRET_PIECE_BYTES or more
 * are overwritten too, because the text may have been truncated.
 */
static inline void
secret_mask(char *text, size_t length, const char *secret)
{
	size_t size = strlen(secret), piece = MIN(size, SECRET_PIECE_BYTES);
	size_t until = 0;

	if (size < SECRET_BYTES_MIN)
		return;
	for (size_t i = 0; i < length; i++) {
		if (i + piece <= length &&
		    memmem(secret, size, text + i, piece) != NULL)
			until = i + piece;
		if (i < until)
			text[i] = '*';
	}
}

#endif
