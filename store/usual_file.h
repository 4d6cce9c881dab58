/*
 * The files of baselines (detect/baselines.h), in STATE/usual:
 *
 *	NODE.usual	of this node; on a member also of each other node
 *	NODE.learned	of the recorded history, until the core has taken it
 *
 * They are not synced: one that a power cut has damaged is refused by its sum,
 * and learned again.  Errors are negative errno values.
 */
#ifndef DROVER_STORE_USUAL_FILE_H
#define DROVER_STORE_USUAL_FILE_H

#include <stddef.h>

#define USUAL_FILE_KEPT		"usual"
#define USUAL_FILE_LEARNED	"learned"

/* Makes the directory. */
int	usual_file_begin(const char *state);
int	usual_file_write(const char *state, const char *node,
	    const char *ending, const void *bytes, size_t length);
/* *bytes is for free(). */
int	usual_file_read(const char *state, const char *node, const char *ending,
	    void **bytes, size_t *length);
void	usual_file_remove(const char *state, const char *node,
	    const char *ending);

#endif
