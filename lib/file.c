#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"

/* Maximum number of files that can be set aside under one name. */
#define ASIDE_MAX	1000

int
file_sync_name(const char *path)
{
	char name[PATH_MAX];
	int directory, error = 0;

	if ((size_t)snprintf(name, sizeof(name), "%s", path) >= sizeof(name))
		return -ENAMETOOLONG;
	directory = open(dirname(name), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (directory == -1)
		return -errno;
	if (fsync(directory) != 0)
		error = -errno;
	close(directory);
	return error;
}

static int
write_piece(int file, const struct file_piece *piece)
{
	const char *bytes = piece->bytes;
	size_t left = piece->length;
	ssize_t written;

	while (left > 0) {
		written = write(file, bytes, left);
		if (written == -1 && errno == EINTR)
			continue;
		if (written <= 0)
			return written == 0 ? -ENOSPC : -errno;
		bytes += written;
		left -= (size_t)written;
	}
	return 0;
}

static int
write_all(int file, const struct file_piece *pieces, size_t count)
{
	int error = 0;
	size_t i;

	for (i = 0; error == 0 && i < count; i++)
		error = write_piece(file, &pieces[i]);
	return error;
}

int
file_replace(const char *path, mode_t mode,
    const struct file_piece *pieces, size_t count, unsigned int flags)
{
	bool syncs = (flags & FILE_UNSYNCED) == 0;
	char new[PATH_MAX];
	int file, error;

	if ((size_t)snprintf(new, sizeof(new), "%s+new", path) >= sizeof(new))
		return -ENAMETOOLONG;
	if (unlink(new) != 0 && errno != ENOENT)
		return -errno;
	file = open(new, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (file == -1)
		return -errno;
	error = (flags & FILE_SHARED) != 0 && fchmod(file, mode) != 0 ?
	    -errno : write_all(file, pieces, count);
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
		if ((size_t)snprintf(aside, PATH_MAX, "%s.%s.%d", path,
		    ending, i) >= PATH_MAX)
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

	snprintf(from_name, sizeof(from_name), "%s%s", path, ending);
	snprintf(to_name, sizeof(to_name), "%s%s", to, ending);
	return rename(from_name, to_name) == 0 ||
	    (errno == ENOENT && ending[0] != '\0') ? 0 : -errno;
}

/*
 * Rename the database last, so that an interrupted attempt is resumed under
 * the same name.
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
