/*
 * Computes the digests of llama-server GGUF files, whose names do not contain
 * one.  A file is hashed on first use and again after it changes, in the
 * thread pool and one file at a time.  Thread-safe.
 */
#ifndef DROVER_ROUTER_TRANSFER_DIGESTS_H
#define DROVER_ROUTER_TRANSFER_DIGESTS_H

#include <sys/stat.h>

#include <stdbool.h>
#include <stddef.h>

#include <uv.h>

#include "router/transfer/store_path.h"

/* When the table is full, the oldest entry is replaced. */
#define DIGESTS_MAX	64

struct file_digest {
	struct stat	status;
	char		digest[STORE_DIGEST_BYTES];
	int		error;
};

struct digests {
	uv_mutex_t		mutex;
	struct file_digest	known[DIGESTS_MAX];
	size_t			count;		/* total files hashed */
	bool			reads;
};

/*
 * Get the digest of an open file, which the caller still owns.  Returns 0,
 * -EAGAIN while this or another file is being hashed, -EBADMSG if it is not a
 * GGUF file, or a read error.  An error is reported only once.
 */
int	digests_find(struct digests *digests, uv_loop_t *loop, int file,
	    char digest[STORE_DIGEST_BYTES]);

#endif
