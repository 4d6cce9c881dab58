/*
 * Management of the segment file for the writer.  The file is created under a
 * temporary name, locked, and then renamed over any previous segment.
 *
 * The writer is the process that holds an open file description (OFD) write
 * lock on byte 0.  Such a lock is released however the process exits, is kept
 * while the process is stopped, and is independent of PIDs and namespaces.
 */
#ifndef DROVER_SHM_FILE_H
#define DROVER_SHM_FILE_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

struct segment_file {
	void	*map;
	size_t	 bytes;
	int	 descriptor;
	char	 temporary[PATH_MAX];	/* empty after the rename */
};

/*
 * Create a zero-filled, fully allocated temporary file, then lock and map it.
 * Returns 0, -EBUSY if a live writer holds path, or another negative errno.
 */
int	segment_file_make(struct segment_file *file, const char *path,
	    size_t bytes, mode_t mode);
/* Rename the file to path, and mark the previous segment as superseded. */
int	segment_file_place(struct segment_file *file, const char *path);
/* Unmap and unlock the file.  Remove it if it has not been renamed yet. */
void	segment_file_release(struct segment_file *file);

/*
 * Return 1 if a writer holds the file, 0 if not, or a negative errno.  The
 * descriptor may be read-only.
 */
int	segment_file_locked(int descriptor);

#endif
