#include "cluster/log_files.h"

#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <raft/uv.h>

#include "cluster/transport.h"

#define BLOCK_BYTES	65536

static int
errno_of(int raft_error)
{
	switch (raft_error) {
	case 0:
		return 0;
	case RAFT_NOMEM:
		return -ENOMEM;
	case RAFT_NOSPACE:
		return -ENOSPC;
	case RAFT_UNAUTHORIZED:
		return -EACCES;
	case RAFT_NOTFOUND:
		return -ENOENT;
	case RAFT_CORRUPT:
	case RAFT_MALFORMED:
		return -EUCLEAN;
	default:
		return -EIO;
	}
}

static void
discard_trace(struct raft_tracer *tracer, int type, const void *info)
{
	(void)tracer;
	(void)type;
	(void)info;
}

int
log_files_open(const char *path, uint64_t id, const char *address,
    log_files_work *work, void *context, struct consensus_text *complaint)
{
	struct raft_tracer tracer = { .version = 2, .emit = discard_trace };
	struct raft_uv_transport transport;
	struct raft_io io = { .data = NULL };
	uv_loop_t loop;
	int error;

	if (uv_loop_init(&loop) != 0)
		return -ENOMEM;
	null_transport_init(&transport);
	error = raft_uv_init(&io, &loop, path, &transport);
	if (error == 0) {
		raft_uv_set_tracer(&io, &tracer);
		error = io.init(&io, id, address);
		if (error == 0) {
			error = work(&io, context);
			io.close(&io, raft_uv_close);
			uv_run(&loop, UV_RUN_DEFAULT);
		} else {
			raft_uv_close(&io);
		}
	}
	if (error != 0)
		snprintf(complaint->text, sizeof(complaint->text),
		    "%.200s: %.300s", path, io.errmsg);
	uv_loop_close(&loop);
	return errno_of(error);
}

static bool
is_dots(const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

void
log_files_remove(const char *path)
{
	struct dirent *entry;
	DIR *files;

	files = opendir(path);
	if (files == NULL)
		return;
	/* Some of the engine's files have names that start with a dot. */
	while ((entry = readdir(files)) != NULL)
		if (!is_dots(entry->d_name))
			unlinkat(dirfd(files), entry->d_name, 0);
	closedir(files);
	rmdir(path);
}

static bool
is_zero(const unsigned char *bytes, size_t length)
{
	return length == 0 || (bytes[0] == 0 &&
	    memcmp(bytes, bytes + 1, length - 1) == 0);
}

static int
copy_bytes(int from, int to)
{
	unsigned char block[BLOCK_BYTES];
	off_t at = 0;
	ssize_t length;

	while ((length = read(from, block, sizeof(block))) > 0) {
		if (!is_zero(block, (size_t)length) &&
		    pwrite(to, block, (size_t)length, at) != length)
			return errno != 0 ? -errno : -ENOSPC;
		at += length;
	}
	if (length < 0 || ftruncate(to, at) != 0 || fsync(to) != 0)
		return -errno;
	return 0;
}

static int
copy_file(int from, int to, const char *name)
{
	int error, source, copy = -1;

	errno = 0;
	source = openat(from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (source != -1)
		copy = openat(to, name, O_WRONLY | O_CREAT | O_EXCL |
		    O_CLOEXEC, 0600);
	error = copy == -1 ? -errno : copy_bytes(source, copy);
	if (copy != -1)
		close(copy);
	if (source != -1)
		close(source);
	return error;
}

int
log_files_copy(const char *from, const char *to)
{
	struct dirent *entry;
	int error = 0, copies;
	DIR *files;

	files = opendir(from);
	if (files == NULL)
		return -errno;
	copies = mkdir(to, 0700) != 0 ? -1 :
	    open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (copies == -1)
		error = -errno;
	while (error == 0 && (entry = readdir(files)) != NULL)
		if (!is_dots(entry->d_name))
			error = copy_file(dirfd(files), copies, entry->d_name);
	if (copies != -1)
		close(copies);
	closedir(files);
	return error;
}
