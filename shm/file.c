/* Create, lock, rename and release the writer's segment file. */
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/same_file.h"
#include "shm/access.h"
#include "shm/file.h"
#include <drover/segment.h>

#include "shm/layout.h"

static int
acquire_lock(int descriptor)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET,
		.l_len = 1 };

	if (fcntl(descriptor, F_OFD_SETLK, &lock) == 0)
		return 0;
	return errno == EACCES || errno == EAGAIN ? -EBUSY : -errno;
}

/*
 * Test with a read lock, which conflicts only with a write lock.  Readers can
 * take read locks on their descriptors and must not be mistaken for a writer.
 */
int
segment_file_locked(int descriptor)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET,
		.l_len = 1 };

	if (fcntl(descriptor, F_OFD_GETLK, &lock) != 0)
		return -errno;
	return lock.l_type != F_UNLCK;
}

/*
 * Check whether the PID in a temporary file's name is another live process.  A
 * concurrently starting writer may have created its file but not yet locked
 * it.
 */
static bool
is_other_live_process(const char *digits)
{
	pid_t pid = (pid_t)strtol(digits, NULL, 10);

	return pid > 0 && pid != getpid() &&
	    (kill(pid, 0) == 0 || errno == EPERM);
}

/*
 * Remove the temporary files of writers that were killed during startup, since
 * each is as large as a segment.  A locked file is still in use.
 */
static void
remove_leftovers(const char *path)
{
	const char *base = strrchr(path, '/');
	char directory[PATH_MAX];
	struct dirent *entry;
	const char *rest;
	size_t length;
	DIR *stream;
	int file;

	length = base == NULL ? 0 : (size_t)(base - path);
	snprintf(directory, sizeof(directory), "%.*s/",
	    base == NULL ? 1 : (int)length, base == NULL ? "." : path);
	base = base == NULL ? path : base + 1;
	length = strlen(base);
	stream = opendir(directory);
	if (stream == NULL)
		return;
	while ((entry = readdir(stream)) != NULL) {
		rest = entry->d_name + length;
		if (strncmp(entry->d_name, base, length) != 0 ||
		    rest[0] != '.' || rest[1 + strspn(rest + 1,
		    "0123456789")] != '.' || strcmp(strrchr(rest, '.'),
		    ".tmp") != 0 || is_other_live_process(rest + 1))
			continue;
		file = openat(dirfd(stream), entry->d_name,
		    O_RDWR | O_CLOEXEC | O_NOFOLLOW);
		if (file == -1)
			continue;
		if (segment_file_locked(file) == 0)
			unlinkat(dirfd(stream), entry->d_name, 0);
		close(file);
	}
	closedir(stream);
}

/*
 * Allocate all blocks up front.  Otherwise a store into a hole on a full file
 * system would later kill the writer with SIGBUS.
 */
static int
fill_file(struct segment_file *file, mode_t mode)
{
	int error;

	error = acquire_lock(file->descriptor);
	if (error != 0)
		return error;
	if (fchmod(file->descriptor, mode) != 0)
		return -errno;
	error = posix_fallocate(file->descriptor, 0, (off_t)file->bytes);
	if (error != 0)
		return -error;
	file->map = mmap(NULL, file->bytes, PROT_READ | PROT_WRITE, MAP_SHARED,
	    file->descriptor, 0);
	if (file->map == MAP_FAILED) {
		file->map = NULL;
		return -errno;
	}
	/*
	 * A forked child must not write to the segment.  It shares the lock
	 * through the file description until it calls exec (O_CLOEXEC).
	 */
	if (madvise(file->map, file->bytes, MADV_DONTFORK) != 0)
		return -errno;
	return 0;
}

/* Return 0 if no live writer holds path, or else -EBUSY or another error. */
static int
check_no_writer(const char *path)
{
	int file, locked;

	file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (file == -1)
		return errno == ENOENT ? 0 : -errno;
	locked = segment_file_locked(file);
	close(file);
	if (locked < 0)
		return locked;
	return locked ? -EBUSY : 0;
}

