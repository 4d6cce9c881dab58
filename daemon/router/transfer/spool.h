/*
 * A spool holds the received part of a model that a local Ollama is pulling,
 * so that other nodes need not wait for the complete model.  It is an unnamed
 * file of our own, because Ollama's file does not show which ranges are
 * written, and an Ollama without models does not even reveal its location.
 * The data is not verified here; each receiving Ollama verifies it, as for any
 * source.
 *
 * A node may read a spool only if it registered as a follower before starting
 * its own spool, so nodes never wait for each other in a cycle.
 */
#ifndef DROVER_ROUTER_TRANSFER_SPOOL_H
#define DROVER_ROUTER_TRANSFER_SPOOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>
#include <uv.h>

/*
 * A spool without a follower is abandoned after SPOOL_ALONE_MS, or after
 * SPOOL_EARLY_MS if a quarter of the model has arrived.
 */
#define SPOOL_EARLY_MS	3000
#define SPOOL_ALONE_MS	30000

struct spool;
struct spool_chunk;

/* All spools of a router. */
struct spools {
	uv_mutex_t	 mutex;		/* also protects each spool */
	struct spool	*first;
};

struct spool_options {
	const char	*directory;
	const char	*backend, *model;
	const char	*manifest;
	size_t		 manifest_bytes;
	json_t		*sizes;		/* blob sizes by digest */
	/* Called when the disk has caught up, but never after spool_end(). */
	void		(*drained)(void *context);
	void		*context;
};

/*
 * Create a spool, to be written on the given loop.  The options are copied.
 * Returns NULL on failure, or if the spool and the model would nearly fill the
 * disk.
 */
struct spool *spool_begin(struct spools *spools, uv_loop_t *loop,
	    const struct spool_options *options);
/*
 * Write bytes at an offset.  They must follow the data in *chunk, which is
 * initially NULL.  Returns false if the spool is no longer useful and should
 * be ended.
 */
bool	spool_write(struct spool *spool, struct spool_chunk **chunk,
	    int64_t at, const char *bytes, size_t length);
/* Write out a partial chunk.  This is allowed after spool_end(). */
void	spool_flush(struct spool_chunk **chunk);
/*
 * Check whether the disk is falling behind.  If so, pause until drained() is
 * called.
 */
bool	spool_is_behind(const struct spool *spool);
/* Stop writing.  Readers still get the data that is there. */
void	spool_end(struct spool *spool);

/*
 * Find a spool for reading, from any thread, or return NULL.  Release it with
 * spool_release().
 */
struct spool *spool_find(struct spools *spools, const char *backend,
	    const char *model);
void	spool_release(struct spool *spool, uv_loop_t *loop);
/* Register a node as a follower.  Returns false if there are too many. */
bool	spool_follow(struct spool *spool, const char *node);
bool	spool_is_followed(struct spool *spool, const char *node);
/*
 * Return the number of bytes readable at an offset, or -1 if there will never
 * be any.
 */
int64_t	spool_ready(struct spool *spool, int64_t at);

/* These values never change, so readers and the writer may use them. */
const char *spool_manifest(const struct spool *spool, size_t *length);
uv_file	spool_file(const struct spool *spool);
/* Return a blob's offset in the file, or -1 if it is not part of the model. */
int64_t	spool_blob(const struct spool *spool, const char *digest,
	    int64_t *size);

/*
 * Tracks which byte ranges of a file have been written, in any
 * order.  Does no I/O.
 */

/* Ollama downloads 16 ranges at a time.  Writes in progress add more gaps. */
#define EXTENTS_MAX	512

struct extent {
	int64_t	from, to;
};

/* Zero it before use.  The extents are sorted and never adjacent. */
struct extents {
	struct extent	all[EXTENTS_MAX];
	size_t		count;
};

/* Returns false, and changes nothing, if there would be too many extents. */
bool	extents_add(struct extents *extents, int64_t from, int64_t to);
/* Return the number of contiguous bytes available from an offset. */
int64_t	extents_from(const struct extents *extents, int64_t at);

#endif
