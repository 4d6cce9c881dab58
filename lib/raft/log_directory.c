#include "raft/log_directory.h"

#include <sys/file.h>
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <raft.h>
#include <raft/uv.h>

#include "lib/file.h"
#include "lib/str.h"
#include "raft/engine.h"
#include "raft/transport.h"

/* The largest segment plus the largest header that the engine accepts. */
#define LENGTHENED_BYTES	((16 + 8) * 1024 * 1024)
#define RESERVE_BYTES		(64 * 1024)

/*
 * Offline access to a log's files.  This uses the engine's I/O code on a
 * temporary loop, without starting Raft.
 */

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
    log_files_work *work, void *context, struct consensus_text *diagnostic)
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
		str_fmt(diagnostic->text, sizeof(diagnostic->text),
		    "%s: %s", CLIP(path, 200), CLIP(io.errmsg, 300));
	uv_loop_close(&loop);
	return errno_of(error);
}

void
log_files_remove(const char *path)
{
	struct dirent *entry;
	DIR *files;

	files = opendir(path);
	if (files == NULL)
		return;
	while ((entry = readdir(files)) != NULL)
		unlinkat(dirfd(files), entry->d_name, 0);
	closedir(files);
	rmdir(path);
}

static int
copy_bytes(int from, int to)
{
	static const unsigned char zeros[BLOCK_BYTES];
	unsigned char block[BLOCK_BYTES];
	off_t at = 0;
	ssize_t length;

	while ((length = read(from, block, sizeof(block))) > 0) {
		if (memcmp(block, zeros, (size_t)length) != 0 &&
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
		if (strcmp(entry->d_name, ".") != 0 &&
		    strcmp(entry->d_name, "..") != 0)
			error = copy_file(dirfd(files), copies, entry->d_name);
	if (copies != -1)
		close(copies);
	closedir(files);
	return error;
}

/* Manage the log's directory. */

/* Format an error message, using strerror() if "why" is NULL. */
static int
set_error(struct consensus_text *diagnostic, const char *path,
    const char *why, int error)
{
	str_fmt(diagnostic->text, sizeof(diagnostic->text), "%s: %s",
	    CLIP(path, 200), CLIP(why != NULL ? why : strerror(-error), 300));
	return error;
}

int
log_directory_open(const char *path, struct log_directory *directory,
    struct consensus_text *diagnostic)
{
	char lock[PATH_MAX];
	int error;

	if (!engine_matches_header())
		return set_error(diagnostic, "libraft", "drover was compiled "
		    "for another version of this library; rebuild drover",
		    -ELIBBAD);
	/* The engine builds file names in 1024-byte buffers. */
	if (strlen(path) > 880)
		return set_error(diagnostic, path, "the path is too long",
		    -ENAMETOOLONG);
	str_setf(directory->path, sizeof(directory->path), "%s/log", path);
	str_setf(directory->reserve, sizeof(directory->reserve),
	    "%s/reserve", path);
	str_setf(directory->taking, sizeof(directory->taking),
	    "%s/taking", path);
	str_setf(lock, sizeof(lock), "%s/lock", path);
	directory->lock = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (directory->lock == -1)
		return set_error(diagnostic, lock, NULL, -errno);
	if (flock(directory->lock, LOCK_EX | LOCK_NB) == 0)
		return 0;
	error = errno == EWOULDBLOCK ? -EBUSY : -errno;
	log_directory_close(directory);
	return set_error(diagnostic, lock, error == -EBUSY ?
	    "another process has this log open" : NULL, error);
}

void
log_directory_close(struct log_directory *directory)
{
	if (directory->lock != -1)
		close(directory->lock);
	directory->lock = -1;
}

bool
log_directory_has_log(const struct log_directory *directory)
{
	struct stat status;

	/* If in doubt, assume that the log exists, to avoid overwriting it. */
	return lstat(directory->path, &status) == 0 || errno != ENOENT;
}

static int
write_first(struct raft_io *io, void *context)
{
	return io->bootstrap(io, context);
}

static int
make_log(const char *path, uint64_t id, const char *address,
    struct consensus_text *diagnostic)
{
	struct raft_configuration all;
	int error = -ENOMEM;

	raft_configuration_init(&all);
	if (raft_configuration_add(&all, id, address, RAFT_VOTER) == 0)
		error = log_files_open(path, id, address, write_first, &all,
		    diagnostic);
	raft_configuration_close(&all);
	return error;
}

int
log_directory_bootstrap(const struct log_directory *directory, uint64_t id,
    const char *address, struct consensus_text *diagnostic)
{
	char new[PATH_MAX + 8];
	int error;

	str_setf(new, sizeof(new), "%s.new", directory->path);
	/* Remove the remains of an interrupted attempt. */
	log_files_remove(new);
	if (mkdir(new, 0700) != 0)
		return set_error(diagnostic, new, NULL, -errno);
	error = make_log(new, id, address, diagnostic);
	if (error != 0)
		return error;
	error = file_sync(new);
	if (error == 0)
		error = rename(new, directory->path) == 0 ?
		    file_sync_name(directory->path) : -errno;
	if (error != 0)
		set_error(diagnostic, directory->path, NULL, error);
	return error;
}

int
log_directory_make_empty(const struct log_directory *directory,
    struct consensus_text *diagnostic)
{
	int error;

	error = mkdir(directory->path, 0700) == 0 ?
	    file_sync_name(directory->path) : -errno;
	if (error != 0)
		set_error(diagnostic, directory->path, NULL, error);
	return error;
}

static void
extend_segment(int parent, const char *name)
{
	uint64_t format = 0;
	struct stat status;
	int file;

	file = openat(parent, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (file == -1)
		return;
	/* A segment without a format version has no entries yet. */
	if (pread(file, &format, sizeof(format), 0) > 0 && format != 0 &&
	    fstat(file, &status) == 0 && status.st_size < LENGTHENED_BYTES)
		/* Ignore errors; only a corrupt segment needs this. */
		(void)!ftruncate(file, LENGTHENED_BYTES);
	close(file);
}

void
log_directory_lengthen_segments(const struct log_directory *directory)
{
	struct dirent *entry;
	DIR *files;

	files = opendir(directory->path);
	if (files == NULL)
		return;
	while ((entry = readdir(files)) != NULL)
		if (str_has_prefix(entry->d_name, "open-"))
			extend_segment(dirfd(files), entry->d_name);
	closedir(files);
}

void
log_directory_spend_reserve(const struct log_directory *directory)
{
	unlink(directory->reserve);
}

void
log_directory_make_reserve(const struct log_directory *directory)
{
	int file;

	file = open(directory->reserve, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (file == -1)
		return;
	if (posix_fallocate(file, 0, RESERVE_BYTES) != 0)
		unlink(directory->reserve);
	close(file);
}

int
log_directory_begin_taking(const struct log_directory *directory)
{
	return file_save(directory->taking, 0600, NULL, 0);
}

void
log_directory_end_taking(const struct log_directory *directory)
{
	(void)unlink(directory->taking);
}

bool
log_directory_finish_taking(const struct log_directory *directory)
{
	struct dirent *entry;
	DIR *files;

	if (access(directory->taking, F_OK) != 0)
		return false;
	files = opendir(directory->path);
	if (files == NULL)
		return false;
	/* Closed segments are named FIRST-LAST, and open ones open-N. */
	while ((entry = readdir(files)) != NULL)
		if ((entry->d_name[0] >= '0' && entry->d_name[0] <= '9') ||
		    str_has_prefix(entry->d_name, "open-"))
			unlinkat(dirfd(files), entry->d_name, 0);
	closedir(files);
	return true;
}

int
log_directory_bytes(const struct log_directory *directory, uint64_t *bytes)
{
	struct dirent *entry;
	struct stat status;
	DIR *files;

	*bytes = 0;
	files = opendir(directory->path);
	if (files == NULL)
		return -errno;
	/* Ignore files that are renamed or removed during the scan. */
	while ((entry = readdir(files)) != NULL)
		if (fstatat(dirfd(files), entry->d_name, &status,
		    AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(status.st_mode))
			*bytes += (uint64_t)status.st_blocks * 512;
	closedir(files);
	return 0;
}

int
log_directory_corrupt_files(const struct log_directory *directory)
{
	struct dirent *entry;
	int count = 0;
	DIR *files;

	files = opendir(directory->path);
	if (files == NULL)
		return -1;
	while ((entry = readdir(files)) != NULL)
		if (str_has_prefix(entry->d_name, "corrupt-"))
			count++;
	closedir(files);
	return count;
}

int
log_directory_replace(const struct log_directory *directory,
    const char *new, const char *ending)
{
	const char *path = directory->path;
	char aside[PATH_MAX];
	int error = file_aside_name(path, ending, aside);

	if (error == 0)
		error = file_sync(new);
	if (error != 0)
		return error;
	/*
	 * Swap atomically if the file system supports it.  The old log must
	 * never get the name "new", which the caller deletes.
	 */
	if (rename(new, aside) != 0)
		return -errno;
	if (renameat2(AT_FDCWD, aside, AT_FDCWD, path, RENAME_EXCHANGE) == 0)
		return file_sync_name(path);
	if (rename(aside, new) != 0 || rename(path, aside) != 0)
		return -errno;
	if (rename(new, path) == 0)
		return file_sync_name(path);
	error = -errno;
	(void)rename(aside, path);
	return error;
}

int
consensus_set_aside(const char *directory, const char *ending,
    char *aside, struct consensus_text *diagnostic)
{
	struct log_directory log;
	int error;

	aside[0] = '\0';
	error = log_directory_open(directory, &log, diagnostic);
	if (error != 0)
		return error;
	if (log_directory_has_log(&log))
		error = file_set_aside(log.path, ending, aside);
	if (error == 0)
		error = file_sync(directory);
	if (error != 0) {
		set_error(diagnostic, log.path, NULL, error);
		aside[0] = '\0';
	}
	log_directory_close(&log);
	return error;
}
