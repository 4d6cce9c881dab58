/* Incremental decoder for chunked bodies (RFC 9112, 7.1).  Does no I/O. */
#ifndef DROVER_HTTP_CHUNKS_H
#define DROVER_HTTP_CHUNKS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Limit on the bytes in extensions and trailers.  Each chunk earns a credit of
 * its own size plus CHUNK_EXTRA_BYTES_FREE against this limit.
 */
#define CHUNK_EXTRA_BYTES_MAX	((size_t)16 << 10)
#define CHUNK_EXTRA_BYTES_FREE	((size_t)16)

/* Decoder state.  Zero it at the start of each body. */
struct chunks {
	enum {
		CHUNK_SIZE,
		CHUNK_BLANK,		/* space before an extension */
		CHUNK_EXTENSION,
		CHUNK_SIZE_END,
		CHUNK_BYTES,
		CHUNK_END,
		CHUNK_END_LF,
		CHUNK_LAST,
		CHUNK_NAME,		/* name of a trailer field */
		CHUNK_TRAILER,
		CHUNK_TRAILER_LF,
		CHUNK_LAST_LF,
		CHUNKS_DONE
	}		state;
	uint64_t	left;		/* bytes left in this chunk */
	size_t		extra;
	unsigned int	digits;		/* size digits, or length of name */
	char		name[20];
};

/*
 * Decode chunked data into "place", which must be as long as the input and may
 * be the input buffer.  *held receives the decoded length.  Returns the number
 * of input bytes consumed, or -EBADMSG.  Extensions and trailers are discarded.
 */
ssize_t	chunks_read(struct chunks *chunks, const char *bytes, size_t length,
	    char *place, size_t *held);

#endif
