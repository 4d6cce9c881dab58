#include "effector/spread_status.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void
path_of(char path[PATH_MAX], const char *runtime, const char *prefix,
    const char *backend)
{
	snprintf(path, PATH_MAX, "%.3900s/%sspread.%.64s", runtime, prefix,
	    backend);
}

/* Root writes it where another user may have left a link. */
int
spread_status_write(const char *runtime, const char *backend, const char *text)
{
	size_t length = strnlen(text, SPREAD_STATUS_BYTES - 1);
	char path[PATH_MAX], new[PATH_MAX];
	int fd, error = 0;

	path_of(path, runtime, "", backend);
	if (length == 0)
		return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
	path_of(new, runtime, "new.", backend);
	(void)unlink(new);
	fd = open(new, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd == -1)
		return -errno;
	if (fchmod(fd, 0644) != 0 || write(fd, text, length) == -1 ||
	    rename(new, path) != 0)
		error = -errno;
	close(fd);
	return error;
}

bool
spread_status_read(const char *runtime, const char *backend,
    char text[SPREAD_STATUS_BYTES])
{
	char path[PATH_MAX], bytes[SPREAD_STATUS_BYTES] = "";
	ssize_t length, i;
	int fd;

	path_of(path, runtime, "", backend);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd == -1)
		return false;
	length = read(fd, bytes, sizeof(bytes) - 1);
	close(fd);
	if (length <= 0)
		return false;
	for (i = 0; i < length; i++)
		if (bytes[i] < ' ' || bytes[i] > '~')
			bytes[i] = '?';
	memcpy(text, bytes, sizeof(bytes));
	return true;
}
