/*
 * Reading and writing whole files, and atomic replacement of small ones.
 * Functions return a negative errno on failure.  Those of type int return 0 on
 * success.
 */
#ifndef DROVER_LIB_FILE_H
#define DROVER_LIB_FILE_H

#include <stddef.h>
#include <sys/types.h>

struct file_piece {
	const void	*bytes;
	size_t		 length;
};

enum file_flag {
	/*
	 * Skip fsync().  The update is atomic, but a power loss can corrupt it.
	 */
	FILE_UNSYNCED = 1,
	/*
	 * Apply the mode regardless of the umask, so that other users can read
	 * the file.
	 */
	FILE_SHARED = 2
};

/* Read until the buffer is full or the file ends, and return the length. */
ssize_t	file_read_all(int file, void *bytes, size_t size);
int	file_write_all(int file, const void *bytes, size_t length);
/* Copy the rest of one open file to another. */
int	file_copy(int from, int to);
/*
 * Read the start of a small file, such as one in /proc, with a single read(),
 * and return the length.  The text is NUL-terminated, and empty on failure.
 * flags are additional flags for open().
 */
ssize_t	file_read_text(const char *path, int flags, char *text, size_t size);
/* Like file_read_text(), but keep only the first line, without its newline. */
int	file_read_line(const char *path, char *line, size_t size);
/*
 * Read a regular file into memory, and return the length or -EFBIG.  The
 * caller frees *bytes, even on failure.
 */
ssize_t	file_load(int file, size_t limit, void **bytes);

/*
 * Replace the file at path with the concatenated pieces.  After a crash, it has
 * either its old or its new content.  The temporary file is path with the
 * suffix "+new", which cannot collide with a node or backend name.  A symbolic
 * link of that name is not followed.
 */
int	file_replace(const char *path, mode_t mode,
	    const struct file_piece *pieces, size_t count,
	    unsigned int flags);
/* Call file_replace() with no flags. */
int	file_save(const char *path, mode_t mode,
	    const struct file_piece *pieces, size_t count);
/* Write a file or directory to disk. */
int	file_sync(const char *path);
/* Make the directory entry of path durable by syncing its directory. */
int	file_sync_name(const char *path);
/*
 * Find the first unused name of the form PATH.ENDING.N and store it in
 * "aside", which must hold PATH_MAX bytes.  Returns -EEXIST if 1000 such files
 * exist.
 */
int	file_aside_name(const char *path, const char *ending, char *aside);
/* Rename a file to its file_aside_name(), keeping earlier copies. */
int	file_set_aside(const char *path, const char *ending, char *aside);
/*
 * Like file_set_aside(), but for an SQLite database.  Its WAL and
 * shared-memory files are renamed too, because the WAL is part of the data.
 */
int	file_set_aside_database(const char *path, const char *ending,
	    char *aside);

#endif
