#include "store/usual_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "detect/anomaly/baselines.h"
#include "lib/file.h"
#include "lib/str.h"

static int
path_of(char path[PATH_MAX], const char *state, const char *node,
    const char *ending)
{
	return str_build(path, PATH_MAX, "%s/usual/%s.%s", state, node, ending);
}

int
usual_file_begin(const char *state)
{
	char path[PATH_MAX];

	if (str_build(path, sizeof(path), "%s/usual", state) != 0)
		return -ENAMETOOLONG;
	return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : -errno;
}

int
usual_file_write(const char *state, const char *node, const char *ending,
    const void *bytes, size_t length)
{
	char path[PATH_MAX];

	if (path_of(path, state, node, ending) != 0)
		return -ENAMETOOLONG;
	return file_replace(path, 0666,
	    &(struct file_piece){ bytes, length }, 1, FILE_UNSYNCED);
}

int
usual_file_read(const char *state, const char *node, const char *ending,
    void **bytes, size_t *length)
{
	char path[PATH_MAX];
	ssize_t got;
	int file;

	*bytes = NULL;
	if (path_of(path, state, node, ending) != 0)
		return -ENAMETOOLONG;
	if ((file = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return -errno;
	got = file_load(file, BASELINES_BYTES_MAX, bytes);
	close(file);
	*length = got < 0 ? 0 : (size_t)got;
	return got < 0 ? (int)got : 0;
}

void
usual_file_remove(const char *state, const char *node, const char *ending)
{
	char path[PATH_MAX];

	if (path_of(path, state, node, ending) == 0)
		(void)unlink(path);
}
