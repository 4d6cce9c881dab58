/*
 * Follow the access log line by line.  When it is rotated to access.log.1,
 * finish the old file and then continue with the new one.
 */
#include "exporter/exporter.h"
#include "lib/same_file.h"
#include "lib/str.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* After a rotation, the router may write to the old log for another second. */
#define QUIET_LOOKS	3

/* Return the inode number of a file, or 0 if it does not exist. */
static uint64_t
file_at(const char *path, const char *suffix)
{
	char name[PATH_MAX + 4];
	struct stat status;

	str_setf(name, sizeof(name), "%s%s", path, suffix);
	return stat(name, &status) == 0 ? status.st_ino : 0;
}

static bool
open_file(struct tail *tail, const char *suffix, bool at_end)
{
	char name[PATH_MAX + 4];
	struct stat status;

	if (tail->fd != -1)
		close(tail->fd);
	str_setf(name, sizeof(name), "%s%s", tail->path, suffix);
	tail->fd = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	tail->begin = tail->end = 0;
	tail->quiet = 0;
	tail->place = (struct queue_place){ 0, 0 };
	if (tail->fd == -1 || fstat(tail->fd, &status) != 0)
		return false;
	tail->place.file = status.st_ino;
	if (at_end)
		tail->place.offset = (uint64_t)status.st_size;
	return true;
}

int
tail_open(struct tail *tail, const char *state_directory,
    const struct queue_place *place)
{
	memset(tail, 0, sizeof(*tail));
	tail->fd = -1;
	str_setf(tail->path, sizeof(tail->path), "%s/access.log",
	    state_directory);
	tail->bytes = malloc(TAIL_LINE_BYTES_MAX);
	if (tail->bytes == NULL)
		return -ENOMEM;
	if (place == NULL || place->file == 0) {
		(void)open_file(tail, "", place == NULL);
		return 0;
	}
	(void)open_file(tail, file_at(tail->path, ".1") == place->file ?
	    ".1" : "", false);
	if (tail->place.file == place->file)
		tail->place = *place;
	return 0;
}

void
tail_close(struct tail *tail)
{
	if (tail->fd != -1)
		close(tail->fd);
	tail->fd = -1;
	free(tail->bytes);
	tail->bytes = NULL;
}

/* Read more data into the buffer.  Returns false at end of file. */
static bool
read_more(struct tail *tail)
{
	size_t kept = tail->end - tail->begin;
	ssize_t length;

	memmove(tail->bytes, tail->bytes + tail->begin, kept);
	tail->begin = 0;
	tail->end = kept;
	if (kept == TAIL_LINE_BYTES_MAX) {
		tail->place.offset += kept;
		tail->end = kept = 0;
	}
	length = tail->fd == -1 ? 0 : pread(tail->fd, tail->bytes + kept,
	    TAIL_LINE_BYTES_MAX - kept, (off_t)(tail->place.offset + kept));
	if (length <= 0)
		return false;
	tail->end += (size_t)length;
	return true;
}

const char *
tail_line(struct tail *tail, size_t *length)
{
	const char *line, *end;

	do {
		line = tail->bytes + tail->begin;
		end = memchr(line, '\n', tail->end - tail->begin);
	} while (end == NULL && read_more(tail));
	tail->exhausted = end == NULL;
	if (end == NULL)
		return NULL;
	*length = (size_t)(end - line);
	tail->begin += *length + 1;
	tail->place.offset += *length + 1;
	tail->quiet = 0;
	return line;
}

/* Check whether the log was rotated again while an old file was being read. */
static bool
has_missed_file(const struct tail *tail)
{
	char name[PATH_MAX + 4];
	struct stat current, previous;

	str_setf(name, sizeof(name), "%s.1", tail->path);
	return fstat(tail->fd, &current) == 0 && stat(name, &previous) == 0 &&
	    !is_same_file(&previous, &current) &&
	    previous.st_mtime >= current.st_mtime;
}

void
tail_poll(struct tail *tail)
{
	uint64_t now = file_at(tail->path, "");
	struct stat status;

	if (tail->fd == -1) {
		(void)open_file(tail, "", false);
	} else if (now == tail->place.file) {
		/* Start over if the file was truncated. */
		if (fstat(tail->fd, &status) == 0 &&
		    (uint64_t)status.st_size < tail->place.offset)
			(void)open_file(tail, "", false);
	} else if (now != 0 && tail->exhausted &&
	    ++tail->quiet >= QUIET_LOOKS) {
		(void)open_file(tail, has_missed_file(tail) ? ".1" : "", false);
	}
	tail->exhausted = false;
}
