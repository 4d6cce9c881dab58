/*
 * Atomic replacement of small files.  After a crash, a file has either its old
 * or its new content.  All functions return 0 or a negative errno.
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

/*
 * Replace the file at path with the concatenated pieces.  The temporary file
 * is path with the suffix "+new", which cannot collide with a node or backend
 * name.  A symbolic link of that name is not followed.
 */
int	file_replace(const char *path, mode_t mode,
	    const struct file_piece *pieces, size_t count,
	    unsigned int flags);
/* Call file_replace() with no flags. */
int	file_save(const char *path, mode_t mode,
	    const struct file_piece *pieces, size_t count);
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
