/*
 * Background pulls.  No client would retry them after a router restart, so
 * each is recorded in a file in the state directory.  The router that runs a
 * pull locks its file, and any router resumes the pulls whose files are
 * unlocked.
 */
#ifndef DROVER_ROUTER_TRANSFER_BACKGROUND_PULL_H
#define DROVER_ROUTER_TRANSFER_BACKGROUND_PULL_H

#include <limits.h>
#include <stdbool.h>

struct download;
struct worker;

/* A pull request for a local Ollama. */
struct download_order {
	const char	*id;		/* transfer ID */
	const char	*backend;
	const char	*model;
	const char	*body;		/* for POST /api/pull */
};

/*
 * Store and return the path of the directory for these files and for spools,
 * optionally creating it.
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

#endif
