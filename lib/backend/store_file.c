#include "backend/store_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"

#define FIND_FLAGS	(O_PATH | O_NOFOLLOW | O_CLOEXEC)

static int
find_component(int directory, const char *name)
{
	int fd;

	if (strcmp(name, "..") == 0)
		return -EINVAL;
	fd = openat(directory, name, FIND_FLAGS);
	return fd == -1 ? -errno : fd;
}

int
store_file_find(int directory, const char *path)
{
	char copy[PATH_MAX], *rest = NULL;
	int fd, parent;

	if (str_copy(copy, sizeof(copy), path) != 0)
		return -ENAMETOOLONG;
	fd = find_component(directory, ".");
	for (const char *name = strtok_r(copy, "/", &rest);
	    name != NULL && fd >= 0; name = strtok_r(NULL, "/", &rest)) {
		parent = fd;
		fd = find_component(parent, name);
		close(parent);
	}
	return fd;
}

/* Check the type first, because opening a device can have side effects. */
int
store_file_open(int directory, const char *path)
{
	int found = store_file_find(directory, path), fd = -EINVAL;
	struct stat status;
	char link[32];

	if (found < 0)
		return found;
	str_setf(link, sizeof(link), "/proc/self/fd/%d", found);
	if (fstat(found, &status) == 0 && S_ISREG(status.st_mode)) {
		fd = open(link, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		if (fd == -1)
			fd = -errno;
	}
	close(found);
	return fd;
}
