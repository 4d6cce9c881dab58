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
	char				 name[64];	/* device name */
	/* Why the directory could not be read, as an errno, or 0. */
	int				 error;
	enum node_metric		 free;
	enum node_metric		 free_share;
	enum node_metric		 inodes_free;
};

/*
 * Monitor a model store.  NULL or "" selects the one that Ollama's installer
 * creates under root.  If a thread cannot be started, the metrics stay NaN.
 */
void	filesystem_open_store(struct filesystem *filesystem,
	    const char *root, const char *directory);
void	filesystem_open_state(struct filesystem *filesystem,
	    const char *directory);
void	filesystem_close(struct filesystem *filesystem);
void	filesystem_sample(struct filesystem *filesystem,
	    struct collect_round *round);

#endif
