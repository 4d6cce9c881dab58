#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "droverstat.h"

/* Write a temporary file in the same directory, then rename it to path. */
static int
replace_file(const char *path, const void *bytes, size_t length, mode_t mode)
{
	char temporary[4096];
	int descriptor, error;

	if ((size_t)snprintf(temporary, sizeof(temporary), "%s.%ld.tmp",
	    path, (long)getpid()) >= sizeof(temporary))
		return -ENAMETOOLONG;
	descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
	    mode);
	if (descriptor == -1)
		return -errno;
	error = file_write_all(descriptor, bytes, length);
	if (close(descriptor) != 0 && error == 0)
		error = -errno;
	if (error == 0 && rename(temporary, path) != 0)
		error = -errno;
	if (error != 0)
		unlink(temporary);
	return error;
}

int
save_whole(const char *path, const void *bytes, size_t length, mode_t mode)
{
	struct stat status;
	int error;

	if (strcmp(path, "-") == 0)
		error = file_write_all(STDOUT_FILENO, bytes, length);
	else if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
		error = -EEXIST;
	else
		error = replace_file(path, bytes, length, mode);
	if (error == 0 || error == -EPIPE)
		return 0;
	fprintf(stderr, "droverstat: cannot write \"%s\": %s\n", path,
	    error == -EEXIST ? "not a regular file" : strerror(-error));
	return STAT_EXIT_ERROR;
}
