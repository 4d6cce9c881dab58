/*
 * Helpers for golden trees, which are copies of a machine's /proc and /sys.
 * trees/NAME/first holds one snapshot, and trees/NAME/second the files that
 * had changed by the next one.  Tests work on a temporary copy.
 */
#ifndef DROVER_TESTS_COLLECT_TREE_H
#define DROVER_TESTS_COLLECT_TREE_H

#include <stddef.h>

#include "collect/host.h"

struct tree {
	const char	*name;
	char		 root[64];
};

/* Copy the first snapshot to a temporary directory.  Returns 0 or -1. */
int	tree_open(struct tree *tree, const char *name);
void	tree_close(struct tree *tree);
/* Update the copy to the second snapshot. */
int	tree_advance(const struct tree *tree);

/* Overwrite a file in place, or create it. */
void	tree_write(const struct tree *tree, const char *path,
	    const char *bytes, size_t length);
void	tree_remove(const struct tree *tree, const char *path);

/*
 * Sample until the background readings have arrived, advance to the second
 * snapshot, and sample again.  *before_ns is set to the CLOCK_BOOTTIME of the
 * second to last sample.
 */
void	sample_twice(struct host_collector *collector,
	    const struct tree *tree, struct sample *sample,
	    int64_t *before_ns);
/* Sleep until ns nanoseconds after the sample was taken. */
void	wait_since(const struct sample *sample, int64_t ns);
const struct sample_device *find_device(const struct sample *sample,
	    const char *name);

extern const char *const node_metric_names[NODE_METRICS];
extern const char *const device_metric_names[DEVICE_METRICS];
extern const char *const tree_names[];	/* NULL-terminated */

#endif
