#include "store/usual_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "detect/baselines.h"
#include "lib/file.h"

static void
path_of(char path[PATH_MAX], const char *state, const char *node,
    const char *ending)
{
	snprintf(path, PATH_MAX, "%.3900s/usual/%.64s.%.16s", state, node,
	    ending);
}

int
usual_file_begin(const char *state)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%.3900s/usual", state);
	return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : -errno;
}

int
usual_file_write(const char *state, const char *node, const char *ending,
    const void *bytes, size_t length)
{
	char path[PATH_MAX];

	path_of(path, state, node, ending);
	return file_replace(path, 0666,
	    &(struct file_piece){ bytes, length }, 1, FILE_UNSYNCED);
}

int
usual_file_read(const char *state, const char *node, const char *ending,
    void **bytes, size_t *length)
{
	char path[PATH_MAX];
	struct stat status;
	FILE *stream;
	int error = 0;

	*bytes = NULL;
	path_of(path, state, node, ending);
	stream = fopen(path, "re");
	if (stream == NULL)
		return -errno;
	if (fstat(fileno(stream), &status) != 0 ||
	    status.st_size > (off_t)BASELINES_BYTES_MAX)
		error = -EFBIG;
	else if ((*bytes = malloc((size_t)status.st_size + 1)) == NULL)
		error = -ENOMEM;
	else
		*length = fread(*bytes, 1, (size_t)status.st_size, stream);
	fclose(stream);
	return error;
}

void
usual_file_remove(const char *state, const char *node, const char *ending)
{
	char path[PATH_MAX];

	path_of(path, state, node, ending);
	(void)unlink(path);
}
