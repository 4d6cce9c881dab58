/*
 * Descriptors of /proc and /sys files that stay open between samples, and the
 * read buffer shared by all sources of a collector.
 */
#ifndef DROVER_COLLECT_SOURCE_H
#define DROVER_COLLECT_SOURCE_H

#include <dirent.h>
#include <stddef.h>

#include "collect/text.h"

/* Longer files are truncated. */
#define SOURCE_BYTES_MAX	(1024 * 1024)

struct source_buffer {
	char	*bytes;
	size_t	 size;
	size_t	 page_size;
};

struct collect_source {
	int	 fd;		/* -1: not open */
	char	*path;
};

/* Allocate the buffer.  Returns 0 or -ENOMEM. */
int	source_buffer_open(struct source_buffer *buffer);
void	source_buffer_close(struct source_buffer *buffer);

/*
 * Open the file with the formatted path.  A missing file is not an error, and
 * source_retry() tries again.  If out of memory, the source stays closed.
 */
void	source_file_open(struct collect_source *source, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* Reopen the file if it is closed.  Returns true if it is now open. */
bool	source_retry(struct collect_source *source);
void	source_file_close(struct collect_source *source);

/*
 * Read the whole file into the buffer.  The text is valid until the next read.
 * On error it is empty, and the file stays closed until source_retry().
 */
struct collect_text source_read(struct collect_source *source,
	    struct source_buffer *buffer);

/* Open, read and close a file. */
struct collect_text source_read_once(struct source_buffer *buffer,
	    const char *format, ...) __attribute__((format(printf, 2, 3)));

struct directory {
	struct dirent	**entries;
	size_t		  count;
};

/* Read a directory, skipping hidden entries.  A missing one reads as empty. */
void	directory_read(struct directory *directory, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
void	directory_free(struct directory *directory);

#endif
