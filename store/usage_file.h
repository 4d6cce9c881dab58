/*
 * Passes counters to the core in files, so that a full disk loses none of them
 * unnoticed.  A file that does not fit in the spool goes to the runtime
 * directory, or stays in memory.  An empty file of the same name then marks its
 * place in the spool, and becomes a gap in the reports if the content is lost.
 */
#ifndef DROVER_STORE_USAGE_FILE_H
#define DROVER_STORE_USAGE_FILE_H

#include <stdbool.h>

#include "lib/file.h"

#define USAGE_FILE_NAME_BYTES	64
#define USAGE_FILE_RUNNING	"-running.json"

/* The state of one writer.  Zero it before use. */
struct usage_file {
	char	name[USAGE_FILE_NAME_BYTES];	/* of the unwritten file */
	char	spilled[USAGE_FILE_NAME_BYTES];	/* of the last in "recent" */
	bool	marked;
	int	marker;		/* locked while the counters are in memory */
	bool	last;		/* the caller sets this before it exits */
	bool	prefers_recent;	/* try the runtime directory first */
};

/*
 * Write counters to a new file whose name includes "source", without syncing
 * it.  "recent" may be NULL.  Returns 0, or a negative errno if the caller must
 * keep the counters and retry.
 */
int	usage_file_write(struct usage_file *file, const char *spool,
	    const char *recent, const char *source,
	    const struct file_piece *pieces, size_t count);
/*
 * Keep a marker in the spool for as long as this process counts, so that its
 * crash becomes a gap.  Further calls do nothing until usage_file_end_run().
 */
void	usage_file_begin_run(const char *spool);
void	usage_file_end_run(void);
/* Return whether a running process holds this marker, or has removed it. */
bool	usage_file_is_held(const char *path);
/* Copy a file, unless it is a link.  Returns 0 or a negative errno. */
int	usage_file_copy(const char *from, const char *to);

#endif
