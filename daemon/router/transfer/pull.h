/*
 * Pulls a model to a local Ollama.  Other nodes that have the model are tried
 * first: its files are uploaded to Ollama, which then pulls the manifest and
 * any missing files under a temporary name from a loopback registry
 * (sources.h).  If no node has the model, or the transfer of a public model
 * fails, Ollama runs the original pull from the internet.
 */
#ifndef DROVER_ROUTER_TRANSFER_PULL_H
#define DROVER_ROUTER_TRANSFER_PULL_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/upstream/subrequest.h"

struct model_fetch;

/*
 * Like subrequest_start(), for POST /api/pull of a model.  The progress of all
 * steps is reported as a single pull.
 */
struct model_fetch *pull_start(struct worker *worker,
	    const struct subrequest_options *query, const char *model,
	    uint64_t timeout_ms, const struct subrequest_events *events);
void	pull_stop(struct model_fetch *fetch);

/*
 * progress.c: parses and sums the JSON progress lines that Ollama sends while
 * it pulls or creates a model.  Does no I/O.
 */

#define PROGRESS_LAYERS_MAX	64
/* An error can contain a whole page from a registry. */
#define PROGRESS_LINE_BYTES_MAX	((size_t)64 << 10)
#define PROGRESS_MESSAGE_BYTES	96

/* Zero it before use. */
struct progress {
	struct progress_layer {
		uint64_t	digest;		/* hash of the digest */
		double		size, done;	/* bytes */
	}		 layers[PROGRESS_LAYERS_MAX];
	size_t		 layer_count;
	/* Includes the newline. */
	char		 line[PROGRESS_LINE_BYTES_MAX];
	size_t		 line_bytes;
	bool		 complete;	/* the line has been returned */
	bool		 too_long;
	char		 message[PROGRESS_MESSAGE_BYTES];
	bool		 success;	/* Ollama reported success */
	bool		 failed; /* Ollama reported an error */
	char		 error[PROGRESS_LINE_BYTES_MAX];
	/* The backend's key, which is masked in a line with an error. */
	char		 key[KEY_FILE_BYTES];
};

/*
 * Consume input up to the end of a line.  Returns true if a line is complete;
 * it stays in progress->line until the next call.  Call this until it returns
 * false.
 */
bool	progress_line(struct progress *progress, const char **bytes,
	    size_t *length);
/*
 * At the end of input, complete a last line that has no newline.  Returns as
 * above.
 */
bool	progress_finish(struct progress *progress);
/* Sum the sizes of all layers so far.  Returns false if there are none. */
bool	progress_bytes(const struct progress *progress, double *size,
	    double *done);

/*
 * background_pull.c: background pulls.  No client would retry them after a
 * router restart, so each is recorded in a file in the state directory.  The
 * router that runs a pull locks its file, and any router resumes the pulls
 * whose files are unlocked.
 */

struct download;

/* A pull request for a local Ollama. */
struct download_order {
	const char	*id;		/* transfer ID */
	const char	*backend;
	const char	*model;
	const char	*body;		/* for POST /api/pull */
};

/*
 * Store and return the path of the directory for these files and for spools.
 * If "create" is set, create it, and return NULL while its disk is stalled.
 */
const char *downloads_directory(const struct worker *worker, bool create,
	    char path[PATH_MAX]);
/*
 * Record a pull.  Returns NULL on failure; the pull then ends with this
 * router.
 */
struct download *download_begin(struct worker *worker,
	    const struct download_order *order);
/*
 * Release a record, which may be NULL.  Unless the pull has finished, a router
 * resumes it later.
 */
void	download_end(struct download *download, bool finished);

/* Run a recorded pull and release its record.  The order is not retained. */
typedef void download_resume(struct worker *worker, struct download *download,
	    const struct download_order *order);

/* Periodically resume unowned pulls.  Only the first worker does so. */
void	downloads_sweep(struct worker *worker, download_resume *resume);
/* Check whether this worker's last scan found any recorded pulls. */
bool	downloads_are_pending(const struct worker *worker);

/*
 * catalog_wait.c: waits until the local core has seen a model appear on, or
 * disappear from, a set of backends.  A client that gets its response after
 * this wait can use the model at once, because the scheduler knows it.
 */

/*
 * Call done() once, from the loop, when the model is present on all targets (or
 * absent, as requested) or when the timeout expires.  Returns NULL if out of
 * memory.
 */
struct catalog_wait *catalog_wait_start(struct worker *worker,
	    const char *model, bool present,
	    const struct backend_ref *targets, size_t count,
	    void (*done)(void *context), void *context);
/* Cancel the wait, without calling done(). */
void	catalog_wait_stop(struct catalog_wait *catalog_wait);

#endif