int
segment_file_make(struct segment_file *file, const char *path, size_t bytes,
    mode_t mode)
{
	int error, length;

	memset(file, 0, sizeof(*file));
	file->descriptor = -1;
	file->bytes = bytes;
	error = check_no_writer(path);
	if (error != 0)
		return error;
	remove_leftovers(path);
	length = snprintf(file->temporary, sizeof(file->temporary),
	    "%s.%ld.tmp", path, (long)getpid());
	if (length < 0 || (size_t)length >= sizeof(file->temporary)) {
		file->temporary[0] = '\0';
		return -ENAMETOOLONG;
	}
	file->descriptor = open(file->temporary,
	    O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (file->descriptor == -1) {
		/* We did not create the file, so we must not remove it. */
		error = errno == EEXIST ? -EBUSY : -errno;
		file->temporary[0] = '\0';
		return error;
	}
	error = fill_file(file, mode);
	if (error != 0)
		segment_file_release(file);
	return error;
}

/* Check that path still refers to the file that descriptor has open. */
static bool
same_file(int descriptor, const char *path)
{
	struct stat opened, named;

	return fstat(descriptor, &opened) == 0 && lstat(path, &named) == 0 &&
	    is_same_file(&opened, &named);
}

/*
 * Mark the previous segment as superseded, so that its readers reattach.  Only
 * a valid header is modified.  A file too short for a header has no readers.
 */
static void
mark_superseded(int previous)
{
	struct segment_header *header;
	struct stat status;

	if (fstat(previous, &status) != 0 ||
	    status.st_size < (off_t)SEGMENT_PAGE_BYTES)
		return;
	header = mmap(NULL, SEGMENT_PAGE_BYTES, PROT_READ | PROT_WRITE,
	    MAP_SHARED, previous, 0);
	if (header == MAP_FAILED)
		return;
	if (memcmp(header->magic, SEGMENT_MAGIC, sizeof(header->magic)) == 0 &&
	    header->byte_order == SEGMENT_BYTE_ORDER &&
	    segment_leaf_units(header) != 0)
		segment_store_release(&header->state, SEGMENT_SUPERSEDED);
	munmap(header, SEGMENT_PAGE_BYTES);
}

/* ENOENT means that another starting writer removed our file as stale. */
static int
rename_error(int result)
{
	if (result == 0)
		return 0;
	return errno == EEXIST || errno == ENOENT ? -EBUSY : -errno;
}

/*
 * Replace an existing segment file.  If several writers start at once, only
 * one succeeds: it holds the old file's lock during the rename, and any writer
 * that gets the lock later finds that path refers to another file.
 *
 * A reader's read lock can prevent us from locking.  In that case we accept
 * the race rather than let a reader block the writer.
 */
static int
replace_file(struct segment_file *file, const char *path, int previous)
{
	int error;

	error = acquire_lock(previous);
	if (error == -EBUSY && segment_file_locked(previous) == 0)
		error = 0;
	if (error != 0)
		return error;
	if (!same_file(previous, path))
		return -EBUSY;
	mark_superseded(previous);
	return rename_error(rename(file->temporary, path));
}

/* Rename to a path that did not exist, failing if it has appeared since. */
static int
place_first(struct segment_file *file, const char *path)
{
	int result;

	result = renameat2(AT_FDCWD, file->temporary, AT_FDCWD, path,
	    RENAME_NOREPLACE);
	/* Some file systems do not support RENAME_NOREPLACE. */
	if (result != 0 && errno == EINVAL)
		result = rename(file->temporary, path);
	return rename_error(result);
}

int
segment_file_place(struct segment_file *file, const char *path)
{
	int error = 0, previous;

	previous = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (previous != -1) {
		error = replace_file(file, path, previous);
		close(previous);
	} else if (errno == ENOENT) {
		error = place_first(file, path);
	} else {
		error = -errno;
	}
	if (error == 0)
		file->temporary[0] = '\0';
	return error;
}

void
segment_file_release(struct segment_file *file)
{
	if (file->map != NULL)
		munmap(file->map, file->bytes);
	if (file->temporary[0] != '\0')
		unlink(file->temporary);
	if (file->descriptor != -1)
		close(file->descriptor);
	file->map = NULL;
	file->temporary[0] = '\0';
	file->descriptor = -1;
}
