#include "store/flight_tail.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "store/flight_files.h"

/* Fill in the header of a tail that would start at the end of the file. */
static bool
describe_log(int log_file, struct flight_tail *tail)
{
	struct flight_head head;
	struct stat status;

	if (fstat(log_file, &status) != 0 ||
	    pread(log_file, &head, sizeof(head), 0) != (ssize_t)sizeof(head))
		return false;
	*tail = (struct flight_tail){ status.st_dev, status.st_ino,
		(uint64_t)status.st_size, head.first_ns };
	return true;
}

int
flight_tail_create(const char *path, int log_file, uint64_t offset)
{
	struct flight_tail tail;
	int file, error;

	if (!describe_log(log_file, &tail))
		return -EIO;
	tail.offset = offset;
	(void)unlink(path);
	file = open(path, O_RDWR | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC,
	    0640);
	if (file == -1)
		return -errno;
	error = file_write_all(file, &tail, sizeof(tail));
	if (error == 0)
		return file;
	close(file);
	return error;
}

struct flight_tail *
flight_tail_load(int tail_file, int log_file, size_t *length)
{
	struct flight_tail log, *tail;
	ssize_t size;
	void *bytes;

	if (lseek(tail_file, 0, SEEK_SET) != 0)
		return NULL;
	size = file_load(tail_file, sizeof(*tail) + FLIGHT_TAIL_BYTES_MAX,
	    &bytes);
	tail = bytes;
	if (size < (ssize_t)sizeof(*tail) || !describe_log(log_file, &log) ||
	    tail->device != log.device || tail->inode != log.inode ||
	    tail->first_ns != log.first_ns || tail->offset > log.offset) {
		free(bytes);
		return NULL;
	}
	*length = (size_t)size - sizeof(*tail);
	return tail;
}

int
flight_tail_open(const char *log_path)
{
	const char *slash = strrchr(log_path, '/');
	char path[PATH_MAX];

	if (str_build(path, sizeof(path), "%.*s" FLIGHT_TAIL_LINK,
	    slash == NULL ? 0 : (int)(slash + 1 - log_path), log_path) != 0)
		return -1;
	return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
}

int
flight_tail_store(int tail_file, int log_file)
{
	size_t length;
	struct flight_tail *tail = flight_tail_load(tail_file, log_file,
	    &length);
	int error;

	if (tail == NULL)
		return -EIO;
	if (lseek(log_file, (off_t)tail->offset, SEEK_SET) == -1)
		error = -errno;
	else
		error = file_write_all(log_file, tail + 1, length);
	free(tail);
	return error;
}
