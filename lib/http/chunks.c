#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#include "http/head.h"
#include "http/request.h"
#include "lib/str.h"
#include "lib/util.h"

/*
 * Validate and count a discarded byte.  A client that signs its chunks adds
 * about 80 bytes to each chunk of many KiB.  One that sends mostly extensions
 * is trying to keep the router busy.
 */
static bool
chunk_extra(struct chunks *chunks, char byte)
{
	return ((unsigned char)byte >= 0x20 || byte == '\t') && byte != 0x7f &&
	    ++chunks->extra <= CHUNK_EXTRA_BYTES_MAX;
}

static bool
chunk_size(struct chunks *chunks, char byte)
{
	int digit = hex_digit(byte);

	if (digit >= 0) {
		chunks->left = chunks->left << 4 | (uint64_t)digit;
		return ++chunks->digits <= 8;
	}
	chunks->state = byte == '\r' ? CHUNK_SIZE_END : byte == ';' ?
	    CHUNK_EXTENSION : CHUNK_BLANK;
	return chunks->digits > 0 && (byte == '\r' || byte == ';' ||
	    byte == ' ' || byte == '\t');
}

static void
chunk_begin(struct chunks *chunks)
{
	size_t credit = CHUNK_EXTRA_BYTES_FREE + (size_t)chunks->left;

	chunks->extra -= chunks->extra < credit ? chunks->extra : credit;
	chunks->digits = 0;
	chunks->state = chunks->left > 0 ? CHUNK_BYTES : CHUNK_LAST;
}

/* Parse a trailer name, and reject fields that affect the framing. */
static bool
trailer_name(struct chunks *chunks, char byte)
{
	static const char *const refused[] = { "content-length", "host",
		"transfer-encoding" };
	size_t i;

	if (byte != ':') {
		if (chunks->digits < sizeof(chunks->name) - 1)
			chunks->name[chunks->digits++] = byte;
		return head_is_token(byte) && chunk_extra(chunks, byte);
	}
	chunks->name[chunks->digits] = '\0';
	chunks->state = CHUNK_TRAILER;
	for (i = 0; i < ARRAY_SIZE(refused); i++)
		if (strcasecmp(chunks->name, refused[i]) == 0)
			return false;
	return chunks->digits > 0;
}

/* Consume one byte of chunk framing.  Returns false if it is invalid. */
static bool
chunk_step(struct chunks *chunks, char byte)
{
	switch (chunks->state) {
	case CHUNK_SIZE:
		return chunk_size(chunks, byte);
	case CHUNK_BLANK:
		if (byte == ';')
			chunks->state = CHUNK_EXTENSION;
		return (byte == ';' || byte == ' ' || byte == '\t') &&
		    chunk_extra(chunks, byte);
	case CHUNK_EXTENSION:
		if (byte == '\r')
			chunks->state = CHUNK_SIZE_END;
		return byte == '\r' || chunk_extra(chunks, byte);
	case CHUNK_SIZE_END:
		chunk_begin(chunks);
		return byte == '\n';
	case CHUNK_END:
		chunks->state = CHUNK_END_LF;
		return byte == '\r';
	case CHUNK_END_LF:
		chunks->state = CHUNK_SIZE;
		return byte == '\n';
	case CHUNK_LAST:
		chunks->digits = 0;
		chunks->state = byte == '\r' ? CHUNK_LAST_LF : CHUNK_NAME;
		return byte == '\r' || trailer_name(chunks, byte);
	case CHUNK_NAME:
		return trailer_name(chunks, byte);
	case CHUNK_TRAILER:
		if (byte == '\r')
			chunks->state = CHUNK_TRAILER_LF;
		return byte == '\r' || chunk_extra(chunks, byte);
	case CHUNK_TRAILER_LF:
		chunks->state = CHUNK_LAST;
		return byte == '\n';
	case CHUNK_LAST_LF:
		chunks->state = CHUNKS_DONE;
		return byte == '\n';
	default:
		return false;
	}
}

ssize_t
chunks_read(struct chunks *chunks, const char *bytes, size_t length,
    char *place, size_t *held)
{
	size_t at = 0, count;

	*held = 0;
	while (at < length && chunks->state != CHUNKS_DONE) {
		if (chunks->state != CHUNK_BYTES) {
			if (!chunk_step(chunks, bytes[at++]))
				return -EBADMSG;
			continue;
		}
		count = chunks->left < length - at ? (size_t)chunks->left :
		    length - at;
		memmove(place + *held, bytes + at, count);
		*held += count;
		at += count;
		chunks->left -= count;
		if (chunks->left == 0)
			chunks->state = CHUNK_END;
	}
	return (ssize_t)at;
}
