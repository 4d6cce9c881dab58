/*
 * Reads the text files that users give to drover.  They must be UTF-8 without
 * NUL bytes, and may start with a byte order mark.
 */
#ifndef DROVER_LIB_TEXT_FILE_H
#define DROVER_LIB_TEXT_FILE_H

#include <stddef.h>

struct text_file {
	char		*text;	/* NUL-terminated, and without the mark */
	size_t		 length;
	unsigned int	 line;	/* after -EILSEQ, the first invalid line */
};

/*
 * Read a file or pipe to its end.  Returns 0, or a negative errno with "text"
 * NULL: -EILSEQ for another encoding, or -EFBIG beyond "limit" bytes, which
 * may be SIZE_MAX.  Release the text with free() or text_file_free().
 */
int	text_file_read(struct text_file *file, int fd, size_t limit);
/* Open the protected_path() with additional flags for open(), and read it. */
int	text_file_load(struct text_file *file, const char *path, int flags,
	    size_t limit);
/* Erase and free the text.  No copy remains of a file of up to 64 KiB. */
void	text_file_free(struct text_file *file);
/* Describe a negative errno.  For -EILSEQ, name the encoding to use. */
const char *text_file_strerror(int error);

#endif
