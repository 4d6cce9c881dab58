/*
 * Verifies an Ollama blob, incrementally if desired, against the digest in its
 * name.  Reads bypass the page cache if possible, in order to check the data
 * on disk and to leave the cache undisturbed.  All functions block.
 */
#ifndef DROVER_BACKEND_BLOB_CHECK_H
#define DROVER_BACKEND_BLOB_CHECK_H

#include <stdint.h>

enum blob_verdict {
	BLOB_UNFINISHED,
	BLOB_SOUND,
	BLOB_DAMAGED,		/* corrupt, missing or unreadable media */
	BLOB_UNKNOWN		/* permission denied or out of memory */
};

struct blob_check;

/* Start checking a blob in the directory "blobs".  Returns NULL on ENOMEM. */
struct blob_check *blob_check_begin(int blobs, const char *name);
/* Read about *budget more bytes, and subtract the amount read from *budget. */
enum blob_verdict blob_check_read(struct blob_check *check, int64_t *budget);
void	blob_check_end(struct blob_check *check);
/* Check a whole blob in one call. */
enum blob_verdict blob_check_whole(int blobs, const char *name);

#endif
