/*
 * Free space and inodes of the file system that holds a directory.  statvfs(2)
 * can hang on a dead network file system, so it is called in the background.
 * A stale result is reported as unknown.
 */
#ifndef DROVER_COLLECT_FILESYSTEM_H
#define DROVER_COLLECT_FILESYSTEM_H

#include "collect/background.h"
#include "collect/round.h"

struct filesystem {
	struct background		*background;
	struct filesystem_context	*context;
	const char			*name;	/* e.g. "filesystem/models" */
	enum node_metric		 free;
	enum node_metric		 free_share;
	enum node_metric		 inodes_free;
};

/*
 * Monitor the model store.  If directory is NULL or "", try OLLAMA_MODELS,
 * ~/.ollama/models and /usr/share/ollama/.ollama/models under root.  If memory
 * or a thread cannot be allocated, the metrics stay NaN.
 */
void	filesystem_open_store(struct filesystem *filesystem,
	    const char *root, const char *directory);
/* Open the model store, which may block.  Returns an fd or -errno. */
int	filesystem_open_models(const char *directory);
void	filesystem_open_state(struct filesystem *filesystem,
	    const char *directory);
void	filesystem_close(struct filesystem *filesystem);
void	filesystem_sample(struct filesystem *filesystem,
	    struct collect_round *round);

#endif
