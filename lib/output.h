/*
 * Writing a file that the user names.  The content is collected in a temporary
 * file, so that a failure before output_commit() leaves the target unchanged.
 *
 * A regular file is replaced atomically, also behind a symbolic link, which is
 * kept.  The content is copied into anything that cannot be replaced: a FIFO, a
 * device, or a file in a directory that is not writable.
 *
 * Functions that return int return 0 or a negative errno.
 */
#ifndef DROVER_LIB_OUTPUT_H
#define DROVER_LIB_OUTPUT_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

enum output_flag {
	/* Fail with -EEXIST if the name exists. */
	OUTPUT_NEW = 1,
	/* Fail with -EEXIST if the target exists and is not a regular file. */
	OUTPUT_REGULAR = 2,
	/* Keep the mode of a file that is replaced. */
	OUTPUT_KEEP_MODE = 4,
	/* Write the file to disk before output_commit() returns. */
	OUTPUT_SYNC = 8
};

struct output {
	FILE		*file;		/* the caller writes the content here */
	char		 temporary[PATH_MAX];	/* the name of that file */
	char		 target[PATH_MAX];
	mode_t		 mode;
	unsigned int	 flags;
	bool		 copies;	/* the target cannot be replaced */
};

/*
 * Start writing.  A new file gets the mode, less the umask.  After success, the
 * caller must call output_commit() or output_abort().
 */
int	output_open(struct output *output, const char *path, mode_t mode,
	    unsigned int flags);
/* Give the target its content.  For a FIFO, this waits for a reader. */
int	output_commit(struct output *output);
void	output_abort(struct output *output);

/*
 * Apply the option --overwrite.  Without it, add OUTPUT_NEW to *flags, and if
 * the file exists, print a message and return false.  Writing to standard
 * output, a terminal or one's own FIFO replaces nothing, and is allowed.
 */
bool	output_is_allowed(const char *path, bool overwrite,
	    unsigned int *flags);

/* Write a whole file.  The path "-" stands for standard output. */
int	output_save(const char *path, mode_t mode, unsigned int flags,
	    const void *bytes, size_t length);

#endif
