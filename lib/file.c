#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"

/* Maximum number of files that can be set aside under one name. */
#define ASIDE_MAX	1000

int
file_sync(const char *path)
{
	int file = open(path, O_RDONLY | O_CLOEXEC), error;

	if (file == -1)
		return -errno;
	error = fsync(file) == 0 ? 0 : -errno;
	close(file);
	return error;
}

int
file_sync_name(const char *path)
{
	char name[PATH_MAX];

	if (str_copy(name, sizeof(name), path) != 0)
		return -ENAMETOOLONG;
	return file_sync(dirname(name));
}

ssize_t
file_read_all(int file, void *bytes, size_t size)
{
	size_t length = 0;
	ssize_t got = 1;

	while (length < size && got != 0) {
		got = read(file, (char *)bytes + length, size - length);
		if (got > 0)
			length += (size_t)got;
		else if (got == -1 && errno != EINTR)
			return -errno;
	}
	return (ssize_t)length;
}

int
file_write_all(int file, const void *bytes, size_t length)
{
	size_t done = 0;
	ssize_t written;

	while (done < length) {
		written = write(file, (const char *)bytes + done,
		    length - done);
		if (written > 0)
			done += (size_t)written;
		else if (written == 0 || errno != EINTR)
			return written == 0 ? -ENOSPC : -errno;
	}
	return 0;
}

int
file_copy(int from, int to)
{
	char bytes[16384];
	ssize_t length = 0;
	int error = 0;

	while (error == 0 && (length = read(from, bytes, sizeof(bytes))) > 0)
		error = file_write_all(to, bytes, (size_t)length);
	return length < 0 ? -errno : error;
}

ssize_t
file_read_text(const char *path, int flags, char *text, size_t size)
{
	int file = open(path, O_RDONLY | O_CLOEXEC | flags);
	ssize_t length = file == -1 ? -1 : read(file, text, size - 1);

	text[length > 0 ? length : 0] = '\0';
	if (length == -1)
		length = -errno;
	if (file != -1)
		close(file);
	return length;
}

int
file_read_line(const char *path, char *line, size_t size)
{
	ssize_t length = file_read_text(path, 0, line, size);

	line[strcspn(line, "\n")] = '\0';
	return length < 0 ? (int)length : 0;
}

ssize_t
file_load(int file, size_t limit, void **bytes)
{
	struct stat status;

	*bytes = NULL;
	if (fstat(file, &status) != 0)
		return -errno;
	if ((size_t)status.st_size > limit)
		return -EFBIG;
	if ((*bytes = malloc((size_t)status.st_size + 1)) == NULL)
		return -ENOMEM;
	return file_read_all(file, *bytes, (size_t)status.st_size);
}

int
file_replace(const char *path, mode_t mode,
    const struct file_piece *pieces, size_t count, unsigned int flags)
{
	bool syncs = (flags & FILE_UNSYNCED) == 0;
	char new[PATH_MAX];
	int file, error;
	size_t i;

	if (str_build(new, sizeof(new), "%s+new", path) != 0)
		return -ENAMETOOLONG;
	if (unlink(new) != 0 && errno != ENOENT)
		return -errno;
	file = open(new, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (file == -1)
		return -errno;
	error = (flags & FILE_SHARED) != 0 && fchmod(file, mode) != 0 ?
	    -errno : 0;
	for (i = 0; error == 0 && i < count; i++)
		error = file_write_all(file, pieces[i].bytes, pieces[i].length);
	if (error == 0 && syncs && fsync(file) != 0)
		error = -errno;
	if (close(file) != 0 && error == 0)
		error = -errno;
	if (error == 0 && rename(new, path) != 0)
		error = -errno;
	if (error != 0)
		(void)unlink(new);
	return error == 0 && syncs ? file_sync_name(path) : error;
}

int
file_save(const char *path, mode_t mode,
    const struct file_piece *pieces, size_t count)
{
	return file_replace(path, mode, pieces, count, 0);
}

int
file_aside_name(const char *path, const char *ending, char *aside)
{
	int i;

	for (i = 1; i <= ASIDE_MAX; i++) {
		if (str_build(aside, PATH_MAX, "%s.%s.%d", path, ending,
		    i) != 0)
			return -ENAMETOOLONG;
		if (access(aside, F_OK) != 0)
			return 0;
	}
	return -EEXIST;
}

int
file_set_aside(const char *path, const char *ending, char *aside)
{
	int error = file_aside_name(path, ending, aside);

	if (error != 0)
		return error;
	return rename(path, aside) == 0 ? 0 : -errno;
}

static int
rename_with(const char *path, const char *to, const char *ending)
{
	char from_name[PATH_MAX + 8], to_name[PATH_MAX + 8];

	str_setf(from_name, sizeof(from_name), "%s%s", path, ending);
	str_setf(to_name, sizeof(to_name), "%s%s", to, ending);
	return rename(from_name, to_name) == 0 ||
	    (errno == ENOENT && ending[0] != '\0') ? 0 : -errno;
}

/*
 * Rename the main database file last, so that a retry after an interruption
 * chooses the same new name.
 */
int
file_set_aside_database(const char *path, const char *ending, char *aside)
{
	int error = file_aside_name(path, ending, aside);

	if (error == 0)
		error = rename_with(path, aside, "-wal");
	if (error == 0)
		error = rename_with(path, aside, "-shm");
	return error == 0 ? rename_with(path, aside, "") : error;
}
