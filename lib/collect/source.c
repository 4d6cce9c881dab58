/*
 * Reading of open descriptors with pread(2).
 *
 * Most files in /proc are seq_files, where one read returns as many whole
 * records as fit in a page.  A read that leaves room for another record has
 * therefore reached the end, and a short file takes only one system call.
 */
#include "collect/source.h"

#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/vec.h"

#define BUFFER_BYTES	(64 * 1024)
#define RECORD_BYTES	512	/* longest kernel record */

int
source_buffer_open(struct source_buffer *buffer)
{
	buffer->bytes = malloc(BUFFER_BYTES);
	if (buffer->bytes == NULL)
		return -ENOMEM;
	buffer->size = BUFFER_BYTES;
	buffer->page_size = (size_t)sysconf(_SC_PAGESIZE);
	return 0;
}

void
source_buffer_close(struct source_buffer *buffer)
{
	free(buffer->bytes);
	buffer->bytes = NULL;
}

static bool
buffer_grow(struct source_buffer *buffer)
{
	return buffer->size < SOURCE_BYTES_MAX &&
	    vec_reserve(&buffer->bytes, &buffer->size, buffer->size + 1) == 0;
}

/* Open only regular files, because a pipe or a device could block. */
static int
open_regular(const char *path)
{
	struct stat status;
	int fd;

	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (fd >= 0 && (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))) {
		close(fd);
		fd = -1;
	}
	return fd;
}

void
source_file_open(struct collect_source *source, const char *format, ...)
{
	va_list arguments;

	source->fd = -1;
	va_start(arguments, format);
	if (vasprintf(&source->path, format, arguments) < 0)
		source->path = NULL;
	va_end(arguments);
	source_retry(source);
}

bool
source_retry(struct collect_source *source)
{
	if (source->fd < 0 && source->path != NULL)
		source->fd = open_regular(source->path);
	return source->fd >= 0;
}

void
source_file_close(struct collect_source *source)
{
	if (source->fd >= 0)
		close(source->fd);
	free(source->path);
	source->fd = -1;
	source->path = NULL;
}

static ssize_t
read_whole(int fd, struct source_buffer *buffer)
{
	size_t length = 0;
	ssize_t count;

	for (;;) {
		count = pread(fd, buffer->bytes + length,
		    buffer->size - length, (off_t)length);
		if (count < 0 && errno == EINTR)
			continue;
		if (count <= 0)
			break;
		length += (size_t)count;
		/* A read that fills the buffer may be short for that reason. */
		if (length == buffer->size) {
			if (!buffer_grow(buffer))
				break;
		} else if ((size_t)count + RECORD_BYTES <= buffer->page_size) {
			break;
		}
	}
	return count < 0 && length == 0 ? -errno : (ssize_t)length;
}

struct collect_text
source_read(struct collect_source *source, struct source_buffer *buffer)
{
	struct collect_text text = {buffer->bytes, buffer->bytes};
	ssize_t length;

	if (source->fd < 0)
		return text;
	length = read_whole(source->fd, buffer);
	if (length < 0) {
		close(source->fd);
		source->fd = -1;
		return text;
	}
	text.at = buffer->bytes;
	text.end = buffer->bytes + length;
	return text;
}

struct collect_text
source_read_once(struct source_buffer *buffer, const char *format, ...)
{
	struct collect_source source = { .fd = -1 };
	struct collect_text text;
	va_list arguments;

	va_start(arguments, format);
	if (vasprintf(&source.path, format, arguments) < 0)
		source.path = NULL;
	va_end(arguments);
	source_retry(&source);
	text = source_read(&source, buffer);
	source_file_close(&source);
	return text;
}

/*
 * Listing of a /sys directory in natural order (sda, sdb; eth2, eth10), so
 * that devices keep their positions between scans.
 */

static int
is_shown(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

void
directory_read(struct directory *directory, const char *format, ...)
{
	va_list arguments;
	char *path;
	int count = -1;

	va_start(arguments, format);
	if (vasprintf(&path, format, arguments) < 0)
		path = NULL;
	va_end(arguments);
	if (path != NULL)
		count = scandir(path, &directory->entries, is_shown,
		    versionsort);
	if (count < 0)
		directory->entries = NULL;
	directory->count = count < 0 ? 0 : (size_t)count;
	free(path);
}

void
directory_free(struct directory *directory)
{
	size_t i;

	for (i = 0; i < directory->count; i++)
		free(directory->entries[i]);
	free(directory->entries);
	directory->entries = NULL;
	directory->count = 0;
}
